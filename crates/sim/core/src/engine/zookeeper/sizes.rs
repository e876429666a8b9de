//! Measures a ZooKeeper server's log and tree, in memory and on its disk.

use ::zookeeper::{FileKind, Zxid};
use disk::{DirEntry, Disk, PAGE_BYTES};

use super::layout::LOG_DIR;
use crate::engine::{Gauges, Reading, Server, Settings, Writes};
use crate::view::{Metric, Sizes};

/// The nodes that every tree has, starting with the root.
pub const OWN_NODES: [&str; 4] = ["", "/zookeeper", "/zookeeper/config", "/zookeeper/quota"];

pub(super) const GAUGES: Gauges = Gauges {
    own: &[Metric::Znodes, Metric::DataBytes],
    read,
    limits: |server| {
        vec![(Metric::ReplayEntries, server.zookeeper().server().view().config().snapshot_count)]
    },
    load_bytes,
    snapshot_dir: LOG_DIR,
    is_snapshot: |name| FileKind::Snapshot.zxid(name).is_some(),
};

fn read(server: &Server) -> Option<Reading> {
    let view = server.zookeeper().server().view();
    let database = view.database()?;
    let backlog = view.backlog()?;
    let replayed = view.replayed();
    let epoch = database.last_processed.epoch().cast_unsigned();
    let applied = database.last_processed.counter().cast_unsigned();
    let mut sizes = Sizes::default();
    sizes[Metric::ReplayEntries] = backlog.transactions;
    sizes[Metric::ReplayBytes] = backlog.bytes;
    sizes[Metric::Znodes] = database.tree.len().saturating_sub(OWN_NODES.len()) as u64;
    sizes[Metric::DataBytes] = database.tree.approximate_bytes() as u64;
    Some(Reading {
        sizes,
        epoch,
        applied,
        replayed: Some((replayed.transactions, replayed.bytes)),
        is_compacting: false,
        is_out_of_space: false,
    })
}

fn load_bytes(settings: &Settings, writes: Writes) -> u64 {
    let flags = settings.flags();
    // A server takes a snapshot after a random half to all of `snapCount`.
    let between = (flags.snapshot_entries() * 3 / 4).max(1);
    let kept = flags.autopurge().map_or(writes.count, |rule| {
        let until_purge =
            (u64::from(rule.snapshots) + 2) * between + writes.within(rule.interval_ns);
        until_purge.min(writes.count)
    });
    // The snapshot and its log each end within a page.
    let snapshot_bytes = writes.keys.min(writes.count) * writes.bytes + 2 * PAGE_BYTES as u64;
    (kept / between).saturating_mul(snapshot_bytes).saturating_add(kept * writes.bytes)
}

pub(super) fn memory_sizes(server: &Server) -> Option<[u64; 2]> {
    let view = server.zookeeper().server().view();
    let database = view.database()?;
    let transactions = match view.peer() {
        Some(peer) => peer.recent().chain(peer.uncommitted()).count() as u64,
        None => view
            .last_prepared()
            .0
            .cast_unsigned()
            .saturating_sub(database.last_processed.0.cast_unsigned()),
    };
    Some([transactions, database.tree.len().saturating_sub(OWN_NODES.len()) as u64])
}

/// Lists the snapshot files, oldest first.
pub fn snapshots(disk: &Disk) -> Vec<(Zxid, DirEntry)> {
    let entries = disk.list(LOG_DIR).unwrap_or_default().into_iter();
    let mut files: Vec<_> =
        entries.filter_map(|entry| Some((FileKind::Snapshot.zxid(&entry.name)?, entry))).collect();
    ordered::sort_by_key(&mut files, |(zxid, _)| *zxid);
    files
}
