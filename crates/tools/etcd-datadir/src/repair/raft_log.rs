//! Builds the raft log from all intact WAL records, including those after damage.
//!
//! A WAL also has entries that were never committed. Normally a later record overwrites them, or a snapshot from the
//! leader replaces them. If damage may hide that record, they are dropped, so that nobody takes them for the entries
//! that were committed with their indexes.

use ordered::Map;
use raft::EntryType;

use crate::DataDir;
use crate::verify::{Break, Scan};

/// The entries by index, with gaps.
pub(super) type RaftLog = Map<u64, raft::Entry>;

/// Reads the log. In a cluster with one voter, no entry is ever replaced.
pub(super) fn read(directory: &DataDir, scan: &Scan, is_lone: bool) -> RaftLog {
    let (mut log, mut breaks) = (RaftLog::new(), scan.breaks.iter().peekable());
    let applied = directory.backend().and_then(|backend| backend.consistent_index()).unwrap_or(0);
    let committed = scan.commit.max(applied);
    let mut close = |log: &mut RaftLog, place: usize, next: Option<&raft::Entry>| {
        while let Some(passed) = breaks.next_if(|one| one.place <= place) {
            if is_replaced(log, passed, next, committed, is_lone) {
                drop_uncommitted(log, passed.commit);
            }
        }
    };
    for (place, good) in scan.records.iter().enumerate() {
        let entry = good.entry(directory.segments()).map(raft::Entry::try_from);
        let Some(Ok(entry)) = entry else { continue };
        close(&mut log, place, Some(&entry));
        drop(log.split_off(&entry.index));
        log.insert(entry.index, entry);
    }
    close(&mut log, usize::MAX, None);
    // A WAL that ends before the database has lost its end, even if no damage shows.
    if !is_lone && log.keys().next_back().is_some_and(|last| *last < applied) {
        drop_uncommitted(&mut log, scan.commit);
    }
    log
}

/// Drops the entries after `commit`. The entries of term 1 that add the first members are committed from the start.
fn drop_uncommitted(log: &mut RaftLog, commit: u64) {
    let is_initial =
        |entry: &&raft::Entry| entry.term == 1 && entry.entry_type != EntryType::Normal;
    let initial = log.values().take_while(is_initial).last().map_or(0, |entry| entry.index);
    drop(log.split_off(&commit.max(initial).saturating_add(1)));
}

/// Whether the uncommitted end of the log may have been replaced at a break. `next` is the first entry after the break,
/// and `committed` the highest index that the directory shows to be committed.
fn is_replaced(
    log: &RaftLog,
    passed: &Break,
    next: Option<&raft::Entry>,
    committed: u64,
    is_lone: bool,
) -> bool {
    let Some((_, last)) = log.iter().next_back() else { return false };
    // Entries that nothing shows to be committed are not applied anyway.
    if committed <= passed.commit {
        return false;
    }
    match (passed.snapshot, next) {
        (Some((index, term)), _) => {
            index <= committed && log.get(&index).map_or(index > last.index, |own| own.term != term)
        }
        // A leader never replaces its own entries.
        (None, Some(next)) => !is_lone && next.term != last.term,
        (None, None) => !is_lone,
    }
}
