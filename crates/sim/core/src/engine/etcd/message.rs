//! The messages between etcd servers, and their properties for the simulated network.
//!
//! Fingerprints must match those of released runs. So member IDs that only identify the recipient are not hashed, and
//! the variants must keep their order and their names in traces.

use std::sync::Arc;

use ::etcd::server::{HashMessage, SnapshotMessage, SnapshotStatus};
use phrase::Phrase;
use raft::MessageType;
use serde::Serialize;

use super::{describe, wording};
use crate::engine::{Ballot, Packet, Part};
use crate::machine::Milestone;
use crate::rule::MessageKind;
use crate::view::{Content, Label};

/// A message between servers.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub enum Message {
    /// A raft message.
    #[serde(rename = "Etcd")]
    Raft(Arc<raft::Message>),
    /// Notifies a removed member, identified by its ID, that its peers reject it.
    #[serde(rename = "EtcdRemoved")]
    Removed(#[serde(skip)] u64),
    /// A snapshot with the whole backend, sent on a separate stream.
    #[serde(rename = "EtcdSnapshot")]
    Snapshot(Arc<SnapshotMessage>),
    /// The answer to a snapshot, on the same stream.
    #[serde(rename = "EtcdSnapshotStatus")]
    SnapshotStatus(SnapshotStatus),
    /// A request for another member's KV hash, or the response.
    #[serde(rename = "EtcdHash")]
    Hash(Arc<HashMessage>),
    /// A member opens its stream to another.
    #[serde(rename = "EtcdDial")]
    Dial(Dial),
}

/// The member IDs at the two ends of a new stream.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(into = "u64")]
pub struct Dial {
    /// The member that opens it.
    pub from: u64,
    /// The other member. Traces and fingerprints name only the first.
    pub to: u64,
}

impl From<Dial> for u64 {
    fn from(dial: Dial) -> u64 {
        dial.from
    }
}

impl From<Message> for crate::engine::Message {
    fn from(message: Message) -> Self {
        crate::engine::Message::Etcd(message)
    }
}

impl Message {
    fn raft(&self) -> Option<&raft::Message> {
        if let Message::Raft(message) = self { Some(message) } else { None }
    }
}

impl Packet for Message {
    fn member(&self) -> u64 {
        match self {
            Message::Raft(message) => message.to,
            Message::Snapshot(snapshot) => snapshot.message.to,
            Message::SnapshotStatus(status) => status.to,
            Message::Hash(message) => message.to,
            Message::Removed(to) | Message::Dial(Dial { to, .. }) => *to,
        }
    }

    fn kind(&self) -> MessageKind {
        match self {
            Message::Raft(message) => kind_of(message),
            Message::Snapshot(_) | Message::SnapshotStatus(_) => MessageKind::Snapshot,
            Message::Dial(_) | Message::Removed(_) | Message::Hash(_) => MessageKind::Other,
        }
    }

    fn part(&self) -> Option<Part> {
        match self {
            Message::Snapshot(_) => Some(Part::Request),
            Message::SnapshotStatus(_) => Some(Part::Response),
            Message::Raft(_) | Message::Removed(_) | Message::Hash(_) | Message::Dial(_) => None,
        }
    }

    fn is_response(&self) -> bool {
        use MessageType::{AppResp, HeartbeatResp, PreVoteResp, ReadIndexResp, VoteResp};
        let responses = [AppResp, HeartbeatResp, PreVoteResp, ReadIndexResp, VoteResp];
        match self {
            Message::Raft(message) => responses.contains(&message.msg_type),
            Message::SnapshotStatus(_) => true,
            Message::Snapshot(_) | Message::Removed(_) | Message::Hash(_) | Message::Dial(_) => {
                false
            }
        }
    }

    fn shows(&self, milestone: Milestone) -> bool {
        let Some(message) = self.raft() else { return false };
        let accepts = |answer| message.msg_type == answer && !message.reject;
        match milestone {
            Milestone::GrantedVote => accepts(MessageType::VoteResp),
            Milestone::Replicated => {
                accepts(MessageType::AppResp) || message.msg_type == MessageType::App
            }
            Milestone::Restarted
            | Milestone::Appended
            | Milestone::Synced
            | Milestone::Applied
            | Milestone::Elected
            | Milestone::CompactedBatch => false,
        }
    }

    fn brings(&self, index: u64, term: u64) -> bool {
        let is_it = |entry: &raft::Entry| (entry.index, entry.term) == (index, term);
        self.raft().is_some_and(|message| {
            message.msg_type == MessageType::App && message.entries.iter().any(is_it)
        })
    }

    fn acknowledges(&self, index: u64) -> bool {
        self.raft().is_some_and(|message| {
            message.msg_type == MessageType::AppResp && message.index >= index && !message.reject
        })
    }

    fn describe(&self) -> (String, u64, Phrase) {
        describe::message(self)
    }

    fn wording(&self) -> Option<(Phrase, Phrase)> {
        wording::message(self)
    }

    fn command(&self) -> Option<Label> {
        let message = self
            .raft()
            .filter(|message| matches!(message.msg_type, MessageType::App | MessageType::Prop))?;
        let [entry] = &message.entries[..] else { return None };
        if let Content::Command(label) = wording::content(entry) { Some(label) } else { None }
    }

    fn is_routine(&self) -> bool {
        let Some(message) = self.raft() else {
            return matches!(self, Message::Dial(_) | Message::Hash(_));
        };
        let is_internal = |entry| wording::content(entry) == Content::Internal;
        // A heartbeat with a context confirms the leader for a read.
        matches!(message.msg_type, MessageType::Heartbeat | MessageType::HeartbeatResp)
            && message.context().is_empty()
            || matches!(message.msg_type, MessageType::App | MessageType::Prop)
                && message.entries.iter().all(is_internal)
    }

    fn last_entry(&self) -> Option<u64> {
        Some(
            self.raft()
                .filter(|message| message.msg_type == MessageType::App)?
                .entries
                .last()?
                .index,
        )
    }

    fn acknowledged(&self) -> Option<u64> {
        self.raft()
            .filter(|message| message.msg_type == MessageType::AppResp && !message.reject)
            .map(|message| message.index)
    }

    fn ballot(&self) -> Option<Ballot> {
        let message =
            self.raft().filter(|message| kind_of(message) == MessageKind::VoteResponse)?;
        let (is_pre_vote, is_granted) =
            (message.msg_type == MessageType::PreVoteResp, !message.reject);
        // A granted pre-vote names the next term, and a refused one the voter's own.
        let term = if is_pre_vote {
            is_granted.then(|| message.term.saturating_sub(1))
        } else {
            Some(message.term)
        };
        Some(Ballot { is_pre_vote, term, is_granted })
    }

    fn source(&self) -> &'static str {
        super::source::of_message(self)
    }
}

/// The category of a raft message.
fn kind_of(message: &raft::Message) -> MessageKind {
    use raft::MessageType as Type;
    match message.msg_type {
        Type::App => MessageKind::Append,
        Type::AppResp => MessageKind::AppendResponse,
        Type::Heartbeat => MessageKind::Heartbeat,
        Type::HeartbeatResp => MessageKind::HeartbeatResponse,
        Type::Vote | Type::PreVote => MessageKind::Vote,
        Type::VoteResp | Type::PreVoteResp => MessageKind::VoteResponse,
        Type::Snap => MessageKind::Snapshot,
        Type::Prop => MessageKind::Proposal,
        Type::ReadIndex | Type::ReadIndexResp => MessageKind::Read,
        Type::Hup
        | Type::Beat
        | Type::Unreachable
        | Type::SnapStatus
        | Type::CheckQuorum
        | Type::TransferLeader
        | Type::TimeoutNow
        | Type::StorageAppend
        | Type::StorageAppendResp
        | Type::StorageApply
        | Type::StorageApplyResp
        | Type::ForgetLeader => MessageKind::Other,
    }
}
