//! The opened Raft log: its two arrays, its arithmetic and its lookups.
#![allow(clippy::missing_assert_message, reason = "a test's name is its claim")]

use wasm_bindgen_test::wasm_bindgen_test;
use web_page::testing::fixtures::{CLIENT, SERVERS, STAGES};

use crate::ETCD;
use crate::screen::Screen;

/// Returns the slot and the index of each cell in an array.
fn cells(screen: &Screen, array: &str) -> String {
    let slots = screen.texts(&format!("{array} .position"));
    let indexes = screen.texts(&format!("{array} :is(.index, .dense)"));
    let cell =
        |(slot, index): (&String, String)| format!("{slot}{}", index.replace('\u{200b}', ""));
    slots.iter().zip(indexes).map(cell).collect::<Vec<_>>().join(" ")
}

async fn opened(scenario: &str) -> Screen {
    let mut screen = Screen::inside(scenario, &[CLIENT, STAGES, SERVERS]).await;
    screen.click("Raft log").await;
    screen
}

#[wasm_bindgen_test]
async fn an_entry_moves_from_unstable_to_ents() {
    let mut screen = opened(ETCD).await;
    screen.click("Write").await;
    screen.click("Written").await;
    assert_eq!(cells(&screen, ".unstable"), "[0]9");
    assert!(cells(&screen, ".after").ends_with("[8]8"));
    screen.click("Synced").await;
    assert_eq!(cells(&screen, ".unstable"), "");
    assert!(
        cells(&screen, ".before").ends_with("[8]8")
            && cells(&screen, ".after").ends_with("[8]8 [9]9")
    );
    assert_eq!(screen.texts(".fates > p"), ["unchanged", "added"]);
}

const COMPACTED: &str =
    "1s put a 1\n1.1s put a 2\n1.2s put a 3\n1.4s snapshot take n1\n1.6s raft compact n1 10\n";

#[wasm_bindgen_test]
async fn a_compaction_makes_its_last_entry_the_sentinel() {
    let screen = opened(&format!("{ETCD}\n{COMPACTED}")).await;
    assert!(
        cells(&screen, ".before").starts_with("[0]1 ")
            && cells(&screen, ".before").ends_with("[9]10 [10]11")
    );
    assert_eq!(cells(&screen, ".after"), "[0]10 [1]11");
    assert_eq!(screen.texts(".fates > p"), ["dropped", "only index and term", "copied"]);
    assert_eq!(
        screen.texts(".sums b"),
        ["offset = 1", "i = 10 − 1 = 9", "index 10, term 2", "1 + 1 = 2"]
    );
    assert_eq!(screen.texts("[data-struct=snapshot] dd"), ["11", "2", "n1, n2, n3"]);
}

#[wasm_bindgen_test]
async fn an_index_is_looked_up_by_pointing_or_typing() {
    let mut screen = opened(&format!("{ETCD}\n{COMPACTED}")).await;
    for (index, results) in
        [(9, ["ErrCompacted"; 2]), (10, ["2", "ErrCompacted"]), (11, ["2", "entry 11"])]
    {
        screen.point("pointerover", &format!(".before [data-index='{index}']")).await;
        assert_eq!(screen.texts(".lookup b"), results, "index {index}");
    }
    screen.point("pointerleave", ".arrays").await;
    screen.enter("Look up index", "99").await;
    assert_eq!(
        screen.texts(".lookup > p"),
        ["Term(99) → ErrUnavailable", "Entries(99, 100) → panic: out of bound"]
    );
}

#[wasm_bindgen_test]
async fn a_startup_loads_the_sentinel_and_then_appends() {
    let mut screen = opened(&format!("{ETCD}\n{COMPACTED}1.8s put b 1\n")).await;
    screen.click("Crash").await;
    screen.click("Restart n1").await;
    screen.click("Load snapshot").await;
    assert_eq!([cells(&screen, ".before"), cells(&screen, ".after")], ["[0]0", "[0]11"]);
    screen.click("Replay WAL").await;
    assert_eq!([cells(&screen, ".before"), cells(&screen, ".after")], ["[0]11", "[0]11 [1]12"]);
}

#[wasm_bindgen_test]
async fn an_overwritten_tail_never_looks_committed_and_ready_shows_the_append() {
    let lost = "1s isolate n1\n1.001s on n1 put a lost\n1.002s on n1 put b lost\n1.9s heal\n";
    let mut screen = opened(&format!("{ETCD}\n{lost}")).await;
    screen.click("Catch up").await;
    assert_eq!(screen.texts(".after .lost > .index"), ["9", "10"]);
    assert_eq!(screen.attributes(".after .stale", "data-span"), ["2"]);
    assert!(screen.texts(".after .marker").iter().all(|text| text.ends_with('8')));
    screen.click("Ready").await;
    assert_eq!(screen.texts(".fates > p"), ["unchanged", "replaced", "dropped"]);
    assert_eq!(screen.texts(".after .marker"), ["committed and applied 9"]);
}
