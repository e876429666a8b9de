//! Keeps the totals of a running server's logs and snapshots up to date.
//!
//! A server that never purges has thousands of files, so only those that have changed are counted again.

use disk::{Disk, FileId};
use ordered::SharedMap;

use crate::engine::Engine;
use crate::view::{Metric, Sizes};

/// The metrics of each kind of file: the number of files, and their length.
const METRICS: [(Metric, Metric); 2] =
    [(Metric::WalFiles, Metric::WalBytes), (Metric::SnapshotFiles, Metric::SnapshotBytes)];

/// The logs and snapshots of one disk.
#[derive(Clone, Debug)]
pub(super) struct Files {
    /// The disk's listing changes that the totals include.
    known: u64,
    kinds: [Kind; 2],
}

#[derive(Clone, Debug)]
struct Kind {
    /// `None` if the directory does not exist. An operator can remove it under a running server.
    directory: Option<FileId>,
    has_name: fn(&str) -> bool,
    lengths: SharedMap<FileId, u64>,
    /// The sum of the lengths.
    bytes: u64,
}

impl Files {
    pub(super) fn list(engine: &Engine, disk: &Disk) -> Files {
        let logs = Kind::list(disk, engine.layout.log_dir, engine.layout.is_log);
        let snapshots = Kind::list(disk, engine.gauges.snapshot_dir, engine.gauges.is_snapshot);
        Files { known: disk.listing_changes(), kinds: [logs, snapshots] }
    }

    pub(super) fn is_stale(&self, disk: &Disk) -> bool {
        self.known != disk.listing_changes()
    }

    /// Catches up with the disk, which must not have lost power since it was listed.
    pub(super) fn update(&mut self, engine: &Engine, disk: &Disk) {
        let Some(changed) = disk.changed_files(self.known) else {
            *self = Files::list(engine, disk);
            return;
        };
        for file in changed {
            let place = disk.name_of(file);
            for kind in &mut self.kinds {
                let is_of_kind = place.is_some_and(|(directory, name)| {
                    kind.directory == Some(directory) && (kind.has_name)(name)
                });
                kind.set(file, is_of_kind.then(|| disk.len(file)));
            }
        }
        self.known = disk.listing_changes();
    }

    /// Writes the totals into their metrics.
    pub(super) fn fill(&self, sizes: &mut Sizes) {
        for (kind, (count, bytes)) in self.kinds.iter().zip(METRICS) {
            sizes[count] = kind.lengths.len() as u64;
            sizes[bytes] = kind.bytes;
        }
    }
}

impl Kind {
    fn list(disk: &Disk, path: &str, has_name: fn(&str) -> bool) -> Kind {
        let directory = disk.resolve(path).ok();
        let mut kind = Kind { directory, has_name, lengths: SharedMap::new(), bytes: 0 };
        for entry in disk.list(path).unwrap_or_default() {
            if has_name(&entry.name) {
                kind.set(entry.file, Some(entry.len));
            }
        }
        kind
    }

    /// Sets a file's length, or with `None` stops counting the file.
    fn set(&mut self, file: FileId, len: Option<u64>) {
        let before = match len {
            Some(len) => self.lengths.insert(file, len),
            None => self.lengths.remove(&file),
        };
        self.bytes = self.bytes + len.unwrap_or(0) - before.unwrap_or(0);
    }
}
