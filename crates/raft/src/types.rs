//! Basic Raft data types: entries, hard and soft state, configurations and snapshots.
//!
//! These types are plain data. The `etcd` crate maps them to etcd's `raftpb` messages. This module only computes the
//! `raftpb` size of an entry, because size limits are based on it.

use std::fmt;

use bytes::Bytes;
use serde::ser::SerializeStruct;
use serde::{Deserialize, Serialize, Serializer};

/// The ID of a group member. Zero means no node.
pub type NodeId = u64;

/// The ID that means no node, as in no vote or no leader.
pub const NONE: NodeId = 0;

/// The kind of payload in a log entry.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
// Fills its whole slot in `Entry`, so that an entry is moved in whole words.
#[repr(u64)]
pub enum EntryType {
    /// Application data, opaque to Raft. A new leader appends an empty normal entry at the start of its term.
    #[default]
    Normal,
    /// An encoded [`ConfChange`](crate::ConfChange).
    ConfChange,
    /// An encoded [`ConfChangeV2`](crate::ConfChangeV2).
    ConfChangeV2,
}

impl fmt::Display for EntryType {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Normal => "EntryNormal",
            Self::ConfChange => "EntryConfChange",
            Self::ConfChangeV2 => "EntryConfChangeV2",
        })
    }
}

/// An entry in the replicated log. Clones share the payload.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(from = "SerializedEntry")]
// `data` comes first, so that it is moved with the same loads and stores on its own and as part of an entry. A load
// that does not line up with earlier stores causes a store-forwarding stall.
#[repr(C)]
pub struct Entry {
    /// The payload, in the format given by `entry_type`.
    pub data: Bytes,
    /// The term whose leader created the entry.
    pub term: u64,
    /// The position in the log, starting at 1.
    pub index: u64,
    /// The kind of payload in `data`.
    pub entry_type: EntryType,
}

/// The serialized form of an entry. It uses etcd's field order instead of the in-memory order.
#[derive(Deserialize)]
#[serde(rename = "Entry")]
struct SerializedEntry {
    entry_type: EntryType,
    term: u64,
    index: u64,
    data: Bytes,
}

impl From<SerializedEntry> for Entry {
    fn from(entry: SerializedEntry) -> Self {
        let SerializedEntry { entry_type, term, index, data } = entry;
        Self { data, term, index, entry_type }
    }
}

/// Uses the field order of `SerializedEntry`.
impl Serialize for Entry {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut fields = serializer.serialize_struct("Entry", 4)?;
        fields.serialize_field("entry_type", &self.entry_type)?;
        fields.serialize_field("term", &self.term)?;
        fields.serialize_field("index", &self.index)?;
        fields.serialize_field("data", &self.data)?;
        fields.end()
    }
}

impl Entry {
    /// Creates a normal entry. The leader assigns its term and index.
    pub fn normal(data: impl Into<Bytes>) -> Self {
        Self { data: data.into(), ..Self::default() }
    }

    /// Returns the entry's term and index.
    pub fn id(&self) -> EntryId {
        EntryId { term: self.term, index: self.index }
    }

    /// Returns the payload size in bytes. The limits on uncommitted and in-flight data use this size.
    pub fn payload_size(&self) -> u64 {
        self.data.len() as u64
    }

    /// Returns the protobuf-encoded size in bytes. The limits per message and per `Ready` use this size.
    pub fn encoded_size(&self) -> u64 {
        encoded_size(self.term, self.index, self.data.len())
    }
}

/// Returns the protobuf-encoded size of an entry with `payload` bytes of data.
#[inline]
pub(crate) fn encoded_size(term: u64, index: u64, payload: usize) -> u64 {
    encoded_head(term, index) + encoded_payload(payload)
}

/// The most bytes that the protobuf encoding adds to an entry's payload.
pub(crate) const MAX_ENCODED_OVERHEAD: u64 = 2 + 11 + 11 + 11;

/// Returns the encoded size of the type, term and index fields.
#[inline]
pub(crate) fn encoded_head(term: u64, index: u64) -> u64 {
    let kind = 2;
    kind + 1 + varint_size(term) + 1 + varint_size(index)
}

/// Returns the encoded size of the payload field, including its tag and length.
#[inline]
pub(crate) fn encoded_payload(payload: usize) -> u64 {
    match payload as u64 {
        0 => 0,
        len => 1 + varint_size(len) + len,
    }
}

/// Returns the size of `value` as a protobuf varint, in bytes.
#[inline]
pub(crate) fn varint_size(value: u64) -> u64 {
    // Each byte holds seven bits. Multiplying by 9/64 gives the same result as dividing by 7 for up to 64 bits.
    u64::from(((value | 1).ilog2() * 9 + 73) / 64)
}

/// The term and index of an entry. Together they identify the entire log up to that entry.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct EntryId {
    /// The entry's term.
    pub term: u64,
    /// The entry's index.
    pub index: u64,
}

impl EntryId {
    /// Whether a log that ends with this entry is at least as up to date as one that ends with `other` (Raft 5.4.1).
    #[must_use]
    pub fn is_as_up_to_date_as(self, other: EntryId) -> bool {
        (self.term, self.index) >= (other.term, other.index)
    }
}

/// The state that a node must persist before it sends messages that depend on it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct HardState {
    /// The highest term seen.
    pub term: u64,
    /// The candidate that this node voted for in `term`, or zero.
    pub vote: NodeId,
    /// The highest index known to be committed.
    pub commit: u64,
}

impl HardState {
    /// Whether the term, vote and commit index are all zero.
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

/// A node's current role.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Role {
    /// Responds to leaders and candidates.
    #[default]
    Follower,
    /// Requests votes in its current term.
    Candidate,
    /// Accepts proposals and replicates its log to the other members.
    Leader,
    /// Requests pre-votes to check whether it could win an election in the next term.
    PreCandidate,
}

impl fmt::Display for Role {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Follower => "StateFollower",
            Self::Candidate => "StateCandidate",
            Self::Leader => "StateLeader",
            Self::PreCandidate => "StatePreCandidate",
        })
    }
}

/// Volatile node state that does not need to be persisted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct SoftState {
    /// The leader of the current term, or zero if it is unknown.
    pub lead: NodeId,
    /// This node's role.
    pub role: Role,
}

/// A group's configuration in the form that snapshots and storage use.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConfState {
    /// The voters. In a joint configuration, the incoming voters.
    pub voters: Vec<NodeId>,
    /// Members that receive the log but do not vote.
    pub learners: Vec<NodeId>,
    /// The outgoing voters in a joint configuration. Empty otherwise.
    pub voters_outgoing: Vec<NodeId>,
    /// Outgoing voters that become learners when the group leaves the joint configuration.
    pub learners_next: Vec<NodeId>,
    /// Whether the leader leaves the joint configuration automatically.
    pub auto_leave: bool,
}

impl ConfState {
    /// Creates a non-joint configuration with these voters and no learners.
    pub fn of_voters(voters: impl Into<Vec<NodeId>>) -> Self {
        Self { voters: voters.into(), ..Self::default() }
    }

    /// Whether both values describe the same configuration, ignoring the order of IDs.
    pub fn is_equivalent(&self, other: &Self) -> bool {
        self.sorted() == other.sorted()
    }

    fn sorted(&self) -> Self {
        let sorted = |ids: &[NodeId]| {
            let mut ids = ids.to_vec();
            ids.sort_unstable();
            ids
        };
        Self {
            voters: sorted(&self.voters),
            learners: sorted(&self.learners),
            voters_outgoing: sorted(&self.voters_outgoing),
            learners_next: sorted(&self.learners_next),
            auto_leave: self.auto_leave,
        }
    }
}

/// The log position and configuration of a snapshot.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SnapshotMetadata {
    /// The configuration at `index`.
    pub conf_state: ConfState,
    /// Identifies the last entry that the snapshot covers.
    pub index: u64,
    /// The term of the entry at `index`.
    pub term: u64,
}

/// The application's state at a log index. A snapshot replaces all entries up to that index.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Snapshot {
    /// The application's state, opaque to Raft.
    pub data: Bytes,
    /// The snapshot's log position and configuration.
    pub metadata: SnapshotMetadata,
}

impl Snapshot {
    /// Whether the index is zero, which means that there is no snapshot.
    pub fn is_empty(&self) -> bool {
        self.metadata.index == 0
    }

    /// Identifies the last entry that the snapshot covers.
    pub fn id(&self) -> EntryId {
        EntryId { term: self.metadata.term, index: self.metadata.index }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn encoded_size_counts_the_protobuf_form() {
        assert_eq!(Entry::default().encoded_size(), 6, "type, term and index are always there");
        let entry = Entry { term: 300, index: 1, ..Entry::normal(vec![0; 200]) };
        assert_eq!(entry.encoded_size(), 2 + 3 + 2 + 3 + 200, "two-byte varints count as such");
        assert_eq!(varint_size(u64::MAX), 10, "the longest varint");
        assert_eq!((varint_size(127), varint_size(128)), (1, 2), "seven bits a byte");
        for bits in 1..=64_u64 {
            let largest = u64::MAX >> (64 - bits);
            assert_eq!(varint_size(largest), bits.div_ceil(7), "{bits} bits");
        }
    }
}
