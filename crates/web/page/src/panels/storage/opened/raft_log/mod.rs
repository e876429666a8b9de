//! The opened Raft log: `ents` before and after the last call that changed it, `unstable` beside it, and the arithmetic
//! of that call. Pointing at an index shows what `Term` and `Entries` return for it.

mod arrays;
mod entry;
mod lookup;
mod side;

use sim_view::{DroppedBy, RaftView, StorageMethod};
use yew::prelude::*;

use crate::actions::Actions;
use crate::model::card::Card;
use crate::model::inspected::Inspected;
use crate::model::page::PageEvent;
use crate::model::raft_columns::is_call_dull;
use crate::panels::server::acts::{doing, explained_with};
use crate::panels::storage::canvas::Canvas;
use crate::panels::text::{button, with_code};
use crate::words::{self, raft_log as text};

use entry::selected;
use lookup::Lookups;

/// The width of the boxes beside the array, with the margins, in pixels.
const SIDE_WIDTH: f64 = 270.0;

/// Returns `None` unless the server has its log in memory. `minor` is the second number of its release.
pub(super) fn draw(
    canvas: &Canvas<'_>,
    actions: &Actions,
    inspected: &Inspected,
    minor: u32,
) -> Option<Html> {
    let log = canvas.view.log.as_ref()?;
    // The worker sends the arrays only after this box has asked for them.
    let Some(raft) = log.raft.as_deref() else { return Some(Html::default()) };
    // Under a load, the second array would come and go many times a second.
    let is_dull = is_call_dull(raft) && !canvas.props.is_loaded && canvas.view.stage.is_none();
    let raft = &RaftView { change: raft.change.clone().filter(|_| !is_dull), ..raft.clone() };
    let is_wide = canvas.size.class == "wide";
    let width = canvas.size.width - if is_wide { SIDE_WIDTH } else { 40.0 };
    let picture = arrays::Arrays::new(canvas, actions, (log, raft), inspected.entry, width).draw();
    Some(html! {
        <>
            <div class="raft-log">
                <div class="place raised ents">
                    <div class="heading">
                        <h3>
                            <code>{ text::ENTS }</code>
                        </h3>
                        <span class="purpose">{ with_code(text::SLOTS.spoken()) }</span>
                    </div>
                    <Lookups
                        lookups={raft.lookups.clone()}
                        index={inspected.entry.unwrap_or(raft.ents.last_index)}
                    >
                        { picture }
                    </Lookups>
                    { earlier_removal(raft) }
                    { raft.entry.as_ref().map(|entry| selected(canvas, actions, entry)) }
                </div>
                { side::draw(canvas, actions, log, raft) }
                <div class="place sums">{ for text::sums(raft).iter().map(sum) }</div>
            </div>
            { acts(canvas, actions, raft, inspected.entry, minor) }
        </>
    })
}

fn sum(sum: &text::Sum) -> Html {
    html! {
        <p class={sum.is_result.then_some("result")}>
            <span>{ &sum.name }</span>
            <b>{ &sum.value }</b>
            <code>{ &sum.source }</code>
        </p>
    }
}

/// Names the last call that removed entries, unless the arrays show that call.
fn earlier_removal(raft: &RaftView) -> Option<Html> {
    let dropped = raft.dropped.as_ref()?;
    let is_shown = match (dropped.by, &raft.change) {
        (DroppedBy::Append, Some((StorageMethod::Append(first), before))) => {
            *first <= before.last_index
        }
        (DroppedBy::Compact, Some((StorageMethod::Compact, _)))
        | (DroppedBy::Snapshot, Some((StorageMethod::ApplySnapshot, _))) => true,
        _ => false,
    };
    // The server notes an overwrite before its fsync, while `ents` still has the old entries.
    let is_pending =
        dropped.by == DroppedBy::Append && raft.unstable.offset <= raft.ents.last_index;
    (!is_shown && !is_pending)
        .then(|| html! { <p class="went">{ with_code(&words::dropped(dropped)) }</p> })
}

/// Draws the explanation, and the button that compacts the log up to the selected entry.
fn acts(
    canvas: &Canvas<'_>,
    actions: &Actions,
    raft: &RaftView,
    selected: Option<u64>,
    minor: u32,
) -> Html {
    let (node, wal) = (canvas.props.node, &canvas.view.wal);
    let to = selected
        .map(|index| index.min(raft.memory_snapshot.unwrap_or(raft.saved_snapshot)))
        .filter(|to| *to > raft.ents.sentinel.0);
    let sandbox =
        button("", words::TO_SANDBOX, actions.dispatching(|_| PageEvent::Open(Card::Sandbox)));
    let compact = to.map(|to| {
        let line = format!("raft compact {node} {to}");
        doing(actions, &words::compact_to(to), words::COMPACT_TITLE, Some(line))
    });
    html! {
        <div class="picture-acts">
            { compact }
            { explained_with(&text::explain(raft, wal.next_snapshot, minor), sandbox) }
        </div>
    }
}
