//! The right side of the picture for a tree: its nodes in memory and in the newest snapshot.

use sim_view::{Outcome, Stage, StorageChange, Tile, TileState, Transfer, TreeSample, Trees};
use web_protocol::quantity::count;
use yew::prelude::*;

use crate::model::inspected::{Detail, Panel};
use crate::model::storage::Room;
use crate::model::view_model::Part;
use crate::panels::text::ToHtml as _;
use crate::panels::tile::code;
use crate::words::disk;
use crate::words::inside::{self as words, Unit};

use super::canvas::{Canvas, vacant};
use super::row::Row;
use super::{Setting, buttons, files, gauge};

const ROOT: &str = "/";

/// Draws the box in memory and the box on disk.
pub(super) fn draw(canvas: &Canvas<'_>, state: &Trees) -> [Html; 2] {
    [memory(canvas, state), snapshot(canvas, state)]
}

fn memory(canvas: &Canvas<'_>, state: &Trees) -> Html {
    let Some(tree) = &state.memory else { return vacant("tree", words::DATA_TREE) };
    let arrives = |tile: &Tile| canvas.is_at(Stage::Load) || canvas.moves(tile, Transfer::Apply);
    let all = words::counted(Unit::Nodes, state.nodes.size);
    html! {
        <div class={classes!("place", "tree", canvas.has_changed(StorageChange::SnapshotInstalled).then_some("changed"))}>
            { canvas.heading(Panel::Keys, words::DATA_TREE, Some(words::KEYS_AND_VALUES), Html::default()) }
            <div class="twigs"><code>{ ROOT }</code>{ nodes(canvas, tree, Panel::Keys, canvas.size.room, &arrives) }</div>
            { overwritten(canvas, tree) }
            { gauge::draw(state.nodes, &words::down_from(all, state.nodes.before.map(count))) }
        </div>
    }
}

/// Strikes through the value that the newest write has replaced, beside a server that keeps it as a revision.
fn overwritten(canvas: &Canvas<'_>, tree: &TreeSample) -> Option<Html> {
    let newest = tree.nodes.last().filter(|_| canvas.props.setting == Setting::Paired)?;
    let old = canvas.props.writes.iter().rfind(|write| {
        write.label.key() == newest.label.key()
            && write.outcome == Some(Outcome::Acknowledged)
            && write.entry.is_some_and(|(zxid, _)| zxid < newest.zxid)
    })?;
    Some(
        html! { <p class="tile flat lost">{ code(&old.label) }<small>{ disk::OVERWRITTEN.html() }</small></p> },
    )
}

fn snapshot(canvas: &Canvas<'_>, state: &Trees) -> Html {
    if canvas.props.part == Part::New && state.files == 0 {
        return vacant("saved", words::TREE_SNAPSHOT);
    }
    // Changes are listed newest first. The first file after an installation has the leader's tree.
    let later =
        canvas.view.changes.iter().position(|change| *change == StorageChange::SnapshotInstalled);
    let is_received = later.is_some_and(|files| files <= 1);
    let is_saved = is_received || canvas.has_changed(StorageChange::SnapshotSaved);
    let remark = match state.snapshot {
        Some(_) if is_received => words::FROM_LEADER,
        Some(_) => words::WHOLE_TREE,
        None if state.files > 0 => words::NO_DATABASE,
        None => words::NO_SNAPSHOT,
    };
    html! {
        <div class={classes!("place", "saved", is_saved.then_some("changed"))}>
            { canvas.heading(Panel::Database, words::TREE_SNAPSHOT, None, buttons::of_box(canvas, Panel::Database, false)) }
            { files::others(canvas, false) }
            { state.snapshot.as_ref().map(|tree| nodes(canvas, tree, Panel::Database, canvas.size.room, &|_| false)) }
            <div class="notes"><p class={classes!("note", is_received.then_some("marked"))}>{ remark.html() }</p></div>
            { files::settings(canvas, false) }
        </div>
    }
}

/// Draws the znodes of a box. A click on one opens that box.
pub(super) fn nodes(
    canvas: &Canvas<'_>,
    tree: &TreeSample,
    panel: Panel,
    room: Room,
    arrives: &dyn Fn(&Tile) -> bool,
) -> Html {
    let others = Tile { count: tree.others, ..Tile::one(0, None, TileState::Plain) };
    let newest = tree
        .nodes
        .iter()
        .map(|node| Tile::one(node.zxid, Some(node.label.clone()), TileState::Plain));
    let tiles: Vec<Tile> = (tree.others > 0).then_some(others).into_iter().chain(newest).collect();
    let detail = &|tile: &Tile| {
        let node = tree.nodes.iter().find(|node| Some(&node.label) == tile.label.as_ref());
        let key = node.map(|node| (node.position, node.label.key().map(str::to_owned)));
        Detail { key: key.filter(|_| panel == Panel::Keys), ..Detail::of(panel) }
    };
    let row = Row { canvas, unit: Unit::Nodes, room, is_flat: false, arrives, detail };
    html! { <div class="tiles">{ row.draw(&tiles) }</div> }
}
