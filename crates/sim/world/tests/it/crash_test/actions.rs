//! Sweeps each kind of action. With all fsyncs, no invariant is violated, and a run fails only if a real server would.

use sim::Node;
use sim::view::CrashOptions;

use super::cases::{CASES, Case};
use super::{finished, grid, is_accepted, lines, skipping};

pub(super) fn named(name: &str) -> &'static Case {
    CASES.iter().find(|case| case.name == name).unwrap()
}

fn sweep(case: &Case, nodes: u32, only: Option<Node>) {
    let text = &case.text(nodes);
    let is_first_start = case.name.ends_with("first start");
    let may_tear = is_first_start && nodes > 1;
    let grid = finished(text, &CrashOptions { only, skipped: None }, |run| {
        let scenario = run.scenario().unwrap().to_string();
        // The CLI's tests show that real ZooKeeper does not start from a torn first snapshot either.
        let is_as_real = |why: &str| may_tear && why.contains("Not able to find valid snapshots");
        assert!(
            run.failure.as_deref().is_none_or(is_as_real) && !scenario.contains("expect violation"),
            "{:?}\n{scenario}",
            run.failure
        );
    });
    let has_row = grid.rows.iter().any(|row| row.operation.starts_with(case.row));
    assert!(only.is_some() || has_row, "{}: {:#?}", case.name, lines(&grid));
    let mut notices: Vec<&str> = grid.notices.iter().map(phrase::Phrase::english).collect();
    notices.retain(|notice| !(may_tear && notice.ends_with("if its only snapshot is torn.")));
    let early = ["The servers are still starting, so the rows include their startup."];
    let expected = if is_first_start { &early[..] } else { &[] };
    assert!(only.is_some() || notices == expected, "{}: {notices:?}", case.name);
}

#[test]
fn sweep_of_each_action_on_one_server_finds_nothing() {
    for case in CASES.iter().filter(|case| case.nodes_min == 1) {
        sweep(case, 1, None);
    }
}

#[test]
#[ignore = "long tier: slow"]
fn sweep_of_each_action_on_three_servers_finds_nothing() {
    for case in CASES {
        for only in [None, Some(Node(1)), Some(Node(2)), Some(Node(3))] {
            sweep(case, 3, only);
        }
    }
}

/// Concurrent and undecided writes allow many states, and none of them may count as a failure.
#[test]
#[ignore = "long tier: slow"]
fn sweep_among_other_writes_finds_nothing() {
    let texts = [
        "etcd nodes=3; 2s load mix; 4s put pet dog",
        "etcd nodes=3; 3s load mix count=12",
        "etcd nodes=3; 3s put a 1; 4s crash all during before-send; 4s del a; 5s crash all; 6s restart all",
        "etcd nodes=3; 3s isolate leader; 3s on leader put a 1; 9s put b 2",
        "etcd nodes=3; 3s lease grant 2 --id 7; 3s put a 1 --lease 7; 4900ms put b 2",
        "etcd nodes=3; 9s member remove n1",
        "etcd nodes=3; 9s member add n4; 10s restart n4",
        "etcd nodes=1; 0s put a 1",
        "etcd nodes=3; 3s isolate leader; 3100ms on leader put a 2",
        "etcd nodes=1 auto-compaction=1s; 2s put a 1; 3s put a 2",
        "etcd nodes=1; 1s put a 1; 1s put b 1; 2s del b; 2s put b 2",
        "etcd nodes=1; 1s put a 1; 1s put b 1; 2s del a c; 2s put b 2",
        // `kill` loses the commit index, and 3.4 then drops entries that its database has applied (#20055).
        "etcd nodes=3 version=3.5.30; 3s put a 1; 4s kill all; 5s restart n1 force-new-cluster",
        "etcd nodes=1; 2s put a 1; 3s disk fail-sync n1; 3s put a 2",
        "zookeeper; 2s create /a 1; 3s disk full n1; 4s set /a 2",
        "zookeeper nodes=3; 2s create /a 1; 3s isolate leader; 3100ms on leader set /a 2",
        "zookeeper nodes=3; 2s load sessions api=all; 4s create /pet dog",
        "zookeeper nodes=3; 3s load put count=8",
        "zookeeper; 1s set -p /a/b/c 1",
        "zookeeper; 1s set -p /a/b/c 1; 2s create -e /a/e; 3s deleteall /a",
    ];
    for (text, seed) in texts.into_iter().flat_map(|text| [(text, 1), (text, 2)]) {
        let text = format!(
            "cluster {}\n",
            text.replacen("; ", &format!(" seed={seed}\n"), 1).replace("; ", "\n")
        );
        for only in [None, Some(Node(1))] {
            finished(&text, &CrashOptions { only, skipped: None }, |run| {
                // The CLI's tests show that real ZooKeeper refuses such a torn record too.
                let failure = run
                    .failure
                    .as_ref()
                    .filter(|why| !why.ends_with("IOException: CRC check failed."));
                assert_eq!(failure, None, "{}", run.scenario().unwrap());
            });
        }
    }
}

#[test]
#[ignore = "long tier: slow"]
fn each_fsync_has_an_action_that_fails_without_it() {
    for (name, action, nodes, failure) in [
        ("wal", "write", 1, "is gone"),
        ("db-pages", "write", 1, "does not start"),
        ("db-meta", "defragmentation", 1, "does not start"),
        ("snapshot", "received snapshot", 3, "does not start"),
        ("directory", "received snapshot", 3, "does not start"),
        ("log", "ZooKeeper write", 1, "is gone"),
        ("snapshot", "ZooKeeper first start", 1, "does not start"),
        ("directory", "ZooKeeper new log", 1, "is gone"),
    ] {
        let mut test = super::begin(&named(action).text(nodes), &skipping(name));
        let failed = std::iter::from_fn(|| test.advance()).find_map(|run| run.failure);
        assert!(failed.is_some_and(|sentence| sentence.contains(failure)), "{name}");
    }
}

#[test]
fn lost_write_is_noticed_also_if_its_data_expires_or_is_not_compared() {
    for (lines, name) in [
        ("etcd nodes=1; 2s lease grant 600 --id 7; 3s put a b --lease 7", "wal"),
        ("etcd nodes=1; 2s put a 1; 3s lease grant 600", "wal"),
        ("zookeeper; 2s create /a 1; 3s create -e /e 1", "log"),
    ] {
        let text = format!("cluster {}\n", lines.replace("; ", "\n"));
        let grid = grid(&text, name);
        let sentence = &grid.cell(grid.first_failure().expect(lines)).unwrap().sentence;
        assert!(sentence.contains("the client has OK, and"), "{lines}: {sentence}");
    }
}

#[test]
#[ignore = "long tier: slow"]
fn exit_that_real_zookeeper_shares_is_explained_and_not_blamed_on_a_skipped_fsync() {
    let text = "cluster zookeeper nodes=3\n3s create /a 1\n4s kill n1\n4s wipe n1\n9s restart n1\n";
    let grid = finished(text, &skipping("directory"), |run| {
        let failure =
            run.failure.iter().find(|failure| failure.contains("is older than the last zxid"));
        assert!(failure.is_none_or(|failure| failure.starts_with("After this power cut")));
    });
    assert!(
        grid.notices.iter().any(|notice| notice.ends_with("before the leader's epoch.")),
        "{:#?}",
        lines(&grid)
    );
}

#[test]
fn fsync_that_an_action_can_do_without_is_explained() {
    assert_eq!(
        grid(&named("ZooKeeper snapshot").text(1), "snapshot").conclusion.unwrap(),
        "No run fails without the snapshot's fsync. A server's first snapshot must survive. So must one from the leader, but its loss shows only after a later write and power cut."
    );
}

#[test]
#[ignore = "long tier: slow"]
fn scenario_of_every_run_with_a_skipped_fsync_carries_its_verdict() {
    for case in CASES {
        for name in case.fsyncs() {
            finished(&case.text(case.nodes_min), &skipping(name), |run| {
                assert_eq!(is_accepted(run), run.failure.is_none(), "{}", run.scenario().unwrap());
            });
        }
    }
}

/// The follower n1 restarts so far behind that it gets a snapshot.
const RECEIVED: &str = "cluster zookeeper nodes=3 seed=2 tick=500ms snapCount=100
1.5s on n3 create /c blue
2s kill n1
2.2s load put key=/many value=16B rate=200/s count=600 on=leader
5.7s on n3 set /c green
6s restart n1
";

#[test]
fn snapshot_rows_are_marked_unless_the_leader_has_sent_the_snapshot() {
    let marks = |text: &str| {
        let options = sim::view::CrashOptions { only: Some(sim::Node(1)), skipped: None };
        let rows = super::begin(text, &options).grid().rows.clone().into_iter();
        rows.filter(|row| row.operation.contains("snapshot"))
            .map(|row| row.is_extra)
            .collect::<Vec<_>>()
    };
    // The rows create, write, sync and rename the file.
    assert_eq!(marks(RECEIVED), [false; 4]);
    assert_eq!(marks(&named("ZooKeeper snapshot").text(1)), [true, false, true, true]);
}

#[test]
fn snapshot_from_the_leader_that_is_not_synced_is_lost_after_a_later_write() {
    let text = RECEIVED.replace("6s restart", "6s skip-sync snapshot\n6s restart");
    let mut world = crate::support::played(&format!(
        "{text}8s on n3 create /d x\n9s crash n1\n10s restart n1\n13s heal\n"
    ));
    assert_eq!(crate::support::typed(&mut world, "on n1 get /c").output.trim(), "blue");
}
