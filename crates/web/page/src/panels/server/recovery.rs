//! The Recovery panel: the steps of a server's last startup, and its in-memory state after each step.

use std::rc::Rc;

use phrase::Text;
use sim_view::{EntryState, Rebuilt, RebuiltLog, RecoveryView, StepKind, StepView, WalRow};
use yew::prelude::*;

use crate::actions::{Actions, use_actions};
use crate::model::page::PageEvent;
use crate::panels::entry_marks::{bare_tile, legend};
use crate::panels::glyph::drawn;
use crate::panels::scroll::Scroll;
use crate::panels::server::acts::explained;
use crate::panels::server::hex::Record;
use crate::panels::source::{DetailLevel, source};
use crate::panels::tabs::go_along;
use crate::panels::text::ToHtml as _;
use crate::words;

#[derive(Properties, PartialEq)]
pub(super) struct Props {
    pub(super) recovery: Rc<RecoveryView>,
}

#[component]
pub(super) fn Recovery(props: &Props) -> Html {
    let (actions, recovery) = (use_actions(), &props.recovery);
    let Some((number, after)) = &recovery.shown else { return html! {} };
    let (memory, explanation) = match &after.rebuilt {
        Rebuilt::Log(log) => (rebuilt(log), explained(&words::explain_recovery(log))),
        Rebuilt::Tree(tree) => {
            (facts(&words::tree_facts(tree)), explained(&words::RESTORE_EXPLAINED))
        }
    };
    html! {
        <>
            <div class="strip-wrap">
                { memory }
                <div class="picture-acts">
                    { walk(&actions, words::STEP_FIRST, Some(0).filter(|_| *number > 0)) }
                    { walk(&actions, words::STEP_BACK, number.checked_sub(1)) }
                    { walk(&actions, words::STEP_ON, Some(number + 1).filter(|next| *next < recovery.total)) }
                    { walk(&actions, words::STEP_DECISION, recovery.next_decision) }
                    <span class="quiet">{ words::step_of(*number, recovery.total) }</span>
                    { explanation }
                </div>
            </div>
            <div class="wal startup">
                <Steps recovery={recovery.clone()} shown={*number} />
                <div class="step">
                    <p>{ &after.says }{ source(&after.source, DetailLevel::Name) }</p>
                    if let Some(record) = &after.record {
                        <Record piece={record.piece.clone()} crc={checksum(record)} />
                    }
                </div>
            </div>
        </>
    }
}

/// Returns a record's checksum and whether it matches. A record that cannot be decoded has none.
fn checksum(record: &WalRow) -> Option<(u32, bool)> {
    (record.crc_ok || record.crc != 0).then_some((record.crc, record.crc_ok))
}

/// Draws a button that leads to another step.
fn walk(actions: &Actions, word: Text, to: Option<u64>) -> Html {
    html! {
        <button
            disabled={to.is_none()}
            onclick={actions.dispatching(move |_| PageEvent::PickStep(to))}
        >
            { word.html() }
        </button>
    }
}

#[derive(Properties, PartialEq)]
struct StepsProps {
    recovery: Rc<RecoveryView>,
    shown: u64,
}

#[component]
fn Steps(props: &StepsProps) -> Html {
    let (actions, recovery) = (use_actions(), &props.recovery);
    // The tab stop must be a rendered row.
    let last = recovery.first + recovery.steps.len().saturating_sub(1) as u64;
    let stop = props.shown.clamp(recovery.first, last);
    let step = |(number, step): (u64, &StepView)| {
        html! {
            <li key={number}>
                <button
                    data-kind={kind(step.kind)}
                    aria-pressed={(number == props.shown).to_string()}
                    title={step.says.to_string()}
                    tabindex={if number == stop { "0" } else { "-1" }}
                    onclick={actions.dispatching(move |_| PageEvent::PickStep(Some(number)))}
                >
                    { step.says.to_string() }
                </button>
            </li>
        }
    };
    html! {
        <Scroll
            class="wal-list"
            label={words::START_STEPS}
            total={recovery.total}
            first={recovery.first}
            rows={recovery.steps.len()}
            at={props.shown}
            ask={actions.dispatching(PageEvent::Scroll)}
            onkeydown={|event: KeyboardEvent| go_along(&event)}
        >
            <ol class="boot-steps">{ for (recovery.first..).zip(&recovery.steps).map(step) }</ol>
        </Scroll>
    }
}

/// Returns the CSS class.
fn kind(kind: StepKind) -> &'static str {
    match kind {
        StepKind::Found => "found",
        StepKind::Record => "read",
        StepKind::Gone => "gone",
        StepKind::Refused => "refused",
    }
}

/// Draws the in-memory log as far as startup has read it.
fn rebuilt(after: &RebuiltLog) -> Html {
    let RebuiltLog { sentinel: (index, term), entries, .. } = after;
    let applied = after.consistent_index.map_or_else(|| "–".to_owned(), |index| index.to_string());
    let facts = [
        (words::TERM, after.term.to_string()),
        (words::COMMIT, after.commit.to_string()),
        (Text::of("consistent index"), applied),
    ];
    let facts = facts.map(|(name, value)| format!("<span>{name} <b>{value}</b></span>")).concat();
    let left_out = entries.first().map_or(0, |first| first.0 - index - 1);
    let gap = if left_out > 0 { format!("<span>… {left_out} …</span>") } else { String::new() };
    let cells = entries
        .iter()
        .map(|(index, term, state)| bare_tile("run", Some(*state), "", (*index, *term)));
    let cells: String = cells.collect();
    html! {
        <>
            { drawn(format!("<h3>{facts}</h3>")) }
            <div class="recovered" role="img" aria-label={words::memory_after(after)}>
                { drawn(format!("<div>{}{gap}{cells}</div>", bare_tile("sentinel", None, "[0]", (*index, *term)))) }
            </div>
            { legend(&[EntryState::Applied, EntryState::Committed, EntryState::Appended]) }
        </>
    }
}

fn facts(facts: &[(Text, String)]) -> Html {
    html! {
        <dl class="facts">
            { for facts.iter().map(|(name, value)| html! { <div><dt>{ name.html() }</dt><dd>{ value }</dd></div> }) }
        </dl>
    }
}
