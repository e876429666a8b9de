//! Tests each correction of `upstream-io=true` beside the behavior without it.

use sim::view::CrashOptions;
use sim::{Node, World};
use sim_tools::crash_test::DIFFERENCES;

use crate::support::{conditions, played, typed};

/// Returns a scenario without and with the setting.
fn both(cluster: &str, lines: &str) -> [String; 2] {
    [false, true].map(|is_on| {
        format!("cluster {cluster} upstream-io={is_on}\n{}\n", lines.replace("; ", "\n"))
    })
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
fn commit_index_has_no_write_of_its_own_or_a_marked_one() {
    let [off, on] = both("etcd", "3s put a 1").map(|text| rows(&text, 1));
    assert!(off.contains("fsync the WAL; write the commit index*; "), "{off}");
    assert_eq!(on, off.replace("write the commit index*; ", ""));
}

#[test]
fn commit_index_falls_after_a_kill_but_not_after_a_shutdown() {
    let uncommitted = |verb: &str| {
        both("etcd", &format!("3s put a 1; 4s isolate n1; 4s {verb} n1; 14s restart n1")).map(
            |text| {
                let status = played(&text).status(Node(1)).unwrap();
                status.last_index - status.commit
            },
        )
    };
    assert_eq!(uncommitted("kill"), [0, 1]);
    assert_eq!(uncommitted("stop"), [0, 0]);
}

#[test]
fn snapshot_from_the_leader_is_saved_in_the_same_order_for_every_seed() {
    let order = "record the snapshot in the WAL; fsync the WAL; write its term, vote and commit index; fsync the WAL; rename";
    for seed in 1..6 {
        let cluster = format!("etcd seed={seed} version=3.5.30 snapshot-count=10 catch-up=2");
        let [_, on] = both(&cluster, "3s crash n3; 6s load put count=30; 9s restart n3");
        let rows = rows(&on, 3);
        assert!(rows.contains(order), "{seed}: {rows}");
    }
}

#[test]
fn segment_is_cut_by_the_save_after_the_one_that_fills_it() {
    let [off, on] =
        both("etcd segment=4KiB", "3s load put value=4KiB count=1").map(|text| rows(&text, 1));
    assert!(off.contains("to the WAL; trim the full WAL segment"), "{off}");
    assert!(
        on.contains("to the WAL; fsync the WAL; trim the full WAL segment; write its term"),
        "{on}"
    );
}

#[test]
fn padding_of_a_zookeeper_log_is_no_reserve_on_a_full_disk() {
    let after = |count: u32| {
        let lines = format!(
            "1s create /a x; 2s disk full n1; 3s load put key=/k value=1KB rate=20/s count={count}"
        );
        both("zookeeper", &lines).map(|text| conditions(&played(&text)))
    };
    assert_eq!(after(1), ["u", "u"], "the first block has room");
    assert_eq!(after(10), ["u", "f"]);
}

#[test]
fn log_file_that_has_rolled_is_synced_before_the_next() {
    let syncs = |text: String| rows(&text, 1).matches("fsync the log").count();
    assert_eq!(both("zookeeper snapCount=2", "1s create /a x; 2s create /b x").map(syncs), [1, 2]);
}

#[test]
fn defragmentation_of_many_small_rows_reserves_little() {
    let file_bytes = |mut world: World| {
        let puts: Vec<String> = (0..101).map(|key| format!("'put {key} v'")).collect();
        for _ in 0..100 {
            typed(&mut world, &format!("txn then {}", puts.join(" ")));
        }
        typed(&mut world, "on n1 defrag");
        let disk = world.disk(Node(1));
        disk.len(disk.open(&format!("{}/db", sim::engine::etcd::SNAP_DIR)).unwrap())
    };
    let [off, on] =
        both("etcd nodes=1 version=3.5.30", "2s put a 1").map(|text| file_bytes(played(&text)));
    assert!(off > 16 << 20, "{off}");
    assert_eq!(on, 1 << 20, "10,100 rows of about 50 bytes need more than half of that");
}

#[test]
fn differences_in_the_docs_are_those_of_the_table() {
    let page = include_str!("../../../../../../docs/reference/compatibility.md");
    let section =
        page.split("\n## ").find(|section| section.starts_with("Disk operations")).unwrap();
    let tables = section.split("\n\n").filter(|block| block.starts_with('|'));
    let listed: Vec<Vec<&str>> = tables.map(|table| table.lines().skip(2).collect()).collect();
    let expected = [false, true].map(|is_corrected| {
        let rows = DIFFERENCES.iter().filter(|one| one.is_corrected == is_corrected);
        rows.map(|one| format!("| `{}` | {} | {} |", one.engine, one.real, one.simulated))
            .collect::<Vec<_>>()
    });
    assert_eq!(listed, expected);
}
