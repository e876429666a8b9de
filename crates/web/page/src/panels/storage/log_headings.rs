//! Names the log files above their entries in the overview. The oldest files share a heading if they have no room.

use sim_view::{DiskFile, LogFile, Mark, TileState, short_name};
use yew::prelude::*;

use crate::model::engine::files::segment;
use crate::model::strip::Width;
use crate::model::text_width::ems;
use crate::panels::text::within;
use crate::words::disk;

use super::canvas::{Canvas, SMALL};
use super::cells::{Cell, INSET, caption_width};
use super::look;
use super::sequence::Between;

/// Returns the headings of files, oldest first. Each has the `seq` of its last file, and the entry at which it ends.
/// At most `named_max` files before the current one have their own.
pub(super) fn of(
    canvas: &Canvas<'_>,
    files: &[&DiskFile],
    named_max: usize,
) -> Vec<(u64, u64, Between)> {
    let Some(current) = current(canvas, files) else { return Vec::new() };
    let (older, rest) = files.split_at(current);
    // A heading for one file is no narrower without its name.
    let hidden = Some(current.saturating_sub(named_max)).filter(|count| *count > 1).unwrap_or(0);
    let more = (hidden > 0).then(|| counted(canvas, &older[..hidden]));
    let cells: Vec<Cell> =
        more.into_iter().chain(older[hidden..].iter().map(|one| named(canvas, one, &[]))).collect();
    let ends = older[current - cells.len()..].iter().map(|last| {
        let seq = segment(&last.path).unwrap_or(0);
        let up_to = canvas.view.wal.files.iter().filter(|file| file.seq <= seq);
        (seq, up_to.filter_map(LogFile::last).next_back().unwrap_or(0))
    });
    let all = ends.zip(cells).chain([((u64::MAX, u64::MAX), named(canvas, rest[0], &rest[1..]))]);
    all.map(|((seq, after), cell)| (seq, after, Between::Heading(cell))).collect()
}

/// Returns the position of the file in which a restart stops. The entries behind damage are not sorted by file.
fn current(canvas: &Canvas<'_>, files: &[&DiskFile]) -> Option<usize> {
    let wal = &canvas.view.wal;
    let has_damage = |file: &&LogFile| {
        file.slices
            .iter()
            .any(|record| matches!(record.state, TileState::Torn | TileState::Corrupt))
    };
    let damaged = wal.damaged.as_ref().and(wal.files.iter().rfind(has_damage).or(wal.files.last()));
    files.iter().rposition(|file| damaged.is_none_or(|damaged| damaged.name == file.name()))
}

fn log_of<'a>(canvas: &Canvas<'a>, file: &DiskFile) -> Option<&'a LogFile> {
    canvas.view.wal.files.iter().find(|log| log.name == file.name())
}

/// Draws a log file with what it says about its contents.
pub(super) fn file(
    canvas: &Canvas<'_>,
    class: &'static str,
    file: &DiskFile,
    facts: String,
) -> Html {
    let log = log_of(canvas, file);
    let is_deletable = log.is_some_and(|log| log.is_deletable);
    html! {
        <div
            class={classes!("disk-file", class, look(file.mark), is_deletable.then_some("deletable"))}
            title={file.path.clone()}
            data-bytes={file.bytes.to_string()}
            data-records={log.map(|log| log.records.to_string())}
        >
            <span class="file-name">{ short_name(file.name()) }</span>
            <span class="file-size">{ facts }</span>
        </div>
    }
}

/// Makes the heading of a file, which also counts the `later` files.
fn named(canvas: &Canvas<'_>, one: &DiskFile, later: &[&DiskFile]) -> Cell {
    let log = log_of(canvas, one).filter(|_| one.is_name_synced && one.mark != Mark::Damaged);
    let facts = match log.map(|log| (log.is_deletable, &log.entries[..])) {
        Some((true, _)) => disk::DELETABLE.to_string(),
        Some((false, &[range])) => disk::range(range, canvas.is_raft()),
        _ => disk::file_state(one),
    };
    let least = caption_width(&facts).max(ems(&short_name(one.name())) * SMALL + INSET);
    let more = (!later.is_empty()).then(|| within("p", "more", disk::more_files(later)));
    Cell {
        width: Width::fixed(least),
        contents: html! { <>{ file(canvas, "log-file", one, facts) }{ more }</> },
    }
}

/// Makes the heading that stands for several files.
fn counted(canvas: &Canvas<'_>, files: &[&DiskFile]) -> Cell {
    let [existing, deleted] = disk::hidden_files(files);
    // The deletable files are the oldest.
    let own = files.iter().filter(|file| file.mark != Mark::Removed).count();
    let deletable = canvas.view.wal.files.iter().take(own).filter(|log| log.is_deletable).count();
    let deletable = (deletable > 0).then(|| disk::deletable(deletable));
    let widths = existing.iter().chain(&deleted).chain(&deletable).map(|text| caption_width(text));
    let width = Width::fixed(widths.fold(0.0, f64::max));
    let line = |class, text: Option<String>| text.map(|text| within("span", class, text));
    let contents = html! {
        <p class="more">
            { line("is-removed", deleted) }
            { line("", existing) }
            { line("deletable", deletable) }
        </p>
    };
    Cell { width, contents }
}
