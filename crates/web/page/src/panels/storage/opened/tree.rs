//! The opened data tree: its nodes as an indented list. An expanded node shows its stat.

use files::report::JavaDate;
use sim_view::{TreeView, WriteView, ZnodeView};
use yew::prelude::*;

use crate::actions::Actions;
use crate::model::inspected::Inspected;
use crate::model::page::PageEvent;
use crate::panels::scroll::Scroll;
use crate::panels::server::explained;
use crate::panels::text::{columns, counted};
use crate::panels::tile::hue;
use crate::words::{self, disk};
use web_protocol::quantity::count;

/// Deeper nodes are not indented further.
const DEPTH_MAX: usize = 8;

/// Draws the tree. The selected node is highlighted, or its parent if it is gone.
pub(super) fn draw(
    actions: &Actions,
    tree: &TreeView,
    writes: &[WriteView],
    inspected: &Inspected,
) -> Html {
    let (open, key, at) = (&inspected.open_keys, inspected.key.as_deref(), inspected.key_row);
    let parent = key
        .and_then(|key| key.rsplit_once('/'))
        .map(|(parent, _)| if parent.is_empty() { "/" } else { parent });
    let pointed = key.filter(|key| tree.nodes.iter().any(|node| node.path == *key)).or(parent);
    let toggle = actions.dispatching(PageEvent::ToggleKey);
    let rows = tree
        .nodes
        .iter()
        .map(|node| row(node, writes, open.contains(&node.path), pointed, &toggle));
    html! {
        <>
            <p class="keys-head">
                { counted(&words::after_transaction(None), format!("{:#x}", tree.zxid)) }
                { counted(&disk::all_nodes(), count(tree.total)) }
            </p>
            <Scroll
                {at}
                class="keys-list"
                label={words::NODES}
                total={tree.total}
                first={tree.first}
                rows={tree.nodes.len()}
                ask={actions.dispatching(PageEvent::Scroll)}
            >
                <table class="keys-table tree">
                    { columns(&words::NODE_COLUMNS) }
                    <tbody>{ for rows }</tbody>
                </table>
            </Scroll>
            { explained(&words::TREE_EXPLAINED) }
        </>
    }
}

fn row(
    node: &ZnodeView,
    writes: &[WriteView],
    is_open: bool,
    pointed: Option<&str>,
    toggle: &Callback<String>,
) -> Html {
    let path = node.path.clone();
    let click = toggle.reform(move |_: MouseEvent| path.clone());
    let (above, name) = node.path.rsplit_once('/').unwrap_or_default();
    let depth = if name.is_empty() { 0 } else { above.matches('/').count() + 1 };
    let ends = (node.ephemeral_owner != 0).then(|| words::owner(node.ephemeral_owner));
    let data = node.data.clone();
    let write = writes.iter().find(|write| {
        write.entry.is_some_and(|(zxid, _)| zxid == node.mzxid)
            && write.label.key() == Some(&node.path)
    });
    let ends = ends
        .or_else(|| node.ends.as_ref().map(ToString::to_string))
        .map(|ends| html! { <span class="lease">{ ends }</span> });
    html! {
        <>
            <tr
                class={classes!(is_open.then_some("whole"), (pointed == Some(&node.path)).then_some("pointed"))}
            >
                <td class="key">
                    <div class="branch">
                        { for (0..depth.min(DEPTH_MAX)).map(|_| html! { <i aria-hidden="true" /> }) }
                        <button
                            class="pick"
                            aria-expanded={is_open.to_string()}
                            aria-label={node.path.clone()}
                            title={node.path.clone()}
                            onclick={click}
                        >
                            { if name.is_empty() { "/" } else { name } }
                        </button>
                    </div>
                    { for ends }
                </td>
                <td class="value" title={data.clone()}>
                    <div class={write.map(|write| hue(write.color))}>{ data }</div>
                </td>
                <td class="number">{ node.version }</td>
                <td class="number">{ node.children }</td>
                <td class="number">{ format!("{:#x}", node.mzxid) }</td>
            </tr>
            if is_open {
                { details(node) }
            }
        </>
    }
}

/// Draws a node's stat with zkCli's field names.
fn details(node: &ZnodeView) -> Html {
    let zxid = |number: u64| format!("{number:#x}");
    let facts = [
        ("cZxid", zxid(node.czxid)),
        ("ctime", JavaDate(node.ctime).to_string()),
        ("mZxid", zxid(node.mzxid)),
        ("mtime", JavaDate(node.mtime).to_string()),
        ("pZxid", zxid(node.pzxid)),
        ("cversion", node.cversion.to_string()),
        ("dataVersion", node.version.to_string()),
        ("aclVersion", node.aversion.to_string()),
        ("ephemeralOwner", format!("{:#x}", node.ephemeral_owner)),
        ("dataLength", node.bytes.to_string()),
        ("numChildren", node.children.to_string()),
    ];
    let facts = facts.into_iter().map(|(name, value)| {
        html! {
            <div>
                <dt>{ name }</dt>
                <dd>{ value }</dd>
            </div>
        }
    });
    html! {
        <tr class="past">
            <td colspan="5">
                <dl class="stat">{ for facts }</dl>
            </td>
        </tr>
    }
}
