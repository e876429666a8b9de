//! Measures an etcd server's log and state, in memory and on its disk.

use bolt::File;
use disk::{Disk, FileId};

use super::layout::{DATA_DIR, LAYOUT, SNAP_DIR};
use crate::engine::{Gauges, Reading, Server};
use crate::view::{Metric, Sizes};

pub(super) const GAUGES: Gauges = Gauges {
    own: &[Metric::RaftLogEntries, Metric::RaftLogBytes, Metric::DbBytes, Metric::DbInUseBytes],
    read,
    read_again: |server, _| read(server),
    limits,
    snapshot_dir: SNAP_DIR,
    is_snapshot: |name| ::etcd::snap::SnapName::parse(name).is_some(),
};

fn read(server: &Server) -> Option<Reading> {
    let own = server.etcd().server().view().sizes()?;
    let mut sizes = Sizes::default();
    sizes[Metric::ReplayEntries] = own.replay_entries;
    sizes[Metric::ReplayBytes] = own.replay_bytes;
    sizes[Metric::RaftLogEntries] = own.log_entries;
    sizes[Metric::RaftLogBytes] = own.log_bytes;
    sizes[Metric::DbBytes] = own.db_bytes;
    sizes[Metric::DbInUseBytes] = own.db_in_use_bytes;
    Some(Reading {
        sizes,
        epoch: 0,
        applied: own.applied,
        replayed: None,
        is_compacting: own.is_compacting,
        is_out_of_space: own.is_out_of_space,
    })
}

fn limits(server: &Server) -> Vec<(Metric, u64)> {
    let config = server.etcd().server().view().config();
    let limits = [
        (Metric::DbBytes, config.quota_backend_bytes),
        (Metric::WalFiles, config.max_wals as u64),
        (Metric::ReplayEntries, config.snapshot_count),
    ];
    // Both values switch a limit off.
    limits.into_iter().filter(|(_, limit)| ![0, u64::MAX].contains(limit)).collect()
}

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
