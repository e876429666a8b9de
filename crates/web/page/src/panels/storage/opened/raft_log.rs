//! Draws the raft log as its `ents` array: the sentinel, then one cell per entry. Recently removed entries appear
//! below.

use phrase::Text;
use sim_view::{DroppedView, EntryState, EntryView, Node, NodeView, RaftView, Window};
use yew::prelude::*;

use crate::actions::Actions;
use crate::model::card::Card;
use crate::model::inspected::{Inspected, ROWS};
use crate::model::page::PageEvent;
use crate::panels::entry_marks::{legend, struck};
use crate::panels::glyph::drawn;
use crate::panels::server::acts::{doing, explained_with};
use crate::panels::storage::canvas::Canvas;
use crate::panels::text::{ToHtml as _, button, with_code};
use crate::words;

use super::entries::{Cell, Entries, Strip, positions, selected};

/// A longer array scrolls.
const VISIBLE_CELLS: u64 = 24;

const STATES: [EntryState; 4] =
    [EntryState::Applied, EntryState::Committed, EntryState::Appended, EntryState::Unstable];

pub(super) fn draw(
    canvas: &Canvas<'_>,
    actions: &Actions,
    node: &NodeView,
    raft: &RaftView,
    inspected: &Inspected,
) -> Html {
    let (picked, follows) = (inspected.entry, inspected.follows());
    let named = |node: Option<Node>| node.map_or_else(|| "—".to_owned(), |node| node.to_string());
    let state = [
        (words::TERM, node.term.to_string()),
        (words::VOTE, named(node.vote)),
        (Text::of("leader"), named(node.leader)),
        (words::COMMIT, node.commit.to_string()),
        (words::APPLIED, node.applied.to_string()),
    ];
    html! {
        <>
            <div class="strip-wrap">
                { positions(&state) }
                if raft.last_index < raft.first_index { <p class="positions">{ words::log_empty(raft.sentinel_index) }</p> } else { { positions(&words::log_facts(raft)) } }
                { array(raft, html! { <Entries ..strip(raft, picked, follows) /> }) }
                { legend(&STATES, true) }
                { raft.dropped.as_ref().map(went) }
                { acts(actions, node.node, raft, picked, follows) }
            </div>
            { raft.entry.as_ref().map(|entry| selected(canvas, actions, entry)) }
        </>
    }
}

/// Returns the strip of log cells. If `follows` is set, it scrolls to new entries.
fn strip(raft: &RaftView, picked: Option<u64>, follows: bool) -> Strip {
    Strip {
        label: words::RAFT_LOG,
        total: raft.last_index + 1 - raft.first_index,
        first: raft.entries.first().map_or(0, |first| first.index - raft.first_index),
        cells: raft.entries.iter().map(|entry| cell_of(raft, entry)).collect(),
        shown: raft.entry.as_ref().map_or(0, |shown| shown.index),
        picked: picked.map(|index| index.saturating_sub(raft.first_index)),
        follows,
    }
}

fn cell_of(raft: &RaftView, entry: &EntryView) -> Cell {
    let EntryView { index, term, state, .. } = entry;
    let is_covered = *index <= raft.snapshot_index;
    Cell {
        index: *index,
        state: *state,
        is_covered,
        content: entry.content.clone(),
        number: index.to_string(),
        below: format!("{} t{term}", position(raft, entry)),
        label: words::entry_label(entry, is_covered),
    }
}

/// Draws the array: the sentinel, and the list of the other cells.
fn array(raft: &RaftView, list: Html) -> Html {
    let count = raft.last_index + 1 - raft.first_index;
    html! { <div class="ents">{ sentinel(raft) }{ list }if count > VISIBLE_CELLS { <p class="scrolls">{ "↕ " }{ words::inside::counted(words::inside::Unit::Entries, count) }</p> }</div> }
}

fn sentinel(raft: &RaftView) -> Html {
    html! {
        <div class="entry tile sentinel" role="img" aria-label={words::sentinel_label(raft)}
            title={words::SENTINEL.spoken()}>
            <i class="index">{ raft.sentinel_index }</i>
            <span>{ words::inside::SENTINEL.html() }</span>
            <small>{ format!("[0] t{}", raft.sentinel_term) }</small>
        </div>
    }
}

/// Returns an entry's position in the storage array or in the unstable array.
fn position(raft: &RaftView, entry: &EntryView) -> String {
    match entry.index.checked_sub(raft.unstable_offset) {
        Some(place) => format!("u[{place}]"),
        None => format!("[{}]", entry.index - raft.sentinel_index),
    }
}

/// Draws the most recently removed entries and the reason for their removal.
fn went(dropped: &DroppedView) -> Html {
    let cells = struck(&dropped.entries);
    html! {
        <p class="went" key={format!("{} {}", dropped.first, dropped.last)}>
            if dropped.entries.first().is_some_and(|(index, _)| *index > dropped.first) { { "… " } }
            { drawn(format!("<span class=\"cells\" aria-hidden=\"true\">{cells}</span>")) }
            { with_code(&words::dropped(dropped)) }
        </p>
    }
}

/// Draws the explanation, and the button that compacts the log up to the selected entry.
fn acts(
    actions: &Actions,
    node: Node,
    raft: &RaftView,
    picked: Option<u64>,
    follows: bool,
) -> Html {
    let to =
        picked.map(|index| index.min(raft.snapshot_index)).filter(|to| *to > raft.sentinel_index);
    html! {
        <div class="picture-acts">
            { to.map(|to| doing(actions, &words::compact_to(to), words::COMPACT_TITLE, Some(format!("raft compact {node} {to}")))) }
            if !follows {
                <button onclick={actions.dispatching(|_| PageEvent::Scroll(Window::newest(ROWS)))}>{ words::FOLLOW.html() }</button>
            }
            { explained_with(&words::explain_log(raft), button("", words::TO_SANDBOX, actions.dispatching(|_| PageEvent::Open(Card::Sandbox)))) }
        </div>
    }
}
