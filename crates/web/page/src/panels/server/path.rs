//! The head of the server panel: the path from the server to what is open, the four boxes in small, the internals,
//! and the actions on servers.

use sim_view::{Node, StateView, StorageView, Transfer};
use yew::prelude::*;

use crate::actions::Actions;
use crate::model::engine::Consensus;
use crate::model::following::View;
use crate::model::inspected::{Detail, Panel};
use crate::model::over_time::Choice;
use crate::model::page::PageEvent;
use crate::panels::menu::{dropping, item, menu};
use crate::panels::play::servers::ServerActions;
use crate::panels::storage::going_to;
use crate::panels::text::{ToHtml as _, button, within};
use crate::words::{self, EngineText, disk};

use super::Props;

pub(super) fn draw(actions: &Actions, engine: &EngineText, props: &Props, node: Node) -> Html {
    let (shown, view) =
        (props.inspected.tab, props.depth.as_ref().and_then(|depth| depth.storage.as_deref()));
    let step = |panel: Panel, name: Html, is_last: bool| {
        html! {
            if is_last {
                { name }
            } else {
                <button class="link" onclick={going_to(actions, Detail::of(panel))}>
                    { name }
                </button>
            }
        }
    };
    let has_detail = props.inspected.has_detail();
    let internals = engine.facts.inside.iter().filter(|it| !it.is_storage() && **it != Panel::Logs);
    let choice = |&panel: &Panel| {
        item("", engine.panel(panel), Some(actions.changing(move || PageEvent::Show(panel))))
    };
    let path = || {
        html! {
            <>
                <h2 class="who">
                    { step(Panel::Storage, words::inside_of(node).into(), shown == Panel::Storage) }
                </h2>
                if shown != Panel::Storage {
                    <p class="crumb">{ step(shown, engine.panel(shown).html(), !has_detail) }</p>
                    if let Some(name) = view.filter(|_| has_detail).and_then(|view| detail(engine, view)) {
                        <p class="crumb">{ name }</p>
                    }
                    { small_boxes(actions, engine, shown, view.and_then(|view| view.transfer)) }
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
    };
    let switch = |view: View| actions.changing(move || PageEvent::View(view));
    let can_compare = props.view.is_some() && props.has_peers;
    let compare =
        can_compare.then(|| item("", words::compare::COMPARE, Some(switch(View::Servers))));
    let (title, current) = match props.view {
        Some(View::Cluster) => (within("h2", "who", words::steps::CLUSTER), View::Cluster),
        Some(View::OverTime) => {
            (within("h2", "who", words::over_time::title(node)), View::OverTime)
        }
        _ if props.comparison.is_some() => {
            (within("h2", "who", words::compare::TITLE), View::Servers)
        }
        _ => (path(), View::Inside),
    };
    let others = [
        (View::Inside, words::inside_of(node), true),
        (
            View::Servers,
            words::compare::COMPARE.to_string(),
            can_compare && (shown == Panel::Storage || current == View::OverTime),
        ),
        (View::OverTime, words::over_time::TITLE.to_string(), props.view.is_some()),
        (View::Cluster, words::steps::CLUSTER.to_string(), props.view.is_some()),
    ];
    let others = others.into_iter().filter(|(view, _, is_offered)| *is_offered && *view != current);
    let other = |(view, word, _): (View, String, bool)| {
        let class = classes!("plain", "view", (view == View::Servers).then_some("servers"));
        html! { <button {class} onclick={switch(view)}>{ word }</button> }
    };
    let internals = compare.into_iter().chain(internals.map(choice)).collect();
    html! {
        <div class="server-head">
            { title }
            <i class="spacer" />
            <>{ for others.map(other) }</>
            if current == View::OverTime {
                { over_time_buttons(actions) }
            } else {
                { menu("internals-menu", "internals", None, dropping(words::INTERNALS), internals) }
            }
            if let Some(props) = props.controls.clone() {
                <ServerActions ..props />
            }
        </div>
    }
}

fn over_time_buttons(actions: &Actions) -> Html {
    let open_form = actions.changing(|| PageEvent::OverTime(Choice::Form(true)));
    html! {
        <>
            { button("of-sizes", words::over_time::STEADY_LOAD, open_form) }
            <button
                class="of-sizes"
                title={words::over_time::CSV_TITLE.spoken()}
                onclick={actions.clicking(Actions::save_metrics)}
            >
                { words::over_time::CSV.html() }
            </button>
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
