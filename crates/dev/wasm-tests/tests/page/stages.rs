//! The stages of the open step.

use wasm_bindgen_test::wasm_bindgen_test;
use web_page::testing::fixtures::{CLIENT, STAGES};

use crate::ETCD;
use crate::screen::Screen;

#[wasm_bindgen_test]
async fn a_click_returns_to_an_earlier_stage() {
    let mut screen = Screen::mount(ETCD, &[CLIENT, STAGES]).await;
    screen.click("Write").await;
    screen.play_until(|screen| screen.texts("[aria-current]") == ["Committed"]).await;
    assert_eq!(screen.texts(".done"), ["Sent", "Appended", "Written", "Synced"], "passed stages");

    screen.click("Written").await;
    assert_eq!(screen.texts(".done"), ["Sent", "Appended"], "passed stages");
    assert_eq!(
        screen.texts(".sentence"),
        ["n1 has written pet=cat to its WAL. Until the fsync ends, a power cut can lose it."],
        "the stage's sentence"
    );
}
