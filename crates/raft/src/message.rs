//! Messages that a node exchanges with other members and with its local storage threads.

use std::fmt;

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use crate::entries::Entries;
use crate::types::{HardState, NodeId, Snapshot};

/// The recipient of [`MessageType::StorageAppend`]: the local thread that writes the log.
pub const APPEND_THREAD: NodeId = u64::MAX;

/// The recipient of [`MessageType::StorageApply`]: the local thread that applies committed entries.
pub const APPLY_THREAD: NodeId = u64::MAX - 1;

/// Never comes from the network.
const LOCAL: u8 = 1;
/// A response to another message.
const RESPONSE: u8 = 2;
/// Needs no term, because it comes from the local application or is forwarded to the leader.
pub(crate) const REQUEST: u8 = 4;
/// May be sent only after the state that it reports is durable.
pub(crate) const PROMISE: u8 = 8;

/// The type of a message. The variants are in the order of etcd's numeric values.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize,
)]
pub enum MessageType {
    /// Local: starts an election.
    #[default]
    Hup,
    /// Local: makes the leader send heartbeats.
    Beat,
    /// Proposes entries. Followers forward this message to the leader.
    Prop,
    /// Replicates entries from the leader to a follower.
    App,
    /// The response to `App` or `Snap`.
    AppResp,
    /// A candidate's vote request.
    Vote,
    /// The response to `Vote`.
    VoteResp,
    /// A snapshot from the leader.
    Snap,
    /// A heartbeat from the leader.
    Heartbeat,
    /// The response to `Heartbeat`.
    HeartbeatResp,
    /// Local: reports that a message to a member could not be delivered.
    Unreachable,
    /// Local: reports the result of sending a snapshot.
    SnapStatus,
    /// Local: makes the leader check that a quorum is still active.
    CheckQuorum,
    /// Asks the leader to transfer leadership to `from`.
    TransferLeader,
    /// Tells the target of a leadership transfer to campaign immediately.
    TimeoutNow,
    /// Requests the index for a linearizable read.
    ReadIndex,
    /// The response to `ReadIndex`.
    ReadIndexResp,
    /// A pre-candidate's pre-vote request.
    PreVote,
    /// The response to `PreVote`.
    PreVoteResp,
    /// Local: asks the append thread to write entries, hard state or a snapshot, and then deliver the responses.
    StorageAppend,
    /// Local: reports that a write is durable.
    StorageAppendResp,
    /// Local: asks the apply thread to apply committed entries and then deliver the responses.
    StorageApply,
    /// Local: reports that entries have been applied.
    StorageApplyResp,
    /// Makes a follower forget its current leader.
    ForgetLeader,
}

impl MessageType {
    /// Whether this type is local to a node. Local messages never come from the network.
    #[inline]
    pub fn is_local(self) -> bool {
        self.is(LOCAL)
    }

    /// Whether this type is a response. A node rejects responses from nodes outside its configuration.
    #[inline]
    pub fn is_response(self) -> bool {
        self.is(RESPONSE)
    }

    #[inline]
    pub(crate) fn is(self, kind: u8) -> bool {
        self.kinds() & kind != 0
    }

    /// Returns the flags that classify this type.
    #[inline]
    const fn kinds(self) -> u8 {
        match self {
            Self::Hup
            | Self::Beat
            | Self::SnapStatus
            | Self::CheckQuorum
            | Self::StorageAppend
            | Self::StorageApply => LOCAL,
            Self::Prop | Self::TransferLeader | Self::ReadIndex | Self::ForgetLeader => REQUEST,
            Self::App
            | Self::Heartbeat
            | Self::Snap
            | Self::TimeoutNow
            | Self::Vote
            | Self::PreVote => 0,
            Self::AppResp | Self::VoteResp | Self::PreVoteResp => RESPONSE | PROMISE,
            Self::HeartbeatResp | Self::ReadIndexResp => RESPONSE,
            Self::Unreachable | Self::StorageAppendResp | Self::StorageApplyResp => {
                LOCAL | RESPONSE
            }
        }
    }

    /// Returns the name that etcd uses for this type, such as `MsgApp`.
    pub fn name(self) -> &'static str {
        match self {
            Self::Hup => "MsgHup",
            Self::Beat => "MsgBeat",
            Self::Prop => "MsgProp",
            Self::App => "MsgApp",
            Self::AppResp => "MsgAppResp",
            Self::Vote => "MsgVote",
            Self::VoteResp => "MsgVoteResp",
            Self::Snap => "MsgSnap",
            Self::Heartbeat => "MsgHeartbeat",
            Self::HeartbeatResp => "MsgHeartbeatResp",
            Self::Unreachable => "MsgUnreachable",
            Self::SnapStatus => "MsgSnapStatus",
            Self::CheckQuorum => "MsgCheckQuorum",
            Self::TransferLeader => "MsgTransferLeader",
            Self::TimeoutNow => "MsgTimeoutNow",
            Self::ReadIndex => "MsgReadIndex",
            Self::ReadIndexResp => "MsgReadIndexResp",
            Self::PreVote => "MsgPreVote",
            Self::PreVoteResp => "MsgPreVoteResp",
            Self::StorageAppend => "MsgStorageAppend",
            Self::StorageAppendResp => "MsgStorageAppendResp",
            Self::StorageApply => "MsgStorageApply",
            Self::StorageApplyResp => "MsgStorageApplyResp",
            Self::ForgetLeader => "MsgForgetLeader",
        }
    }
}

impl fmt::Display for MessageType {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// A Raft message. The type determines which fields are used; unused fields are zero.
///
/// Rarely used fields are boxed in `attachment`. This keeps the struct cheap to move, and a message is moved several
/// times before delivery.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(from = "crate::message_serde::Read")]
pub struct Message {
    /// The message type, which determines the meaning of the other fields.
    pub msg_type: MessageType,
    /// In a response, whether the request was rejected.
    pub reject: bool,
    /// The ID of the recipient.
    pub to: NodeId,
    /// The ID of the sender.
    pub from: NodeId,
    /// The sender's term. Zero for requests from the local application.
    pub term: u64,
    /// The term of the entry at `index`.
    pub log_term: u64,
    /// A log index: the entry before `entries` in an append, the candidate's last entry in a vote request, or the
    /// acknowledged entry in a response.
    pub index: u64,
    /// The sender's commit index.
    pub commit: u64,
    /// In a rejected append response, the last index at which the logs might match.
    pub reject_hint: u64,
    /// Entries to append, propose or apply.
    pub entries: Entries,
    /// Rarely used fields.
    pub attachment: Option<Box<Attachment>>,
}

/// The fields that only a few messages use.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Attachment {
    /// Identifies the read round that a heartbeat confirms, or the kind of campaign in a vote request.
    pub context: Bytes,
    /// The snapshot to install or to store.
    pub snapshot: Option<Snapshot>,
    /// The vote to store (`StorageAppend` only).
    pub vote: NodeId,
    /// The messages to deliver after a storage thread has processed this message.
    pub responses: Vec<Message>,
}

impl Message {
    /// Creates a message of the given type with all other fields zero.
    #[inline]
    pub fn new(msg_type: MessageType) -> Self {
        Self { msg_type, ..Self::default() }
    }

    /// Sets the context; see [`Attachment`].
    #[must_use]
    pub fn with_context(mut self, context: impl Into<Bytes>) -> Self {
        self.set_context(context.into());
        self
    }

    pub(crate) fn set_context(&mut self, context: Bytes) {
        if !context.is_empty() {
            self.attachment.get_or_insert_default().context = context;
        }
    }

    /// Attaches a snapshot.
    #[must_use]
    pub fn with_snapshot(mut self, snapshot: Snapshot) -> Self {
        self.attachment.get_or_insert_default().snapshot = Some(snapshot);
        self
    }

    /// Identifies the read round that a heartbeat confirms, or the kind of campaign in a vote request.
    pub fn context(&self) -> &[u8] {
        self.attachment.as_ref().map_or(&[], |attachment| &attachment.context)
    }

    /// The snapshot to install or to store.
    pub fn snapshot(&self) -> Option<&Snapshot> {
        self.attachment.as_ref()?.snapshot.as_ref()
    }

    /// The messages to deliver after a storage thread has processed this message.
    pub fn responses(&self) -> &[Message] {
        self.attachment.as_ref().map_or(&[], |attachment| &attachment.responses)
    }

    /// Removes and returns the messages to deliver after a storage thread has processed this message.
    pub fn take_responses(&mut self) -> Vec<Message> {
        let attachment = self.attachment.as_mut();
        attachment.map_or_default(|attachment| std::mem::take(&mut attachment.responses))
    }

    /// Returns the hard state to persist for a [`MessageType::StorageAppend`], if there is one.
    pub fn hard_state(&self) -> Option<HardState> {
        let vote = self.attachment.as_ref().map_or(0, |attachment| attachment.vote);
        let state = HardState { term: self.term, vote, commit: self.commit };
        (!state.is_empty()).then_some(state)
    }

    /// Whether the recipient is a local storage thread.
    pub fn is_to_local_thread(&self) -> bool {
        is_local_thread(self.to)
    }
}

/// Whether `id` refers to a storage thread instead of a member.
pub(crate) fn is_local_thread(id: NodeId) -> bool {
    id == APPEND_THREAD || id == APPLY_THREAD
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_message_is_moved_without_a_call() {
        assert!(size_of::<Message>() <= 128, "that much the compiler copies in place");
    }
}
