//! The arrows of the picture: the newest write's last move, or what a stage of the startup reads. Each has one verb.

use phrase::Text;
use sim_view::{Stage, StateView, Tile, Transfer};
use yew::prelude::*;

use crate::model::storage::{Picture, paths};
use crate::panels::text::ToHtml as _;
use crate::words::inside as words;

use super::parts::{Canvas, Side};
use super::trees::occupied;

/// The first and last position of an arrow's tile.
type Positions = (u64, u64);

pub(super) fn draw(canvas: &Canvas<'_>) -> Html {
    let view = &canvas.picture.view;
    match (view.stage, view.transfer) {
        (Some(stage), _) => startup(canvas, stage),
        (None, Some(transfer)) => moved(canvas, transfer).unwrap_or_default(),
        (None, None) => Html::default(),
    }
}

fn positions(tiles: &[Tile]) -> Vec<Positions> {
    tiles.iter().map(|tile| (tile.first, tile.last)).collect()
}

fn moved(canvas: &Canvas<'_>, transfer: Transfer) -> Option<Html> {
    let (verb, state) = (words::transfer(transfer), &canvas.picture.view.state);
    let (Transfer::Append(request)
    | Transfer::Fsync(request)
    | Transfer::Apply(request)
    | Transfer::Commit(request)) = transfer
    else {
        return Some(html! { <p class="verb" data-at="right">{ verb.html() }</p> });
    };
    let write = canvas.write(Some(request))?;
    let index = write.entry?.0;
    let is_writing = matches!(state, StateView::Revisions(state) if !state.unsynced.is_empty());
    Some(match transfer {
        Transfer::Append(_) => vertical(canvas, Side::Log, "down halfway", &[(index, index)], verb),
        Transfer::Fsync(_) => vertical(canvas, Side::Log, "down", &[(index, index)], verb),
        Transfer::Apply(_) => across(canvas, verb),
        Transfer::Commit(_) | Transfer::Defragment => vertical(
            canvas,
            Side::State,
            if is_writing { "down halfway" } else { "down" },
            &[(write.revision?, write.revision?)],
            verb,
        ),
    })
}

fn startup(canvas: &Canvas<'_>, stage: Stage) -> Html {
    let (view, verb) = (&canvas.picture.view, words::stage(stage));
    let entries = view.log.as_ref().map_or(&[][..], |log| &log.entries);
    match (stage, &view.state) {
        (Stage::Load, StateView::Revisions(_)) if view.wal.snapshot.is_none() => Html::default(),
        (Stage::Load, StateView::Revisions(_)) => {
            html! { <><i class="flow around" /><p class="verb aside" data-at="left">{ verb.html() }</p></> }
        }
        (Stage::Load, StateView::Trees { memory, snapshot }) => {
            let columns = memory
                .iter()
                .flat_map(|tree| occupied(tree, &paths(Some(tree), snapshot.as_ref())));
            vertical(
                canvas,
                Side::State,
                "up",
                &columns.map(|at| (at, at)).collect::<Vec<_>>(),
                verb,
            )
        }
        (Stage::Replay, _) if entries.is_empty() => {
            let newer = view.wal.synced.last().filter(|tile| Some(tile.last) > view.wal.snapshot);
            newer
                .map(|tile| vertical(canvas, Side::Log, "up", &[(tile.last, tile.last)], verb))
                .unwrap_or_default()
        }
        (Stage::Replay, _) => vertical(canvas, Side::Log, "up", &positions(entries), verb),
        (Stage::Rebuild, StateView::Revisions(store)) => {
            let rows = store.database.as_ref().map_or(&[][..], |file| &file.rows);
            vertical(canvas, Side::State, "up far", &positions(rows), verb)
        }
        (Stage::Apply, StateView::Revisions(store))
            if store.batch.iter().flatten().next().is_some() =>
        {
            across(canvas, verb)
        }
        (Stage::Rebuild | Stage::Apply, _) => Html::default(),
    }
}

/// Draws an arrow between memory and disk for each tile, and the verb across them.
fn vertical(
    canvas: &Canvas<'_>,
    side: Side,
    class: &'static str,
    tiles: &[Positions],
    verb: Text,
) -> Html {
    let Some(((first, _), (_, last))) = tiles.first().zip(tiles.last()) else {
        return Html::default();
    };
    let arrow = |(first, last): &Positions| html! { <i class={classes!("flow", class)} data-at={canvas.span(side, *first, *last).0} /> };
    html! { <>{ for tiles.iter().map(arrow) }<p class={classes!("verb", class)} data-at={canvas.span(side, *first, *last).0}>{ verb.html() }</p></> }
}

/// Draws an arrow from the log to the state. It crosses no tile, so it may start and end at a neighbor of the write.
fn across(canvas: &Canvas<'_>, verb: Text) -> Html {
    let Picture { view, log, state, .. } = canvas.picture;
    let last = view.log.as_ref().and_then(|log| log.entries.last());
    let from = last.map_or(0, |tile| log.span(tile.first, tile.last).end);
    let first = match &view.state {
        StateView::Revisions(store) => store.batch.iter().flatten().next(),
        StateView::Trees { .. } => None,
    };
    let to = first.map_or(0, |tile| state.span(tile.first, tile.last).start);
    let is_short = log.ems(from..log.widths.len()) + state.ems(0..to) < 2.5;
    let at = format!("log {} / state {}", from + 1, to + 1);
    html! {
        <>
            <i class="flow across" data-at={at.clone()} />
            <p class={classes!("verb", "across", is_short.then_some("above"))} data-at={at}>{ verb.html() }</p>
        </>
    }
}
