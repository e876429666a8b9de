//! Detects keys that one transaction deletes and puts again, which a compaction can lose (etcd issue 22376).
//!
//! Since 3.4.34 and 3.5.16, a compaction at exactly that revision keeps the tombstones and removes the puts:
//!
//! ```text
//! before   6_0t a   6_1t b   6_2 a=new   6_3 b=new
//! after    6_0t a   6_1t b
//! ```
//!
//! [`at_risk`] finds such revisions before the compaction, and [`lost`] finds the removed puts in the WAL afterwards.
//! The next compaction also removes the tombstones, which makes the loss harder to detect.

mod refusals;
mod with_tombstones;
mod without_tombstones;

use std::ops::ControlFlow;

use bytes::Bytes;
use ordered::{Map, SharedSet};
use phrase::{Phrase, say};
use prost::Message as _;

use crate::DataDir;
use crate::read::rows::{mark, scheduled};
use crate::read::wal::{unloaded_log, until};
use crate::read::whole_history;
use crate::read::writes::named;
use etcd::mvcc::store::FINISHED_COMPACT_REVISION;
use etcd::mvcc::{Backend as _, Bucket, FileBackend, Revision};
use etcd::proto::mvccpb::KeyValue;
use etcd::proto::rpc::PutRequest;

/// A revision that deletes keys and puts them again.
#[derive(Debug)]
pub(crate) struct Replacement {
    pub(crate) revision: i64,
    /// The first replaced key.
    pub(crate) key: Bytes,
    /// The number of replaced keys.
    pub(crate) count: usize,
}

/// Finds the replacements from revision `from` that are not compacted yet, oldest first.
pub(crate) fn at_risk(backend: &FileBackend, from: i64) -> Vec<Replacement> {
    let mut found: Vec<Replacement> = Vec::new();
    let (mut revision, mut deleted) = (0, SharedSet::new());
    let from =
        Revision::new(mark(backend, FINISHED_COMPACT_REVISION).saturating_add(1).max(from), 0);
    backend.scan(Bucket::Key, &from.to_bytes(), None, &mut |name, value| {
        let Some(at) = Revision::from_bytes(name) else { return ControlFlow::Continue(()) };
        if std::mem::replace(&mut revision, at.revision.main) != revision {
            deleted = SharedSet::new();
        }
        let key = || KeyValue::decode(value).unwrap_or_default().key;
        if at.tombstone {
            deleted.insert(key());
        } else if !deleted.is_empty() && deleted.contains(&key()) {
            match found.last_mut().filter(|last| last.revision == revision) {
                Some(last) => last.count += 1,
                None => found.push(Replacement { revision, key: key(), count: 1 }),
            }
        }
        ControlFlow::Continue(())
    });
    found
}

/// Puts of one transaction that a compaction has removed.
#[derive(Debug)]
pub(crate) struct LostPuts {
    /// Index of the transaction's WAL entry.
    pub(crate) index: u64,
    /// The rows before the compaction.
    pub(crate) rows: Vec<(Revision, KeyValue)>,
    /// Whether the revision is only assumed from the next compaction in the WAL.
    pub(crate) is_revision_assumed: bool,
}

/// The keys that a compaction has lost, according to the WAL.
#[derive(Debug, Default)]
pub(crate) struct Losses {
    pub(crate) certain: Vec<LostPuts>,
    /// Keys that were either lost or deleted by a client, each with the newest entry that may have put it.
    pub(crate) undecided: Map<Bytes, u64>,
    /// Whether the WAL covers the full history. If so, replaying it resolves the undecided keys.
    is_replayed: bool,
}

impl Losses {
    /// Lists the keys that may or may not have been lost.
    pub(crate) fn warning(&self) -> Option<Phrase> {
        let index = self.undecided.values().max().filter(|_| !self.is_replayed)?;
        Some(say!(
            "whether these keys were lost in a compaction (etcd issue 22376) or deleted by a client: {}. The files \
             do not show which requests took effect, so `repair` does not restore the keys. See entry {index} in \
             `quorarium log`",
            named(&self.undecided.keys().collect::<Vec<_>>())
        ))
    }
}

/// Finds the puts that a backend has lost, except for keys that were deleted or recreated since. `applied` is the
/// consistent index.
pub(crate) fn lost(directory: &DataDir, backend: &FileBackend, applied: u64) -> Losses {
    if scheduled(backend) == 0 {
        return Losses::default();
    }
    let (log, unloaded) = unloaded_log(directory);
    let mut lost = with_tombstones::lost(backend, log, unloaded, applied).unwrap_or_default();
    // If the WAL ends before the consistent index, the missing entries may have deleted the keys.
    if log.last().is_some_and(|last| last.index >= applied) {
        let mut earlier = without_tombstones::lost(backend, until(log, applied), unloaded);
        earlier.retain(|one| lost.certain.iter().all(|known| known.index != one.index));
        lost.certain.extend(earlier);
        lost.is_replayed = !lost.undecided.is_empty()
            && whole_history::check(directory, log.first().map(|first| first.index)).is_ok();
    }
    lost
}

/// The row of a put that creates its key.
fn created(revision: Revision, put: &PutRequest) -> (Revision, KeyValue) {
    let kv = KeyValue {
        key: put.key.clone(),
        create_revision: revision.main,
        mod_revision: revision.main,
        version: 1,
        value: put.value.clone(),
        lease: put.lease,
    };
    (revision, kv)
}
