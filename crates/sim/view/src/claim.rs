//! What a sentence claims about the cluster, as data that an experiment can check.
//!
//! A claim is about the moment of its sentence. A power cut loses all unsynced data, and a restart meets no new fault.
//!
//! The experiments are in `sim/world/tests/it/claims`. They ask a copy of the cluster, not the code that made the sentence.

use serde::{Deserialize, Serialize};

use crate::base::{Node, Role};
use crate::{Label, StageName};

/// A request that has become a log entry.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LoggedWrite {
    /// The entry's index or zxid.
    pub index: u64,
    /// The entry's term, or 0 for ZooKeeper.
    pub term: u64,
    /// What the pictures call the request.
    pub label: Label,
    /// Its key or path in full, if that keeps the label's value until another request changes it.
    pub key: Option<String>,
    /// The key or path that it deletes.
    pub deleted: Option<String>,
    /// The revision after it, once a server has applied it.
    pub revision: Option<i64>,
}

/// A statement that is true or false.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Claim {
    /// After a power cut, the server starts with the write.
    Survives(Node, LoggedWrite),
    /// After a power cut, the server starts without the write, or has no log at all.
    DoesNotSurvive(Node, LoggedWrite),
    /// After a power cut, the server does not find the write in its log.
    NotInLog(Node, LoggedWrite),
    /// After a power cut, the server does not start.
    DoesNotStart(Node),
    /// The server's files have the write, synced or not.
    InFiles(Node, LoggedWrite),
    /// Whether the write survives a power cut on a majority of the voters that this server knows.
    OnMajority(Node, LoggedWrite, bool),
    /// A server counts the write as committed.
    Committed(LoggedWrite),
    /// Whether the running server's data has the write.
    Shows(Node, LoggedWrite, bool),
    /// No server serves the write, also once the network is healed and all servers run.
    Lost(LoggedWrite),
    /// The first server's log is ahead of the second's.
    AheadOf(Node, Node),
    /// The two servers' logs end with the same entry.
    SameEnd(Node, Node),
    /// Whether the server still has a piece of its work after a power cut.
    Keeps(Node, Saved, bool),
    /// How the server's database has changed since an event.
    Shrunk {
        /// The server.
        node: Node,
        /// The event.
        since: u64,
        /// Whether it has fewer pages.
        has_fewer_pages: bool,
        /// Whether its file is shorter.
        is_shorter: bool,
    },
    /// Whether the server has a file of this name.
    HasFile(Node, String, bool),
    /// After a power cut that keeps its name, the server's database is undamaged, and is that of this transaction.
    DatabaseAt(Node, u64),
    /// No write can commit.
    NoQuorum,
    /// Wherever all servers lose power during the action, every acknowledged write is there after their restart.
    NoWriteLost,
    /// Even without a power cut, the server does not start, because it cannot read its log.
    LogDamaged(Node),
    /// The server's database has a lower consistent index than one of its snapshot files has an index.
    DatabaseBehind {
        /// The server.
        node: Node,
        /// The database's consistent index.
        consistent_index: u64,
        /// The snapshot's index.
        snapshot: u64,
    },
    /// The running server has this key, with the value of the label.
    Serves(Node, String, Label),
    /// No server's log files have this request after this index.
    NotLoggedAfter(Label, u64),
    /// The leader's transaction with this zxid has this label. An error's label is `error`.
    Transaction(Node, u64, Label),
    /// The running server's log in memory has no entry up to this index.
    Dropped(Node, u64),
    /// Something is so on this server.
    On(Node, Fact),
}

/// What a server has, or does, after a message has arrived.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Fact {
    /// It is not running.
    Down,
    /// It has this role in this term. A ZooKeeper server has none.
    Role(Role, Option<u64>),
    /// Whether its log has the entry with this position and term.
    Has(u64, u64, bool),
    /// Its log ends at this position.
    EndsAt(u64),
    /// Whether it counts this position as committed.
    Commits(u64, bool),
    /// It votes for this server.
    VotesFor(Node),
    /// Unless it stops first, it sends this server such a message.
    Sends(Node, StageName),
    /// Unless it stops first, it answers this candidate with yes.
    Grants(Node),
}

/// Work that a server has saved apart from its log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Saved {
    /// The database, up to this entry.
    Database(u64),
    /// A snapshot at this entry, or a later one, that a startup loads.
    Snapshot(u64),
    /// The start of a key compaction at this revision, or of a later one.
    Compaction(i64),
}
