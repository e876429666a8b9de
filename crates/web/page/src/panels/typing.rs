//! Gives a field that opens the focus, so that what the user types next is text and never a shortcut.
//!
//! Some forms open only once the worker has answered. A hidden field has the focus until then, and hands over its text.

use wasm_bindgen::JsCast as _;
use web_sys::{Element, HtmlInputElement};
use yew::prelude::*;

use crate::actions::browser;
use crate::words;

/// The ID of the hidden field.
const EARLY: &str = "early-typing";

/// Holds the keyboard for a form that is about to open.
pub(super) fn await_form() {
    let document = browser::document();
    if document.get_element_by_id(EARLY).is_none() {
        let label = words::notes::AWAITED.spoken();
        let field = document.create_element("input").expect("a valid tag");
        for (name, value) in
            [("id", EARLY), ("class", "only-heard"), ("tabindex", "-1"), ("aria-label", label)]
        {
            field.set_attribute(name, value).expect("a valid name");
        }
        document.body().expect("the page has a body").append_child(&field).expect("a new element");
    }
    browser::focus_element(EARLY);
}

/// Ends that wait, and returns what was typed.
pub(super) fn end_wait() -> String {
    let Some(field) = browser::document().get_element_by_id(EARLY) else { return String::new() };
    field.remove();
    field.unchecked_into::<HtmlInputElement>().value()
}

/// Focuses the first field of a form when the form opens, if `is_asked`. A form that opens unasked leaves the focus.
#[hook]
pub(super) fn use_first_field(form: &NodeRef, is_asked: bool) {
    use_effect_with((form.clone(), is_asked), |(form, is_asked)| {
        if let Some(form) = form.cast::<Element>().filter(|_| *is_asked) {
            enter(&form);
        }
    });
}

fn enter(form: &Element) {
    let early = end_wait();
    let wanted = if early.is_empty() { "input, select, button" } else { "input, button" };
    let Ok(Some(field)) = form.query_selector(wanted) else { return };
    browser::focus(&field);
    let Ok(field) = field.dyn_into::<HtmlInputElement>() else { return };
    if field.type_() == "number" {
        return field.select();
    }
    // This also moves the caret to the end.
    let text = field.value() + &early;
    field.set_value("");
    field.set_value(&text);
    if !early.is_empty() {
        let event = web_sys::InputEvent::new("input").expect("a valid event");
        event.init_event_with_bubbles("input", true);
        field.dispatch_event(&event).expect("a new event");
    }
}
