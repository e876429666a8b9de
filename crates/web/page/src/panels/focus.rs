//! Keeps the keyboard focus when the element that has it disappears. It never moves to a button that injects a fault.

use gloo_timers::callback::Timeout;
use web_sys::Element;
use yew::prelude::*;

use crate::actions::browser;

/// Moves the focus from a removed button of a group to the button `successor`, or else to the group. A mouse user
/// has no visible focus, and would only see the page scroll.
#[hook]
pub(super) fn use_kept_focus(group: &NodeRef, successor: Option<&'static str>) {
    // After 16 ms, Yew postpones effects and the renders of children. The next render may find the focus gone.
    let focused = use_mut_ref(|| None);
    let has_focus =
        |group: &Element| has_visible_focus(group) || find(group, ":focus-visible").is_some();
    if let Some(group) = group.cast::<Element>().filter(has_focus) {
        focused.replace(Some(group.clone()));
        wasm_bindgen_futures::spawn_local(async move { pass_on(&group, successor) });
    }
    use_effect(move || focused.take().iter().for_each(|group| pass_on(group, successor)));
}

fn pass_on(group: &Element, successor: Option<&str>) {
    match successor.and_then(|selector| find(group, selector)) {
        Some(button) if is_lost() || has_visible_focus(group) => browser::focus(&button),
        None if is_lost() => browser::focus(group),
        Some(_) | None => {}
    }
}

/// Focuses an element after the current render, unless another element has the focus.
pub(super) fn recover(selector: &'static str) {
    let focus = move || {
        browser::find(selector).filter(|_| is_lost()).iter().for_each(|it| browser::focus(it));
    };
    Timeout::new(0, focus).forget();
}

/// A group that holds the focus for a keyboard user passes it on when the successor appears.
fn has_visible_focus(group: &Element) -> bool {
    group.matches(":focus-visible").unwrap_or(false)
}

fn find(group: &Element, selector: &str) -> Option<Element> {
    group.query_selector(selector).ok()?
}

/// A frame must not take the focus from the page around it.
fn is_lost() -> bool {
    let document = browser::document();
    let is_ours = !browser::is_embedded() || document.has_focus().unwrap_or(false);
    is_ours && document.active_element().is_none_or(|active| active.tag_name() == "BODY")
}
