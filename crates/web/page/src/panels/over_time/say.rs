//! The sentence above the view, and the buttons that go from mark to mark. They take the place of the stages.

use std::rc::Rc;

use web_protocol::Command;
use yew::prelude::*;

use crate::actions::language::use_language;
use crate::actions::table::Action;
use crate::actions::use_actions;
use crate::model::over_time::Chart;
use crate::model::page::Page;
use crate::panels::text::{ToHtml as _, button};
use crate::words::{self, over_time};

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    chart: Rc<Chart>,
}

impl Props {
    /// Returns `None` while an action has something to say: its stages, a question or a refusal.
    pub(crate) fn of(page: &Page) -> Option<Props> {
        let scene = page.scene.as_ref()?;
        let action = &scene.action;
        let is_playing = scene.playback.playing && scene.playback.is_auto && !action.is_over;
        let is_silent =
            action.refusal.is_none() && action.offer.is_none() && action.past_read.is_none();
        let chart =
            page.chart().filter(|chart| is_silent && (chart.view.is_young || !is_playing))?;
        Some(Props { chart: Rc::new(chart) })
    }
}

#[component]
pub(crate) fn Say(Props { chart }: &Props) -> Html {
    use_language();
    let actions = use_actions();
    let view = &chart.view;
    let lane =
        chart.selected().and_then(|cause| chart.lanes.iter().find(|lane| lane.has_mark(cause)));
    let panel = lane.and_then(|lane| lane.panel()).filter(|_| !view.is_growing);
    let has_rest =
        view.future_ns.is_some_and(|future_ns| future_ns > view.curves.end_ns + LAST_EVENT_NS);
    let mover = |action: Action,
                 class: &'static str,
                 to_ns: Option<u64>,
                 help: phrase::Text,
                 word: phrase::Text| {
        html! {
            <button
                {class}
                aria-disabled={to_ns.is_none().to_string()}
                aria-keyshortcuts={action.row().shortcut()}
                title={help.spoken()}
                onclick={actions.running(action)}
            >
                <span>{ word.html() }</span>
            </button>
        }
    };
    let previous = mover(
        Action::PreviousStage,
        "previous",
        chart.previous_ns(),
        over_time::PREVIOUS_MARK,
        words::steps::PREVIOUS,
    );
    let open = |panel| actions.clicking(move |actions| super::lane::open(actions, panel));
    html! {
        <section class="play-stages of-sizes">
            <p class="sentence" aria-live="polite">{ starred(&over_time::sentence(chart)) }</p>
            <div class="moves">
                { previous }
                { mover(Action::NextStage, "onward", chart.next_ns(), over_time::NEXT_MARK, words::NEXT) }
                if let Some(panel) = panel {
                    { button("further", over_time::INSIDE, open(panel)) }
                } else if has_rest && !view.is_growing {
                    { button("further strong", over_time::TO_END, actions.sending(Command::RunToEnd)) }
                }
            </div>
        </section>
    }
}

/// A run ends with its last event before a time, and a slow cluster has few.
const LAST_EVENT_NS: u64 = 2 * sim_view::base::SECOND_NS;

/// Draws the parts between asterisks in bold.
pub(crate) fn starred(sentence: &str) -> Html {
    let part = |(at, part): (usize, &str)| {
        if at % 2 == 0 {
            html! { part }
        } else {
            html! { <b>{ part }</b> }
        }
    };
    sentence.split('*').enumerate().map(part).collect()
}
