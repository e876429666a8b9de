//! What servers send each other.
//!
//! A [`Segment`] is one thing on one TCP connection: its beginning, a message, or its end. Segments of a connection
//! must arrive in their order and once, or the connection must break.
//! Source: release-3.8, `Leader.java` (the types), `FastLeaderElection.Notification`.

use std::sync::Arc;

use bytes::Bytes;
use serde::{Serialize, Serializer};

use super::{Members, ServerId};
use crate::Zxid;
use crate::request::Identity;
use crate::server::prepare::Change;
use crate::txn::Logged;

/// The number of a connection between two servers, which the one that dials makes up. No two have the same.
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

/// One thing on a connection.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Segment {
    /// The connection.
    pub link: Link,
    /// The port that was dialled.
    pub port: Port,
    /// What it carries.
    pub body: Body,
}

/// What a segment carries.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub enum Body {
    /// The sender dials.
    Connect,
    /// The connection is there.
    Accept,
    /// Nobody listens on that port.
    Refuse,
    /// The sender has closed the connection, after all that it sent.
    Close,
    /// The connection is broken, or the sender knows nothing of it.
    Reset,
    /// The first bytes on an election connection: who has dialled.
    Hello,
    /// A vote.
    Notification(Notification),
    /// A packet between leader and learner.
    Packet(Packet),
}

impl Segment {
    /// What a machine answers that has no socket for this segment. The end of a connection has no answer.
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
    /// It runs the election.
    Looking,
    /// It follows a leader.
    Following,
    /// It leads.
    Leading,
    /// It follows without a vote.
    Observing,
}

impl PeerState {
    /// As logs have it.
    pub fn name(self) -> &'static str {
        match self {
            PeerState::Looking => "LOOKING",
            PeerState::Following => "FOLLOWING",
            PeerState::Leading => "LEADING",
            PeerState::Observing => "OBSERVING",
        }
    }
}

/// Who shall lead, and what speaks for it. The order of the fields is the order of votes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Vote {
    /// The candidate's `currentEpoch`.
    pub epoch: i64,
    /// Its last transaction.
    pub zxid: Zxid,
    /// The candidate; [`Vote::NOBODY`] from a server that cannot lead.
    pub leader: ServerId,
}

impl Vote {
    /// The candidate of a server that only listens.
    pub const NOBODY: ServerId = i64::MIN;
}

/// The message of the election.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Notification {
    /// The sender's state.
    pub state: PeerState,
    /// Its vote.
    pub vote: Vote,
    /// The number of the election, which has nothing to do with epochs.
    pub round: i64,
    /// The configuration that the sender has.
    pub members: Arc<Members>,
}

/// A transaction on its way.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Proposal(pub Arc<Logged>);

impl Proposal {
    /// Its number.
    pub fn zxid(&self) -> Zxid {
        self.0.header.zxid
    }
}

/// The digest stands for the content.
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
    /// The client's number of the request.
    pub cxid: i32,
    /// Nothing for `sync`.
    #[serde(skip)]
    pub(in crate::server) change: Option<Arc<Change>>,
    #[serde(skip)]
    pub(in crate::server) identities: Arc<[Identity]>,
}

impl Forwarded {
    /// The name of its type, such as `create` or `sync`.
    pub fn name(&self) -> &'static str {
        self.change.as_deref().map_or("sync", Change::name)
    }

    /// The node that it is about.
    pub fn path(&self) -> Option<&str> {
        self.change.as_deref()?.path()
    }
}

/// A `QuorumPacket`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub enum Packet {
    /// `FOLLOWERINFO` or `OBSERVERINFO`: a learner introduces itself.
    LearnerInfo {
        /// Whether it is an observer.
        is_observer: bool,
        /// Its `acceptedEpoch`.
        accepted_epoch: i64,
        /// The version of its configuration.
        config_version: Zxid,
    },
    /// `LEADERINFO`: the leader proposes an epoch.
    LeaderInfo {
        /// The epoch.
        epoch: i64,
    },
    /// `ACKEPOCH`: the learner has accepted it.
    AckEpoch {
        /// Its `currentEpoch`; -1 if it had accepted this epoch before.
        current_epoch: i64,
        /// Its last transaction.
        last: Zxid,
    },
    /// `DIFF`: the transactions up to this one follow.
    Diff(Zxid),
    /// `TRUNC`: the learner cuts its log after this transaction.
    Trunc(Zxid),
    /// `SNAP`: the learner takes this tree in place of its own.
    Snap {
        /// The state of the tree.
        zxid: Zxid,
        /// The tree, as a snapshot file has it.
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
    /// `ACK`: a transaction is durable; with the counter 0, all that came before `NEWLEADER`.
    Ack(Zxid),
    /// `COMMIT`: the follower applies a transaction.
    Commit(Zxid),
    /// `INFORM`: proposal and commit in one, for an observer.
    Inform(Proposal),
    /// `COMMITANDACTIVATE`: the commit of a reconfiguration.
    CommitAndActivate {
        /// The transaction.
        zxid: Zxid,
        /// Who leads the new configuration.
        leader: ServerId,
    },
    /// `INFORMANDACTIVATE`: the same for an observer.
    InformAndActivate {
        /// The transaction.
        proposal: Proposal,
        /// Who leads the new configuration.
        leader: ServerId,
    },
    /// `PING` of the leader, with its last proposal.
    Ping(Zxid),
    /// `PING` of a learner, in answer.
    Pong {
        /// The leader's number again.
        zxid: Zxid,
        /// The sessions that it has heard from since its last one, with their timeouts in milliseconds.
        sessions: Vec<(i64, i32)>,
    },
    /// `REQUEST`: a write or `sync` of a learner's client.
    Request(Forwarded),
    /// `REVALIDATE` of a learner: a client wants to go on with its session there.
    Revalidate {
        /// The session.
        session: i64,
        /// Its timeout in milliseconds.
        timeout_ms: i32,
    },
    /// `REVALIDATE` of the leader, in answer.
    Revalidated {
        /// The session.
        session: i64,
        /// Whether it lives.
        is_valid: bool,
    },
    /// `SYNC`: all that was proposed before the learner's oldest `sync` is committed.
    Sync,
}

impl Packet {
    /// The name of its type.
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

    /// Its field `zxid`, as a real server fills it.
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
