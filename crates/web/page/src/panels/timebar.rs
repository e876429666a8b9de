//! The time bar: play and pause, undo, the speed, the timeline and the clock.

use yew::prelude::*;

use crate::actions::table::{Action, Possible};
use crate::actions::{Actions, use_actions};
use crate::model::card::Card;
use crate::model::page::{Page, PageEvent};
use crate::model::search::RunSearch;
use crate::words::{self, quantity};
use web_protocol::{Command, Playback, Speed};

use super::menu::{action_button, action_item, dropping, heading, item, menu};
use super::text::within;
use super::timeline::{Shown, track};

pub(crate) fn time_bar(actions: &Actions, page: &Page) -> Html {
    let (playback, now_ns, event) = page
        .scene
        .as_ref()
        .map_or_else(Default::default, |scene| (scene.playback, scene.now_ns, scene.event));
    let (Playback { playing, speed, span, .. }, possible) = (playback, Possible::on(page));
    let curve = page.search.as_deref().map_or(&[][..], RunSearch::moments);
    let branch = page.timeline.branch().filter(|_| page.timeline.branches.len() > 1);
    let has_undo = super::play::steps::Props::of(page).is_none();
    html! {
        <section
            class="timeline"
            aria-label={words::TIME.spoken()}
            data-earlier={span.is_earlier.to_string()}
        >
            <Controls {playing} speed={(!playback.is_auto).then_some(speed)} {possible} {has_undo} />
            { track(actions, &Shown { timeline: &page.timeline, curve, span, now_ns, event }) }
            if span.is_earlier {
                { action_button(actions, possible, Action::Newest, "newest", words::NEWEST) }
            }
            if let Some(branch) = branch {
                <button
                    class="plain branch"
                    onclick={actions.changing(|| PageEvent::Open(Card::Branches))}
                    title={words::BRANCHES_TITLE.spoken()}
                >
                    { words::branch_name(&branch.name) }
                </button>
            }
            <span class="clock" title={words::event(event)}>
                { note(playback).map(|note| within("small", "", note)) }
                { page.scene.as_ref().map(|_| quantity::time(now_ns)) }
            </span>
        </section>
    }
}

/// Explains why the run is not playing at the selected speed.
fn note(playback: Playback) -> Option<String> {
    match playback {
        Playback { stalled: true, .. } => Some(words::STALLED.to_string()),
        Playback { behind: true, .. } => Some(words::BEHIND.to_string()),
        Playback { is_skipping: true, is_auto: false, .. } => Some(words::SKIPPING.to_string()),
        Playback { .. } => None,
    }
}

#[derive(Properties, PartialEq)]
struct Props {
    playing: bool,
    /// `None` is *Auto*.
    speed: Option<Speed>,
    possible: Possible,
    /// The list of steps has that button, if there is a list.
    has_undo: bool,
}

#[component]
fn Controls(&Props { playing, speed, possible, has_undo }: &Props) -> Html {
    let actions = use_actions();
    let rung = |rung: Speed| {
        let choose = actions.sending(Command::FixedSpeed(rung));
        item(if Some(rung) == speed { "chosen" } else { "" }, rung.to_string(), Some(choose))
    };
    let jumps = [Action::Back, Action::Step, Action::MarkBefore, Action::MarkAfter, Action::Newest]
        .map(|one| action_item(&actions, possible, one));
    let auto = item(
        if speed.is_none() { "chosen" } else { "" },
        words::play::AUTO,
        Some(actions.sending(Command::AutoSpeed)),
    );
    let label = speed.map_or_else(|| words::play::SPEED_AUTO.to_string(), words::speed);
    let items = [heading(words::SPEED), auto]
        .into_iter()
        .chain(Speed::LADDER.map(rung))
        .chain([heading(words::GO_TO)])
        .chain(jumps);
    let button =
        |action: Action, class, word| action_button(&actions, possible, action, class, word);
    let play = if playing {
        button(Action::Play, "play", words::PAUSE)
    } else {
        button(Action::Play, "play strong", words::PLAY)
    };
    html! {
        <>
            { play }
            if has_undo {
                { button(Action::Undo, "undo", words::play::UNDO) }
            }
            { menu("speed-menu", "plain speed", None, dropping(label), items.collect()) }
        </>
    }
}
