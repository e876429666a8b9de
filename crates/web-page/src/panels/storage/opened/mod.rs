//! One box of the storage picture, opened in place. It keeps its buttons, and leads on to one record or page.

mod database;
mod log;
mod piece;

use sim_view::{PagePick, StateView, Task};
use yew::prelude::*;

use crate::actions::{use_actions, use_engine};
use crate::model::inspected::{Detail, Inspected, Panel};
use crate::model::storage::Room;
use crate::panels::size::use_size;
use crate::panels::text::{ToHtml as _, button, within};
use crate::words::{disk, inside};

use super::canvas::{Canvas, Size};
use super::{Setting, buttons, files, trees};

/// The database file within a data directory.
const DATABASE: &str = "member/snap/db";

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) storage: super::Props,
    pub(crate) inspected: Inspected,
    /// The offsets of the bytes that the user has flipped in the selected record.
    pub(crate) flipped: Vec<u64>,
    /// The engine's lists for this box.
    pub(crate) children: Html,
}

#[component]
pub(crate) fn OpenedBox(props: &Props) -> Html {
    let (actions, engine, root) = (use_actions(), use_engine(), use_node_ref());
    let (size, panel) = (Size::of(Setting::Workbench, use_size(&root)), props.inspected.tab);
    let canvas =
        &Canvas { links: Some(&actions), ..Canvas::new(&props.storage, size, engine, &actions) };
    let (folder, lists) = (engine.facts.log_folder, props.children.clone());
    let (path, body) = match (panel, &canvas.view.state) {
        (Panel::Wal, _) => (Some(folder), log::draw(canvas, props, folder)),
        (Panel::Database, StateView::Revisions(state)) => {
            (Some(DATABASE), database::draw(canvas, state, &props.inspected))
        }
        (Panel::Database, StateView::Trees(state)) => {
            let room = Room { width: size.whole_width(), lines: 4, taken: 0.0 };
            let still = &Canvas { links: None, lit: None, ..*canvas };
            let newest = state.snapshot.as_ref().map(|tree| html! { <><p>{ disk::IN_SNAPSHOT.html() }</p>{ trees::nodes(still, tree, panel, room, &|_| false) }</> });
            (
                Some(folder),
                html! { <div class="snapshot-files">{ files::others(canvas, true) }{ newest }{ lists }{ files::settings(canvas, true) }</div> },
            )
        }
        (Panel::Raft, StateView::Trees(_)) => {
            (None, html! { <>{ above_transactions(canvas) }{ lists }</> })
        }
        _ => (None, html! { <>{ revision(canvas, &props.inspected) }{ lists }</> }),
    };
    html! {
        <div class={classes!("opened-box", size.class, if path.is_some() { "on-disk" } else { "in-memory" })} ref={root}>
            if path.is_some() || canvas.actions.is_some() {
                <div class="heading">
                    if let Some(path) = path { <code>{ path }</code>{ buttons::download(canvas) } } else { { super::legend(inside::MEMORY, None) } }
                    { buttons::of_box(canvas, panel, true) }
                </div>
            }
            { body }
        </div>
    }
}

/// Draws the transactions in memory. A story compares the logged transactions with the snapshots instead.
fn above_transactions(canvas: &Canvas<'_>) -> Option<Html> {
    if canvas.props.setting == Setting::Guided {
        return Some(
            html! { <>{ files::others(canvas, true) }{ files::settings(canvas, true) }</> },
        );
    }
    let room = Room { width: canvas.size.whole_width(), lines: 1, taken: 0.0 };
    Some(within(
        "div",
        "tiles",
        super::log::tiles(canvas, Panel::Raft, room, &canvas.view.log.as_ref()?.entries, &|_| {
            false
        }),
    ))
}

/// Draws what can be done with the selected revision.
fn revision(canvas: &Canvas<'_>, inspected: &Inspected) -> Option<Html> {
    let revision = match (inspected.tab, inspected.cut, inspected.page) {
        (Panel::Keys, Some(cut), _) => u64::try_from(cut).ok()?,
        (Panel::Keys | Panel::Database, _, Some(PagePick::Revision(revision))) => revision,
        _ => return None,
    };
    let (actions, node) = (canvas.actions?, canvas.props.node);
    let entry = canvas
        .props
        .writes
        .iter()
        .find(|write| write.revision == Some(revision))
        .and_then(|write| write.entry);
    let link = |word, detail| canvas.opening(detail).map(|onclick| button("link", word, onclick));
    Some(html! {
        <p class="revision-buttons">
            <b>{ inside::revision(revision) }</b>
            { button("", disk::READ_AT, actions.starting(Task::ReadRevision(node, revision))) }
            { button("", disk::COMPACT_TO, buttons::playing(actions, format!("on {node} compact {revision}"))) }
            { entry.and_then(|(index, _)| link(disk::SHOW_RECORD, Detail { entry: Some(index), ..Detail::of(Panel::Wal) })) }
            if inspected.tab == Panel::Keys { { link(disk::SHOW_ROW, super::database::detail(PagePick::Revision(revision))) } }
        </p>
    })
}
