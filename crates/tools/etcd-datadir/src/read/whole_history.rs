//! Decides whether a WAL covers the full history of its store, so that the store can be rebuilt from it.
//!
//! A WAL starts at entry 1 if the member took part from the beginning, but also after `etcdctl snapshot restore`, when
//! the store has data that the WAL never had. A restored WAL starts with a vote and a snapshot in term 1. No real
//! election happens in term 1, because members start in that term and a candidate increments it.
//!
//! A restore can also leave the old WAL in place if it is in a separate `--wal-dir`. A server then replays the old WAL
//! over the restored store.

use phrase::{Phrase, Text, say, text};

use super::wal::whole_log;
use super::{earlier_data, snap};
use crate::{DataDir, LogRecord};
use etcd::wal::RecordKind;

/// Returns the entries of a complete WAL, or the reason why it is incomplete.
pub(crate) fn entries(directory: &DataDir) -> Result<Vec<raft::Entry>, Phrase> {
    let entries = whole_log(directory);
    check(directory, entries.first().map(|entry| entry.index))?;
    Ok(entries)
}

/// Checks that a WAL that starts at `first_index` covers the full history.
pub(crate) fn check(directory: &DataDir, first_index: Option<u64>) -> Result<(), Phrase> {
    match first_index {
        Some(1) if is_restored(directory) => {
            Err(say!("the database predates the WAL, as after a restore"))
        }
        Some(1) => Ok(()),
        Some(first) => Err(say!("the WAL begins at index {first}")),
        None => Err(say!("no WAL entry can be replayed")),
    }
}

/// The state of an old WAL next to a restored snapshot.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum OlderLog {
    /// The next startup will replay it over the restored store.
    ToBeApplied,
    /// A server has already replayed it.
    Applied,
}

/// A warning if a server has replayed an old WAL over a restored store.
pub(crate) fn mix_warning(directory: &DataDir) -> Option<Text> {
    (older_log(directory) == Some(OlderLog::Applied)).then_some(text!(
        "a snapshot was restored here and etcd replayed the old WAL over it, so deleted keys may have reappeared"
    ))
}

/// Detects a snapshot restored next to an old WAL, which has neither the restore's vote nor its snapshot marker.
pub(crate) fn older_log(directory: &DataDir) -> Option<OlderLog> {
    let restored = restored_index(directory)?;
    let applied = directory.backend().ok()?.consistent_index().ok()?;
    let is_mark = |it: LogRecord| it.kind == RecordKind::Snapshot.as_str() && it.term == Some(1);
    let is_marked = first_term(directory).any(is_mark);
    let is_it = vote_in_first_term(directory) == Some(0) && !is_marked;
    is_it.then_some(if applied > restored { OlderLog::Applied } else { OlderLog::ToBeApplied })
}

/// Whether the store was restored or copied here, and so has data that the WAL never had.
pub(crate) fn is_restored(directory: &DataDir) -> bool {
    vote_in_first_term(directory).is_some_and(|vote| vote != 0)
        || (restored_index(directory).is_some()
            && older_log(directory) != Some(OlderLog::ToBeApplied))
        || *directory
            .cache
            .has_earlier_data
            .get_or_init(|| earlier_data::is_in_database(directory) == Some(true))
}

/// The WAL records up to the end of term 1.
fn first_term(directory: &DataDir) -> impl Iterator<Item = LogRecord> + '_ {
    directory.log().take_while(|record| record.term.is_none_or(|term| term <= 1))
}

/// The vote in the first intact hard state of term 1.
fn vote_in_first_term(directory: &DataDir) -> Option<u64> {
    first_term(directory).find_map(|record| record.vote.filter(|_| record.crc_ok))
}

/// The index of a restored store's snapshot, which has term 1.
fn restored_index(directory: &DataDir) -> Option<u64> {
    let mut names = snap::files(directory).filter_map(snap::name);
    names.find(|name| name.term == 1).map(|name| name.index)
}
