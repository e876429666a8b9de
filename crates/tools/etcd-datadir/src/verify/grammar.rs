//! Checks the order of WAL records. The checksum does not cover a record's type, so only the order reveals a flipped
//! bit there.
//!
//! A segment starts with one checksum record and one metadata record. The term and commit index of hard states never
//! decrease. An entry follows the previous entry or overwrites an uncommitted entry. The index may jump only after a
//! snapshot marker.

use phrase::{Phrase, say};
use prost::Message as _;

use etcd::proto::strict::{self, Shape};
use etcd::proto::{raftpb, walpb};
use etcd::wal::RecordKind;

/// The state of the order check.
#[derive(Debug, Clone, Default)]
pub(super) struct Grammar {
    /// Records so far in the segment.
    count: u64,
    /// The index of the last entry or snapshot marker, if it is known.
    last_index: Option<u64>,
    term: u64,
    commit: u64,
}

impl Grammar {
    /// The highest commit index so far.
    pub(super) fn commit(&self) -> u64 {
        self.commit
    }

    /// Starts a new segment.
    pub(super) fn begin(&mut self) {
        self.count = 0;
    }

    /// Skips an unreadable record.
    pub(super) fn skip(&mut self) {
        self.count += 1;
        self.last_index = None;
    }

    /// Checks a record with a valid checksum, and returns what is wrong with its contents or position.
    pub(super) fn take(&mut self, kind: RecordKind, data: &[u8]) -> Option<Phrase> {
        let number = self.count;
        self.count += 1;
        let is_placed = match kind {
            RecordKind::Crc => number == 0,
            RecordKind::Metadata => number == 1,
            RecordKind::Entry | RecordKind::State | RecordKind::Snapshot => number > 1,
        };
        if !is_placed {
            return Some(say!("unexpected {} record at #{number}", kind.as_str()));
        }
        let (shape, name): (&Shape, _) = match kind {
            RecordKind::Crc => return None,
            RecordKind::Metadata => (&strict::METADATA, "etcdserverpb.Metadata"),
            RecordKind::Entry => (&strict::ENTRY, "raftpb.Entry"),
            RecordKind::State => (&strict::HARD_STATE, "raftpb.HardState"),
            RecordKind::Snapshot => (&strict::SNAPSHOT_MARK, "walpb.Snapshot"),
        };
        if let Err(refused) = strict::check(shape, data) {
            return Some(say!("protobuf" => "invalid {name}: {}", refused.message()));
        }
        match kind {
            RecordKind::Entry => self.entry(&raftpb::Entry::decode(data).ok()?),
            RecordKind::State => self.state(&raftpb::HardState::decode(data).ok()?),
            RecordKind::Snapshot => {
                let mark = walpb::Snapshot::decode(data).ok()?;
                // A local snapshot may be behind the last entry, so it does not tell an unknown last index.
                let last = self.last_index.or((mark.index == 0).then_some(0));
                self.last_index = last.map(|last| last.max(mark.index));
                None
            }
            RecordKind::Crc | RecordKind::Metadata => None,
        }
    }

    fn entry(&mut self, entry: &raftpb::Entry) -> Option<Phrase> {
        let before = self.last_index.replace(entry.index);
        let index = entry.index;
        if !(0..=2).contains(&entry.r#type) {
            return Some(say!("unknown entry type {}", entry.r#type));
        }
        if index <= self.commit {
            return Some(say!("entry {index} overwrites a committed entry"));
        }
        let leap = before.filter(|before| index > before.saturating_add(1))?;
        Some(say!("entry {index} follows entry {leap}"))
    }

    fn state(&mut self, state: &raftpb::HardState) -> Option<Phrase> {
        let (term, commit) = (self.term, self.commit);
        (self.term, self.commit) = (term.max(state.term), commit.max(state.commit));
        if state.term < term || state.commit < commit {
            return Some(say!(
                "term {} and commit {} after term {term} and commit {commit}",
                state.term,
                state.commit
            ));
        }
        None
    }
}
