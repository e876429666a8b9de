//! Writes a data directory that no server has written: for `snapshot restore`, `export` and `repair`.
//!
//! ```text
//! member/snap/db              all buckets; consistent_index = M
//! member/snap/<T>-<M>.snap    members and version as a v2 store, voters
//! member/wal/0…0-0…0.wal      crc · metadata · snapshot 0/0 · snapshot M/T · entries after M ·
//!                             state{term, vote, M} · zeros to 64,000,000 bytes
//! ```
//!
//! [`RaftState`] gives the files and rows that describe the member. [`restore`] adds them to the data of a snapshot file.

mod snapshot_file;

use bytes::Bytes;
use files::DataFile;
use prost::Message as _;

pub use self::snapshot_file::{Restore, Restored, defragmented, has_wrong_digest, restore};
use crate::membership::{Cluster, conf_state_json, join_context};
use crate::mvcc::Revision;
use crate::mvcc::store::SCHEDULED_COMPACT_REVISION;
use crate::proto::etcdserverpb::Metadata;
use crate::snap::{SnapName, encode};
use crate::wal::{Encoder, SEGMENT_BYTES, SegmentName, SnapshotMark};

/// The path of the database in a data directory.
pub const DATABASE: &str = "member/snap/db";

/// Revisions stay below this, so that later writes cannot overflow them.
pub const REVISION_END: i64 = 1 << 62;

/// A key and a value in a bucket.
pub type Row = (Bytes, Bytes);

/// A member's identity and its position in the log.
#[derive(Clone, Copy, Debug)]
pub struct RaftState<'a> {
    /// The member ID and the cluster ID.
    pub ids: Metadata,
    /// The members.
    pub cluster: &'a Cluster,
    /// The last applied entry.
    pub applied: raft::EntryId,
    /// The member's highest term and its vote in that term.
    pub vote: (u64, u64),
    /// The entries after `applied`.
    pub tail: &'a [raft::Entry],
    /// Whether the files are for etcd 3.5 or later, which also needs the voters in the WAL and the database.
    pub is_since_3_5: bool,
}

impl RaftState<'_> {
    /// Returns the `.snap` file.
    pub fn snap_file(&self) -> DataFile {
        let raft::EntryId { index, term } = self.applied;
        let metadata = raft::SnapshotMetadata { conf_state: self.conf_state(), index, term };
        let bytes = encode(&raft::Snapshot { data: self.cluster.v2().to_json().into(), metadata });
        DataFile::new(format!("member/snap/{}", SnapName { term, index }), bytes, 0)
    }

    /// Returns the only WAL segment.
    pub fn wal_file(&self) -> DataFile {
        let raft::EntryId { index, term } = self.applied;
        let (mut encoder, mut bytes) = (Encoder::new(0), Vec::new());
        encoder.crc_record(&mut bytes);
        encoder.metadata(&Bytes::from(self.ids.encode_to_vec()), &mut bytes);
        encoder.snapshot(&SnapshotMark::default(), &mut bytes);
        let conf_state = self.is_since_3_5.then(|| self.conf_state().into());
        encoder.snapshot(&SnapshotMark { index, term, conf_state }, &mut bytes);
        for entry in self.tail {
            encoder.entry(entry, &mut bytes);
        }
        let (term, vote) = self.vote;
        encoder.hard_state(&raft::HardState { term, vote, commit: index }, &mut bytes);
        let name = SegmentName { sequence: 0, first_index: 0 };
        DataFile::new(format!("member/wal/{name}"), bytes, SEGMENT_BYTES)
    }

    /// Returns the rows of the `members` bucket.
    pub fn member_rows(&self) -> Vec<Row> {
        let members = self.cluster.members();
        members
            .map(|member| (format!("{:x}", member.id).into(), join_context(member).into()))
            .collect()
    }

    /// Returns the rows to set in the `meta` bucket. A `bumped` revision is marked as compacted.
    pub fn meta_rows(&self, bumped: Option<i64>) -> Vec<Row> {
        let row = |key, value: &[u8]| (Bytes::from_static(key), Bytes::copy_from_slice(value));
        let mut rows = vec![row(b"consistent_index", &self.applied.index.to_be_bytes())];
        rows.extend(bumped.map(|bumped| row(SCHEDULED_COMPACT_REVISION, &bump_row(bumped).0)));
        if self.is_since_3_5 {
            rows.push(row(b"term", &self.applied.term.to_be_bytes()));
            rows.push(row(b"confState", conf_state_json(&self.conf_state()).as_bytes()));
        }
        rows
    }

    fn conf_state(&self) -> raft::ConfState {
        let ids = self.cluster.members().map(|member| member.id);
        let (voters, learners): (Vec<u64>, Vec<u64>) =
            ids.partition(|id| self.cluster.has_vote(*id));
        raft::ConfState { learners, ..raft::ConfState::of_voters(voters) }
    }
}

/// Returns the empty row in the `key` bucket that raises the store's revision.
pub fn bump_row(revision: i64) -> Row {
    (Bytes::copy_from_slice(&Revision::new(revision, 0).to_bytes()), Bytes::new())
}
