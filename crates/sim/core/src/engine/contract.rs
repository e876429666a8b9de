//! The traits that the simulator uses to work with an engine's settings, client commands, peer messages and server
//! events. The server itself implements [`Process`](crate::machine::Process).

use std::fmt;
use std::ops::Range;

use phrase::Phrase;

use super::{AnswerBody, Message, Session, Subscription};
use crate::base::{MarkKind, Node, RecordPosition, RequestKind, Role, Tone};
use crate::machine::Milestone;
use crate::rule::MessageKind;
use crate::scenario::error::Problem;
use crate::scenario::word::Word;
use crate::view::{Label, StorageChange};

/// The engine-specific settings of the `cluster` line.
pub trait Flags {
    /// Applies a setting. Returns false if the engine has no such setting.
    fn set(&mut self, key: &str, value: &Word) -> Result<bool, Problem>;

    /// Whether a setting decides the defaults or the meanings of others, so that it must be applied first.
    fn is_decisive(&self, _key: &str) -> bool {
        false
    }

    /// Returns the other keys that a new value of `key` replaces. Two keys that replace each other name one setting.
    fn replaced_by(&self, _key: &str) -> &'static [&'static str] {
        &[]
    }

    /// Returns the value under a key that is not printed, because it is another name of a printed setting.
    fn alias_value(&self, _key: &str) -> Option<String> {
        None
    }

    /// Returns each setting and its value as written on the `cluster` line. A disabled setting has an empty value.
    fn printed(&self) -> Vec<(&'static str, String)>;

    /// The number of applied entries between two snapshots.
    fn snapshot_entries(&self) -> u64;

    /// Whether a setting switches off the fsyncs with this purpose.
    fn skips_sync(&self, _purpose: disk::Purpose) -> bool {
        false
    }

    /// Returns the schedule on which a machine runs the operator's purge, if it does.
    fn autopurge(&self) -> Option<Autopurge> {
        None
    }

    /// Describes the known bugs of the simulated release that violate an invariant.
    fn bugs_violating(&self, _invariant: crate::invariant::Invariant) -> Vec<phrase::Phrase> {
        Vec::new()
    }

    /// Rejects settings that are invalid for a cluster of this size.
    fn check(&self, _nodes: u32, _column: u32) -> Result<(), Problem> {
        Ok(())
    }

    /// Resolves the settings that the `cluster` line leaves to the seed.
    fn choose(&mut self, _seed: u64) {}

    /// Resolves only the release, which everything else may depend on.
    fn choose_release(&mut self, _seed: u64) {}
}

/// A purge that runs after each startup, and then at an interval.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Autopurge {
    /// The time between two purges.
    pub interval_ns: u64,
    /// The number of snapshots that stay.
    pub snapshots: u32,
}

impl Autopurge {
    /// ZooKeeper keeps at least this many snapshots. The command `purge` keeps exactly this many.
    pub const SNAPSHOTS_MIN: u32 = 3;
}

/// An engine's client command, as the simulator sees it.
pub trait Request: fmt::Display {
    /// The first word of the command.
    fn verb(&self) -> &'static str;

    /// Returns the form that a tile shows.
    fn label(&self) -> Label;

    /// Returns the method of a `call`, whose text has an encoded message.
    fn method(&self) -> Option<&str>;

    /// Returns the text for output. It omits the message and the token of a `call`.
    fn without_bytes(&self) -> String {
        self.method().map_or_else(|| self.to_string(), |method| format!("call {method} …"))
    }

    /// Describes the command on one short line, also if its text has an encoded message.
    fn in_words(&self) -> String {
        self.without_bytes()
    }

    /// Returns the key or path that the command reads or writes; the first, if there are several.
    fn key(&self) -> Option<&str>;

    /// Whether the command gives exactly its key the value in its label, and no lease, session or TTL removes it.
    fn sets_lasting_value(&self) -> bool;

    /// Whether the command is a write that takes effect only if the key has a given version.
    fn is_conditional(&self) -> bool {
        false
    }

    /// The key on which the command sets a watch in its session, beside its response.
    fn watched_key(&self) -> Option<&str> {
        None
    }

    /// The watch or session that the command opens, if any. Such a command has no response of its own.
    fn subscription(&self) -> Option<Subscription>;

    /// The session that the command runs in, if the engine has sessions. A client's first command opens its session.
    fn session(&self) -> Option<Session> {
        None
    }

    /// Whether the command only cancels the client's watches. It is then not sent to a server.
    fn ends_watches(&self) -> bool;

    /// Whether an external client sends the command on a watch stream that it keeps open.
    fn is_on_stream(&self) -> bool {
        false
    }

    /// The operation kind to count, if the command is sent on a stream and gets exactly one response there.
    fn stream_operation(&self) -> Option<RequestKind> {
        None
    }

    /// The ID of the object, such as a lease, that the client renews periodically after this command.
    fn keeps_alive(&self) -> Option<i64>;

    /// Whether the server checks its peer connections before it responds.
    fn is_about_members(&self) -> bool;

    /// The highest machine that the command adds as a member.
    fn joining(&self) -> Option<Node>;

    /// Whether the response describes the responding server without naming it.
    fn is_about_server(&self) -> bool {
        false
    }

    /// Whether no client of the real server can send this request. The pictures then draw no client.
    fn is_simulator_only(&self) -> bool {
        false
    }

    /// Whether only the leader can serve the request.
    fn is_for_leader(&self) -> bool;

    /// Whether a follower forwards the request to the leader.
    fn is_passed_on(&self) -> bool;

    /// Whether this response is withheld from an external client while the request is retried on the leader.
    fn is_left_to_leader(&self, _answer: &AnswerBody) -> bool {
        false
    }

    /// Whether the request changes nothing that another client could see.
    fn is_read(&self) -> bool;

    /// Whether the request only fetches data. Unlike a defragmentation or a watch, it has no use after its response.
    fn is_query(&self) -> bool;

    /// The request's category, which the web app uses to label its request trace.
    fn kind(&self) -> RequestKind {
        RequestKind::of(false, self.is_read())
    }

    /// Whether a standalone server commits the request by syncing its log, with no separate commit step.
    fn is_committed_by_sync(&self) -> bool {
        false
    }

    /// Whether the client retries after this response, until its timeout.
    fn repeats(&self, _answer: &AnswerBody) -> bool {
        false
    }

    /// The path and the contents of the file that the client saves after this response.
    fn saved_file(&self, _answer: &AnswerBody) -> Option<(&str, bytes::Bytes)> {
        None
    }

    /// The revision up to which the request compacts the history.
    fn compacts(&self) -> Option<i64> {
        None
    }
}

/// A message between servers.
pub trait Packet {
    /// The recipient's member ID. Another member that runs on the same machine ignores the message.
    fn member(&self) -> u64;

    /// The category that fault rules match on.
    fn kind(&self) -> MessageKind;

    /// The message's role in a request that has its own connection; `None` for a streamed message.
    fn part(&self) -> Option<Part>;

    /// The message's connection. Either all of an engine's messages have one, or none does.
    fn segment(&self) -> Option<Segment> {
        None
    }

    /// Builds the segment that ends this message's connection from the side of `from`. Returns `None` instead of
    /// rejecting a segment that itself ends the connection.
    fn ending(&self, _how: Ending, _from: Node) -> Option<Message> {
        None
    }

    /// Whether this is a response to another message.
    fn is_response(&self) -> bool {
        self.part() == Some(Part::Response)
    }

    /// Whether the message shows that its sender has just reached a milestone.
    fn shows(&self, milestone: Milestone) -> bool;

    /// Whether the message carries this log entry.
    fn brings(&self, index: u64, term: u64) -> bool;

    /// Whether the message acknowledges the log up to this index.
    fn acknowledges(&self, index: u64) -> bool;

    /// The message's name, its term (0 for none) and a short summary.
    fn describe(&self) -> (String, u64, Phrase);

    /// Returns what the message says as a sentence, and the fields that the sentence leaves out. Without a sentence, the
    /// message's card shows its name and summary.
    fn wording(&self) -> Option<(Phrase, Phrase)>;

    /// Returns the command of the only entry that the message carries.
    fn command(&self) -> Option<Label>;

    /// Whether the message is routine: a heartbeat, a commit notice, or the cluster's own bookkeeping.
    fn is_routine(&self) -> bool;

    /// Returns the last entry that the message carries to a follower.
    fn last_entry(&self) -> Option<u64>;

    /// Returns the last entry that the message acknowledges.
    fn acknowledged(&self) -> Option<u64>;

    /// Returns the vote that the message brings to its receiver.
    fn ballot(&self) -> Option<Ballot>;

    /// The letter and caption to show in the cluster view, if the message kind is not specific enough.
    fn sign(&self) -> Option<(char, Phrase)> {
        None
    }

    /// The message's key in the table of upstream functions (`www/sources.txt`); empty if it has none.
    fn source(&self) -> &'static str {
        ""
    }
}

/// A message's place on a connection. A connection delivers in order and fails as a whole.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Segment {
    /// The connection ID, unique within a run.
    pub connection: u64,
    /// The segment's effect on the connection.
    pub flag: Flag,
}

/// A segment's effect on its connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Flag {
    /// Opens the connection.
    Dial,
    /// Only carries data.
    Data,
    /// Ends the connection in both directions.
    End,
}

/// The ways a connection can end without either server closing it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ending {
    /// The process at one end has stopped.
    Close,
    /// The connection is reset.
    Reset,
    /// A segment arrived for a process that is not running.
    Rejection,
}

/// A message's role in a request. The requester waits for the response and notices if either message is lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Part {
    /// The message that starts the exchange.
    Request,
    /// The message that ends the exchange.
    Response,
}

/// An event that a server reports.
pub trait Event {
    /// Whether the event shows that the server has just reached a milestone.
    fn shows(&self, milestone: Milestone) -> bool;

    /// The log operation that the event reports, if any.
    fn log_step(&self) -> Option<LogStep>;

    /// The warning that a real server writes to its log.
    fn warning(&self) -> Option<Warning> {
        None
    }

    /// Whether the event is part of the run and its fingerprint. Some warnings are only displayed.
    fn is_of_run(&self) -> bool {
        true
    }

    /// The event's part in a snapshot that is written while transactions continue.
    fn snapshot_step(&self) -> Option<SnapshotStep> {
        None
    }

    /// A key shared by repetitions of the event in a retry loop, so that a transcript can count them.
    fn retry_key(&self) -> Option<Phrase> {
        None
    }

    /// The event's description, if it is shown to users.
    fn describe(&self) -> Option<(Tone, Phrase)>;

    /// A sentence that says why a timer has caused the event. Such an event has a mark, and a row in the list of steps.
    fn reason(&self) -> Option<Phrase>;

    /// The name of the old file that the server has deleted.
    fn purged_file(&self) -> Option<&str> {
        None
    }

    /// The message's key in the table of upstream functions (`www/sources.txt`); empty if it has none.
    fn source(&self) -> &'static str;

    /// The timeline mark for the event, if any. An event with a mark also has a description.
    fn mark(&self) -> Option<MarkKind>;

    /// Returns the role that the server has taken, with its term or election round.
    fn role(&self) -> Option<(Role, u64)>;

    /// Returns how the event changed the server's storage. Only events that have a description count.
    fn storage_change(&self) -> Option<StorageChange>;
}

/// A warning in a server's log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Warning {
    /// Equal for warnings that differ only in numbers.
    pub kind: &'static str,
    /// The log line as a real server writes it.
    pub text: String,
}

/// The progress of a snapshot that is written while transactions continue.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SnapshotStep {
    /// The server has created the file.
    Begun,
    /// The file is complete.
    Written,
    /// A snapshot was due, but the last one is still being written.
    Skipped,
}

/// A server's operation on log entries. Request traces are built from these steps.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LogStep {
    /// The server proposed an entry for a client.
    Proposed {
        /// The proposal ID stored in the entry.
        proposal: u64,
        /// The client's request.
        request: u64,
    },
    /// The server appended entries.
    Appended {
        /// The indexes of the appended entries.
        entries: Range<u64>,
        /// The record's position on disk.
        record: Option<RecordPosition>,
    },
    /// All entries up to this index are durable.
    Synced(u64),
    /// All entries up to this index are committed.
    Committed(u64),
    /// The server applied an entry.
    Applied {
        /// The entry's log index.
        index: u64,
        /// The store's revision after the entry.
        revision: i64,
    },
    /// A compaction batch other than the last became durable.
    Compacted {
        /// The compaction's revision.
        revision: i64,
        /// The number of revisions that the batch deleted.
        deleted: u64,
    },
}

/// A voter's answer to a candidate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Ballot {
    /// Whether it answers a pre-vote.
    pub is_pre_vote: bool,
    /// The candidate's term that it is for, if the message tells.
    pub term: Option<u64>,
    /// Whether the vote is for the receiver.
    pub is_granted: bool,
}
