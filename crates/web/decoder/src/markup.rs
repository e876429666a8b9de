//! Builds the elements that the page draws. The classes are in `www/css/kubernetes.css`.

use std::ops::Range;

use phrase::{Phrase, say};
use sim_view::Window;

use super::session::Action;
use web_protocol::element::{Element, Rows};
use web_protocol::quantity;

/// The fewest and the most rows in the window of a list.
const WINDOW_ROWS: (u32, u32) = (60, 500);
pub(super) const FIRST_WINDOW: Window = Window { first: 0, rows: WINDOW_ROWS.0 };

pub(super) fn element(tag: &str, class: &str) -> Element {
    Element::new(tag, class)
}

pub(super) fn text(tag: &str, class: &str, text: impl Into<Phrase>) -> Element {
    Element { text: text.into(), ..element(tag, class) }
}

pub(super) fn group(
    tag: &str,
    class: &str,
    children: impl IntoIterator<Item = Element>,
) -> Element {
    element(tag, class).with(children)
}

pub(super) fn button(class: &str, label: impl Into<Phrase>, action: &Action) -> Element {
    text("button", class, label).acting(action.encoded())
}

/// Returns a button that asks for a file. Without an action, the file is the second one to compare.
pub(super) fn file_button(class: &str, label: Phrase, action: Option<&Action>) -> Element {
    let input = element("input", "only-heard").set("type", "file");
    let input = action.into_iter().fold(input, |input, action| input.acting(action.encoded()));
    text("label", class, label).with([input])
}

/// Returns a button in a list. Only the list's tab stop is reached with Tab, and the other buttons with the arrow keys.
pub(super) fn choice(action: &Action, is_selected: bool, is_stop: bool) -> Element {
    let pressed = button("", "", action).set("aria-pressed", is_selected.to_string());
    pressed.set_if(!is_stop, "tabindex", "-1")
}

/// Returns a drop-down list of labels with their actions, and whether each is selected.
pub(super) fn select(options: impl IntoIterator<Item = (Phrase, Action, bool)>) -> Element {
    let option = |(label, action, is_selected): (Phrase, Action, bool)| {
        let option = text("option", "", label).set("value", action.encoded());
        // A browser ignores the attribute `selected` of an option that was once chosen, so the option is replaced.
        option.set_if(is_selected, "selected", "").keyed(format!("{is_selected}{action:?}"))
    };
    group("select", "", options.into_iter().map(option)).acting(Action::InValue.encoded())
}

pub(super) fn badge(color: &str, label: Phrase) -> Element {
    text("span", &format!("badge {color}"), label)
}

/// Returns a box with a message.
pub(super) fn note(color: &str, title: Phrase, message: Phrase) -> Element {
    let words = group("span", "", [text("b", "", title), text("span", "", message)]);
    group("p", &format!("remark {color}"), [words])
}

/// Returns the visible part of a list with `total` rows of equal height.
pub(super) fn long_list(
    total: usize,
    window: Window,
    selected: Option<usize>,
    row: impl Fn(usize, bool) -> Element,
) -> Element {
    let rows = window.rows.clamp(WINDOW_ROWS.0, WINDOW_ROWS.1) as usize;
    let first = (window.first as usize).min(total.saturating_sub(rows));
    let shown: Range<usize> = first..total.min(first + rows);
    // Without the selected row, the tab stop is a row near the middle, which is in view.
    let stop = selected.filter(|at| shown.contains(at)).unwrap_or(first + shown.len() / 2);
    let item = |at: usize| group("li", "", [row(at, at == stop)]).keyed(at.to_string());
    let selected = selected.map(|at| at as u64);
    let rows = Some(Rows { total: total as u64, first: first as u64, selected });
    Element { rows, ..group("ul", "", shown.map(item)) }
}

/// Returns the button that leaves the selected object on a phone, where it covers the list.
pub(super) fn back() -> Element {
    button("plain phone back", say!("‹ Back to the list"), &Action::Back)
}

pub(super) fn count(number: usize) -> String {
    quantity::count(number as u64)
}

/// Returns a namespace, or the label for objects without a namespace.
pub(super) fn namespace_label(namespace: &str) -> Phrase {
    if namespace.is_empty() { say!("cluster-scoped") } else { namespace.into() }
}

/// Cuts a text after a number of characters.
pub(super) fn shortened(text: &str, characters: usize) -> String {
    let end = text.char_indices().nth(characters);
    end.map_or_else(|| text.to_owned(), |(end, _)| format!("{}…", &text[..end]))
}
