//! Dispatches keyboard shortcuts, except for keys that a text field, a list or the browser handles.

use gloo_events::{EventListener, EventListenerOptions};
use sim_view::Node;
use wasm_bindgen::JsCast;
use web_sys::{Element, KeyboardEvent};
use yew::prelude::*;

use crate::model::layout::Layout;
use crate::model::page::Page;

use super::browser::document;
use super::table::{Action, Free};
use super::{Actions, navigation, story};

/// Listens to keys on the whole page.
#[hook]
pub(crate) fn use_keyboard(actions: &Actions) {
    let actions = actions.clone();
    use_effect_with((), move |()| {
        let options = EventListenerOptions::enable_prevent_default();
        let listener =
            EventListener::new_with_options(&document(), "keydown", options, move |event| {
                let Some(event) = event.dyn_ref::<KeyboardEvent>() else { return };
                let (key, page) = (event.key(), actions.page());
                if let Some(node) = asked_click(event, &page) {
                    return story::clicked(&actions, node);
                }
                let action =
                    along_time(event).or_else(|| Action::of_key(&key, page.navigation.layout));
                if let Some(action) = action.filter(|action| is_free(event, *action, &page)) {
                    event.prevent_default();
                    if action.needs_workbench(page.navigation.layout) {
                        navigation::open_workbench(&actions);
                    }
                    action.run(&actions, &page, &key);
                }
            });
        let composing = keep_composing_keys();
        move || drop((listener, composing))
    });
}

/// Hides Enter, Escape and the arrow keys from the UI while an input method is composing text.
fn keep_composing_keys() -> EventListener {
    /// Safari ends the composition before it reports the final key, and marks that key only with this key code.
    const COMPOSING: u32 = 229;
    let first = EventListenerOptions::run_in_capture_phase();
    EventListener::new_with_options(&document(), "keydown", first, |event| {
        let key = event.dyn_ref::<KeyboardEvent>();
        if key.is_some_and(|key| key.is_composing() || key.key_code() == COMPOSING) {
            event.stop_propagation();
        }
    })
}

/// Returns the server that Enter clicks at a step that asks for a click: the one with the focus, or else the right one.
fn asked_click(event: &KeyboardEvent, page: &Page) -> Option<Node> {
    let (wanted, _) = page.narration()?.staging.click.as_ref()?;
    let at: Element = event.target()?.dyn_into().ok()?;
    let is_story = page.navigation.layout == Layout::Story && !page.covered();
    // These do something else with Enter.
    let is_on_control = matches!(at.closest("a, button, input, summary"), Ok(Some(_)));
    if event.key() != "Enter" || event.repeat() || !is_story || is_on_control {
        return None;
    }
    if at.matches(".node").unwrap_or(false) { page.selected } else { Some(*wanted) }
}

/// Moves through time with the arrow keys while the timeline has the focus.
fn along_time(event: &KeyboardEvent) -> Option<Action> {
    let at: Element = event.target()?.dyn_into().ok()?;
    let is_line = at.get_attribute("role").is_some_and(|role| role == "slider");
    match event.key().as_str() {
        "ArrowLeft" | "ArrowDown" if is_line => Some(Action::Back),
        "ArrowRight" | "ArrowUp" if is_line => Some(Action::Step),
        _ => None,
    }
}

/// Returns whether a key is available as a shortcut, given the focused element.
fn is_free(event: &KeyboardEvent, action: Action, page: &Page) -> bool {
    let at = event.target().and_then(|target| target.dyn_into::<Element>().ok());
    let within =
        |selector| at.as_ref().is_some_and(|at| matches!(at.closest(selector), Ok(Some(_))));
    // A button of a step's form keeps the focus after a click, and the user goes on typing.
    let is_typing = within("input:not([type=range]), select, textarea, .step-form");
    let is_on_page = !is_typing && !page.covered();
    let is_free = match action.row().free {
        Free::Always => true,
        Free::NoText => !is_typing,
        Free::Uncovered => is_on_page,
        Free::Once => is_on_page && !event.repeat(),
        Free::Outside(theirs) => is_on_page && !within(theirs),
    };
    is_free && !(event.ctrl_key() || event.meta_key() || event.alt_key())
}
