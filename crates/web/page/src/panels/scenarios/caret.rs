//! Caret helpers for the editor's text area. The browser counts positions in UTF-16 code units.

use std::cell::RefCell;
use std::ops::Range;

use web_sys::HtmlTextAreaElement;

use crate::model::scenario_text::byte_at;

/// The text before the caret.
pub(super) fn before(area: &HtmlTextAreaElement) -> String {
    let at = area.selection_start().ok().flatten().unwrap_or(0);
    let text = area.value();
    let end = byte_at(&text, at);
    text[..end].to_owned()
}

/// Selects a byte range of the text.
pub(super) fn select(area: &HtmlTextAreaElement, part: Range<usize>) {
    let text = area.value();
    let units = |end: usize| u32::try_from(text[..end].encode_utf16().count()).unwrap_or(u32::MAX);
    // Failure is harmless: it means the text area is gone.
    let _ = area.focus();
    let _ = area.set_selection_range(units(part.start), units(part.end));
}

thread_local! {
    /// The text before the caret when the editor last ran its text.
    static LAST: RefCell<String> = RefCell::default();
}

pub(super) fn remember(before: &str) {
    LAST.set(before.to_owned());
}

/// Focuses the text. The caret goes back to where it was before the last run, if the text up to there is the same.
pub(super) fn restore(area: &HtmlTextAreaElement) {
    let before = LAST.take();
    if !before.is_empty() && area.value().starts_with(&before) {
        select(area, before.len()..before.len());
    } else {
        crate::actions::browser::focus(area);
    }
}
