//! The client bar.

use wasm_bindgen_test::wasm_bindgen_test;
use web_page::testing::fixtures::{CLIENT, STAGES};

use crate::ETCD;
use crate::screen::Screen;

#[wasm_bindgen_test]
async fn read_returns_the_typed_value_after_write() {
    let mut screen = Screen::mount(ETCD, &[CLIENT, STAGES]).await;
    screen.field("Value").set_value("newt");
    screen.click("Write").await;
    screen.click("Read").await;
    screen.play_until(|screen| screen.texts("[aria-current]") == ["Reply"]).await;
    assert_eq!(screen.texts(".sentence"), ["The client gets the value newt."], "the response");
}

#[wasm_bindgen_test]
async fn each_write_offers_another_value() {
    let mut screen = Screen::mount(ETCD, &[CLIENT]).await;
    assert_eq!(screen.field("Value").value(), "cat", "the first value");
    screen.click("Write").await;
    assert_eq!(screen.field("Value").value(), "dog", "the second value");
}
