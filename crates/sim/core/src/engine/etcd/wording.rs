//! Puts messages and log entries into the words of the pictures. Each kind of message has one sentence.

use ::etcd::membership::promote_context;
use ::etcd::proto::LoggedRequest;
use bytes::Bytes;
use phrase::{Phrase, say};
use raft::{ConfChange, ConfChangeType, Entry, EntryType, MessageType as Type};

use super::{Message, logged};
use crate::view::{Content, Label};

/// Returns a message's sentence, and the fields that the sentence leaves out.
pub(super) fn message(message: &Message) -> Option<(Phrase, Phrase)> {
    let headline = match message {
        Message::Raft(message) => return raft_message(message),
        Message::Snapshot(_) => say!("Replace your data with mine."),
        Message::SnapshotStatus(status) if status.is_saved => say!("I have saved your snapshot."),
        Message::SnapshotStatus(_) => say!("I could not save your snapshot."),
        Message::Removed(_) => say!("You are no longer a member."),
        Message::Dial(_) | Message::Hash(_) => return None,
    };
    Some((headline, Phrase::new()))
}

fn raft_message(message: &raft::Message) -> Option<(Phrase, Phrase)> {
    let raft::Message { index, reject, .. } = *message;
    let log_end = || say!("my last entry is {index}, from term {}", message.log_term);
    let after = || say!("after entry {index} of term {}", message.log_term);
    let headline = match (message.msg_type, &message.entries[..]) {
        (Type::Vote, _) => return Some((say!("Vote for me?"), log_end())),
        (Type::PreVote, _) => return Some((say!("Would you vote for me?"), log_end())),
        (Type::AppResp, _) if reject => {
            let hint = say!("my entry {} is from term {}", message.reject_hint, message.log_term);
            let hint = if message.reject_hint > 0 { hint } else { Phrase::new() };
            return Some((say!("My log does not match at entry {index}."), hint));
        }
        (Type::App, [entry]) if content(entry) == Content::Empty => {
            return Some((say!("Append entry {}.", entry.index), say!("empty, {}", after())));
        }
        (Type::App, [entry]) => return Some((say!("Append entry {}.", entry.index), after())),
        (Type::App, [first, .., last]) => {
            return Some((say!("Append entries {} to {}.", first.index, last.index), after()));
        }
        (Type::VoteResp, _) if reject => say!("You do not get my vote."),
        (Type::VoteResp, _) => say!("You have my vote."),
        (Type::PreVoteResp, _) if reject => say!("I would not vote for you."),
        (Type::PreVoteResp, _) => say!("I would vote for you."),
        (Type::Heartbeat, _) if !message.context().is_empty() => say!("Am I still the leader?"),
        (Type::HeartbeatResp, _) if !message.context().is_empty() => {
            say!("You are still my leader.")
        }
        (Type::Heartbeat, _) if message.commit == 0 => say!("I am the leader."),
        (Type::Heartbeat, _) => {
            return Some((say!("I am the leader."), say!("commit up to entry {}", message.commit)));
        }
        (Type::HeartbeatResp, _) => say!("I am still here."),
        (Type::App, []) => say!("Entry {} is committed.", message.commit),
        (Type::AppResp, _) => say!("I have entry {index}."),
        (Type::Prop, _) => say!("Please append this for me."),
        (Type::ReadIndex, _) => say!("What must I apply before I read?"),
        (Type::ReadIndexResp, _) => say!("Apply entry {index}, then read."),
        (Type::TimeoutNow, _) => say!("Start an election now."),
        _ => return None,
    };
    Some((headline, Phrase::new()))
}

/// Returns what an entry holds.
pub fn content(entry: &Entry) -> Content {
    let entry_type = match entry.entry_type {
        EntryType::Normal => 0,
        EntryType::ConfChange => 1,
        EntryType::ConfChangeV2 => 2,
    };
    content_of(entry_type, entry.term, &entry.data)
}

/// Describes an entry by its type in `raftpb`, its term and its data.
pub fn content_of(entry_type: i32, term: u64, data: &Bytes) -> Content {
    let summary =
        || Content::Command(Label::Other(logged(entry_type, Some(data)).1.into_english()));
    let request = match (entry_type, LoggedRequest::decode(data)) {
        // The first members are added in term 1, before any election.
        (1, _) if term == 1 => return Content::Internal,
        (1, _) => return member_change(data).map_or_else(summary, Content::Command),
        (0, Ok(LoggedRequest::Empty)) => return Content::Empty,
        (0, Ok(LoggedRequest::V2(_))) => return Content::Internal,
        (0, Ok(LoggedRequest::V3(request))) => request,
        _ => return summary(),
    };
    if let Some(put) = request.put.as_ref().filter(|put| put.ignore_value) {
        Content::Command(Label::of_key("put", &put.key))
    } else if let Some(put) = &request.put {
        Content::Command(Label::put(&put.key, &put.value))
    } else if let Some(delete) = &request.delete_range {
        Content::Command(Label::of_key("del", &delete.key))
    } else if request.txn.is_some() {
        Content::Command(Label::Other("txn".to_owned()))
    } else if request.alarm.is_some() {
        Content::Command(Label::Other("alarm".to_owned()))
    } else if request.cluster_version_set.is_some() || request.cluster_member_attr_set.is_some() {
        Content::Internal
    } else {
        summary()
    }
}

/// A member ID would fill the tile.
fn member_change(data: &Bytes) -> Option<Label> {
    let ConfChange { change_type, node_id, context, .. } = ConfChange::decode(data).ok()?;
    let text = match change_type {
        ConfChangeType::AddNode if context == promote_context(node_id).as_bytes() => "promote",
        ConfChangeType::AddNode => "+ member",
        ConfChangeType::AddLearnerNode => "+ learner",
        ConfChangeType::UpdateNode => "update",
        ConfChangeType::RemoveNode => "− member",
    };
    Some(Label::Other(text.to_owned()))
}
