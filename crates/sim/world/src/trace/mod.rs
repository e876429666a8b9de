//! The trace of a run, and its fingerprint.
//!
//! Each event produces one or more [`Record`]s. The fingerprint is a hash chain: xxh3 hashes each record's postcard
//! encoding, including its event number and time, with the previous hash as the seed. The fingerprint covers every
//! record since the start of the run. Only the latest [`RECORDS_KEPT`] records are stored, and none if the caller does
//! not need them.

mod mark;
mod text;

use std::collections::VecDeque;
use std::sync::Arc;

use disk::Ticket;
use serde::Serialize;
use xxhash_rust::xxh3::xxh3_64_with_seed;

pub use self::text::describe_record;
pub use self::text::log_lines;
pub use crate::view::timeline::{Mark, MarkKind};

use crate::base::{ClientId, Node, Outcome};
use crate::engine::{Command, Message, ServerEvent, WatchAnswer};
use crate::network::LossReason;
use crate::rule::MessageKind;
use crate::scenario::Action;

const CHUNK_RECORDS: usize = 512;
const CHUNKS_KEPT: usize = 64;
/// The number of chunks that a timeline keeps. They hold only records about messages.
const MESSAGE_CHUNKS_KEPT: usize = 8;
/// The number of those records that a checkpoint keeps. With all of them, the checkpoints would hold every message.
const CHECKPOINT_RECORDS: usize = 384;
/// The number of notable records kept for the event log. They outlive ordinary records.
const NOTABLE_KEPT: usize = 64;
/// At least this many of the latest records are kept.
pub const RECORDS_KEPT: usize = CHUNK_RECORDS * (CHUNKS_KEPT - 1);

/// One entry in the trace.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Record {
    /// The number of the event that produced the record.
    pub event: u64,
    /// The event's virtual time.
    pub at_ns: u64,
    /// What happened.
    pub what: TraceEvent,
}

/// What happened.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub enum TraceEvent {
    /// An action ran.
    Acted(Box<Action>),
    /// A server was started for the n-th time.
    Booted(Node, u32),
    /// A server's clock ticked.
    Ticked(Node),
    /// A server reported an event.
    #[serde(rename = "Told")]
    Reported(Node, ServerEvent),
    /// A server issued an fsync that completes at this time.
    SyncIssued(Node, Ticket, u64),
    /// An fsync completed.
    Synced(Node, Ticket),
    /// A message was sent.
    Sent {
        /// The message number.
        flight: u64,
        /// Sender.
        from: Node,
        /// Receiver.
        to: Node,
        /// The payload.
        message: Message,
        /// The scheduled arrival time.
        arrives_ns: u64,
    },
    /// A message arrived.
    Delivered {
        /// The message number.
        flight: u64,
        /// Sender.
        from: Node,
        /// Receiver.
        to: Node,
    },
    /// A message was lost, when it was sent or on arrival.
    Lost {
        /// The message number, or 0 if it was never sent.
        flight: u64,
        /// Sender.
        from: Node,
        /// Receiver.
        to: Node,
        /// Why the message was lost.
        reason: LossReason,
        /// The message, if it was lost before it was sent. The fingerprint does not cover it.
        #[serde(skip)]
        unsent: Option<Message>,
    },
    /// A transport detected that a peer is unreachable.
    Unreachable(Node, Node),
    /// A client sent a request.
    Requested {
        /// Request id.
        request: u64,
        /// The operation's first request, if this request is a retry.
        retry_of: Option<u64>,
        /// The client.
        client: ClientId,
        /// The destination server.
        node: Node,
        /// The command in the request.
        command: Arc<Command>,
    },
    /// A request arrived at a running server.
    Received(Node, u64),
    /// A server replied.
    Replied(Node, u64),
    /// A request ended for its client.
    Ended {
        /// Request id.
        request: u64,
        /// The outcome, as far as the client can tell.
        outcome: Outcome,
        /// The revision in the reply.
        revision: Option<i64>,
    },
    /// A machine lost power.
    PowerCut {
        /// The machine.
        node: Node,
        /// The number of unsynced writes that survived.
        survived: u64,
        /// The number of unsynced writes that were lost.
        lost: u64,
    },
    /// A bit flip was attempted on a disk.
    Flipped {
        /// The affected machine.
        node: Node,
        /// Whether the byte existed.
        ok: bool,
    },
    /// A process exited on its own.
    Died(Node, String),
    /// An expectation was evaluated. Expectations about invariants or watches are not traced.
    Judged {
        /// The expectation's index.
        expectation: u64,
        /// Whether it was true.
        ok: bool,
    },
    /// A watcher opened a new stream to a server.
    WatchOpened {
        /// The watcher.
        watcher: u64,
        /// The stream.
        stream: u64,
        /// The server.
        node: Node,
        /// The start revision, or 0 to start at the next change.
        from_revision: i64,
    },
    /// A client received a response on a watch stream.
    #[serde(rename = "WatchHeard")]
    WatchReceived {
        /// The stream.
        stream: u64,
        /// The server's response.
        answer: Arc<WatchAnswer>,
    },
    /// A watch stream was disconnected.
    WatchBroken {
        /// The watcher.
        watcher: u64,
    },
    /// A fault targeted a sector or page on a disk.
    DiskTouched {
        /// The affected machine.
        node: Node,
        /// Whether the sector or page existed.
        ok: bool,
    },
    /// An action on the host failed with this message.
    HostRefused(String),
    /// A command such as `campaign` or `repair-files` could not act on this server.
    Skipped(Node),
    /// A task beside a ZooKeeper server has deleted its old files. The fingerprint does not cover it.
    Purged {
        /// The server.
        node: Node,
        /// The names of the deleted snapshots and logs.
        files: Vec<String>,
        /// The number of snapshots that autopurge keeps. The command `purge` has none.
        retained: Option<u32>,
    },
}

impl TraceEvent {
    /// Whether the fingerprint covers the event.
    fn is_of_run(&self) -> bool {
        !matches!(self, TraceEvent::Reported(_, event) if !event.is_of_run())
            && !matches!(self, TraceEvent::Purged { .. })
    }
}

/// The recent records, and the fingerprint over all records.
#[derive(Clone, Debug)]
pub struct Trace {
    fingerprint: u64,
    chunks: VecDeque<Arc<Vec<Record>>>,
    notable: VecDeque<Arc<Record>>,
    /// Marks that the timeline has not collected yet.
    marks: Vec<Mark>,
    buffer: Vec<u8>,
    keeps: Keeps,
}

/// What the trace stores besides the fingerprint.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Keeps {
    /// The latest records.
    Records,
    /// Only notable records, and the last event's records.
    LastEvent,
    /// Only notable records and marks.
    Marks,
    Nothing,
}

impl Trace {
    pub(crate) fn new(fingerprint: u64) -> Trace {
        Trace {
            fingerprint,
            chunks: VecDeque::new(),
            notable: VecDeque::new(),
            marks: Vec::new(),
            buffer: Vec::new(),
            keeps: Keeps::Records,
        }
    }

    /// Stops storing records. The fingerprint is unaffected.
    pub(crate) fn forget(&mut self) {
        self.keeps = Keeps::Nothing;
        self.chunks.clear();
        self.notable.clear();
    }

    /// Stores only the records of the last event from now on.
    pub(crate) fn keep_last_event(&mut self) {
        self.keeps = Keeps::LastEvent;
        self.chunks.clear();
    }

    /// Discards all but the last few records.
    pub(crate) fn shorten(&mut self) {
        let mut last: Vec<Record> = self.latest().take(CHECKPOINT_RECORDS).cloned().collect();
        last.reverse();
        self.chunks = [Arc::new(last)].into();
    }

    /// Stores only notable records from now on, and marks until they are collected.
    pub(crate) fn keep_marks(&mut self) {
        self.keeps = Keeps::Marks;
        self.chunks.clear();
    }

    /// Stores all of the latest records from now on.
    pub(crate) fn keep_records(&mut self) {
        self.keeps = Keeps::Records;
    }

    pub(crate) fn take_marks(&mut self) -> Vec<Mark> {
        std::mem::take(&mut self.marks)
    }

    pub(crate) fn push(&mut self, record: Record) {
        if record.what.is_of_run() {
            self.fingerprint = self.chained(&record);
        }
        if self.keeps == Keeps::Nothing {
            return;
        }
        if text::is_notable(&record.what) && !self.is_repetition(&record.what) {
            if self.notable.len() == NOTABLE_KEPT {
                self.notable.pop_front();
            }
            self.notable.push_back(Arc::new(record.clone()));
        }
        if self.keeps == Keeps::Marks {
            self.marks.extend(mark::of(&record));
            if !is_about_message(&record.what) {
                return;
            }
        }
        if self.keeps == Keeps::LastEvent
            && self.latest().next().is_some_and(|last| last.event < record.event)
        {
            self.chunks.truncate(1);
            Arc::make_mut(&mut self.chunks[0]).clear();
        }
        let kept = if self.keeps == Keeps::Marks { MESSAGE_CHUNKS_KEPT } else { CHUNKS_KEPT };
        if self.chunks.back().is_none_or(|chunk| chunk.len() == CHUNK_RECORDS) {
            if self.chunks.len() == kept {
                self.chunks.pop_front();
            }
            self.chunks.push_back(Arc::new(Vec::with_capacity(CHUNK_RECORDS)));
        }
        let chunk = self.chunks.back_mut().expect("there is a chunk with room");
        Arc::make_mut(chunk).push(record);
    }

    /// A client that finds no server tries again and again: that is worth one line until a server comes or goes.
    fn is_repetition(&self, what: &TraceEvent) -> bool {
        let is_change = |record: &&Arc<Record>| {
            matches!(
                record.what,
                TraceEvent::Booted(..) | TraceEvent::PowerCut { .. } | TraceEvent::Died(..)
            )
        };
        let since_change = self.notable.iter().rev().take_while(|record| !is_change(record));
        matches!(what, TraceEvent::WatchBroken { .. })
            && since_change.into_iter().any(|record| record.what == *what)
    }

    fn chained(&mut self, record: &Record) -> u64 {
        let mut buffer = std::mem::take(&mut self.buffer);
        buffer.clear();
        self.buffer =
            postcard::serialize_with_flavor(record, buffer).expect("a record is plain data");
        xxh3_64_with_seed(&self.buffer, self.fingerprint)
    }

    /// Returns the hash chain over all records so far.
    pub fn fingerprint(&self) -> u64 {
        self.fingerprint
    }

    /// Returns the stored records, newest first.
    pub fn latest(&self) -> impl Iterator<Item = &Record> {
        self.chunks.iter().rev().flat_map(|chunk| chunk.iter().rev())
    }

    /// Returns the latest notable records, oldest first.
    pub fn notable(&self) -> impl ExactSizeIterator<Item = &Record> + DoubleEndedIterator {
        self.notable.iter().map(Arc::as_ref)
    }

    /// Returns the stored records of one event, in order.
    pub fn of_event(&self, event: u64) -> Vec<&Record> {
        let mut records: Vec<&Record> = self
            .latest()
            .skip_while(|record| record.event > event)
            .take_while(|record| record.event == event)
            .collect();
        records.reverse();
        records
    }
}

/// Whether the diagram of messages needs a record. It omits the responses to heartbeats.
fn is_about_message(what: &TraceEvent) -> bool {
    use TraceEvent::{Delivered, Ended, Lost, Received, Replied, Requested, Sent};
    if let Sent { message, .. } = what {
        return message.kind() != MessageKind::HeartbeatResponse;
    }
    matches!(
        what,
        Delivered { .. }
            | Lost { .. }
            | Requested { .. }
            | Received(..)
            | Replied(..)
            | Ended { .. }
    )
}
