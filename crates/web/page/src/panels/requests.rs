//! The requests of external clients in the Events drawer, newest first.
//!
//! The worker has the list and filters it. It knows only the requests that have run.

use sim_view::timeline::{RequestRow, SLOW_NS};
use sim_view::{LogLine, Tone};
use web_protocol::quantity::time;
use web_protocol::{Answer, BranchView, Request};
use web_sys::HtmlInputElement;
use yew::prelude::*;

use super::events::line;
use crate::actions::use_actions;
use crate::panels::text::ToHtml as _;
use crate::words;

/// Virtual time for the response to the last request.
const RESPONSE_NS: u64 = 1_000_000_000;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) branch: BranchView,
    /// The buttons that switch between events and requests.
    pub(crate) tabs: Html,
}

#[component]
pub(crate) fn Requests(props: &Props) -> Html {
    let actions = use_actions();
    let (text, only_hit) = (use_state(String::new), use_state(|| false));
    let found = use_state(|| Answer::Done);
    let query = ((*text).clone(), *only_hit, props.branch.id, props.branch.request_changes);
    use_effect_with(query, {
        let (actions, found) = (actions.clone(), found.setter());
        move |(text, only_hit, ..)| {
            let reply =
                actions.request(Request::Requests { text: text.clone(), only_hit: *only_hit });
            // The worker refuses only while no run is open.
            wasm_bindgen_futures::spawn_local(async move {
                found.set(reply.await.unwrap_or(Answer::Done));
            });
        }
    });
    let typed = Callback::from(move |event: InputEvent| {
        text.set(event.target_unchecked_into::<HtmlInputElement>().value());
    });
    let is_filtered = *only_hit;
    let toggle = Callback::from(move |_| only_hit.set(!is_filtered));
    let run = props.branch.last_request_ns.map(|at_ns| {
        let (actions, text) = (actions.clone(), format!("{}ns", at_ns + RESPONSE_NS));
        Callback::from(move |_| actions.try_to(Request::Find(text.clone())))
    });
    let (rows, count) = if let Answer::Requests(rows, count) = &*found {
        (&rows[..], *count)
    } else {
        (&[][..], 0)
    };
    html! {
        <div class="log requests">
            <div class="panel-head">
                { props.tabs.clone() }
                <label>
                    <input type="checkbox" checked={is_filtered} onchange={toggle} />
                    { words::ONLY_HIT.html() }
                </label>
                <input
                    type="search"
                    placeholder={words::FIND_REQUEST.spoken()}
                    aria-label={words::FIND_REQUEST.spoken()}
                    oninput={typed}
                />
            </div>
            <p role="status">
                { words::requests_found(rows.len(), count) }
                if let Some(run) = run {
                    <button onclick={run}>{ words::RUN_REQUESTS.html() }</button>
                }
            </p>
            <ol tabindex="0" aria-label={words::REQUESTS.spoken()}>
                { for rows.iter().map(|row| line(&actions, &log_line(row))) }
            </ol>
        </div>
    }
}

fn log_line(row: &RequestRow) -> LogLine {
    let (tone, outcome) = match &row.error {
        Some(error) => (Tone::Broken, error.as_str()),
        None if row.is_lost => (Tone::Broken, words::RESPONSE_LOST.spoken()),
        None if row.is_hit() => (Tone::Undecided, "OK"),
        None => (Tone::Plain, "OK"),
    };
    let waited = (row.waited_ns >= SLOW_NS).then(|| time(row.waited_ns));
    let text = words::request(row.client, &row.request, outcome, waited).into();
    LogLine { event: row.event, at_ns: row.at_ns, node: None, tone, source: String::new(), text }
}
