//! Keeps the attempt at a challenge or an exercise through a reload and the Back button.
//!
//! The tab's storage has the lines of each attempt under its address. They are played again when that address opens.

use sim_view::ChallengeView;
use yew::prelude::*;

use crate::model::address::Address;
use crate::model::layout::{Layout, Origin};
use crate::model::page::{Page, PageEvent};
use crate::words;
use phrase::Say as _;
use web_protocol::{ExerciseAct, Request};

use super::{Actions, browser};

/// Separates the lines of a stored attempt. A line may contain line breaks, but no control characters of this kind.
const SEPARATOR: &str = "\u{1e}";

/// Returns the lines of the open attempt.
pub(super) fn lines(page: &Page) -> Option<Vec<String>> {
    let moves =
        |attempt: &ChallengeView| attempt.moves.iter().map(|one| one.line.clone()).collect();
    let typed = || Some(page.exercise()?.entries.iter().map(|entry| entry.line.clone()).collect());
    page.challenge().map(moves).or_else(typed)
}

/// Returns the address that opens the same challenge again. A draft may have been edited by then.
fn address(page: &Page) -> Option<String> {
    let address = match &page.navigation.origin {
        Origin::Story(name) if page.listed().is_some() => Address::story(name),
        Origin::Link => Some(browser::address()).filter(|it| matches!(it, Address::Link(_)))?,
        Origin::Story(_) | Origin::Draft | Origin::File | Origin::User => return None,
    };
    (page.navigation.layout == Layout::Story).then(|| address.to_string())
}

/// Plays the stored attempt when a challenge opens, and stores each later change.
#[hook]
pub(crate) fn use_kept_attempt(page: &Page, actions: &Actions) {
    let (actions, open) = (actions.clone(), use_mut_ref(|| None::<String>));
    let is_exercise = page.exercise().is_some();
    use_effect_with(address(page).zip(lines(page)), move |attempt| {
        let before = open.replace(attempt.as_ref().map(|(address, _)| address.clone()));
        let Some((address, shown)) = attempt else { return };
        if before.as_ref() == Some(address) {
            return browser::keep_attempt(address, &shown.join(SEPARATOR));
        }
        let Some(stored) = browser::kept_attempt(address) else { return };
        let lines: Vec<String> =
            stored.split(SEPARATOR).filter(|line| !line.is_empty()).map(str::to_owned).collect();
        if lines != *shown {
            restore(&actions, &lines, is_exercise);
        }
    });
}

fn restore(actions: &Actions, lines: &[String], is_exercise: bool) {
    let actions = actions.clone();
    let lines = lines.to_vec();
    let reply = actions.request(if is_exercise {
        Request::Exercise(ExerciseAct::Replace(lines))
    } else {
        Request::Moves { lines, is_fixed: false, is_animated: false }
    });
    actions.clone().spawn(async move {
        if let Err(refusal) = reply.await {
            actions.dispatch(PageEvent::Refused(words::attempt_not_restored(&refusal.say())));
        }
    });
}
