//! What each server has of the log, in its memory and on its disk, and the messages that change that.
//!
//! A position is a Raft index or a zxid, and a term can be an epoch. A view grows with the number of terms, and not with
//! the number of entries.

use serde::{Deserialize, Serialize};

use crate::{Label, Node, StageName};

/// What a log entry holds.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Content {
    /// A client's command.
    Command(Label),
    /// Nothing: it is a new leader's first entry.
    Empty,
    /// The cluster's own bookkeeping: its bootstrap, or a member's attributes.
    Internal,
}

/// One server's log.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogView {
    /// The log in memory, once the server has started.
    pub memory: Option<Entries>,
    /// The readable entries in the log files, without those that a later record replaces. Their base is the snapshot that
    /// a startup would load.
    pub disk: Entries,
    /// The record after those entries, if it cannot be read.
    pub damage: Option<Damage>,
    /// The number of purged log files, if the names of the others tell.
    pub purged_files: u64,
    /// The server's commit index. A stopped etcd server has the one in its WAL.
    pub committed: u64,
    /// The last entry of [`LogView::current`] that a leader has committed, whether or not this server knows.
    pub decided: u64,
    /// The leader's next index for this server, while the leader has that entry to send.
    pub next: Option<u64>,
    /// The last entry of the cluster's bootstrap, or 0.
    pub setup: u64,
    /// The position, term and content of the entries near the ends of all logs, and of the selected entry.
    pub contents: Vec<(u64, u64, Content)>,
    /// The index and term of the first entries that were overwritten most recently.
    pub overwritten: Vec<(u64, u64)>,
    /// The size of etcd's database, or of a running ZooKeeper's tree.
    pub state_bytes: Option<u64>,
    /// Whether that database has reached its quota.
    pub is_over_quota: bool,
    /// Whether the server is a voting member.
    pub is_voter: bool,
    /// Whether a power cut has ended its last process.
    pub has_lost_power: bool,
}

/// The entries in one place.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entries {
    /// The position and term up to which a snapshot or the applied state replaces the entries.
    pub base: (u64, u64),
    /// The entries, in ascending order. Log files can have gaps, and entries before the base.
    pub runs: Vec<EntryRun>,
}

/// Consecutive entries of one term, in one state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct EntryRun {
    /// The first position.
    pub first: u64,
    /// The last position.
    pub last: u64,
    /// The term.
    pub term: u64,
    /// Whether the server keeps them through a power cut.
    pub is_synced: bool,
    /// Whether the leader's log does not have them.
    pub is_conflict: bool,
}

/// Why a record cannot be read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Damage {
    /// A power cut has left only a part of it.
    Torn,
    /// Its bytes have changed.
    Corrupt,
}

/// A message between two servers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Transit {
    /// The [`MessageView::id`](crate::MessageView::id).
    pub id: u64,
    /// The sender.
    pub from: Node,
    /// The receiver.
    pub to: Node,
    /// The send time.
    pub sent_ns: u64,
    /// The scheduled arrival time, unless the message is held.
    pub arrives_ns: Option<u64>,
    /// What it carries.
    pub cargo: Cargo,
    /// What the first of its entries holds.
    pub content: Option<Content>,
}

/// What a message carries.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Cargo {
    /// The entries from one position to another.
    Entries(u64, u64),
    /// The state up to a position, and its size in bytes.
    Snapshot(u64, u64),
    /// The order to drop the entries after a position.
    Truncate(u64),
    /// The news that the entries up to a position are committed.
    Commit(u64),
    /// The sender has the entries up to a position.
    Accepted(u64),
    /// The sender lacks the entry at this position, which an append must follow.
    Rejected(u64),
    /// A request for a vote, or for a pre-vote.
    Campaign {
        /// Whether it asks for a pre-vote.
        is_pre_vote: bool,
    },
    /// The answer to that request.
    Vote {
        /// Whether the candidate gets the vote.
        is_granted: bool,
    },
    /// A ZooKeeper server's vote for this server.
    Ballot(Node),
    /// A client's request that a follower passes to its leader.
    Forwarded,
    /// A heartbeat, or its response.
    Heartbeat,
    /// Nothing for the protocol: it opens, checks or ends a connection.
    Connection,
    /// Something else, under its upstream name.
    Other(String),
}

impl Cargo {
    /// Returns the name of the moment at which it arrives.
    pub fn name(&self) -> StageName {
        match self {
            Cargo::Entries(..) => StageName::Append,
            Cargo::Snapshot(..) => StageName::Snapshot,
            Cargo::Commit(_) => StageName::CommitNotice,
            Cargo::Accepted(_) => StageName::Acknowledgment,
            Cargo::Rejected(_) => StageName::Rejection,
            Cargo::Campaign { .. } => StageName::VoteRequest,
            Cargo::Vote { .. } | Cargo::Ballot(_) => StageName::Vote,
            Cargo::Heartbeat => StageName::Heartbeat,
            Cargo::Truncate(_) | Cargo::Forwarded | Cargo::Connection | Cargo::Other(_) => {
                StageName::Message
            }
        }
    }

    /// Whether an idle cluster sends it.
    pub fn is_routine(&self) -> bool {
        matches!(self, Cargo::Heartbeat | Cargo::Connection)
    }
}

impl LogView {
    /// Returns the log in memory, or else the one that a startup would read.
    pub fn current(&self) -> &Entries {
        self.memory.as_ref().unwrap_or(&self.disk)
    }

    /// Returns the position and term of its last entry.
    pub fn last(&self) -> (u64, u64) {
        self.current().last()
    }

    /// Returns the term of one of its entries.
    pub fn term(&self, position: u64) -> Option<u64> {
        self.current().term(position)
    }

    /// Returns what an entry holds, if the view has it.
    pub fn content(&self, position: u64, term: u64) -> Option<&Content> {
        let found = self.contents.iter().find(|(own, of, _)| (*own, *of) == (position, term));
        found.map(|(.., content)| content)
    }

    /// Whether the log files have synced an entry.
    pub fn has_synced(&self, position: u64, term: u64) -> bool {
        self.disk.run_of(position).is_some_and(|run| run.term == term && run.is_synced)
    }
}

impl Entries {
    /// Returns the position and term of the last entry, which can be the base.
    pub fn last(&self) -> (u64, u64) {
        let last = self.runs.last().filter(|run| run.last > self.base.0);
        last.map_or(self.base, |run| (run.last, run.term))
    }

    /// Finds the run that has a position.
    pub fn run_of(&self, position: u64) -> Option<&EntryRun> {
        let run = self.runs.get(self.runs.partition_point(|run| run.last < position))?;
        (run.first <= position).then_some(run)
    }

    /// Returns the term of an entry, or of the base.
    pub fn term(&self, position: u64) -> Option<u64> {
        if position == self.base.0 {
            return Some(self.base.1);
        }
        self.run_of(position).map(|run| run.term)
    }

    /// Appends an entry, which replaces the entries from its position on.
    pub fn append(&mut self, position: u64, term: u64) {
        self.runs.truncate(self.runs.partition_point(|run| run.first < position));
        if let Some(run) = self.runs.last_mut() {
            run.last = run.last.min(position - 1);
        }
        match self.runs.last_mut() {
            Some(run) if (run.last + 1, run.term) == (position, term) => run.last = position,
            _ => self.runs.push(EntryRun::new(position, position, term)),
        }
    }
}

impl EntryRun {
    /// Creates a run that is synced, and in no conflict.
    pub fn new(first: u64, last: u64, term: u64) -> EntryRun {
        EntryRun { first, last, term, is_synced: true, is_conflict: false }
    }
}
