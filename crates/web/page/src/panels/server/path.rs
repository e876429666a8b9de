//! The controls of the tab *Inside*: the path from the storage to what is open, the four boxes in small, and the server's
//! other pictures.

use sim_view::{Node, StateView, StorageView, Transfer};
use yew::prelude::*;

use crate::actions::Actions;
use crate::model::engine::Consensus;
use crate::model::inspected::{Detail, Panel};
use crate::model::page::PageEvent;
use crate::panels::storage::going_to;
use crate::panels::text::ToHtml as _;
use crate::words::{self, EngineText, disk};

use super::Props;

pub(super) fn draw(actions: &Actions, engine: &EngineText, props: &Props, node: Node) -> Html {
    let shown = props.inspected.tab;
    let view = props.depth.as_ref().and_then(|depth| depth.storage.as_deref());
    let has_detail = props.inspected.has_detail();
    let picture = |panel: Panel| {
        let is_shown = panel == shown || panel == Panel::Storage && shown.is_box();
        html! {
            <button
                class="plain subview"
                data-panel={panel.id()}
                aria-pressed={is_shown.to_string()}
                onclick={going_to(actions, Detail::of(panel))}
            >
                { engine.panel(panel).html() }
            </button>
        }
    };
    let others = engine.facts.inside.iter().copied().filter(|panel| !panel.is_storage());
    html! {
        <>
            <h2 class="who only-heard">{ words::inside_of(node) }</h2>
            { picture(Panel::Storage) }
            if shown.is_box() {
                <p class="crumb">
                    if has_detail {
                        <button class="link" onclick={going_to(actions, Detail::of(shown))}>
                            { engine.panel(shown).html() }
                        </button>
                    } else {
                        { engine.panel(shown).html() }
                    }
                </p>
                if let Some(name) = view.filter(|_| has_detail).and_then(|view| detail(engine, view)) {
                    <p class="crumb">{ name }</p>
                }
                { small_boxes(actions, engine, shown, view.and_then(|view| view.transfer)) }
            } else {
                <>{ for others.map(picture) }</>
            }
            if let Some(other) = props.unseen {
                <button
                    class="plain follow"
                    onclick={actions.changing(move || PageEvent::Follow(other))}
                >
                    { words::steps::follow(other) }
                </button>
            }
        </>
    }
}

/// Names the opened record or page.
fn detail(engine: &EngineText, view: &StorageView) -> Option<String> {
    if let Some(opened) = &view.wal.opened {
        let record = opened.nearby.iter().find(|one| one.offset == opened.row.piece.offset)?;
        let position = record
            .index
            .map(|index| disk::position(index, engine.facts.consensus == Consensus::Raft));
        return position.or_else(|| Some(record.kind.clone()));
    }
    let StateView::Revisions(state) = &view.state else { return None };
    Some(disk::page(state.tree.as_ref()?.opened.as_ref()?.id))
}

/// Draws the switch between the boxes. The box at which a write has just arrived lights up.
fn small_boxes(
    actions: &Actions,
    engine: &EngineText,
    shown: Panel,
    transfer: Option<Transfer>,
) -> Html {
    let active = transfer.map(|transfer| match transfer {
        Transfer::Append(_) | Transfer::Fsync(_) => Panel::Wal,
        Transfer::Apply(_) => Panel::Keys,
        Transfer::Commit(_) | Transfer::Defragment | Transfer::Install => Panel::Database,
    });
    let one = |panel: Panel| {
        if !engine.facts.inside.contains(&panel) {
            return html! { <i /> };
        }
        let (name, onclick) = (
            engine.panel(panel).spoken(),
            actions.changing(move || PageEvent::OpenDetail(Detail::of(panel))),
        );
        html! {
            <button
                class={(active == Some(panel)).then_some("active")}
                aria-label={name}
                title={name}
                aria-pressed={(panel == shown).to_string()}
                {onclick}
            />
        }
    };
    html! {
        <div class="small-boxes" role="group" aria-label={disk::BOXES.spoken()}>
            { for Panel::BOXES.map(one) }
        </div>
    }
}
