//! The forms of the list of steps, and the rows of an edited run.

use wasm_bindgen_test::wasm_bindgen_test;
use web_page::testing::fixtures::{RUN_TITLE, STEPS};

use crate::ETCD;
use crate::screen::Screen;

const CHANGED: &str = ".differs .step-outcome";

async fn at_first_step(lines: &str) -> Screen {
    let mut screen = Screen::mount(&format!("{ETCD}\n{lines}"), &[RUN_TITLE, STEPS]).await;
    screen.click("From the start").await;
    screen
}

#[wasm_bindgen_test]
async fn a_step_is_left_out_and_put_back() {
    let mut screen = at_first_step("3s put pet cat\n4s get pet").await;
    screen.click("Leave out").await;
    assert_eq!(screen.texts(".left-out s"), ["Write pet=cat"], "it keeps its row");
    assert_eq!(screen.texts(CHANGED), ["was “gets cat”, now “no such key”"], "both outcomes");
    assert_eq!(screen.texts(".edit-summary b"), ["1 edit changed 1 outcome."], "the summary");
    screen.click("Back to the original").await;
    assert_eq!(screen.texts(".step-outcome"), ["OK, revision 2", "gets cat"], "the original");
    screen.click("Show my edits").await;
    screen.click("Put back").await;
    assert_eq!(screen.texts(".step-outcome"), ["OK, revision 2", "gets cat"], "no difference");
}

#[wasm_bindgen_test]
async fn a_refused_command_stays_in_its_form() {
    for button in ["Edit", "Add a step"] {
        let mut screen = at_first_step("3s put pet cat\n4s get pet").await;
        screen.click(button).await;
        screen.enter("Command of the step", "pot pet dog").await;
        screen.click("Done").await;
        assert!(screen.texts("[role=alert]")[0].contains("did you mean `put`"), "the reason");
        assert_eq!(screen.field("Command of the step").value(), "pot pet dog", "the text");
        screen.enter("Command of the step", "put pet dog").await;
        screen.click("Done").await;
        assert_eq!(screen.texts(CHANGED), ["was “gets cat”, now “gets dog”"], "{button}");
        assert!(screen.texts("form").is_empty(), "the form closes");
    }
}

#[wasm_bindgen_test]
async fn a_server_and_a_setting_are_chosen_from_lists() {
    let mut screen = at_first_step("3s crash n2\n3s crash n3\n6s put pet cat").await;
    screen.click("Edit").await;
    screen.enter("Server of the step", "n3").await;
    let changed = screen.texts(CHANGED);
    assert_eq!(changed[0], "was “down (n2)”, now “down (n3)”", "the edited crash");
    assert!(changed[changed.len() - 1].ends_with("now “OK, revision 2”"), "two of three run");
    screen.click("Back to the original").await;
    screen.click("Change a setting").await;
    screen.enter("Setting", "nodes").await;
    screen.enter("New value", "5").await;
    screen.click("Done").await;
    let changed = screen.texts(CHANGED);
    assert_eq!(changed[0], "was “3”, now “5”", "the setting");
    assert!(changed[1].ends_with("now “OK, revision 2”"), "three of five run");
}

#[wasm_bindgen_test]
async fn a_title_and_a_note_stay_text() {
    let mut screen = at_first_step("3s put pet cat\n4s get pet").await;
    screen.set_title("<i>选举").await;
    screen.click("Add a note").await;
    screen.enter("Text of the note", "<i>Look & see").await;
    screen.click("Done").await;
    assert_eq!(screen.texts(".sender b, .step-note bdi"), ["<i>选举", "<i>Look & see"], "as typed");
}

#[wasm_bindgen_test]
async fn a_step_has_several_notes_and_a_question_needs_two_answers() {
    let mut screen = at_first_step("3s put pet cat\n4s get pet").await;
    for text in ["One.", "Two?"] {
        screen.click("Add a note").await;
        screen.enter("Text of the note", text).await;
        screen.click("Done").await;
    }
    screen.point("click", ".step-note:nth-of-type(2) > :last-child").await;
    assert_eq!(screen.field("Text of the note").value(), "Two?", "the note to edit");
    screen.click("Make it a question").await;
    screen.enter("Answer", "Yes").await;
    assert!(screen.texts(".step-fields p")[1].contains("two different answers"), "the hint");
    screen.click("Delete").await;
    assert_eq!(screen.texts(".step-note bdi"), ["One."], "the other note");
}

#[wasm_bindgen_test]
async fn a_typed_command_comes_back_until_it_is_cancelled() {
    for (button, original) in [("Edit", "put pet cat"), ("Add a step", "")] {
        let mut screen = at_first_step("3s put pet cat\n4s get pet").await;
        screen.click(button).await;
        screen.enter("Command of the step", "put pet dog").await;
        for (leave, text) in [("2Read petgets cat", "put pet dog"), ("Cancel", original)] {
            screen.click(leave).await;
            screen.click("From the start").await;
            screen.click(button).await;
            assert_eq!(screen.field("Command of the step").value(), text, "{button}, {leave}");
        }
    }
}
