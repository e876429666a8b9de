//! Finds the end of the log that an etcd server has stored.

use ::etcd::proto::{raftpb, walpb};
use ::etcd::snap::SnapName;
use ::etcd::wal::{Decoder, RecordKind, Segment, SegmentName};
use disk::Disk;
use prost::Message as _;

use super::layout::{LOG_DIR, SNAP_DIR};
use crate::machine::Machine;

/// Returns the last index that a running server has synced, or else the last index that a startup would read.
pub(super) fn index(machine: &Machine) -> u64 {
    let Some(server) = machine.server().filter(|server| !server.is_booting()) else {
        return on_disk(&machine.disk);
    };
    let log = server.etcd().server().view().log();
    log.unstable_offset.saturating_sub(1).min(log.last_index)
}

/// Reads the WAL up to its first damaged record. A snapshot counts if it is committed and has a file.
fn on_disk(disk: &Disk) -> u64 {
    let segments = segments(disk);
    let mut decoder = Decoder::new(&segments);
    let (mut last, mut committed, mut snapshots) = (0, 0, Vec::new());
    while let Ok(Some(record)) = decoder.next_record() {
        let data = record.data.unwrap_or_default();
        match record.kind {
            RecordKind::Entry => last = raftpb::Entry::decode(data).map_or(last, |one| one.index),
            RecordKind::State => {
                committed = raftpb::HardState::decode(data).map_or(0, |state| state.commit);
            }
            RecordKind::Snapshot => snapshots.extend(walpb::Snapshot::decode(data).ok()),
            RecordKind::Crc | RecordKind::Metadata => {}
        }
    }
    let names = snapshots.iter().map(|mark| SnapName { term: mark.term, index: mark.index });
    let usable =
        names.filter(|name| name.index <= committed && disk.exists(&format!("{SNAP_DIR}/{name}")));
    usable.map(|name| name.index).fold(last, u64::max)
}

fn segments(disk: &Disk) -> Vec<Segment> {
    let read = |entry: disk::DirEntry| {
        let name = SegmentName::parse(&entry.name)?;
        let bytes = disk.read_range(entry.file, 0..disk.data_end(entry.file)).unwrap_or_default();
        Some(Segment::new(name, &bytes.into(), entry.len))
    };
    disk.list(LOG_DIR).unwrap_or_default().into_iter().filter_map(read).collect()
}
