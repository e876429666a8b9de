//! Implements the buttons of a story and the moves of a challenge, and remembers what the user has finished.

use std::rc::Rc;

use sim_view::Node;
use yew::prelude::*;

use crate::model::address::Address;
use crate::model::card::{Card, Share, SharedRun};
use crate::model::course;
use crate::model::page::{Page, PageEvent};
use crate::model::scenarios::Listing;
use crate::model::story::Trial;
use web_protocol::{Command, ExerciseAct, Request};

use super::{Actions, browser, navigation};

/// Goes to a step, counted from 1.
pub(crate) fn go(actions: &Actions, step: u32, is_animated: bool) {
    let Some(steps) = actions.page().narration().map(|narration| narration.of) else { return };
    let number = step.clamp(1, steps);
    actions.dispatch(PageEvent::Step(number));
    let is_animated = is_animated && !browser::prefers_stillness();
    actions.send(Command::GoToStop { number, is_animated });
}

pub(super) fn back(actions: &Actions) {
    go(actions, actions.page().story.step.saturating_sub(1), false);
}

/// Skips the animation if there is one. Otherwise goes to the next step, or from the last step to the next story.
pub(super) fn next(actions: &Actions) {
    let page = actions.page();
    // The screen can be a frame behind the state, and the user acts on the screen.
    let is_moving = !page.story.has_arrived() || browser::find("[data-arrived=false]").is_some();
    match page.narration() {
        None => {}
        Some(_) if is_moving => settle(actions),
        Some(narration) if narration.number < narration.of => {
            go(actions, narration.number + 1, true);
        }
        Some(_) if page.is_embedded => go(actions, 1, false),
        Some(_) => navigation::open(actions, sequel(&page)),
    }
}

/// Goes on if the step asks for a click on this server.
pub(crate) fn clicked(actions: &Actions, node: Node) {
    let page = actions.page();
    let asked = page
        .narration()
        .filter(|_| page.story.has_arrived())
        .and_then(|it| it.staging.click.as_ref());
    match asked {
        Some((wanted, _)) if *wanted == node => next(actions),
        Some(_) => actions.dispatch(PageEvent::Missed(node)),
        None => {}
    }
}

/// Opens the run in the workbench, with the task of the step.
pub(crate) fn try_it(actions: &Actions) {
    let page = actions.page();
    let task = page.narration().and_then(|narration| narration.task.clone());
    let sequel = page.listed().map(|_| sequel(&page));
    navigation::open_workbench(actions);
    actions.dispatch(PageEvent::Try(task.map(|task| Trial { task, sequel })));
}

/// Replaces the attempt at the open challenge with its first `kept` moves and a new one.
pub(crate) fn play(actions: &Actions, kept: usize, new: Option<&str>, is_fixed: bool) {
    let page = actions.page();
    let moves = page.challenge().into_iter().flat_map(|it| &it.moves).take(kept);
    let lines = moves.map(|one| one.line.as_str()).chain(new).map(str::to_owned).collect();
    let is_animated = new.is_some() && !browser::prefers_stillness();
    actions.dispatch(PageEvent::Hint(None));
    actions.try_to(Request::Moves { lines, is_fixed, is_animated });
}

/// Changes the attempt at the open exercise.
pub(crate) fn practice(actions: &Actions, act: ExerciseAct) {
    actions.try_to(Request::Exercise(act));
}

/// Keeps the ticks of the course in step with this browser's storage.
#[hook]
pub(crate) fn use_progress(page: &Page, actions: &Actions) {
    let (actions, name) = (actions.clone(), page.just_finished().map(str::to_owned));
    use_effect_with((name, page.navigation.layout), move |(name, _)| {
        actions.dispatch(PageEvent::Finished(browser::finish(name.as_deref())));
    });
}

/// Jumps to the end of the animation.
pub(super) fn settle(actions: &Actions) {
    let page = actions.page();
    if !page.story.has_arrived() {
        go(actions, page.story.step, false);
    }
}

/// Copies the address of the step and offers its frame. A story that is not on the site, and an attempt at an exercise, have only a link to its run.
pub(crate) fn copy_link(actions: &Actions) {
    let page = actions.page();
    let has_typed = page.exercise().is_some_and(|attempt| !attempt.entries.is_empty());
    let Some(address @ Address::Story { .. }) =
        page.address().filter(|_| page.listed().is_some() && !has_typed)
    else {
        return actions.share();
    };
    let run = Rc::new(SharedRun::of(&page));
    actions.dispatch(PageEvent::Open(Card::Share(Share::Made {
        with_original: None,
        hash: address.to_string(),
        copied: None,
        run,
    })));
}

/// Returns what follows the open story or challenge, or else the list that it belongs to.
pub(crate) fn sequel(page: &Page) -> Address {
    let next =
        page.scenarios.as_ref().zip(page.listed()).and_then(|(all, one)| course::sequel(all, one));
    page.fixed_step().or_else(|| Some(Address::story(&next?.name))).unwrap_or_else(|| list(page))
}

/// Returns the list that the open story or challenge belongs to.
pub(crate) fn list(page: &Page) -> Address {
    match page.listed().map(|one| one.listing) {
        _ if page.exercise().is_some() => Address::Course,
        Some(Listing::Course) => Address::Course,
        _ => Address::Gallery { shows_all: false },
    }
}
