//! Reads rows from all leaf pages of a database, whether or not its tree leads to them.

use std::collections::BTreeMap;

use bytes::Bytes;
use prost::Message as _;

use super::backend::check_pair;
use super::bump;
use super::rows::{compacted, digest, main_of};
use crate::BackendFile;
use bolt::Salvaged;
use etcd::mvcc::revision::StoredRevision;
use etcd::mvcc::{Backend as _, Bucket, FileBackend, Revision, Row};
use etcd::proto::mvccpb::KeyValue;

/// Visits the pairs of all leaf pages in any order. A `key` bucket that is too small to have a page counts as a leaf.
pub(crate) fn each_row(file: &BackendFile, visit: &mut dyn FnMut(&[u8], &[u8])) {
    file.file().each_strewn(visit);
    each_inline_row(file, visit);
}

/// Like `each_row`, and also visits the small `key` buckets in the root pages of earlier commits.
pub(crate) fn each_row_of_any_commit(file: &BackendFile, visit: &mut dyn FnMut(&[u8], &[u8])) {
    each_row(file, visit);
    file.file().root_pages().for_each(|root| each_inline_row(&file.with_root(root), visit));
}

/// Visits the valid rows of the tree and of all other leaves, some of them twice. It skips free leaves with overflow
/// pages, which later commits may have overwritten in part. Returns whether every row of the tree is valid.
pub(crate) fn each_whole_row(
    file: &BackendFile,
    visit: &mut dyn FnMut(StoredRevision, &[u8]),
) -> bool {
    let mut take_valid = |name: &[u8], row: &[u8]| {
        let at = revision_of(name, row).and(Revision::from_bytes(name));
        at.map(|at| visit(at, row)).is_some()
    };
    let mut take = |name: &[u8], row: &[u8]| _ = take_valid(name, row);
    file.file().each_strewn_without_overflow(&mut take);
    file.file().root_pages().for_each(|root| each_inline_row(&file.with_root(root), &mut take));
    each_inline_row(file, &mut take);
    let Ok(tree) = FileBackend::new(file.file().clone()) else { return false };
    let compacted = compacted(&tree);
    let mut is_valid = true;
    tree.each(Bucket::Key, &mut |name, row| {
        is_valid &= take_valid(name, row) || bump::is_marker(name, row, compacted);
    });
    is_valid
}

fn each_inline_row(file: &BackendFile, visit: &mut dyn FnMut(&[u8], &[u8])) {
    let bucket = file.file().root().bucket(Bucket::Key.name().as_bytes()).ok().flatten();
    let Some(inline) = bucket.filter(|bucket| bucket.root_page().is_none()) else { return };
    let mut cursor = inline.cursor();
    while let Ok(Some(item)) = cursor.next() {
        visit(&item.key, &item.value);
    }
}

/// Returns the revision of a row that passes all validity checks.
pub(crate) fn revision_of(key: &[u8], value: &[u8]) -> Option<i64> {
    let stored = Revision::from_bytes(key)?;
    let main = stored.revision.main;
    let names_itself =
        |kv: KeyValue| !kv.key.is_empty() && (stored.tombstone || kv.mod_revision == main);
    let is_sound = check_pair(Bucket::Key, key, &Bytes::copy_from_slice(value)).is_ok();
    (is_sound && KeyValue::decode(value).is_ok_and(names_itself)).then_some(main)
}

/// Whether a page outside the tree has a row that belongs between the compact revision and the last row.
pub(crate) fn has_detached_rows(file: &BackendFile, backend: &FileBackend) -> bool {
    let needed = compacted(backend) + 1..bounds(backend).map_or(0, |(_, last)| last);
    let mut found = false;
    each_row(file, &mut |key, value| {
        found |= needed.contains(&main_of(key))
            && backend.get(Bucket::Key, key).is_none()
            && revision_of(key, value).is_some();
    });
    found
}

/// Whether pages outside the tree have the previous version of an uncompacted row, before the tree's first row. No
/// compaction removes such a version.
pub(crate) fn has_detached_start(file: &BackendFile, backend: &FileBackend) -> bool {
    let (mut first_versions, compacted) = (BTreeMap::new(), compacted(backend));
    backend.each(Bucket::Key, &mut |name, row| {
        let Some(row) = Row::read(row) else { return };
        let version = (main_of(name) > compacted).then_some((row.create_revision, row.version));
        first_versions.entry(digest(row.key)).or_insert(version);
    });
    let (first, mut found) = (bounds(backend).map_or(0, |(first, _)| first), false);
    each_row(file, &mut |name, row| {
        let Some(row) = Row::read(row).filter(|_| (2..first).contains(&main_of(name))) else {
            return;
        };
        let next = Some((row.create_revision, row.version.saturating_add(1)));
        found |= first_versions.get(&digest(row.key)) == Some(&next);
    });
    found
}

/// Whether the root page belongs to a bucket. etcd's root bucket has only buckets.
pub(crate) fn has_foreign_root(file: &BackendFile) -> bool {
    let first = file.file().root().cursor().next().ok().flatten();
    let is_known = |name: &[u8]| Bucket::ALL.iter().any(|bucket| bucket.name().as_bytes() == name);
    first.is_some_and(|item| !item.is_bucket && !is_known(&item.key))
        && file.consistent_index().is_ok_and(|index| index == 0)
}

/// Whether a page of the `key` bucket has elements that its header does not count.
pub(crate) fn has_uncounted_rows(file: &BackendFile) -> bool {
    let mut found = false;
    if let Ok(Some(bucket)) = file.file().root().bucket(Bucket::Key.name().as_bytes()) {
        bucket.salvage(&mut |next| {
            found |= matches!(next, Salvaged::Lost(problem) if problem.fault.is_uncounted());
        });
    }
    found
}

/// The revisions of the first and the last row.
pub(crate) fn bounds(backend: &FileBackend) -> Option<(i64, i64)> {
    let mut bounds = None;
    backend.each(Bucket::Key, &mut |key, _| {
        bounds = Some((bounds.map_or(main_of(key), |(first, _)| first), main_of(key)));
    });
    bounds
}
