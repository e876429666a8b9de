//! The row above a picture that fills a story's stage: a tab for each server, and the client's writes.

use sim_view::{Node, NodeView, WriteView};
use yew::prelude::*;

use crate::actions::Actions;
use crate::model::page::PageEvent;
use crate::model::view_model::{Part, ViewModel};
use crate::panels::glyph::role_inline;
use crate::panels::text::ToHtml as _;
use crate::panels::tile::{chip, outcome};
use crate::words::{EngineText, inside as words};

/// Draws the row. While a write is being replicated, each other server shows its copy.
pub(crate) fn draw(
    actions: &Actions,
    engine: &EngineText,
    scene: &ViewModel,
    selected: Node,
) -> Html {
    let storage = scene.server.as_ref().and_then(|server| server.storage.as_ref());
    let moving =
        scene.writes.last().filter(|_| storage.is_some_and(|view| view.transfer.is_some()));
    let tab = |view: &NodeView| {
        let (node, part) = (view.node, Part::of(view));
        let copy = moving
            .and_then(|write| Some((write, write.copies.iter().find(|(own, _)| *own == node)?.1)));
        html! {
            <button
                class={classes!(part.is_gone().then_some("off"))}
                data-name={node.to_string()}
                aria-pressed={(node == selected).to_string()}
                onclick={actions.changing(move || PageEvent::Select(node))}
            >
                { role_inline(part) }
                <b>{ &view.name }</b>
                if node == selected {
                    <span>{ engine.part(part).html() }</span>
                } else if let Some((write, is_synced)) = copy {
                    { chip(write, !is_synced) }
                    <span>{ words::copy(is_synced).html() }</span>
                }
            </button>
        }
    };
    let request =
        |write: &WriteView| html! { <span>{ chip(write, false) }{ outcome(write.outcome) }</span> };
    let newest = &scene.writes[scene.writes.len().saturating_sub(2)..];
    html! {
        <div class="server-tabs">
            { for scene.nodes.iter().map(tab) }
            if !newest.is_empty() {
                <p data-name="client">
                    <b>{ words::CLIENT.html() }</b>
                    { for newest.iter().map(request) }
                </p>
            }
        </div>
    }
}
