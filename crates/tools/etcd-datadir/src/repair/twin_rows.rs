//! Separates two neighboring rows with the same key. No value contains its sub revision, and a tombstone contains no
//! revision at all, so a flipped bit can give a row its neighbor's key. Dropping either would lose an intact row.

use bytes::Bytes;

use crate::BackendFile;
use crate::read::leaves::{each_row, revision_of};
use crate::read::rows::is_a_bit_away;
use etcd::mvcc::revision::{REVISION_BYTES, StoredRevision};
use etcd::mvcc::{Backend as _, Bucket, FileBackend, Revision, Row};

/// Stores both rows, if the revision right before or after them is vacant and one bit away. Returns the main revisions
/// that had twins.
pub(super) fn separate(file: &BackendFile, backend: &mut FileBackend) -> Vec<i64> {
    let (mut before, mut last) = (None, None::<(StoredRevision, Bytes)>);
    let mut separated = Vec::new();
    each_row(file, &mut |key, value| {
        let Some(twin) = Revision::from_bytes(key) else { return };
        let second = Bytes::copy_from_slice(value);
        if let Some((at, first)) = &last
            && *at == twin
            && is_other_key(first, &second)
            && [first, &second].iter().all(|row| revision_of(key, row).is_some())
            && let Some(names) = names(backend, before, twin)
        {
            for (name, row) in names.into_iter().zip([first, &second]) {
                let name = [&name.to_bytes()[..], &key[REVISION_BYTES..]].concat();
                backend.put(Bucket::Key, &name, row.clone());
            }
            separated.push(twin.revision.main);
        }
        before = last.replace((twin, second)).map(|(at, _)| at.revision);
    });
    separated
}

/// Otherwise one may be a damaged copy of the other, from a free page.
fn is_other_key(one: &[u8], other: &[u8]) -> bool {
    Row::read(one).zip(Row::read(other)).is_some_and(|(one, other)| one.key != other.key)
}

/// The true revisions of two rows that are both stored as `twin`, after the row `before`.
fn names(
    backend: &FileBackend,
    before: Option<Revision>,
    StoredRevision { revision: twin, tombstone }: StoredRevision,
) -> Option<[Revision; 2]> {
    let fits = |at: &Revision| {
        (tombstone || at.main == twin.main)
            && is_a_bit_away(&at.to_bytes(), &twin.to_bytes())
            && backend.get(Bucket::Key, &at.to_bytes()).is_none()
            && backend.get(Bucket::Key, &at.to_tombstone_bytes()).is_none()
    };
    // A vacant main revision is a gap, but a vacant sub revision is normal.
    let next_main = |at: Revision| Some(Revision::new(at.main.checked_add(1)?, 0)).filter(fits);
    let next_sub = |at: Revision| Some(Revision::new(at.main, at.sub.checked_add(1)?)).filter(fits);
    [&next_main as &dyn Fn(Revision) -> Option<Revision>, &next_sub].into_iter().find_map(|next| {
        let lower = before.and_then(next).filter(|lower| *lower < twin);
        lower.map(|lower| [lower, twin]).or_else(|| Some([twin, next(twin)?]))
    })
}
