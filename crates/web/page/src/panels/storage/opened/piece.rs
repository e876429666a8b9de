//! The third depth: the named fields of one record, page or row, beside their bytes.

use std::ops::Range;

use files::report::Piece;
use yew::prelude::*;

use crate::model::fields::{Group, SECTOR_BYTES, bytes_at, groups, sectors};
use crate::model::inspected::{Form, Inspected};
use crate::model::page::PageEvent;
use crate::panels::storage::buttons;
use crate::panels::storage::canvas::Canvas;
use crate::panels::text::{ToHtml as _, button};
use crate::words::{self, disk};

/// The most bytes that a row shows.
const BYTES: usize = 8;

/// Draws the name and the place of a piece, the switch between its forms, and more buttons.
pub(super) fn title(
    canvas: &Canvas<'_>,
    name: &str,
    piece: &Piece,
    inspected: &Inspected,
    buttons: Html,
) -> Html {
    let switch = |form: Form| {
        let onclick = canvas.links.map(|actions| actions.changing(move || PageEvent::ShowAs(form)));
        html! {
            <button aria-pressed={(form == inspected.form).to_string()} {onclick}>
                { disk::form(form).html() }
            </button>
        }
    };
    html! {
        <div
            class="piece-title"
            data-offset={piece.offset.to_string()}
            data-length={piece.length.to_string()}
        >
            <h3>{ name }</h3>
            <span>{ words::extent(piece.length, piece.offset) }</span>
            <div>
                { for [Form::Fields, Form::Bytes].map(switch) }
                { reveal(canvas, piece, inspected) }
                { buttons }
            </div>
        </div>
    }
}

/// Draws the button that reveals a masked piece, or that masks all pieces again.
fn reveal(canvas: &Canvas<'_>, piece: &Piece, inspected: &Inspected) -> Option<Html> {
    let is_revealed = inspected.is_revealed;
    let actions = canvas.links.filter(|_| is_revealed || piece.is_masked())?;
    let (_, label) = if is_revealed { words::SECRETS_REVEALED } else { words::SECRETS_MASKED };
    Some(button("", label, actions.changing(move || PageEvent::Reveal(!is_revealed))))
}

/// Returns the byte that the user has chosen in a piece, or else a default.
pub(super) fn selected_byte(piece: &Piece, chosen: Option<u64>, default: u64) -> u64 {
    chosen.filter(|at| (piece.offset..piece.offset + piece.length).contains(at)).unwrap_or(default)
}

/// Lets the user choose another byte, where a button can flip it.
pub(super) fn picking(canvas: &Canvas<'_>, byte: u64) -> Option<(u64, Callback<u64>)> {
    Some((byte, canvas.actions?.dispatching(PageEvent::PickByte)))
}

/// Draws the button that flips a bit, and names its byte.
pub(super) fn flip_button(byte: u64, onclick: Callback<MouseEvent>) -> Html {
    html! {
        <>
            <span class="chosen-byte">{ disk::byte(byte) }</span>
            { buttons::button(disk::FLIP_HERE, onclick) }
        </>
    }
}

/// Draws at most `rows` fields. `describe` returns a field's name and its meaning.
pub(super) fn fields(
    piece: &Piece,
    rows: usize,
    describe: &dyn Fn(&Group<'_>) -> (String, String),
) -> Html {
    let row = |group: &Group<'_>| {
        let (name, meaning) = describe(group);
        html! {
            <tr
                class={(group.field.ok == Some(false)).then_some("wrong")}
                data-field={group.field.name.clone()}
            >
                <th scope="row">{ name }</th>
                <td>
                    <code>{ hex(piece, &group.bytes) }</code>
                </td>
                <td>{ words::shortened(&meaning, 160) }</td>
            </tr>
        }
    };
    html! {
        <table class="named-fields">
            <tbody>{ for groups(&piece.fields).iter().take(rows).map(row) }</tbody>
        </table>
    }
}

fn hex(piece: &Piece, range: &Range<u64>) -> String {
    let digits = |(at, byte): (u64, &u8)| {
        let is_masked = *byte != 0 && piece.fields.iter().any(|field| field.masks(at));
        if is_masked { "••".to_owned() } else { format!("{byte:02x}") }
    };
    let mut shown: Vec<String> =
        (range.start..).zip(bytes_at(piece, range)).take(BYTES).map(digits).collect();
    if range.start + (shown.len() as u64) < range.end {
        shown.push("…".to_owned());
    }
    shown.join(" ")
}

/// Draws the sectors of a record that has several. In a torn record, a sector of zeros is one that was not written.
pub(super) fn sector_row(piece: &Piece, is_torn: bool) -> Option<Html> {
    let sector = |range: &Range<u64>| {
        let is_missing = is_torn && bytes_at(piece, range).iter().all(|byte| *byte == 0);
        html! {
            <p class={is_missing.then_some("missing")}>
                { disk::sector(range.start / SECTOR_BYTES, is_missing) }
            </p>
        }
    };
    let all = sectors(piece);
    (all.len() > 1).then(|| html! { <div class="sectors">{ for all.iter().map(sector) }</div> })
}
