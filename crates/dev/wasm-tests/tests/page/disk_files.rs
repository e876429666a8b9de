//! An opened snapshot file, and the chain of checksums in the opened WAL.
#![allow(clippy::missing_assert_message, reason = "a test's name is its claim")]

use wasm_bindgen_test::wasm_bindgen_test;
use web_page::testing::fixtures::{SERVERS, STAGES};

use crate::screen::Screen;

const SAVED: &str = "cluster etcd nodes=1 seed=1 tick=20ms
1s put pet cat
1.2s on n1 snapshot take
1.5s put pet dog
1.6s put pet fox
2s end
";

async fn opened(name: &str) -> Screen {
    let mut screen = Screen::inside(SAVED, &[STAGES, SERVERS]).await;
    screen.click(name).await;
    screen
}

#[wasm_bindgen_test]
async fn a_snapshot_file_opens_to_its_fields_and_a_restart_skips_it_after_a_flip() {
    let mut screen = opened("2-5.snap").await;
    let fields = screen.texts(".named-fields td:last-child");
    assert_eq!([&fields[0][..2], &fields[fields.len() - 2][..2]], ["n1", "5:"]);
    assert!(screen.texts(".fate-of-file")[0].contains("would load this file"));
    screen.click("Flip a bit here").await;
    screen.play_until(|screen| screen.texts(".file-parts .corrupt code") == ["crc"]).await;
    assert!(screen.texts(".fate-of-file")[0].contains("would skip this file"));
    screen.click("Crash").await;
    screen.click("Restart n1").await;
    screen.click("Replay WAL").await;
    assert!(screen.texts(".fate-of-file")[0].contains("has set this file aside"));
    assert_eq!(screen.texts(".other-files [aria-pressed=true]"), ["2-5.snap.broken"]);
}

#[wasm_bindgen_test]
async fn a_checksum_continues_the_one_before_it_until_a_flip_breaks_the_chain() {
    let mut screen = opened("Write-ahead log").await;
    let [before, own] = [".chain > p:has(+ .selected)", ".chain > .selected"]
        .map(|link| screen.texts(link)[0].replace("crc ", ""));
    let meaning = &screen.texts("[data-field=crc] td:last-child")[0];
    assert!(meaning.ends_with(&format!("{before} and this data give {own}")), "{meaning}");
    screen.click("Flip a bit here").await;
    screen.play_until(|screen| screen.texts(".chain > .cut") == [format!("✗ {own}")]).await;
    assert_eq!(screen.texts(".chain > .cut ~ p"), screen.texts(".chain > .unreached"));
}

#[wasm_bindgen_test]
async fn a_vote_names_its_server() {
    let mut screen = opened("Write-ahead log").await;
    screen.click("Previous record").await;
    assert!(screen.texts("[data-field=data] td:last-child")[0].contains("vote n1,"));
}

#[wasm_bindgen_test]
async fn a_record_of_real_traffic_masks_a_secret_until_it_is_revealed() {
    // The call puts `hunter2` at `/app/secrets/db`.
    let recording = "cluster etcd nodes=1 seed=1 tick=20ms
1s client 1 on n1 call KV/Put 'Cg8vYXBwL3NlY3JldHMvZGISB2h1bnRlcjI='
2s end
";
    let mut screen = Screen::inside(recording, &[STAGES, SERVERS]).await;
    let fields = |screen: &Screen| screen.texts(".named-fields td").concat();
    screen.click("Write-ahead log").await;
    assert!(fields(&screen).contains("key /app/secrets/db, value (hidden)"), "{}", fields(&screen));
    screen.click("Reveal").await;
    assert!(fields(&screen).contains("value hunter2"), "{}", fields(&screen));
    screen.click("Hide").await;
    assert!(!fields(&screen).contains("hunter2"), "{}", fields(&screen));
}
