//! Whether a log is the whole history of the store next to it, so that the store can be rebuilt from it.
//!
//! It goes back to entry 1 in two cases: the member took part from the beginning, or `etcdctl snapshot
//! restore` made the directory, and then the store contains what the log never had. A restored log begins
//! with a vote in term 1, and with a snapshot of that term. No server votes in it: members begin in
//! term 1, and a candidate begins the next one.
//!
//! A restore can also leave the log of before in place, if that is in a folder of its own (`--wal-dir`). A server then
//! applies the old log over the restored store.

use phrase::{Phrase, Text, say, text};

use super::inspect::whole_log;
use super::{DataDir, LogRecord, snap};
use crate::wal::RecordKind;

/// The entries of such a log, or why it is none.
pub(super) fn entries(directory: &DataDir) -> Result<Vec<raft::Entry>, Phrase> {
    let entries = whole_log(directory);
    check(directory, entries.first().map(|entry| entry.index))?;
    Ok(entries)
}

/// Whether it is one that begins with the entry of this index.
pub(super) fn check(directory: &DataDir, first_index: Option<u64>) -> Result<(), Phrase> {
    match first_index {
        Some(1) if is_restored(directory) => {
            Err(say!("the database predates the WAL, as after a restore"))
        }
        Some(1) => Ok(()),
        Some(first) => Err(say!("the WAL begins at index {first}")),
        None => Err(say!("the WAL has no entries")),
    }
}

/// What became of the older log, where a snapshot was restored next to it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum OlderLog {
    /// The next server to start applies it to the restored store.
    ToBeApplied,
    /// A server has done so.
    Applied,
}

/// A warning if a server has applied an older log to a restored store.
pub(super) fn mix_warning(directory: &DataDir) -> Option<Text> {
    (older_log(directory) == Some(OlderLog::Applied)).then_some(text!(
        "a snapshot was restored here and etcd replayed the old WAL over it, so deleted keys may have reappeared"
    ))
}

/// Whether a snapshot was restored next to an older log: one that has neither its vote nor its mark.
pub(super) fn older_log(directory: &DataDir) -> Option<OlderLog> {
    let restored = restored_index(directory)?;
    let applied = directory.backend().ok()?.consistent_index().ok()?;
    let is_mark = |it: LogRecord| it.kind == RecordKind::Snapshot.as_str() && it.term == Some(1);
    let is_marked = first_term(directory).any(is_mark);
    let is_it = vote_in_first_term(directory) == Some(0) && !is_marked;
    is_it.then_some(if applied > restored { OlderLog::Applied } else { OlderLog::ToBeApplied })
}

/// Whether the store has what the log never had.
fn is_restored(directory: &DataDir) -> bool {
    vote_in_first_term(directory).is_some_and(|vote| vote != 0)
        || (restored_index(directory).is_some()
            && older_log(directory) != Some(OlderLog::ToBeApplied))
}

/// The log's records up to the end of term 1.
fn first_term(directory: &DataDir) -> impl Iterator<Item = LogRecord> + '_ {
    directory.log().take_while(|record| record.term.is_none_or(|term| term <= 1))
}

/// The vote in the log's first hard state, if that is intact and of term 1.
fn vote_in_first_term(directory: &DataDir) -> Option<u64> {
    first_term(directory).find_map(|record| record.vote.filter(|_| record.crc_ok))
}

/// The last entry of a restored store: that of its snapshot, which is of term 1.
fn restored_index(directory: &DataDir) -> Option<u64> {
    let mut names = snap::files(directory).filter_map(snap::name);
    names.find(|name| name.term == 1).map(|name| name.index)
}
