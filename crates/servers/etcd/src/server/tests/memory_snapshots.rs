//! Tests the log compaction that needs no snapshot file.

use super::lab::Lab;
use crate::request::{LogRefusal, LogWork, Reply, Request, RequestError};
use crate::server::ServerEvent;

const SNAP: &str = "/var/lib/etcd/member/snap";

fn cluster(size: usize, version: &str) -> (Lab, usize) {
    let mut lab = Lab::with(size, |config| {
        config.version = version.parse().unwrap();
        config.snapshot_count = 250;
        config.catch_up_entries = 10;
    });
    let leader = lab.elect();
    (lab, leader)
}

/// Writes until a server has applied `index`, and gives it one more input.
fn apply_up_to(lab: &mut Lab, node: usize, index: u64) {
    while lab.view(node).log().applied < index {
        lab.put(node, "k", "v").unwrap();
    }
    lab.tick();
    assert_eq!(lab.view(node).log().applied, index);
}

fn compactions(lab: &Lab, node: usize) -> Vec<(u64, Option<u64>)> {
    let own = lab.events.iter().filter(|(at, _)| *at == node);
    own.filter_map(|(_, event)| {
        let ServerEvent::LogCompacted { index, memory_snapshot } = event else { return None };
        Some((*index, *memory_snapshot))
    })
    .collect()
}

fn snapshot_files(lab: &Lab, node: usize) -> usize {
    let files = lab.machines[node].disk.list(SNAP).unwrap();
    files.iter().filter(|file| crate::snap::SnapName::parse(&file.name).is_some()).count()
}

#[test]
fn from_3_6_the_log_is_compacted_101_entries_after_a_snapshot_of_either_kind() {
    let with_file = (241, None);
    let both = vec![(91, Some(101)), (192, Some(202)), with_file, (342, Some(352))];
    for (version, expected) in [("3.5", vec![with_file]), ("3.6", both.clone()), ("3.7", both)] {
        let (mut lab, node) = cluster(1, version);
        apply_up_to(&mut lab, node, 360);
        assert_eq!(compactions(&lab, node), expected, "{version}");
        assert_eq!(snapshot_files(&lab, node), 1, "{version}");
    }
}

#[test]
fn a_restart_replays_the_entries_that_only_a_snapshot_in_memory_covered() {
    let (mut lab, node) = cluster(1, "3.6");
    apply_up_to(&mut lab, node, 210);
    let log = lab.view(node).log();
    assert_eq!((log.sentinel.index, log.snapshot, log.memory_snapshot), (192, 0, Some(202)));

    let hashes = lab.hashes();
    lab.power_cut(node, false);
    lab.boot(node);
    lab.elect();
    let replays_all =
        |event: &_| matches!(event, ServerEvent::Booted { replayed_entries: 210, .. });
    assert!(lab.events.iter().any(|(_, event)| replays_all(event)));
    assert_eq!(lab.hashes(), hashes);
    assert!(lab.view(node).log().sentinel.index >= 199, "the replayed entries leave memory again");
}

#[test]
fn a_follower_that_needs_dropped_entries_gets_the_database_of_a_leader_without_a_snapshot_file() {
    let (mut lab, leader) = cluster(3, "3.6");
    let follower = (leader + 1) % 3;
    lab.power_cut(follower, false);
    apply_up_to(&mut lab, leader, 110);
    lab.boot(follower);
    lab.ticks(20);
    assert_eq!(lab.view(follower).log().snapshot, 110, "it has installed the leader's state");
    assert_eq!(snapshot_files(&lab, leader), 0);
    assert_eq!(lab.hashes().len(), 1);

    apply_up_to(&mut lab, leader, 210);
    let log = lab.view(leader).log();
    assert_eq!(log.memory_snapshot, Some(202));
    assert_eq!(log.sentinel.index, 91, "no compaction follows a transfer for 30 s");
}

#[test]
fn a_snapshot_in_memory_covers_a_requested_compaction_and_can_get_its_file() {
    let (mut lab, node) = cluster(1, "3.6");
    apply_up_to(&mut lab, node, 101);
    let mut call = |work| lab.call(node, Request::Log(work));
    let refusal = RequestError::Log(LogRefusal::NotCovered(101));
    assert_eq!(call(LogWork::Compact { index: 102 }), Err(refusal));
    assert_eq!(call(LogWork::Compact { index: 101 }), Ok(Reply::Log { index: 101 }));
    assert_eq!(call(LogWork::TakeSnapshot), Ok(Reply::Log { index: 101 }));
    let log = lab.view(node).log();
    assert_eq!((log.snapshot, log.memory_snapshot), (101, None));
    assert_eq!(snapshot_files(&lab, node), 1);
}
