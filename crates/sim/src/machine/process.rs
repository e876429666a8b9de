//! What a server process is to the world: inputs, effects, and what it says of itself.

use std::ops::Range;
use std::sync::Arc;

use disk::{Disk, DiskError, Ticket};
use phrase::Phrase;
use serde::{Deserialize, Serialize};

use super::{Answer, ServerStatus};
use crate::engine::{Command, Message, ServerEvent, Watch, WatchAnswer};
use crate::scenario::Node;

/// A server process: one call, no operating system.
///
/// Reads and writes on the disk are immediate; a sync is a ticket that comes back as
/// [`Input::Synced`]. `Err` is the process's death with the message that the real one would leave.
pub trait Process {
    /// Takes one input; gives all its effects.
    fn step(
        &mut self,
        now_ns: u64,
        input: Input,
        disk: &mut Disk,
        effects: &mut Effects,
    ) -> Result<(), Fatal>;

    /// Draws from another seed from now on, if it draws at all.
    fn reseed(&mut self, _seed: u64) {}

    /// When its next timer is due by its own clock. A member of an ensemble gets [`Input::Timers`] then; others get it
    /// at intervals.
    fn due_ns(&self) -> Option<u64> {
        None
    }

    /// Reports its status.
    fn status(&self) -> ServerStatus;

    /// Whether it still reads its disk.
    fn is_booting(&self) -> bool;

    /// Its member id.
    fn member_id(&self) -> u64;

    /// Whether it asks if it would win before it campaigns.
    fn asks_first(&self) -> bool;

    /// The members that it knows: their machines, and whether each has a vote.
    fn members(&self) -> Vec<(Node, bool)>;

    /// Notes the machine of a message's sender, so that it can be answered there.
    fn hear_of(&mut self, from: Node, message: &Message);

    /// The proposals that these entries of its log carry.
    fn proposals(&self, entries: Range<u64>) -> Vec<Proposed>;

    /// Grows when a turn of its loop begins or ends, if it has such a loop.
    fn turns(&self) -> u64 {
        0
    }

    /// The first of the leases whose time it keeps.
    fn leases(&self, _most: usize) -> Vec<Leased> {
        Vec::new()
    }

    /// How far its compactions have come.
    fn compactions(&self) -> Compactions {
        Compactions::default()
    }

    /// A key's value in its own store.
    fn value(&self, key: &[u8]) -> Option<Vec<u8>>;
}

/// The revision of the newest compaction that has come so far.
#[derive(Clone, Copy, Debug, Default)]
pub struct Compactions {
    /// A start would take it up: it is noted on the disk that it began.
    pub scheduled: i64,
    /// The index has lost what goes.
    pub walked: i64,
    /// It is noted on the disk that it is complete.
    pub finished: i64,
}

/// What happens to a process.
#[derive(Clone, Debug)]
pub enum Input {
    /// It starts; first of all inputs.
    Boot,
    /// Its clock ticks.
    Tick,
    /// Time has passed without a tick, and other timers may be due.
    Timers,
    /// A peer's message arrives.
    Message(Message),
    /// A sync that it issued is complete.
    Synced(Ticket),
    /// A sync that it issued failed.
    SyncFailed(Ticket, DiskError),
    /// It is asked to stop, and ends in order.
    Stop,
    /// A client asks.
    Request {
        /// Comes back with the answer.
        id: u64,
        /// Whose it is: requests of one client to one server arrive in their order.
        client: u32,
        /// What is asked.
        command: Arc<Command>,
    },
    /// A client has given up waiting for the answer to this request.
    GaveUp(u64),
    /// Its transport cannot reach a peer.
    Unreachable(Node),
    /// A client says something on a watch stream.
    Watch {
        /// The stream; the first word opens it.
        stream: u64,
        /// What.
        said: WatchSaid,
    },
}

/// What a client says on a watch stream.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum WatchSaid {
    /// Watch this, from a revision on; 0 for whatever comes next.
    Open {
        /// What to watch.
        watch: Watch,
        /// From where on.
        from_revision: i64,
        /// Whose stream it is.
        client: u32,
    },
    /// A message of a program that speaks the protocol itself.
    Sent(Arc<Command>),
    /// It has taken so many responses.
    Taken(usize),
    /// It has had nothing to ask in its session for a while.
    Ping,
    /// It listens no more.
    Close,
}

/// A lease, at the server that keeps its time.
#[derive(Clone, Debug)]
pub struct Leased {
    /// Its id.
    pub id: i64,
    /// Its time to live in seconds.
    pub ttl_s: u64,
    /// When it ends, by that server's clock.
    pub expires_ns: u64,
    /// The first of its keys, and their number.
    pub keys: (Vec<u8>, u64),
}

/// A proposal that became an entry.
#[derive(Clone, Copy, Debug)]
pub struct Proposed {
    /// The id that travels in the entry.
    pub proposal: u64,
    /// The entry's index.
    pub index: u64,
    /// Its term.
    pub term: u64,
}

/// What a process does.
#[derive(Clone, Debug, Default)]
pub struct Effects {
    /// Messages to peers.
    pub messages: Vec<(Node, Message)>,
    /// What is worth telling, in order.
    pub trace: Vec<ServerEvent>,
    /// What it sends to clients, in order.
    pub said: Vec<Word>,
}

/// A message to a client.
#[derive(Clone, Debug)]
pub enum Word {
    /// The answer to a request.
    Reply(u64, Answer),
    /// A response on a watch stream.
    Watch(u64, Arc<WatchAnswer>),
    /// The end of a watch stream, or the refusal to open it, with the reason.
    WatchEnded(u64, String),
    /// What the client's library on a stream has to remember of its own doing. That takes no time.
    Note(u64, Arc<WatchAnswer>),
}

impl Effects {
    /// Whether nothing left the process.
    pub(crate) fn is_empty(&self) -> bool {
        self.messages.is_empty() && self.trace.is_empty() && self.said.is_empty()
    }
}

/// Why a process died.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Fatal {
    /// The message that it died with.
    pub reason: String,
    /// What ended it, as far as checks and loads need to know.
    pub blames: Blame,
    /// The file and the offset at which it stopped reading. A real server does not say that, and no head keeps it.
    #[serde(skip)]
    pub place: Option<Phrase>,
}

/// What ended a process.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Blame {
    /// Neither its disk nor anybody outside.
    Nothing,
    /// There is no space left.
    NoSpace,
    /// A call failed.
    Call,
    /// A checksum does not match.
    Checksum,
    /// A file of the log that is not the newest does not begin as one.
    Header,
    /// No snapshot can be read.
    Snapshots,
    /// It is no member of the cluster any more.
    Removed,
    /// It was killed or asked to stop.
    Signal,
    /// The epochs in its files contradict each other, or its log.
    Epochs,
}

impl Fatal {
    /// A death that has nothing to do with the disk.
    pub(crate) fn of(reason: &str) -> Fatal {
        Fatal { reason: reason.to_owned(), blames: Blame::Nothing, place: None }
    }

    /// The death of a process that was killed or asked to stop.
    pub(crate) fn signal(reason: &str) -> Fatal {
        Fatal { blames: Blame::Signal, ..Fatal::of(reason) }
    }
}
