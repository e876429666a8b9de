//! The box of the snapshot files: the newest of them, and what a restart does with each.

use sim_view::{DiskFile, FileRole, Mark, Place, StateView, StorageChange, short_name};
use yew::prelude::*;

use crate::model::inspected::{Detail, Panel};
use crate::model::sentence::Reference;
use crate::model::view_model::Part;
use crate::panels::text::{ToHtml as _, counted, slotted, within};
use crate::words::{disk, inside as words};

use super::canvas::{Canvas, Heading};
use super::{Setting, buttons, look, trees};

/// The width of a file in a row of etcd's files, in pixels.
const FILE_WIDTH: f64 = 150.0;

pub(super) fn draw(canvas: &Canvas<'_>) -> Html {
    let files = files(canvas);
    let room = if canvas.is_raft() {
        (1..4).take_while(|count| f64::from(*count) * FILE_WIDTH <= canvas.size.left).count()
    } else {
        2 + canvas.size.spare_lines / 2
    };
    let (shown, hidden) = files.split_at(room.max(1).min(files.len()));
    let heading = Heading {
        name: words::SNAPSHOTS,
        panel: Some(panel(canvas)),
        hint: None,
        size: (!hidden.is_empty()).then(|| disk::more_files(hidden)),
    };
    let body = html! {
        <>
            if !shown.is_empty() {
                <div class="snapshot-row">{ for shown.iter().map(|file| card(canvas, file)) }</div>
            }
            { due(canvas, files.is_empty()) }
        </>
    };
    canvas.frame(
        Place::Snapshots,
        if canvas.is_raft() { "snapshots" } else { "saved" },
        heading,
        body,
    )
}

/// Lists the files by importance: those that are newer than the one that a restart loads, that one, and then the rest.
pub(super) fn files<'a>(canvas: &Canvas<'a>) -> Vec<&'a DiskFile> {
    let position = |file: &DiskFile| match file.role {
        FileRole::Snapshot(index) => Some(index),
        FileRole::NextSnapshot => Some(u64::MAX),
        FileRole::Broken if file.name().contains("snap") => Some(0),
        FileRole::Broken
        | FileRole::Log
        | FileRole::NextLog
        | FileRole::Database
        | FileRole::NextDatabase
        | FileRole::Other => None,
    };
    let mut files: Vec<&DiskFile> =
        canvas.view.files.iter().filter(|file| position(file).is_some()).collect();
    ordered::sort_by_key(&mut files, |file| std::cmp::Reverse(position(file)));
    files
}

fn panel(canvas: &Canvas<'_>) -> Panel {
    if canvas.is_raft() { Panel::Snapshots } else { Panel::Database }
}

/// Selects a snapshot file, and perhaps one of its bytes.
pub(super) fn detail(canvas: &Canvas<'_>, position: u64, byte: Option<u64>) -> Detail {
    Detail { snapshot: Some((position, byte)), ..Detail::of(panel(canvas)) }
}

/// Returns a click handler that opens a snapshot file.
pub(super) fn opening(canvas: &Canvas<'_>, file: &DiskFile) -> Option<Callback<MouseEvent>> {
    canvas.opening(detail(canvas, file.snapshot().filter(|_| file.mark != Mark::Removed)?, None))
}

fn card(canvas: &Canvas<'_>, file: &DiskFile) -> Html {
    let loaded = canvas.view.wal.snapshot;
    let index = if let FileRole::Snapshot(index) = file.role { Some(index) } else { None };
    let is_loaded = index.is_some() && index == loaded && file.mark != Mark::Removed;
    let remark = match index {
        _ if file.mark == Mark::Removed => None,
        Some(index) if is_loaded => Some(contents(canvas, index)),
        Some(index) if Some(index) > loaded => Some(within("p", "note undecided", disk::SKIPPED)),
        _ => disk::role(file, canvas.is_raft()).map(|role| within("p", "file-size", role)),
    };
    let class =
        classes!("disk-file", "snapshot-file", look(file.mark), is_loaded.then_some("newest"));
    let onclick = opening(canvas, file);
    html! {
        <div
            key={&*file.path}
            {class}
            title={file.path.clone()}
            data-bytes={file.bytes.to_string()}
        >
            <@{if onclick.is_some() { "button" } else { "span" }} class="file-name" {onclick}>
                { short_name(file.name()) }
            </@>
            <span class="file-size">{ disk::file_state(file) }</span>
            { remark }
        </div>
    }
}

/// Draws what the snapshot that a restart loads has.
fn contents(canvas: &Canvas<'_>, index: u64) -> Html {
    let StateView::Trees(state) = &canvas.view.state else {
        let metadata =
            canvas.view.wal.snapshot_metadata.filter(|_| canvas.props.setting == Setting::Guided);
        return html! {
            <p class="note snap" data-name={Reference::Entry(index).id()}>
                { counted(&words::up_to_entry(), index) }
                if let Some((term, members)) = metadata {
                    <span class="metadata">{ disk::snapshot_metadata(term, members) }</span>
                }
            </p>
        };
    };
    // Changes are listed newest first. The first file after an installation has the leader's tree.
    let later =
        canvas.view.changes.iter().position(|change| *change == StorageChange::SnapshotInstalled);
    let is_received = later.is_some_and(|files| files <= 1);
    let tree = state.snapshot.as_ref().filter(|tree| !tree.nodes.is_empty());
    html! {
        <>
            if is_received {
                <p class="note marked">{ words::FROM_LEADER.html() }</p>
            }
            if let Some(tree) = tree {
                { trees::strip(canvas, tree, canvas.size.right - 16.0) }
            } else {
                <p class="file-size">{ words::ONLY_OWN_NODES.html() }</p>
            }
        </>
    }
}

/// Says when the next snapshot is due. A story's `focus limit` reveals that line.
fn due(canvas: &Canvas<'_>, is_first: bool) -> Html {
    let next = canvas.view.wal.next_snapshot;
    match next.filter(|_| canvas.actions.is_some()) {
        Some(index) => {
            let sentence =
                slotted(&words::next_snapshot_at(is_first), buttons::next_snapshot(canvas, index));
            html! { <div class="note next-snapshot">{ sentence }</div> }
        }
        None => html! {
            <>
                if is_first && canvas.props.part != Part::New {
                    <p class="note none">{ words::NO_SNAPSHOT.html() }</p>
                }
                if let Some(index) = next {
                    <p class="note limit">{ counted(&words::next_snapshot_at(false), index) }</p>
                }
            </>
        },
    }
}
