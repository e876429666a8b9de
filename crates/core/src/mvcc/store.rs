//! The MVCC store, which ties together the index, the backend and the revision counters.
//!
//! Source: etcd release-3.4, `mvcc/kvstore.go`.

use std::collections::VecDeque;
use std::ops::ControlFlow;
use std::sync::atomic::{AtomicBool, Ordering};

use bytes::{BufMut as _, Bytes};
use prost::Message as _;
use smallvec::SmallVec;

use super::arena::Arena;
use super::index::Index;
use super::key_values::Reader;
use super::{
    Backend, Bucket, Compaction, DiskBackend, KeyValues, MemoryBackend, MvccError, Progress,
    Revision, Rules, Step,
};
use crate::proto::mvccpb::KeyValue;

/// The key in [`Bucket::Meta`] for the index of the last applied entry.
pub const CONSISTENT_INDEX: &[u8] = b"consistent_index";
/// The key in [`Bucket::Meta`] for the term of the entry at the consistent index, since 3.5.
pub const TERM: &[u8] = b"term";
/// The key in [`Bucket::Meta`] for the version of the file's schema, since 3.6.
/// The key in the `meta` bucket that names the format of the database.
pub const STORAGE_VERSION: &[u8] = b"storageVersion";
/// The key in [`Bucket::Meta`] for the revision of the last scheduled compaction.
pub const SCHEDULED_COMPACT_REVISION: &[u8] = b"scheduledCompactRev";
/// The key in the `meta` bucket for the revision of the last completed compaction.
pub const FINISHED_COMPACT_REVISION: &[u8] = b"finishedCompactRev";

/// The number of changes that triggers a commit before the commit interval has elapsed.
pub const BATCH_LIMIT: usize = 10_000;

/// A key-value store with its history. Cloning is cheap with [`MemoryBackend`].
///
/// * `compact_revision <= revision`, and `compact_revision` is −1 until the first compaction.
/// * Every revision in the index is in the backend with the same key, unless [`Rules::loses_replaced_keys`] is set.
/// * The backend's consistent index comes from the last write that changed something, or from a later flush.
#[derive(Debug, Clone)]
pub struct Store<B = MemoryBackend> {
    backend: B,
    index: Index,
    revision: i64,
    compact_revision: i64,
    consistent_index: u64,
    rules: Rules,
    compactions: VecDeque<Compaction>,
    /// The last compaction completed since the store was opened.
    compacted: Option<Progress>,
    /// Keys with leases, as found by a restore.
    attached: Vec<(Bytes, i64)>,
    /// Memory for new rows.
    arena: Arena,
    failed_read: FailedRead,
    /// The number of puts since the store was opened.
    pub(super) puts: u64,
}

/// Set when a read finds a revision in the index but not in the backend. It is atomic because reads take `&self`.
#[derive(Debug, Default)]
struct FailedRead(AtomicBool);

impl Clone for FailedRead {
    fn clone(&self) -> Self {
        Self(AtomicBool::new(self.0.load(Ordering::Relaxed)))
    }
}

impl<B: Backend> Store<B> {
    pub(super) fn from_parts(backend: B, index: Index, rules: Rules) -> Self {
        let compactions = VecDeque::new();
        Self {
            backend,
            index,
            revision: 1,
            compact_revision: -1,
            consistent_index: 0,
            rules,
            compactions,
            compacted: None,
            attached: Vec::new(),
            arena: Arena::default(),
            failed_read: FailedRead::default(),
            puts: 0,
        }
    }

    pub(super) fn set_attached(&mut self, attached: Vec<(Bytes, i64)>) {
        self.attached = attached;
    }

    /// Takes the keys with leases that the restore found. Later calls return nothing.
    pub fn take_attached(&mut self) -> Vec<(Bytes, i64)> {
        std::mem::take(&mut self.attached)
    }

    pub(super) fn set_restored(&mut self, revision: i64, compact: i64, consistent_index: u64) {
        self.revision = revision;
        self.compact_revision = compact;
        self.consistent_index = consistent_index;
    }

    /// The revision of the last write; 1 for an empty store.
    pub fn revision(&self) -> i64 {
        self.revision
    }

    /// The lowest revision that can be read; −1 if nothing was compacted yet.
    pub fn compact_revision(&self) -> i64 {
        self.compact_revision
    }

    /// The raft index of the entry that is being or was last applied.
    pub fn consistent_index(&self) -> u64 {
        self.consistent_index
    }

    /// Sets the raft index of the entry about to be applied. As in etcd 3.4, the index is saved to the backend with the
    /// next write that changes something.
    pub fn set_consistent_index(&mut self, index: u64) {
        assert!(index >= self.consistent_index, "the consistent index went back");
        self.consistent_index = index;
    }

    /// The rules in force.
    pub fn rules(&self) -> Rules {
        self.rules
    }

    /// The index.
    pub fn index(&self) -> &Index {
        &self.index
    }

    /// The backend.
    pub fn backend(&self) -> &B {
        &self.backend
    }

    /// Size of the backend as a file.
    pub fn size_bytes(&self) -> u64 {
        self.backend.size_bytes()
    }

    /// Commits the open batch, unless it is empty.
    pub fn commit(&mut self) {
        if self.backend.pending() > 0 {
            self.backend.commit();
        }
    }

    /// Saves the consistent index and commits the batch. Call this before reading the backend as a file.
    pub fn flush(&mut self) {
        self.save_consistent_index();
        self.backend.commit();
    }

    /// Makes the history below `revision` unreadable immediately, and queues the compaction that removes it.
    ///
    /// This also asks the backend to commit the scheduled revision, so that the compaction resumes after a restart.
    pub fn compact(&mut self, revision: i64) -> Result<(), MvccError> {
        if revision <= self.compact_revision {
            return Err(MvccError::Compacted);
        }
        if revision > self.revision {
            return Err(MvccError::FutureRevision);
        }
        self.compact_revision = revision;
        self.put_compact_revision(SCHEDULED_COMPACT_REVISION, revision);
        self.backend.commit();
        self.compactions.push_back(Compaction::new(revision, self.backend.in_use_bytes()));
        Ok(())
    }

    /// The queued and running compactions, oldest first.
    pub fn compactions(&self) -> impl Iterator<Item = &Compaction> {
        self.compactions.iter()
    }

    /// The progress of the oldest pending compaction or, if none is pending, of the last completed compaction.
    pub fn compaction_progress(&self) -> Option<Progress> {
        self.compactions.front().map(Compaction::progress).or(self.compacted)
    }

    /// Runs one step of the oldest compaction: part of the index, or `batch` stored revisions. Returns `None` if no
    /// compaction is pending.
    pub fn step_compaction(&mut self, batch: usize) -> Option<Step> {
        let mut compaction = self.compactions.pop_front()?;
        let step = compaction.step(self, batch);
        if compaction.is_finished() {
            self.compacted = Some(compaction.progress());
        } else {
            self.compactions.push_front(compaction);
        }
        Some(step)
    }

    /// Sets a key in a bucket other than `key` and `meta`, such as `lease`.
    pub fn set(&mut self, bucket: Bucket, key: &[u8], value: Bytes) {
        assert!(!matches!(bucket, Bucket::Key | Bucket::Meta), "the store's own bucket");
        self.backend.put(bucket, key, value);
    }

    /// Deletes a key from a bucket other than `key` and `meta`.
    pub fn unset(&mut self, bucket: Bucket, key: &[u8]) {
        assert!(!matches!(bucket, Bucket::Key | Bucket::Meta), "the store's own bucket");
        self.backend.delete(bucket, key);
    }

    pub(super) fn index_mut(&mut self) -> &mut Index {
        &mut self.index
    }

    /// The backend, for the caller that drives its commits.
    pub fn backend_mut(&mut self) -> &mut B {
        &mut self.backend
    }

    /// The number of puts since the store was opened.
    pub fn puts(&self) -> u64 {
        self.puts
    }

    pub(super) fn put_compact_revision(&mut self, name: &[u8], revision: i64) {
        let bytes = Bytes::copy_from_slice(&Revision::new(revision, 0).to_bytes());
        self.backend.put(Bucket::Meta, name, bytes);
    }

    /// Stores a change under `name`, its encoded revision.
    pub(super) fn put_row(&mut self, name: &[u8], kv: &KeyValue) {
        let len = name.len() + kv.encoded_len();
        let mut value = self.arena.cut(len, |row| {
            row.put_slice(name);
            kv.encode(row).expect("memory grows");
        });
        let name = value.split_to(name.len());
        self.backend.put_bytes(Bucket::Key, name, value);
    }

    pub(super) fn finish_write(&mut self, revision: i64) {
        self.save_consistent_index();
        self.revision = revision;
        if self.backend.pending() >= BATCH_LIMIT {
            self.backend.commit();
        }
    }

    /// Reads the rows for revisions of live keys, and returns them in the given order. The lookups run in storage
    /// order.
    pub(super) fn stored(&self, revisions: &[Revision]) -> KeyValues {
        let order = in_order(revisions);
        let place = |at: &Revision| usize::try_from(at.sub).expect("a place in memory");
        let names = order.iter().map(|at| revisions[place(at)].to_bytes());
        let (mut rows, mut found) = (Reader::of(revisions.len()), 0);
        self.backend.lend_each(Bucket::Key, names, |number, bytes| {
            let read = rows.set(place(&order[number]), bytes);
            read.expect("the store decodes what it encoded or checked");
            found += 1;
        });
        if found < revisions.len() {
            assert!(
                self.rules.loses_replaced_keys,
                "live revisions of the index are in the backend"
            );
            self.failed_read.0.store(true, Ordering::Relaxed);
            rows.drop_unset();
        }
        rows.finish()
    }

    /// Whether a read since the last call missed a key that a compaction lost. Real etcd exits in that case.
    pub fn take_failed_read(&self) -> bool {
        self.rules.loses_replaced_keys && self.failed_read.0.swap(false, Ordering::Relaxed)
    }

    fn save_consistent_index(&mut self) {
        let bytes = self.arena.copy(&self.consistent_index.to_be_bytes());
        self.backend.put_bytes(Bucket::Meta, Bytes::from_static(CONSISTENT_INDEX), bytes);
    }
}

impl Store<DiskBackend> {
    /// The scheduled and finished compact revisions that a restart would read. Returns `None` while the backend is
    /// busy.
    pub fn durable_compactions(&self) -> Option<(i64, i64)> {
        if self.backend.busy().is_some() {
            return None;
        }
        let read = |name: &[u8]| {
            let mut found = 0;
            self.backend.scan_file(Bucket::Meta, name, None, &mut |key, value| {
                let revision = Revision::from_bytes(value).filter(|_| key == name);
                found = revision.map_or(0, |stored| stored.revision.main);
                ControlFlow::Break(())
            });
            found
        };
        Some((read(SCHEDULED_COMPACT_REVISION), read(FINISHED_COMPACT_REVISION)))
    }
}

/// Sorts revisions by main revision, and stores each one's input position in `sub`. This reuses the sort code that
/// compaction needs anyway. The order is only an optimization, so it does not matter within a transaction.
fn in_order(revisions: &[Revision]) -> SmallVec<Revision, 1> {
    let placed = |(revision, at): (&Revision, i64)| Revision::new(revision.main, at);
    let mut placed: SmallVec<_, 1> = revisions.iter().zip(0..).map(placed).collect();
    placed.sort_unstable();
    placed
}
