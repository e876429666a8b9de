//! The decisions whose reason a node's messages do not show. A [`Logger`](crate::Logger) receives each one as data.

use crate::message::MessageType;
use crate::types::{EntryId, NodeId};

/// Why a node has turned down a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Decision {
    /// A request for a vote arrived during the leader's lease, and gets no response (thesis 4.2.3).
    VoteIgnored {
        /// `Vote` or `PreVote`.
        request: MessageType,
        /// The sender.
        candidate: NodeId,
        /// The leader that holds the lease, which can be the node itself.
        leader: NodeId,
    },
    /// A request for a vote was rejected.
    VoteRejected {
        /// `Vote` or `PreVote`.
        request: MessageType,
        /// The sender.
        candidate: NodeId,
        /// The node's term.
        term: u64,
        /// The first rule that the request broke.
        reason: VoteRejection,
    },
    /// The log does not have the entry that an append follows (Raft 5.3).
    AppendRejected {
        /// The index of that entry.
        previous: u64,
        /// The log's last index.
        last: u64,
        /// The last index at which the logs might match.
        hint: u64,
    },
}

/// The rule by which a node rejects a request for its vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum VoteRejection {
    /// The request is for an earlier term.
    LowerTerm,
    /// The node has voted for this other node in the term.
    VotedFor(NodeId),
    /// The node has not voted, but knows the term's leader.
    HasLeader,
    /// The candidate's log is not [up to date](EntryId::is_as_up_to_date_as).
    LogBehind {
        /// The node's last entry.
        own: EntryId,
        /// The candidate's last entry.
        candidate: EntryId,
    },
}
