//! Read-only access to a node's log.

use crate::config::NO_LIMIT;
use crate::error::Result;
use crate::log::RaftLog;
use crate::logger::Logger;
use crate::storage::Storage;
use crate::types::{Entry, EntryId};

/// A read-only view of a node's log, including entries that are not yet durable.
#[derive(Debug)]
pub struct LogView<'a, S, L> {
    pub(crate) log: &'a RaftLog<S, L>,
}

impl<S: Storage, L: Logger> LogView<'_, S, L> {
    /// Returns the first index that has not been compacted.
    pub fn first_index(&self) -> Result<u64> {
        self.log.first_index()
    }

    /// Returns the last index, including unstable entries.
    pub fn last_index(&self) -> u64 {
        self.log.last_index()
    }

    /// Returns the term and index of the last entry.
    pub fn last_id(&self) -> EntryId {
        self.log.last_id()
    }

    /// Returns the term and index of the entry just before the first index.
    pub fn sentinel(&self) -> Result<EntryId> {
        let index = self.log.first_index()? - 1;
        Ok(EntryId { term: self.log.term(index)?, index })
    }

    /// Returns the highest index known to be committed.
    pub fn committed(&self) -> u64 {
        self.log.committed
    }

    /// Returns the highest index that has been passed to the application for applying.
    pub fn applying(&self) -> u64 {
        self.log.applying
    }

    /// Returns the highest applied index.
    pub fn applied(&self) -> u64 {
        self.log.applied
    }

    /// Returns the first index that is not known to be durable.
    pub fn unstable_offset(&self) -> u64 {
        self.log.unstable.offset()
    }

    /// Returns the first index that has not been passed to the application for writing.
    pub fn unstable_offset_in_progress(&self) -> u64 {
        self.log.unstable.offset_in_progress()
    }

    /// Returns the term at `index`, which may be the sentinel's index.
    pub fn term(&self, index: u64) -> Result<u64> {
        self.log.term(index)
    }

    /// Returns the entry at `index`, or `None` if it is not available.
    pub fn entry(&self, index: u64) -> Option<Entry> {
        if let Some(entry) = self.log.unstable.entry(index) {
            return Some(entry.clone());
        }
        self.log.slice(index, index.checked_add(1)?, NO_LIMIT).ok()?.first().cloned()
    }

    /// Returns the entries in `lo..hi`, limited to `max_size` encoded bytes. A non-empty range yields at least one
    /// entry.
    pub fn entries(&self, lo: u64, hi: u64, max_size: u64) -> Result<Vec<Entry>> {
        Ok(self.log.slice(lo, hi, max_size)?.to_vec())
    }
}
