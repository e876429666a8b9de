//! Time: play, pause, speed, and what time it is.

use wasm_bindgen::JsCast;
use web_sys::HtmlSelectElement;
use yew::prelude::*;

use crate::page::actions::language::use_language;
use crate::page::actions::table::Action;
use crate::page::actions::time::set_speed;
use crate::page::actions::{Actions, use_actions};
use crate::page::panels::text::option;
use crate::page::words::{self, quantity};
use crate::protocol::{Playback, Speed};

use super::glyph::Icon;

/// What the transport shows.
#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    /// How time runs.
    pub(crate) playback: Playback,
    /// Virtual time.
    pub(crate) now_ns: u64,
    /// Events that have happened.
    pub(crate) event: u64,
    /// Whether there is a world.
    pub(crate) ready: bool,
}

/// The time controls.
#[component]
pub(crate) fn Transport(props: &Props) -> Html {
    use_language();
    html! {
        <div class="transport" role="group" aria-label={words::TIME.spoken()}>
            <Controls playback={props.playback} ready={props.ready} />
            <div class="clock">
                <span class="time">{ props.ready.then(|| quantity::time(props.now_ns)) }</span>
                <span class="event">{ props.ready.then(|| note(props)) }</span>
            </div>
        </div>
    }
}

fn note(props: &Props) -> String {
    match props.playback {
        Playback { stalled: true, .. } => words::STALLED.to_string(),
        Playback { behind: true, .. } => words::BEHIND.to_string(),
        _ => words::event(props.event),
    }
}

#[derive(Properties, PartialEq)]
struct ControlsProps {
    playback: Playback,
    ready: bool,
}

#[component]
fn Controls(props: &ControlsProps) -> Html {
    let actions = use_actions();
    let Playback { playing, speed, .. } = props.playback;
    let (icon, word) =
        if playing { (Icon::Pause, words::PAUSE) } else { (Icon::Play, words::PLAY) };
    html! {
        <>
            <button class={classes!("play", (!playing && props.ready).then_some("strong"))}
                disabled={!props.ready} onclick={actions.running(Action::Play)} aria-keyshortcuts={Action::Play.row().shortcut()}>
                { icon.draw() }{ word }
            </button>
            { speed_choice(&actions, speed, playing) }
        </>
    }
}

fn speed_choice(actions: &Actions, shown: Speed, playing: bool) -> Html {
    let actions = actions.clone();
    let change = Callback::from(move |event: Event| {
        let select = event.target().and_then(|target| target.dyn_into::<HtmlSelectElement>().ok());
        let rung = select.and_then(|select| usize::try_from(select.selected_index()).ok());
        if let Some(speed) = rung.and_then(|rung| Speed::LADDER.get(rung)) {
            set_speed(&actions, *speed, playing);
        }
    });
    let one = |speed: Speed| option(&speed.to_string(), &speed.to_string(), speed == shown);
    html! {
        <select class="speed" aria-label={words::SPEED.spoken()} title={words::SPEED.spoken()} onchange={change}>
            { for Speed::LADDER.into_iter().map(one) }
            // A speed that came by `window.quorarium` is shown and offered as long as it lasts.
            if !Speed::LADDER.contains(&shown) {
                { one(shown) }
            }
        </select>
    }
}
