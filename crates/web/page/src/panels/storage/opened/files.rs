//! Draws the files of an opened box by name and size. A log file is a bar, to scale, and a record is a slice of it.

use std::fmt::Write as _;

use phrase::Text;
use sim_view::{DiskFile, FileRole, LogFile, Mark, RecordSlice, Stage, StorageView, short_name};
use web_protocol::quantity::size;
use yew::prelude::*;

use crate::model::log_bar::{WIDTH, position, widened};
use crate::panels::size::pointed_part;
use crate::panels::storage::canvas::Canvas;
use crate::panels::storage::{look, record_at, row, snapshots, wal};
use crate::words::disk as words;

/// In a longer file that is nearly empty, the records would share a pixel.
const TO_SCALE_BYTES: u64 = 128 << 10;
/// The most bars.
const BARS_MAX: usize = 24;
/// With more bars, each takes one line.
const ROOMY_MAX: usize = 3;
/// The most files without a bar.
const OTHERS_MAX: usize = 100;

/// Returns the bytes that the longest bar spans.
pub(super) fn scale(view: &StorageView) -> u64 {
    // The copy of a segment with a torn record keeps the scale, so that the cut shortens the bar.
    let files =
        view.files.iter().filter(|file| matches!(file.role, FileRole::Log | FileRole::Broken));
    let used = view.wal.files.iter().map(|file| file.used_bytes).max().unwrap_or(0);
    match files.map(|file| file.bytes).max().unwrap_or(0).max(used) {
        longest @ ..=TO_SCALE_BYTES => longest.max(1),
        // A scale that changes rarely lets the bar be seen to fill.
        longest => (used * 5 / 4).next_power_of_two().max(4_096).min(longest),
    }
}

/// Draws the log files. If there are too many, the oldest are only counted.
pub(super) fn logs(canvas: &Canvas<'_>) -> Html {
    let files = wal::log_files(canvas);
    let hidden = if files.len() > BARS_MAX { files.len() + 1 - BARS_MAX } else { 0 };
    let is_dense = files.len() > ROOMY_MAX;
    let has_full_names = !is_dense && !canvas.size.is_tight();
    html! {
        <div class={classes!("log-files", is_dense.then_some("dense"))}>
            if hidden > 0 {
                <p class="more">{ words::more_files(&files[..hidden]) }</p>
            }
            <>
                { for files[hidden..].iter().map(|file| log_file(canvas, file, has_full_names, is_dense)) }
            </>
        </div>
    }
}

fn log_file(canvas: &Canvas<'_>, file: &DiskFile, has_full_name: bool, is_dense: bool) -> Html {
    let log = canvas.view.wal.files.iter().find(|log| log.name == file.name());
    let facts = match log {
        _ if matches!(file.mark, Mark::Removed | Mark::Damaged) || !file.is_name_synced => {
            words::file_state(file)
        }
        Some(log) if log.is_deletable && !has_full_name => {
            format!("{} · {}", words::DELETABLE, size(log.bytes))
        }
        _ if is_dense => size(file.bytes),
        Some(log) if !has_full_name && replayed_from(canvas.view, log).is_none() => {
            format!("{} · {}", words::COVERED, size(log.bytes))
        }
        Some(log) => {
            let has_room = has_full_name || log.used_bytes == log.bytes;
            let entries = words::runs(&log.entries, canvas.is_raft()).filter(|_| has_room);
            let deletable = log.is_deletable.then(|| words::DELETABLE.to_string());
            let facts = entries.into_iter().chain(deletable).map(|fact| fact + " · ");
            facts.collect::<String>() + &words::filled(log.used_bytes, log.bytes)
        }
        None => format!("{} · {}", words::NOT_READ, size(file.bytes)),
    };
    let name = if has_full_name { file.name().to_owned() } else { short_name(file.name()) };
    html! {
        <div
            key={&*file.path}
            class={classes!("disk-file", look(file.mark))}
            title={file.path.clone()}
            data-bytes={file.bytes.to_string()}
            data-records={log.map(|log| log.records.to_string())}
        >
            <@{canvas.tag()}
                class="file-name"
                onclick={log.and_then(|log| canvas.opening(record_at(log.seq, 0)))}
            >
                { name }
            </@>
            <span class="file-size">{ facts }</span>
            <div class="file-bar">{ log.map(|log| bar(canvas, log)) }</div>
        </div>
    }
}

/// Returns the offset of a file's records after the newest snapshot, unless it has only earlier entries.
fn replayed_from(view: &StorageView, file: &LogFile) -> Option<u64> {
    let is_covered = file.last().is_some_and(|last| Some(last) <= view.wal.snapshot);
    file.replay_from.or((!is_covered).then_some(0))
}

fn bar(canvas: &Canvas<'_>, file: &LogFile) -> Html {
    let (scale, seq) = (scale(canvas.view), file.seq);
    let (span, places) = (file.bytes.min(scale), widened(file, scale));
    let x = |offset: u64| position(file, &places, scale, offset);
    let (mut lines, mut last) = (String::new(), 0);
    for start in file.starts.iter().map(|start| x(*start)) {
        if start >= last + 10 {
            last = start;
            _ = write!(lines, "M{start} 0V10");
        }
    }
    let onclick = canvas.opener().map(|open| {
        move |event: MouseEvent| {
            // A slice has its own handler, and is drawn wider than its record.
            let is_slice = event
                .target_dyn_into::<web_sys::Element>()
                .is_some_and(|under| under.has_attribute("data-offset"));
            if let Some(offset) = pointed_part(&event, "svg", span).filter(|_| !is_slice) {
                open.emit(record_at(seq, offset));
            }
        }
    });
    let (width, synced) = (x(span).max(1), x(file.synced_bytes));
    let opened = canvas.view.wal.opened.as_ref().filter(|opened| opened.row.segment == seq);
    html! {
        <svg
            width={format!("{}.{}%", width / 10, width % 10)}
            viewBox={format!("0 0 {width} 10")}
            preserveAspectRatio="none"
            aria-hidden="true"
            {onclick}
        >
            <rect class="records" width={synced.to_string()} height="10" />
            if file.synced_bytes < file.used_bytes {
                <rect
                    class="unsynced"
                    x={synced.to_string()}
                    width={(x(file.used_bytes) - synced).max(6).to_string()}
                    height="10"
                />
            }
            if let Some(from) = replayed_from(canvas.view, file).filter(|_| canvas.is_at(Stage::Replay)) {
                <rect
                    class="replayed"
                    x={x(from).to_string()}
                    width={x(file.used_bytes).saturating_sub(x(from)).to_string()}
                    height="10"
                />
            }
            <path class="starts" d={lines} />
            if span < file.bytes {
                <path class="shortened" d="M930 11l15-12m-3 12l15-12" />
            }
            <g>
                { slices(canvas, file, &places) }
            </g>
            if let Some(offset) = file.replay_from {
                <path class="replay" d={format!("M{} 10V3l-7-3h14l-7 3", x(offset))} />
            }
            if let Some(opened) = opened {
                <rect
                    class="window"
                    x={x(opened.row.piece.offset).saturating_sub(8).to_string()}
                    y="0"
                    width={(opened.row.piece.length * WIDTH / scale + 24).to_string()}
                    height="11.5"
                />
            }
        </svg>
    }
}

fn slices(canvas: &Canvas<'_>, file: &LogFile, places: &[(u64, u64)]) -> Html {
    let slice = |(record, (x, width)): (&RecordSlice, &(u64, u64))| {
        let (write, lit) =
            canvas.write_id(canvas.log_unit(), record.index.unwrap_or(0), record.label.as_ref());
        let class = classes!(
            "slice",
            record.label.as_ref().map(|label| canvas.hue(label)),
            row::state(record.state),
            lit
        );
        html! {
            <rect
                key={record.offset}
                {class}
                x={x.to_string()}
                width={width.to_string()}
                height="10"
                data-write={write}
                data-offset={record.offset.to_string()}
                onclick={canvas.opening(record_at(file.seq, record.offset))}
            />
        }
    };
    file.slices.iter().zip(places).map(slice).collect()
}

/// Draws the files that have no bar, except for ZooKeeper's [`settings`].
pub(super) fn others(canvas: &Canvas<'_>) -> Html {
    // The other databases are in the box of the database.
    let is_here = |file: &&DiskFile| {
        !matches!(file.role, FileRole::Log | FileRole::Database | FileRole::NextDatabase)
            && (canvas.is_raft() || file.role != FileRole::Other)
    };
    listed(canvas, None, canvas.view.files.iter().filter(is_here).collect())
}

/// Draws the snapshot files.
pub(super) fn snapshots(canvas: &Canvas<'_>) -> Html {
    listed(canvas, None, snapshots::files(canvas))
}

/// Draws ZooKeeper's files that are neither logs nor snapshots.
pub(super) fn settings(canvas: &Canvas<'_>) -> Option<Html> {
    let files: Vec<_> =
        canvas.view.files.iter().rev().filter(|file| file.role == FileRole::Other).collect();
    (!files.is_empty()).then(|| listed(canvas, Some(words::OTHER_FILES), files))
}

/// Lists files after a title. If there are too many, the least important are only counted.
fn listed(canvas: &Canvas<'_>, title: Option<Text>, mut files: Vec<&DiskFile>) -> Html {
    ordered::sort_by_key(&mut files, |file| match file.role {
        FileRole::Snapshot(index) => (1, index),
        FileRole::Broken | FileRole::NextDatabase | FileRole::NextSnapshot => (2, 0),
        FileRole::Log | FileRole::Database | FileRole::NextLog | FileRole::Other => (0, 0),
    });
    let hidden = files.len().saturating_sub(OTHERS_MAX);
    let one = |file: &&DiskFile| {
        let is_newest = canvas.view.wal.snapshot.map(FileRole::Snapshot) == Some(file.role);
        let (is_removed, opened) =
            (file.mark == Mark::Removed, canvas.view.opened_snapshot.as_ref());
        let is_loaded = is_newest && canvas.is_at(Stage::Load);
        let class = classes!(
            "disk-file",
            look(file.mark),
            is_newest.then_some("newest"),
            is_loaded.then_some("loaded")
        );
        let onclick = snapshots::opening(canvas, file);
        html! {
            <p
                key={&*file.path}
                {class}
                title={file.path.clone()}
                data-bytes={file.bytes.to_string()}
            >
                <@{if onclick.is_some() { "button" } else { "span" }}
                    class="file-name"
                    {onclick}
                    aria-pressed={opened.filter(|_| !is_removed).map(|it| (it.path == file.path).to_string())}
                >
                    if file.path.starts_with("member/snap/") && opened.is_none() {
                        { "../snap/" }
                    }
                    { short_name(file.name()) }
                </@>
                <span class="file-size">{ words::file_state(file) }</span>
                if let Some(role) = words::role(file, canvas.is_raft()).filter(|_| !is_removed) {
                    <span class="file-size">{ "· " }{ role }</span>
                }
            </p>
        }
    };
    html! {
        <div class="other-files">
            if let Some(title) = title {
                <p class="file-size">{ title.spoken() }</p>
            }
            if hidden > 0 {
                <p class="more">{ words::more_files(&files[..hidden]) }</p>
            }
            <>{ for files[hidden..].iter().map(one) }</>
        </div>
    }
}
