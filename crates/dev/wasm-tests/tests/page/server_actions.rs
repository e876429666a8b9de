//! The actions on the selected server.

use wasm_bindgen_test::wasm_bindgen_test;
use web_page::testing::fixtures::{CLIENT, SERVER_ACTIONS};

use crate::screen::Screen;
use crate::{ETCD, ZOOKEEPER};

#[wasm_bindgen_test]
async fn the_client_talks_to_the_chosen_server_until_it_is_released() {
    let mut screen = Screen::mount(ETCD, &[CLIENT]).await;
    screen.click("More requests").await;
    screen.click("Talk to n2").await;
    assert!(screen.texts(".pinned")[0].contains("n2"), "the bar names the server");
    screen.click("Talk to the leader").await;
    assert!(screen.texts(".pinned").is_empty(), "the client is released");
}

#[wasm_bindgen_test]
async fn a_standalone_server_offers_only_a_restart_while_it_is_down() {
    let mut screen = Screen::mount(&format!("{ZOOKEEPER}\n1s crash n1"), &[SERVER_ACTIONS]).await;
    assert_eq!(screen.buttons(), ["More server actions", "Restart n1"], "the server is down");
    screen.click("Restart n1").await;
    assert_eq!(screen.buttons(), ["Crash", "More server actions"], "the server is up");
}

#[wasm_bindgen_test]
async fn a_crash_offers_a_restart() {
    let mut screen = Screen::mount(ETCD, &[SERVER_ACTIONS]).await;
    assert!(screen.texts(".strong").is_empty(), "all servers are up");
    screen.click("Crash").await;
    assert_eq!(screen.texts(".strong"), ["Restart n1"], "the leader is down");
    screen.click("More server actions").await;
    screen.click("Crash all servers").await;
    assert_eq!(screen.texts(".strong"), ["Restart all servers"], "all are down");
}
