//! Masks Kubernetes Secrets in the bytes, fields and values that the reader sends to the page.
//!
//! A Secret is recognized by the first bytes of its value, even if two of them are wrong, or else by the key before
//! it, so damaged records need no parsing. Free pages and unreadable ranges may hold the rest of a Secret without its first bytes. All their bytes are
//! therefore masked, except for the header and zeros.
//!
//! Keys, offsets, lengths, checksums and descriptions of damage are never masked.

use std::ops::Range;

use etcd_datadir::masking::is_secret_key;
use files::DataFile;
use files::report::{Field, Piece};
use prost::encoding::decode_varint;
use sim::view::KeyView;

use web_protocol::reader::MASKED;

/// The envelope of a Secret, up to the length of the object.
const PROTOBUF_START: &[u8] = b"k8s\0\n\x0c\n\x02v1\x12\x06Secret\x12";
const JSON_START: &str = r#"{"kind":"Secret","apiVersion":"v1","#;
const ENCRYPTED_START: &str = "k8s:enc:";
/// Protobuf tags: of the key, of the numbers in a `KeyValue`, and of the value in a `PutRequest` and a `KeyValue`.
const KEY_TAG: u8 = 0x0a;
const REVISION_TAGS: [u8; 3] = [0x10, 0x18, 0x20];
const VALUE_TAGS: [u8; 2] = [0x12, 0x2a];
/// A namespace has at most 63 characters, and a name 253.
const KEY_BYTES_MAX: usize = 512;
const WRONG_BYTES_MAX: usize = 2;
/// etcd's default limit for a request.
const SECRET_BYTES_MAX: u64 = 3 << 19;
/// The size of a page header, which is more than the header of a WAL record.
const HEADER_BYTES: usize = 16;
const MASK: &str = "••••••••";

/// Returns the ranges of the Secrets in `bytes`, as offsets in a file in which `bytes` starts at `offset`. A range may
/// end after `bytes`.
fn find(bytes: &[u8], offset: u64) -> Vec<Range<u64>> {
    let mut found = Vec::new();
    for at in 0..bytes.len() {
        let (before, rest) = bytes.split_at(at);
        let (start, end) = if let Some(object) = after(PROTOBUF_START, rest) {
            // The value and the object each have a length, and one of the two may be damaged.
            let digits = object.iter().take(3).take_while(|byte| **byte >= 0x80).count() + 1;
            let start = (PROTOBUF_START.len() + digits) as u64;
            (start, start + length(&object[..digits.min(object.len())]))
        } else if after(JSON_START.as_bytes(), rest).is_some() {
            (JSON_START.len() as u64, 0)
        } else {
            let value = damaged_value(rest).unwrap_or_default();
            let at = offset + at as u64;
            found.extend((!value.is_empty()).then(|| at + value.start..at + value.end));
            continue;
        };
        let digits =
            before.iter().rev().skip(1).take(3).take_while(|byte| **byte >= 0x80).count() + 1;
        let end = end.max(length(&before[at.saturating_sub(digits)..]));
        let at = offset + at as u64;
        found.push(at + start..at + end.max(start));
    }
    found
}

/// Reads a `PutRequest` or `KeyValue` with the key of a Secret. Returns the range of its value, unless the value's first
/// bytes show that it is a Secret or that it is encrypted.
fn damaged_value(bytes: &[u8]) -> Option<Range<u64>> {
    let mut rest = bytes.strip_prefix(&[KEY_TAG])?;
    let key_bytes = usize::try_from(decode_varint(&mut rest).ok()?).ok()?;
    let key = rest.split_off(..key_bytes)?;
    if key_bytes > KEY_BYTES_MAX || !key.iter().all(u8::is_ascii_graphic) || !is_secret_key(key) {
        return None;
    }
    let mut tag = *rest.split_off_first()?;
    while REVISION_TAGS.contains(&tag) {
        decode_varint(&mut rest).ok()?;
        tag = *rest.split_off_first()?;
    }
    let length = decode_varint(&mut rest).ok()?.min(SECRET_BYTES_MAX);
    let is_known = rest.starts_with(ENCRYPTED_START.as_bytes())
        || [PROTOBUF_START, JSON_START.as_bytes()].iter().any(|start| after(start, rest).is_some());
    let start = (bytes.len() - rest.len()) as u64;
    (VALUE_TAGS.contains(&tag) && !is_known).then_some(start..start + length)
}

/// Returns the bytes after `start`, if they begin with it.
fn after<'a>(start: &[u8], bytes: &'a [u8]) -> Option<&'a [u8]> {
    let (head, rest) = bytes.split_at_checked(start.len())?;
    let mut wrong = head.iter().zip(start).filter(|(found, expected)| found != expected);
    wrong.nth(WRONG_BYTES_MAX).is_none().then_some(rest)
}

/// Decodes a protobuf varint.
fn length(digits: &[u8]) -> u64 {
    digits.iter().rev().fold(0, |length, digit| length << 7 | u64::from(digit & 0x7f))
}

/// Returns the ranges of the Secrets that overlap a range of a file.
pub(super) fn in_file(file: &DataFile, range: &Range<u64>) -> Vec<Range<u64>> {
    let start = range.start.saturating_sub(SECRET_BYTES_MAX);
    let bytes = file.range(start, range.end.min(file.len()).saturating_sub(start));
    let mut found = find(&bytes.unwrap_or_default(), start);
    found.retain(|secret| overlap(secret, range));
    found
}

pub(super) fn overlap(one: &Range<u64>, other: &Range<u64>) -> bool {
    one.start < other.end && other.start < one.end
}

/// Masks a record or a page, and adds a field named [`MASKED`] for each masked range.
pub(super) fn mask_piece(piece: &mut Piece) {
    let Piece { offset, length, bytes, fields, .. } = piece;
    let mut ranges = find(bytes, *offset);
    // The fields of a long record continue after its first bytes.
    for field in fields.iter_mut() {
        let is_secret = ranges.iter().any(|range| overlap(range, &(field.start..field.end)));
        field
            .text
            .iter_mut()
            .filter(|text| is_secret || text.starts_with(JSON_START))
            .for_each(mask);
        // After a wrong length, the bytes of a Secret may have been read as numbers.
        field.value.take_if(|_| is_secret);
    }
    for (at, byte) in (*offset..).zip(bytes.iter_mut()) {
        if ranges.iter().any(|range| range.contains(&at)) {
            *byte = u8::MAX;
        }
    }
    // The summary quotes the value, which has an escape or a brace among its first characters unless it is damaged.
    let damaged = piece
        .summary
        .find(" = ")
        .map(|at| at + 3)
        .filter(|at| !piece.summary[*at..].starts_with("k8s\\"));
    let value = piece.summary.find(['\\', '{']).into_iter().chain(damaged).min();
    if let Some(at) = value.filter(|_| !ranges.is_empty()) {
        piece.summary = format!("{}{MASK}", &piece.summary[..at]).into();
    }
    let end = *offset + *length;
    let body = bytes.get_mut(HEADER_BYTES..).unwrap_or_default();
    if matches!(&*piece.kind, "free" | "unreached" | "damaged")
        && body.iter().any(|byte| *byte != 0)
    {
        body.iter_mut().filter(|byte| **byte != 0).for_each(|byte| *byte = u8::MAX);
        fields.iter_mut().filter_map(|field| field.text.as_mut()).for_each(mask);
        ranges.clear();
        ranges.push(*offset + HEADER_BYTES as u64..end);
    }
    fields.extend(ranges.iter().map(|range| Field::new(MASKED, range.start..range.end.min(end))));
}

/// Masks all values of a key that holds a Secret. Encrypted values stay, because they show the name of their key.
pub(super) fn mask_key(key: &mut KeyView) {
    let is_named = key.key.contains("/secrets/");
    let earlier = key.earlier.iter_mut().filter_map(|earlier| earlier.value.as_mut());
    for value in key.value.iter_mut().chain(earlier) {
        let is_secret = is_named
            || value.contains(r"v1\u{12}\u{6}Secret\u{12}")
            || value.starts_with(JSON_START);
        if is_secret && !value.starts_with(ENCRYPTED_START) {
            mask(value);
        }
    }
}

fn mask(text: &mut String) {
    MASK.clone_into(text);
}
