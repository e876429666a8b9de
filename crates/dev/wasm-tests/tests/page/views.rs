//! The tabs stay as the user has chosen. The server follows the stages until the user chooses one.

use wasm_bindgen_test::wasm_bindgen_test;
use web_page::testing::fixtures::{CLIENT, SERVERS, STAGES};

use crate::ETCD;
use crate::screen::Screen;

const OPEN_TAB: &str = "[role=tab][aria-selected=true]";

#[wasm_bindgen_test]
async fn four_tabs_keep_their_places_and_the_open_one_is_marked() {
    let mut screen = Screen::mount(ETCD, &[SERVERS]).await;
    let tabs = ["Cluster", "Inside n1", "Over time", "Messages"];
    assert_eq!(screen.texts(OPEN_TAB), ["Cluster"], "the first view");
    for tab in tabs.into_iter().rev() {
        screen.click(tab).await;
        assert_eq!(screen.texts("[role=tab]"), tabs, "in {tab}");
        assert_eq!(screen.texts(OPEN_TAB), [tab], "the open tab");
    }
}

#[wasm_bindgen_test]
async fn no_election_or_partition_changes_the_tab() {
    let mut screen = Screen::inside(ETCD, &[STAGES, SERVERS]).await;
    for button in ["Isolate", "Isolated", "Crash", "Election", "Elected"] {
        screen.click(button).await;
        assert_eq!(screen.attributes(OPEN_TAB, "data-view"), ["inside"], "after {button}");
    }
}

#[wasm_bindgen_test]
async fn inside_keeps_its_picture_while_another_tab_is_open() {
    let mut screen = Screen::inside(ETCD, &[SERVERS]).await;
    for button in ["Ready loop", "Messages", "Inside n1"] {
        screen.click(button).await;
    }
    assert_eq!(screen.attributes(".server-body", "data-tab"), ["loop"], "the picture");
}

async fn inside_n3() -> Screen {
    let mut screen = Screen::mount(ETCD, &[CLIENT, STAGES, SERVERS]).await;
    screen.point("click", "[data-server=n3] .logs-who").await;
    screen.click("Inside n3").await;
    screen
}

#[wasm_bindgen_test]
async fn a_selected_server_stays_selected() {
    let mut screen = inside_n3().await;
    screen.click("Write").await;
    screen.click("Written").await;
    assert_eq!(screen.texts(OPEN_TAB), ["Inside n3"], "the user's choice");
    screen.click("Follow this stage to n1").await;
    assert_eq!(screen.texts(OPEN_TAB), ["Inside n1"], "the stage's server");
}

#[wasm_bindgen_test]
async fn the_last_sentence_still_leads_to_its_server() {
    let mut screen = inside_n3().await;
    screen.click("Write").await;
    screen.play_until(|screen| !screen.texts("[data-over=true]").is_empty()).await;
    screen.click("Follow this stage to n1").await;
    assert_eq!(screen.texts(OPEN_TAB), ["Inside n1"], "the server that has saved its batch");
}
