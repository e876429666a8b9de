//! The key-value pairs that a range read returns, stored in a single allocation.

use std::vec;

use bytes::Bytes;
use prost::{DecodeError, Message as _};

use super::row::Row;
use crate::proto::mvccpb::KeyValue;

/// An ordered list of key-value pairs.
///
/// One allocation holds all keys and values. [`Self::iter`] borrows them for free, and [`Self::keep`] creates an owned
/// handle for a pair that is needed longer.
#[derive(Debug, Clone, Default)]
pub struct KeyValues {
    placed: Vec<RowSpan>,
    bytes: Bytes,
}

/// A row's metadata, with the start and length of its key and value.
#[derive(Debug, Clone, Copy, Default)]
struct RowSpan {
    create_revision: i64,
    mod_revision: i64,
    version: i64,
    lease: i64,
    key: (usize, usize),
    value: (usize, usize),
}

impl KeyValues {
    /// The number of pairs.
    pub fn len(&self) -> usize {
        self.placed.len()
    }

    /// Whether there are no pairs.
    pub fn is_empty(&self) -> bool {
        self.placed.is_empty()
    }

    /// Iterates over borrowed rows.
    pub fn iter(&self) -> impl ExactSizeIterator<Item = Row<'_>> {
        let lent = |(start, len): (usize, usize)| &self.bytes[start..start + len];
        self.placed.iter().map(move |placed| {
            let RowSpan { create_revision, mod_revision, version, lease, key, value } = *placed;
            let (key, value) = (lent(key), lent(value));
            Row { key, create_revision, mod_revision, version, value, lease }
        })
    }

    /// Converts a row from [`Self::iter`] to an owned pair that shares this list's allocation.
    pub fn keep(&self, row: Row<'_>) -> KeyValue {
        let Row { key, create_revision, mod_revision, version, value, lease } = row;
        let [key, value] = [key, value].map(|lent| self.bytes.slice_ref(lent));
        KeyValue { key, create_revision, mod_revision, version, value, lease }
    }
}

impl PartialEq for KeyValues {
    /// Compares the rows, ignoring their layout in memory.
    fn eq(&self, other: &Self) -> bool {
        self.iter().eq(other.iter())
    }
}

impl IntoIterator for KeyValues {
    type Item = KeyValue;
    type IntoIter = vec::IntoIter<KeyValue>;

    fn into_iter(self) -> Self::IntoIter {
        self.iter().map(|row| self.keep(row)).collect::<Vec<_>>().into_iter()
    }
}

/// The maximum number of bytes to reserve for rows that have not been read yet.
const RESERVED_BYTES_MAX: usize = 64 << 10;
/// Extra bytes to reserve per row, because revisions and versions are encoded with variable length.
const NUMBERS_BYTES: usize = 4;

/// Collects rows that arrive in any order. Each row is copied whole, because in wasm every copy costs a call, and a row
/// has only about twenty bytes besides its key and value.
pub(super) struct Reader {
    placed: Vec<RowSpan>,
    bytes: Vec<u8>,
}

impl Reader {
    /// Reserves slots for `count` rows.
    pub(super) fn of(count: usize) -> Self {
        Self { placed: vec![RowSpan::default(); count], bytes: Vec::new() }
    }

    /// Decodes a row into slot `at`.
    pub(super) fn set(&mut self, at: usize, bytes: &[u8]) -> Result<(), DecodeError> {
        if let Some(row) = Row::read(bytes) {
            self.copy(at, row, bytes);
            return Ok(());
        }
        let kv = KeyValue::decode(bytes)?;
        let bytes = [&kv.key[..], &kv.value].concat();
        let (key, value) = bytes.split_at(kv.key.len());
        self.copy(at, Row { key, value, ..Row::of(&kv) }, &bytes);
        Ok(())
    }

    /// Stores a row whose key and value are slices of `bytes`.
    fn copy(&mut self, at: usize, row: Row<'_>, bytes: &[u8]) {
        let Row { key, create_revision, mod_revision, version, value, lease } = row;
        let start = self.bytes.len();
        let place = |field: &[u8]| match field.len() {
            // An omitted field is not a slice of `bytes`.
            0 => (start, 0),
            len => (start + field.as_ptr().addr() - bytes.as_ptr().addr(), len),
        };
        let (key, value) = (place(key), place(value));
        if self.bytes.capacity() == 0 {
            // Rows usually have about the same size.
            let others = self.placed.len() - 1;
            let extra_bytes = (bytes.len() + NUMBERS_BYTES).saturating_mul(others);
            self.bytes.reserve_exact(bytes.len() + extra_bytes.min(RESERVED_BYTES_MAX));
        }
        self.bytes.extend_from_slice(bytes);
        self.placed[at] = RowSpan { create_revision, mod_revision, version, lease, key, value };
    }

    /// Removes the slots that were never filled.
    pub(super) fn drop_unset(&mut self) {
        self.placed.retain(|row| row.mod_revision != 0);
    }

    pub(super) fn finish(self) -> KeyValues {
        KeyValues { placed: self.placed, bytes: self.bytes.into() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rows_that_are_read_in_any_order_and_form_come_out_in_theirs() {
        let kv = |number: i64| KeyValue {
            key: Bytes::from(format!("key{number}")),
            mod_revision: number,
            value: Bytes::from(vec![7; 200]),
            // Every third row needs the general decoder.
            lease: if number % 3 == 0 { -1 } else { 0 },
            ..KeyValue::default()
        };
        let mut reader = Reader::of(10);
        for at in (0..10_usize).map(|at| at * 7 % 10) {
            reader.set(at, &kv(at.try_into().unwrap()).encode_to_vec()).unwrap();
        }
        let kvs = reader.finish();
        let expected: Vec<KeyValue> = (0..10).map(kv).collect();
        assert!(kvs.iter().eq(expected.iter().map(Row::of)), "lent");
        assert_eq!(kvs.into_iter().collect::<Vec<_>>(), expected, "kept");
        assert!(Reader::of(1).set(0, b"\x0a\x09").is_err(), "what cannot be decoded");
        assert!(Reader::of(0).finish().is_empty(), "nothing");
    }
}
