//! The interface through which a node reads its stable log, and helpers for entry size limits.

use thiserror::Error;

use crate::config::NO_LIMIT;
use crate::entries::Entries;
use crate::types::{
    ConfState, Entry, HardState, MAX_ENCODED_OVERHEAD, Snapshot, encoded_head, encoded_payload,
    varint_size,
};

/// An error from a storage operation.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum StorageError {
    /// The index has been compacted.
    #[error("requested index is unavailable due to compaction")]
    Compacted,
    /// The index is beyond the end of the log.
    #[error("requested entry at index is unavailable")]
    Unavailable,
    /// The storage already has a snapshot at this index or a later one.
    #[error("requested index is older than the existing snapshot")]
    SnapOutOfDate,
    /// The snapshot is still being prepared. The leader retries later.
    #[error("snapshot is temporarily unavailable")]
    SnapshotTemporarilyUnavailable,
    /// The request is invalid for this log. etcd's storage panics with this message.
    #[error("{0}")]
    Broken(String),
}

/// Read-only access to the stable part of the log.
///
/// The entries from `first_index` to `last_index` must be contiguous. The storage must also keep the term of the entry
/// just before the first entry (the *sentinel*), so that `term` works from `first_index - 1` on.
///
/// A node reads the end of the log at startup and then tracks it from acknowledged writes. Apart from those writes, the
/// application may only compact the start of the log, up to the applied index. The node keeps new entries in memory
/// until it returns them for applying, so it does not read them back.
pub trait Storage {
    /// Returns the last saved hard state and the configuration of the latest snapshot.
    fn initial_state(&self) -> Result<(HardState, ConfState), StorageError>;

    /// Returns the entries in `lo..hi`, limited to `max_size` encoded bytes but at least one entry.
    fn entries(&self, lo: u64, hi: u64, max_size: u64) -> Result<Entries, StorageError>;

    /// Returns the term of the entry at `index`, which may be the sentinel's index.
    fn term(&self, index: u64) -> Result<u64, StorageError>;

    /// Returns the index of the last entry, or the sentinel's index if the log is empty.
    fn last_index(&self) -> Result<u64, StorageError>;

    /// Returns the first index that `entries` can return, which is the sentinel's index plus one.
    fn first_index(&self) -> Result<u64, StorageError>;

    /// Returns the latest snapshot.
    fn snapshot(&self) -> Result<Snapshot, StorageError>;
}

/// Returns how many of the entries fit in `max_size` encoded bytes. The first entry always counts.
pub(crate) fn fitting<'a>(
    entries: impl Iterator<Item = &'a Entry> + Clone,
    max_size: u64,
) -> usize {
    // Usually all entries fit, and a cheap upper bound on their size proves it.
    let mut rough = 0_u64;
    let surely_fits = |entry: &Entry| {
        rough = rough.saturating_add(entry.payload_size() + MAX_ENCODED_OVERHEAD);
        rough <= max_size
    };
    if max_size == NO_LIMIT || entries.clone().all(surely_fits) {
        return entries.count();
    }
    let mut size = 0_u64;
    let mut count = 0;
    for entry in entries {
        size = size.saturating_add(entry.encoded_size());
        if count > 0 && size > max_size {
            break;
        }
        count += 1;
    }
    count
}

/// Returns the total encoded size of consecutive entries, in bytes.
#[inline]
pub(crate) fn encoded_size(entries: &[Entry]) -> u64 {
    match entries {
        [only] => only.encoded_size(),
        _ => encoded_size_of_several(entries),
    }
}

#[inline(never)]
fn encoded_size_of_several(entries: &[Entry]) -> u64 {
    let [first, .., last] = entries else { return 0 };
    // Usually all entries have the same header size, so only the payloads need to be summed.
    if first.term != last.term || varint_size(first.index) != varint_size(last.index) {
        return entries.iter().map(Entry::encoded_size).sum();
    }
    let payloads: u64 = entries.iter().map(|entry| encoded_payload(entry.data.len())).sum();
    entries.len() as u64 * encoded_head(first.term, first.index) + payloads
}

/// Returns the total payload size in bytes.
#[inline]
pub(crate) fn payload_size(entries: &[Entry]) -> u64 {
    match entries {
        [only] => only.payload_size(),
        _ => entries.iter().map(Entry::payload_size).sum(),
    }
}

/// Converts a difference of log indexes to a slice position.
pub(crate) fn position(distance: u64) -> usize {
    usize::try_from(distance).expect("a log in memory is shorter than the address space")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entry(term: u64, index: u64, payload: usize) -> Entry {
        Entry { term, index, data: vec![7; payload].into(), ..Entry::default() }
    }

    /// Batches with equal and with varying varint sizes for terms and indexes.
    fn rows() -> Vec<Vec<Entry>> {
        let row = |terms: [u64; 4], first: u64, payload| {
            (first..).zip(terms).map(|(index, term)| entry(term, index, payload)).collect()
        };
        vec![
            row([1; 4], 1, 3),
            row([1, 1, 300, 300], 5, 0),
            row([1, 127, 128, 128], 125, 200),
            row([9; 4], 126, 1),
            row([u64::MAX - 1; 4], u64::MAX - 9, 40),
        ]
    }

    #[test]
    fn the_size_of_a_row_is_that_of_its_entries() {
        for row in rows() {
            let one_by_one: u64 = row.iter().map(Entry::encoded_size).sum();
            assert_eq!(encoded_size(&row), one_by_one, "{row:?}");
        }
    }

    #[test]
    fn as_many_entries_fit_as_their_sizes_say_and_at_least_one() {
        for row in rows() {
            for max_size in 0..=encoded_size(&row) + 40 {
                let fits = |count: &usize| encoded_size(&row[..*count]) <= max_size;
                let expected = (1..=row.len()).rev().find(fits).unwrap_or(1);
                assert_eq!(fitting(row.iter(), max_size), expected, "{max_size} for {row:?}");
            }
        }
    }
}
