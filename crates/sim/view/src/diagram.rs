//! Past and present messages: the data of the space-time diagram, and one message in words.

use phrase::Phrase;
use serde::{Deserialize, Serialize};

use crate::base::{Node, Role};
use crate::{Client, Label, MessageClass, Reply};

/// The recent messages of a run.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DiagramView {
    /// The time from which the messages are complete.
    pub since_ns: u64,
    /// The time up to which they are known. In an earlier point of a run, that can be later than the shown time.
    pub until_ns: u64,
    /// The messages, in the order in which they were sent.
    pub hops: Vec<Hop>,
    /// When each server took a role, oldest first. `None` means that it went down.
    pub roles: Vec<(u64, Node, Option<Role>)>,
    /// When the network split into these groups or became one again, oldest first.
    pub partitions: Vec<(u64, Vec<Vec<Node>>)>,
}

/// The sender or receiver of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Party {
    /// A server.
    Server(Node),
    /// A client.
    Client(Client),
}

/// One message in the diagram.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Hop {
    /// The [`MessageView::id`](crate::MessageView::id). A message that was never in flight has its own ID too.
    pub id: u64,
    /// The sender.
    pub from: Party,
    /// The receiver.
    pub to: Party,
    /// The class, which determines the color.
    pub class: MessageClass,
    /// Whether it is routine, such as a heartbeat or a commit notice.
    pub is_faint: bool,
    /// When it was sent.
    pub sent_ns: u64,
    /// When it arrives or is lost.
    pub ends_ns: u64,
    /// How it ends.
    pub fate: Fate,
    /// A word for a request or reply of a client that is no workload: the value, or the verb.
    pub tag: Option<Tag>,
    /// What a message between servers carries, unless it is faint.
    pub cargo: Option<crate::Cargo>,
    /// Whether it answers another message.
    pub is_reply: bool,
}

impl Hop {
    /// Whether this is the reply to a client's request. Its ID follows that of the request.
    pub fn answers(&self, request: &Hop) -> bool {
        self.class == MessageClass::Reply && self.id == request.id + 1
    }
}

/// What a client's message carries.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Tag {
    /// A request.
    Request(Label),
    /// A reply.
    Reply(Reply),
}

/// How a message ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Fate {
    /// It has arrived or will arrive.
    Arrives,
    /// A command holds it on the way.
    Held,
    /// A partition or a loss rule drops it on the way.
    LostOnTheWay,
    /// Its receiver is down or has no room for it.
    LostAtReceiver,
}

/// A message in words.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MessageCard {
    /// The message's ID, endpoints and fate.
    pub hop: Hop,
    /// What the message says, as a sentence.
    pub headline: Phrase,
    /// Its term or epoch, or 0.
    pub term: u64,
    /// The fields that matter beyond the headline, or nothing.
    pub fields: Phrase,
    /// The command in its only entry.
    pub command: Option<Label>,
    /// The upstream name of its type, or the client's verb.
    pub kind: String,
}
