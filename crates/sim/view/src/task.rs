//! What a button of the workbench asks for. `sim_tools::tasks` turns a task into scenario lines.

use phrase::Phrase;
use serde::{Deserialize, Serialize};

use crate::base::Node;

/// A goal of the user, which may need several scenario lines.
///
/// Links and saved clusters store a variant by its position, so add new ones at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Task {
    /// Sets a key, or creates or sets a znode.
    Write {
        /// The key or path, as the user typed it.
        key: String,
        /// The value, as the user typed it.
        value: String,
    },
    /// Reads a key or znode.
    Read(String),
    /// Deletes a key or znode.
    Delete(String),
    /// Writes a key or znode 100 times.
    WriteMany(String),
    /// Writes 100 distinct keys or znodes, whose names start with this one.
    WriteDistinct(String),
    /// Reads the key that a revision has changed, as it was at that revision.
    ReadRevision(Node, u64),
    /// Writes until a server starts a new log file.
    FillLog(Node),
    /// Writes until a server's database is over its quota.
    FillQuota(Node),
    /// Defragments every running server.
    DefragmentAll,
    /// Cuts the power so that only the first sectors of a log record reach the disk.
    Tear(Node),
    /// Makes a server save a snapshot.
    Snapshot(Node),
    /// Moves an etcd server's next snapshot to this many entries from now.
    SnapshotAfter(Node, u32),
    /// Drops old entries from a server's Raft log.
    CompactLog(Node),
    /// Asks this server to drop the old revisions of all keys, on all servers.
    CompactKeys(Node),
    /// Rewrites a server's database without its free pages.
    Defragment(Node),
    /// Deletes a ZooKeeper server's old snapshots and log files.
    Purge(Node),
    /// Flips a bit in a server's log, and restarts the server so that it reads the damage.
    FlipBit(Node),
    /// Makes a server start an election.
    Campaign(Node),
    /// Adds a member, and starts it.
    AddServer,
    /// Removes a member.
    RemoveServer(Node),
    /// Repairs a server's files, and starts it.
    Repair(Node),
    /// Starts a server with an empty disk, as a new member if the engine requires that.
    Replace(Node),
    /// Starts the servers that are not running.
    RestartAll,
    /// Watches a key or znode, until the client ends the watch.
    Watch(String),
    /// Writes a key with a lease that no client renews, or creates an ephemeral znode in a session of its own.
    WriteOwned {
        /// The key or path, as the user typed it.
        key: String,
        /// The value, as the user typed it.
        value: String,
    },
    /// Writes two keys or znodes in one transaction.
    WriteTwo {
        /// The start of both names, as the user typed it.
        key: String,
        /// The value of both.
        value: String,
    },
    /// Writes at a constant rate, on keys that have none of the user's data.
    SteadyLoad(crate::SteadyLoad),
}

impl Task {
    /// Returns the server that the task names.
    pub fn node(&self) -> Option<Node> {
        match self {
            Task::Write { .. }
            | Task::Read(_)
            | Task::Delete(_)
            | Task::WriteMany(_)
            | Task::WriteDistinct(_)
            | Task::Watch(_)
            | Task::WriteOwned { .. }
            | Task::WriteTwo { .. }
            | Task::SteadyLoad(_)
            | Task::DefragmentAll
            | Task::AddServer
            | Task::RestartAll => None,
            Task::ReadRevision(node, _)
            | Task::SnapshotAfter(node, _)
            | Task::FillLog(node)
            | Task::FillQuota(node)
            | Task::Tear(node)
            | Task::Snapshot(node)
            | Task::CompactLog(node)
            | Task::CompactKeys(node)
            | Task::Defragment(node)
            | Task::Purge(node)
            | Task::FlipBit(node)
            | Task::Campaign(node)
            | Task::RemoveServer(node)
            | Task::Repair(node)
            | Task::Replace(node) => Some(*node),
        }
    }

    /// Whether the task is a request of the client bar.
    pub fn is_request(&self) -> bool {
        matches!(
            self,
            Task::Write { .. }
                | Task::Read(_)
                | Task::Delete(_)
                | Task::WriteMany(_)
                | Task::WriteDistinct(_)
                | Task::Watch(_)
                | Task::WriteOwned { .. }
                | Task::WriteTwo { .. }
        )
    }
}

/// What the user has chosen apart from a task's button.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TaskOptions {
    /// The server that the client talks to, instead of the leader.
    pub server: Option<Node>,
    /// The sentence of the [offer](crate::Offer) that the user has accepted.
    pub consent: Option<Phrase>,
}
