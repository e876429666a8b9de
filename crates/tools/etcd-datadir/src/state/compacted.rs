//! Reads revisions that were compacted but can still be recovered.
//!
//! A compaction that is in the WAL but not yet in the backend is skipped. Revisions that the backend has already
//! compacted are rebuilt from the WAL if it is the store's [`whole_history`]. The rebuilt state is trusted only if its
//! keys match the backend at the compact revision and at the current revision.

use bytes::Bytes;

use super::listing::Touched;
use super::replay::reads_the_past;
use super::{Source, State, StateError};
use crate::DataDir;
use crate::read::request::v3_request;
use crate::read::wal::until;
use crate::read::whole_history;
use etcd::mvcc::{Backend as _, Bucket, FileBackend, KeyRange, Rules, Store};
use etcd::request::Range;

/// Returns a state that can serve `range`, at its revision if that is recoverable. The index contains only the
/// requested keys and the keys that unapplied WAL entries touch.
pub(crate) fn reaching(directory: &DataDir, range: &Range) -> Result<State, StateError> {
    let source = Source::of(directory)?;
    let asked = KeyRange::new(&range.key, &range.range_end);
    let touched = Touched::by(source.beyond()?);
    let is_selected = |key: &[u8]| asked.contains(key) || touched.contains(key);
    let store = source.open(|backend| backend.store_of_keys(Rules::CURRENT, &is_selected))?;
    let mut entries = source.committed().to_vec();
    // A compaction makes a server reject the later transactions that read a compacted revision.
    if !(source.booting.checks_reads && entries.iter().any(reads_the_past)) {
        entries = without_compactions(entries);
    }
    let state = State::booted(store, &entries, source.booting)
        .map_err(|error| error.placed(directory))?
        .of_file(source.path())?;
    let is_compacted = (1..state.store().compact_revision()).contains(&range.revision);
    let whole = is_compacted.then(|| made_again(directory, &state, range)).flatten();
    whole.unwrap_or(state).beside(&source)
}

/// Rebuilds the full history in memory from the WAL. Returns `None` if the WAL is incomplete, or if the result does not
/// match `state` for `keys`.
fn made_again(directory: &DataDir, state: &State, keys: &Range) -> Option<State> {
    let made = whole_replay(directory, state)?;
    let is_same = made.store().revision() == state.store().revision()
        && [0, state.store().compact_revision()].into_iter().all(|revision| {
            let keys = Range { revision, limit: 0, ..keys.clone() };
            made.range(&keys).is_ok_and(|made| Ok(made) == state.range(&keys))
        });
    is_same.then_some(made)
}

/// Replays a log that starts with the store, without its compactions, as far as `state` goes.
pub(crate) fn whole_replay(directory: &DataDir, state: &State) -> Option<State> {
    let mut entries = whole_history::entries(directory).ok()?;
    // The backend may have entries that no hard state marks as committed.
    entries.truncate(until(&entries, state.applied_index()).len());
    let store = Store::restore(FileBackend::default(), Rules::CURRENT).ok()?;
    let witness = |key: &[u8]| state.store().backend().get(Bucket::Key, key);
    State::witnessed(store, without_compactions(entries).into_iter(), &witness).ok()
}

pub(crate) fn without_compactions(mut entries: Vec<raft::Entry>) -> Vec<raft::Entry> {
    for entry in entries.iter_mut().filter(|entry| is_compaction(entry)) {
        entry.data = Bytes::new();
    }
    entries
}

fn is_compaction(entry: &raft::Entry) -> bool {
    v3_request(entry).is_some_and(|request| request.compaction.is_some())
}
