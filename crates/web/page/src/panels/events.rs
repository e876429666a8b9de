//! The Events drawer, newest first.
//!
//! It lists the recent events, followed by older timeline markers, which also survive a reload. A run with external
//! clients also has their [`Requests`].

use std::rc::Rc;

use sim_view::{LogLine, Tone};
use web_sys::HtmlInputElement;
use yew::prelude::*;

use crate::actions::{self, Actions, use_actions};
use crate::model::marks::earlier;
use crate::panels::text::ToHtml as _;
use crate::words;
use web_protocol::quantity::time;
use web_protocol::{BranchView, Timeline};

use super::position::linked;
use super::requests::Requests;
use super::source::{DetailLevel, source};

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    /// Newest last.
    pub(crate) log: Rc<Vec<LogLine>>,
    pub(crate) timeline: Rc<Timeline>,
}

#[component]
pub(crate) fn EventLog(props: &Props) -> Html {
    let actions = use_actions();
    let find = {
        let actions = actions.clone();
        Callback::from(move |press: KeyboardEvent| {
            let input = press.target_dyn_into::<HtmlInputElement>();
            let text = input.map_or_default(|input| input.value());
            if press.key() == "Enter" && !text.trim().is_empty() {
                actions::time::find(&actions, &text);
            }
        })
    };
    let shows_requests = use_state(|| false);
    let has_requests =
        |branch: &&BranchView| branch.request_changes > 0 || branch.last_request_ns.is_some();
    let heading = match props.timeline.branch().filter(has_requests) {
        Some(branch) if *shows_requests => {
            return html! { <Requests branch={branch.clone()} tabs={tabs(&shows_requests)} /> };
        }
        Some(_) => tabs(&shows_requests),
        None => html! { <h2>{ words::LOG.html() }</h2> },
    };
    html! {
        <div class="log">
            <div class="panel-head">
                { heading }
                <input
                    type="search"
                    placeholder={words::FIND.spoken()}
                    aria-label={words::FIND_TITLE.spoken()}
                    title={words::FIND_TITLE.spoken()}
                    onkeydown={find}
                />
            </div>
            if props.log.is_empty() {
                <p class="empty">{ words::LOG_EMPTY.html() }</p>
            }
            <ol
                tabindex="0"
                aria-label={words::LOG.spoken()}
            >
                { for props.log.iter().rev().map(|one| line(&actions, one)) }
                { for earlier(&props.timeline.marks, &props.log).map(|one| line(&actions, &one)) }
            </ol>
        </div>
    }
}

/// Draws the buttons that switch between events and requests.
fn tabs(shows_requests: &UseStateHandle<bool>) -> Html {
    let tab = |(is_requests, word): (bool, phrase::Text)| {
        let chosen = shows_requests.setter();
        let choose = Callback::from(move |_| chosen.set(is_requests));
        html! {
            <button
                class="plain"
                aria-pressed={(**shows_requests == is_requests).to_string()}
                onclick={choose}
            >
                { word.html() }
            </button>
        }
    };
    html! {
        <div class="sides">{ for [(false, words::LOG), (true, words::REQUESTS)].map(tab) }</div>
    }
}

pub(super) fn line(actions: &Actions, line: &LogLine) -> Html {
    let (kind, mark) = match line.tone {
        Tone::Plain => ("plain", "·"),
        Tone::Agreed => ("agreed", "◆"),
        Tone::Undecided => ("undecided", "△"),
        Tone::Broken => ("broken", "✗"),
    };
    let go = {
        let (actions, event) = (actions.clone(), line.event);
        Callback::from(move |_| actions.go_to(event))
    };
    html! {
        <li data-kind={kind}>
            <button class="moment" onclick={go} title={words::go_to(line.event)}>
                <time>{ time(line.at_ns) }</time>
            </button>
            <span class="mark" aria-hidden="true">{ mark }</span>
            <span>
                if let Some(node) = line.node {
                    <b>{ node.to_string() }</b>
                    { " " }
                    { linked(actions, node, &line.text) }
                    { source(&line.source, DetailLevel::Name) }
                } else {
                    { &line.text }
                }
            </span>
        </li>
    }
}
