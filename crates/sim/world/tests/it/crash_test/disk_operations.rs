//! Tests details of the disk operations that were taken from traces of the real servers.

use sim::Node;
use sim::view::CrashOptions;
use sim_tools::crash_test::{DIFFERENCES, Difference};

use crate::support::{conditions, played, typed};

fn scenario(cluster: &str, lines: &str) -> String {
    format!("cluster {cluster}\n{}\n", lines.replace("; ", "\n"))
}

/// Returns a server's rows on one line. A marked row ends with a star.
fn rows(text: &str, node: u32) -> String {
    let crash_test = super::begin(text, &CrashOptions { only: Some(Node(node)), skipped: None });
    let rows = crash_test
        .operations()
        .map(|(row, _)| format!("{}{}", row.operation, if row.is_extra { "*" } else { "" }));
    rows.collect::<Vec<_>>().join("; ")
}

#[test]
fn commit_index_has_no_write_of_its_own() {
    let rows = rows(&scenario("etcd", "3s put a 1"), 1);
    assert!(rows.contains("fsync the WAL") && !rows.contains("commit index"), "{rows}");
}

#[test]
fn commit_index_falls_after_a_kill_but_not_after_a_shutdown() {
    let uncommitted = |verb: &str| {
        let lines = format!("3s put a 1; 4s isolate n1; 4s {verb} n1; 14s restart n1");
        let status = played(&scenario("etcd", &lines)).status(Node(1)).unwrap();
        status.last_index - status.commit
    };
    assert_eq!(uncommitted("kill"), 1);
    assert_eq!(uncommitted("stop"), 0);
}

#[test]
fn snapshot_from_the_leader_is_saved_in_the_same_order_for_every_seed() {
    let order = "record the snapshot in the WAL; fsync the WAL; write its term, vote and commit index; fsync the WAL; rename";
    for seed in 1..6 {
        let cluster = format!("etcd seed={seed} version=3.5.30 snapshot-count=10 catch-up=2");
        let text = scenario(&cluster, "3s crash n3; 6s load put count=30; 9s restart n3");
        let rows = rows(&text, 3);
        assert!(rows.contains(order), "{seed}: {rows}");
    }
}

/// Whether each directory fsync that directly follows the rename of a database is marked.
fn marks_after_rename(rows: &str) -> Vec<bool> {
    let rows: Vec<&str> = rows.split("; ").collect();
    let renames = |row: &str| row.starts_with("rename") && row.ends_with("db");
    let pairs =
        rows.array_windows().filter(|[one, next]| renames(one) && next.contains("directory"));
    pairs.map(|[_, sync]| sync.ends_with('*')).collect()
}

#[test]
fn directory_sync_after_a_defragmentation_is_real_from_3_6_18() {
    for (version, is_marked) in [("3.6.17", true), ("3.6.18", false)] {
        let text = scenario(&format!("etcd nodes=1 version={version}"), "3s on n1 defrag");
        let rows = rows(&text, 1);
        assert_eq!(marks_after_rename(&rows), [is_marked], "{version}: {rows}");
    }
}

#[test]
fn directory_sync_after_a_received_snapshot_is_real_from_3_5_35() {
    for (version, is_marked) in [("3.5.34", true), ("3.5.35", false)] {
        let cluster = format!("etcd version={version} snapshot-count=10 catch-up=2");
        let rows = rows(&scenario(&cluster, "3s crash n3; 6s load put count=30; 9s restart n3"), 3);
        assert_eq!(marks_after_rename(&rows)[0], is_marked, "{version}: {rows}");
    }
}

#[test]
fn segment_is_cut_by_the_save_after_the_one_that_fills_it() {
    let rows = rows(&scenario("etcd segment=4KiB", "3s load put value=4KiB count=1"), 1);
    let order = "to the WAL; fsync the WAL; trim the full WAL segment; write its term";
    assert!(rows.contains(order), "{rows}");
}

#[test]
fn padding_of_a_zookeeper_log_is_no_reserve_on_a_full_disk() {
    let after = |count: u32| {
        let lines = format!(
            "1s create /a x; 2s disk full n1; 3s load put key=/k value=1KB rate=20/s count={count}"
        );
        conditions(&played(&scenario("zookeeper", &lines)))
    };
    assert_eq!(after(1), "u", "the first block has room");
    assert_eq!(after(10), "f");
}

#[test]
fn log_file_that_has_rolled_is_synced_before_the_next() {
    let rows = rows(&scenario("zookeeper snapCount=2", "1s create /a x; 2s create /b x"), 1);
    assert_eq!(rows.matches("fsync the log").count(), 2);
}

#[test]
fn defragmentation_of_many_small_rows_reserves_little() {
    let mut world = played(&scenario("etcd nodes=1 version=3.5.30", "2s put a 1"));
    let puts: Vec<String> = (0..101).map(|key| format!("'put {key} v'")).collect();
    for _ in 0..100 {
        typed(&mut world, &format!("txn then {}", puts.join(" ")));
    }
    typed(&mut world, "on n1 defrag");
    let disk = world.disk(Node(1));
    let bytes = disk.len(disk.open(&format!("{}/db", sim::engine::etcd::SNAP_DIR)).unwrap());
    assert_eq!(bytes, 1 << 20, "10,100 rows of about 50 bytes need more than half of that");
}

#[test]
fn differences_in_the_docs_are_those_of_the_table() {
    let page = include_str!("../../../../../../docs/reference/compatibility.md");
    let section =
        page.split("\n## ").find(|section| section.starts_with("Disk operations")).unwrap();
    let listed: Vec<&str> = section.lines().filter(|line| line.starts_with("| `")).collect();
    let row = |one: &Difference| format!("| `{}` | {} | {} |", one.engine, one.real, one.simulated);
    assert_eq!(listed, DIFFERENCES.iter().map(row).collect::<Vec<_>>());
}
