//! The format of one record: a payload with a checksum.
//!
//! ```text
//! u8      schema
//! u64 LE  xxh3 of the payload
//! …       payload
//! ```

use phrase::{Phrase, Say, say};
use thiserror::Error;
use xxhash_rust::xxh3::xxh3_64;

use super::layout::{Key, SCHEMA};

const HEADER_BYTES: usize = 9;

/// Maximum payload size of one record.
pub const PAYLOAD_BYTES_MAX: usize = super::layout::RECORD_BYTES_MAX - HEADER_BYTES;

/// Describes a corrupt record.
#[derive(Debug, Clone, PartialEq, Eq, Error, Say)]
#[say("{key}: {what}")]
pub struct Damage {
    /// The object store and the key, formatted for display.
    pub key: String,
    /// What is wrong with the record.
    pub what: Phrase,
}

impl Damage {
    /// Damage of the record at `key`.
    pub fn at(key: Key, what: impl Into<Phrase>) -> Self {
        Self { key: key.to_string(), what: what.into() }
    }
}

/// Adds the header to a payload.
pub fn seal(payload: &[u8]) -> Vec<u8> {
    assert!(payload.len() <= PAYLOAD_BYTES_MAX, "a record of {} bytes", payload.len());
    let mut record = Vec::with_capacity(HEADER_BYTES + payload.len());
    record.push(SCHEMA);
    record.extend(xxh3_64(payload).to_le_bytes());
    record.extend(payload);
    record
}

/// Verifies a record and returns its payload.
pub fn open(key: Key, record: &[u8]) -> Result<&[u8], Damage> {
    match inspect(record) {
        (payload, None) => Ok(payload),
        (_, Some(what)) => Err(Damage::at(key, what)),
    }
}

/// Like [`inspect`], but reuses the record's memory.
pub fn into_payload(mut record: Vec<u8>) -> (Vec<u8>, Option<Phrase>) {
    let (payload, what) = inspect(&record);
    let header_bytes = record.len() - payload.len();
    record.drain(..header_bytes);
    (record, what)
}

/// Returns a record's payload even if it is corrupt, together with the damage.
pub fn inspect(record: &[u8]) -> (&[u8], Option<Phrase>) {
    let Some((header, payload)) = record.split_first_chunk::<HEADER_BYTES>() else {
        return (&[], Some(say!("{} bytes are no record", record.len())));
    };
    let [schema, sum @ ..] = *header;
    let what = if schema != SCHEMA {
        Some(say!("schema {schema}, this build reads {SCHEMA}"))
    } else if u64::from_le_bytes(sum) != xxh3_64(payload) {
        Some(say!("checksum mismatch"))
    } else {
        None
    };
    (payload, what)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_flipped_bit_is_seen() {
        let record = seal(b"what was acknowledged");
        assert_eq!(open(Key::Writer, &record), Ok(&b"what was acknowledged"[..]));
        for bit in 0..record.len() * 8 {
            let mut damaged = record.clone();
            damaged[bit / 8] ^= 1 << (bit % 8);
            let damage = open(Key::Actions(3), &damaged).expect_err("a flipped bit");
            assert_eq!(damage.key, "actions [3]");
        }
    }

    #[test]
    fn a_cut_record_is_seen() {
        let record = seal(b"whole");
        for len in 0..record.len() {
            assert!(open(Key::Writer, &record[..len]).is_err(), "{len} bytes pass");
        }
    }
}
