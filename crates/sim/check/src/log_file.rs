//! The log file that a server appends to. Its path is resolved again only after a name on the disk has changed.

use std::sync::Arc;

use disk::{Disk, FileId};

/// A path, and what it has last led to. It must not outlive its server's process, because a disk can be replaced then.
#[derive(Clone, Debug, Default)]
pub(crate) struct LogFile {
    path: Arc<str>,
    /// The disk's changes of names when the path was resolved.
    known: Option<u64>,
    live: Option<FileId>,
    durable: Option<FileId>,
}

impl LogFile {
    /// Switches to a file of the log's directory, and returns its path.
    pub(crate) fn select(&mut self, directory: &str, name: &str) -> Arc<str> {
        if self.path.get(directory.len() + 1..) != Some(name) {
            *self = LogFile { path: format!("{directory}/{name}").into(), ..LogFile::default() };
        }
        Arc::clone(&self.path)
    }

    /// Like [`Disk::open`], for the selected file.
    pub(crate) fn open(&mut self, disk: &Disk) -> Option<FileId> {
        self.resolve(disk);
        self.live
    }

    /// Like [`Disk::durable_name`].
    pub(crate) fn durable_name(&mut self, disk: &Disk, path: &Arc<str>) -> Option<FileId> {
        if !Arc::ptr_eq(path, &self.path) {
            return disk.durable_name(path);
        }
        self.resolve(disk);
        self.durable
    }

    fn resolve(&mut self, disk: &Disk) {
        if self.known.replace(disk.name_changes()) != Some(disk.name_changes()) {
            self.live = disk.open(&self.path).ok();
            self.durable = disk.durable_name(&self.path);
        }
    }
}
