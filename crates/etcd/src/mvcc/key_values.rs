//! The keys of a range with their values: read, and in one piece of memory.

use std::vec;

use bytes::Bytes;
use prost::{DecodeError, Message as _};

use super::row::Row;
use crate::proto::mvccpb::KeyValue;

/// Keys with their values, in an order.
///
/// One allocation holds the bytes of all of them: they are lent, see [`Self::iter`], and a handle of its own
/// costs something only for those that are to be kept, see [`Self::keep`].
#[derive(Debug, Clone, Default)]
pub struct KeyValues {
    placed: Vec<Placed>,
    bytes: Bytes,
}

/// A row, and where its key and its value lie: start and length.
#[derive(Debug, Clone, Copy, Default)]
struct Placed {
    create_revision: i64,
    mod_revision: i64,
    version: i64,
    lease: i64,
    key: (usize, usize),
    value: (usize, usize),
}

impl KeyValues {
    /// How many.
    pub fn len(&self) -> usize {
        self.placed.len()
    }

    /// Whether there are none.
    pub fn is_empty(&self) -> bool {
        self.placed.is_empty()
    }

    /// All of them, lent.
    pub fn iter(&self) -> impl ExactSizeIterator<Item = Row<'_>> {
        let lent = |(start, len): (usize, usize)| &self.bytes[start..start + len];
        self.placed.iter().map(move |placed| {
            let Placed { create_revision, mod_revision, version, lease, key, value } = *placed;
            let (key, value) = (lent(key), lent(value));
            Row { key, create_revision, mod_revision, version, value, lease }
        })
    }

    /// One that [`Self::iter`] lends, for as long as it is wanted: it shares the memory of all.
    pub fn keep(&self, row: Row<'_>) -> KeyValue {
        let Row { key, create_revision, mod_revision, version, value, lease } = row;
        let [key, value] = [key, value].map(|lent| self.bytes.slice_ref(lent));
        KeyValue { key, create_revision, mod_revision, version, value, lease }
    }
}

impl PartialEq for KeyValues {
    /// By what they are, wherever that lies.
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

/// Room that is made before all rows are known.
const RESERVED_BYTES_MAX: usize = 64 << 10;
/// By how much a row may be longer than another because its revisions and its version are.
const NUMBERS_BYTES: usize = 4;

/// Reads rows that come in any order. Each is copied whole: in wasm a copy costs a call, however few its
/// bytes are, and beside key and value a row has some twenty.
pub(super) struct Reader {
    placed: Vec<Placed>,
    bytes: Vec<u8>,
}

impl Reader {
    /// Makes room for `count` rows.
    pub(super) fn of(count: usize) -> Self {
        Self { placed: vec![Placed::default(); count], bytes: Vec::new() }
    }

    /// Reads the row that is to stand at a place.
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

    /// Takes a row whose key and value lie in `bytes`.
    fn copy(&mut self, at: usize, row: Row<'_>, bytes: &[u8]) {
        let Row { key, create_revision, mod_revision, version, value, lease } = row;
        let start = self.bytes.len();
        let place = |field: &[u8]| match field.len() {
            // What is left out stands nowhere.
            0 => (start, 0),
            len => (start + field.as_ptr().addr() - bytes.as_ptr().addr(), len),
        };
        let (key, value) = (place(key), place(value));
        if self.bytes.capacity() == 0 {
            // Rows are mostly of one size, but for their numbers.
            let others = self.placed.len() - 1;
            let room = (bytes.len() + NUMBERS_BYTES).saturating_mul(others);
            self.bytes.reserve_exact(bytes.len() + room.min(RESERVED_BYTES_MAX));
        }
        self.bytes.extend_from_slice(bytes);
        self.placed[at] = Placed { create_revision, mod_revision, version, lease, key, value };
    }

    /// Removes the places for which no row was read.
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
            // Every third has no usual form.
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
