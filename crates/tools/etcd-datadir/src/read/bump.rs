//! Recognizes a revision bump.
//!
//! `--bump-revision` adds an empty row at the new revision, and schedules a compaction there. The skipped revisions
//! were never used, and no WAL entry records the bump. etcd indexes the row under the empty key, which no client can
//! read.

use std::ops::ControlFlow;

use super::rows::{compacted, main_of};
use crate::DataDir;
use etcd::mvcc::store::SCHEDULED_COMPACT_REVISION;
use etcd::mvcc::{Backend as _, Bucket, FileBackend, Revision, Store};
use etcd::restore::bump_row;

/// Whether a row of a database that is `compacted` up to a revision comes from a bump.
pub(crate) fn is_marker(name: &[u8], row: &[u8], compacted: i64) -> bool {
    let revision = main_of(name);
    row.is_empty() && revision <= compacted && bump_row(revision).0 == name
}

/// Returns a backup with the directory's bump, if that bump is the directory's first row after the backup.
pub(crate) fn repeated(
    directory: &DataDir,
    backup: &Store<FileBackend>,
) -> Option<Store<FileBackend>> {
    let own = FileBackend::new(directory.backend().ok()?.file().clone()).ok()?;
    let compacted = compacted(&own);
    let after = Revision::new(backup.revision().checked_add(1)?, 0).to_bytes();
    let mut bumped = None;
    own.scan(Bucket::Key, &after, None, &mut |name, row| {
        bumped = is_marker(name, row, compacted).then(|| main_of(name));
        ControlFlow::Break(())
    });
    let (name, row) = bump_row(bumped?);
    let mut backend = backup.backend().clone();
    backend.put(Bucket::Key, &name, row);
    backend.put(Bucket::Meta, SCHEDULED_COMPACT_REVISION, name);
    Store::restore(backend, backup.rules()).ok()
}
