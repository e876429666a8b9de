//! Two runs beside each other, in the place of the ring: servers, logs, and what the clients have heard.

use sim::view::{LogView, NodeView, SideView};
use yew::prelude::*;

use crate::page::actions::Actions;
use crate::page::model::logs::{Column, columns};
use crate::page::model::scene::Part;
use crate::page::panels::glyph::role_inline;
use crate::page::panels::logs::{cells, head};
use crate::page::panels::text::{button, within};
use crate::page::words::{self, EngineText};

/// Draws both, with the same columns.
pub(super) fn beside(
    actions: &Actions,
    engine: &EngineText,
    here: &SideView,
    there: &SideView,
) -> Html {
    let logs: Vec<&LogView> = here.logs.iter().chain(&there.logs).collect();
    let columns = columns(&logs);
    let end =
        button("link", words::BESIDE_END, actions.clicking(|actions| actions.show_beside(None)));
    html! {
        <div class="beside" role="region" tabindex="0" aria-label={words::BESIDE.spoken()}>
            { side(engine, &columns, here, there) }
            { side(engine, &columns, there, here) }
            <p class="tag">{ if there.is_behind { words::BESIDE_BEHIND } else { words::BESIDE_TEXT } }{ " " }{ end }</p>
        </div>
    }
}

fn side(engine: &EngineText, columns: &[Column], side: &SideView, other: &SideView) -> Html {
    let row = |(at, (node, twin)): (usize, (&NodeView, &NodeView))| {
        let name = html! { <>{ role_inline(Part::of(node)) }{ &node.name }</> };
        let log = if let Some((log, twin)) = side.logs.get(at).zip(other.logs.get(at)) {
            let entry = |log: &LogView, index| (log.term(index), index <= log.committed);
            cells(log, columns, &|(_, last)| marked(entry(log, last) != entry(twin, last)))
        } else {
            fact([node, twin].map(|one| engine.server_fine(one)))
        };
        within(
            "div",
            "logs-row",
            html! { <>{ within("span", marked(Part::of(node) != Part::of(twin)), name) }{ log }</> },
        )
    };
    let facts = words::side_facts(side).into_iter().zip(words::side_facts(other));
    html! {
        <div class="logs">
            { within("h2", "", words::side_name(side, other)) }
            if !columns.is_empty() { { head(&[], columns) } }
            { for side.nodes.iter().zip(&other.nodes).enumerate().map(row) }
            { for facts.map(|pair| fact(pair.into())) }
        </div>
    }
}

fn fact([own, other]: [String; 2]) -> Html {
    within("p", marked(own != other), own)
}

fn marked(differs: bool) -> &'static str {
    if differs { "differs" } else { "" }
}
