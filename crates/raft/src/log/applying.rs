//! Tracks the applied index and selects the next committed entries to apply.

use super::RaftLog;
use crate::entries::Entries;
use crate::error::{Error, Result, fatal};
use crate::logger::Logger;
use crate::storage::Storage;

impl<S: Storage, L: Logger> RaftLog<S, L> {
    /// Returns the highest index that may be applied. Only durable entries qualify unless `allow_unstable` is set.
    fn max_appliable(&self, allow_unstable: bool) -> u64 {
        if allow_unstable { self.committed } else { self.committed.min(self.unstable.offset() - 1) }
    }

    pub(crate) fn has_next_committed(&self, allow_unstable: bool) -> bool {
        // Test the common case first: all committed entries have already been returned.
        self.applying < self.committed
            && self.applying < self.max_appliable(allow_unstable)
            && !self.applying_paused
            && !self.has_snapshot()
    }

    /// Fills `entries` with the next entries to apply, up to the size limit. `entries` must be empty.
    #[inline]
    pub(crate) fn take_committed(
        &mut self,
        allow_unstable: bool,
        entries: &mut Entries,
    ) -> Result<()> {
        if !self.has_next_committed(allow_unstable) {
            return Ok(());
        }
        assert!(
            self.applying_size < self.max_applying_size,
            "applying entry size is below its limit unless applying is paused"
        );
        let max_size = self.max_applying_size - self.applying_size;
        let (lo, hi) = (self.applying + 1, self.max_appliable(allow_unstable) + 1);
        if let Some(entry) = self.unstable.give_only(lo, hi) {
            *entries = entry.into();
            return Ok(());
        }
        *entries = if lo >= self.unstable.kept() {
            if hi - lo > 1 {
                self.unstable.share();
            }
            self.unstable.slice(lo, hi, max_size)
        } else {
            self.stored_committed(lo, hi, max_size)?
        };
        Ok(())
    }

    #[cold]
    fn stored_committed(&self, lo: u64, hi: u64, max_size: u64) -> Result<Entries> {
        match self.slice_stored(lo, hi, max_size) {
            Err(Error::Storage(error)) => {
                fatal!("unexpected error when getting unapplied entries ({error})")
            }
            result => result,
        }
    }

    /// Records that entries up to `index` were returned for applying. Applying pauses if the size limit was reached or
    /// cut the batch short.
    pub(crate) fn accept_applying(&mut self, index: u64, size: u64, allow_unstable: bool) {
        assert!(
            index <= self.committed,
            "applying({index}) is out of range [prevApplying({}), committed({})]",
            self.applying,
            self.committed
        );
        self.applying = index;
        self.unstable.handed_out(index);
        self.applying_size += size;
        self.applying_paused = self.applying_size >= self.max_applying_size
            || index < self.max_appliable(allow_unstable);
    }

    #[inline]
    pub(crate) fn applied_to(&mut self, index: u64, size: u64) -> Result<()> {
        let (applied, committed) = (self.applied, self.committed);
        if committed < index || index < applied {
            fatal!(
                "applied({index}) is out of range [prevApplied({applied}), committed({committed})]"
            );
        }
        self.applied = index;
        self.applying = self.applying.max(index);
        self.applying_size = self.applying_size.saturating_sub(size);
        self.applying_paused = self.applying_size >= self.max_applying_size;
        Ok(())
    }
}
