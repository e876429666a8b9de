//! Tests that invalid packets and files produce ZooKeeper's error message, never a panic.

use std::sync::Arc;

use chacha20::ChaCha8Rng;
use rand_core::{Rng as _, SeedableRng as _};
use zookeeper::server::Input;
use zookeeper::server::quorum::{
    Body, ExitReason, Members, Notification, Packet, PeerState, Proposal, QuorumEvent, Segment,
    Vote,
};
use zookeeper::txn::{Header, Logged, Txn};
use zookeeper::{Zxid, on_disk};

use super::lab::Lab;
use super::write;

/// Returns n1's exit message when the named file contains this text.
fn refusal(name: &str, text: &str) -> Option<String> {
    let mut lab = Lab::new();
    let client = lab.connect(1);
    write(&mut lab, client, "/a");
    let disk = &mut lab.machine(1).disk;
    let file = on_disk::create(disk, &format!("/var/lib/zookeeper/{name}")).expect("there is room");
    disk.write(file, 0, text.as_bytes()).expect("there is room");
    lab.boot(1);
    lab.machine(1).died_of.take().map(|fatal| fatal.reason)
}

#[test]
fn a_file_that_no_server_writes_stops_the_start() {
    let dynamic = "zoo.cfg.dynamic.100000000";
    for (name, text, expected_text) in [
        ("version-2/currentEpoch", "one", "Found one in /var/lib/zookeeper/version-2/currentEpoch"),
        ("version-2/acceptedEpoch", "", "Found null in /var/lib/zookeeper/version-2/acceptedEpoch"),
        (
            "version-2/currentEpoch",
            "0",
            "The current epoch, 0, is older than the last zxid, 4294967298",
        ),
        (
            "version-2/currentEpoch",
            "26",
            "The accepted epoch, 1 is less than the current epoch, 1a",
        ),
        (dynamic, "server.1=n1:2888", "n1:2888 does not have the form"),
        (dynamic, "server.2=n2:2888:3888", "My id 1 not in the peer list"),
        (dynamic, "", "there is no participant"),
        ("zoo.cfg", "dynamicConfigFile=gone", "Error processing /var/lib/zookeeper/gone"),
    ] {
        let reason = refusal(name, text).unwrap_or_default();
        assert!(reason.contains(expected_text), "{name} with {text:?}: {reason}");
    }
    assert_eq!(refusal("version-2/acceptedEpoch", "7\r\n"), None);
}

#[test]
fn an_epoch_beyond_the_last_one_ends_the_role() {
    let mut lab = Lab::of(2, 2, |_| {}).started();
    let disk = &mut lab.machine(1).disk;
    let file = on_disk::create(disk, "/var/lib/zookeeper/version-2/acceptedEpoch").expect("room");
    disk.write(file, 0, i64::MAX.to_string().as_bytes()).expect("there is room");
    lab.boot(1);
    lab.pass_ms(3000);
    let left = QuorumEvent::Left { state: PeerState::Leading, reason: ExitReason::Rollover };
    assert!(lab.events.contains(&(2, left)), "{:?}", lab.events);
}

fn any_body(random: &mut ChaCha8Rng) -> Body {
    let mut number = || {
        let numbers =
            [0, 1, 2, 3, -1, 0x1_0000_0000, 0x1_0000_0002, 0x2_0000_0001, i64::MIN, i64::MAX];
        numbers[random.next_u32() as usize % numbers.len()]
    };
    let (one, other, zxid) = (number(), number(), Zxid(number()));
    let members = Arc::new(Members { version: Zxid(number()), ..Members::default() });
    let header = Header { zxid, session: one, ..Header::default() };
    let txn = Txn::CloseSession { paths: None };
    let proposal = Proposal(Arc::new(Logged { header, txn, digest: None }));
    let vote = Vote { epoch: one, zxid, leader: other };
    let packets = [
        Packet::LearnerInfo { is_observer: false, accepted_epoch: one, config_version: zxid },
        Packet::LeaderInfo { epoch: one },
        Packet::AckEpoch { current_epoch: one, last: zxid },
        Packet::Diff(zxid),
        Packet::Trunc(zxid),
        Packet::Snap { zxid, snapshot: "ZKSN".into() },
        Packet::NewLeader { zxid, members: Arc::clone(&members) },
        Packet::UpToDate,
        Packet::Proposal(proposal.clone()),
        Packet::Ack(zxid),
        Packet::Commit(zxid),
        Packet::CommitAndActivate { zxid, leader: one },
        Packet::InformAndActivate { proposal, leader: one },
        Packet::Pong { zxid, sessions: vec![(one, i32::MIN)] },
        Packet::Revalidate { session: one, timeout_ms: -1 },
        Packet::Revalidated { session: one, is_valid: true },
        Packet::Sync,
    ];
    let states = [PeerState::Looking, PeerState::Following, PeerState::Leading];
    let notify = |state| Notification { state, vote, round: one, members: Arc::clone(&members) };
    let mut bodies: Vec<Body> = packets.into_iter().map(Body::Packet).collect();
    bodies.extend(states.map(notify).map(Body::Notification));
    bodies.extend([Body::Connect, Body::Accept, Body::Hello, Body::Refuse]);
    bodies.swap_remove(random.next_u32() as usize % bodies.len())
}

#[test]
fn no_segment_makes_a_server_panic_or_hang() {
    let mut refusals = 0;
    for seed in reference::range("SEEDS", 0..40) {
        let (mut random, mut lab) = (ChaCha8Rng::seed_from_u64(seed), Lab::new());
        for _ in 0..1500 {
            for wire @ (from, to, _) in lab.busy() {
                let next = lab.wires.get(&wire).and_then(|segments| segments.front().cloned());
                if let Some(next) = next.filter(|_| random.next_u32() % 12 == 0) {
                    let segment = Segment { body: any_body(&mut random), ..next };
                    lab.step(to, Input::Peer { from, segment });
                }
                lab.deliver(wire);
            }
            for id in lab.ids() {
                lab.sync(id);
            }
            lab.tick_ms(10);
        }
        let is_refusal = |(_, event): &&(_, QuorumEvent)| {
            matches!(event, QuorumEvent::Left { reason: ExitReason::Protocol(_), .. })
        };
        refusals += lab.events.iter().filter(is_refusal).count();
    }
    assert!(refusals > 0, "such packets have reached learners");
}
