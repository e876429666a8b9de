//! The backend that a server uses: a bbolt file on the simulated disk.
//!
//! Changes accumulate in an in-memory batch. The batch is committed when it is full, when [`Backend::commit`] requests
//! it, or when the server's batch interval elapses. [`DiskBackend::begin_commit`] turns the batch into a bbolt
//! transaction, and [`DiskBackend::on_synced`] advances the transaction after each fsync.
//!
//! No writes are allowed during a commit, because etcd holds the batch lock. Reads always see the batch, but the server
//! still makes clients wait, as etcd does. A power loss at any point leaves the state from either before or after the
//! batch.
//!
//! Source: etcd release-3.4, `mvcc/backend/backend.go`, `batch_tx.go`.

use std::ops::ControlFlow;
use std::sync::Arc;

use ::disk::{Disk, DiskError, Ticket};
use bytes::Bytes;

use super::buffer::Buffer;
use super::{Backend, Bucket, Visit, slot};
use bolt::{
    self, Commit, Compact, CompactProgress, Db, DbError, DbOptions, Progress, Stream, Tree,
};

/// The page fill percentage for the `key` bucket. It is high because revisions are written in order.
pub(crate) const FILL_PERCENT_OF_REVISIONS: u32 = 90;

/// Backend configuration.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct BackendOptions {
    /// `--backend-batch-limit`: the number of changes that triggers a commit.
    pub batch_limit: usize,
    /// Options for the bbolt file.
    pub db: DbOptions,
}

impl Default for BackendOptions {
    fn default() -> Self {
        Self { batch_limit: 10_000, db: DbOptions::default() }
    }
}

/// Why a backend cannot be opened, written or copied.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{path}: {source}")]
pub struct BackendError {
    /// The path of the affected file.
    pub path: String,
    /// The underlying error.
    pub source: DbError,
    /// Only the temporary copy for a defragmentation failed. The copy is discarded and the backend is unchanged. Any
    /// other backend error is fatal to the server.
    pub is_of_copy: bool,
}

/// The operation for which a backend is waiting on the disk.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Busy {
    /// A batch is being committed.
    Commit,
    /// The file is being copied without its free pages.
    Defragmentation,
}

/// A server's backend. Cloning is cheap.
///
/// * A missing bucket reads as empty, and the next batch creates it.
/// * `trees` matches the state that `db` reads.
/// * Nothing is added to the buffers while `work` is in progress.
#[derive(Debug, Clone)]
pub struct DiskBackend {
    path: Arc<str>,
    options: BackendOptions,
    db: Db,
    trees: [Option<Tree>; Bucket::ALL.len()],
    buffers: [Buffer; Bucket::ALL.len()],
    pending: usize,
    is_commit_wanted: bool,
    work: Option<Work>,
    /// The state from which the newest commit began.
    previous: Option<bolt::Meta>,
}

#[derive(Debug, Clone)]
enum Work {
    Commit(Commit),
    Compact(Box<Compact>),
}

impl DiskBackend {
    pub(super) fn new(path: &str, options: BackendOptions, db: Db) -> Self {
        let mut backend = Self {
            path: path.into(),
            options,
            db,
            trees: std::array::from_fn(|_| None),
            buffers: std::array::from_fn(|_| Buffer::default()),
            pending: 0,
            is_commit_wanted: false,
            work: None,
            previous: None,
        };
        backend.find_trees(|_| true);
        // Each missing bucket counts as a change in the first batch.
        backend.pending = backend.trees.iter().filter(|tree| tree.is_none()).count();
        backend
    }

    /// The path of the bbolt file.
    pub fn path(&self) -> &str {
        &self.path
    }

    /// The database, without the open batch.
    pub fn db(&self) -> &Db {
        &self.db
    }

    /// The database before the newest commit, which may still be in progress. Only the next commit can reuse its pages.
    /// Returns `None` if the file has had no commit since it was opened or defragmented.
    pub fn previous(&self) -> Option<bolt::File> {
        self.previous.map(|meta| self.db.file().with_meta(meta))
    }

    /// The operation in progress, if any. No puts or deletes are allowed until it finishes.
    pub fn busy(&self) -> Option<Busy> {
        match &self.work {
            None => None,
            Some(Work::Commit(_)) => Some(Busy::Commit),
            Some(Work::Compact(_)) => Some(Busy::Defragmentation),
        }
    }

    /// The fsync that the backend is waiting for.
    pub fn waits_for(&self) -> Option<Ticket> {
        match &self.work {
            None => None,
            Some(Work::Commit(commit)) => Some(commit.ticket()),
            Some(Work::Compact(compact)) => Some(compact.ticket()),
        }
    }

    /// Starts committing the batch. Returns `false` if the batch is empty.
    pub fn begin_commit(&mut self, disk: &mut Disk) -> Result<bool, BackendError> {
        assert!(self.work.is_none(), "one thing at a time");
        self.is_commit_wanted = false;
        if self.pending == 0 {
            return Ok(false);
        }
        let before = self.db.file().meta().transaction;
        self.previous = Some(*self.db.file().meta());
        let mut tx = self.db.begin();
        for bucket in Bucket::ALL {
            let buffer = &self.buffers[slot(bucket)];
            if buffer.is_empty() && self.tree(bucket).is_some() {
                continue;
            }
            let made = tx.create_bucket_if_missing(tx.root(), bucket.name().as_bytes());
            let id = made.expect("a key of the root that is etcd's is a bucket");
            if bucket == Bucket::Key {
                tx.set_fill_percent(id, FILL_PERCENT_OF_REVISIONS);
            }
            for (key, value) in buffer.iter() {
                let done = match value {
                    Some(value) => tx.put_bytes(id, key, value.clone()),
                    None => tx.delete(id, key),
                };
                done.expect("keys and values were checked when they came");
            }
        }
        let commit = self.db.commit(tx, disk).map_err(|error| self.failed(error))?;
        self.work = Some(Work::Commit(commit));
        self.follow(before);
        Ok(true)
    }

    /// Starts copying the file without its free pages. The batch must be committed first.
    pub fn begin_defragmentation(&mut self, disk: &mut Disk) -> Result<(), BackendError> {
        assert!(self.work.is_none() && self.pending == 0, "the batch is closed first");
        let temporary = format!("{}.tmp.{}", self.path, self.db.file().meta().transaction);
        let compact = Compact::begin(&self.db, disk, &self.path, &temporary);
        let compact = compact.map_err(|error| copy_failed(disk, &temporary, error))?;
        self.work = Some(Work::Compact(Box::new(compact)));
        Ok(())
    }

    /// Handles a completed fsync, and returns `true` if the operation in progress has finished. Unrelated tickets are
    /// ignored.
    pub fn on_synced(&mut self, ticket: Ticket, disk: &mut Disk) -> Result<bool, BackendError> {
        if self.waits_for() != Some(ticket) {
            return Ok(false);
        }
        let before = self.db.file().meta().transaction;
        self.work = match self.work.take().expect("it waits for something") {
            Work::Commit(commit) => {
                let progress = commit.on_synced(ticket, &mut self.db, disk);
                match progress.map_err(|error| self.failed(error))? {
                    Progress::Waiting(commit) => Some(Work::Commit(commit)),
                    Progress::Done => None,
                }
            }
            Work::Compact(compact) => {
                let temporary = compact.temporary().to_owned();
                let progress = compact.on_synced(ticket, disk).map_err(|error| {
                    // Once the copy has replaced the database file, the defragmentation cannot be abandoned.
                    let is_renamed = !disk.exists(&temporary);
                    if is_renamed {
                        self.failed(error)
                    } else {
                        copy_failed(disk, &temporary, error)
                    }
                });
                match progress? {
                    CompactProgress::Waiting(compact) => Some(Work::Compact(compact)),
                    CompactProgress::Done(db) => {
                        self.db = *db;
                        self.previous = None;
                        self.find_trees(|_| true);
                        None
                    }
                }
            }
        };
        self.follow(before);
        Ok(self.work.is_none())
    }

    /// Aborts the operation in progress because its fsync failed.
    pub fn sync_failed(&mut self, error: DiskError, disk: &mut Disk) -> BackendError {
        match self.work.take() {
            Some(Work::Compact(compact)) if !compact.is_whole() => {
                copy_failed(disk, compact.temporary(), error.into())
            }
            Some(_) | None => self.failed(error.into()),
        }
    }

    /// Visits the keys of a bucket as they are in the file, without the open batch.
    pub fn scan_file(&self, bucket: Bucket, from: &[u8], to: Option<&[u8]>, visit: &mut Visit<'_>) {
        let is_over = |key: &[u8]| to.is_some_and(|to| key >= to);
        if let Some(bucket) = self.committed(bucket) {
            bolt::sound(bucket.walk(from, &mut |key, value| {
                if is_over(key) { ControlFlow::Break(()) } else { visit(key, value) }
            }));
        }
    }

    /// The committed state as a file, to send or save.
    pub fn stream(&self) -> Stream {
        self.db.stream()
    }

    /// Clears the batch once its pages are written, because reads then find its changes in the file.
    fn follow(&mut self, before: u64) {
        let is_commit = !matches!(self.work, Some(Work::Compact(_)));
        if is_commit && self.db.file().meta().transaction > before {
            let changed = self.buffers.each_ref().map(|buffer| !buffer.is_empty());
            for buffer in self.buffers.iter_mut().filter(|buffer| !buffer.is_empty()) {
                *buffer = Buffer::default();
            }
            self.pending = 0;
            // The other buckets have not moved.
            self.find_trees(|bucket| changed[slot(bucket)]);
        }
    }

    /// Looks up the trees of the buckets that changed or were missing.
    fn find_trees(&mut self, has_changed: impl Fn(Bucket) -> bool) {
        let root = self.db.file().root();
        let has_changed = |bucket: &Bucket| has_changed(*bucket) || self.tree(*bucket).is_none();
        let changed: Vec<Bucket> = Bucket::ALL.into_iter().filter(has_changed).collect();
        for bucket in changed {
            let found = bolt::sound(root.bucket(bucket.name().as_bytes()));
            self.trees[slot(bucket)] = found.map(|bucket| bucket.tree());
        }
    }

    fn tree(&self, bucket: Bucket) -> Option<&Tree> {
        self.trees[slot(bucket)].as_ref()
    }

    /// The bucket without the open batch. Returns `None` if the open batch creates the bucket.
    fn committed(&self, bucket: Bucket) -> Option<bolt::Bucket<'_>> {
        self.tree(bucket).map(|tree| self.db.file().bucket_at(tree))
    }

    fn changed(&mut self) {
        assert!(self.work.is_none(), "nothing is written while a batch is being closed");
        self.pending += 1;
        self.is_commit_wanted |= self.pending >= self.options.batch_limit;
    }

    fn failed(&self, source: DbError) -> BackendError {
        BackendError { path: self.path.to_string(), source, is_of_copy: false }
    }
}

impl Backend for DiskBackend {
    fn get(&self, bucket: Bucket, key: &[u8]) -> Option<Bytes> {
        match self.buffers[slot(bucket)].get(key) {
            Some(changed) => changed.clone(),
            None => self.committed(bucket).and_then(|bucket| bolt::sound(bucket.value(key))),
        }
    }

    fn lend_each<K: AsRef<[u8]>>(
        &self,
        bucket: Bucket,
        keys: impl Iterator<Item = K>,
        mut read: impl FnMut(usize, &[u8]),
    ) {
        let (buffer, committed) = (&self.buffers[slot(bucket)], self.committed(bucket));
        if buffer.is_empty() {
            if let Some(committed) = committed {
                bolt::sound(committed.lend_each(keys, read));
            }
            return;
        }
        let mut others = Vec::new();
        for (number, key) in keys.enumerate() {
            match buffer.get(key.as_ref()) {
                Some(changed) => changed.iter().for_each(|value| read(number, value)),
                None => others.push((number, key)),
            }
        }
        if let Some(committed) = committed {
            let keys = others.iter().map(|(_, key)| key);
            bolt::sound(committed.lend_each(keys, |at, value| read(others[at].0, value)));
        }
    }

    fn scan(&self, bucket: Bucket, from: &[u8], to: Option<&[u8]>, visit: &mut Visit<'_>) {
        if self.buffers[slot(bucket)].is_empty() {
            return self.scan_file(bucket, from, to, visit);
        }
        let mut committed = self.committed(bucket).map(|bucket| bucket.cursor());
        bolt::sound(self.buffers[slot(bucket)].scan(committed.as_mut(), from, to, visit));
    }

    fn put_bytes(&mut self, bucket: Bucket, key: Bytes, value: Bytes) {
        self.changed();
        self.buffers[slot(bucket)].put(key, value);
    }

    fn delete(&mut self, bucket: Bucket, key: &[u8]) {
        self.changed();
        self.buffers[slot(bucket)].delete(key);
    }

    fn pending(&self) -> usize {
        self.pending
    }

    fn commit(&mut self) {
        self.is_commit_wanted |= self.pending > 0;
    }

    fn wants_commit(&self) -> bool {
        self.is_commit_wanted
    }

    fn size_bytes(&self) -> u64 {
        self.db.size_bytes()
    }

    fn in_use_bytes(&self) -> u64 {
        self.db.in_use_bytes()
    }
}

impl BackendError {
    /// Wraps a failed disk write or fsync.
    pub fn of_disk(path: &str, error: DiskError) -> Self {
        Self { path: path.to_owned(), source: error.into(), is_of_copy: false }
    }
}

/// Discards the temporary copy. A failure to remove the file is ignored, because the next startup removes it.
fn copy_failed(disk: &mut Disk, path: &str, source: DbError) -> BackendError {
    let _ = disk.remove(path);
    BackendError { path: path.to_owned(), source, is_of_copy: true }
}
