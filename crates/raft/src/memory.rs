//! In-memory log storage with compaction (Raft 7).
//!
//! ```text
//! sentinel  first                last
//!  (5, t2)  | 6 | 7 | 8 | 9 | 10 |      compact(7) moves the sentinel to (7, t)
//! ```
//!
//! The sentinel is the term and index of the entry just before the first entry. It refers to the last compacted entry
//! or to the snapshot, and is (0, 0) in a new log. Log matching works at the sentinel even though its entry is gone.

use bytes::Bytes;

use crate::chunks::Chunks;
use crate::entries::Entries;
use crate::storage::{Storage, StorageError, position};
use crate::types::{ConfState, EntryId, HardState, Snapshot};
use crate::validate::MAX_NUMBER;

/// An in-memory [`Storage`]. etcd servers read their Raft log from this kind of storage. Clones share their entries.
///
/// Invariants: entry `k` has index `sentinel.index + 1 + k`, and terms never decrease from the sentinel on.
#[derive(Clone, Debug, Default)]
pub struct MemoryStorage {
    hard_state: HardState,
    snapshot: Snapshot,
    sentinel: EntryId,
    entries: Chunks,
}

impl MemoryStorage {
    /// Creates an empty log whose first entry will have index 1.
    pub fn new() -> Self {
        Self::default()
    }

    /// Creates an empty log with an initial configuration.
    pub fn with_conf_state(conf_state: ConfState) -> Self {
        let mut storage = Self::default();
        storage.snapshot.metadata.conf_state = conf_state;
        storage
    }

    /// Returns the term and index of the entry just before the first entry.
    pub fn sentinel(&self) -> EntryId {
        self.sentinel
    }

    /// Returns the size of the data of all entries after `index`. Its time does not grow with the log.
    ///
    /// ```
    /// use raft::{Entry, MemoryStorage};
    ///
    /// let mut storage = MemoryStorage::new();
    /// for (index, data) in [(1, "one"), (2, "three")] {
    ///     storage.append(Entry { index, term: 1, ..Entry::normal(data) })?;
    /// }
    /// assert_eq!((storage.bytes_after(0), storage.bytes_after(1)), (8, 5));
    /// # Ok::<(), raft::StorageError>(())
    /// ```
    pub fn bytes_after(&self, index: u64) -> u64 {
        let skipped = index.min(self.last()).saturating_sub(self.sentinel.index);
        self.entries.bytes_from(position(skipped))
    }

    /// Returns the most recently saved hard state.
    pub fn hard_state(&self) -> HardState {
        self.hard_state
    }

    /// Saves the hard state.
    pub fn set_hard_state(&mut self, hard_state: HardState) {
        self.hard_state = hard_state;
    }

    /// Replaces the log and the current snapshot with `snapshot`. Fails if `snapshot` is not newer than the current
    /// snapshot, or if its index is too large for entries to follow it.
    pub fn apply_snapshot(&mut self, snapshot: Snapshot) -> Result<(), StorageError> {
        if snapshot.metadata.index > MAX_NUMBER {
            return Err(broken(format!("snapshot {} is out of range", snapshot.metadata.index)));
        }
        if self.snapshot.metadata.index >= snapshot.metadata.index {
            return Err(StorageError::SnapOutOfDate);
        }
        self.sentinel = snapshot.id();
        self.entries.clear();
        self.snapshot = snapshot;
        Ok(())
    }

    /// Creates a snapshot at `index`, which must be in the log and greater than the current snapshot's index. If
    /// `conf_state` is `None`, the previous snapshot's configuration is kept.
    pub fn create_snapshot(
        &mut self,
        index: u64,
        conf_state: Option<ConfState>,
        data: impl Into<Bytes>,
    ) -> Result<&Snapshot, StorageError> {
        if index <= self.snapshot.metadata.index {
            return Err(StorageError::SnapOutOfDate);
        }
        if index > self.last() {
            return Err(broken(format!(
                "snapshot {index} is out of bound lastindex({})",
                self.last()
            )));
        }
        self.snapshot.metadata.term = self.term(index)?;
        self.snapshot.metadata.index = index;
        if let Some(conf_state) = conf_state {
            self.snapshot.metadata.conf_state = conf_state;
        }
        self.snapshot.data = data.into();
        Ok(&self.snapshot)
    }

    /// Discards all entries up to and including `index`, which becomes the sentinel.
    ///
    /// The caller must ensure that `index` has been applied.
    pub fn compact(&mut self, index: u64) -> Result<(), StorageError> {
        if index <= self.sentinel.index {
            return Err(StorageError::Compacted);
        }
        if index > self.last() {
            return Err(broken(format!(
                "compact {index} is out of bound lastindex({})",
                self.last()
            )));
        }
        let term = self.term(index)?;
        self.entries.drop_front(position(index - self.sentinel.index));
        self.sentinel = EntryId { term, index };
        Ok(())
    }

    /// Appends entries, first truncating the log at the first new index. Entries at or below the sentinel are ignored.
    ///
    /// Returns an error if the entries would leave a gap after the end of the log. The entries must have consecutive
    /// indexes; a gap within the batch panics.
    #[inline]
    pub fn append(&mut self, entries: impl Into<Entries>) -> Result<(), StorageError> {
        match entries.into().into_only() {
            Ok(entry) if entry.index == self.last() + 1 => {
                self.entries.push(entry);
                Ok(())
            }
            Ok(entry) => self.overwrite(&entry.into()),
            Err(entries) => self.append_several(&entries),
        }
    }

    #[inline(never)]
    fn append_several(&mut self, entries: &Entries) -> Result<(), StorageError> {
        match entries.first() {
            None => Ok(()),
            Some(first) if first.index == self.last() + 1 => {
                self.extend(entries);
                Ok(())
            }
            Some(_) => self.overwrite(entries),
        }
    }

    fn extend(&mut self, entries: &Entries) {
        let last = entries[entries.len() - 1].index;
        self.entries.extend(entries);
        assert_eq!(last, self.last(), "the log has no gap");
    }

    #[cold]
    fn overwrite(&mut self, entries: &Entries) -> Result<(), StorageError> {
        let (first, last) = (entries[0].index, self.last());
        if first > last + 1 {
            return Err(broken(format!("missing log entry [last: {last}, append at: {first}]")));
        }
        let skip = usize::try_from((self.sentinel.index + 1).saturating_sub(first));
        let new = skip.map_or_else(|_| Entries::default(), |skip| entries.after(skip));
        if let Some(first) = new.first() {
            self.entries.truncate(position(first.index - self.sentinel.index - 1));
            self.extend(&new);
        }
        Ok(())
    }

    fn last(&self) -> u64 {
        self.sentinel.index + self.entries.len() as u64
    }
}

fn broken(message: String) -> StorageError {
    StorageError::Broken(message)
}

impl Storage for MemoryStorage {
    fn initial_state(&self) -> Result<(HardState, ConfState), StorageError> {
        Ok((self.hard_state, self.snapshot.metadata.conf_state.clone()))
    }

    fn entries(&self, lo: u64, hi: u64, max_size: u64) -> Result<Entries, StorageError> {
        if lo <= self.sentinel.index {
            return Err(StorageError::Compacted);
        }
        if hi > self.last() + 1 {
            return Err(broken(format!(
                "entries' hi({hi}) is out of bound lastindex({})",
                self.last()
            )));
        }
        if lo > hi {
            return Err(broken(format!("entries' lo({lo}) is greater than hi({hi})")));
        }
        if self.entries.is_empty() {
            return Err(StorageError::Unavailable);
        }
        let offset = self.sentinel.index + 1;
        let range = position(lo - offset)..position(hi - offset);
        Ok(self.entries.fitting(range, lo, max_size))
    }

    fn term(&self, index: u64) -> Result<u64, StorageError> {
        match index.checked_sub(self.sentinel.index) {
            None => Err(StorageError::Compacted),
            Some(0) => Ok(self.sentinel.term),
            Some(distance) => {
                let position = usize::try_from(distance - 1).unwrap_or(usize::MAX);
                self.entries.term(position).ok_or(StorageError::Unavailable)
            }
        }
    }

    fn last_index(&self) -> Result<u64, StorageError> {
        Ok(self.last())
    }

    fn first_index(&self) -> Result<u64, StorageError> {
        Ok(self.sentinel.index + 1)
    }

    fn snapshot(&self) -> Result<Snapshot, StorageError> {
        Ok(self.snapshot.clone())
    }
}
