//! Implements the buttons of the reader and the moves of a challenge, and remembers what the user has finished.

use std::rc::Rc;

use sim_view::Node;
use yew::prelude::*;

use crate::model::address::Address;
use crate::model::card::{Card, Share, SharedRun};
use crate::model::course;
use crate::model::layout::Layout;
use crate::model::page::{Page, PageEvent};
use crate::model::scenarios::Listing;
use crate::model::story::StoryEvent;
use crate::model::story::Trial;
use web_protocol::{Answer, Command, ExerciseAct, Move, Request};

use super::{Actions, attempts, browser, navigation, table};

/// Goes to a note, counted from 1.
pub(crate) fn go(actions: &Actions, note: u32, is_animated: bool) {
    let Some(notes) = actions.page().narration().map(|narration| narration.of) else { return };
    let number = note.clamp(1, notes);
    actions.dispatch(PageEvent::Story(StoryEvent::Note(number)));
    let is_animated = is_animated && !browser::prefers_stillness();
    actions.send(Command::GoToNote { number, is_animated });
}

pub(super) fn back(actions: &Actions) {
    let page = actions.page();
    if page.narration().is_none() {
        return walk(actions, way_through(&page, Move::Previous));
    }
    let is_after = page.story.has_arrived() && page.story.is_between;
    go(actions, page.story.note.saturating_sub((!is_after).into()), false);
}

/// Returns the command that takes the reader of a run without notes to the previous or the next thing to see.
pub(crate) fn way_through(page: &Page, to: Move) -> Option<Command> {
    let scene = page.scene.as_ref()?;
    if scene.crash_test.is_some() {
        Some(Command::Go(to))
    } else if scene.steps.as_ref()?.count > 0 || page.shows_over_time() {
        table::moved(page, to)
    } else if to == Move::Next {
        // Without steps, there are elections to see.
        Some(Command::NextMark)
    } else {
        page.timeline.mark_before(scene.event).map(|mark| Command::SeekTime { at_ns: mark.at_ns })
    }
}

/// After the last note, the stages go on if the reader has passed that note, or needs them to see its answer.
pub(crate) fn after_notes(page: &Page) -> Option<Command> {
    let told = page.narration().filter(|_| page.reads_run())?;
    way_through(page, Move::Next).filter(|_| told.is_between || !told.answers.is_empty())
}

pub(crate) fn walk(actions: &Actions, way: Option<Command>) {
    if let Some(command) = way {
        actions.dispatch(PageEvent::Story(StoryEvent::Moved));
        actions.send(command);
    }
}

/// Shows the open run in the reader. Away from a note, it starts at the first.
pub(crate) fn read(actions: &Actions) {
    actions.send(Command::Pause);
    actions.dispatch(PageEvent::Go(Layout::Story));
    if let Some(told) = actions.page().narration() {
        go(actions, if told.is_between { 1 } else { told.number }, false);
    }
}

/// Skips the animation if there is one. Otherwise goes to the next note, or from the last note to the next story or
/// to the beginning.
pub(super) fn next(actions: &Actions) {
    let page = actions.page();
    // The screen can be a frame behind the state, and the user acts on the screen.
    let is_moving = !page.story.has_arrived() || browser::find("[data-arrived=false]").is_some();
    match page.narration() {
        None => {
            let start = if page.shows_over_time() {
                Command::SeekTime { at_ns: 0 }
            } else {
                Command::Go(Move::Step(0))
            };
            walk(actions, way_through(&page, Move::Next).or(Some(start)));
        }
        Some(_) if is_moving => settle(actions),
        Some(narration) if narration.number < narration.of => {
            go(actions, narration.number + 1, true);
        }
        Some(_) if after_notes(&page).is_some() => walk(actions, after_notes(&page)),
        Some(_) if page.is_embedded || page.reads_run() => go(actions, 1, false),
        Some(_) => navigation::open(actions, sequel(&page)),
    }
}

/// Goes on if the note asks for a click on this server.
pub(crate) fn clicked(actions: &Actions, node: Node) {
    let page = actions.page();
    let asked = page
        .narration()
        .filter(|_| page.story.has_arrived())
        .and_then(|it| it.staging.click.as_ref());
    match asked {
        Some((wanted, _)) if *wanted == node => next(actions),
        Some(_) => actions.dispatch(PageEvent::Story(StoryEvent::Missed(node))),
        None => {}
    }
}

/// Opens the run in the workbench, with the task of the note.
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
    actions.dispatch(PageEvent::Story(StoryEvent::Hint(None)));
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

/// Keeps a frame's link to the web app at what the frame shows.
#[hook]
pub(crate) fn use_frame_link(page: &Page, actions: &Actions) {
    let actions = actions.clone();
    let scene = page.scene.as_ref().filter(|it| page.is_embedded && !it.playback.span.is_passing);
    // A run that plays changes with every frame, so its link follows only its stages.
    let shown = scene.map(|scene| {
        let time = (!scene.playback.playing).then_some((scene.event, scene.now_ns));
        let stage = (scene.action.number, scene.action.stage.as_ref().map(|(at, _)| *at));
        (time, stage, scene.notes.clone(), page.screen(), attempts::lines(page))
    });
    use_effect_with(shown, move |shown| {
        let Some((.., screen, _)) = shown else { return };
        let reply = actions.request(Request::Share(screen.clone()));
        actions.clone().spawn(async move {
            // If the run has no link, the frame's own address opens it.
            if let Ok(Answer::Shared { link, .. }) = reply.await {
                actions.dispatch(PageEvent::FrameLink(link));
            }
        });
    });
}

/// Returns the fragment that opens what a frame shows. A story or a challenge of the site keeps its short address.
pub(crate) fn frame_fragment(page: &Page) -> Option<String> {
    let has_played = attempts::lines(page).is_some_and(|lines| !lines.is_empty());
    let address = page.address().filter(|it| matches!(it, Address::Story { .. }) && !has_played);
    address.map(|it| it.to_string()).or_else(|| page.frame_link.clone())
}

/// Jumps to the end of the animation.
pub(super) fn settle(actions: &Actions) {
    let page = actions.page();
    if !page.story.has_arrived() {
        go(actions, page.story.note, false);
    }
}

/// Copies the address of the note and offers its frame. A story that is not on the site, and an attempt at an exercise, have only a link to its run.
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
        needs_consent: false,
        hash: address.to_string(),
        copied: None,
        run,
    })));
}

/// Returns what follows the open story or challenge, or else the list that it belongs to.
pub(crate) fn sequel(page: &Page) -> Address {
    let next =
        page.scenarios.as_ref().zip(page.listed()).and_then(|(all, one)| course::sequel(all, one));
    page.fixed_note().or_else(|| Some(Address::story(&next?.name))).unwrap_or_else(|| list(page))
}

/// Returns the list that the open story or challenge belongs to.
pub(crate) fn list(page: &Page) -> Address {
    match page.listed().map(|one| one.listing) {
        _ if page.exercise().is_some() => Address::Course,
        Some(Listing::Course) => Address::Course,
        _ => Address::Gallery { shows_all: false },
    }
}
