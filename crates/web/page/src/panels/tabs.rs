//! Arrow key navigation for any list that has a single tab stop.

use wasm_bindgen::JsCast;
use web_sys::{Element, HtmlElement};
use yew::prelude::*;

/// Moves the focus between the buttons of a list's items (`li` or `tr`) with the arrow keys. A selectable button
/// (`aria-pressed` or `aria-selected`) is also selected. The list gives `tabindex` 0 only to the selected button.
pub(crate) fn go_along(event: &KeyboardEvent) {
    let step = match event.key().as_str() {
        "ArrowRight" | "ArrowDown" => Element::next_element_sibling,
        "ArrowLeft" | "ArrowUp" => Element::previous_element_sibling,
        _ => return,
    };
    let button = event.target().and_then(|target| target.dyn_into::<Element>().ok());
    let item = button.and_then(|button| button.closest("li, tr").ok().flatten());
    let mut others = std::iter::successors(item, step).skip(1);
    let Some(next) = others.find_map(|item| item.query_selector("button").ok().flatten()) else {
        return;
    };
    event.prevent_default();
    let next: HtmlElement = next.unchecked_into();
    // Focusing an attached element cannot fail.
    let _ = next.focus();
    if next.has_attribute("aria-pressed") || next.has_attribute("aria-selected") {
        next.click();
    }
}
