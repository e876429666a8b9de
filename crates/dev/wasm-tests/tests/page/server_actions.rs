//! The actions on the selected server.

use wasm_bindgen_test::wasm_bindgen_test;
use web_page::testing::fixtures::{CLIENT, SERVER_ACTIONS};

use crate::screen::Screen;
use crate::{ETCD, ZOOKEEPER};

#[wasm_bindgen_test]
async fn the_client_talks_to_the_chosen_server_until_it_is_released() {
    let mut screen = Screen::mount(ETCD, &[SERVER_ACTIONS, CLIENT]).await;
    screen.click("Talk to n1").await;
    assert_eq!(screen.texts("[aria-pressed=true]"), ["Talk to n1"], "the button is pressed");
    screen.click("Talk to the leader").await;
    assert_eq!(screen.texts("[aria-pressed=false]"), ["Talk to n1"], "the button is released");
}

#[wasm_bindgen_test]
async fn a_standalone_server_offers_only_a_restart_while_it_is_down() {
    let mut screen = Screen::mount(&format!("{ZOOKEEPER}\n1s crash n1"), &[SERVER_ACTIONS]).await;
    assert_eq!(screen.buttons(), ["Restart", "More server actions"], "the server is down");
    screen.click("Restart").await;
    assert_eq!(screen.buttons(), ["More server actions"], "the server is up");
}
