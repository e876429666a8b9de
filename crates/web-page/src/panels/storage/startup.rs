//! Steps through the stages of a server's last startup.
//!
//! A startup takes a few simulated milliseconds, so the picture plays its stages in real time when it sees the server
//! restart. A crash, a new write or a click ends that. With reduced motion, it plays only on request and step by step.

use std::rc::Rc;

use gloo::timers::callback::Timeout;
use sim_view::{Stage, StorageView};
use yew::prelude::*;

use crate::actions::{browser, use_actions};
use crate::model::page::PageEvent;
use crate::panels::text::ToHtml as _;
use crate::words::inside as words;

/// How long a stage is shown.
const STAGE_MS: u32 = 1_800;

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(super) view: Rc<StorageView>,
    /// Whether the server is running or starting.
    pub(super) is_up: bool,
    /// The newest followed write.
    pub(super) write: Option<u64>,
}

#[component]
pub(super) fn Startup(Props { view, is_up, write }: &Props) -> Html {
    let (actions, is_playing, was_down) =
        (use_actions(), use_state_eq(|| false), use_mut_ref(|| false));
    let show = {
        let (actions, is_playing) = (actions.clone(), is_playing.clone());
        Callback::from(move |(stage, plays): (Option<Stage>, bool)| {
            is_playing.set(plays && stage.is_some() && !browser::prefers_less_motion());
            actions.dispatch(PageEvent::Stage(stage));
        })
    };
    let (first, restarting) = (view.stages.first().copied(), show.clone());
    use_effect_with((*is_up, first, *write), move |&(is_up, first, _)| {
        let has_restarted =
            was_down.replace_with(|was_down| !is_up || *was_down && first.is_none()) && is_up;
        restarting.emit((first.filter(|_| has_restarted && !browser::prefers_less_motion()), true));
    });
    let (next, advancing) =
        (view.stages.iter().copied().find(|stage| Some(*stage) > view.stage), show.clone());
    use_effect_with((*is_playing, view.stage), move |&(is_playing, stage)| {
        let timer = (is_playing && stage.is_some())
            .then(|| Timeout::new(STAGE_MS, move || advancing.emit((next, true))));
        move || drop(timer)
    });

    let Some(shown) = view.stage else {
        return html! {
            if first.is_some() { <button class="link replay" onclick={show.reform(move |_| (first, true))}>{ words::REPLAY_STARTUP.html() }</button> }
        };
    };
    let step = |(number, &stage): (u32, &Stage)| {
        html! {
            <button class="plain" aria-pressed={(stage == shown).to_string()} onclick={show.reform(move |_| (Some(stage), false))}>
                <b>{ number }</b>{ words::stage(stage).html() }
            </button>
        }
    };
    html! {
        <div class="stages">
            <div role="group" aria-label={words::STARTUP.spoken()}>
                { for (1..).zip(&view.stages).map(step) }
                <button class="link" onclick={show.reform(|_| (None, false))}>{ words::BACK_TO_NOW.html() }</button>
            </div>
            <p aria-live="polite">{ words::stage_explained(view, shown) }</p>
        </div>
    }
}
