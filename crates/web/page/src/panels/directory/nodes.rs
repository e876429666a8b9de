//! The node tree of a ZooKeeper data directory, at the latest or an earlier transaction.

use files::report::Fact;
use sim_view::Window;
use yew::prelude::*;

use crate::actions::Actions;
use crate::model::directory::{Directory, ROWS, ReadingEvent};
use crate::panels::scroll::Scroll;
use crate::panels::text::{ToHtml as _, columns, counted};
use crate::words;
use web_protocol::directory::{NodeRow, Nodes, Question};
use web_protocol::quantity::count;

use super::records::{field, transaction_field};

pub(super) fn draw(actions: &Actions, directory: &Directory) -> Html {
    html! {
        <>
            if let Some(why) = &directory.keys_refused {
                <p class="fatal" role="alert">{ why.html() }</p>
            }
            if let Some(nodes) = &directory.nodes {
                { head(actions, nodes) }
                { table(actions, directory, nodes) }
            } else if directory.keys_refused.is_none() {
                <div class="empty">
                    <p role="status">{ words::READING_NODES.html() }</p>
                </div>
            }
        </>
    }
}

fn head(actions: &Actions, nodes: &Nodes) -> Html {
    let ask = {
        let viewer = actions.directory_viewer().clone();
        move |at, below: &str| {
            viewer.ask(Question::Nodes { at, below: below.to_owned(), first: 0, rows: ROWS });
        }
    };
    let (at, below) = (nodes.at, nodes.below.clone());
    let after = {
        let (ask, below) = (ask.clone(), below.clone());
        move |at| ask(at, &below)
    };
    let from = move |below: &str| {
        ask(at, if below.is_empty() { "/" } else { below });
        true
    };
    let shown = if at > 0 { nodes.zxid.clone() } else { String::new() };
    html! {
        <>
            <p class="keys-head">
                { counted(&words::after_transaction(Some(&nodes.last_zxid)), &nodes.zxid) }
                { counted(&words::nodes_counted(), count(nodes.total)) }
            </p>
            <div class="reading-bar">
                { field(words::BELOW, below, "text", from) }
                { transaction_field(words::AT_TRANSACTION, shown, after) }
            </div>
        </>
    }
}

fn table(actions: &Actions, directory: &Directory, nodes: &Nodes) -> Html {
    let (viewer, at, below) = (actions.directory_viewer().clone(), nodes.at, nodes.below.clone());
    let go = Callback::from(move |Window { first, rows }| {
        viewer.ask(Question::Nodes { at, below: below.clone(), first, rows });
    });
    let viewer = actions.directory_viewer().clone();
    let toggle = Callback::from(move |path| viewer.dispatch(ReadingEvent::ToggleKey(path)));
    html! {
        <Scroll
            class="keys-list"
            label={words::NODES}
            total={nodes.total}
            first={u64::from(nodes.first)}
            rows={nodes.rows.len()}
            ask={go}
        >
            <table class="keys-table">
                { columns(&words::NODE_COLUMNS) }
                <tbody>
                    { for nodes.rows.iter().map(|node| row(node, directory.open_keys.contains(&node.path), &toggle)) }
                </tbody>
            </table>
        </Scroll>
    }
}

/// Draws a node, with its stat if it is expanded.
fn row(node: &NodeRow, is_open: bool, toggle: &Callback<String>) -> Html {
    let path = node.path.clone();
    let click = toggle.reform(move |_: MouseEvent| path.clone());
    let fact = |(name, value): &Fact| {
        html! {
            <div>
                <dt>{ name.html() }</dt>
                <dd>{ value.html() }</dd>
            </div>
        }
    };
    html! {
        <>
            <tr class={is_open.then_some("whole")}>
                <td class="key">
                    <button class="pick" aria-expanded={is_open.to_string()} onclick={click}>
                        { &node.path }
                    </button>
                    if !node.note.is_empty() {
                        <span class="lease">{ node.note.html() }</span>
                    }
                </td>
                <td class="value">
                    <div>{ &node.data }</div>
                </td>
                <td class="number">{ node.version }</td>
                <td class="number">{ node.children }</td>
                <td class="number">{ &node.modified }</td>
            </tr>
            if is_open {
                <tr class="past">
                    <td colspan="5">
                        <dl class="stat">{ for node.stat.iter().map(fact) }</dl>
                    </td>
                </tr>
            }
        </>
    }
}
