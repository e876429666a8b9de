//! What a client gets for a command, as a small value that no wording affects.
//!
//! Saved edits store these types with postcard, so add new variants at the end, and keep the fields.

use serde::{Deserialize, Serialize};

use crate::base::Node;
use crate::{Reply, Value};

/// The gist of a response. Keys and values are shortened, so two responses can have the same gist.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Response {
    /// The start of the error that the real client prints.
    Failed(String),
    /// The client or the server gave up waiting.
    TimedOut,
    /// The connection ended without a response.
    Lost,
    /// A write has made this revision or zxid.
    Written(i64),
    /// The same, with the previous value that the command has asked for.
    Replaced(i64, String),
    /// A transaction has written this key.
    Wrote(String),
    /// The server has created a znode with this path.
    Created(String),
    /// This many keys or znodes are deleted.
    Deleted(u64),
    /// The value of one key.
    Value(String),
    /// The one key does not exist.
    Missing,
    /// A list.
    List(List),
    /// A number of things, without their names.
    Count(Items, u64),
    /// A transaction has run one of its branches.
    Transaction {
        /// The result of its comparisons, if it has any.
        holds: Option<bool>,
        /// The first responses.
        first: Vec<Response>,
        /// The number of further responses.
        more: u64,
    },
    /// An operation of a `multi` has failed with this error, so none took effect.
    RolledBack(String),
    /// A znode has the expected version.
    Checked,
    /// The revisions before this one are compacted.
    Compacted(i64),
    /// A new lease, and its TTL in seconds.
    Granted(i64, i64),
    /// A lease is revoked.
    Revoked,
    /// A lease is renewed for this many seconds.
    Renewed(i64),
    /// The remaining and the granted seconds of a lease.
    Remaining(i64, i64),
    /// The lease does not exist.
    NoLease,
    /// The cluster's members after the command.
    Members(Vec<(Items, u64)>),
    /// This server has become the leader.
    Leader(Node),
    /// The database's size and the part in use, in bytes.
    DatabaseSize(u64, u64),
    /// The server has served a linearizable read.
    Healthy,
    /// A hash of the keys or of the database.
    Hash(u32),
    /// This many alarms are cleared.
    Disarmed(u64),
    /// A database is defragmented.
    Defragmented,
    /// A backup of a database with this many bytes.
    Backup(u64),
    /// A snapshot at this index is saved.
    SnapshotSaved(u64),
    /// The next snapshot will be at this index.
    SnapshotPlanned(u64),
    /// The log in memory is compacted up to this index.
    LogCompacted(u64),
    /// The server has accepted credentials, or a change of users or roles.
    Accepted,
    /// A watch is set, and has had this many events.
    Watching(u64),
    /// A watch has ended, because it needs this compacted revision.
    WatchCompacted(i64),
    /// A watch or a session has ended for this reason of the server.
    Cancelled(String),
    /// The client's watches are removed.
    Unwatched,
    /// A session is open, with this timeout in nanoseconds.
    Connected(u64),
    /// The session is closed.
    Closed,
    /// The server has caught up with the leader.
    Synced,
    /// A znode's metadata.
    Stat {
        /// The version of its data.
        version: i32,
        /// The length of its data.
        bytes: u64,
        /// The number of its children.
        children: u64,
    },
    /// A znode has a new ACL with this version.
    AclSet(i32),
    /// A quota is set.
    QuotaSet,
    /// A quota is deleted.
    QuotaDeleted,
    /// A quota's limits and its use, as ZooKeeper stores them.
    Quota(String, String),
}

/// The start of a list.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct List {
    /// What it lists.
    pub items: Items,
    /// The first names.
    pub first: Vec<String>,
    /// The number of items in the response.
    pub count: u64,
    /// The number of items without the request's limit.
    pub total: u64,
}

/// What a response lists or counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[expect(missing_docs, reason = "the names are the items")]
pub enum Items {
    Keys,
    Children,
    Znodes,
    Leases,
    Alarms,
    Voters,
    Learners,
    Observers,
    AclEntries,
    Identities,
    Lines,
    Files,
}

impl Response {
    /// A row has room for this many names, or responses of a transaction.
    pub const LISTED_MAX: usize = 3;
    const ERROR_CHARACTERS_MAX: usize = 120;

    /// Takes the start of an error.
    pub fn failed(error: &str) -> Response {
        Response::Failed(error.chars().take(Response::ERROR_CHARACTERS_MAX).collect())
    }

    /// Takes the start of a complete list.
    pub fn list<T: AsRef<[u8]>>(items: Items, names: impl Iterator<Item = T>) -> Response {
        Response::List(List::of(items, names))
    }

    /// Takes the first responses of a transaction.
    pub fn transaction(
        holds: Option<bool>,
        all: &mut dyn ExactSizeIterator<Item = Response>,
    ) -> Response {
        let first = (&mut *all).take(Response::LISTED_MAX).collect();
        Response::Transaction { holds, first, more: all.len() as u64 }
    }

    /// Returns what the pictures show of it. A value has no color yet.
    #[expect(clippy::wildcard_enum_match_arm, reason = "a picture has room for one value")]
    pub fn into_reply(self) -> Reply {
        match self {
            Response::Failed(_) | Response::RolledBack(_) => Reply::Failed,
            Response::TimedOut => Reply::TimedOut,
            Response::Lost => Reply::Lost,
            Response::Value(text) => Reply::Read(Some(Value { text, color: None })),
            Response::Missing => Reply::Read(None),
            Response::Transaction { holds: Some(false), .. } => Reply::CompareFailed,
            _ => Reply::Ok,
        }
    }
}

impl List {
    /// Takes the start of a complete list.
    pub fn of<T: AsRef<[u8]>>(items: Items, mut names: impl Iterator<Item = T>) -> List {
        let first = names.by_ref().take(Response::LISTED_MAX);
        let first: Vec<String> = first.map(|name| files::report::excerpt(name.as_ref())).collect();
        let count = (first.len() + names.count()) as u64;
        List { items, first, count, total: count }
    }
}
