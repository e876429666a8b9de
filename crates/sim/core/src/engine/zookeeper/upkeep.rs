//! Runs the tools for real data directories on a simulated server's files.

use ::zookeeper::FileKind;
use disk::Disk;
use files::DataFile;
use phrase::{Phrase, Say as _};
use zookeeper_datadir::DataDir;

use super::{DATA_DIR, LOG_DIR, Server};
use crate::machine::Repair;
use crate::scenario::ClusterSpec;

pub(super) fn repair(_: &ClusterSpec, files: Vec<DataFile>) -> Result<Repair, Phrase> {
    let directory = DataDir::from_files(files).map_err(|error| error.say())?;
    let repaired = directory.repair(None).map_err(|error| error.say())?;
    Ok(Repair { has_losses: !repaired.discarded.is_empty(), result: repaired.into() })
}

/// Returns the names of the files that a purge deletes. A disk without a data directory has none.
pub(super) fn old_files(disk: &Disk, snapshots: u32) -> Vec<String> {
    let paths = DataDir::from_disk(disk, DATA_DIR)
        .map(|directory| directory.autopurged(snapshots as usize));
    paths.iter().flatten().filter_map(|path| path.rsplit('/').next()).map(str::to_owned).collect()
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
