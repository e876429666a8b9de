//! The fast path for steady-state messages between a leader and its followers in the current term. It behaves exactly
//! like the general path, [`Raft::step`].

#![allow(clippy::wildcard_enum_match_arm, reason = "all other types of messages take the long way")]

use crate::config::Randomness;
use crate::error::Result;
use crate::logger::Logger;
use crate::message::{Message, MessageType};
use crate::raft::Raft;
use crate::storage::Storage;
use crate::types::{NONE, Role};
use crate::validate;

impl<S: Storage, R: Randomness, L: Logger> Raft<S, R, L> {
    /// Handles a steady-state message: one between leader and follower in the current term, with valid numbers and no
    /// attachment. Returns `None` and changes nothing for any other message.
    #[inline]
    pub(crate) fn step_routine(&mut self, message: &mut Message) -> Option<Result<()>> {
        let is_plain = message.term == self.term
            && self.term != 0
            && message.attachment.is_none()
            && validate::are_numbers_in_range(message);
        if !is_plain {
            return None;
        }
        if self.role == Role::Leader {
            let slot = self.tracker.progress.slot_of(message.from)?;
            return match message.msg_type {
                MessageType::AppResp if !message.reject => {
                    Some(self.handle_append_accepted(slot, message))
                }
                MessageType::HeartbeatResp => Some(self.handle_heartbeat_response(slot, message)),
                _ => None,
            };
        }
        if self.role != Role::Follower || message.from != self.lead || self.lead == NONE {
            return None;
        }
        match message.msg_type {
            MessageType::App => match validate::check_entries(message) {
                Ok(()) => Some(self.handle_append(message)),
                refused => Some(refused),
            },
            MessageType::Heartbeat => Some(self.handle_heartbeat(message)),
            _ => None,
        }
    }
}
