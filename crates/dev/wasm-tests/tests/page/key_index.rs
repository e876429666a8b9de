//! The opened key index: generations, the line of a compaction, and its two passes.
#![allow(clippy::missing_assert_message, reason = "a test's name is its claim")]

use wasm_bindgen_test::wasm_bindgen_test;
use web_page::testing::fixtures::{CLIENT, SERVERS, STAGES};

use crate::screen::Screen;

const RECREATED: &str = "cluster etcd nodes=1 seed=1 tick=20ms
1s put pet cat
1.1s del pet
1.2s put food egg
1.3s del food
1.4s put pet fox
1.5s put pet owl
2s end
";

async fn opened(scenario: &str) -> Screen {
    let mut screen = Screen::inside(scenario, &[CLIENT, STAGES, SERVERS]).await;
    screen.click("Key index").await;
    screen
}

fn revisions(screen: &Screen, selector: &str) -> String {
    screen.attributes(&format!(".lifelines {selector}[data-revision]"), "data-revision").join(" ")
}

#[wasm_bindgen_test]
async fn a_deleted_key_that_is_created_again_has_two_generations() {
    let screen = opened(RECREATED).await;
    let pet = "[aria-label=pet] .generation";
    assert_eq!(screen.texts(&format!("{pet} > span")), ["generation from 2", "generation from 6"]);
    assert_eq!(screen.attributes(pet, "data-span"), ["2", "3"]);
    assert_eq!(screen.texts(&format!("{pet} code")), ["cat", "delete", "fox", "owl"]);
    assert_eq!(revisions(&screen, ".alive "), "6 7");
}

#[wasm_bindgen_test]
async fn the_line_previews_what_a_compaction_removes() {
    let mut screen = opened(RECREATED).await;
    let handle = screen.field("Drag to preview a compaction");
    screen.enter("Drag to preview a compaction", "5").await;
    assert!(handle.is_connected(), "a new input would end the drag");
    assert_eq!(screen.texts(".caption-row b"), ["Preview: compact at 6"]);
    assert_eq!(screen.attributes(".compaction-line .covered", "data-span"), ["5"]);
    assert_eq!(revisions(&screen, ".compacted"), "4 5 2 3");
    assert_eq!(screen.texts(".key-row .tile:has(small)"), ["foxkept"]);
}

#[wasm_bindgen_test]
async fn a_restart_between_the_passes_resumes_the_job() {
    let mut screen = opened(RECREATED).await;
    screen.click("Compact keys").await;
    screen.click("Index compacted").await;
    assert_eq!(screen.texts(".key-row.removed > p > code"), ["food"]);
    assert_eq!(screen.texts(".jobs [aria-current] > b"), ["Pass 2: the database"]);
    screen.click("Crash").await;
    assert!(screen.texts(".stored-rows .explanation")[0].ends_with("runs the job again."));
    screen.click("Restart n1").await;
    screen.click("Rebuild index").await;
    assert_eq!(screen.texts(".jobs [aria-current] > b"), ["Job: compact at 7"]);
    assert_eq!(revisions(&screen, ".compacted"), "4 5 2 3 6");
    assert_eq!(screen.texts(".key-row.removed"), [""; 0]);
}

#[wasm_bindgen_test]
async fn a_click_on_a_revision_of_the_overview_selects_that_revision() {
    let mut screen = Screen::inside(RECREATED, &[SERVERS]).await;
    screen.point("click", ".key-rows [data-last='6']").await;
    assert_eq!(revisions(&screen, "[aria-pressed=true]"), "6");
}

#[wasm_bindgen_test]
async fn new_revisions_appear_after_a_click_has_ended_a_preview() {
    let mut screen = opened(RECREATED).await;
    screen.enter("Drag to preview a compaction", "2").await;
    screen.point("click", ".lifelines [data-revision='3']").await;
    screen.click("Write").await;
    screen.click("Applied").await;
    assert!(revisions(&screen, "").contains('8'));
}

#[wasm_bindgen_test]
async fn the_columns_and_the_generation_stay_when_the_rows_are_deleted() {
    let mut screen = opened(RECREATED).await;
    screen.click("Compact keys").await;
    screen.click("Rows deleted").await;
    assert_eq!(screen.texts(".numbers code"), ["2", "3", "4", "5", "6", "7"]);
    assert_eq!(revisions(&screen, ""), "7");
    assert_eq!(screen.texts(".generation > span"), ["generation from 6"]);
}

#[wasm_bindgen_test]
async fn a_current_revision_without_a_column_is_not_called_older() {
    let load = "1.1s load put key=k value=8B rate=500/s count=30";
    let screen = opened(
        &RECREATED
            .replace("1.1s del pet", load)
            .replace("put pet fox", "get a")
            .replace("put pet owl", "get b"),
    )
    .await;
    assert_eq!(screen.texts("[aria-label=pet] .tile"), ["catrev 2"]);
}

#[wasm_bindgen_test]
async fn a_kept_row_says_which_reads_see_it_and_a_watch_behind_the_line_is_red() {
    let lines = "1.6s put cup tea\n1.7s compact 8\n1.8s watch pet\n1.9s watch pet --rev 6\n2s end";
    let mut screen = opened(&RECREATED.replace("2s end", lines)).await;
    assert_eq!(screen.texts("[aria-label=pet] .tile small"), ["kept for 8"]);
    screen.point("click", ".lifelines [data-revision='7']").await;
    assert!(
        screen.texts(".revision-buttons .explanation")[0]
            .starts_with("Reads before revision 8 fail")
    );
    assert_eq!(screen.texts(".watch:not(.broken)"), ["watch pet waits for rev 9"]);
    assert!(screen.texts(".watch.broken")[0].ends_with("cancelled: rev 6 is compacted"));
}
