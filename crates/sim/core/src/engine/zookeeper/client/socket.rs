//! Handles the connections of external clients, which speak the protocol themselves.
//!
//! An external client has its own library, so nothing is sent or remembered on its behalf. Its frames go to the server
//! unchanged, and each response is returned with the call that it answers.

use std::collections::VecDeque;
use std::sync::Arc;

use ::zookeeper::request::{Read, Request};
use ::zookeeper::server::{ClientMessage, Message};
use ::zookeeper::wire::{self, Call};
use serde::{Serialize, Serializer};

use crate::base::RequestKind;
use crate::engine::zookeeper::print;
use crate::engine::{Change as _, WatchEvent};

/// The calls of one connection that have no answer yet, oldest first.
#[derive(Clone, Debug, Default)]
pub(in crate::engine::zookeeper) struct Socket(VecDeque<Arc<Call>>);

/// A message from the server to an external client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Frame {
    /// The message.
    pub message: Message,
    /// The call that the message answers; `None` for an event or the end of the connection.
    pub call: Option<Arc<Call>>,
}

/// The kind of operation that a frame counts as. What a client library sends automatically is no operation: `connect`, pings,
/// `auth` and `setWatches`.
pub(in crate::engine::zookeeper) fn operation(call: &Call) -> Option<RequestKind> {
    let is_read = match call.message() {
        ClientMessage::Request {
            request: Request::Auth { .. } | Request::Read(Read::SetWatches(_)),
            ..
        }
        | ClientMessage::Connect(_)
        | ClientMessage::Unknown { .. }
        | ClientMessage::Ping
        | ClientMessage::Close => return None,
        ClientMessage::Request { request, .. } => matches!(request, Request::Read(_)),
        ClientMessage::Invalid { is_write, .. } => !is_write,
    };
    Some(RequestKind::of(false, is_read))
}

impl Socket {
    pub(in crate::engine::zookeeper) fn sent(&mut self, call: &Arc<Call>) {
        self.0.push_back(Arc::clone(call));
    }

    /// Pairs a message with its call. That is not always the oldest call, since an `auth` response overtakes others.
    pub(in crate::engine::zookeeper) fn frame(&mut self, message: Message) -> Frame {
        let place = self.0.iter().position(|call| match &message {
            Message::Connected { .. } | Message::SessionExpired => true,
            Message::Answer { xid, .. } => call.xid() == Some(*xid),
            Message::Pong { .. } => *call.message() == ClientMessage::Ping,
            Message::Event(_) | Message::Closed => false,
        });
        Frame { message, call: place.and_then(|place| self.0.remove(place)) }
    }
}

impl Frame {
    /// The frame's bytes without the length prefix; `None` if the server closes the connection.
    pub fn payload(&self) -> Option<Vec<u8>> {
        wire::encode(&self.message, self.call.as_deref())
    }

    pub(in crate::engine::zookeeper) fn event(&self) -> Option<WatchEvent> {
        let Message::Event(event) = &self.message else { return None };
        Some(WatchEvent::Zookeeper(event.clone()))
    }

    /// The operation that the frame completes, and whether it succeeded.
    pub(in crate::engine::zookeeper) fn ended_operation(&self) -> Option<(RequestKind, bool)> {
        let Message::Answer { result, .. } = &self.message else { return None };
        Some((operation(self.call.as_ref()?)?, result.is_ok()))
    }

    /// A short summary of the call.
    pub(in crate::engine::zookeeper) fn request(&self) -> Option<String> {
        let call = self.call.as_ref()?;
        let name = call.name();
        Some(call.path().map_or_else(|| name.to_owned(), |path| format!("{name} {path}")))
    }

    /// The frame as a transcript shows it.
    pub(in crate::engine::zookeeper) fn print(&self) -> Result<String, String> {
        match &self.message {
            Message::Connected { session, timeout_ms, .. } => {
                Ok(format!("session {session:#x}, timeout {timeout_ms} ms"))
            }
            Message::SessionExpired => Err("Session expired".to_owned()),
            Message::Answer { result: Ok(reply), .. } => {
                let text = print::answered(reply, false);
                Ok(if text.is_empty() { "OK".to_owned() } else { text })
            }
            Message::Answer { result: Err(code), .. } => Err(format!("KeeperErrorCode = {code}")),
            Message::Event(event) => Ok(event.print()),
            Message::Pong { .. } | Message::Closed => Ok(String::new()),
        }
    }
}

/// The fingerprint covers every byte sent to an external client.
impl Serialize for Frame {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.payload().map(bytes::Bytes::from).serialize(serializer)
    }
}
