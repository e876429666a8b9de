//! The opened log: its files, a few records of one file magnified, and the fields of one record.

use sim_view::PagePick;
use yew::prelude::*;

use crate::model::fields::Group;
use crate::model::inspected::{Form, Inspected};
use crate::model::page::PageEvent;
use crate::panels::server::explained;
use crate::panels::server::hex::Record;
use crate::panels::storage::canvas::Canvas;
use crate::panels::storage::{buttons, database, record_at};
use crate::panels::text::{ToHtml as _, button};
use crate::words::{self, disk};

use super::magnified::Selected;
use super::{files, piece};

/// A disk caches and loses whole pages of this size.
const PAGE_BYTES: u64 = 4_096;

pub(super) fn draw(canvas: &Canvas<'_>, inspected: &Inspected, folder: &str) -> Html {
    html! {
        <>
            if canvas.is_raft() || canvas.view.stage.is_some() {
                { files::others(canvas) }
            }
            { files::logs(canvas) }
            if let Some(selected) = Selected::of(canvas) {
                { selected.draw() }
                { details(&selected, inspected, folder) }
            } else {
                <p class="note">{ words::NO_RECORDS.html() }</p>
            }
            { legend(canvas) }
        </>
    }
}

pub(super) fn legend(canvas: &Canvas<'_>) -> Html {
    let (files, scale) = (&canvas.view.wal.files, files::scale(canvas.view));
    html! {
        <div class="legend">
            if files.iter().any(|file| file.replay_from.is_some()) {
                <span>{ disk::REPLAY_LINE.html() }</span>
            }
            if files.iter().any(|file| file.bytes > scale) {
                <span>{ disk::SHORTENED.html() }</span>
            }
            { explained(if canvas.is_raft() { &disk::LOG_EXPLAINED[..] } else { &words::FILES_EXPLAINED }) }
        </div>
    }
}

fn details(selected: &Selected<'_>, inspected: &Inspected, folder: &str) -> Html {
    let &Selected { canvas, opened, at, .. } = selected;
    let (row, piece, record) = (&opened.row, &opened.row.piece, &opened.nearby[at]);
    let mut writes = canvas.props.writes.iter().filter(|_| canvas.is_raft());
    let write =
        writes.find(|write| write.entry.is_some() && write.entry == record.index.zip(row.term));
    let in_database = write
        .and_then(|write| canvas.opening(database::detail(PagePick::Revision(write.revision?, 0))));
    let byte = piece::selected_byte(piece, inspected.byte, piece.offset + piece.length / 2);
    let buttons = html! {
        <>
            { faults(selected, folder, byte) }
            { in_database.map(|onclick| button("", disk::SHOW_ROW, onclick)) }
        </>
    };
    let describe = |group: &Group<'_>| disk::record_field(group, opened);
    html! {
        <>
            { piece::title(canvas, &selected.name(record), piece, inspected, buttons) }
            { piece::sector_row(piece, row.is_torn) }
            if inspected.form == Form::Bytes || piece.fields.is_empty() {
                <Record
                    piece={piece.clone()}
                    crc={(!row.is_header).then_some((row.crc, row.crc_ok))}
                    flipped={opened.flipped.clone()}
                    pick={piece::picking(canvas, byte)}
                />
            } else {
                if let Some(damage) = &piece.damage {
                    <p class="note broken">{ damage.html() }</p>
                }
                { piece::fields(piece, usize::MAX, &describe) }
            }
        </>
    }
}

fn faults(
    &Selected { canvas, file, opened, .. }: &Selected<'_>,
    folder: &str,
    at: u64,
) -> Option<Html> {
    let (actions, row) = (canvas.actions?, &opened.row);
    let place = format!("{} {folder}/{}", canvas.props.node, file.name);
    let (detail, line) = (record_at(row.segment, at), format!("flip {place} {at}"));
    let flip = actions.clicking(move |actions| {
        actions.dispatch(PageEvent::OpenDetail(detail.clone()));
        actions.dispatch(PageEvent::PickByte(at));
        actions.perform(line.clone());
    });
    let lose = buttons::performing(actions, format!("disk forget {place} {}", at / PAGE_BYTES));
    Some(html! {
        <>
            { piece::flip_button(at, flip) }
            if !row.synced {
                { buttons::button(words::LOSE_PAGE, lose) }
            }
        </>
    })
}
