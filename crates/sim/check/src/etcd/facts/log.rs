//! The checks' copy of a log, with one small record per entry.
//!
//! The record's `chain` hashes the entry and all earlier entries, so two logs agree up to an index exactly when their
//! chains match there.

use ordered::SharedList;
use xxhash_rust::xxh3::xxh3_64_with_seed;

/// The parts of an entry that the checks need.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Written {
    pub(crate) term: u64,
    /// Hash of this entry and all before it.
    pub(crate) chain: u64,
    /// Whether the entry is a configuration change.
    pub(crate) is_change: bool,
}

impl Written {
    /// A placeholder for an entry that the checks have not seen. No real entry has term 0.
    pub(super) const UNSEEN: Written = Written { term: 0, chain: 0, is_change: false };
}

/// A log from index 1 on.
#[derive(Clone, Debug, Default)]
pub(crate) struct Log {
    /// The number of leading entries that are [`Written::UNSEEN`].
    unseen: u64,
    seen: SharedList<Written>,
}

impl Log {
    /// Creates a log that starts with this many unseen entries.
    pub(super) fn after(unseen: u64) -> Log {
        Log { unseen, ..Log::default() }
    }

    pub(crate) fn last_index(&self) -> u64 {
        self.unseen + self.seen.len() as u64
    }

    pub(crate) fn get(&self, index: u64) -> Option<Written> {
        match index.checked_sub(1)?.checked_sub(self.unseen) {
            None => Some(Written::UNSEEN),
            Some(place) => self.seen.get(usize::try_from(place).ok()?).copied(),
        }
    }

    /// Returns 0 for a missing or unseen entry.
    pub(crate) fn term(&self, index: u64) -> u64 {
        self.get(index).map_or(0, |written| written.term)
    }

    fn chain(&self, index: u64) -> u64 {
        self.get(index).map_or(0, |written| written.chain)
    }

    /// Whether both logs reach this index and agree up to it.
    pub(crate) fn agrees(&self, other: &Log, index: u64) -> bool {
        index == 0 || self.get(index).is_some_and(|written| other.get(index) == Some(written))
    }

    /// Whether this log overwrote the other at or below `index`: where they diverge, this log has a later term. A power
    /// loss during a step can leave writes that the server never reported.
    pub(crate) fn overwrites(&self, other: &Log, index: u64) -> bool {
        let (mut agreed, mut differs) = (0, index + 1);
        while differs - agreed > 1 {
            let middle = agreed + (differs - agreed) / 2;
            if self.agrees(other, middle) {
                agreed = middle;
            } else {
                differs = middle;
            }
        }
        differs <= index && self.term(differs) > other.term(differs)
    }

    pub(crate) fn truncate(&mut self, last_index: u64) {
        let seen = last_index.saturating_sub(self.unseen);
        self.seen.truncate(usize::try_from(seen).unwrap_or(usize::MAX));
        self.unseen = self.unseen.min(last_index);
    }

    pub(crate) fn push(&mut self, entry: &raft::Entry) {
        let before = self.chain(self.last_index());
        let is_change = entry.entry_type != raft::EntryType::Normal;
        let seed = before.rotate_left(7) ^ entry.term ^ (u64::from(is_change) << 63);
        let chain = xxh3_64_with_seed(&entry.data, seed);
        self.push_written(Written { term: entry.term, chain, is_change });
    }

    pub(super) fn push_written(&mut self, written: Written) {
        if written == Written::UNSEEN {
            self.unseen += 1;
        } else {
            self.seen.push_back(written);
        }
    }

    /// Marks the entries before `index` as unseen. The entry at `index` must exist.
    pub(super) fn forget_before(&mut self, index: u64) {
        let gone = usize::try_from(index - 1 - self.unseen).expect("entries are counted in memory");
        self.seen = self.seen.iter().skip(gone).copied().collect();
        self.unseen = index - 1;
    }

    /// Copies the other log up to `last_index`, or up to its end if it is shorter.
    pub(crate) fn take_prefix(&mut self, other: &Log, last_index: u64) {
        *self = other.clone();
        self.truncate(last_index);
    }

    /// Appends the other log's entries up to `to`.
    pub(crate) fn extend_from(&mut self, other: &Log, to: u64) {
        for index in self.last_index() + 1..=to {
            let Some(written) = other.get(index) else { return };
            self.push_written(written);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn log(terms: &[u64]) -> Log {
        let mut log = Log::default();
        for term in terms {
            log.push(&raft::Entry { term: *term, ..raft::Entry::default() });
        }
        log
    }

    #[test]
    fn a_log_overwrites_another_where_its_term_is_later() {
        let synced = log(&[1, 1, 2, 2]);
        assert!(log(&[1, 1, 3]).overwrites(&synced, 4), "raft took 3 and 4 back");
        assert!(log(&[1, 1, 2, 2, 3]).agrees(&synced, 4), "this one goes on");
        assert!(!log(&[1, 1, 2, 2, 3]).overwrites(&synced, 4), "so it takes nothing back");
        assert!(!log(&[1, 1, 2]).overwrites(&synced, 4), "an entry is lost");
        assert!(!log(&[1, 1, 1, 3]).overwrites(&synced, 4), "an older entry came back");
        assert!(!log(&[]).overwrites(&synced, 4), "all is lost");
    }
}
