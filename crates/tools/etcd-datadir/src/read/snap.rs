//! Finds and reads the `.snap` files of a directory.

use bytes::Bytes;

use super::kind::SNAP_DIRECTORY;
use crate::{DataDir, DataFile};
use etcd::snap::{SnapError, SnapName, decode};

/// The files that a server treats as snapshots, sorted by name.
pub(crate) fn files(directory: &DataDir) -> impl DoubleEndedIterator<Item = &DataFile> {
    let is_snap = |file: &&DataFile| {
        let name = file.path.strip_prefix(SNAP_DIRECTORY);
        let stem = name.and_then(|name| name.strip_suffix(".snap"));
        stem.is_some_and(|stem| !stem.contains('/'))
    };
    directory.files().iter().filter(is_snap)
}

/// Parses the term and index from the path of a `.snap` file.
pub(crate) fn name(file: &DataFile) -> Option<SnapName> {
    SnapName::parse(file.path.strip_prefix(SNAP_DIRECTORY)?)
}

/// The snapshot in a file.
pub(crate) fn read(file: &DataFile) -> Result<raft::Snapshot, SnapError> {
    decode(&file.path, &with_tail(file))
}

/// Returns the bytes with the omitted trailing zeros restored, up to a limit. A file with more trailing zeros is
/// damaged anyway.
fn with_tail(file: &DataFile) -> Bytes {
    const TAIL_BYTES_MAX: u64 = 64 * 1024;
    let kept = file.kept().cloned().unwrap_or_default();
    let missing = file.len().saturating_sub(kept.len() as u64).min(TAIL_BYTES_MAX);
    if missing == 0 {
        return kept;
    }
    let mut bytes = kept.to_vec();
    bytes.resize(bytes.len() + usize::try_from(missing).expect("at most 64 KiB"), 0);
    bytes.into()
}
