//! Each server's log and metrics, with the wording and the names of etcd 3.5.
//!
//! The log has the lines that operators search for during an outage, and is much shorter than a real one. It is derived
//! from what the server does, and never affects the run. The `caller` fields are those of etcd 3.5.30.

mod metrics;
mod peers;
mod requests;
mod server;

use std::sync::Arc;

use ::etcd::membership::Member;
use ::etcd::request::Alarm;
use ::etcd::server::View;
use disk::Ticket;
use etcd_output::log::{Level, log_line};
use ordered::{Map, SharedList};

pub use self::metrics::{Histogram, Metrics};
pub use self::server::exit_status;
use crate::base::Node;
use crate::engine::{Command, Message, ServerEvent};
use crate::machine::{Answer, Machine};

/// At least this many of a server's latest lines are kept.
const LINES_KEPT: usize = 500;

/// Something that a server may log or count.
pub enum Happening<'a> {
    /// Its process started, with this `--data-dir`.
    Started(String),
    /// Its process exited, with this reason.
    Exited(&'a str),
    /// It reported an event.
    Reported(&'a ServerEvent),
    /// Its clock ticked.
    Ticked,
    /// It began an fsync that ends at this time.
    Syncs(Ticket, u64),
    /// It sent a message.
    Sent(&'a Message),
    /// A message from this machine arrived.
    Heard(&'a Machine),
    /// The process of this member ended.
    Disconnected(u64),
    /// A message did not reach this member.
    NotSent(u64),
    /// The machine of this member has another cluster ID.
    Rejected(u64, &'a Machine),
    /// A message came from a machine with another cluster ID.
    Rejects(&'a Machine),
    /// A message for this other member arrived.
    Misaddressed(u64),
    /// A client's request arrived.
    Asked(u64, &'a Arc<Command>),
    /// It sent a response that a client waits for.
    Replied(&'a Command, &'a Answer),
    /// It has responded to this request.
    Answered(u64),
    /// A client stopped waiting for this request.
    Abandoned(u64),
}

/// The logs of all machines.
#[derive(Clone)]
pub struct ServerLogs(Vec<ServerLog>);

/// The lines of all processes of one machine, and the metrics of the latest process.
#[derive(Clone, Default)]
pub struct ServerLog {
    lines: SharedList<Arc<str>>,
    /// The number of lines that were dropped.
    dropped: usize,
    /// The metrics of the latest process.
    pub metrics: Metrics,
    process: Process,
}

/// What the lines of one process depend on.
#[derive(Clone, Default)]
struct Process {
    data_dir: String,
    members: Vec<Member>,
    alarms: Vec<Alarm>,
    /// The term in which the server leads, if it does.
    led_term: Option<u64>,
    revision: i64,
    /// When the process last tried to publish its attributes, until it has.
    publishes_ns: Option<u64>,
    /// When each repeated warning was last logged.
    warned_ns: Map<&'static str, u64>,
    /// The requests in progress, each with its arrival time.
    requests: Map<u64, (u64, Arc<Command>)>,
    /// When the last defragmentation began, and the database's size and size in use then.
    defragmenting: (u64, u64, u64),
    /// The compact revision, and when the server applied it.
    compaction: (i64, u64),
}

impl ServerLogs {
    /// Creates an empty log for each machine.
    pub fn new(machines: usize) -> ServerLogs {
        ServerLogs(vec![ServerLog::default(); machines])
    }

    /// Adds an empty log for a new machine.
    pub fn add_machine(&mut self) {
        self.0.push(ServerLog::default());
    }

    /// Returns a server's log.
    pub fn of(&self, node: Node) -> Option<&ServerLog> {
        self.0.get(node.index())
    }

    /// Writes the lines that a real server would log.
    pub fn observe(&mut self, now_ns: u64, machine: &Machine, happening: &Happening<'_>) {
        let log = &mut self.0[machine.node().index()];
        if let Happening::Exited(reason) = happening {
            return server::exited(log, now_ns, reason);
        }
        let Some(server) = machine.server() else { return };
        let view = server.etcd().server().view();
        let mut writer = Writer { log, now_ns, view, id: machine.member_id() };
        match *happening {
            Happening::Started(ref data_dir) => writer.started(data_dir),
            Happening::Exited(_) => {}
            Happening::Reported(event) => writer.reported(event.etcd()),
            Happening::Ticked => writer.ticked(),
            Happening::Syncs(ticket, ends_ns) => writer.syncs(ticket, ends_ns),
            Happening::Sent(message) => writer.sent(message.etcd()),
            Happening::Heard(peer) => writer.heard(peer.member_id()),
            Happening::Disconnected(peer) => writer.disconnected(peer, "unexpected EOF"),
            Happening::NotSent(peer) => writer.not_sent(peer),
            Happening::Rejected(peer, other) => writer.rejected(peer, other),
            Happening::Rejects(other) => writer.rejects(other),
            Happening::Misaddressed(member) => writer.misaddressed(member),
            Happening::Asked(request, command) => writer.asked(request, command),
            Happening::Replied(command, answer) => writer.replied(command, answer),
            Happening::Answered(request) => drop(writer.log.process.requests.remove(&request)),
            Happening::Abandoned(request) => writer.abandoned(request),
        }
    }
}

impl ServerLog {
    /// Returns the number of lines that the machine's servers have ever logged.
    pub fn end(&self) -> usize {
        self.dropped + self.lines.len()
    }

    /// Returns the lines from this one on, as far as they are kept.
    pub fn lines_from(&self, first: usize) -> impl Iterator<Item = &str> {
        self.lines.iter().skip(first.saturating_sub(self.dropped)).map(|line| &**line)
    }

    /// Returns the number of writes that clients are waiting for.
    pub fn pending_proposals(&self) -> usize {
        self.process.requests.values().filter(|(_, command)| !command.is_read()).count()
    }

    fn push(&mut self, line: String) {
        if self.lines.len() == 2 * LINES_KEPT {
            self.lines = self.lines.iter().skip(LINES_KEPT).cloned().collect();
            self.dropped += LINES_KEPT;
        }
        self.lines.push_back(line.into());
    }
}

/// Writes the log of a running server.
struct Writer<'a> {
    log: &'a mut ServerLog,
    now_ns: u64,
    view: View<'a>,
    /// The member ID.
    id: u64,
}

impl Writer<'_> {
    /// Logs a message. `fields` is the rest of the JSON object.
    fn line(&mut self, level: Level, caller: &str, message: &str, fields: std::fmt::Arguments<'_>) {
        self.log.push(log_line(level, self.now_ns, caller, message, &fields.to_string()));
    }

    /// Whether a warning that repeats with every message is due again.
    fn is_due(&mut self, warning: &'static str) -> bool {
        const EVERY_NS: u64 = 5_000_000_000;
        let last_ns = self.log.process.warned_ns.get(warning);
        let is_due = last_ns.is_none_or(|last_ns| last_ns + EVERY_NS <= self.now_ns);
        if is_due {
            self.log.process.warned_ns.insert(warning, self.now_ns);
        }
        is_due
    }
}
