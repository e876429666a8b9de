//! Reads a server's WAL directly from its disk, without relying on the server.

use std::collections::VecDeque;

use bytes::Bytes;
use disk::Disk;
use etcd::proto::raftpb;
use etcd::snap::SnapName;
use etcd::wal::{Decoder, RecordKind, Segment, SegmentName};
use prost::Message as _;
use raft::HardState;
use sim_core::engine::etcd::{LOG_DIR, SNAP_DIR};

/// A record's position in the WAL.
#[derive(Clone, Copy, Debug)]
pub(crate) struct WalPosition {
    pub(crate) segment: SegmentName,
    pub(crate) offset: u64,
    pub(crate) length: u64,
}

/// The hard state that would survive a power loss now: the last one in the last segment.
pub(crate) fn hard_state(disk: &Disk) -> Option<(HardState, WalPosition)> {
    let mut disk = disk.clone();
    disk.crash(&mut |_| false);
    disk.clear_faults();
    let last = [names(&disk).rev().find_map(|name| segment(&disk, name))?];
    let mut decoder = Decoder::new(&last);
    let mut results = None;
    while let Ok(Some(record)) = decoder.next_record() {
        let data = record.data.unwrap_or_default();
        if record.kind == RecordKind::State
            && let Ok(state) = raftpb::HardState::decode(data)
        {
            let (offset, length) = (record.position.offset, record.length);
            results = Some((state.into(), WalPosition { segment: last[0].name, offset, length }));
        }
    }
    results
}

/// The index of the newest snapshot on the disk, if any.
pub(super) fn newest_snapshot(disk: &Disk) -> Option<u64> {
    let entries = disk.list(SNAP_DIR).unwrap_or_default();
    entries.iter().filter_map(|entry| SnapName::parse(&entry.name)).map(|name| name.index).max()
}

/// Returns all current segments in order, whether durable or not. Unreadable sectors are included, since they keep
/// their bytes until the disk is repaired.
pub(crate) fn segments(disk: &Disk) -> VecDeque<Segment> {
    let mut disk = disk.clone();
    disk.clear_faults();
    names(&disk).filter_map(|name| segment(&disk, name)).collect()
}

fn names(disk: &Disk) -> impl DoubleEndedIterator<Item = SegmentName> {
    let entries = disk.list(LOG_DIR).unwrap_or_default();
    entries.into_iter().filter_map(|entry| SegmentName::parse(&entry.name))
}

fn segment(disk: &Disk, name: SegmentName) -> Option<Segment> {
    let file = disk.open(&format!("{LOG_DIR}/{name}")).ok()?;
    let bytes = disk.read_range(file, 0..disk.data_end(file)).ok()?;
    Some(Segment::new(name, &Bytes::from(bytes), disk.len(file)))
}

#[cfg(test)]
mod tests {
    use sim::world::World;
    use sim_core::base::{Node, SECOND_NS};
    use sim_core::scenario::ClusterSpec;

    use super::*;

    #[test]
    fn a_sector_that_cannot_be_read_hides_no_vote() {
        let mut world = World::new(ClusterSpec::default());
        world.run_until(3 * SECOND_NS);
        let machine = world.machine(Node(1));
        let mut disk = machine.disk.clone();
        let had = hard_state(&disk).map(|(state, _)| state).expect("it has voted");
        assert!(had.term > 0 && had.vote > 0, "it has voted");
        let newest = machine.log_file(0).expect("there is one");
        assert_eq!(disk.spoil(&newest, 0), Ok(true));
        assert_eq!(hard_state(&disk).map(|(state, _)| state), Some(had));
    }
}
