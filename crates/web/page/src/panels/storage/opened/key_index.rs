//! The opened key index: the [`lifelines`] of a few keys, the queue of compactions, and the rows in the database.

use sim_view::{
    CompactionPhase, CompactionView, KeyIndexView, Revisions, StorageChange, StoreView, TileState,
};
use yew::prelude::*;

use crate::actions::Actions;
use crate::model::inspected::{Detail, Inspected, Panel};
use crate::model::lifelines::Axis;
use crate::model::page::PageEvent;
use crate::panels::keys::lifelines::{self, Controls};
use crate::panels::keys::{how_many, rows};
use crate::panels::scroll::Scroll;
use crate::panels::server::explained;
use crate::panels::storage::canvas::{Canvas, nothing};
use crate::panels::storage::sequence::Around;
use crate::panels::storage::{Setting, database, legend, revisions};
use crate::panels::text::{ToHtml as _, with_code};
use crate::words::{self, inside, key_index as text};

/// The width beside the columns in pixels, in a wide picture and in any other.
const MARGINS: [f64; 2] = [166.0, 116.0];

pub(super) fn draw(
    canvas: &Canvas<'_>,
    actions: &Actions,
    (state, store): (&Revisions, &StoreView),
    inspected: &Inspected,
) -> Html {
    let index = state.opened_index.as_deref();
    let width = canvas.size.width - MARGINS[usize::from(canvas.size.class != "wide")];
    // The least width of a column in pixels. A story has a larger font.
    let least = match canvas.props.setting {
        _ if canvas.size.is_tight() => 54.0,
        Setting::Guided => 90.0,
        Setting::Workbench | Setting::CrashTest | Setting::Paired => 62.0,
    };
    let room = (1..=12).take_while(|count| f64::from(*count) * least <= width).count();
    // The columns of deleted rows stay for a moment, so that the others are seen to keep their places.
    let vacated = match index {
        Some(index) if canvas.has_changed(StorageChange::KeysCompacted) => &index.vacated[..],
        _ => &[],
    };
    let axis = Axis::of(index.map_or(&[], |index| &index.rows), vacated, room);
    let controls = Controls {
        selected: inspected.page,
        select: actions.dispatching(PageEvent::OpenDetail),
        cut: actions.dispatching(PageEvent::Cut),
        until: actions.dispatching(PageEvent::Until),
    };
    let is_at_rest = inspected.until.or(inspected.cut).is_none();
    let picture = match index {
        None if state.index.is_none() => canvas.vacant(),
        // The worker sends the keys only after this box has asked for them.
        None => Html::default(),
        Some(index) if index.rows.is_empty() => nothing(words::NO_KEYS),
        Some(index) => lifelines::draw(index, &axis, &controls, &canvas.props.palette),
    };
    html! {
        <>
            <div class="key-index">
                <div class="place raised tree-index">
                    <div class="heading">
                        <h3>
                            <code>{ text::NAME }</code>
                        </h3>
                        <span class="purpose">{ text::PURPOSE.html() }</span>
                        if let Some(index) = index {
                            <span class="cutting">
                                { pages(actions, index) }
                                { lifelines::paging(&axis, is_at_rest, &controls) }
                            </span>
                        }
                    </div>
                    { picture }
                    <>
                        { super::revision(canvas, inspected) }
                        { index.and_then(lifelines::preview) }
                    </>
                </div>
                // A preview has its explanation in place of the queue. The fragments keep the number of children
                // constant, so that Yew keeps the input during a drag.
                <>
                    { index.filter(|it| it.at == it.compacted).map(|index| queue(index.compaction.as_ref())) }
                </>
            </div>
            { on_disk(canvas, state, width) }
            if let Some(index) = index {
                <div class="picture-acts">
                    { explained(&words::explain_keys(index.compacted, index.revision)) }
                    if canvas.view.stage.is_none() {
                        { all_keys(actions, store, inspected) }
                    }
                </div>
            }
        </>
    }
}

/// Draws the buttons that lead to other keys, if there are any.
fn pages(actions: &Actions, index: &KeyIndexView) -> Html {
    let keys = |word: phrase::Text, sign, position: Option<u64>| {
        let key = position.map(|position| (position, None));
        let onclick = actions.dispatching(move |_| {
            PageEvent::OpenDetail(Detail { key: key.clone(), ..Detail::of(Panel::Keys) })
        });
        html! {
            <button
                class="plain"
                disabled={position.is_none()}
                title={word.spoken()}
                aria-label={word.spoken()}
                {onclick}
            >
                { sign }
            </button>
        }
    };
    let next = Some(index.first + KeyIndexView::KEYS).filter(|next| *next < index.keys);
    html! {
        if index.keys > KeyIndexView::KEYS {
            <span>{ text::page(index) }</span>
            { keys(text::PREVIOUS_KEYS, "▲", index.first.checked_sub(1)) }
            { keys(text::NEXT_KEYS, "▼", next) }
        }
    }
}

fn queue(job: Option<&CompactionView>) -> Html {
    let current = job.map_or(0, |job| match job.stage {
        CompactionPhase::Queued => 0,
        CompactionPhase::Index => 1,
        CompactionPhase::Backend(_) | CompactionPhase::Commit => 2,
        CompactionPhase::Finished => 3,
    });
    let part = |(at, (name, state)): (usize, (String, String))| {
        let is_done = at > 0 && at < current;
        html! {
            <li aria-current={(at == current).then_some("step")}>
                <b>
                    { name }
                    if is_done {
                        { " ✓" }
                    }
                </b>
                <span>{ state }</span>
            </li>
        }
    };
    html! {
        <div class="place jobs">
            <p class="band-name">
                <b>{ text::QUEUE.html() }</b>
                <span>{ job.map(text::waiting) }</span>
            </p>
            if let Some(job) = job {
                <ol>{ for text::passes(job).into_iter().enumerate().map(part) }</ol>
            } else {
                <p class="explanation">{ text::NO_JOB.html() }</p>
            }
        </div>
    }
}

/// Draws the rows in the file, and the batch that follows them.
fn on_disk(canvas: &Canvas<'_>, state: &Revisions, width: f64) -> Html {
    let file = state.database.as_ref();
    let saved = file.map(|file| &file.rows).filter(|rows| !rows.is_empty());
    let has_compacted = saved.into_iter().flatten().any(|row| row.state == TileState::Compacted);
    let batch = state.batch.as_ref().filter(|tiles| !tiles.is_empty());
    let unsynced = database::rows(canvas, (width / 3.0, true), |row| row.loose(&state.unsynced));
    html! {
        <div class="stored-rows">
            if let Some(tiles) = batch {
                <div class="batch">{ revisions::batch(canvas, state, tiles) }</div>
            }
            if !state.unsynced.is_empty() {
                <div class="batch">
                    <b>{ inside::NOT_SYNCED[0].html() }</b>
                    { unsynced }
                </div>
            }
            <div class="disk">
                { legend([inside::DISK[0], inside::DATABASE.0], None) }
                <div>
                    if let Some(tiles) = saved {
                        { database::rows(canvas, (width, false), |row| row.draw(tiles, &Around::default())) }
                    } else {
                        { nothing(inside::NO_ROWS) }
                    }
                    if let Some(numbers) = file.and_then(|file| text::saved(file.compactions)) {
                        <p class="explanation">
                            if has_compacted {
                                { text::STILL_STORED.html() }
                                { " " }
                            }
                            { with_code(&numbers) }
                        </p>
                    }
                </div>
            </div>
        </div>
    }
}

fn all_keys(actions: &Actions, store: &StoreView, inspected: &Inspected) -> Html {
    let toggle = actions.dispatching(PageEvent::ToggleKey);
    html! {
        <details class="explain all-keys">
            <summary>{ text::ALL_KEYS.html() }</summary>
            <p>{ how_many(store) }</p>
            <Scroll
                class="keys-list"
                label={words::KEYS}
                total={store.total}
                first={store.first}
                rows={store.keys.len()}
                ask={actions.dispatching(PageEvent::Scroll)}
            >
                { rows(&store.keys, &inspected.open_keys, &toggle) }
            </Scroll>
        </details>
    }
}
