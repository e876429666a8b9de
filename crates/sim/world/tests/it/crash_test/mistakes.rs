//! Plants mistakes of order and of recovery in one server. A sweep must find each, and nothing without it.

use sim::view::CrashOptions;

use super::finished;

/// Returns what the first failing run of a sweep says.
fn first_failure(cluster: &str, bug: Option<&str>, lines: &str) -> Option<String> {
    let bug = bug.map_or_default(|bug| format!("0s bug {bug}\n"));
    let text = format!("cluster {cluster} nodes=1\n{bug}{}\n", lines.replace("; ", "\n"));
    let grid = finished(&text, &CrashOptions::default(), |_| {});
    grid.first_failure().and_then(|cell| grid.cell(cell)).map(|cell| cell.sentence.to_string())
}

fn finds(bug: &str, cluster: &str, lines: &str, failure: &str) {
    assert_eq!(
        first_failure(cluster, Some(bug), lines),
        Some(format!("After this power cut, {failure}.")),
        "with the mistake"
    );
    assert_eq!(first_failure(cluster, None, lines), None, "without the mistake");
}

#[test]
fn sweep_finds_a_reply_before_the_fsync() {
    let failure = "the client has OK, and pet=dog is gone after the restart";
    finds("own-append-not-awaited", "etcd", "3s put pet cat; 4s put pet dog", failure);
}

#[test]
fn sweep_finds_a_write_to_a_segment_whose_name_is_not_synced() {
    let lines = "3s put a 1; 4s load put key=big value=3KiB count=3 rate=100/s";
    finds(
        "segment-name-not-synced",
        "etcd segment=4KiB",
        lines,
        "n1 lacks an acknowledged write of big",
    );
}

#[test]
fn sweep_finds_a_recovery_that_forgets_a_compaction() {
    let failure = "the client has OK, and the change is undone after the restart";
    finds(
        "revision-goes-back",
        "etcd compaction-batch=2",
        "2s put a 1; 2100ms del a; 3s compact 3",
        failure,
    );
}

#[test]
fn sweep_finds_a_snapshot_that_claims_a_transaction_too_early() {
    let lines = "1s create /a 1; 1s create /c 1; 2s multi 'create /b 2' 'delete /a'";
    let failure = "the client has OK, and /b=2 is gone after the restart";
    finds("snapshot-with-half-a-multi", "zookeeper snapCount=2", lines, failure);
}

#[test]
fn sweep_finds_a_replay_that_loses_an_acl() {
    let lines = "1s load put key=item/{0..39} value=16KB rate=100/s; 3s create /plans secret world:anyone:rw";
    let failure = "n1 has a state of /plans that it should not have";
    finds("fuzzy-snapshot-forgets-acls", "zookeeper seed=7 snapCount=60", lines, failure);
}
