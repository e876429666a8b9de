//! Shows the selected message's contents and the actions on it.

use phrase::Text;
use sim_view::{Endpoint, MessageView};
use yew::prelude::*;

use crate::actions::Actions;
use crate::model::page::PageEvent;
use crate::panels::glyph::Icon;
use crate::panels::source::{DetailLevel, source};
use crate::panels::text::ToHtml as _;
use crate::words::{self, EngineText};

/// Draws the selected message at the top of the cluster view.
pub(super) fn picked(actions: &Actions, engine: &EngineText, message: &MessageView) -> Html {
    let MessageView { id, from, to, kind, term, label, is_held, .. } = message;
    let is_between_servers = matches!((from, to), (Endpoint::Node(_), Endpoint::Node(_)));
    let is_ensemble = engine.facts.is_ensemble();
    let act = |word: Text, verb: &'static str| {
        let (actions, line) = (actions.clone(), format!("{verb} message={id}"));
        html! { <button onclick={Callback::from(move |_| actions.perform(line.clone()))}>{ word.html() }</button> }
    };
    html! {
        <p class="picked" aria-live="polite">
            <span><b>{ kind }</b><span class="tag">{ " " }{ words::way(engine, *from, *to, *term) }{ " " }</span>{ label }{ words::channel(kind).map(|channel| format!(" · {channel}")) }{ source(&message.source, DetailLevel::Name) }</span>
            if is_between_servers {
                if !is_held { { act(words::HOLD, "hold") } }
                { act(words::DELIVER, "deliver") }
                // A TCP connection cannot lose or duplicate a single packet.
                { act(if is_ensemble { words::BREAK } else { words::LOSE }, "lose") }
                if !is_ensemble { { act(words::DOUBLE, "duplicate") } }
            }
            <button class="plain" aria-label={words::PUT_DOWN.spoken()} title={words::PUT_DOWN.spoken()}
                onclick={actions.dispatching(|_| PageEvent::Pick(None))}>{ Icon::Close.draw() }</button>
        </p>
    }
}
