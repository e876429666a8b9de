//! The view and the server follow the stages until the user chooses.

use wasm_bindgen_test::wasm_bindgen_test;
use web_page::testing::fixtures::{CLIENT, SERVERS, STAGES};

use crate::ETCD;
use crate::screen::Screen;

#[wasm_bindgen_test]
async fn an_election_opens_the_cluster_unless_a_view_is_chosen() {
    let mut screen = Screen::mount(ETCD, &[STAGES, SERVERS]).await;
    screen.click("Crash").await;
    assert_eq!(screen.texts(".who"), ["Inside n1"], "the power cut");
    screen.click("Election").await;
    assert_eq!(screen.texts(".who"), ["Cluster"], "the election");
    screen.click("Inside n1").await;
    screen.click("Elected").await;
    assert_eq!(screen.texts(".who"), ["Inside n1"], "the user's choice");
}

#[wasm_bindgen_test]
async fn a_selected_server_stays_selected() {
    let mut screen = Screen::mount(ETCD, &[CLIENT, STAGES, SERVERS]).await;
    screen.click("Inside n3follower").await;
    screen.click("Write").await;
    screen.click("Written").await;
    assert_eq!(screen.texts(".who"), ["Inside n3"], "the user's choice");
    screen.click("Follow this stage to n1").await;
    assert_eq!(screen.texts(".who"), ["Inside n1"], "the stage's server");
}

#[wasm_bindgen_test]
async fn the_last_sentence_still_leads_to_its_server() {
    let mut screen = Screen::mount(ETCD, &[CLIENT, STAGES, SERVERS]).await;
    screen.click("Inside n3follower").await;
    screen.click("Write").await;
    screen.play_until(|screen| !screen.texts("[data-over=true]").is_empty()).await;
    screen.click("Follow this stage to n1").await;
    assert_eq!(screen.texts(".who"), ["Inside n1"], "the server that has saved its batch");
}

#[wasm_bindgen_test]
async fn a_partition_opens_the_cluster() {
    let mut screen = Screen::mount(ETCD, &[STAGES, SERVERS]).await;
    screen.click("Isolate").await;
    screen.click("Isolated").await;
    assert_eq!(screen.texts(".who"), ["Cluster"], "the partition");
}
