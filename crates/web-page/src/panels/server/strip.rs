//! Draws log entries as a strip of cells, with a summary above and the selected entry's details below.

use phrase::Text;
use sim_view::{Content, EntryState};
use web_sys::Element;
use yew::prelude::*;

use crate::actions::Actions;
use crate::model::page::PageEvent;
use crate::model::sentence::Reference;
use crate::panels::glyph::drawn;
use crate::panels::scroll::Props;
use crate::panels::tabs::go_along;
use crate::panels::text::ToHtml as _;
use crate::panels::tile::contents;
use crate::words;
use web_protocol::Command;

/// Entries in a line of the strip, as in the style sheet.
const LINE: u32 = 8;

pub(super) struct Strip {
    pub(super) label: Text,
    /// How many entries there are.
    pub(super) total: u64,
    /// Number of the first cell, from 0.
    pub(super) first: u64,
    pub(super) cells: Vec<Cell>,
    /// Index of the entry whose details are shown.
    pub(super) shown: u64,
    /// Number of the selected entry.
    pub(super) picked: Option<u64>,
    /// Whether the strip scrolls to new entries.
    pub(super) follows: bool,
}

/// An entry.
pub(super) struct Cell {
    pub(super) index: u64,
    pub(super) state: EntryState,
    /// Whether a snapshot covers it.
    pub(super) is_covered: bool,
    pub(super) content: Content,
    /// The formatted index.
    pub(super) number: String,
    /// The text below the content.
    pub(super) below: String,
    /// The accessible label.
    pub(super) label: String,
}

/// Returns the list of cells.
pub(super) fn list(actions: &Actions, strip: Strip) -> Props {
    let Strip { label, total, first, cells, shown, picked, follows } = strip;
    // The tab stop must be a rendered cell.
    let ends = [cells.first(), cells.last()].map(|cell| cell.map_or(0, |cell| cell.index));
    let stop = shown.clamp(ends[0], ends[1]);
    Props {
        class: "strip-list",
        label,
        total,
        first,
        rows: cells.len(),
        line: LINE,
        follows: Some(follows),
        at: picked,
        ask: actions.dispatching(PageEvent::Scroll),
        onkeydown: Callback::from(|event: KeyboardEvent| go_along(&event)),
        children: html! {
            <ol class="strip" onclick={picking(actions)}>{ for cells.into_iter().map(|one| cell(one, shown, stop, picked.is_some())) }</ol>
        },
    }
}

/// Draws a cell. It is not a component, because all cells must update in the same frame. `is_picked` says that the
/// user or a story chose the entry that is `shown`.
fn cell(cell: Cell, shown: u64, stop: u64, is_picked: bool) -> Html {
    let Cell { index, state, is_covered, content, number, below, label } = cell;
    let (color, content) = contents(&content);
    html! {
        <li key={index}>
            <button class={classes!("entry", "tile", color, is_covered.then_some("covered"), (is_picked && index == shown).then_some("pointed"))} data-index={index.to_string()} data-name={Reference::Entry(index).id()} data-state={style(state)}
                aria-pressed={(index == shown).to_string()} aria-label={label.clone()} title={label}
                tabindex={if index == stop { "0" } else { "-1" }}>
                <i class="index">{ number }</i>{ content }<small>{ below }</small>
            </button>
        </li>
    }
}

/// Returns the handler that selects the clicked cell.
fn picking(actions: &Actions) -> Callback<MouseEvent> {
    let actions = actions.clone();
    Callback::from(move |event: MouseEvent| {
        let clicked = event.target_dyn_into::<Element>();
        let cell = clicked.and_then(|clicked| clicked.closest("button").ok().flatten());
        let index = cell.and_then(|cell| cell.get_attribute("data-index")?.parse().ok());
        if let Some(index) = index {
            actions.dispatch(PageEvent::PickEntry(index));
        }
    })
}

/// Returns a state's CSS class.
fn style(state: EntryState) -> &'static str {
    match state {
        EntryState::Unstable => "unstable",
        EntryState::Appended | EntryState::Uncommitted => "stable",
        EntryState::Committed => "committed",
        EntryState::Applied => "applied",
    }
}

/// Returns the markup of a tile that has only an index and a term. `at` is its position in the array, or empty.
pub(crate) fn bare_tile(
    class: &str,
    state: Option<EntryState>,
    at: &str,
    (index, term): (u64, u64),
) -> String {
    let state = state.map_or("", style);
    format!(
        "<span class=\"entry tile {class}\" data-state=\"{state}\"><i class=\"index\">{index}</i><small>{at} t{term}</small></span>"
    )
}

/// Returns the markup of removed entries, struck through, each with its index and term.
pub(crate) fn struck(entries: &[(u64, u64)]) -> String {
    let cell = |(index, term): &(u64, u64)| format!("<s>{index}<small> t{term}</small></s>");
    entries.iter().map(cell).collect()
}

/// Draws the legend for these states.
pub(super) fn legend(states: &[EntryState], with_covered: bool) -> Html {
    let covered = format!("<span><i class=\"tile run covered\"></i>{}</span>", words::COVERED);
    let states = states.iter().map(|state| {
        format!(
            "<span><i class=\"tile run\" data-state=\"{}\"><i class=\"index\"></i></i>{}</span>",
            style(*state),
            words::entry_word(*state)
        )
    });
    let all: String = with_covered.then_some(covered).into_iter().chain(states).collect();
    drawn(format!("<div class=\"legend-row\" aria-hidden=\"true\">{all}</div>"))
}

/// Draws the summary above the strip.
pub(super) fn facts(facts: &[(Text, String)]) -> Html {
    html! {
        <dl class="facts">
            { for facts.iter().map(|(name, value)| html! { <div><dt>{ name.html() }</dt><dd>{ value }</dd></div> }) }
        </dl>
    }
}

/// Draws an entry's details, with a button that seeks to when it was appended.
pub(super) fn detail(actions: &Actions, index: u64, rows: &[(Text, String)]) -> Html {
    let actions = actions.clone();
    let go = Callback::from(move |_| {
        let text = format!("index {index}");
        actions.try_to(move |id| Command::Find { id, text });
    });
    html! {
        <dl class="entry-detail">
            { for rows.iter().map(|(name, value)| html! { <><dt>{ name.html() }</dt><dd>{ value }</dd></> }) }
            <dt>{ words::WHEN.html() }</dt><dd><button class="plain moment" onclick={go}>{ words::GO_TO_FIRST.html() }</button></dd>
        </dl>
    }
}
