//! Rejects malformed messages before they can change the node's state.
//!
//! Like upstream, the node trusts other members to follow the protocol. These checks only reject messages that would
//! violate the node's internal invariants.

#![allow(
    clippy::wildcard_enum_match_arm,
    reason = "few types of messages have a form of their own"
)]

use crate::changer;
use crate::conf_change::ConfChangeV2;
use crate::error::{Error, Result, Text};
use crate::message::{Message, MessageType, PROMISE, REQUEST, is_local_thread};
use crate::tracker::Tracker;
use crate::types::{ConfState, NONE, NodeId, Snapshot};

/// Larger indexes and terms are treated as corrupt. Reaching this value at one per nanosecond takes three centuries.
pub(crate) const MAX_NUMBER: u64 = u64::MAX / 2;

/// A configuration with more members, or a change with more operations, is treated as corrupt.
const MAX_MEMBERS: usize = 1024;

pub(crate) fn check(message: &Message) -> Result<()> {
    check_numbers(message)?;
    check_term(message)?;
    match message.msg_type {
        MessageType::App => check_entries(message),
        MessageType::Snap => message.snapshot().map_or(Ok(()), |snapshot| {
            check_snapshot(snapshot, message.term)?;
            check_conf_state(&snapshot.metadata.conf_state)
        }),
        MessageType::Prop if message.entries.is_empty() => refuse("no entries"),
        MessageType::ReadIndex if message.entries.len() != 1 => refuse("not one context"),
        _ => Ok(()),
    }
}

#[cold]
pub(crate) fn refuse(what: impl Into<Text>) -> Result<()> {
    Err(Error::InvalidMessage(what.into()))
}

#[cold]
fn refuse_type(msg_type: MessageType, what: &str) -> Result<()> {
    refuse(format!("{msg_type} {what}"))
}

fn check_numbers(message: &Message) -> Result<()> {
    let snapshot = message.snapshot().map_or_default(Snapshot::id);
    if !are_numbers_in_range(message) || snapshot.term.max(snapshot.index) > MAX_NUMBER {
        return refuse("index or term out of range");
    }
    Ok(())
}

/// Whether the message's terms and indexes are at most `MAX_NUMBER`. Does not check its entries.
#[inline]
pub(crate) fn are_numbers_in_range(message: &Message) -> bool {
    let Message { term, log_term, index, commit, reject_hint, .. } = message;
    // Any out-of-range value sets the top bit.
    (term | log_term | index | commit | reject_hint) <= MAX_NUMBER
}

/// Requires a term, except in local messages and in requests that are forwarded to the leader.
fn check_term(message: &Message) -> Result<()> {
    let msg_type = message.msg_type;
    if message.term == 0 && !msg_type.is_local() && !msg_type.is(REQUEST) {
        return refuse_type(msg_type, "without a term");
    }
    Ok(())
}

#[inline]
pub(crate) fn check_entries(message: &Message) -> Result<()> {
    let mut term = message.log_term;
    for (entry, index) in message.entries.iter().zip(message.index + 1..) {
        if entry.index != index {
            return refuse(format!("entry {} where {index} was expected", entry.index));
        }
        if entry.term < term || entry.term > message.term {
            return refuse(format!("entry {index} has term {} after {term}", entry.term));
        }
        term = entry.term;
    }
    Ok(())
}

/// Rejects a message that has no sender or that falsely claims to come from this node.
pub(crate) fn check_sender(message: &Message, id: NodeId, is_async: bool) -> Result<()> {
    let msg_type = message.msg_type;
    if msg_type.is(REQUEST) {
        return Ok(());
    }
    // A node's responses to itself come back through the append thread, and are never rejections.
    let waited_for_write = msg_type.is(PROMISE) && !message.reject;
    match message.from {
        NONE => refuse_type(msg_type, "without a sender"),
        from if from == id && !(is_async && waited_for_write) => {
            refuse_type(msg_type, "from this node itself")
        }
        _ => Ok(()),
    }
}

fn check_snapshot(snapshot: &Snapshot, term: u64) -> Result<()> {
    let id = snapshot.id();
    if id.index > 0 && (id.term == 0 || id.term > term) {
        return refuse(format!("a snapshot at {} of term {}", id.index, id.term));
    }
    Ok(())
}

/// An empty configuration is accepted here. No node restores such a snapshot, because no node is a member.
fn check_conf_state(state: &ConfState) -> Result<()> {
    let members = [&state.voters, &state.learners, &state.voters_outgoing, &state.learners_next];
    if members.iter().map(|ids| ids.len()).sum::<usize>() > MAX_MEMBERS {
        return refuse("a configuration of too many members");
    }
    if members.iter().any(|ids| ids.iter().any(|id| is_local_thread(*id))) {
        return refuse("a configuration with a storage thread");
    }
    let (config, _) = changer::restore(Tracker::default(), 0, state)
        .map_err(|error| Error::InvalidMessage(error.to_string().into()))?;
    if !config.conf_state().is_equivalent(state) {
        return refuse("a configuration that contradicts itself");
    }
    Ok(())
}

/// Checks that a change has at most `MAX_MEMBERS` operations and does not name a storage thread. The leader separately
/// checks whether the change is allowed now.
pub(crate) fn check_change(change: &ConfChangeV2) -> Result<()> {
    if change.changes.len() > MAX_MEMBERS {
        return refuse("too many changes in one step");
    }
    if change.changes.iter().any(|single| is_local_thread(single.node_id)) {
        return refuse("a change of a storage thread");
    }
    Ok(())
}
