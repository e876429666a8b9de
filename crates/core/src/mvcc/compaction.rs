//! Removes compacted history incrementally.
//!
//! A compaction first scans the index to find the revisions to keep. It then scans the backend and deletes all other
//! revisions up to the compact revision. It deletes in batches and commits after each batch except the last, so writes
//! can continue between steps. The last batch sets `finishedCompactRev`.
//!
//! Source: etcd release-3.4, `mvcc/kvstore_compaction.go`.

use std::ops::ControlFlow;

use bytes::Bytes;

use super::store::FINISHED_COMPACT_REVISION;
use super::{Backend, Bucket, Revision, Store};

/// The state of one compaction.
#[derive(Debug, Clone)]
pub struct Compaction {
    revision: i64,
    phase: Phase,
    /// The revisions at or below `revision` to keep. Sorted once the index scan is complete.
    kept: Vec<Revision>,
    batches: u32,
    deleted: u64,
    in_use_bytes: u64,
}

/// A compaction's progress, for display.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Progress {
    /// The compact revision, which stays readable.
    pub revision: i64,
    /// The current stage.
    pub stage: CompactionState,
    /// The number of revisions to keep that the index scan has found so far.
    pub kept: u64,
    /// Batches of deletions so far.
    pub batches: u32,
    /// The number of revisions deleted so far.
    pub deleted: u64,
    /// The backend bytes in use before the compaction.
    pub in_use_bytes: u64,
}

/// The stage of a compaction.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CompactionState {
    /// The compaction has not started.
    Queued,
    /// The compaction is scanning the index.
    Index,
    /// The compaction is deleting revisions from the backend and has reached this revision.
    Backend(i64),
    /// The compaction is complete.
    Finished,
}

/// What a step did.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Step {
    /// The step scanned part of the index and did not change the backend.
    Index,
    /// The step deleted revisions from the backend, and committed the batch unless this was the last step.
    Backend,
}

/// The number of index keys to scan per step. etcd scans the whole index at once.
const INDEX_KEYS: usize = 100_000;

#[derive(Debug, Clone)]
enum Phase {
    /// The scan resumes at the chunk that contains this key.
    Index {
        from: Bytes,
    },
    Backend {
        from: Revision,
    },
    Finished,
}

impl Compaction {
    /// `in_use_bytes` is the backend's usage before the compaction.
    pub(super) fn new(revision: i64, in_use_bytes: u64) -> Self {
        let phase = Phase::Index { from: Bytes::new() };
        Self { revision, phase, kept: Vec::new(), batches: 0, deleted: 0, in_use_bytes }
    }

    /// The progress so far.
    pub fn progress(&self) -> Progress {
        let &Self { revision, batches, deleted, in_use_bytes, .. } = self;
        let stage = match &self.phase {
            Phase::Index { from } if from.is_empty() => CompactionState::Queued,
            Phase::Index { .. } => CompactionState::Index,
            Phase::Backend { from } => CompactionState::Backend(from.main),
            Phase::Finished => CompactionState::Finished,
        };
        let kept = self.kept.len() as u64;
        Progress { revision, stage, kept, batches, deleted, in_use_bytes }
    }

    /// The compact revision, which stays readable.
    pub fn revision(&self) -> i64 {
        self.revision
    }

    /// Whether the compaction is complete.
    pub fn is_finished(&self) -> bool {
        matches!(self.phase, Phase::Finished)
    }

    /// Scans part of the index, or `batch` revisions in the backend.
    pub(super) fn step<B: Backend>(&mut self, store: &mut Store<B>, batch: usize) -> Step {
        assert!(batch > 0, "a batch of nothing makes no progress");
        let (phase, step) = match &self.phase {
            Phase::Index { from } => (self.walk_index(&from.clone(), store), Step::Index),
            Phase::Backend { from } => (self.walk_backend(*from, store, batch), Step::Backend),
            Phase::Finished => (Phase::Finished, Step::Backend),
        };
        self.phase = phase;
        step
    }

    fn walk_index<B: Backend>(&mut self, from: &[u8], store: &mut Store<B>) -> Phase {
        let (at, rules) = (self.revision, store.rules());
        if let Some(from) = store.index_mut().compact(from, INDEX_KEYS, at, rules, &mut self.kept) {
            return Phase::Index { from };
        }
        self.kept.sort_unstable();
        Phase::Backend { from: Revision::default() }
    }

    fn walk_backend<B: Backend>(
        &mut self,
        from: Revision,
        store: &mut Store<B>,
        batch: usize,
    ) -> Phase {
        let found = self.revisions_from(from, store, batch);
        for key in &found {
            let stored = Revision::from_bytes(key).expect("a revision, as it was found");
            if self.kept.binary_search(&stored.revision).is_err() {
                store.backend_mut().delete(Bucket::Key, key);
                self.deleted += 1;
            }
        }
        self.batches += 1;
        match found.last().and_then(|key| Revision::from_bytes(key)) {
            Some(last) if found.len() == batch => {
                store.backend_mut().commit();
                Phase::Backend { from: Revision::new(last.revision.main, last.revision.sub + 1) }
            }
            _ => {
                store.put_compact_revision(FINISHED_COMPACT_REVISION, self.revision);
                Phase::Finished
            }
        }
    }

    /// Up to `batch` stored revisions from `from` on, at or below the compact revision.
    fn revisions_from<B: Backend>(
        &self,
        from: Revision,
        store: &Store<B>,
        batch: usize,
    ) -> Vec<Bytes> {
        let end = (self.revision + 1).to_be_bytes();
        let mut found = Vec::new();
        store.backend().scan(Bucket::Key, &from.to_bytes(), Some(&end), &mut |key, _| {
            found.push(Bytes::copy_from_slice(key));
            if found.len() == batch { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        });
        found
    }
}
