//! The boxes of the log in memory: the Raft log, or ZooKeeper's recent writes and the buffer of its log file.

use sim_view::{MemoryLog, Place, Stage, Tile};
use web_protocol::quantity::count;
use yew::prelude::*;

use crate::model::inspected::{Detail, Panel};
use crate::model::strip::Width;
use crate::model::text_width::ems;
use crate::panels::text::{ToHtml as _, with_code};
use crate::words::{disk, inside as words};

use super::canvas::{Canvas, Heading, LARGE, nothing};
use super::cells::{Cell, INSET, caption_width};
use super::row::Row;
use super::sequence::Around;

/// Draws entries with a style. A click on one opens it in a panel.
pub(super) fn entries<T>(
    canvas: &Canvas<'_>,
    panel: Panel,
    (width, is_flat): (f64, bool),
    arrives: &dyn Fn(&Tile) -> bool,
    draw: impl FnOnce(&Row<'_>) -> T,
) -> T {
    // Only a Raft log has a box of its own.
    let panel = if canvas.is_raft() { panel } else { Panel::Wal };
    let detail = &|tile: &Tile| Detail { entry: Some(tile.last), ..Detail::of(panel) };
    draw(&Row { canvas, unit: canvas.log_unit(), width, is_flat, arrives, detail })
}

pub(super) fn memory(canvas: &Canvas<'_>) -> Html {
    let [(name, hint), _] = words::logs(canvas.consensus);
    let log = canvas.view.log.as_ref();
    let shrunk = log.and_then(|log| {
        let now = words::counted(canvas.log_unit(), log.gauge.size);
        Some(words::down_from(&now, &count(log.gauge.before?)))
    });
    let panel = canvas.is_raft().then_some(Panel::Raft);
    let heading = Heading { name, panel, hint: Some(hint), size: shrunk };
    let body = log.map_or_else(|| canvas.vacant(), |log| strip(canvas, log));
    canvas.frame(Place::Log, "memory-log", heading, body)
}

fn strip(canvas: &Canvas<'_>, log: &MemoryLog) -> Html {
    if log.sentinel.is_none() && log.entries.is_empty() {
        return nothing(words::EMPTY);
    }
    let before = log.sentinel.map(|index| sentinel(canvas, index));
    let markers = progress(log, &|at| disk::number(at, canvas.is_raft()));
    let markers = markers.into_iter().map(|(at, text)| (at, "progress", text)).collect();
    let around = Around { before, markers, ..Around::default() };
    let arrives = &|_: &Tile| canvas.is_at(Stage::Replay);
    entries(canvas, Panel::Raft, (canvas.size.left, false), arrives, |row| {
        row.draw(&log.entries, &around)
    })
}

fn sentinel(canvas: &Canvas<'_>, index: u64) -> Cell {
    let width =
        caption_width(words::SENTINEL.spoken()).max(ems(&index.to_string()) * LARGE + INSET);
    let contents = html! {
        <p class={classes!("tile", "sentinel", canvas.is_at(Stage::Load).then_some("arrives"))}>
            <i>{ words::SENTINEL.html() }</i>
            <code>{ index }</code>
        </p>
    };
    Cell { width: Width::fixed(width), contents }
}

/// Returns the last applied entry and the commit index in ascending order, each with its caption.
pub(super) fn progress(log: &MemoryLog, name: &dyn Fn(u64) -> String) -> Vec<(u64, String)> {
    if let Some(at) = log.committed.filter(|at| log.applied == Some(*at)) {
        return vec![(at, words::committed_and_applied(at))];
    }
    let applied = log.applied.map(|at| (at, words::applied(&name(at))));
    let committed = log.committed.map(|at| (at, words::committed(at)));
    let mut both: Vec<_> = applied.into_iter().chain(committed).collect();
    ordered::sort_by_key(&mut both, |(at, _)| *at);
    both
}

/// Draws the transactions that `append` has put into memory, and `commit` has not flushed.
pub(super) fn buffer(canvas: &Canvas<'_>) -> Html {
    let heading =
        Heading { name: words::BUFFER.0, panel: None, hint: Some(words::BUFFER.1), size: None };
    let body = match &canvas.view.log {
        None => canvas.vacant(),
        Some(log) if log.buffer.is_empty() => nothing(with_code(words::EMPTY_BUFFER.spoken())),
        Some(log) => {
            let draw = |row: &Row<'_>| row.draw(&log.buffer, &Around::default());
            entries(canvas, Panel::Raft, (canvas.size.left, false), &|_| false, draw)
        }
    };
    let is_idle = canvas.view.log.as_ref().is_none_or(|log| log.buffer.is_empty());
    canvas.frame(Place::Buffer, if is_idle { "buffer idle" } else { "buffer" }, heading, body)
}
