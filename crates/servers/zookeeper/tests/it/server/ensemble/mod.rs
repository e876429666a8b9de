//! Tests ensemble members on simulated disks. The test controls the clients, the clock and the network.

pub(crate) mod lab;
mod refusals;
mod rejoining;
mod schedules;

use super::lab::{create, exists};
use lab::{Client, Lab, line};
use zookeeper::request::{CreateMode, Read, Reconfig, Request};
use zookeeper::server::Message;
use zookeeper::server::quorum::{QuorumEvent, ServerId, SyncReason};
use zookeeper::{Code, Zxid};

fn write(lab: &mut Lab, client: Client, path: &str) {
    let answer = lab.call(client, create(path, CreateMode::Persistent));
    assert!(matches!(answer, Some(Ok(_))), "{path}: {answer:?}");
}

fn reconfig(joining: Option<ServerId>, leaving: Option<ServerId>) -> Request {
    let (joining, leaving) = (joining.map(line), leaving.map(|id| id.to_string()));
    Request::Reconfig(Box::new(Reconfig { joining, leaving, members: None, from_version: -1 }))
}

/// Why a learner was synchronised as it was, each time since the events were last cleared.
fn reasons(lab: &Lab, id: ServerId) -> Vec<SyncReason> {
    let reason = |(_, event): &(_, QuorumEvent)| {
        let QuorumEvent::Synchronizing { learner, reason, .. } = event else { return None };
        (*learner == id).then_some(*reason)
    };
    lab.events.iter().filter_map(reason).collect()
}

/// The leader, n3, logs a write that nobody else gets.
fn with_a_write_of_its_own() -> Lab {
    let mut lab = Lab::new();
    let client = lab.connect(3);
    write(&mut lab, client, "/all");
    lab.isolated = vec![3];
    assert_eq!(lab.call(client, create("/alone", CreateMode::Persistent)), None);
    lab.wires.clear();
    lab.pass_ms(1500);
    lab.events.clear();
    lab
}

#[test]
fn the_largest_number_leads_among_equals_and_a_write_reaches_all() {
    let mut lab = Lab::new();
    assert_eq!((lab.leader(), lab.serving()), (Some(3), vec![1, 2, 3]));
    let client = lab.connect(1);
    write(&mut lab, client, "/a");
    for id in lab.ids() {
        assert_eq!(lab.paths(id), ["/a"]);
        assert_eq!(lab.view(id).last_prepared(), Zxid(0x1_0000_0002));
    }
}

/// Like [`with_a_write_of_its_own`], but the write is also in n3's newest snapshot.
fn with_a_snapshot_of_its_own() -> Lab {
    let mut lab = with_a_write_of_its_own();
    assert_eq!(lab.paths(3), ["/all", "/alone"], "it votes with its whole log");
    let machine = lab.machine(3);
    let ensemble = machine.config.ensemble.take();
    // A standalone server takes a snapshot at startup.
    lab.boot(3);
    lab.settle();
    let snapshot = "/var/lib/zookeeper/version-2/snapshot.100000003";
    assert!(lab.machine(3).disk.exists(snapshot));
    lab.machine(3).config.ensemble = ensemble;
    lab
}

#[test]
fn a_write_that_was_never_committed_is_cut_off_even_from_a_snapshot() {
    let mut lab = with_a_snapshot_of_its_own();
    lab.boot(3);
    lab.isolated.clear();
    lab.pass_ms(500);
    assert_eq!(reasons(&lab, 3), [SyncReason::Uncommitted]);
    assert_eq!(lab.paths(3), ["/all"]);
    lab.power_cut(3, &mut |_| false);
    lab.boot(3);
    assert_eq!(lab.paths(3), ["/all"], "nor is it in its files");
}

#[test]
fn a_trunc_does_not_cross_epochs() {
    let mut lab = with_a_write_of_its_own();
    let client = lab.connect(1);
    write(&mut lab, client, "/later");
    lab.isolated.clear();
    lab.pass_ms(1000);
    assert_eq!(reasons(&lab, 3), [SyncReason::OtherEpoch]);
    assert_eq!(lab.paths(3), ["/all", "/later"]);
}

#[test]
fn a_read_waits_for_the_writes_of_its_own_session_alone() {
    let mut lab = Lab::new();
    let (writer, reader) = (lab.connect(1), lab.connect(1));
    lab.send(writer, create("/a", CreateMode::Persistent));
    let (own, other) = (lab.send(writer, exists("/a")), lab.send(reader, exists("/a")));
    assert_eq!((lab.answer(own), lab.answer(other)), (None, Some(Err(Code::NoNode))));
    lab.send(reader, Request::Read(Read::Sync { path: "/".into() }));
    let synced = lab.send(reader, exists("/a"));
    lab.settle();
    assert!(matches!((lab.answer(own), lab.answer(synced)), (Some(Ok(_)), Some(Ok(_)))));
}

#[test]
fn a_session_moves_and_its_old_connection_writes_no_more() {
    let mut lab = Lab::new();
    let old = lab.connect(1);
    lab.call(old, create("/e", CreateMode::Ephemeral));
    let ahead = lab.dial(2, old.session, Zxid(0x1_0000_0009));
    assert_eq!(lab.messages_to(ahead), [Message::Closed], "a server that is behind refuses");
    let new = lab.dial(2, old.session, Zxid(0x1_0000_0002));
    lab.settle();
    assert_eq!(lab.call(old, create("/old", CreateMode::Persistent)), None);
    assert_eq!(lab.messages_to(old).pop(), Some(Message::Closed));
    write(&mut lab, new, "/new");
    assert_eq!(lab.paths(1), ["/e", "/new"]);
    lab.pass_ms(2200);
    assert_eq!(lab.paths(1), ["/new"], "the leader has heard nothing for its timeout");
}

#[test]
fn a_session_ends_although_no_packet_could_list_its_nodes() {
    let mut lab = Lab::new();
    let client = lab.connect(1);
    for letter in ["a", "b", "c", "d", "e"] {
        lab.call(client, create(&format!("/{}", letter.repeat(500_000)), CreateMode::Ephemeral));
    }
    assert_eq!(lab.paths(2).len(), 5);
    assert!(matches!(lab.call(client, Request::CloseSession), Some(Ok(_))));
    assert_eq!((lab.serving(), lab.paths(2).len()), (vec![1, 2, 3], 0));
}

#[test]
fn a_leader_that_is_removed_hands_over_without_an_election() {
    let mut lab = Lab::of(3, 4, |_| {}).started();
    let client = lab.connect(1);
    assert_eq!(lab.call(client, reconfig(Some(5), Some(2))).map(|one| one.is_ok()), Some(true));
    assert_eq!(lab.call(client, reconfig(Some(6), Some(1))), Some(Err(Code::NewConfigNoQuorum)));
    lab.events.clear();
    assert_eq!(lab.call(client, reconfig(Some(4), Some(3))), None, "done, without an answer");
    lab.pass_ms(150);
    assert!(matches!(lab.leader(), Some(1 | 4)), "{:?}", lab.events);
    assert_eq!(lab.serving(), [1, 2, 3, 4], "those that are removed follow without a vote");
    assert!(!lab.events.iter().any(|(_, event)| matches!(event, QuorumEvent::Looking { .. })));
    lab.boot(3);
    let reason = lab.machine(3).died_of.take().map(|fatal| fatal.reason);
    assert_eq!(reason.as_deref(), Some("java.lang.RuntimeException: My id 3 not in the peer list"));
}
