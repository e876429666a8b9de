//! The picture *Cluster*: a write, a crash, a conflict and a snapshot.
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

async fn mounted(scenario: &str) -> Screen {
    Screen::mount(scenario, &[CLIENT, STAGES, SERVERS]).await
}

/// Lists the first and last entries of some tiles of a server.
fn tiles(screen: &Screen, server: &str, selector: &str) -> Vec<String> {
    let selector = format!("[data-server={server}] {selector}");
    let [first, last] = ["data-first", "data-last"].map(|name| screen.attributes(&selector, name));
    first.iter().zip(last).map(|(first, last)| format!("{first}-{last}")).collect()
}

#[wasm_bindgen_test]
async fn a_write_is_dashed_until_its_fsync_and_counted_until_it_is_committed() {
    let mut screen = mounted(ETCD).await;
    screen.click("Write").await;
    screen.click("Appended").await;
    assert_eq!(tiles(&screen, "n1", ".in-memory .logged"), ["1-8", "9-9"]);
    assert_eq!(tiles(&screen, "n1", ".on-disk .logged"), ["1-8"]);
    screen.click("Written").await;
    assert_eq!(screen.texts(".unsynced"), ["pet=catnot synced"]);
    assert_eq!(screen.attributes(".transit.carries", "data-to"), ["n2", "n3"]);
    screen.click("Synced").await;
    assert_eq!(tiles(&screen, "n1", ".on-disk .logged:not(.unsynced)"), ["1-8", "9-9"]);
    assert_eq!(screen.texts(".logs-counts [data-last='9'] > :not(i)"), ["on 1 of 3 disks"]);
    screen.click("Committed").await;
    assert_eq!(screen.attributes(".logs-commit", "data-last"), ["9", "8", "8"]);
    assert_eq!(screen.attributes(".logs-counts .committed", "data-last"), ["9"]);
}

#[wasm_bindgen_test]
async fn a_crash_empties_the_memory_and_a_restart_refills_it_from_the_disk() {
    let mut screen = mounted(&format!("{ETCD}\n1s put pet cat\n")).await;
    screen.click("Crash").await;
    screen.click("Power cut").await;
    assert_eq!(screen.texts("[data-server=n1] .in-memory > div"), ["Lost in the crash"]);
    assert_eq!(tiles(&screen, "n1", ".on-disk .logged"), ["1-8", "9-9"]);
    assert_eq!(screen.texts(".logs-value > small"), ["no answer", "pet is", "pet is"]);
    screen.click("Restart n1").await;
    screen.click("Replay WAL").await;
    assert_eq!(tiles(&screen, "n1", ".in-memory .replayed"), ["1-8", "9-9"]);
    screen.click("Previous").await;
    assert_eq!(tiles(&screen, "n1", ".in-memory .logged"), [""; 0]);
}

#[wasm_bindgen_test]
async fn the_rows_show_the_votes_of_an_election() {
    let mut screen = mounted(ETCD).await;
    screen.click("Crash").await;
    screen.click("Elected").await;
    let mut badges = screen.texts(".logs-badges > .vote");
    badges.sort();
    let leader = screen.attributes(".logs-row.leader", "data-server").concat();
    assert_eq!(badges, ["2 of 3 votes".to_owned(), format!("votes for {leader}")]);
}

#[wasm_bindgen_test]
async fn a_follower_below_the_start_of_the_leaders_log_gets_a_snapshot() {
    let mut screen = mounted(BEHIND).await;
    assert_eq!(tiles(&screen, "n1", ".in-memory .logs-hollow"), ["1-13"]);
    assert_eq!(screen.texts("[data-server=n1] .logs-flag"), ["snapshot at 15"]);
    assert_eq!(screen.attributes("[data-server=n3] .logs-next", "data-first"), ["10"]);
    screen.click("More server actions").await;
    screen.click("Heal all network faults").await;
    screen.click("Snapshot sent").await;
    assert_eq!(screen.texts(".transit[data-to=n3]"), ["database, 20.4 KB"]);
    screen.click("Snapshot installed").await;
    assert_eq!(tiles(&screen, "n3", ".on-disk .logs-hollow"), ["10-15"]);
}

#[wasm_bindgen_test]
async fn an_entry_is_at_the_same_place_in_every_strip() {
    let screen = mounted(BEHIND).await;
    let places = screen.attributes(".logged[data-first='15']", "style");
    assert!(places.len() == 4 && places.iter().all(|place| *place == places[0]), "{places:?}");
}

#[wasm_bindgen_test]
async fn the_tail_of_an_old_leader_is_marked_with_its_term_and_read_as_a_sentence() {
    let scenario =
        "cluster etcd nodes=3 seed=1 tick=20ms\n0.8s isolate n1\n0.8s on n1 put pet cat\n2s end\n";
    let screen = mounted(scenario).await;
    assert_eq!(tiles(&screen, "n1", ".conflict"), ["9-9", "9-9"]);
    assert_eq!(screen.texts(".in-memory .conflict > *"), ["pet=cat", "term 2"]);
    assert_eq!(
        screen.texts("[data-server=n2] .in-memory [data-first='9'] > *"),
        ["empty", "term 3"]
    );
    let sentence = screen.attributes("[data-server=n1] .logs-who", "aria-description").concat();
    let facts =
        ["cut off", "It has committed up to entry 8.", "The leader does not have its entry 9."];
    assert!(facts.iter().all(|fact| sentence.contains(fact)), "{sentence}");
}

#[wasm_bindgen_test]
async fn a_slow_follower_lacks_a_committed_write() {
    let mut screen = mounted(ETCD).await;
    screen.point("click", "[data-server=n3] .logs-who").await;
    screen.click("More server actions").await;
    screen.click("Slow down n3").await;
    screen.click("Write").await;
    screen.click("Committed").await;
    assert_eq!(screen.texts("[data-server=n3] .logs-badges"), ["slowed down"]);
    assert_eq!(tiles(&screen, "n3", ".logged"), ["1-8", "1-8"]);
}

#[wasm_bindgen_test]
async fn an_isolated_leader_is_the_one_that_is_cut_off_and_a_paused_run_waits_there() {
    let mut screen = mounted(ETCD).await;
    screen.click("Isolate").await;
    assert_eq!(screen.attributes(".logs-row.badged", "data-server"), ["n1"]);
    assert_eq!(screen.texts(".logs-badges"), ["cut off"]);
    assert_eq!(screen.texts("[aria-current]"), ["Isolated"]);
}

#[wasm_bindgen_test]
async fn a_click_on_an_entry_opens_it_inside_its_server() {
    let mut screen = mounted(&format!("{ETCD}\n1s put pet cat\n1.2s put pet dog\n")).await;
    screen.point("click", "[data-server=n2] .on-disk [data-first='9']").await;
    assert_eq!(screen.texts("[role=tab][aria-selected=true]"), ["Inside n2"]);
    assert_eq!(screen.texts(".crumb"), ["Write-ahead log", "entry 9"]);
}
