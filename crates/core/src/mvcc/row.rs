//! Encodes a `mvccpb.KeyValue` from borrowed bytes, and decodes one without copying it.
//!
//! Servers write the fields in field number order, each at most once. This module reads that canonical form without
//! allocating. Callers fall back to the general protobuf decoder for any other encoding.

use prost::Message as _;
use prost::encoding::{encode_varint, encoded_len_varint};

use crate::proto::mvccpb::KeyValue;
use crate::proto::usual::{lent, number};

/// A `mvccpb.KeyValue` that borrows its key and value from the encoded bytes.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Row<'a> {
    /// The key.
    pub key: &'a [u8],
    /// The revision that created the key in this generation.
    pub create_revision: i64,
    /// The revision of this change.
    pub mod_revision: i64,
    /// The number of writes in this generation, starting at 1.
    pub version: i64,
    /// The value.
    pub value: &'a [u8],
    /// The ID of the attached lease, or 0 for none.
    pub lease: i64,
}

impl<'a> Row<'a> {
    /// Decodes the canonical form. Returns `None` for any other bytes.
    pub fn read(bytes: &'a [u8]) -> Option<Self> {
        let (row, rest) = Self::read_before_value(bytes)?;
        let (value, rest) = lent(rest, 0x2a)?;
        let (lease, rest) = number(rest, 0x30)?;
        rest.is_empty().then_some(Self { value, lease, ..row })
    }

    /// Decodes the start of a row of `len` bytes that ends with its value. The result has an empty value.
    pub(crate) fn read_start(start: &'a [u8], len: usize) -> Option<Self> {
        let (row, rest) = Self::read_before_value(start)?;
        let (value_bytes, rest) = number(rest, 0x2a)?;
        let left = len - (start.len() - rest.len());
        (usize::try_from(value_bytes) == Ok(left)).then_some(row)
    }

    #[inline]
    fn read_before_value(bytes: &'a [u8]) -> Option<(Self, &'a [u8])> {
        let (key, rest) = lent(bytes, 0x0a)?;
        let (create_revision, rest) = number(rest, 0x10)?;
        let (mod_revision, rest) = number(rest, 0x18)?;
        let (version, rest) = number(rest, 0x20)?;
        Some((Self { key, create_revision, mod_revision, version, ..Self::default() }, rest))
    }

    /// Returns `prefix`, followed by the canonical form.
    pub(crate) fn encode_after(&self, prefix: &[u8]) -> Vec<u8> {
        let fields: [(u8, u64, &[u8]); 6] = [
            (0x0a, self.key.len() as u64, self.key),
            (0x10, self.create_revision.cast_unsigned(), &[]),
            (0x18, self.mod_revision.cast_unsigned(), &[]),
            (0x20, self.version.cast_unsigned(), &[]),
            (0x2a, self.value.len() as u64, self.value),
            (0x30, self.lease.cast_unsigned(), &[]),
        ];
        let fields = fields.iter().filter(|(_, number, _)| *number != 0);
        let lengths =
            fields.clone().map(|(_, it, bytes)| 1 + encoded_len_varint(*it) + bytes.len());
        let mut encoded = Vec::with_capacity(prefix.len() + lengths.sum::<usize>());
        encoded.extend_from_slice(prefix);
        for (tag, number, bytes) in fields {
            encoded.push(*tag);
            encode_varint(*number, &mut encoded);
            encoded.extend_from_slice(bytes);
        }
        encoded
    }

    /// Borrows the fields of a decoded `KeyValue`.
    pub(crate) fn of(kv: &'a KeyValue) -> Self {
        Self {
            key: &kv.key,
            create_revision: kv.create_revision,
            mod_revision: kv.mod_revision,
            version: kv.version,
            value: &kv.value,
            lease: kv.lease,
        }
    }
}

/// Whether the bytes are a valid `mvccpb.KeyValue`, in any encoding.
pub(super) fn is_key_value(bytes: &[u8]) -> bool {
    Row::read(bytes).is_some() || KeyValue::decode(bytes).is_ok()
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;

    use super::*;

    fn sample() -> KeyValue {
        KeyValue {
            key: Bytes::from_static(b"key"),
            create_revision: 300,
            mod_revision: i64::MAX,
            version: 1,
            value: Bytes::from(vec![7; 200]),
            lease: 5,
        }
    }

    #[test]
    fn a_row_says_what_the_general_decoder_says_or_nothing() {
        let bytes = sample().encode_to_vec();
        let row = Row::read(&bytes).unwrap();
        assert_eq!(row, Row::of(&sample()));
        for at in 0..bytes.len() * 8 {
            let mut flipped = bytes.clone();
            flipped[at / 8] ^= 1 << (at % 8);
            let Some(row) = Row::read(&flipped) else { continue };
            let general = KeyValue::decode(&flipped[..]).unwrap();
            assert_eq!(row, Row::of(&general), "bit {at}");
        }
        for len in 0..bytes.len() {
            if let Some(row) = Row::read(&bytes[..len]) {
                let general = KeyValue::decode(&bytes[..len]).unwrap();
                assert_eq!(row, Row::of(&general), "{len}");
            }
        }
    }

    #[test]
    fn a_row_is_encoded_as_the_general_encoder_does() {
        let tombstone = KeyValue { key: "key".into(), ..KeyValue::default() };
        for kv in [sample(), KeyValue { lease: -1, value: Bytes::new(), ..sample() }, tombstone] {
            assert_eq!(
                Row::of(&kv).encode_after(b"name"),
                [b"name", &kv.encode_to_vec()[..]].concat()
            );
        }
    }

    #[test]
    fn the_start_of_a_row_gives_its_fields_or_nothing() {
        let kv = KeyValue { lease: 0, ..sample() };
        let bytes = kv.encode_to_vec();
        let value_start = bytes.len() - kv.value.len();
        for len in 0..=bytes.len() {
            let expected = (len >= value_start).then_some(Row { value: &[], ..Row::of(&kv) });
            assert_eq!(Row::read_start(&bytes[..len], bytes.len()), expected, "{len} bytes");
        }
        let leased = sample().encode_to_vec();
        assert_eq!(Row::read_start(&leased[..50], leased.len()), None, "the rest is unchecked");
    }

    #[test]
    fn what_is_not_in_the_usual_form_is_left_to_the_general_decoder() {
        // A lease in front of the key, and a negative number, which takes ten bytes.
        let mut bytes = b"\x30\x05".to_vec();
        bytes.extend_from_slice(&KeyValue { lease: 0, ..sample() }.encode_to_vec());
        assert_eq!(Row::read(&bytes), None);
        assert!(is_key_value(&bytes));
        let negative = KeyValue { lease: -1, ..sample() };
        assert_eq!(Row::read(&negative.encode_to_vec()), None);
        assert!(is_key_value(&negative.encode_to_vec()));
    }
}
