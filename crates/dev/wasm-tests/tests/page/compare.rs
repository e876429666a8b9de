//! The comparison of all servers: one axis, diverging terms, and who gets entries or a snapshot.
#![allow(clippy::missing_assert_message, reason = "a test's name is its claim")]

use wasm_bindgen_test::wasm_bindgen_test;
use web_page::testing::fixtures::{CLIENT, SERVERS, STAGES};

use crate::ETCD;
use crate::screen::Screen;

/// n1 leads, and compacts its log up to entry 13. n2 has entries up to 14, and n3 up to 9.
const BEHIND: &str = "cluster etcd nodes=3 seed=1 tick=20ms catch-up=2
0.8s on n1 put pet cat
0.9s isolate n3
1s load put key=k value=8B rate=100/s count=5 on=n1
1.2s on n1 put pet dog
1.3s on n1 snapshot take
2s end
";

async fn compared(scenario: &str) -> Screen {
    let mut screen = Screen::mount(scenario, &[CLIENT, STAGES, SERVERS]).await;
    screen.click("Compare servers").await;
    screen
}

/// Lists the first and last entries of some bars of a server.
fn bars(screen: &Screen, server: &str, class: &str) -> Vec<String> {
    let selector = format!(".compared[aria-label={server}] g{class}");
    let [first, last] = ["data-first", "data-last"].map(|name| screen.attributes(&selector, name));
    first.iter().zip(last).map(|(first, last)| format!("{first}-{last}")).collect()
}

#[wasm_bindgen_test]
async fn a_follower_below_the_start_of_the_leaders_log_needs_a_snapshot() {
    let screen = compared(BEHIND).await;
    assert_eq!(bars(&screen, "n1", ".compacted"), ["1-9", "10-13"]);
    assert_eq!(bars(&screen, "n3", ".lack.needed"), ["10-15"]);
    assert_eq!(screen.texts(".ruler .gap"), ["n3 needs 10", "n1 starts at 14"]);
    assert_eq!(screen.texts(".compared header > b"), ["", "", "6 behind"]);
    assert_eq!(screen.attributes("[aria-label=n1] .reach", "data-last"), ["15", "15"]);
}

#[wasm_bindgen_test]
async fn an_entry_is_at_the_same_place_in_every_lane() {
    let screen = compared(BEHIND).await;
    let start = |selector| screen.attributes(&format!("{selector} > rect"), "x");
    assert_eq!(start("[aria-label=n1] .compacted.needed"), start("[aria-label=n3] .lack"));
    let ends = screen.attributes(".reach[data-last='15'] > rect", "x");
    assert!(ends.len() == 3 && ends.iter().all(|end| *end == ends[0]), "{ends:?}");
}

#[wasm_bindgen_test]
async fn the_tail_of_an_old_leader_is_marked_with_its_term() {
    let scenario =
        "cluster etcd nodes=3 seed=1 tick=20ms\n0.8s isolate n1\n0.8s on n1 put pet cat\n2s end\n";
    let screen = compared(scenario).await;
    assert_eq!(bars(&screen, "n1", ".conflict"), ["9-9"]);
    assert_eq!(screen.texts(".conflict > text"), ["pet=cat", "term 2"]);
    assert_eq!(screen.texts("[aria-label=n2] .entries[data-first='9'] > text"), ["9", "term 3"]);
}

#[wasm_bindgen_test]
async fn a_slow_follower_lacks_a_committed_write() {
    let mut screen = compared(ETCD).await;
    screen.click("n3").await;
    screen.click("More server actions").await;
    screen.click("Slow down n3").await;
    screen.click("Write").await;
    screen.click("Committed").await;
    assert_eq!(screen.texts(".compared header > b"), ["", "", "1 behind"]);
    assert_eq!(screen.texts(".compared header > span + span"), ["", "", "slowed down"]);
    assert!(bars(&screen, "n3", ".lack").len() == 1 && bars(&screen, "n3", ".needed").is_empty());
}

#[wasm_bindgen_test]
async fn the_stage_that_sends_a_snapshot_opens_the_comparison() {
    let mut screen = Screen::mount(BEHIND, &[STAGES, SERVERS]).await;
    screen.click("More server actions").await;
    screen.click("Heal all network faults").await;
    screen.click("Snapshot sent").await;
    assert_eq!(screen.texts(".who"), ["All servers"]);
    screen.click("Snapshot installed").await;
    assert_eq!(screen.texts(".who"), ["Inside n3"]);
}

#[wasm_bindgen_test]
async fn an_isolated_leader_is_the_one_that_is_cut_off_and_a_paused_run_waits_there() {
    let mut screen = Screen::mount(ETCD, &[CLIENT, STAGES, SERVERS]).await;
    screen.click("Isolate").await;
    screen.click("Compare servers").await;
    assert_eq!(screen.texts(".compared header > span + span"), ["cut off", "", ""]);
    assert_eq!(screen.texts("[aria-current]"), ["Isolated"]);
}
