//! Measures an etcd server's log and state, in memory and on its disk.

use ::etcd::server::Retention;
use bolt::File;
use disk::{Disk, FileId, PAGE_BYTES};

use super::layout::{DATA_DIR, LAYOUT, SNAP_DIR};
use crate::base::SECOND_NS;
use crate::engine::{Gauges, Reading, Server, Settings, Writes};
use crate::view::{Metric, Sizes};

pub(super) const GAUGES: Gauges = Gauges {
    own: &[Metric::RaftLogEntries, Metric::RaftLogBytes, Metric::DbBytes, Metric::DbInUseBytes],
    read,
    limits,
    load_bytes,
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

fn load_bytes(settings: &Settings, writes: Writes) -> u64 {
    const MINUTE_NS: u64 = 60 * SECOND_NS;
    const ALARM_BYTES: u64 = 128;
    let settings = settings.etcd();
    let page_bytes = PAGE_BYTES as u64;
    // A page that holds few rows can be half empty.
    let slack = if writes.bytes < page_bytes / 8 { 4 } else { 1 };
    // Rewriting a leaf of large rows also leaves many free pages.
    let row_bytes = writes.bytes + (writes.bytes.min(page_bytes) / slack).max(writes.bytes / 4);
    let retained = match settings.auto_compaction {
        None => u64::MAX,
        Some(Retention::Period(ns)) => writes.keys + writes.within(ns + ns.min(60 * MINUTE_NS)),
        Some(Retention::Revisions(kept)) => {
            writes.keys + kept.cast_unsigned() + writes.within(5 * MINUTE_NS)
        }
    };
    // The quota counts committed rows, which are a few batches of 100 ms behind. Its alarm ends all writes.
    let until_alarm = (settings.quota_bytes / writes.bytes).saturating_add(writes.rate.div_ceil(3));
    let logged = if retained < until_alarm { writes.count } else { writes.count.min(until_alarm) };
    let segment_bytes = settings.segment_bytes.unwrap_or(::etcd::wal::SEGMENT_BYTES);
    // A segment stays until a snapshot covers it, and then until the next purge.
    let needed_bytes = (settings.snapshot_count + writes.within(MINUTE_NS / 2)) * writes.bytes;
    let wal_bytes_max = match settings.max_wals {
        0 => u64::MAX,
        files => segment_bytes.saturating_mul(files).saturating_add(needed_bytes),
    };
    // Each refused write proposes the alarm again.
    let wal_bytes = logged * writes.bytes + (writes.count - logged) * ALARM_BYTES;
    logged.min(retained) * row_bytes + wal_bytes.min(wal_bytes_max)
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
