//! Tests how a member rejoins its ensemble after a restart. Each test says where upstream ZooKeeper differs.

use std::sync::Arc;

use zookeeper::request::{CreateMode, Reconfig, Request};
use zookeeper::server::quorum::{
    ExitReason, PeerState, PeerView, QuorumEvent, ServerId, SyncReason,
};
use zookeeper::{Zxid, on_disk, txnlog};

use super::lab::{Lab, line};
use super::{create, reasons, with_a_snapshot_of_its_own, write};

const DIRECTORY: &str = "/var/lib/zookeeper/version-2";

fn peer(lab: &Lab, id: ServerId) -> PeerView<'_> {
    lab.view(id).peer().expect("a member")
}

/// Returns an ensemble with one write, in which n1 is isolated and has these files.
fn with_files(files: &[(&str, &str)]) -> Lab {
    let mut lab = Lab::new();
    let client = lab.connect(1);
    write(&mut lab, client, "/a");
    lab.isolated = vec![1];
    for (name, text) in files {
        overwrite(&mut lab, name, text);
    }
    lab
}

fn overwrite(lab: &mut Lab, name: &str, text: &str) {
    let disk = &mut lab.machine(1).disk;
    let file = on_disk::create(disk, &format!("{DIRECTORY}/{name}")).expect("the disk has space");
    disk.write(file, 0, text.as_bytes()).expect("the disk has space");
}

/// `ZKDatabase.loadDataBase` also fills `committedLog` during the replay.
#[test]
fn startup_keeps_the_replayed_transactions_in_memory() {
    let mut lab = with_files(&[]);
    lab.boot(1);
    let recent: Vec<Zxid> = peer(&lab, 1).recent().map(|logged| logged.header.zxid).collect();
    assert_eq!(recent, [Zxid(0x1_0000_0001), Zxid(0x1_0000_0002)]);
}

/// Upstream truncates the log and loads the snapshot again, which brings the write back.
#[test]
fn a_learner_that_cannot_truncate_requests_a_snapshot() {
    let mut lab = with_a_snapshot_of_its_own();
    let disk = &mut lab.machine(3).disk;
    for entry in disk.list(DIRECTORY).expect("a directory") {
        if entry.name.starts_with("snapshot.") && entry.name != "snapshot.100000003" {
            disk.remove(&format!("{DIRECTORY}/{}", entry.name)).expect("a file");
        }
    }
    lab.boot(3);
    lab.isolated.clear();
    lab.pass_ms(100);
    let left =
        QuorumEvent::Left { state: PeerState::Following, reason: ExitReason::CannotTruncate };
    assert!(lab.events.contains(&(3, left)), "{:?}", lab.events);
    assert_eq!(reasons(&lab, 3), [SyncReason::Uncommitted, SyncReason::NotInLog]);
    assert_eq!((lab.serving(), lab.paths(3)), (vec![1, 2, 3], vec!["/all".to_owned()]));
    lab.power_cut(3, &mut |_| false);
    lab.boot(3);
    assert_eq!(lab.paths(3), ["/all"], "the write is in none of its files");
}

/// Upstream's `Leader.startForwarding` keeps the old `ACK`, and can commit a write that only a minority has.
#[test]
fn a_returning_learner_must_acknowledge_a_proposal_again() {
    let mut lab = Lab::of(5, 5, |_| {}).started();
    let client = lab.connect(5);
    lab.stalled = vec![2, 3, 4];
    let xid = lab.send(client, create("/a", CreateMode::Persistent));
    lab.settle();
    let zxid = Zxid(0x1_0000_0002);
    assert_eq!(peer(&lab, 5).outstanding(), [(zxid, vec![5, 1])]);

    lab.boot(1);
    while !lab.events.contains(&(1, QuorumEvent::Truncated(Zxid(0x1_0000_0001)))) {
        assert!(lab.advance(), "n1 must truncate: {:?}", lab.events);
    }
    (lab.isolated, lab.stalled) = (vec![1], vec![3, 4]);
    lab.settle();
    assert_eq!(txnlog::contains(&lab.machine(1).disk, DIRECTORY, zxid), Ok(false));
    assert_eq!(lab.answer(xid), None, "only n2 and n5 have the write");

    lab.isolated.clear();
    lab.settle();
    assert!(matches!(lab.answer(xid), Some(Ok(_))), "n1 has logged the write again");
}

/// `QuorumPeer.loadDataBase` also ignores the file, but leaves it for a later startup to use.
#[test]
fn a_stale_temporary_epoch_file_is_ignored_and_removed() {
    let mut lab = with_files(&[("acceptedEpoch", "7"), ("currentEpoch.tmp", "7")]);
    lab.boot(1);
    lab.settle();
    assert_eq!(peer(&lab, 1).current_epoch(), 1);
    overwrite(&mut lab, "currentEpoch", "0");
    lab.boot(1);
    let reason = lab.machine(1).died_of.take().map_or_default(|fatal| fatal.reason);
    assert!(reason.contains("is older than the last zxid"), "no file has epoch 7: {reason:?}");
}

/// As in `QuorumPeer.loadDataBase`.
#[test]
fn the_temporary_epoch_file_is_used_if_the_log_is_ahead_of_the_current_epoch() {
    let mut lab = with_files(&[("currentEpoch", "0"), ("currentEpoch.tmp", "1")]);
    for startup in ["from the temporary file", "from the rewritten file"] {
        lab.boot(1);
        lab.settle();
        assert_eq!(peer(&lab, 1).current_epoch(), 1, "{startup}");
        assert!(!lab.machine(1).disk.exists(&format!("{DIRECTORY}/currentEpoch.tmp")));
    }
}

/// Upstream's `FastLeaderElection` drops a notification without a candidate, so its voters never see the later round.
#[test]
fn voters_catch_up_with_the_round_of_an_observer_whose_vote_they_need() {
    let lab = Lab::of(5, 5, |config| {
        let observers = [4, 5].map(|id| line(id).replace(';', ":observer;"));
        let lines: Vec<String> = (1..=3).map(line).chain(observers).collect();
        let members = lines.join("\n").parse().expect("a list");
        config.ensemble.as_mut().expect("a member").members = Arc::new(members);
    });
    let mut lab = lab.started();
    let client = lab.connect(3);
    lab.kill(1);
    let joining = Some([4, 5].map(line).join(","));
    let promote = Reconfig { joining, leaving: None, members: None, from_version: -1 };
    assert_eq!(lab.call(client, Request::Reconfig(Box::new(promote))), None, "two of five voters");

    // The restarted voters begin at round 1. The observers go on to round 2, and ignore earlier rounds.
    lab.boot(2);
    lab.boot(3);
    lab.settle();
    assert_eq!(peer(&lab, 2).round(), 1);
    lab.events.clear();
    lab.pass_ms(2000);
    let is_round_2 = |(id, event): &(ServerId, QuorumEvent)| {
        *id < 4 && matches!(event, QuorumEvent::Looking { round: 2, .. })
    };
    assert!(lab.events.iter().any(is_round_2), "{:?}", lab.events);
    assert_eq!(lab.serving(), [2, 3, 4, 5]);
    assert_eq!(peer(&lab, 3).members().voters().count(), 5);
}
