//! Separates two neighboring tombstones with the same revision. A tombstone's value does not contain its revision, so a
//! flipped bit in its key can give it its neighbor's revision. Dropping either would bring a deleted key back.

use bytes::Bytes;

use crate::BackendFile;
use crate::read::leaves::{each_row, revision_of};
use crate::read::rows::is_a_bit_away;
use etcd::mvcc::{Backend as _, Bucket, FileBackend, Revision};

/// Stores both tombstones, if the revision right before or after them is vacant and one bit away. Returns the main
/// revisions that had twins.
pub(super) fn separate(file: &BackendFile, backend: &mut FileBackend) -> Vec<i64> {
    // The last two rows, each with its value if it is a valid tombstone.
    let mut window: [Option<(Revision, Option<Bytes>)>; 2] = [None, None];
    let mut separated = Vec::new();
    each_row(file, &mut |key, value| {
        let Some(stored) = Revision::from_bytes(key) else { return };
        let is_tombstone = stored.tombstone && revision_of(key, value).is_some();
        let (twin, row) = (stored.revision, is_tombstone.then(|| Bytes::copy_from_slice(value)));
        if let ([before, Some((at, Some(first)))], Some(second)) = (&window, &row)
            && *at == twin
            && first != second
            && let Some(names) = names(backend, before.as_ref().map(|row| row.0), twin)
        {
            for (name, row) in names.into_iter().zip([first, second]) {
                backend.put(Bucket::Key, &name.to_tombstone_bytes(), row.clone());
            }
            separated.push(twin.main);
        }
        window = [window[1].take(), Some((twin, row))];
    });
    separated
}

/// The true revisions of two tombstones that are both stored as `twin`, after the row `before`.
fn names(backend: &FileBackend, before: Option<Revision>, twin: Revision) -> Option<[Revision; 2]> {
    let fits = |at: &Revision| {
        is_a_bit_away(&at.to_bytes(), &twin.to_bytes())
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
