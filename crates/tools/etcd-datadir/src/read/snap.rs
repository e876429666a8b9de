//! Finds and reads the `.snap` files of a directory.

pub(crate) use etcd_fields::read_snap as read;

use super::kind::SNAP_DIRECTORY;
use crate::{DataDir, DataFile};
use etcd::snap::SnapName;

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
