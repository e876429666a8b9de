//! The requests and responses of etcd's `Maintenance` service.

use std::fmt;

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::ResponseHeader;
use crate::mvcc::HashKv;

/// Lists, raises or clears alarms. The request goes through the log.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct AlarmChange {
    /// What to do.
    pub action: AlarmAction,
    /// The member that the alarm is for. [`Get`](AlarmAction::Get) ignores it.
    pub member_id: u64,
    /// Which alarm.
    pub alarm: AlarmKind,
}

/// What to do with an alarm.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum AlarmAction {
    /// Show.
    Get,
    /// Raise.
    Activate,
    /// Clear.
    Deactivate,
}

/// The type of an alarm.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum AlarmKind {
    /// No type. With `Get`, this lists alarms of every type.
    None,
    /// The backend has reached `--quota-backend-bytes`.
    NoSpace,
    /// Members disagree on what is stored.
    Corrupt,
}

/// A member's alarm.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Alarm {
    /// The member.
    pub member_id: u64,
    /// The alarm type.
    pub kind: AlarmKind,
}

/// Uses protobuf's text format with its trailing space, as in `etcdctl alarm list` and `endpoint status`.
impl fmt::Display for Alarm {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // The text format omits zero values.
        if self.member_id != 0 {
            write!(f, "memberID:{} ", self.member_id)?;
        }
        write!(f, "alarm:{} ", self.kind.name())
    }
}

impl AlarmKind {
    /// The name in etcd's API.
    pub fn name(self) -> &'static str {
        match self {
            AlarmKind::None => "NONE",
            AlarmKind::NoSpace => "NOSPACE",
            AlarmKind::Corrupt => "CORRUPT",
        }
    }
}

/// The alarms that were listed, raised or cleared.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AlarmReply {
    /// Sorted by kind and member. Empty if the request cleared an inactive alarm.
    pub alarms: Vec<Alarm>,
}

/// The state of one server.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct StatusReply {
    /// The response header.
    pub header: ResponseHeader,
    /// The server's release.
    pub version: String,
    /// Size of the backend, free pages included.
    pub db_size_bytes: u64,
    /// Size of the backend without free pages.
    pub db_size_in_use_bytes: u64,
    /// The leader's ID, or 0 if this server has no leader.
    pub leader: u64,
    /// The commit index.
    pub raft_index: u64,
    /// The term.
    pub raft_term: u64,
    /// The last entry that was applied.
    pub raft_applied_index: u64,
    /// Whether this member has no vote.
    pub is_learner: bool,
    /// The raised alarms.
    pub alarms: Vec<Alarm>,
}

impl StatusReply {
    /// The server's current errors, with etcd's messages: a missing leader, then the alarms.
    pub fn errors(&self) -> Vec<String> {
        let no_leader =
            (self.leader == raft::NONE).then(|| super::RequestError::NoLeader.to_string());
        no_leader.into_iter().chain(self.alarms.iter().map(Alarm::to_string)).collect()
    }
}

/// The hash of a history.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct HashKvReply {
    /// The response header.
    pub header: ResponseHeader,
    /// The hash and what it covers.
    pub hash_kv: HashKv,
}

/// The hash of the whole backend, except for the consistent index.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct HashReply {
    /// The response header.
    pub header: ResponseHeader,
    /// CRC-32C over names, keys and values of all buckets.
    pub hash: u32,
}

/// The whole database of one server.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SnapshotReply {
    /// The contents of the `Maintenance.Snapshot` stream: the bbolt file as of the last commit, followed by its SHA-256
    /// (32 bytes).
    pub blob: Bytes,
}
