//! Masks the bytes, the fields and the summary of a WAL record, a database page or a `.snap` file.
//!
//! An intact record loses exactly what `log` masks. Pages have no checksums, so they are searched, as damaged records are.

use std::ops::Range;

use bytes::Bytes;
use etcd::proto::mvccpb::KeyValue;
use etcd::proto::{LoggedRequest, raftpb, walpb};
use etcd::wal::{FRAME_HEADER_BYTES, Frame};
use files::report::{Field, Piece};
use prost::Message as _;

use super::search::{in_log, in_rows};
use super::{HIDDEN, V2_USERS, find, mask_request, may_be_secret, without_value};

const PAGE_HEADER_BYTES: usize = 16;
/// The field of a `.snap` file that has the v2 store.
const V2_STORE: &str = "data.data";

/// Masks a WAL record. If it has a secret, its summary is hidden, and the masked request is returned for a new summary,
/// unless the record is damaged.
pub fn mask_record(piece: &mut Piece, frame: &Frame, is_intact: bool) -> Option<LoggedRequest> {
    let start = frame.offset + FRAME_HEADER_BYTES;
    let data = request_data(frame);
    let mut request = data.as_ref().and_then(|data| LoggedRequest::decode(data).ok());
    let removed = request.as_mut().map_or_default(mask_request);
    let mut secrets: Vec<Range<u64>> =
        removed.iter().map(|secret| range_of(secret, &frame.record, start)).collect();
    if !is_intact || (data.is_some() && request.is_none()) {
        secrets.extend(in_log(&frame.body, start));
    }
    if secrets.is_empty() {
        return None;
    }
    piece.mask(&secrets);
    piece.summary = HIDDEN.into();
    request.filter(|_| is_intact)
}

/// Whether a damaged record seems to have a secret, which the damage may have moved into any field.
pub fn has_secret(frame: &Frame) -> bool {
    !in_log(&frame.body, 0).is_empty()
}

/// Returns the data of a normal entry. The record's type is ignored, because the checksum does not cover it.
fn request_data(frame: &Frame) -> Option<Bytes> {
    let record = walpb::Record::decode(frame.record.clone()).ok()?;
    let entry = raftpb::Entry::decode(record.data?).ok()?;
    entry.data.filter(|_| entry.r#type == i32::from(raftpb::EntryType::EntryNormal))
}

/// Returns the file offsets of a decoded field. It shares the record's memory; a copy would mask the whole record.
fn range_of(field: &Bytes, record: &Bytes, start: u64) -> Range<u64> {
    let (first, length) = match record.element_offset(&field[0]) {
        Some(first) => (first, field.len()),
        None => (0, record.len()),
    };
    start + first as u64..start + (first + length) as u64
}

/// Masks a whole database page. `bytes` start at the piece's offset.
pub fn mask_page(piece: &mut Piece, bytes: &[u8]) {
    if piece.is_parsed_page {
        let mut secrets = in_rows(bytes, piece.offset);
        secrets.extend(damaged_secrets(piece, bytes));
        piece.mask(&secrets);
    } else {
        // An overflow page has no header.
        let id = bytes.first_chunk().map(|id| u64::from_le_bytes(*id));
        let has_header = id.and_then(|id| id.checked_mul(piece.length)) == Some(piece.offset);
        piece.mask_unparsed(if has_header { PAGE_HEADER_BYTES } else { 0 });
    }
}

/// Returns the ranges of the rows that may be Secrets and are no valid `KeyValue`. Their value can be in any field.
fn damaged_secrets(piece: &Piece, bytes: &[u8]) -> Vec<Range<u64>> {
    let is_valid = |row: &[u8]| {
        KeyValue::decode(row)
            .is_ok_and(|pair| pair.encode_to_vec() == row && *without_value(&pair.key) == pair.key)
    };
    let in_bytes = |offset: u64| usize::try_from(offset - piece.offset).ok();
    let mut found = Vec::new();
    for (at, field) in piece.fields.iter().enumerate() {
        let is_value = own_name(field).starts_with("value ");
        // The value of an inline bucket has rows of its own.
        let is_bucket = piece.fields.get(at + 1).is_some_and(|next| own_name(next) == "root");
        let row = in_bytes(field.start)
            .zip(in_bytes(field.end))
            .and_then(|(start, end)| bytes.get(start..end));
        if is_value
            && !is_bucket
            && row.is_some_and(|row| may_be_secret(row, row) && !is_valid(row))
        {
            found.push(field.start..field.end);
        }
    }
    found
}

fn own_name(field: &Field) -> &str {
    field.name.rsplit('.').next().unwrap_or_default()
}

/// Masks the v2 store in a `.snap` file or a part of it, if the store has users or Secrets. `bytes` start at the piece's
/// offset.
pub fn mask_snap(piece: &mut Piece, bytes: &[u8]) {
    if find(bytes, V2_USERS).is_some() || may_be_secret(bytes, bytes) {
        let store = piece.fields.iter().find(|field| field.name == V2_STORE);
        let store = store.filter(|_| piece.damage.is_none());
        piece.mask(&[store.map_or(0..u64::MAX, |field| field.start..field.end)]);
    }
}
