//! Draws the damage as a hex dump, and a flipped bit in binary.

use std::ops::Range;

use files::report::{DamageAt, Field, overlap};
use phrase::{Phrase, say};

use super::flip::{Flip, is_key, is_value, own_name, text};
use super::{Subject, cell, element, group, linked, section};
use crate::directory::Directory;
use web_protocol::element::Element;

/// Bytes in a line.
const LINE: u64 = 8;
/// Lines that are shown.
const LINES: u64 = 8;
/// Lines that are shown before the damaged byte, at most.
const LINES_BEFORE: u64 = 5;

/// Whether the damage has a place in a file. Damage without a place has offset 0 and length 0.
pub(super) fn exist(directory: &Directory, damage: &DamageAt) -> bool {
    let at = damage.byte.unwrap_or(damage.offset);
    at + damage.length > 0 && directory.file(&damage.file).is_some_and(|file| at < file.len())
}

/// Returns the bytes, and next to them the flipped bit or the description of the damage.
pub(super) fn figures(subject: &Subject<'_>) -> Vec<Element> {
    let second = match subject.flip {
        Some(flip) => bits(subject, flip),
        None => section(
            say!("What is wrong"),
            vec![
                linked(subject.damage.record.clone(), None),
                element("p", "", subject.damage.detail.clone()),
            ],
        ),
    };
    dump(subject).into_iter().chain([second]).collect()
}

fn dump(subject: &Subject<'_>) -> Option<Element> {
    let Subject { directory, damage, record, flip, .. } = *subject;
    let file = directory.file(&damage.file).filter(|_| exist(directory, damage))?;
    let row = flip.and_then(|flip| flip.record.clone()).or_else(|| directory.record(record?));
    let (extent, fields) = match row {
        Some(row) => (row.piece.offset..row.piece.offset + row.piece.length, row.piece.fields),
        None => (0..file.len(), Vec::new()),
    };
    let at = damage.byte.unwrap_or(damage.offset);
    let start =
        extent.start + (at.saturating_sub(extent.start) / LINE).saturating_sub(LINES_BEFORE) * LINE;
    let shown = start..(start + LINES * LINE).min(extent.end.max(at + 1)).min(file.len());
    let bytes = file.range(start, shown.end.checked_sub(start)?).ok()?;
    let dump = Dump { subject, fields: &fields, secrets: directory.secrets(file, &shown), shown };
    let mut lines = Vec::new();
    for (offset, bytes) in (start..).step_by(8).zip(bytes.chunks(8)) {
        lines.extend(dump.line(offset, bytes));
    }
    // The names of etcd's files are mostly zeros.
    let path = damage.file.replace("000000000000000", "0…").replace("000000000000", "0…");
    let note = match damage.length {
        0 | 1 => say!("Around offset {at} of {path}"),
        length => say!("{length} bytes at offset {} of {path}", damage.offset),
    };
    let title = say!("{}, byte for byte", subject.name());
    let mut cells = vec![linked(note, record), group("dump", lines)];
    if !dump.secrets.is_empty() {
        let note = say!(
            "The bytes of Secrets and passwords are masked here. The other tabs can show them."
        );
        cells.push(linked(note, None));
    }
    Some(section(title, cells))
}

/// Some lines of a file, with the fields of their record.
struct Dump<'a> {
    subject: &'a Subject<'a>,
    fields: &'a [Field],
    /// These ranges are masked, except for the wrong byte.
    secrets: Vec<Range<u64>>,
    shown: Range<u64>,
}

impl Dump<'_> {
    /// Returns the four columns of a line: offset, hexadecimal, characters, and the names of its fields.
    fn line(&self, offset: u64, bytes: &[u8]) -> [Element; 4] {
        let (mut hex, mut characters) = (Vec::new(), Vec::new());
        for (at, byte) in (offset..).zip(bytes) {
            let (digits, character) = match *byte {
                _ if self.is_secret(&(at..at + 1)) && self.wrong() != Some(at) => {
                    ("••".into(), '•')
                }
                byte if byte.is_ascii_graphic() => (format!("{byte:02x}"), char::from(byte)),
                byte => (format!("{byte:02x}"), '·'),
            };
            hex.push(cell(self.class(at), digits.into()));
            characters.push(cell(self.class(at), character.to_string().into()));
        }
        let line = offset..offset + LINE;
        let is_here = |field: &&Field| self.anchor(field).is_some_and(|at| line.contains(&at));
        let names = self.fields.iter().filter(is_here).filter_map(|field| self.name(field));
        let is_hit = self.wrong().is_some_and(|at| line.contains(&at));
        [
            cell("quiet", offset.to_string().into()),
            group("octets", hex),
            group("characters", characters),
            cell(if is_hit { "names hit" } else { "names" }, Phrase::list(names)),
        ]
    }

    /// Returns the first wrong byte, if it is known.
    fn wrong(&self) -> Option<u64> {
        let damage = self.subject.damage;
        damage.byte.or((damage.length == 1).then_some(damage.offset))
    }

    fn is_secret(&self, range: &Range<u64>) -> bool {
        self.secrets.iter().any(|secret| overlap(secret, range))
    }

    fn is_hit(&self, field: &Field) -> bool {
        self.subject.flip.and_then(Flip::field) == Some(field)
    }

    fn class(&self, at: u64) -> &'static str {
        match self.fields.iter().rfind(|field| (field.start..field.end).contains(&at)) {
            _ if self.wrong() == Some(at) => "hit",
            Some(field) if self.is_hit(field) => "near",
            Some(field) if is_key(field) || field.name == "crc" => "named",
            _ => "",
        }
    }

    /// Returns the byte whose line names a field: the wrong byte, or the middle of what is shown of the field.
    fn anchor(&self, field: &Field) -> Option<u64> {
        let (start, end) = (field.start.max(self.shown.start), field.end.min(self.shown.end));
        match own_name(field) {
            _ if self.is_hit(field) => self.wrong(),
            "put" => Some(field.start),
            _ => (start < end).then(|| start.midpoint(end - 1)),
        }
    }

    fn name(&self, field: &Field) -> Option<Phrase> {
        let Subject { flip, is_restored, directory, .. } = *self.subject;
        // The fields come from the restored record, so the damaged field's own content is not what is on disk.
        let content = match flip.filter(|_| self.is_hit(field)).map(|flip| &flip.word) {
            _ if self.is_secret(&(field.start..field.end)) => None,
            Some(Some(word)) if !is_restored => Some(word.found()),
            Some(None) if !is_restored => None,
            _ if field.name == "crc" && field.value.is_some() => {
                field.value.map(|crc| format!("{crc:08x}"))
            }
            _ => {
                field.value.map(|value| value.to_string()).or_else(|| text(field).map(String::from))
            }
        };
        let name = match own_name(field) {
            "header" | "length" if !field.name.contains('.') => return Some(say!("Record length")),
            "put" => return Some(say!("Put request")),
            "ID" if field.name.contains("header") => return Some(say!("Request ID")),
            "padding" => return Some(say!("Padding")),
            "crc" => say!("Checksum"),
            "key" => say!("field" => "Key"),
            "path" => say!("field" => "Path"),
            _ if is_value(field) => say!("field" => "Value"),
            "type" if directory.is_etcd() && !self.is_hit(field) => return None,
            _ if content.is_none() && !self.is_hit(field) => return None,
            name => name.into(),
        };
        Some(match content {
            Some(content) => say!("{name} `{}`", content.replace('`', "\\x60")),
            None => name,
        })
    }
}

fn bits(subject: &Subject<'_>, flip: &Flip) -> Element {
    let Flip { byte, bit, written, .. } = *flip;
    let (note, rows) = if subject.is_restored {
        let rows = [bit_row(flip, say!("Original"), true), bit_row(flip, say!("Repaired"), false)];
        (say!("The repair flipped bit {bit} back."), rows)
    } else {
        let was = written >> bit & 1;
        let rows = [bit_row(flip, say!("Written"), false), bit_row(flip, say!("On disk"), true)];
        (say!("Bit {bit} was written as {was} and now reads {}.", 1 - was), rows)
    };
    let cells = vec![
        linked(note, None),
        group("bits", rows.concat()),
        group("sums", checksums(subject, flip)),
    ];
    section(say!("Byte {byte}, bit for bit"), cells)
}

/// Returns a label, the eight bits, and the text that the byte is part of.
fn bit_row(flip: &Flip, label: Phrase, is_flipped: bool) -> Vec<Element> {
    let byte = flip.written ^ (u8::from(is_flipped) << flip.bit);
    let class = if is_flipped { "broken" } else { "agreed" };
    let mut row = vec![cell("", label)];
    for bit in (0..8).rev() {
        let class = format!("bit {}", if bit == flip.bit { class } else { "" });
        row.push(cell(&class, (byte >> bit & 1).to_string().into()));
    }
    let text = match &flip.word {
        Some(word) => vec![
            cell("", (&word.before).into()),
            cell(class, (&word.character[usize::from(is_flipped)]).into()),
            cell("", (&word.after).into()),
        ],
        None => vec![cell(class, format!("{byte:#04x}").into())],
    };
    let is_long = flip.word.as_ref().is_some_and(|word| word.written().len() > 8);
    row.push(group(if is_long { "text long" } else { "text" }, text));
    row
}

/// Compares the checksums, three cells to a row, if the bit is in the data that they cover.
fn checksums(subject: &Subject<'_>, flip: &Flip) -> Vec<Element> {
    let Some((record, computed)) = flip.record.as_ref().zip(subject.damage.computed_checksum)
    else {
        return Vec::new();
    };
    let is_in_frame =
        flip.field().is_none_or(|field| matches!(&*field.name, "crc" | "header" | "length"));
    if is_in_frame || !record.crc_ok {
        return Vec::new();
    }
    let (found, written) = match &flip.word {
        Some(word) => (word.found(), word.written()),
        None => {
            (format!("{:#04x}", flip.written ^ (1 << flip.bit)), format!("{:#04x}", flip.written))
        }
    };
    let sum = |checksum: u32| cell("mono", format!("{checksum:08x}").into());
    let with = |text: String| cell("", say!("Computed with `{text}`"));
    vec![
        cell("", say!("Checksum in the record")),
        sum(record.crc),
        cell("", Phrase::new()),
        with(found),
        sum(computed),
        cell("broken", say!("✗ differs")),
        with(written),
        sum(record.crc),
        cell("agreed", say!("✓ matches")),
    ]
}
