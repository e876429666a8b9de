//! A hex dump of one record, with its decoded fields. Hovering over a byte highlights its field, and vice versa.

use files::report::{Field, Piece};
use yew::prelude::*;

use crate::actions::language::use_language;
use crate::model::fields::SECTOR_BYTES;
use crate::model::hex::{field_at, printable};
use crate::panels::text::ToHtml as _;
use crate::words;

/// Bytes in a line.
const LINE: usize = 8;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    /// The record, or another piece of a file.
    pub(crate) piece: Piece,
    /// A record's checksum, and whether it matches the CRC chain. `None` for other pieces.
    #[prop_or_default]
    pub(crate) crc: Option<(u32, bool)>,
    /// The offsets of the bytes that the user has flipped.
    #[prop_or_default]
    pub(crate) flipped: Vec<u64>,
    /// The offset of the selected byte, and what selects another one.
    #[prop_or_default]
    pub(crate) pick: Option<(u64, Callback<u64>)>,
}

/// Draws a record's fields beside its bytes.
#[component]
pub(crate) fn Record(props: &Props) -> Html {
    use_language();
    let piece = &props.piece;
    let lit = use_state_eq(|| None::<usize>);
    let light = {
        let lit = lit.clone();
        Callback::from(move |field: Option<usize>| lit.set(field))
    };
    html! {
        <div
            class="record"
            tabindex="0"
            role="region"
            aria-label={words::BYTES.spoken()}
            onkeydown={moving(piece, props.pick.clone())}
        >
            <h3>
                { &piece.kind }
                <span class="quiet">{ words::extent(piece.length, piece.offset) }</span>
                if let Some((found, is_right)) = props.crc {
                    <span class="quiet">
                        { "crc " }
                        <span class="mono">{ format!("{found:08x} ") }</span>
                        { crc(is_right) }
                    </span>
                }
            </h3>
            <p class={classes!("tag", piece.damage.is_some().then_some("damaged"))}>
                { piece.damage.as_ref().unwrap_or(&piece.summary).html() }
            </p>
            <Bytes
                from={piece.offset}
                bytes={piece.bytes.clone()}
                fields={piece.fields.clone()}
                flipped={props.flipped.clone()}
                pick={props.pick.clone()}
                lit={*lit}
                light={light.clone()}
            />
            { for props.flipped.iter().map(|at| html! { <p class="tag damaged">{ words::flipped_byte(*at) }</p> }) }
            if (piece.bytes.len() as u64) < piece.length {
                <p class="tag">{ words::first_bytes(piece.bytes.len()) }</p>
            }
            <Fields
                fields={piece.fields.clone()}
                lit={*lit}
                {light}
            />
        </div>
    }
}

/// Returns the handler that moves the selected byte with the left and right arrow keys.
fn moving(piece: &Piece, pick: Option<(u64, Callback<u64>)>) -> Option<Callback<KeyboardEvent>> {
    let (shown, (picked, pick)) = (piece.offset..piece.offset + piece.bytes.len() as u64, pick?);
    Some(Callback::from(move |event: KeyboardEvent| {
        let next = match event.key().as_str() {
            "ArrowLeft" => picked.saturating_sub(1),
            "ArrowRight" => picked + 1,
            _ => return,
        };
        event.prevent_default();
        if shown.contains(&next) {
            pick.emit(next);
        }
    }))
}

#[derive(Properties, PartialEq)]
pub(crate) struct BytesProps {
    /// Offset of the first byte in its file.
    pub(crate) from: u64,
    pub(crate) bytes: Vec<u8>,
    #[prop_or_default]
    pub(crate) flipped: Vec<u64>,
    #[prop_or_default]
    pub(crate) pick: Option<(u64, Callback<u64>)>,
    #[prop_or_default]
    pub(crate) fields: Vec<Field>,
    #[prop_or_default]
    pub(crate) lit: Option<usize>,
    #[prop_or_default]
    pub(crate) light: Callback<Option<usize>>,
}

/// Draws a hex dump with eight bytes per line.
#[component]
pub(crate) fn Bytes(props: &BytesProps) -> Html {
    use_language();
    let cells: Vec<Cell> = cells(props);
    html! {
        <div
            class={classes!("hex", props.pick.is_some().then_some("pickable"))}
            role="img"
            aria-label={words::bytes(props.bytes.len())}
        >
            { for cells.chunks(LINE).enumerate().map(|(n, line)| html! {
                <div class="hex-row">
                    if line.iter().any(|cell| cell.starts_sector) {
                        <span class="boundary">{ words::SECTOR_BOUNDARY.html() }</span>
                    }
                    <span class="at">{ props.from + (n * LINE) as u64 }</span>
                    <span class="bytes">
                        { for line.iter().map(|cell| cell.draw(cell.byte.map_or("••".into(), digits), props)) }
                    </span>
                    <span class="chars">
                        { for line.iter().map(|cell| cell.draw(cell.byte.map_or("•".into(), printable), props)) }
                    </span>
                </div>
            }) }
        </div>
    }
}

/// A byte and how it is drawn.
struct Cell {
    offset: u64,
    /// `None` if it is masked.
    byte: Option<u8>,
    field: Option<usize>,
    lit: bool,
    is_flipped: bool,
    starts_sector: bool,
}

fn cells(props: &BytesProps) -> Vec<Cell> {
    let lit = props.lit.and_then(|lit| props.fields.get(lit));
    let is_lit = |at| lit.is_some_and(|field| (field.start..field.end).contains(&at));
    let is_masked = |at| props.fields.iter().any(|field| field.masks(at));
    let cell = |(at, byte): (u64, &u8)| Cell {
        offset: at,
        byte: (*byte == 0 || !is_masked(at)).then_some(*byte),
        field: field_at(&props.fields, at),
        lit: is_lit(at),
        is_flipped: props.flipped.contains(&at),
        starts_sector: at % SECTOR_BYTES == 0 && at > props.from,
    };
    (props.from..).zip(&props.bytes).map(cell).collect()
}

impl Cell {
    fn draw(&self, text: String, props: &BytesProps) -> Html {
        let (field, offset) = (self.field, self.offset);
        let (enter, leave) = (props.light.clone(), props.light.clone());
        let picked = props.pick.as_ref().filter(|(picked, _)| *picked == offset).map(|_| "picked");
        let onclick = props.pick.as_ref().map(|(_, pick)| pick.reform(move |_| offset));
        let shade = field.map(|field| (field % 2).to_string());
        html! {
            <span
                class={classes!("byte", picked, self.lit.then_some("lit"), self.is_flipped.then_some("flipped"),
                self.starts_sector.then_some("sector"), field.is_none().then_some("padding"))}
                data-shade={shade}
                {onclick}
                onmouseenter={Callback::from(move |_| enter.emit(field))}
                onmouseleave={Callback::from(move |_| leave.emit(None))}
            >
                { text }
            </span>
        }
    }
}

fn digits(byte: u8) -> String {
    format!("{byte:02x}")
}

#[derive(Properties, PartialEq)]
struct FieldsProps {
    #[prop_or_default]
    pub(crate) fields: Vec<Field>,
    #[prop_or_default]
    pub(crate) lit: Option<usize>,
    #[prop_or_default]
    pub(crate) light: Callback<Option<usize>>,
}

#[component]
fn Fields(props: &FieldsProps) -> Html {
    use_language();
    let one = |(n, field): (usize, &Field)| {
        let (enter, leave) = (props.light.clone(), props.light.clone());
        html! {
            <tr
                class={classes!((props.lit == Some(n)).then_some("lit"))}
                onmouseenter={Callback::from(move |_| enter.emit(Some(n)))}
                onmouseleave={Callback::from(move |_| leave.emit(None))}
            >
                <td>{ &field.name }</td>
                <td>
                    { field.content() }
                    if field.ok == Some(false) {
                        { " ✗ " }
                        { words::WRONG }
                    }
                </td>
                <td>{ format!("{}–{}", field.start, field.end.saturating_sub(1)) }</td>
            </tr>
        }
    };
    html! {
        <table class="fields">
            <tbody>{ for props.fields.iter().enumerate().map(one) }</tbody>
        </table>
    }
}

/// Draws the mark for a valid or invalid checksum.
pub(crate) fn crc(ok: bool) -> Html {
    if ok {
        html! { <span class="crc-ok" title={words::CRC_FITS.spoken()}>{ "✓" }</span> }
    } else {
        html! { <span class="crc-bad" title={words::CRC_WRONG.spoken()}>{ "✗" }</span> }
    }
}
