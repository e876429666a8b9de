//! Messages between ensemble members.
//!
//! A [`Segment`] is one event on a TCP connection: setup, a message or teardown. The network must deliver a
//! connection's segments in order and exactly once, or break the connection.
//!
//! Source: release-3.8, `Leader.java` (the types), `FastLeaderElection.Notification`.

use std::sync::Arc;

use bytes::Bytes;
use serde::{Serialize, Serializer};

use super::{Members, ServerId};
use crate::Zxid;
use crate::request::Identity;
use crate::server::prepare::Change;
use crate::txn::Logged;

/// A unique ID for a connection between two servers, chosen by the dialing server.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Link(pub u64);

/// The two ports on which a server listens for other servers.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub enum Port {
    /// For votes; always open.
    Election,
    /// For learners; open while the server leads.
    Quorum,
}

/// One event on a connection.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Segment {
    /// The connection.
    pub link: Link,
    /// The port that was dialled.
    pub port: Port,
    /// The payload.
    pub body: Body,
}

/// What a segment carries.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub enum Body {
    /// The sender dials.
    Connect,
    /// The connection is established.
    Accept,
    /// The port is closed.
    Refuse,
    /// The sender closed the connection after sending all its data.
    Close,
    /// The connection is broken or unknown to the sender.
    Reset,
    /// The first message on an election connection, which identifies the dialing server.
    Hello,
    /// A vote.
    Notification(Notification),
    /// A packet between leader and learner.
    Packet(Packet),
}

impl Segment {
    /// Returns the reply of a machine that has no socket for this segment. Teardown segments get no reply.
    pub fn rejection(&self) -> Option<Segment> {
        let body = match self.body {
            Body::Connect => Body::Refuse,
            Body::Accept | Body::Hello | Body::Notification(_) | Body::Packet(_) => Body::Reset,
            Body::Refuse | Body::Close | Body::Reset => return None,
        };
        Some(Segment { body, ..*self })
    }
}

/// The state of a server in an ensemble.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub enum PeerState {
    /// The server is running an election.
    Looking,
    /// The server follows a leader.
    Following,
    /// The server is the leader.
    Leading,
    /// The server follows a leader without voting.
    Observing,
}

impl PeerState {
    /// Returns the name used in ZooKeeper's logs.
    pub fn name(self) -> &'static str {
        match self {
            PeerState::Looking => "LOOKING",
            PeerState::Following => "FOLLOWING",
            PeerState::Leading => "LEADING",
            PeerState::Observing => "OBSERVING",
        }
    }
}

/// A vote for a candidate. Votes are compared field by field, in declaration order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Vote {
    /// The candidate's `currentEpoch`.
    pub epoch: i64,
    /// The server's last zxid.
    pub zxid: Zxid,
    /// The candidate; [`Vote::NOBODY`] from a server that cannot lead.
    pub leader: ServerId,
}

impl Vote {
    /// The candidate in an observer's vote.
    pub const NOBODY: ServerId = i64::MIN;
}

/// An election message.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Notification {
    /// The sender's state.
    pub state: PeerState,
    /// The sender's vote.
    pub vote: Vote,
    /// The election round, which is unrelated to epochs.
    pub round: i64,
    /// The configuration that the sender has.
    pub members: Arc<Members>,
}

/// A proposed transaction.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Proposal(pub Arc<Logged>);

impl Proposal {
    /// Returns the transaction's zxid.
    pub fn zxid(&self) -> Zxid {
        self.0.header.zxid
    }
}

/// Serializes the digest in place of the content.
impl Serialize for Proposal {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let Logged { header, txn, digest } = &*self.0;
        (header.zxid, header.session, header.cxid, txn.kind(), digest).serialize(serializer)
    }
}

/// A client's request that a learner passes to the leader.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Forwarded {
    /// The client's session.
    pub session: i64,
    /// The client's request ID.
    pub cxid: i32,
    /// `None` for `sync`.
    #[serde(skip)]
    pub(in crate::server) change: Option<Arc<Change>>,
    #[serde(skip)]
    pub(in crate::server) identities: Arc<[Identity]>,
}

impl Forwarded {
    /// Returns the request type, such as `create` or `sync`.
    pub fn name(&self) -> &'static str {
        self.change.as_deref().map_or("sync", Change::name)
    }

    /// Returns the path of the target node, if any.
    pub fn path(&self) -> Option<&str> {
        self.change.as_deref()?.path()
    }
}

/// A `QuorumPacket`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub enum Packet {
    /// `FOLLOWERINFO` or `OBSERVERINFO`: a learner introduces itself.
    LearnerInfo {
        /// Whether the learner is an observer.
        is_observer: bool,
        /// The learner's `acceptedEpoch`.
        accepted_epoch: i64,
        /// The version of the learner's configuration.
        config_version: Zxid,
    },
    /// `LEADERINFO`: the leader proposes an epoch.
    LeaderInfo {
        /// The epoch.
        epoch: i64,
    },
    /// `ACKEPOCH`: the learner has accepted the epoch.
    AckEpoch {
        /// The learner's `currentEpoch`, or -1 if it had already accepted this epoch.
        current_epoch: i64,
        /// The server's last zxid.
        last: Zxid,
    },
    /// `DIFF`: the transactions up to this one follow.
    Diff(Zxid),
    /// `TRUNC`: the learner truncates its log after this transaction.
    Trunc(Zxid),
    /// `SNAP`: the learner replaces its tree with this snapshot.
    Snap {
        /// The snapshot's zxid.
        zxid: Zxid,
        /// The tree, in the snapshot file format.
        #[serde(skip)]
        snapshot: Bytes,
    },
    /// `NEWLEADER`: the learner has all of the leader's history.
    NewLeader {
        /// The epoch, with the counter 0.
        zxid: Zxid,
        /// The configuration.
        members: Arc<Members>,
    },
    /// `UPTODATE`: the learner may serve clients.
    UpToDate,
    /// `PROPOSAL`: the follower logs a transaction.
    Proposal(Proposal),
    /// `ACK`: the transaction is durable. With counter 0, everything before `NEWLEADER` is durable.
    Ack(Zxid),
    /// `COMMIT`: the follower applies a transaction.
    Commit(Zxid),
    /// `INFORM`: proposal and commit in one, for an observer.
    Inform(Proposal),
    /// `COMMITANDACTIVATE`: the commit of a reconfiguration.
    CommitAndActivate {
        /// The transaction's zxid.
        zxid: Zxid,
        /// The leader of the new configuration.
        leader: ServerId,
    },
    /// `INFORMANDACTIVATE`: the proposal and commit of a reconfiguration, for an observer.
    InformAndActivate {
        /// The transaction's zxid.
        proposal: Proposal,
        /// The leader of the new configuration.
        leader: ServerId,
    },
    /// `PING` from the leader, with its last proposed zxid.
    Ping(Zxid),
    /// A learner's reply to `PING`.
    Pong {
        /// The zxid from the leader's `PING`.
        zxid: Zxid,
        /// The sessions that were active since the previous reply, with their timeouts in milliseconds.
        sessions: Vec<(i64, i32)>,
    },
    /// `REQUEST`: a write or `sync` of a learner's client.
    Request(Forwarded),
    /// `REVALIDATE` from a learner: a client wants to resume its session there.
    Revalidate {
        /// The session ID.
        session: i64,
        /// The session timeout in milliseconds.
        timeout_ms: i32,
    },
    /// The leader's reply to `REVALIDATE`.
    Revalidated {
        /// The session ID.
        session: i64,
        /// Whether the session is alive.
        is_valid: bool,
    },
    /// `SYNC`: everything proposed before the learner's oldest `sync` is committed.
    Sync,
}

impl Packet {
    /// Returns the name of the packet type.
    pub fn name(&self) -> &'static str {
        match self {
            Packet::LearnerInfo { is_observer: false, .. } => "FOLLOWERINFO",
            Packet::LearnerInfo { is_observer: true, .. } => "OBSERVERINFO",
            Packet::LeaderInfo { .. } => "LEADERINFO",
            Packet::AckEpoch { .. } => "ACKEPOCH",
            Packet::Diff(_) => "DIFF",
            Packet::Trunc(_) => "TRUNC",
            Packet::Snap { .. } => "SNAP",
            Packet::NewLeader { .. } => "NEWLEADER",
            Packet::UpToDate => "UPTODATE",
            Packet::Proposal(_) => "PROPOSAL",
            Packet::Ack(_) => "ACK",
            Packet::Commit(_) => "COMMIT",
            Packet::Inform(_) => "INFORM",
            Packet::CommitAndActivate { .. } => "COMMITANDACTIVATE",
            Packet::InformAndActivate { .. } => "INFORMANDACTIVATE",
            Packet::Ping(_) | Packet::Pong { .. } => "PING",
            Packet::Request(_) => "REQUEST",
            Packet::Revalidate { .. } | Packet::Revalidated { .. } => "REVALIDATE",
            Packet::Sync => "SYNC",
        }
    }

    /// Returns the `zxid` field as ZooKeeper sets it.
    pub fn zxid(&self) -> Zxid {
        match self {
            Packet::LearnerInfo { accepted_epoch: epoch, .. } | Packet::LeaderInfo { epoch } => {
                super::epoch_start(*epoch)
            }
            Packet::AckEpoch { last: zxid, .. }
            | Packet::Diff(zxid)
            | Packet::Trunc(zxid)
            | Packet::Snap { zxid, .. }
            | Packet::NewLeader { zxid, .. }
            | Packet::Ack(zxid)
            | Packet::Commit(zxid)
            | Packet::CommitAndActivate { zxid, .. }
            | Packet::Ping(zxid)
            | Packet::Pong { zxid, .. } => *zxid,
            Packet::Proposal(proposal)
            | Packet::Inform(proposal)
            | Packet::InformAndActivate { proposal, .. } => proposal.zxid(),
            Packet::UpToDate
            | Packet::Request(_)
            | Packet::Revalidate { .. }
            | Packet::Revalidated { .. } => Zxid(-1),
            Packet::Sync => Zxid::ZERO,
        }
    }
}
