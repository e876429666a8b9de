//! The messages between ensemble members, and their properties for the simulated network.

use ::zookeeper::Zxid;
use ::zookeeper::server::quorum::{
    Body, Forwarded, Notification, Packet as QuorumPacket, Port, Proposal, Segment,
};
use files::report::excerpt;
use phrase::{Phrase, say, text};
use serde::Serialize;

use super::quorum::{name_of, vote};
use super::wording;
use crate::base::Node;
use crate::engine::{self, Ballot, Ending, Flag, Packet, Part};
use crate::machine::Milestone;
use crate::rule::MessageKind;
use crate::view::Label;

/// A segment on a connection between two servers.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Message {
    /// The sender.
    pub from: Node,
    /// The receiver.
    pub to: Node,
    /// What it carries.
    pub segment: Segment,
}

impl From<Message> for engine::Message {
    fn from(message: Message) -> engine::Message {
        engine::Message::Zookeeper(message)
    }
}

impl Message {
    /// The packet between leader and learner, if it is one.
    pub fn packet(&self) -> Option<&QuorumPacket> {
        if let Body::Packet(packet) = &self.segment.body { Some(packet) } else { None }
    }

    /// The transaction that it carries.
    pub fn proposal(&self) -> Option<&Proposal> {
        self.packet().and_then(proposal)
    }
}

impl Packet for Message {
    fn member(&self) -> u64 {
        self.to.0.into()
    }

    fn kind(&self) -> MessageKind {
        if matches!(self.segment.body, Body::Notification(_)) {
            return MessageKind::Vote;
        }
        self.packet().map_or(MessageKind::Other, kind)
    }

    fn part(&self) -> Option<Part> {
        None
    }

    fn segment(&self) -> Option<engine::Segment> {
        let flag = match self.segment.body {
            Body::Connect => Flag::Dial,
            Body::Accept | Body::Hello | Body::Notification(_) | Body::Packet(_) => Flag::Data,
            Body::Refuse | Body::Close | Body::Reset => Flag::End,
        };
        Some(engine::Segment { connection: self.segment.link.0, flag })
    }

    fn ending(&self, how: Ending, from: Node) -> Option<engine::Message> {
        let segment = match how {
            Ending::Close => Segment { body: Body::Close, ..self.segment },
            Ending::Reset => Segment { body: Body::Reset, ..self.segment },
            Ending::Rejection => self.segment.rejection()?,
        };
        let to = if from == self.from { self.to } else { self.from };
        Some(Message { from, to, segment }.into())
    }

    fn is_response(&self) -> bool {
        use QuorumPacket::{Ack, AckEpoch, Pong, Revalidated, Sync};
        matches!(self.segment.body, Body::Accept | Body::Refuse)
            || matches!(
                self.packet(),
                Some(Ack(_) | AckEpoch { .. } | Pong { .. } | Revalidated { .. } | Sync)
            )
    }

    /// ZooKeeper's equivalent of granting a vote is accepting an epoch, which a server must persist.
    fn shows(&self, milestone: Milestone) -> bool {
        match self.packet() {
            Some(QuorumPacket::AckEpoch { .. }) => milestone == Milestone::GrantedVote,
            Some(QuorumPacket::Proposal(_) | QuorumPacket::Ack(_)) => {
                milestone == Milestone::Replicated
            }
            _ => false,
        }
    }

    /// A zxid contains its epoch.
    fn brings(&self, index: u64, _: u64) -> bool {
        self.proposal().is_some_and(|one| one.zxid().0 == index.cast_signed())
    }

    /// Each proposal is acknowledged separately.
    fn acknowledges(&self, index: u64) -> bool {
        self.packet() == Some(&QuorumPacket::Ack(Zxid(index.cast_signed())))
    }

    fn sign(&self) -> Option<(char, Phrase)> {
        super::sign::sign(&self.segment)
    }

    fn wording(&self) -> Option<(Phrase, Phrase)> {
        wording::message(&self.segment.body)
    }

    fn command(&self) -> Option<Label> {
        self.proposal().map(|proposal| wording::label(&proposal.0.txn))
    }

    fn is_routine(&self) -> bool {
        match self.packet() {
            Some(packet) => matches!(
                packet,
                QuorumPacket::Ping(_) | QuorumPacket::Pong { .. } | QuorumPacket::Commit(_)
            ),
            None => !matches!(self.segment.body, Body::Notification(_)),
        }
    }

    fn last_entry(&self) -> Option<u64> {
        self.proposal().map(|proposal| proposal.zxid().0.cast_unsigned())
    }

    fn acknowledged(&self) -> Option<u64> {
        let Some(QuorumPacket::Ack(zxid)) = self.packet() else { return None };
        Some(zxid.0.cast_unsigned())
    }

    fn ballot(&self) -> Option<Ballot> {
        let Body::Notification(notification) = &self.segment.body else { return None };
        let is_granted = notification.vote.leader == i64::from(self.to.0);
        Some(Ballot { is_pre_vote: false, term: None, is_granted })
    }

    fn source(&self) -> &'static str {
        crate::engine::zookeeper::sources::of_body(&self.segment.body)
    }

    fn describe(&self) -> (String, u64, Phrase) {
        let (port, connection) = match self.segment.port {
            Port::Election => (text!("the election port"), text!("the election connection")),
            Port::Quorum => (text!("the quorum port"), text!("the quorum connection")),
        };
        let (name, epoch, words) = match &self.segment.body {
            Body::Connect => ("SYN", 0, say!("network" => "dials {port}")),
            Body::Accept => ("SYN-ACK", 0, say!("network" => "accepts {connection}")),
            Body::Refuse => ("RST", 0, say!("network" => "{port} is closed")),
            Body::Close => ("FIN", 0, say!("network" => "closes {connection}")),
            Body::Reset => ("RST", 0, say!("network" => "{connection} is broken")),
            Body::Hello => ("HELLO", 0, format!("sid {}", self.from.0).into()),
            Body::Notification(Notification { state, vote: own, round, .. }) => {
                let words = say!("{}, round {round}: {}", state.name(), vote(*own));
                ("NOTIFICATION", own.epoch, words)
            }
            Body::Packet(packet) => (packet.name(), packet.zxid().0 >> 32, contents(packet)),
        };
        (name.to_owned(), u64::try_from(epoch).unwrap_or(0), words)
    }
}

fn kind(packet: &QuorumPacket) -> MessageKind {
    match packet {
        QuorumPacket::Proposal(_)
        | QuorumPacket::Commit(_)
        | QuorumPacket::Inform(_)
        | QuorumPacket::CommitAndActivate { .. }
        | QuorumPacket::InformAndActivate { .. } => MessageKind::Append,
        QuorumPacket::Ack(_) => MessageKind::AppendResponse,
        QuorumPacket::Ping(_) => MessageKind::Heartbeat,
        QuorumPacket::Pong { .. } => MessageKind::HeartbeatResponse,
        QuorumPacket::Snap { .. } => MessageKind::Snapshot,
        QuorumPacket::Request(request) if request.name() == "sync" => MessageKind::Read,
        QuorumPacket::Request(_) => MessageKind::Proposal,
        QuorumPacket::Sync => MessageKind::Read,
        QuorumPacket::LearnerInfo { .. }
        | QuorumPacket::LeaderInfo { .. }
        | QuorumPacket::AckEpoch { .. }
        | QuorumPacket::Diff(_)
        | QuorumPacket::Trunc(_)
        | QuorumPacket::NewLeader { .. }
        | QuorumPacket::UpToDate
        | QuorumPacket::Revalidate { .. }
        | QuorumPacket::Revalidated { .. } => MessageKind::Other,
    }
}

fn proposal(packet: &QuorumPacket) -> Option<&Proposal> {
    let (QuorumPacket::Proposal(proposal)
    | QuorumPacket::Inform(proposal)
    | QuorumPacket::InformAndActivate { proposal, .. }) = packet
    else {
        return None;
    };
    Some(proposal)
}

/// Summarizes a packet's contents.
fn contents(packet: &QuorumPacket) -> Phrase {
    let zxid = packet.zxid();
    match packet {
        QuorumPacket::LearnerInfo { accepted_epoch, .. } => {
            format!("acceptedEpoch {accepted_epoch}").into()
        }
        QuorumPacket::LeaderInfo { epoch } => say!("new epoch {epoch}"),
        QuorumPacket::AckEpoch { current_epoch: -1, .. } => {
            say!("epoch accepted before, last zxid {zxid}")
        }
        QuorumPacket::AckEpoch { current_epoch, .. } => {
            say!("currentEpoch {current_epoch}, last zxid {zxid}")
        }
        QuorumPacket::Diff(_) => say!("DIFF" => "up to {zxid}"),
        QuorumPacket::Trunc(_) => say!("truncate the log after {zxid}"),
        QuorumPacket::Snap { snapshot, .. } => {
            say!("the tree at {zxid}, {} bytes", snapshot.len())
        }
        QuorumPacket::NewLeader { .. } => say!("{zxid}, the start of epoch {}", zxid.0 >> 32),
        QuorumPacket::UpToDate => say!("serve clients"),
        QuorumPacket::Proposal(proposal) | QuorumPacket::Inform(proposal) => {
            let txn = &proposal.0.txn;
            format!("{zxid} {}", operation(txn.name(), txn.path())).into()
        }
        QuorumPacket::Ack(_) | QuorumPacket::Commit(_) => zxid.to_string().into(),
        QuorumPacket::CommitAndActivate { leader, .. }
        | QuorumPacket::InformAndActivate { leader, .. } => {
            say!("{zxid} reconfig, {} leads", name_of(*leader))
        }
        QuorumPacket::Ping(_) => say!("last proposed {zxid}"),
        QuorumPacket::Pong { sessions, .. } => match sessions.len() {
            1 => say!("1 active session"),
            count => say!("{count} active sessions"),
        },
        QuorumPacket::Request(request @ Forwarded { session, .. }) => {
            say!("{} of session {session:#x}", operation(request.name(), request.path()))
        }
        QuorumPacket::Revalidate { session, .. } => say!("is session {session:#x} alive?"),
        QuorumPacket::Revalidated { session, is_valid: true } => {
            say!("session {session:#x} is alive")
        }
        QuorumPacket::Revalidated { session, .. } => say!("session {session:#x} has expired"),
        QuorumPacket::Sync => say!("all earlier proposals are committed"),
    }
}

fn operation(name: &str, path: Option<&str>) -> String {
    path.map_or_else(|| name.to_owned(), |path| format!("{name} {}", excerpt(path.as_bytes())))
}
