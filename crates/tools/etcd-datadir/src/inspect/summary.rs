//! The structured summary that `inspect --json` and the web app's `importFile` return. `overview` formats it as text.

use bytes::Bytes;
use phrase::{Phrase, Text, text};
use serde::{Serialize, Serializer};

use crate::{End, Kind, Space};

/// The contents of a data directory. Fields that could not be read are listed in `not_read`.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Inspection {
    /// The kind of input.
    pub kind: Kind,
    /// The cluster and storage versions found in the files.
    pub versions: Vec<String>,
    /// All files, by path.
    pub files: Vec<FileSummary>,
    /// From the WAL's metadata.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cluster_id: Option<u64>,
    /// From the WAL's metadata.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub member_id: Option<u64>,
    /// The members as of the commit index.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub members: Option<Vec<MemberSummary>>,
    /// The write-ahead log.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub wal: Option<WalSummary>,
    /// The `.snap` files, oldest first.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub snapshots: Option<Vec<SnapshotSummary>>,
    /// The revision of the last change in the backend. The WAL may have later changes.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub revision: Option<i64>,
    /// The lowest revision that can be read; -1 if nothing was compacted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub compact_revision: Option<i64>,
    /// The index of the last entry applied to the backend.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub consistent_index: Option<u64>,
    /// The hash of the backend's history, as `etcdctl endpoint hashkv` computes it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hash_kv: Option<u32>,
    /// The hash of the backend's contents, as `etcdctl snapshot status` computes it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub snapshot_hash: Option<u32>,
    /// The leases in the backend, sorted by ID.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub leases: Option<Vec<LeaseSummary>>,
    /// The alarms raised in the backend.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub alarms: Option<Vec<AlarmSummary>>,
    /// Users and roles in the backend. They are shown, not enforced.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub auth: Option<AuthSummary>,
    /// The bbolt file.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub backend: Option<BackendSummary>,
    /// Damage in the backend or in a snapshot file. WAL damage is in `wal`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub damage: Vec<FileDamage>,
    /// What this summary lacks, and why.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub not_read: Vec<NotRead>,
    /// The backend's space usage, unless it has no revisions or is damaged.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub space: Option<Space>,
    /// The paths of the v2 keys, which are stored in the `.snap` file and the WAL instead of the backend.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub v2_keys: Vec<String>,
}

/// One file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct FileSummary {
    /// Path in the data directory.
    pub path: String,
    /// Length in bytes.
    pub size: u64,
    /// The file's purpose, such as `wal`, `snap` or `backend`.
    pub role: &'static str,
}

/// One member, as `etcdctl member list` shows it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct MemberSummary {
    /// The member ID.
    #[serde(rename = "ID")]
    pub id: u64,
    /// The name, which is empty until the member has published it.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub name: String,
    /// The URLs for peer traffic.
    #[serde(rename = "peerURLs")]
    pub peer_urls: Vec<String>,
    /// The URLs for client traffic.
    #[serde(rename = "clientURLs", skip_serializing_if = "Vec::is_empty")]
    pub client_urls: Vec<String>,
    /// Whether the member is listed as a learner.
    #[serde(rename = "isLearner", skip_serializing_if = "std::ops::Not::not")]
    pub is_learner: bool,
    /// The member's role in raft, if it differs from the listed role.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub in_raft: Option<RaftRole>,
}

impl MemberSummary {
    /// Describes the member's role, unless it is an ordinary voter.
    pub fn role(&self) -> Option<Text> {
        match (self.in_raft, self.is_learner) {
            (None, false) => None,
            (None, true) => Some(Text::of("learner")),
            (Some(RaftRole::Voter), _) => Some(text!("listed as a learner, but a voter")),
            (Some(RaftRole::Learner), _) => Some(text!("listed as a voter, but a learner")),
            (Some(RaftRole::None), _) => Some(text!("removed, but still listed")),
        }
    }
}

/// A member's role in the raft configuration.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum RaftRole {
    /// A voting member.
    Voter,
    /// A nonvoting member.
    Learner,
    /// Not in the configuration.
    None,
}

/// The write-ahead log.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct WalSummary {
    /// The number of segments.
    pub segments: usize,
    /// The number of entries in the last gap-free run, without overwritten entries.
    pub entries: u64,
    /// Index of the first entry in that run.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub first_index: Option<u64>,
    /// Index of the last entry, or of the startup snapshot if that is later.
    pub last_index: u64,
    /// The term at `last_index`.
    pub last_term: u64,
    /// The last hard state.
    pub hard_state: HardStateSummary,
    /// The snapshot that a server would start from: the newest marker at or below the commit index that has an intact
    /// `.snap` file.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub snapshot: Option<SnapshotId>,
    /// Whether the last record is torn, which a server repairs.
    pub torn: bool,
    /// Where and why reading stopped early.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub end: Option<End>,
}

/// The hard state.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct HardStateSummary {
    /// Current term.
    pub term: u64,
    /// The member that it voted for, or 0.
    pub vote: u64,
    /// Commit index.
    pub commit: u64,
}

/// A snapshot's position in the raft log.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct SnapshotId {
    /// Term of the last entry that it includes.
    pub term: u64,
    /// Index of that entry.
    pub index: u64,
}

/// One `.snap` file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct SnapshotSummary {
    /// Term in its name.
    pub term: u64,
    /// Index in its name.
    pub index: u64,
    /// Path in the data directory.
    pub file: String,
    /// Whether the file is intact.
    pub ok: bool,
    /// The error message of real etcd, if the file is damaged.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
}

/// Fields of the summary that could not be read.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct NotRead {
    /// Names of the missing fields.
    pub fields: Vec<&'static str>,
    /// Why they are missing.
    pub reason: Phrase,
}

/// A lease.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct LeaseSummary {
    /// The lease ID.
    pub id: i64,
    /// The granted TTL in seconds.
    pub ttl: i64,
    /// Seconds left at the last checkpoint.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub remaining_ttl: Option<i64>,
}

/// A raised alarm.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct AlarmSummary {
    /// The member that raised it.
    pub member_id: u64,
    /// `NOSPACE` or `CORRUPT`.
    pub alarm: &'static str,
}

/// Users and roles.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct AuthSummary {
    /// Whether authentication is enabled.
    pub enabled: bool,
    /// The auth revision, which counts changes to users and roles.
    pub revision: u64,
    /// Sorted by name.
    pub users: Vec<UserSummary>,
    /// Sorted by name.
    pub roles: Vec<RoleSummary>,
}

/// A user, without the hash of the password.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct UserSummary {
    /// The name.
    pub name: String,
    /// Names of the roles.
    pub roles: Vec<String>,
    /// Whether the user has a password. A user without one authenticates by certificate.
    pub has_password: bool,
}

/// A role.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct RoleSummary {
    /// The name.
    pub name: String,
    /// The role's permissions.
    pub permissions: Vec<PermissionSummary>,
}

/// A permission for a key range.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct PermissionSummary {
    /// `READ`, `WRITE` or `READWRITE`.
    #[serde(rename = "permType")]
    pub kind: &'static str,
    /// The first key. It is base64 in JSON.
    #[serde(serialize_with = "base64")]
    pub key: Bytes,
    /// The range end in etcd's convention, or empty for a single key. It is base64 in JSON.
    #[serde(serialize_with = "base64")]
    pub range_end: Bytes,
}

/// Serializes bytes as base64.
pub(crate) fn base64<S: Serializer>(bytes: &Bytes, serializer: S) -> Result<S::Ok, S::Error> {
    use base64::Engine as _;
    serializer.serialize_str(&base64::engine::general_purpose::STANDARD.encode(bytes))
}

/// A bbolt file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct BackendSummary {
    /// Path in the data directory.
    pub file: String,
    /// The page size in bytes.
    pub page_size: u32,
    /// The ID of the transaction in the selected meta page.
    pub transaction: u64,
    /// The size of all pages in bytes.
    pub size: u64,
    /// The size without free pages.
    pub size_in_use: u64,
    /// The number of keys in all buckets, or `None` if damage prevents counting.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub total_keys: Option<u64>,
    /// The number of free pages.
    pub free_pages: u64,
    /// The number of buckets.
    pub buckets: u64,
}

/// Damage in a file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct FileDamage {
    /// Path in the data directory.
    pub file: String,
    /// The file offset, if the damage has one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub offset: Option<u64>,
    /// What is wrong.
    pub detail: Phrase,
}
