//! Tells an operator which of a server's files are old, and whether it needs a snapshot.

use ::zookeeper::database::Files;
use ::zookeeper::{FileKind, on_disk};
use disk::Disk;

use super::{LOG_DIR, Server};

/// Returns the names of the files that a purge deletes. A disk without a data directory has none.
pub(super) fn old_files(disk: &Disk, snapshots: u32) -> Vec<String> {
    let files = on_disk::files(disk, LOG_DIR).unwrap_or_default();
    let paths = Files::of(&files).autopurged(snapshots as usize);
    paths.iter().filter_map(|path| path.rsplit('/').next()).map(str::to_owned).collect()
}

impl Server {
    /// Whether the server is writing a snapshot.
    pub fn is_saving(&self) -> bool {
        self.server().view().snapshot().is_some()
    }

    /// Whether a snapshot would only overwrite the newest snapshot.
    pub fn has_current_snapshot(&self, disk: &Disk) -> bool {
        self.server().view().database().is_some_and(|database| {
            disk.exists(&format!("{LOG_DIR}/{}", FileKind::Snapshot.name(database.last_processed)))
        })
    }
}
