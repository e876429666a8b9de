//! Rebuilds the raft log while a WAL is replayed.
//!
//! The entries are always consecutive, and a new entry removes all entries from its index on. Entries at or below the
//! starting snapshot are processed too, because they can overwrite later entries.
//!
//! A snapshot that a leader sent over a conflicting log removes all entries, but only if the server installed it. The
//! snapshot record becomes durable before the hard state that confirms the install. After a power loss between the two,
//! the server restarts with its old entries. The following records show which case applies:
//!
//! * A commit index that reaches the snapshot, or an entry above it, means that the snapshot was installed.
//! * An entry at or below the snapshot means that it was not installed.

/// The raft log as replayed so far.
#[derive(Debug, Clone, Default)]
pub struct ReplayedLog {
    entries: Vec<raft::Entry>,
    replaced: Option<Replaced>,
}

/// The entries that a received snapshot removed. They are kept until a later record confirms the install.
#[derive(Debug, Clone)]
struct Replaced {
    by_index: u64,
    entries: Vec<raft::Entry>,
}

impl ReplayedLog {
    /// Adds an entry. If it neither overwrites nor follows the current entries, it replaces all of them.
    pub fn take_entry(&mut self, entry: raft::Entry) {
        self.learn_from_entry(entry.index);
        match self.position(entry.index).filter(|at| *at <= self.entries.len()) {
            Some(at) => self.entries.truncate(at),
            None => self.entries.clear(),
        }
        self.entries.push(entry);
    }

    /// Handles a snapshot record. If the log has an entry with the same index and term, the snapshot is local or
    /// already covered, and changes nothing. A record below the first entry is ignored too. Any other snapshot came
    /// from a leader.
    pub fn take_snapshot(&mut self, index: u64, term: u64) {
        let Some(at) = self.position(index) else { return };
        if self.entries.get(at).is_none_or(|entry| entry.term != term) {
            let entries = std::mem::take(&mut self.entries);
            self.replaced = Some(Replaced { by_index: index, entries });
        }
    }

    /// Handles the commit index of a hard state.
    pub fn take_commit(&mut self, commit: u64) {
        self.replaced.take_if(|replaced| replaced.by_index <= commit);
    }

    /// Whether an entry at `index` would overwrite or directly follow the current entries.
    pub(crate) fn reaches(&mut self, index: u64) -> bool {
        self.learn_from_entry(index);
        self.position(index).is_some_and(|at| at <= self.entries.len())
    }

    /// The index of the last entry.
    pub(crate) fn last_index(&self) -> Option<u64> {
        self.entries.last().map(|entry| entry.index)
    }

    /// Returns the entries at the end of the replay.
    pub fn into_entries(mut self) -> Vec<raft::Entry> {
        self.restore();
        self.entries
    }

    fn learn_from_entry(&mut self, index: u64) {
        match &self.replaced {
            Some(replaced) if index <= replaced.by_index => self.restore(),
            _ => self.replaced = None,
        }
    }

    fn restore(&mut self) {
        if let Some(replaced) = self.replaced.take() {
            self.entries = replaced.entries;
        }
    }

    fn position(&self, index: u64) -> Option<usize> {
        let first = self.entries.first()?.index;
        usize::try_from(index.checked_sub(first)?).ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn entry(index: u64, term: u64) -> raft::Entry {
        raft::Entry { index, term, ..raft::Entry::default() }
    }

    /// Entries 4 to 6 of term 1, and then the mark of a snapshot of index 9 from another leader.
    fn received() -> ReplayedLog {
        let mut log = ReplayedLog::default();
        (4..7).for_each(|index| log.take_entry(entry(index, 1)));
        log.take_snapshot(9, 2);
        log
    }

    fn indexes(log: ReplayedLog) -> Vec<u64> {
        log.into_entries().iter().map(|entry| entry.index).collect()
    }

    #[test]
    fn a_received_snapshot_takes_entries_away_once_the_commit_index_reaches_it() {
        let mut log = received();
        log.take_commit(9);
        assert_eq!(indexes(log), [0; 0]);
    }

    #[test]
    fn a_received_snapshot_that_was_not_taken_in_leaves_the_entries() {
        let mut log = received();
        log.take_commit(6);
        assert_eq!(indexes(log), [4, 5, 6]);
    }

    #[test]
    fn an_entry_above_the_mark_follows_the_snapshot_and_one_at_or_below_it_the_log() {
        let mut taken_in = received();
        taken_in.take_entry(entry(10, 2));
        assert_eq!(indexes(taken_in), [10]);
        let mut passed_over = received();
        assert!(passed_over.reaches(7));
        passed_over.take_entry(entry(7, 2));
        passed_over.take_commit(9);
        assert_eq!(indexes(passed_over), [4, 5, 6, 7]);
    }

    #[test]
    fn a_snapshot_of_the_log_itself_takes_nothing_away() {
        let mut log = ReplayedLog::default();
        (4..7).for_each(|index| log.take_entry(entry(index, 1)));
        log.take_snapshot(5, 1);
        log.take_commit(6);
        assert_eq!(indexes(log), [4, 5, 6]);
    }
}
