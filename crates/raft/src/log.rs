//! The Raft log: the entries in storage, followed by the unstable entries.
//!
//! ```text
//!  sentinel | first … applied … applying … committed … last |
//! ```

mod applying;
mod reading;

use std::fmt;
use std::mem::take;

use crate::entries::Entries;
use crate::error::{Error, Result, fatal};
use crate::logger::{Logger, log};
use crate::storage::{Storage, StorageError};
use crate::types::{Entry, EntryId, Snapshot};
use crate::unstable::Unstable;
use crate::validate::MAX_NUMBER;

/// A node's complete log, with its commit and applied indexes.
///
/// Invariants:
///
/// - `applied <= applying <= committed <= last.index`.
/// - There is no gap between `first_index` and `last.index`.
/// - The term of the entry before `first_index` is known.
/// - All entries from `last_run` on have the term `last.term`.
#[derive(Clone, Debug)]
pub(crate) struct RaftLog<S, L> {
    pub(crate) storage: S,
    pub(crate) logger: L,
    pub(crate) unstable: Unstable,
    /// The last entry, whether stable or not. Cached to avoid querying storage.
    last: EntryId,
    /// Entries from this index on have the last entry's term. This avoids most term lookups.
    last_run: u64,
    pub(crate) committed: u64,
    pub(crate) applying: u64,
    pub(crate) applied: u64,
    /// Encoded size of the entries that were returned for applying but have not been applied yet.
    applying_size: u64,
    max_applying_size: u64,
    applying_paused: bool,
}

impl<S, L> fmt::Display for RaftLog<S, L> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "committed={}, applied={}, applying={}, unstable.offset={}, \
             unstable.offsetInProgress={}, len(unstable.Entries)={}",
            self.committed,
            self.applied,
            self.applying,
            self.unstable.offset(),
            self.unstable.offset_in_progress(),
            self.unstable.len()
        )
    }
}

impl<S: Storage, L: Logger> RaftLog<S, L> {
    /// Opens the log in `storage`. The commit index starts just before the first entry.
    pub(crate) fn new(storage: S, logger: L, max_applying_size: u64) -> Result<Self> {
        let first = storage.first_index()?;
        let last = storage.last_index()?;
        if first == 0 || last < first - 1 || last > MAX_NUMBER {
            fatal!("storage has entries [{first}, {last}], which is no log");
        }
        let term = match storage.term(last) {
            Ok(term) => term,
            Err(error) => fatal!("unexpected error when getting the last term at {last}: {error}"),
        };
        Ok(Self {
            storage,
            logger,
            unstable: Unstable::new(last + 1),
            last: EntryId { term, index: last },
            last_run: last,
            committed: first - 1,
            applying: first - 1,
            applied: first - 1,
            applying_size: 0,
            max_applying_size,
            applying_paused: false,
        })
    }

    pub(crate) fn first_index(&self) -> Result<u64> {
        match self.unstable.first_index() {
            Some(index) => Ok(index),
            None => self.storage.first_index().map_err(|error| fatal_storage(&error)),
        }
    }

    #[inline]
    pub(crate) fn last_index(&self) -> u64 {
        self.last.index
    }

    #[inline]
    pub(crate) fn last_id(&self) -> EntryId {
        self.last
    }

    /// Returns the term at `index`. Valid indexes range from the sentinel to the last entry. Other indexes return
    /// [`StorageError::Compacted`] or [`StorageError::Unavailable`].
    pub(crate) fn term(&self, index: u64) -> Result<u64> {
        // Storage may still hold replaced entries beyond the end of the log.
        if index > self.last.index {
            return Err(StorageError::Unavailable.into());
        }
        if index >= self.last_run
            && (index == self.last.index || index + 1 >= self.first_index()?)
        {
            return Ok(self.last.term);
        }
        self.earlier_term(index)
    }

    /// Looks up the term of an entry before `last_run`.
    fn earlier_term(&self, index: u64) -> Result<u64> {
        if let Some(term) = self.unstable.term(index) {
            return Ok(term);
        }
        if self.unstable.first_index().is_some_and(|first| index < first - 1) {
            return Err(StorageError::Compacted.into());
        }
        match self.storage.term(index) {
            Ok(term) => Ok(term),
            Err(error @ (StorageError::Compacted | StorageError::Unavailable)) => Err(error.into()),
            Err(error) => Err(fatal_storage(&error)),
        }
    }

    /// Returns the term at `index`, or `None` if the index is outside the log.
    #[inline]
    pub(crate) fn term_if_known(&self, index: u64) -> Result<Option<u64>> {
        if self.is_of_last_term(index) {
            return Ok((index <= self.last.index).then_some(self.last.term));
        }
        self.looked_up_term(index)
    }

    /// Whether the entry at `index`, if it exists, is known to have the last term. This needs no storage access,
    /// because storage is never compacted past the applied index.
    #[inline]
    fn is_of_last_term(&self, index: u64) -> bool {
        index >= self.last_run && index + 1 >= self.unstable.kept()
    }

    fn looked_up_term(&self, index: u64) -> Result<Option<u64>> {
        match self.term(index) {
            Ok(term) => Ok(Some(term)),
            Err(Error::Storage(_)) => Ok(None),
            Err(error) => Err(error),
        }
    }

    #[inline]
    pub(crate) fn matches(&self, id: EntryId) -> Result<bool> {
        if self.is_of_last_term(id.index) {
            return Ok(id.index <= self.last.index && id.term == self.last.term);
        }
        Ok(self.term_if_known(id.index)? == Some(id.term))
    }

    /// Whether a log that ends with `last` is at least as up to date as this log (Raft 5.4.1).
    pub(crate) fn is_up_to_date(&self, last: EntryId) -> bool {
        last.is_as_up_to_date_as(self.last)
    }

    /// Appends `entries` if the log contains `previous`, and returns the index of the last new entry (Raft 5.3).
    /// Matching entries are left in place, so a delayed message cannot truncate the log.
    #[inline]
    pub(crate) fn maybe_append(
        &mut self,
        previous: EntryId,
        entries: &mut Entries,
        committed: u64,
    ) -> Result<Option<u64>> {
        if !self.matches(previous)? {
            return Ok(None);
        }
        let last_new = previous.index + entries.len() as u64;
        // In the common case, the entries directly follow the end of the log.
        if previous.index != self.last.index {
            self.append_unknown(take(entries))?;
        } else if !entries.is_empty() {
            self.append(take(entries))?;
        }
        self.commit_to(committed.min(last_new))?;
        Ok(Some(last_new))
    }

    /// Appends the entries that the log does not have yet, overwriting any conflicting entries.
    fn append_unknown(&mut self, entries: Entries) -> Result<()> {
        let Some(conflict) = self.find_conflict(&entries)? else { return Ok(()) };
        let index = entries[conflict].index;
        if index <= self.committed {
            let committed = self.committed;
            fatal!("entry {index} conflict with committed entry [committed({committed})]");
        }
        self.append(if conflict == 0 { entries } else { entries.after(conflict) })
    }

    /// Appends entries after the commit index, overwriting existing entries from the first new index on.
    #[inline]
    pub(crate) fn append(&mut self, entries: Entries) -> Result<()> {
        match entries.into_only() {
            Ok(entry) => self.append_only(entry),
            Err(entries) => self.append_several(entries),
        }
    }

    #[inline]
    fn append_only(&mut self, entry: Entry) -> Result<()> {
        self.check_uncommitted(entry.index)?;
        self.begin_run(entry.id());
        self.last = entry.id();
        self.unstable.push(entry, &self.logger);
        Ok(())
    }

    #[inline(never)]
    fn append_several(&mut self, entries: Entries) -> Result<()> {
        let (Some(first), Some(last)) = (entries.first(), entries.last()) else { return Ok(()) };
        self.check_uncommitted(first.index)?;
        if first.term == last.term {
            self.begin_run(first.id());
        } else {
            let earlier = entries.partition_point(|entry| entry.term < last.term);
            self.last_run = entries[earlier].index;
        }
        self.last = last.id();
        self.unstable.extend(entries, &self.logger);
        Ok(())
    }

    #[inline]
    fn check_uncommitted(&self, index: u64) -> Result<()> {
        if index <= self.committed {
            let (after, committed) = (index.saturating_sub(1), self.committed);
            fatal!("after({after}) is out of range [committed({committed})]");
        }
        Ok(())
    }

    /// Starts a new run at `first`, unless `first` continues the current run.
    #[inline]
    fn begin_run(&mut self, first: EntryId) {
        if first.index != self.last.index + 1 || first.term != self.last.term {
            self.last_run = first.index;
        }
    }

    /// Returns the position of the first entry in `entries` that the log does not contain.
    fn find_conflict(&self, entries: &[Entry]) -> Result<Option<usize>> {
        for (position, entry) in entries.iter().enumerate() {
            if self.matches(entry.id())? {
                continue;
            }
            if entry.index <= self.last.index {
                log!(
                    self.logger,
                    Info,
                    "found conflict at index {} [existing term: {}, conflicting term: {}]",
                    entry.index,
                    self.term_if_known(entry.index)?.unwrap_or(0),
                    entry.term
                );
            }
            return Ok(Some(position));
        }
        Ok(None)
    }

    /// Returns the last entry at or below `index` whose term is at most `term`. This is the last entry that can match
    /// another log that has `term` at `index`. A returned term of zero means that the index is outside this log.
    pub(crate) fn find_conflict_by_term(&self, index: u64, term: u64) -> Result<EntryId> {
        for index in (1..=index).rev() {
            match self.term_if_known(index)? {
                None => return Ok(EntryId { term: 0, index }),
                Some(ours) if ours <= term => return Ok(EntryId { term: ours, index }),
                Some(_) => {}
            }
        }
        Ok(EntryId::default())
    }

    pub(crate) fn commit_to(&mut self, index: u64) -> Result<()> {
        if index <= self.committed {
            return Ok(());
        }
        let last = self.last.index;
        if last < index {
            fatal!(
                "tocommit({index}) is out of range [lastIndex({last})]. Was the raft log \
                 corrupted, truncated, or lost?"
            );
        }
        self.committed = index;
        Ok(())
    }

    pub(crate) fn restore(&mut self, snapshot: Snapshot) {
        log!(
            self.logger,
            Info,
            "log [{self}] starts to restore snapshot [index: {}, term: {}]",
            snapshot.metadata.index,
            snapshot.metadata.term
        );
        self.committed = snapshot.metadata.index;
        self.last = snapshot.id();
        self.last_run = self.last.index;
        self.unstable.restore(snapshot);
    }

    pub(crate) fn stable_to(&mut self, id: EntryId) {
        if id == self.last && id.index >= self.unstable.offset() {
            self.unstable.all_stable();
        } else {
            self.unstable.stable_to(id, &self.logger);
        }
        self.unstable.handed_out(self.applying);
    }

    pub(crate) fn has_snapshot(&self) -> bool {
        self.unstable.snapshot().is_some()
    }

    pub(crate) fn snapshot(&self) -> std::result::Result<Snapshot, StorageError> {
        match self.unstable.snapshot() {
            Some(snapshot) => Ok(snapshot.clone()),
            None => self.storage.snapshot(),
        }
    }
}

/// Converts an unexpected storage error into a fatal error.
fn fatal_storage(error: &StorageError) -> Error {
    Error::Fatal(error.to_string().into())
}

#[cfg(test)]
#[path = "log_tests.rs"]
mod tests;
