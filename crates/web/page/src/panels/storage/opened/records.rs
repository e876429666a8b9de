//! The log files as a table: the records (newest last), and the bytes of one record.

use std::rc::Rc;

use phrase::Phrase;
use sim_view::{Node, SegmentView, WalRow, WalView};
use yew::prelude::*;

use crate::actions::{use_actions, use_engine};
use crate::model::inspected::{Inspected, RecordPick};
use crate::model::page::PageEvent;
use crate::model::sentence::Reference;
use crate::panels::position::place;
use crate::panels::scroll::Scroll;
use crate::panels::server::hex::{Record, crc};
use crate::panels::tabs::go_along;
use crate::panels::text::{ToHtml as _, columns};
use crate::words::{self, EngineText};

pub(super) fn draw(node: Node, wal: &Rc<WalView>, inspected: &Inspected) -> Html {
    let Some((number, record)) = &wal.record else {
        return html! { <div class="empty"><p>{ words::NO_RECORDS.html() }</p></div> };
    };
    html! {
        <div class="wal">
            <List {node} wal={wal.clone()} shown={*number} picked={inspected.record.is_some()} follows={inspected.follows()} />
            <Record piece={record.piece.clone()} crc={(!record.is_header).then_some((record.crc, record.crc_ok))} flipped={wal.flipped.clone()} />
        </div>
    }
}

#[derive(Properties, PartialEq)]
struct ListProps {
    node: Node,
    wal: Rc<WalView>,
    /// Number of the record whose bytes are shown.
    shown: u64,
    picked: bool,
    /// Whether the list scrolls to new records.
    follows: bool,
}

#[component]
fn List(props: &ListProps) -> Html {
    let (actions, engine) = (use_actions(), use_engine());
    let wal = &props.wal;
    // The Tab key must lead to a row that is rendered.
    let stop = props.shown.clamp(wal.first, wal.first + wal.rows.len().saturating_sub(1) as u64);
    // Without a choice the newest record is shown, and the list follows it anyway.
    let at = (props.picked || props.shown + 1 < wal.total).then_some(props.shown);
    html! {
        <Scroll class="wal-list" label={words::RECORDS} total={wal.total} first={wal.first} rows={wal.rows.len()}
            follows={props.follows} {at} ask={actions.dispatching(PageEvent::Scroll)}
            onkeydown={|event: KeyboardEvent| go_along(&event)}>
            <table class="wal-table">
                { columns(&[("", words::OFFSET), ("", words::KIND), ("number", engine.number_name), ("", words::CRC), ("", words::SYNCED)]) }
                <tbody>
                    { for wal.rows.iter().zip(wal.first..).enumerate().map(|(n, (row, number))| html! {
                        <key={number}>
                            { segment_head(wal, n) }
                            <Row facts={RowFacts::of(engine, row)} picked={number == props.shown} is_stop={number == stop} />
                        </>
                    }) }
                </tbody>
            </table>
            if let Some(damage) = &wal.damage { <p class="fatal"><b>{ "✖ " }{ words::DAMAGE_AT }</b>{ " " }{ place(&actions, props.node, &damage.file, damage.offset) }{ words::COLON }{ &damage.why }</p> }
        </Scroll>
    }
}

fn segment_head(wal: &WalView, n: usize) -> Html {
    let row = &wal.rows[n];
    let begins = n == 0 || wal.rows[n - 1].segment != row.segment;
    let segment = wal.segments.iter().find(|segment| segment.seq == row.segment);
    match segment.filter(|_| begins) {
        Some(segment) => segment_line(segment),
        None => html! {},
    }
}

fn segment_line(segment: &SegmentView) -> Html {
    html! {
        <tr class="segment"><td colspan="5" title={segment.name.clone()}>
            { words::filled(&segment.name, segment.used_bytes, segment.bytes) }
        </td></tr>
    }
}

/// A record as its row shows it, without its bytes.
#[derive(Debug, Clone, PartialEq, Eq)]
struct RowFacts {
    place: RecordPick,
    kind: AttrValue,
    numbers: String,
    index: Option<u64>,
    crc_ok: Option<bool>,
    synced: bool,
    is_damaged: bool,
    is_torn: bool,
    summary: Phrase,
    /// What an entry or transaction does.
    command: Option<Phrase>,
}

impl RowFacts {
    fn of(engine: &EngineText, row: &WalRow) -> RowFacts {
        RowFacts {
            place: RecordPick { segment: row.segment, offset: row.piece.offset },
            kind: row.piece.kind.clone().into(),
            numbers: engine.record(row),
            index: row.index,
            crc_ok: (!row.is_header).then_some(row.crc_ok),
            synced: row.synced,
            is_torn: row.is_torn,
            is_damaged: row.piece.damage.is_some(),
            command: (row.index.is_some()
                && row.piece.damage.is_none()
                && row.piece.kind != "snapshot")
                .then(|| row.piece.summary.clone()),
            summary: row.piece.damage.as_ref().unwrap_or(&row.piece.summary).clone(),
        }
    }
}

#[derive(Properties, PartialEq)]
struct RowProps {
    facts: RowFacts,
    picked: bool,
    /// Whether this row is the list's tab stop. Arrow keys reach the other rows.
    is_stop: bool,
}

#[component]
fn Row(props: &RowProps) -> Html {
    let actions = use_actions();
    let facts = &props.facts;
    let at = facts.place;
    let pick = actions.dispatching(move |_: MouseEvent| PageEvent::PickRecord(at));
    html! {
        <tr class={classes!(facts.is_damaged.then_some("damaged"))} data-name={facts.index.map(|index| Reference::Entry(index).id())} aria-selected={props.picked.to_string()} data-synced={facts.synced.to_string()} title={facts.summary.spoken()} onclick={pick}>
            <td class="offset">{ at.offset }</td>
            <td><button class="pick" aria-pressed={props.picked.to_string()} tabindex={if props.is_stop { "0" } else { "-1" }}>{ &facts.kind }</button>if let Some(command) = &facts.command { <span class="holds">{ command.spoken().trim_start_matches(&*facts.kind).to_owned() }</span> }</td>
            <td class="number">{ &facts.numbers }</td>
            <td>{ facts.crc_ok.map(crc) }</td>
            <td>{ synced(facts) }</td>
        </tr>
    }
}

/// What has survived a power cut is on the disk, but that does not mean that a damaged record was ever synced.
fn synced(facts: &RowFacts) -> Html {
    if facts.synced && facts.is_damaged {
        html! { if facts.is_torn { { words::NEVER_SYNCED.html() } } else { { "–" } } }
    } else if facts.synced {
        html! { <span class="quiet">{ words::IS_SYNCED.html() }</span> }
    } else {
        html! { <span class="undecided" title={words::NOT_SYNCED.1.spoken()}>{ words::NOT_SYNCED.0.html() }</span> }
    }
}
