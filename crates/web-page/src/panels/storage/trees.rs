//! The right side of the picture for a tree: its nodes in memory and in the newest snapshot.

use sim_view::{NodeSample, Stage, StorageChange, Tile, TileState, Transfer, TreeSample};
use yew::prelude::*;

use crate::model::inspected::{Detail, Panel};
use crate::model::storage::paths;
use crate::panels::text::ToHtml as _;
use crate::panels::tile::{code, hue};
use crate::words::inside::{self as words, Unit};

use super::parts::{Canvas, Row, Side, at, position, title, whole};

const ROOT: &str = "/";

pub(super) fn draw(
    canvas: &Canvas<'_>,
    memory: Option<&TreeSample>,
    snapshot: Option<&TreeSample>,
) -> Html {
    let paths = paths(memory, snapshot);
    let is_received = canvas.has_changed(StorageChange::SnapshotInstalled);
    let is_saved = is_received || canvas.has_changed(StorageChange::SnapshotSaved);
    html! {
        <>
            <div class="state right">
                <div class={classes!("part", "tree", memory.is_none().then_some("vacant"), is_received.then_some("changed"))} onclick={canvas.opening(whole(Panel::Keys))}>
                    { title(words::DATA_TREE, Some(words::KEYS_AND_VALUES.to_string())) }
                    if let Some(tree) = memory { { branches(canvas, tree, &paths) }{ nodes(canvas, tree, &paths, true) } }
                </div>
            </div>
            <div class="files right">
                <div class={classes!("file", "saved", is_saved.then_some("changed"))} onclick={canvas.opening(whole(Panel::Raft))}>
                    { title(words::TREE_SNAPSHOT, is_received.then(|| words::FROM_LEADER.to_string())) }
                    { snapshot.map(|tree| nodes(canvas, tree, &paths, false)) }
                    <p class="note">{ if snapshot.is_some() { words::WHOLE_TREE } else { words::NO_SNAPSHOT }.html() }</p>
                </div>
            </div>
        </>
    }
}

/// Returns the column of a followed node.
fn column(paths: &[&str], node: &NodeSample) -> u64 {
    paths.iter().position(|path| Some(*path) == node.label.key()).unwrap_or(0) as u64
}

/// Returns the columns in which a tree has nodes.
pub(super) fn occupied(tree: &TreeSample, paths: &[&str]) -> Vec<u64> {
    tree.nodes
        .iter()
        .map(|node| column(paths, node))
        .chain((tree.others > 0).then_some(paths.len() as u64))
        .collect()
}

/// Draws the root, with a line to each node.
fn branches(canvas: &Canvas<'_>, tree: &TreeSample, paths: &[&str]) -> Html {
    let columns = &canvas.picture.state;
    let all = 0..(columns.widths.len() - 1).max(1);
    let width = columns.ems(all.clone());
    let line = |column: u64| {
        let span = columns.span(column, column);
        let (root, x) = (width / 2.0, columns.ems(0..span.start) + columns.ems(span) / 2.0);
        format!("M{root:.2} 0C{root:.2} 7 {x:.2} 3 {x:.2} 10")
    };
    html! {
        <div class="twigs" data-at={at(Side::State, &all)}>
            <code>{ ROOT }</code>
            <svg viewBox={format!("0 0 {width:.2} 10")} preserveAspectRatio="none" aria-hidden="true">
                <path d={occupied(tree, paths).into_iter().map(line).collect::<String>()} />
            </svg>
        </div>
    }
}

fn nodes(canvas: &Canvas<'_>, tree: &TreeSample, paths: &[&str], is_memory: bool) -> Html {
    let is_loaded = is_memory && canvas.is_at(Stage::Load);
    let draw = |node: &NodeSample| {
        let (at, width) = canvas.span(Side::State, column(paths, node), column(paths, node));
        let is_applied = is_memory
            && node
                .write
                .is_some_and(|write| canvas.picture.view.transfer == Some(Transfer::Apply(write)));
        let color = canvas.write(node.write).map_or("run", |write| hue(write.color));
        let detail = Detail {
            key: Some((node.position, node.label.key().map(str::to_owned))),
            ..whole(Panel::Keys)
        };
        html! {
            <p key={node.label.to_string()} class={classes!("tile", color, (is_applied || is_loaded).then_some("arrives"))} data-at={at}
                title={node.label.to_string()} onclick={canvas.opening(detail)}>
                <i>{ position(Unit::Nodes, node.zxid, width) }</i>{ code(&node.label) }
            </p>
        }
    };
    let last = paths.len() as u64;
    let others =
        Tile { first: last, last, count: tree.others, write: None, state: TileState::Plain };
    let row = Row {
        side: Side::State,
        unit: Unit::Nodes,
        is_flat: false,
        arrives: &|_| is_loaded,
        detail: &|_| whole(Panel::Keys),
    };
    html! { <>{ for tree.nodes.iter().map(draw) }{ canvas.tiles(&row, (tree.others > 0).then_some(others).as_slice()) }</> }
}
