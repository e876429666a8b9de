//! Follows whether the user can see the run: a hidden run rests, and a page that is left holds no lock. The browser
//! asks before it closes a page with unsaved work.

use gloo_events::{EventListener, EventListenerOptions};
use wasm_bindgen::JsCast as _;
use web_sys::PageTransitionEvent;
use yew::prelude::*;

use crate::model::page::Page;
use web_protocol::Command;

use super::{Actions, browser};

#[hook]
pub(crate) fn use_presence(page: &Page, actions: &Actions) {
    let is_hidden = use_state_eq(|| browser::document().hidden());
    let (listener, hidden) = (actions.clone(), is_hidden.setter());
    use_effect_with((), move |()| {
        let (focused, window) = (listener.clone(), browser::window());
        let listeners = [
            EventListener::new(&browser::document(), "visibilitychange", move |_| {
                hidden.set(browser::document().hidden());
            }),
            // Another tab may have released the saved cluster meanwhile.
            EventListener::new(&window, "focus", move |_| {
                if focused.page().lacks_run() {
                    focused.send(Command::Enter);
                }
            }),
            EventListener::new(&window, "pagehide", move |event| release(&listener, event)),
        ];
        move || drop(listeners)
    });
    let is_unseen = *is_hidden || page.reading.covers() || page.navigation.layout.is_list();
    let sender = actions.clone();
    use_effect_with(is_unseen && !page.navigation.is_scripted, move |rests| {
        sender.send(Command::Rest(*rests));
    });
    let sender = actions.clone();
    use_effect_with((page.lacks_run(), *is_hidden), move |_| {
        // The user may have moved on since this render.
        if sender.page().lacks_run() {
            sender.send(Command::Enter);
        }
    });
}

/// A listener can keep a page out of the back/forward cache, so it exists only while there is something to lose.
#[hook]
pub(crate) fn use_question_before_unload(asks: bool) {
    use_effect_with(asks, |asks| {
        let options = EventListenerOptions::enable_prevent_default();
        let listener = asks.then(|| {
            EventListener::new_with_options(
                &browser::window(),
                "beforeunload",
                options,
                Event::prevent_default,
            )
        });
        move || drop(listener)
    });
}

/// Safari keeps a page for the Back button with its worker frozen, and so with its lock. The worker would not get to
/// handle a message, so it is terminated. That is a power failure, as leaving the page is in other browsers.
fn release(actions: &Actions, event: &Event) {
    let is_kept = event.unchecked_ref::<PageTransitionEvent>().persisted();
    if let Some(worker) =
        actions.worker.as_ref().filter(|_| is_kept && actions.page().may_hold_lock())
    {
        worker.terminate();
        EventListener::once(&browser::window(), "pageshow", |_| browser::reload()).forget();
    }
}
