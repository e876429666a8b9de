//! The arrow of the picture: the newest write's last move, or what a stage of the startup reads. It has one verb.

use sim_view::{Stage, StateView, StorageView, Transfer};
use yew::prelude::*;

use crate::panels::text::ToHtml as _;
use crate::words::inside as words;

/// Where an arrow runs.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Lane {
    /// Between the log in memory and its files.
    Log,
    /// From the log to the state.
    Across,
    /// Between the state in memory and its files.
    State,
}

/// Draws the arrow, if it is in this lane.
pub(super) fn draw(view: &StorageView, lane: Lane) -> Option<Html> {
    let (own, direction, verb) = match view.stage {
        Some(stage) => (of_stage(view, stage)?, "up", words::stage(stage)),
        None => (of_transfer(view.transfer?), "down", words::transfer(view.transfer?)),
    };
    let class = classes!("flow", if lane == Lane::Across { "across" } else { direction });
    (own == lane).then(|| html! { <p {class}><span class="verb">{ verb.html() }</span><i /></p> })
}

fn of_transfer(transfer: Transfer) -> Lane {
    match transfer {
        Transfer::Append(_) | Transfer::Fsync(_) => Lane::Log,
        Transfer::Apply(_) => Lane::Across,
        Transfer::Commit(_) | Transfer::Defragment | Transfer::Install => Lane::State,
    }
}

/// Returns `None` if the stage has nothing to read.
fn of_stage(view: &StorageView, stage: Stage) -> Option<Lane> {
    match (stage, &view.state) {
        (Stage::Load, StateView::Revisions(_)) => view.wal.snapshot.map(|_| Lane::Log),
        (Stage::Load, StateView::Trees(_)) => view.wal.snapshot.map(|_| Lane::State),
        (Stage::Replay, _) => {
            (Some(view.wal.synced.last()?.last) > view.wal.snapshot).then_some(Lane::Log)
        }
        (Stage::Rebuild, StateView::Revisions(store)) => {
            store.database.as_ref()?.rows.first().map(|_| Lane::State)
        }
        (Stage::Apply, StateView::Revisions(store)) => {
            store.batch.as_ref()?.first().map(|_| Lane::Across)
        }
        (Stage::Rebuild | Stage::Apply, StateView::Trees(_)) => None,
    }
}
