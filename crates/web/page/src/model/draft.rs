//! The draft: the text that the user has typed or run in the scenario editor.
//!
//! Running the draft or opening another run does not change it. Its run has the address `#draft` in any layout, so a
//! reload runs it again.

use std::rc::Rc;

use super::layout::{Layout, Origin};
use super::page::Page;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Draft {
    pub(crate) text: Rc<str>,
    /// Whether the text was typed or run in this tab. If so, no other tab changes it.
    pub(crate) is_own: bool,
    pub(crate) saved: Saved,
}

/// What the browser has saved for the next visit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Saved {
    ThisText,
    OtherText,
    Nothing,
    /// Not this text, because it is a recording.
    NotRecording,
}

/// Whether a text has a `client` line, also a commented-out one. It is then real traffic, which can hold secrets.
pub(crate) fn is_recording(text: &str) -> bool {
    text.lines().any(|line| {
        let mut words = line.trim_start().trim_start_matches('#').split_whitespace();
        let is_number = |word: &str| word.starts_with(|sign: char| sign.is_ascii_digit());
        words.find(|word| !is_number(word)) == Some("client") && words.next().is_some_and(is_number)
    })
}

impl Draft {
    /// Returns a tab's draft: its own text, or else the text that all tabs share.
    pub(crate) fn of(own: Option<Rc<str>>, shared: Option<Rc<str>>) -> Option<Draft> {
        let is_own = own.is_some();
        let text = own.or_else(|| shared.clone())?;
        let saved = match shared {
            Some(shared) if shared == text => Saved::ThisText,
            _ if is_recording(&text) => Saved::NotRecording,
            Some(_) => Saved::OtherText,
            None => Saved::Nothing,
        };
        Some(Draft { text, is_own, saved })
    }
}

impl Page {
    pub(super) fn set_draft(&mut self, draft: Option<Draft>) {
        let navigation = &mut self.navigation;
        // Without a draft, `#draft` would open nothing.
        if draft.is_none()
            && navigation.origin == Origin::Draft
            && navigation.layout == Layout::Workbench
        {
            navigation.origin = Origin::User;
        }
        self.draft = draft;
    }

    pub(super) fn show_draft_in_workbench(&mut self) {
        self.go(Layout::Workbench);
        self.navigation.origin = Origin::Draft;
    }

    /// Whether closing the tab would lose the draft.
    pub(super) fn has_unsaved_draft(&self) -> bool {
        self.draft.as_ref().is_some_and(|draft| draft.saved != Saved::ThisText)
    }
}
