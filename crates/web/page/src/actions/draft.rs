//! Saves the editor's draft on every change, and restores the draft and the open editor after a reload.
//!
//! `localStorage` has the text that any tab wrote last, for the next visit. `sessionStorage` has this tab's own text,
//! so that another tab cannot replace it. While `localStorage` lacks the text, the draft counts as unsaved work.
//! A recording of real traffic is kept only in `sessionStorage`, which ends with the tab.

use std::rc::Rc;

use gloo_events::EventListener;
use web_sys::Storage;
use yew::prelude::*;

use crate::model::card::Card;
use crate::model::draft::{Draft, Saved, is_recording};
use crate::model::page::{Page, PageEvent};

use super::Actions;
use super::browser::{storage, tab_storage, window};

const TEXT_KEY: &str = "quorarium-scenario";
/// Exists in the tab's storage while the editor is open.
const EDITING_KEY: &str = "quorarium-editing";

/// Returns the draft from before a reload, or from an earlier visit.
pub(crate) fn stored() -> Option<Draft> {
    Draft::of(read(tab_storage(), TEXT_KEY), read(storage(), TEXT_KEY))
}

/// Makes a text the draft. It is written before the next render, which a reload might prevent.
pub(crate) fn save(actions: &Actions, text: &str) {
    let is_recording = is_recording(text);
    let is_saved = !is_recording && write(storage(), TEXT_KEY, text);
    if !write(tab_storage(), TEXT_KEY, text) && is_saved {
        // A reload would prefer the tab's older text.
        remove(tab_storage(), TEXT_KEY);
    }
    // On a busy page, Yew postpones the effect that notes the open editor.
    if matches!(actions.page().card, Some(Card::Editor)) {
        note_editing(true);
    }
    let saved = if is_saved {
        Saved::ThisText
    } else if is_recording {
        Saved::NotRecording
    } else {
        Saved::Nothing
    };
    actions.dispatch(PageEvent::Draft(Some(Draft { text: text.into(), is_own: true, saved })));
}

/// Deletes this tab's draft. A different text from another tab stays saved, and becomes the draft.
pub(crate) fn discard(actions: &Actions) {
    remove(tab_storage(), TEXT_KEY);
    let saved = actions.page().draft.as_ref().map(|it| it.saved);
    if saved == Some(Saved::ThisText) {
        remove(storage(), TEXT_KEY);
    }
    let has_other = matches!(saved, Some(Saved::OtherText | Saved::NotRecording));
    actions.dispatch(PageEvent::Draft(if has_other { stored() } else { None }));
}

/// Updates the draft when another tab writes to the storage.
#[hook]
pub(crate) fn use_other_tabs(actions: &Actions) {
    let actions = actions.clone();
    use_effect_with((), move |()| {
        let listener = EventListener::new(&window(), "storage", move |_| {
            let own = actions.page().draft.clone().filter(|it| it.is_own).map(|it| it.text);
            actions.dispatch(PageEvent::Draft(Draft::of(own, read(storage(), TEXT_KEY))));
        });
        move || drop(listener)
    });
}

/// Opens the editor again after a reload. Call it after `use_address`, because opening an address closes any dialog.
#[hook]
pub(crate) fn use_reopened_editor(page: &Page, actions: &Actions) {
    let (actions, has_draft) = (actions.clone(), page.draft.is_some());
    use_effect_with((), move |()| {
        if has_draft && read(tab_storage(), EDITING_KEY).is_some() {
            actions.dispatch(PageEvent::Open(Card::Editor));
        }
    });
    use_effect_with(matches!(page.card, Some(Card::Editor)), |is_open| note_editing(*is_open));
}

fn note_editing(is_editing: bool) {
    if is_editing {
        // If this fails, the user opens the editor from the menu.
        write(tab_storage(), EDITING_KEY, "true");
    } else {
        remove(tab_storage(), EDITING_KEY);
    }
}

fn read(storage: Option<Storage>, key: &str) -> Option<Rc<str>> {
    storage?.get_item(key).ok()?.map(Rc::from)
}

/// Returns false if the storage is blocked or full.
fn write(storage: Option<Storage>, key: &str, value: &str) -> bool {
    storage.is_some_and(|it| it.set_item(key, value).is_ok())
}

fn remove(storage: Option<Storage>, key: &str) {
    // This fails only if the storage is blocked, and then nothing reads the key.
    let _ = storage.map(|it| it.remove_item(key));
}
