//! Measures an etcd server's log and state, in memory and on its disk.

use bolt::File;
use disk::{Disk, FileId};

use super::layout::{DATA_DIR, LAYOUT};
use crate::engine::Server;

pub(super) fn memory_sizes(server: &Server) -> Option<[u64; 2]> {
    let view = server.etcd().server().view();
    let (revisions, log) = (view.store()?.index().revisions(), view.log());
    Some([log.last_index.saturating_sub(log.sentinel.index), revisions as u64])
}

/// Returns the size of the database, or 0 if there is none.
pub fn database_bytes(disk: &Disk) -> u64 {
    durable(disk).map_or(0, |file| file.size_bytes())
}

/// Returns the database file.
pub fn file_id(disk: &Disk) -> Option<FileId> {
    disk.open(&format!("{DATA_DIR}/{}", LAYOUT.database)).ok()
}

/// Opens the durable image of the database.
pub fn durable(disk: &Disk) -> Option<File> {
    File::open_mapped(disk.map_durable(file_id(disk)?).ok()?).ok()
}
