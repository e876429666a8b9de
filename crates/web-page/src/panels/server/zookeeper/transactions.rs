//! The Transactions panel: a server's logged transactions and the selected transaction's details.

use std::rc::Rc;

use phrase::Text;
use sim_view::{EntryState, EntryView, TransactionsView};
use yew::prelude::*;

use crate::actions::{Actions, use_actions};
use crate::panels::scroll::use_scroll;
use crate::panels::server::strip::{self, Cell, Strip};
use crate::words;
use web_protocol::quantity::size;

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(super) transactions: Rc<TransactionsView>,
    /// The server's role.
    pub(super) mode: Text,
    /// Whether committing is a separate step from logging.
    pub(super) is_ensemble: bool,
    /// The last transaction that it applied.
    pub(super) applied: u64,
    pub(super) picked: Option<u64>,
    /// Whether the strip scrolls to new transactions.
    pub(super) follows: bool,
}

#[component]
pub(super) fn Transactions(props: &Props) -> Html {
    let (actions, all) = (use_actions(), &props.transactions);
    let list = use_scroll(&strip::list(&actions, strip_of(all, props)));
    let facts = [
        (words::MODE, props.mode.to_string()),
        (words::LAST, zxid(all.newest)),
        (words::APPLIED, zxid(props.applied)),
    ];
    let states: &[EntryState] = if props.is_ensemble {
        &[EntryState::Applied, EntryState::Committed, EntryState::Uncommitted]
    } else {
        &[EntryState::Applied, EntryState::Appended]
    };
    html! {
        <>
            { strip::facts(&facts) }
            <div class="strip-wrap">
                <h3>{ if all.total == 0 { words::NO_TRANSACTIONS.to_string() } else { words::log_span(all.oldest, all.newest) } }</h3>
                <div>{ list }</div>
                { strip::legend(states, false) }
            </div>
            if let Some((_, shown)) = &all.shown { { detail(&actions, shown) } }
        </>
    }
}

fn strip_of(all: &TransactionsView, props: &Props) -> Strip {
    let shown = all.shown.as_ref();
    Strip {
        label: words::TRANSACTIONS,
        total: all.total,
        first: all.first,
        cells: all.rows.iter().map(cell).collect(),
        shown: shown.map_or(0, |(_, shown)| shown.index),
        picked: props.picked.and(shown).map(|(number, _)| *number),
        follows: props.follows,
    }
}

fn cell(transaction: &EntryView) -> Cell {
    let EntryView { index, term, state, content, summary, .. } = transaction;
    Cell {
        index: *index,
        state: *state,
        is_covered: false,
        // A whole zxid of a later epoch is wider than a cell.
        below: words::epoch(*term),
        content: content.clone(),
        label: words::cell_label(&zxid(*index), summary, *state),
        number: zxid(index & 0xffff_ffff),
    }
}

fn detail(actions: &Actions, transaction: &EntryView) -> Html {
    let rows = [
        (Text::of("zxid"), zxid(transaction.index)),
        (words::KIND, transaction.kind.to_string()),
        (words::SAYS, transaction.summary.to_string()),
        (words::DATA, size(transaction.bytes)),
        (words::STATE, words::transaction_state(transaction.state).to_string()),
    ];
    strip::detail(actions, transaction.index, &rows)
}

fn zxid(number: u64) -> String {
    format!("{number:#x}")
}
