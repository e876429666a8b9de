//! The overview of a server: its markers, its boxes and its tree.
#![allow(clippy::missing_assert_message, reason = "a test's name is its claim")]

use wasm_bindgen_test::wasm_bindgen_test;
use web_page::testing::fixtures::{CLIENT, SERVERS, STAGES};

use crate::screen::Screen;
use crate::{ETCD, ZOOKEEPER};

/// Returns the column at which each cell ends.
fn edges(screen: &Screen, selector: &str) -> Vec<u32> {
    let add = |sum: &mut u32, span: String| {
        *sum += span.parse::<u32>().expect("a number");
        Some(*sum)
    };
    screen.attributes(selector, "data-span").into_iter().scan(0, add).collect()
}

/// Returns each marker of a box, with the last index in the cell at whose edge it is.
fn markers(screen: &Screen, place: &str) -> Vec<(String, String)> {
    let strip = format!("{place} .cells:has(+ .captions)");
    let cells = edges(screen, &format!("{strip} > div"));
    let before = |edge: u32| {
        let cell = cells.iter().position(|own| *own == edge).expect("a marker is at an edge") + 1;
        screen.attributes(&format!("{strip} > :nth-child({cell}) > *"), "data-last").concat()
    };
    let selector = format!("{place} .marker");
    screen
        .texts(&selector)
        .into_iter()
        .zip(edges(screen, &selector).into_iter().map(before))
        .collect()
}

fn pairs<const N: usize>(pairs: [(&str, &str); N]) -> [(String, String); N] {
    pairs.map(|(text, index)| (text.to_owned(), index.to_owned()))
}

#[wasm_bindgen_test]
async fn the_markers_and_the_raised_box_follow_a_write() {
    let mut screen = Screen::inside(ETCD, &[CLIENT, STAGES, SERVERS]).await;
    screen.click("Write").await;
    screen.click("Written").await;
    assert_eq!(markers(&screen, ".memory-log"), pairs([("committed and applied 8", "8")]));
    assert_eq!(screen.texts(".raised h3"), ["Write-ahead log"]);
    screen.click("Committed").await;
    assert_eq!(markers(&screen, ".memory-log"), pairs([("applied 8", "8"), ("committed 9", "9")]));
    assert_eq!(screen.texts(".raised h3"), ["Raft log"]);
    screen.click("In the database").await;
    assert_eq!(markers(&screen, ".memory-log"), pairs([("committed and applied 9", "9")]));
    assert_eq!(screen.texts(".raised .tile code"), ["pet=cat", "9"]);
}

#[wasm_bindgen_test]
async fn the_line_of_a_snapshot_is_after_its_entry() {
    let load = "load put key=k value=9B rate=1000/s count=40";
    let scenario = format!("{ETCD}\n1s {load}\n1.3s snapshot take n1\n1.5s {load}\n");
    let screen = Screen::inside(&scenario, &[SERVERS]).await;
    assert_eq!(markers(&screen, ".logfile"), pairs([("snapshot at 48", "48")]));
    assert_eq!(
        screen.texts(".snapshots .newest > :is(.file-name, .note)"),
        ["2-30.snap", "Up to entry 48"]
    );
}

#[wasm_bindgen_test]
async fn a_snapshot_that_the_wal_does_not_record_is_skipped() {
    let mut screen = Screen::inside(ETCD, &[STAGES, SERVERS]).await;
    screen.click("Snapshot").await;
    screen.click("Snapshot written").await;
    screen.click("Crash").await;
    assert_eq!(screen.texts(".snapshot-file .note"), ["A restart would skip it"]);
    assert_eq!(markers(&screen, ".logfile"), []);
}

#[wasm_bindgen_test]
async fn znodes_are_nested_and_stay_text() {
    let scenario = format!("{ZOOKEEPER}\n1s set -p /app/db/host alpha\n1.5s create /app/<b> <i>\n");
    let screen = Screen::inside(&scenario, &[SERVERS]).await;
    let names =
        |depth| screen.texts(&format!(".znodes {} > .znode > code", "> ul > li ".repeat(depth)));
    assert_eq!([0, 1, 2, 3].map(|depth| names(depth).join(" ")), ["/", "app", "<b> db", "host"]);
    assert_eq!(screen.texts(".znode .tile"), ["<i>", "alpha"]);
}

#[wasm_bindgen_test]
async fn a_transaction_goes_from_the_buffer_to_the_file() {
    let mut screen = Screen::inside(ZOOKEEPER, &[CLIENT, STAGES, SERVERS]).await;
    screen.click("Write").await;
    for (stage, expected) in
        [("Appended", [1, 0, 0]), ("Written", [0, 1, 0]), ("Synced", [0, 0, 1])]
    {
        screen.click(stage).await;
        let counts = [".buffer", ".cache", ".logfile"]
            .map(|place| screen.texts(&format!("{place} .hue")).len());
        assert_eq!(counts, expected, "{stage}");
    }
}

#[wasm_bindgen_test]
async fn the_chosen_byte_is_flipped_and_later_entries_are_gray() {
    let scenario = format!("{ETCD}\n1s put a cat\n1.2s put b dog\n");
    let mut screen = Screen::inside(&scenario, &[SERVERS]).await;
    screen.point("click", ".logfile [data-last='9']").await;
    screen.click("All bytes").await;
    let byte = ".hex-row:nth-child(4) .bytes > :nth-child(2)";
    screen.point("click", byte).await;
    screen.click("Flip a bit here").await;
    assert_eq!(screen.texts(&format!("{byte}.flipped.picked")).len(), 1);
    screen.click("Storage").await;
    assert_eq!(screen.texts(".logfile :is(.corrupt, .unreached code)"), ["corrupt", "b=dog"]);
}

#[wasm_bindgen_test]
async fn each_file_is_above_its_own_entries() {
    let load = "load put key=k value=200B rate=500/s count=20";
    let cluster = "cluster etcd nodes=1 seed=1 tick=20ms segment=4KiB";
    let scenario = format!("{cluster}\n1s {load}\n1.2s snapshot take n1\n1.5s {load}\n");
    let screen = Screen::inside(&scenario, &[SERVERS]).await;
    let cells = edges(&screen, ".logfile .file-row + .cells > div");
    let below = |edge: &u32| {
        let cell = cells.iter().position(|own| own == edge).expect("a file ends with a cell") + 1;
        screen
            .attributes(&format!(".file-row + .cells > :nth-child({cell}) > *"), "data-last")
            .concat()
    };
    let ends: Vec<String> = edges(&screen, ".file-row > div").iter().map(below).collect();
    let facts = screen.texts(".log-file > .file-size");
    assert_eq!((facts.len(), &*facts[0]), (3, "deletable"));
    assert!(facts[1].ends_with(&format!("–{}", ends[1])), "{facts:?} {ends:?}");
}

#[wasm_bindgen_test]
async fn an_overwritten_entry_comes_before_the_entries_that_replace_it() {
    let scenario = "cluster etcd nodes=3 seed=1 tick=20ms\n0.8s isolate n1\n0.8s on n1 put pet cat\n\
        1.6s on n2 put pet dog\n1.7s heal\n";
    let mut screen = Screen::inside(scenario, &[SERVERS]).await;
    screen.click("Cluster").await;
    screen.point("click", "[data-server=n1] .logs-who").await;
    screen.click("Inside n1").await;
    assert_eq!(screen.texts(".logfile .tile code"), ["pet=cat", "pet=dog"]);
    assert_eq!(screen.texts(".logfile .lost > i"), ["old entry 9"]);
}

#[wasm_bindgen_test]
async fn a_running_server_with_a_flipped_bit_in_its_database_offers_a_repair() {
    let mut screen = Screen::inside(&format!("{ETCD}\n1s put a cat\n"), &[SERVERS]).await;
    screen.point("click", ".database [data-last='2']").await;
    screen.click("Flip a bit here").await;
    screen.click("Storage").await;
    assert_eq!(
        screen.texts(".database .damage > *"),
        ["A row of the bucket “key” has a flipped bit.", "Replace n1", "Repair n1"]
    );
}

#[wasm_bindgen_test]
async fn only_an_ephemeral_znode_has_an_owner() {
    let scenario = format!("{ZOOKEEPER}\n1s create /free x\n1.5s create -e /own y\n");
    let screen = Screen::inside(&scenario, &[SERVERS]).await;
    assert_eq!(screen.texts(".znode:has(.owner) > code"), ["own"]);
}
