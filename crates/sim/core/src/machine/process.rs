//! The interface between the world and a server process: inputs, effects and status.

use std::ops::Range;
use std::sync::Arc;

use disk::{Disk, DiskError, Ticket};
use phrase::Phrase;
use serde::{Deserialize, Serialize};

use super::{Answer, Replayed, ServerStatus};
use crate::base::{ClientId, Node};
use crate::engine::{ClientError, Command, Message, ServerEvent, Session, Watch, WatchAnswer};

/// A server process, modeled as a step function without an operating system.
///
/// Disk reads and writes are immediate. An fsync returns a ticket, and completes later as [`Input::Synced`]. `Err`
/// means that the process exits, with the message that the real server would log.
pub trait Process {
    /// Processes one input and returns its effects.
    fn step(
        &mut self,
        now_ns: u64,
        input: Input,
        disk: &mut Disk,
        effects: &mut Effects,
    ) -> Result<(), Fatal>;

    /// Switches to another seed, if the process uses randomness.
    fn reseed(&mut self, _seed: u64) {}

    /// Returns when the next timer is due, on the process's own clock. An ensemble member gets [`Input::Timers`] at
    /// that time; other servers get it periodically.
    fn due_ns(&self) -> Option<u64> {
        None
    }

    /// Returns the current status.
    fn status(&self) -> ServerStatus;

    /// Whether the process is still reading its disk at startup.
    fn is_booting(&self) -> bool;

    /// Returns what the startup has replayed, once it has ended.
    fn replayed(&self) -> Replayed;

    /// Whether the process accepts client requests.
    fn is_serving(&self) -> bool;

    /// Returns the member ID.
    fn member_id(&self) -> u64;

    /// Returns the ID of each known member, and whether it is a voter.
    fn member_ids(&self) -> Vec<(u64, bool)> {
        Vec::new()
    }

    /// Returns the cluster ID. Servers with different IDs reject each other's messages.
    fn cluster_id(&self) -> u64 {
        0
    }

    /// Returns a hash of the revision, the keys and their values, once the server serves clients.
    fn data_digest(&self) -> Option<u64> {
        None
    }

    /// Whether the process uses pre-vote.
    fn uses_pre_vote(&self) -> bool;

    /// Returns the known members: each member's machine, and whether it is a voter.
    fn members(&self) -> Vec<(Node, bool)>;

    /// Records the machine of a message's sender, so that responses can be routed there.
    fn note_sender(&mut self, from: Node, message: &Message);

    /// Tells the process that the cluster now has this many machines.
    fn set_machines(&mut self, nodes: u32);

    /// Returns the proposals in these log entries.
    fn proposals(&self, entries: Range<u64>) -> Vec<Proposed>;

    /// Returns a counter that increases when an iteration of the main loop begins or ends, if there is such a loop.
    fn turns(&self) -> u64 {
        0
    }

    /// Returns up to `_most` of the leases whose expiry this server tracks.
    fn leases(&self, _most: usize) -> Vec<Leased> {
        Vec::new()
    }

    /// Returns the progress of compaction.
    fn compactions(&self) -> Compactions {
        Compactions::default()
    }

    /// Returns a key's value in the local store.
    fn value(&self, key: &[u8]) -> Option<Vec<u8>>;
}

/// For each phase of compaction, the revision of the latest compaction that has completed the phase.
#[derive(Clone, Copy, Debug, Default)]
pub struct Compactions {
    /// The compaction is recorded on disk, so a restart would resume it.
    pub scheduled: i64,
    /// The compacted revisions are removed from the index.
    pub walked: i64,
    /// The completion is recorded on disk.
    pub finished: i64,
}

/// An input to a process.
#[derive(Clone, Debug)]
pub enum Input {
    /// The process starts. Always the first input.
    Boot,
    /// The clock ticks.
    Tick,
    /// Time has passed without a tick, and other timers may be due.
    Timers,
    /// The election timer expires now.
    Campaign,
    /// An operator requests a snapshot outside the client protocol.
    Snapshot,
    /// A peer's message arrives.
    Message(Message),
    /// An fsync completed.
    Synced(Ticket),
    /// An fsync failed.
    SyncFailed(Ticket, DiskError),
    /// A graceful shutdown is requested.
    Stop,
    /// A client request arrives.
    Request {
        /// The request ID, which the response repeats.
        id: u64,
        /// The client. One client's requests to one server arrive in order.
        client: ClientId,
        /// The command to execute.
        command: Arc<Command>,
    },
    /// The client stopped waiting for a response to this request.
    GaveUp(u64),
    /// The transport cannot reach a peer.
    Unreachable(Node),
    /// A client's message arrives on a stream.
    Watch {
        /// The stream number. The first message opens the stream.
        stream: u64,
        /// The client's message.
        payload: StreamInput,
    },
}

/// A client's message on a stream.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StreamInput {
    /// Opens a watch.
    OpenWatch {
        /// What to watch.
        watch: Watch,
        /// The start revision, or 0 to start at the next change.
        from_revision: i64,
        /// The client that owns the stream.
        client: ClientId,
    },
    /// Opens or resumes a session.
    OpenSession {
        /// The state that the client has kept.
        session: Session,
        /// The last transaction that the client has seen, or 0.
        last_seen: i64,
        /// The client that owns the stream.
        client: ClientId,
    },
    /// A protocol message from an external client.
    Sent(Arc<Command>),
    /// The client has consumed this many responses.
    Taken(usize),
    /// A heartbeat from a client whose session is idle.
    Ping,
    /// Closes the stream.
    Close,
}

/// A lease, as seen by the server that tracks its expiry.
#[derive(Clone, Debug)]
pub struct Leased {
    /// The lease ID.
    pub id: i64,
    /// The TTL in seconds.
    pub ttl_s: u64,
    /// The expiry time, on that server's clock.
    pub expires_ns: u64,
    /// The first attached key, and the number of attached keys.
    pub keys: (Vec<u8>, u64),
}

/// A proposal that became a log entry.
#[derive(Clone, Copy, Debug)]
pub struct Proposed {
    /// The proposal ID stored in the entry.
    pub proposal: u64,
    /// The entry's index.
    pub index: u64,
    /// The entry's term.
    pub term: u64,
}

/// The output of one step.
#[derive(Clone, Debug, Default)]
pub struct Effects {
    /// Messages to peers.
    pub messages: Vec<(Node, Message)>,
    /// Events for the trace, in order.
    pub trace: Vec<ServerEvent>,
    /// Messages to clients, in order.
    pub to_clients: Vec<ClientOutput>,
    /// Set by a machine that also wants the branches that the server takes, as events outside the fingerprint.
    pub wants_decisions: bool,
}

/// A message to a client.
#[derive(Clone, Debug)]
pub enum ClientOutput {
    /// The response to a request.
    Reply(u64, Answer),
    /// A response on a stream.
    Watch(u64, Arc<WatchAnswer>),
    /// A watch stream ended or was rejected, for this reason.
    WatchEnded(u64, ClientError),
    /// State that the stream's client library must remember. It is delivered without latency.
    Note(u64, Arc<WatchAnswer>),
    /// The server has responded to a request that this command needs or waits for, and the command goes on.
    Progress(u64),
}

impl Effects {
    /// Whether the step produced no output.
    pub fn is_empty(&self) -> bool {
        self.messages.is_empty() && self.trace.is_empty() && self.to_clients.is_empty()
    }
}

/// Why a process exited.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Fatal {
    /// The exit message.
    pub reason: String,
    /// The cause, classified for checkers and workloads.
    pub blames: Blame,
    /// The file and offset at which reading stopped. A real server does not report this, and it is not saved.
    #[serde(skip)]
    pub place: Option<Phrase>,
}

/// The cause of a process exit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Blame {
    /// Neither the disk nor an external action.
    Nothing,
    /// The disk is full.
    NoSpace,
    /// An I/O call failed.
    Call,
    /// A checksum does not match.
    Checksum,
    /// An older log file has an invalid header.
    Header,
    /// No snapshot can be read.
    Snapshots,
    /// The server was removed from the cluster.
    Removed,
    /// The process was killed or asked to stop.
    Signal,
    /// The epoch files contradict each other or the log.
    Epochs,
}

impl Fatal {
    /// Creates an exit that is unrelated to the disk.
    pub fn of(reason: &str) -> Fatal {
        Fatal { reason: reason.to_owned(), blames: Blame::Nothing, place: None }
    }

    /// Creates the exit of a process that was killed or asked to stop.
    pub fn signal(reason: &str) -> Fatal {
        Fatal { blames: Blame::Signal, ..Fatal::of(reason) }
    }
}
