//! The box of ZooKeeper's data tree: the znodes that changed last, each below its parent.

use sim_view::{
    Label, NodeSample, Outcome, Place, Stage, Tile, TileState, Transfer, TreeSample, Trees,
};
use web_protocol::quantity::count;
use yew::prelude::*;

use crate::model::inspected::{Detail, Panel};
use crate::model::storage::{Branch, lines, newest_znodes};
use crate::panels::text::ToHtml as _;
use crate::panels::tile::{code, name_of, short_key, short_value};
use crate::words::disk;
use crate::words::inside::{self as words, Unit};

use super::Setting;
use super::canvas::{Canvas, Heading};
use super::row::Row;
use super::sequence::Around;

/// The lines below the root on a laptop.
const LINES: usize = 5;

pub(super) fn draw(canvas: &Canvas<'_>, state: &Trees) -> Html {
    let heading = Heading::of(Panel::Keys, words::DATA_TREE.0, words::DATA_TREE.1);
    let Some(tree) = &state.memory else {
        return canvas.frame(Place::State, "tree", heading, canvas.vacant());
    };
    let room = if canvas.size.is_tight() { LINES - 2 } else { LINES + canvas.size.spare_lines };
    let branches = newest_znodes(tree, room);
    let all = words::counted(Unit::Nodes, state.nodes.size);
    let size = match state.nodes.before {
        Some(before) => Some(words::down_from(&all, &count(before))),
        None => ((lines(&branches) as u64) < state.nodes.size)
            .then(|| words::some_znodes(lines(&branches), state.nodes.size)),
    };
    let body = html! {
        <>
            <div class="znodes">
                <p class="znode">
                    <code>{ "/" }</code>
                </p>
                { list(canvas, &branches) }
            </div>
            { overwritten(canvas, tree) }
        </>
    };
    canvas.frame(Place::State, "tree", Heading { size, ..heading }, body)
}

fn list(canvas: &Canvas<'_>, branches: &[Branch<'_>]) -> Html {
    let item = |branch: &Branch<'_>| {
        html! { <li>{ line(canvas, branch) }{ list(canvas, &branch.children) }</li> }
    };
    html! {
        if !branches.is_empty() {
            <ul>{ for branches.iter().map(item) }</ul>
        }
    }
}

fn line(canvas: &Canvas<'_>, Branch { node, name, .. }: &Branch<'_>) -> Html {
    let NodeSample { label, zxid, position, .. } = node;
    let value = if let Label::Put { value, .. } = label { value.as_str() } else { "" };
    let (write, lit) = canvas.write_id(Unit::Nodes, *zxid, Some(label));
    let arrives = canvas.is_at(Stage::Load) || canvas.view.transfer == Some(Transfer::Apply(*zxid));
    let class = classes!("tile", "flat", canvas.hue(label), lit, arrives.then_some("arrives"));
    let key = Some((*position, label.key().map(str::to_owned)));
    let onclick = canvas.opening(Detail { key, ..Detail::of(Panel::Keys) });
    html! {
        <@{canvas.tag()} class="znode" title={label.to_string()} data-write={write} {onclick}>
            <code>{ short_key(name) }</code>
            if node.is_ephemeral {
                <small class="owner">{ words::EPHEMERAL.html() }</small>
            }
            if !value.is_empty() {
                <span key={*zxid} {class} data-name={name_of(label)}>
                    <code>{ short_value(value) }</code>
                </span>
            }
            <i>{ words::zxid(*zxid) }</i>
        </@>
    }
}

/// Strikes through the value that the newest write has replaced, beside a server that keeps it as a revision.
fn overwritten(canvas: &Canvas<'_>, tree: &TreeSample) -> Option<Html> {
    let newest = tree.newest().filter(|_| canvas.props.setting == Setting::Paired)?;
    let old = canvas.props.writes.iter().rfind(|write| {
        write.label.key() == newest.label.key()
            && write.outcome == Some(Outcome::Acknowledged)
            && write.entry.is_some_and(|(zxid, _)| zxid < newest.zxid)
    })?;
    Some(html! {
        <p class="tile flat lost">
            { code(&old.label) }
            <small>{ disk::OVERWRITTEN.html() }</small>
        </p>
    })
}

/// Draws the znodes of a snapshot as a strip, oldest first. A click on one opens the snapshots.
pub(super) fn strip(canvas: &Canvas<'_>, tree: &TreeSample, width: f64) -> Html {
    let tile = |node: &NodeSample| Tile::one(node.zxid, Some(node.label.clone()), TileState::Plain);
    let mut tiles: Vec<Tile> = tree.nodes.iter().map(tile).collect();
    ordered::sort_by_key(&mut tiles, |tile| tile.last);
    if tree.others > 0 {
        tiles.insert(0, Tile { count: tree.others, ..Tile::one(0, None, TileState::Plain) });
    }
    let detail = &|_: &Tile| Detail::of(Panel::Database);
    Row { canvas, unit: Unit::Nodes, width, is_flat: false, arrives: &|_| false, detail }
        .draw(&tiles, &Around::default())
}
