//! Tests the table of actions, from which the keys, the buttons and the help are generated.

use wasm_bindgen_test::wasm_bindgen_test;
use web_page::testing::{actions_of_key, actions_without_a_run, help_lines, shortcuts};

#[wasm_bindgen_test]
fn every_key_has_one_action() {
    for (action, keys) in shortcuts() {
        for key in keys {
            let [in_workbench, in_story] = actions_of_key(key);
            let found = if action.starts_with("Story") { in_story } else { in_workbench };
            assert_eq!(found.as_ref(), Some(&action), "{key}");
        }
    }
    for key in ["Tab", "Enter", "F5", "a", "Shift", "0", "12", "PageDown"] {
        assert_eq!(actions_of_key(key)[0], None, "{key} is left to the browser");
    }
    assert_eq!(actions_of_key("c"), [Some("Crash".to_owned()), None], "a story ignores faults");
}

#[wasm_bindgen_test]
fn the_help_lists_every_key_that_a_button_shows_and_puts_related_ones_together() {
    let lines = help_lines();
    assert_eq!(lines[2], (vec![",", "."], "go one event back or forward".to_owned()), "one line");
    assert_eq!(lines.len(), 18, "{lines:?}");
}

#[wasm_bindgen_test]
fn without_a_picture_nothing_is_done_to_servers() {
    assert_eq!(
        actions_without_a_run(),
        ["Console", "Help", "Close", "Share"],
        "before the first frame"
    );
}
