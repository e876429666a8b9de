//! One box of the storage picture, opened in place. It keeps its buttons, and leads on to one record or page.

mod database;
mod files;
mod key_index;
mod log;
mod magnified;
pub(crate) mod of_directory;
mod piece;
mod raft_log;
mod snapshot;
mod tree;

use std::rc::Rc;

use sim_view::{NodeView, PagePick, StateView, Task};
use yew::prelude::*;

use crate::actions::{Actions, use_actions, use_engine};
use crate::model::engine::inside::Memory;
use crate::model::inspected::{Detail, Inspected, Panel};
use crate::model::view_model::Depth;
use crate::panels::server::without_memory;
use crate::panels::size::use_size;
use crate::panels::source::use_minor_version;
use crate::panels::text::button;
use crate::words::{EngineText, disk, inside};

use super::buttons;
use super::canvas::{Canvas, Size};

/// The database file within a data directory.
const DATABASE: &str = "member/snap/db";
/// The folder of etcd's snapshot files.
const SNAPSHOTS: &str = "member/snap";

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) storage: super::Props,
    pub(crate) inspected: Inspected,
    pub(crate) node: Rc<NodeView>,
    pub(crate) depth: Depth,
}

#[component]
pub(crate) fn OpenedBox(props: &Props) -> Html {
    let (actions, engine, root) = (use_actions(), use_engine(), use_node_ref());
    let (size, panel) = (Size::of(use_size(&root)), props.inspected.tab);
    let canvas =
        &Canvas { links: Some(&actions), ..Canvas::new(&props.storage, size, engine, &actions) };
    let minor = use_minor_version();
    let folder = engine.facts.log_folder;
    let (path, body) = match (panel, &canvas.view.state) {
        (Panel::Wal, _) => (Some(folder), log::draw(canvas, &props.inspected, folder)),
        (Panel::Database, StateView::Revisions(state)) => {
            (Some(DATABASE), database::draw(canvas, state, &props.inspected))
        }
        (Panel::Database, StateView::Trees(_)) => {
            (Some(folder), snapshot::draw(canvas, props, minor))
        }
        (Panel::Snapshots, _) => (Some(SNAPSHOTS), snapshot::draw(canvas, props, minor)),
        _ => (None, memory(canvas, &actions, engine, props, minor)),
    };
    let has_boxes = panel == Panel::Raft || panel == Panel::Keys && canvas.is_raft();
    let class = classes!(
        "opened-box",
        has_boxes.then_some("has-boxes"),
        size.class,
        size.is_spacious().then_some("spacious"),
        if path.is_some() { "on-disk" } else { "in-memory" }
    );
    html! {
        <div {class} data-box={panel.id()} ref={root}>
            if path.is_some() || canvas.actions.is_some() {
                <div class="heading">
                    if let Some(path) = path {
                        <code>{ path }</code>
                        { buttons::download(canvas) }
                    } else {
                        { super::legend(inside::MEMORY, None) }
                    }
                    { buttons::of_opened(canvas, panel) }
                </div>
            }
            { body }
        </div>
    }
}

fn memory(
    canvas: &Canvas<'_>,
    actions: &Actions,
    engine: &EngineText,
    props: &Props,
    minor: u32,
) -> Html {
    let (inspected, writes) = (&props.inspected, &canvas.props.writes);
    match (props.depth.inside.memory(), inspected.tab, without_memory(engine, &props.node)) {
        // These two read the view of the overview, so they also have the stages of a startup.
        (Memory::Revisions { .. }, Panel::Raft, notice) => {
            raft_log::draw(canvas, actions, inspected, minor).or(notice).unwrap_or_default()
        }
        (Memory::Revisions { store }, ..) => {
            let StateView::Revisions(state) = &canvas.view.state else { return Html::default() };
            key_index::draw(canvas, actions, (state, store), inspected)
        }
        // The table lists the tree of the live server, which is ahead of a stage of its startup.
        _ if let (Some(_), StateView::Trees(state)) = (canvas.view.stage, &canvas.view.state) => {
            html! { <div class="inside">{ super::trees::draw(canvas, state) }</div> }
        }
        (.., Some(notice)) => notice,
        (Memory::Tree { tree, .. }, ..) => tree::draw(actions, tree, writes, inspected),
    }
}

/// Draws what can be done with the selected revision.
fn revision(canvas: &Canvas<'_>, inspected: &Inspected) -> Option<Html> {
    let (revision, sub) = match (inspected.tab, inspected.cut, inspected.page) {
        (Panel::Keys, Some(cut), _) => (u64::try_from(cut).ok()?, 0),
        (Panel::Keys | Panel::Database, _, Some(PagePick::Revision(main, sub))) => (main, sub),
        _ => return None,
    };
    let (actions, node) = (canvas.actions?, canvas.props.node);
    let entry = canvas
        .props
        .writes
        .iter()
        .find(|write| write.revision == Some(revision))
        .and_then(|write| write.entry);
    let StateView::Revisions(state) = &canvas.view.state else { return None };
    let saved = state.database.as_ref().map_or(0, |file| file.compactions.0);
    let compacted = state.opened_index.as_ref().map_or(saved, |it| it.compacted.cast_unsigned());
    let row = super::database::detail(PagePick::Revision(revision, sub));
    let link = |word, detail| canvas.opening(detail).map(|onclick| button("link", word, onclick));
    let record = entry.and_then(|(index, _)| {
        link(disk::SHOW_RECORD, Detail { entry: Some(index), ..Detail::of(Panel::Wal) })
    });
    Some(html! {
        <p class="revision-buttons">
            <b>{ inside::revision(revision) }</b>
            { button("", disk::READ_AT, actions.starting(Task::ReadRevision(node, revision))) }
            { button("", disk::COMPACT_TO, buttons::playing(actions, format!("on {node} compact {revision}"))) }
            { record }
            if inspected.tab == Panel::Keys {
                { link(disk::SHOW_ROW, row) }
            }
            if revision < compacted {
                <span class="explanation">{ disk::only_read_from(compacted) }</span>
            }
        </p>
    })
}
