//! Trace events of an ensemble member. The member's behavior never depends on them.

use std::fmt;
use std::sync::Arc;

use serde::Serialize;

use super::{Decision, Members, PeerState, ServerId, Vote};
use crate::Zxid;
use crate::server::ConnectionId;

/// How a learner is synchronized with the leader.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub enum SyncKind {
    /// The learner receives the transactions it lacks.
    Diff,
    /// The learner truncates transactions that the leader does not have.
    Trunc,
    /// The learner receives the whole tree.
    Snap,
}

impl SyncKind {
    /// The name of the packet.
    pub fn name(self) -> &'static str {
        match self {
            SyncKind::Diff => "DIFF",
            SyncKind::Trunc => "TRUNC",
            SyncKind::Snap => "SNAP",
        }
    }
}

/// Why the leader chose a synchronization method.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub enum SyncReason {
    /// `DIFF`: the learner lacks nothing.
    Equal,
    /// `DIFF`: the missing transactions are in the leader's memory.
    InMemory,
    /// `DIFF`: the missing transactions are in the leader's log on disk.
    OnDisk,
    /// `TRUNC`: the learner's last transaction is not in the leader's history. Unless a disk lost data, it was never
    /// committed.
    Uncommitted,
    /// `SNAP`: the learner's last transaction is not in the leader's history, and `TRUNC` cannot cross epochs.
    OtherEpoch,
    /// `SNAP`: the missing part of the log is large compared with a snapshot.
    LogTooLarge,
    /// `SNAP`: the leader's log does not cover all transactions that the learner lacks.
    NotInLog,
}

impl SyncReason {
    /// Returns the synchronization method for this reason.
    pub fn kind(self) -> SyncKind {
        match self {
            SyncReason::Equal | SyncReason::InMemory | SyncReason::OnDisk => SyncKind::Diff,
            SyncReason::Uncommitted => SyncKind::Trunc,
            SyncReason::OtherEpoch | SyncReason::LogTooLarge | SyncReason::NotInLog => {
                SyncKind::Snap
            }
        }
    }
}

/// Why a server leaves its role, or a leader drops a learner.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub enum ExitReason {
    /// The other end has closed the connection, or it is broken.
    ConnectionEnded,
    /// Nothing was received for `initLimit` or `syncLimit` ticks.
    ReadTimedOut,
    /// The leader's port does not answer, or refuses five times.
    LeaderUnreachable,
    /// The leader has waited `initLimit` ticks for a quorum to answer this packet, or for `FOLLOWERINFO`.
    NoQuorumFor(AwaitedPacket),
    /// The leader lost its quorum; only these servers remain.
    QuorumLost(Vec<ServerId>),
    /// The leader proposed an epoch below the learner's accepted epoch. The two epochs are not serialized, so that
    /// released runs keep their fingerprints.
    EpochTooLow(#[serde(skip)] (i64, i64)),
    /// The learner has a later epoch, transaction or configuration than the leader.
    LearnerAhead,
    /// The follower has left a proposal unacknowledged for `syncLimit` ticks.
    AckTimedOut,
    /// The learner's files cannot restore the state at the `TRUNC` zxid. The learner requests a snapshot next.
    CannotTruncate,
    /// An epoch could not be written to its file.
    EpochNotWritten,
    /// A new configuration changed the leader or this server's role.
    Reconfigured,
    /// The epoch has run out of zxids.
    Rollover,
    /// The server received an invalid or unprocessable packet. Contains ZooKeeper's exception.
    Protocol(String),
}

/// A packet for which a new leader needs a quorum.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AwaitedPacket {
    /// The learners' first packet.
    FollowerInfo,
    /// The proposal of the new epoch.
    LeaderInfo,
    /// The end of the synchronization.
    NewLeader,
}

/// Fingerprints contain the packet's name.
impl Serialize for AwaitedPacket {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(match self {
            AwaitedPacket::FollowerInfo => "FOLLOWERINFO",
            AwaitedPacket::LeaderInfo => "LEADERINFO",
            AwaitedPacket::NewLeader => "NEWLEADER",
        })
    }
}

/// Uses ZooKeeper's message where one exists.
impl fmt::Display for ExitReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            ExitReason::ConnectionEnded => "java.io.EOFException",
            ExitReason::ReadTimedOut => "java.net.SocketTimeoutException: Read timed out",
            ExitReason::LeaderUnreachable => "Failed to connect to the leader",
            ExitReason::NoQuorumFor(AwaitedPacket::FollowerInfo) => {
                "Timeout while waiting for epoch from quorum"
            }
            ExitReason::NoQuorumFor(AwaitedPacket::LeaderInfo) => {
                "Timeout while waiting for epoch to be acked by quorum"
            }
            ExitReason::NoQuorumFor(AwaitedPacket::NewLeader) => {
                "Timeout while waiting for NEWLEADER to be acked by quorum"
            }
            ExitReason::QuorumLost(ids) => {
                let synced = "only synced with sids";
                return write!(f, "Not sufficient followers synced, {synced}: [ {ids:?} ]");
            }
            ExitReason::EpochTooLow((proposed, accepted)) => {
                return write!(
                    f,
                    "Leaders epoch, {proposed} is less than accepted epoch, {accepted}"
                );
            }
            ExitReason::LearnerAhead => "Follower is ahead of the leader",
            ExitReason::AckTimedOut => "Closing connection to peer due to transaction timeout.",
            ExitReason::CannotTruncate => "Not able to truncate the log",
            ExitReason::EpochNotWritten => "java.io.IOException: the epoch file cannot be written",
            ExitReason::Reconfigured => "changes proposed in reconfig",
            ExitReason::Rollover => "zxid lower 32 bits have rolled over, forcing re-election",
            ExitReason::Protocol(exception) => exception,
        })
    }
}

/// Something that happened in a member of an ensemble.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub enum QuorumEvent {
    /// The server started an election.
    Looking {
        /// The election round.
        round: i64,
        /// The server's initial vote.
        vote: Vote,
    },
    /// The server adopted a better vote.
    Voted {
        /// The election round.
        round: i64,
        /// The new vote.
        vote: Vote,
        /// The previous vote.
        instead_of: Vote,
    },
    /// The server took a role and started discovery.
    Elected {
        /// The role.
        state: PeerState,
        /// The leader's ID.
        leader: ServerId,
        /// Duration of the election, or `None` if a reconfiguration designated the leader.
        took_ms: Option<i64>,
    },
    /// `acceptedEpoch` is durable.
    AcceptedEpoch(i64),
    /// `currentEpoch` is durable.
    CurrentEpoch(i64),
    /// The leader started synchronizing a learner.
    Synchronizing {
        /// The learner's ID.
        learner: ServerId,
        /// The learner's last zxid.
        last: Zxid,
        /// The synchronization method and its reason.
        reason: SyncReason,
        /// Number of committed transactions sent.
        transactions: usize,
    },
    /// The learner truncated its log and tree to this zxid.
    Truncated(Zxid),
    /// The learner installed the leader's snapshot at this zxid.
    SnapshotInstalled(Zxid),
    /// The learner has the leader's history and acknowledged `NEWLEADER`.
    Synchronized {
        /// The synchronization method.
        kind: SyncKind,
        /// The learner's last zxid.
        last: Zxid,
    },
    /// A quorum has the leader's history: all of it is committed, and the leader serves clients.
    Established {
        /// The leader's epoch.
        epoch: i64,
        /// The last zxid of the leader's history.
        last: Zxid,
        /// The servers that acknowledged, including the leader.
        supporters: Vec<ServerId>,
    },
    /// The learner serves clients.
    UpToDate {
        /// The leader's ID.
        leader: ServerId,
        /// The leader's epoch.
        epoch: i64,
    },
    /// A write from a local client was submitted for proposal.
    Submitted {
        /// The client's connection.
        connection: ConnectionId,
        /// The session ID.
        session: i64,
        /// The client's request ID.
        xid: i32,
    },
    /// The server learned that a transaction is committed, from a quorum of acknowledgments or from the leader.
    Committed(Zxid),
    /// The server left its role and closed all client connections.
    Left {
        /// The role.
        state: PeerState,
        /// The reason.
        reason: ExitReason,
    },
    /// After leaving its role, the server applied its logged but uncommitted transactions.
    FastForwarded {
        /// Number of transactions applied.
        transactions: usize,
        /// The last transaction applied.
        last: Zxid,
    },
    /// The leader has lost a learner.
    Goodbye {
        /// The learner's ID.
        learner: ServerId,
        /// The reason.
        reason: ExitReason,
    },
    /// A configuration became active.
    Activated(Arc<Members>),
    /// The leader moved a session to another server.
    SessionMoved {
        /// The session ID.
        session: i64,
        /// The session's new server.
        to: ServerId,
    },
    /// The server rejected a client that has seen a later zxid.
    ClientAhead {
        /// The client's last seen zxid.
        seen: Zxid,
        /// The server's last zxid.
        last: Zxid,
    },
    /// The member took a branch. It is not part of the fingerprint.
    #[serde(skip)]
    Decided(Decision),
}
