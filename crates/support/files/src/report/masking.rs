//! Removes confidential bytes from a [`Piece`]. Each engine finds their ranges.
//!
//! Offsets, lengths, checksums and descriptions of damage are never masked.

use std::ops::Range;

use super::{Field, Piece};

/// Replaces a masked value. It is not base64, so a program cannot mistake it for the value.
pub const HIDDEN: &str = "(hidden)";

/// The name of a field whose bytes are masked. Those that are still zero are not masked.
const MASKED: &str = "masked";

/// Whether two ranges have a byte in common.
pub fn overlap(one: &Range<u64>, other: &Range<u64>) -> bool {
    one.start.max(other.start) < one.end.min(other.end)
}

/// Counts the first bytes that differ from `start`, so that damaged data can be recognized.
pub fn wrong_bytes(bytes: &[u8], start: &[u8]) -> Option<usize> {
    let pairs = bytes.get(..start.len())?.iter().zip(start);
    Some(pairs.filter(|(found, expected)| found != expected).count())
}

impl Field {
    /// Whether this field marks the byte at a file offset as masked.
    pub fn masks(&self, offset: u64) -> bool {
        (self.start..self.end).contains(&offset) && self.name == MASKED
    }
}

impl Piece {
    /// Masks the bytes at these file offsets, and the fields that have one of them.
    pub fn mask(&mut self, secrets: &[Range<u64>]) {
        for field in &mut self.fields {
            if secrets.iter().any(|secret| overlap(secret, &(field.start..field.end))) {
                hide_text(field);
                // After a wrong length, the bytes of a secret may have been read as numbers.
                field.value = None;
            }
        }
        for (at, byte) in (self.offset..).zip(&mut self.bytes) {
            if secrets.iter().any(|secret| secret.contains(&at)) {
                *byte = u8::MAX;
            }
        }
        for secret in secrets {
            self.mark(secret);
        }
    }

    /// Masks all text, and all bytes after a header except zeros. This is for a piece that cannot be parsed, which may
    /// have the rest of a secret without the bytes that identify it.
    pub fn mask_unparsed(&mut self, header_bytes: usize) {
        let start = self.offset + header_bytes as u64;
        self.fields.iter_mut().filter(|field| field.end > start).for_each(hide_text);
        let body = self.bytes.get_mut(header_bytes..).unwrap_or_default();
        if body.iter().any(|byte| *byte != 0) {
            body.iter_mut().filter(|byte| **byte != 0).for_each(|byte| *byte = u8::MAX);
            self.mark(&(start..u64::MAX));
        }
    }

    /// Whether any of its bytes are masked.
    pub fn is_masked(&self) -> bool {
        self.fields.iter().any(|field| field.name == MASKED)
    }

    /// Adds a field for a masked range. A piece without bytes needs none.
    fn mark(&mut self, range: &Range<u64>) {
        let own = range.start.max(self.offset)..range.end.min(self.offset + self.length);
        if !self.bytes.is_empty() && !own.is_empty() {
            self.fields.push(Field::new(MASKED, own));
        }
    }
}

fn hide_text(field: &mut Field) {
    if let Some(text) = &mut field.text {
        HIDDEN.clone_into(text);
    }
}
