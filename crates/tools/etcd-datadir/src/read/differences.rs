//! Describes how two rows differ, to tell damage from a different write.

use prost::Message as _;

use etcd::mvcc::Row;
use etcd::proto::mvccpb::KeyValue;

/// A damaged length truncates or extends a row. Other damage preserves its length.
pub(crate) fn has_other_length(row: &[u8], made: &[u8]) -> bool {
    made.len() != row.len() && !made.starts_with(row) && !row.starts_with(made)
}

/// Whether two valid rows differ in a way that no run of damaged bytes explains. Such a run cannot cross `mod_revision`.
pub(crate) fn is_other_put(row: &[u8], made: &[u8]) -> bool {
    let (Ok(kv), Ok(other)) = (KeyValue::decode(row), KeyValue::decode(made)) else { return false };
    has_other_length(row, made)
        || ((&kv.key, kv.create_revision) != (&other.key, other.create_revision)
            && (kv.version, &kv.value) != (other.version, &other.value))
}

/// Whether a row is `made` with zeros in place of several bytes, as at the edge of a zeroed sector.
pub(crate) fn is_zeroed(row: &[u8], made: &[u8]) -> bool {
    let differing = || differing_bytes(row, made);
    row.len() == made.len() && differing().count() >= 4 && differing().all(|(byte, _)| byte == 0)
}

/// Whether a row is `made` up to the header of a bbolt page, as when the write of its overflow page was lost. A header is
/// mostly zeros, so `made` must have none there: binary values can resemble one.
pub(crate) fn has_old_page(row: &[u8], made: &[u8]) -> bool {
    let same = row.iter().zip(made).take_while(|(one, other)| one == other).count();
    let is_header = |at: usize| {
        // A page number, the flag of a branch, leaf or freelist, a count, and the number of overflow pages.
        matches!(row[at..], [_, _, _, _, 0, 0, 0, 0, 1 | 2 | 0x10, 0, _, _, _, _, 0, 0, ..])
            && !made[at..at + 16].contains(&0)
    };
    // The first bytes of the page number can match the value.
    row.len() == made.len() && (same.saturating_sub(3)..=same).any(is_header)
}

/// Whether two rows differ only in digits, as with a counter in their keys or values.
pub(crate) fn has_other_digits(row: &[u8], made: &[u8]) -> bool {
    let (Some(row), Some(made)) = (Row::read(row), Row::read(made)) else { return false };
    let in_keys = differing_bytes(row.key, made.key);
    let mut differing = in_keys.chain(differing_bytes(row.value, made.value)).peekable();
    differing.peek().is_some()
        && differing.all(|(one, other)| one.is_ascii_digit() && other.is_ascii_digit())
}

fn differing_bytes<'a>(one: &'a [u8], other: &'a [u8]) -> impl Iterator<Item = (u8, u8)> + 'a {
    one.iter().copied().zip(other.iter().copied()).filter(|(one, other)| one != other)
}

/// Whether two rows differ only in `create_revision` and `version`.
pub(crate) fn has_another_version(one: &[u8], other: &[u8]) -> bool {
    let (Ok(one), Ok(other)) = (KeyValue::decode(one), KeyValue::decode(other)) else {
        return false;
    };
    KeyValue { create_revision: other.create_revision, version: other.version, ..one } == other
}

/// Whether two rows differ only in a value of the same length.
pub(crate) fn has_another_value(one: &[u8], other: &[u8]) -> bool {
    let (Ok(one), Ok(other)) = (KeyValue::decode(one), KeyValue::decode(other)) else {
        return false;
    };
    one.value.len() == other.value.len() && KeyValue { value: other.value.clone(), ..one } == other
}

/// Whether a value is `written` with one repeated byte in place of others. One different character may be another write.
pub(crate) fn is_filled(value: &[u8], written: &[u8]) -> bool {
    let mut differing = differing_bytes(value, written).map(|(byte, _)| byte).peekable();
    let Some(first) = differing.next() else { return false };
    let is_garbled_text = written.is_ascii() && (first == 0 || !first.is_ascii());
    value.len() == written.len()
        && !first.is_ascii_digit()
        && (is_garbled_text || differing.peek().is_some())
        && differing.all(|byte| byte == first)
}
