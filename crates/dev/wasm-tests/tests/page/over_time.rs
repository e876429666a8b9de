//! The view *Over time*: its lanes, what each mark says, and the ways out of it.
#![allow(clippy::missing_assert_message, reason = "a test's name is its claim")]

use wasm_bindgen_test::wasm_bindgen_test;
use web_page::testing::fixtures::{SERVERS, SIZES_SENTENCE};

use crate::screen::Screen;
use crate::{ETCD, ZOOKEEPER};

const MAINTAINED: &str = "cluster etcd nodes=1 seed=1 snapshot-count=80
3s load put key=k value=1KB rate=100/s count=100
5s compact 100
6s defrag
7s kill n1
8s restart n1
12s end
";

async fn opened(scenario: &str) -> Screen {
    let mut screen = Screen::mount(scenario, &[SIZES_SENTENCE, SERVERS]).await;
    screen.click("Over time").await;
    screen.play_until(|screen| screen.attributes(".over-time", "data-growing") == ["false"]).await;
    screen
}

#[wasm_bindgen_test]
async fn each_engine_has_its_lanes_and_a_young_run_offers_a_load() {
    let etcd = ["Raft log", "Database", "Write-ahead log", "To replay", "Slowest write"];
    let zookeeper = ["Data tree", "Transaction logs", "Snapshots", "To replay", "Slowest write"];
    for (cluster, lanes) in [(ETCD, etcd), (ZOOKEEPER, zookeeper)] {
        let mut screen = opened(cluster).await;
        assert_eq!(screen.texts(".size-lane h3"), lanes);
        assert_eq!(screen.texts(".load-form > a").len(), 3);
        screen.click("Close").await;
        assert_eq!(screen.texts(".load-form"), [""; 0]);
    }
}

#[wasm_bindgen_test]
async fn next_goes_from_mark_to_mark_and_explains_each() {
    let mut screen = opened(MAINTAINED).await;
    let mut sentences = Vec::new();
    while screen.attributes(".onward", "aria-disabled") == ["false"] {
        screen.click("Next").await;
        sentences.extend(screen.texts(".sentence"));
    }
    let starts = [
        "n1 saves a snapshot. A restart now replays ",
        "n1 compacts its keys. The part in use falls from ",
        "n1 defragments its database. Without its free pages, the file shrinks from ",
        "n1 goes down. Its log has 24 entries after its last snapshot.",
        "n1 starts again. It replays 24 entries, ",
    ];
    assert_eq!(sentences.len(), starts.len(), "{sentences:?}");
    for (sentence, start) in sentences.iter().zip(starts) {
        assert!(sentence.split_once(", ").is_some_and(|it| it.1.starts_with(start)), "{sentence}");
    }
    screen.click("Look inside").await;
    assert_eq!(screen.attributes(".server-body", "data-tab"), ["wal"]);
}

#[wasm_bindgen_test]
async fn a_screen_reader_gets_each_lane_as_a_sentence() {
    let screen = opened(MAINTAINED).await;
    let outlines = screen.attributes(".size-lane svg[role=img]", "aria-label");
    assert_eq!(outlines.len(), 5);
    let marks = "Marks: compaction, first at 5.";
    assert!(outlines[1].starts_with("Database, n1: at most ") && outlines[1].contains(marks));
}

#[wasm_bindgen_test]
async fn a_follower_that_was_cut_off_has_a_lane_for_its_lag() {
    let lines = "0.9s isolate n3\n1s load put key=k rate=200/s count=150 on=n1\n3s end\n";
    let mut screen = opened(&format!("{ETCD}\n{lines}")).await;
    assert_eq!(screen.texts("[data-lane=lag]"), [""; 0]);
    screen.click("n3 is 150 entries behind").await;
    let outline = screen.attributes("[data-lane=lag] svg", "aria-label");
    assert_eq!(outline, ["Behind the leader, n3: at most 150 entries."]);
}
