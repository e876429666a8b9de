//! The list of steps, with *Previous* and *Next*.

use wasm_bindgen_test::wasm_bindgen_test;
use web_page::testing::fixtures::{CLIENT, STAGES, STEPS};

use crate::ETCD;
use crate::screen::Screen;

const CURRENT_STEP: &str = ".run-steps [aria-current] .step-text";
const CURRENT_STAGE: &str = ".play-stages [aria-current]";

#[wasm_bindgen_test]
async fn a_write_becomes_a_step_with_its_outcome() {
    let mut screen = Screen::mount(ETCD, &[CLIENT, STEPS]).await;
    assert_eq!(
        screen.texts(".step-hint"),
        ["Each thing that you do becomes a step."],
        "no step yet"
    );
    screen.click("Write").await;
    assert_eq!(screen.texts(CURRENT_STEP), ["Write pet=cat"], "the new step");
    screen.play_until(|screen| screen.texts(".step-outcome") == ["OK, revision 2"]).await;
}

#[wasm_bindgen_test]
async fn a_scenario_lists_its_outcomes_and_moves_across_steps() {
    let scenario = format!("{ETCD}\n3s put pet '<b>cat'\n4s crash leader\n6s get pet");
    let mut screen = Screen::mount(&scenario, &[STAGES, STEPS]).await;
    let outcomes = ["OK, revision 2", "down", "gets <b>cat"];
    screen.play_until(|screen| screen.texts(".step-outcome") == outcomes).await;
    let steps = ["Write pet=<b>cat", "Crash the leader (n1)", "Read pet"];
    assert_eq!(screen.texts(".step-text"), steps, "the user's text stays text");

    screen.click("2Crash the leader (n1)down").await;
    assert_eq!(screen.texts(CURRENT_STAGE), ["Power cut"], "the step's first stage");
    screen.click("Previous").await;
    assert_eq!(screen.texts(CURRENT_STEP), steps[..1], "the step before");
    assert_eq!(screen.texts(CURRENT_STAGE), ["In the database"], "its last stage");
    screen.click("Next").await;
    assert_eq!(screen.texts(CURRENT_STEP), steps[1..2], "the crash again");
}

#[wasm_bindgen_test]
async fn a_long_list_folds() {
    let lines: Vec<String> = (0..70).map(|at| format!("{}ms put k{at} v", 3_000 + at)).collect();
    let mut screen = Screen::mount(&format!("{ETCD}\n{}", lines.join("\n")), &[STEPS]).await;
    assert_eq!(screen.texts(".step-number").len(), 30, "the first steps");
    screen.click("Later steps: 40").await;
    assert_eq!(screen.texts(".step-number")[0], "31", "the next steps");
    assert_eq!(screen.texts(".step-fold"), ["Earlier steps: 30", "Later steps: 10"], "both folds");
}
