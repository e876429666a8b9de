//! Shows the console's watches: the events that each has received, and why it ended.

use sim_view::{ClientsView, WatcherView};
use yew::prelude::*;

use crate::words::{self, EngineText};

/// Lines of a watch that are shown.
const LINES: usize = 4;

/// Draws the console's watches; nothing without one.
pub(crate) fn watches(engine: &EngineText, clients: &ClientsView) -> Html {
    let watchers = || clients.watchers.iter().filter(|watcher| watcher.client == 0);
    if watchers().next().is_none() {
        return html! {};
    }
    html! {
        <ul class="watches" tabindex="0" aria-label={engine.watches.spoken()}>
            { for watchers().map(|one| watch(engine, one)) }
        </ul>
    }
}

fn watch(engine: &EngineText, watcher: &WatcherView) -> Html {
    let kind = match (&watcher.ended, watcher.connected) {
        (Some(_), _) => "broken",
        (None, true) => "agreed",
        (None, false) => "undecided",
    };
    let ended = watcher.ended.as_ref().map(ToString::to_string);
    let state = words::watch_state(ended, watcher.connected, watcher.node);
    let skipped = watcher.latest.len().saturating_sub(LINES);
    let events = watcher
        .latest
        .iter()
        .skip(skipped)
        .map(|event| html! { <pre>{ event.trim_end().replace('\n', "  ") }</pre> });
    html! {
        <li key={watcher.watcher}>
            <p>
                <b>{ (engine.watch)(&watcher.command) }</b>
                { " " }
                <span class={kind}>{ state }</span>
                <span class="quiet">{ " · " }{ words::events(watcher.events) }</span>
            </p>
            { for events }
        </li>
    }
}
