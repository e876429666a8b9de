//! Renders a run as text: elections, faults, client responses and results.
//!
//! ```text
//!   391ms   n2 is elected leader in term 2
//!   2.014s  put before the-crash
//!             OK
//!   4s      crash leader
//!   4s      n2 loses power; 2 disk writes had not been synced
//! ```
//!
//! A [`Transcript`] inspects the world after each event and keeps the notable parts, and [`Transcript::lines`] prints
//! them. `quorarium run` and the golden tests both use it.
//!
//! The text stays short for any length of run. It omits routine server work and workload operations. A recurring fault,
//! compaction, snapshot, purge or expiry is printed three times and then only counted. The same applies to each step of
//! a retry loop, until the next fault or repair.

mod purges;
mod snapshots;
mod text;

use std::sync::Arc;

use ordered::Map;
use sim::base::{ClientId, MarkKind, Node, Tone};
use sim::engine::{Command, Ended, ServerEvent, SnapshotStep, Subscription, Warning, WatchAnswer};
use sim::scenario::{Action, ClientCall, ExternalAction};
use sim::trace::{Record, TraceEvent, describe_record};
use sim::world::{Delivery, World};

pub use purges::{Purge, Purges};
pub use text::remarks;

/// The number of events of one kind that are printed. Later events are only counted.
const SHOWN: usize = 3;

/// The notable events of a run.
#[derive(Default)]
pub struct Transcript {
    entries: Vec<Entry>,
    /// The latest operation that is already in the transcript.
    last_answer: Option<Arc<Ended>>,
    /// The console's watches and sessions, by stream.
    watches: Map<u64, Subscription>,
    /// The entries of each step of a retry loop since the last fault or repair, by server and retry key.
    retries: Map<(Node, String), Vec<usize>>,
    snapshots: snapshots::Snapshots,
    purges: Purges,
}

/// One event in a transcript.
#[derive(Debug)]
pub struct Entry {
    /// Virtual time.
    pub at_ns: u64,
    /// What happened.
    pub what: EntryKind,
    /// The number of occurrences, if this entry counts later repetitions.
    pub times: u64,
    /// Whether this is a response that the external client did not get.
    pub is_lost: bool,
}

/// What happened.
#[derive(Debug)]
pub enum EntryKind {
    /// An operation from the console or an external client ended.
    Answered(Arc<Ended>),
    /// A watch from the console or an external client received a response.
    Received {
        /// The command that started the watch.
        command: String,
        /// The response.
        answer: Arc<WatchAnswer>,
    },
    /// A server exited with this message.
    Exited(Node, String),
    /// A server logged warnings of one kind. This is the first.
    Warned(Node, Warning),
    /// An action ran, or a server did something notable.
    Happened {
        /// The server.
        node: Option<Node>,
        /// A description, without the server's name.
        text: String,
        /// The kind of event, if repetitions are counted instead of printed.
        counted: Option<&'static str>,
    },
}

impl Transcript {
    /// Returns all entries in time order.
    pub fn entries(&self) -> &[Entry] {
        &self.entries
    }

    /// Returns the purges with all their files, which the entries shorten.
    pub fn purges(&self) -> &Purges {
        &self.purges
    }

    /// Records the world's last event.
    pub fn take(&mut self, world: &World) {
        self.take_without_deliveries(world);
        // An action is the first record of its event.
        let records = world.trace().latest().take_while(|record| record.event == world.event());
        records.last().into_iter().for_each(|record| self.take_sent(record));
        self.take_deliveries(world);
    }

    /// Records the world's last event, except for responses to external clients.
    pub fn take_without_deliveries(&mut self, world: &World) {
        for record in world.trace().of_event(world.event()) {
            self.take_record(world, record);
        }
        self.take_answers(world);
    }

    /// Records the responses and watch events delivered to external clients.
    fn take_deliveries(&mut self, world: &World) {
        for delivery in world.deliveries() {
            match delivery {
                Delivery::Answer(ended) => {
                    self.push(ended.at_ns, EntryKind::Answered(Arc::clone(ended)));
                }
                Delivery::Watch(client, answer) if answer.print() != Ok(String::new()) => {
                    let request = answer.request().unwrap_or_else(|| "watch".to_owned());
                    let (command, answer) =
                        (format!("client {client} {request}"), Arc::clone(answer));
                    self.push(world.now_ns(), EntryKind::Received { command, answer });
                }
                Delivery::Lost(client, request) => self.lose(*client, *request),
                Delivery::Watch(..) | Delivery::StreamEnd(..) => {}
            }
        }
    }

    /// Marks the response to a request, or else the last message on a client's stream.
    fn lose(&mut self, client: u32, request: Option<u64>) {
        let prefix = format!("client {client} ");
        let is_it = |entry: &&mut Entry| match (&entry.what, request) {
            (EntryKind::Answered(ended), Some(request)) => ended.operation.request == request,
            (EntryKind::Received { command, .. }, None) => {
                !entry.is_lost && command.starts_with(&prefix)
            }
            _ => false,
        };
        if let Some(entry) = self.entries.iter_mut().rfind(is_it) {
            entry.is_lost = true;
        }
    }

    /// Records a message that an external client sends on a stream, unless its response will name it.
    fn take_sent(&mut self, record: &Record) {
        if let TraceEvent::Acted(action) = &record.what
            && let Action::External(ExternalAction { client, does, .. }) = &**action
            && let ClientCall::Ask { command: command @ Command::Etcd(_), .. } = does
            && command.is_on_stream()
        {
            let text = format!("client {client} {}", command.in_words());
            self.push(record.at_ns, EntryKind::Happened { node: None, text, counted: None });
        }
    }

    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "the rest is for people if there are words for it"
    )]
    fn take_record(&mut self, world: &World, record: &Record) {
        let at_ns = record.at_ns;
        self.purges.take(record);
        if matches!(&record.what, TraceEvent::Acted(action) if matches!(**action, Action::Fault(_)))
        {
            self.retries.clear();
        }
        match &record.what {
            TraceEvent::Reported(node, event) => self.snapshots.take(at_ns, *node, event),
            TraceEvent::Booted(node, _) => self.snapshots.restarted(*node),
            _ => {}
        }
        match &record.what {
            TraceEvent::WatchOpened { watcher, stream, .. } => {
                let watcher =
                    world.clients().watcher(*watcher).filter(|one| one.client == ClientId::CONSOLE);
                self.watches.extend(watcher.map(|one| (*stream, one.subscription())));
            }
            TraceEvent::WatchReceived { stream, answer } => self.receive(at_ns, *stream, answer),
            TraceEvent::Died(node, reason) => {
                self.push(at_ns, EntryKind::Exited(*node, reason.clone()));
            }
            TraceEvent::Reported(node, event) => match event.warning() {
                Some(warning) => self.warn(at_ns, *node, warning),
                None if is_routine(event) || self.count_retry(*node, event) => {}
                None => self.happen(record),
            },
            // Skip noise: each client noticing that a server is gone, and the initial startups.
            TraceEvent::Ended { .. } | TraceEvent::WatchBroken { .. } => {}
            TraceEvent::Booted(_, 1) if at_ns == 0 => {}
            _ => self.happen(record),
        }
    }

    fn push(&mut self, at_ns: u64, what: EntryKind) {
        self.entries.push(Entry { at_ns, what, times: 1, is_lost: false });
    }

    fn receive(&mut self, at_ns: u64, stream: u64, answer: &Arc<WatchAnswer>) {
        let command = match self.watches.get_mut(&stream) {
            None => return,
            Some(Subscription::Watch(watch)) => watch.to_string(),
            Some(Subscription::Session(session)) => {
                let command = session.typed_for(answer);
                if let Some(next) = session.after(answer) {
                    *session = next;
                }
                command
            }
        };
        if answer.print() != Ok(String::new()) {
            self.push(at_ns, EntryKind::Received { command, answer: Arc::clone(answer) });
        }
    }

    fn warn(&mut self, at_ns: u64, node: Node, warning: Warning) {
        let is_same = |entry: &&mut Entry| matches!(&entry.what, EntryKind::Warned(by, first) if *by == node && first.kind == warning.kind);
        match self.entries.iter_mut().find(is_same) {
            Some(first) => first.times += 1,
            None => self.push(at_ns, EntryKind::Warned(node, warning)),
        }
    }

    /// Returns whether the event was counted. If not, it must become the next entry.
    fn count_retry(&mut self, node: Node, event: &ServerEvent) -> bool {
        let Some(key) = event.retry_key() else { return false };
        let shown = self.retries.get_or_default((node, key.into_english()));
        let Some(last) = shown.get(SHOWN - 1) else {
            shown.push(self.entries.len());
            return false;
        };
        self.entries[*last].times += 1;
        true
    }

    fn happen(&mut self, record: &Record) {
        let Some((node, text)) = describe_record(&record.what) else { return };
        let counted = counted(&record.what);
        let is_same = |entry: &&mut Entry| {
            matches!(&entry.what, EntryKind::Happened { node: by, counted: kind @ Some(_), .. }
                if *by == node && *kind == counted)
        };
        match self.entries.iter_mut().filter(is_same).nth(SHOWN - 1) {
            Some(last) => last.times += 1,
            None => {
                self.push(
                    record.at_ns,
                    EntryKind::Happened { node, text: text.into_english(), counted },
                );
            }
        }
    }

    fn take_answers(&mut self, world: &World) {
        let is_known = |one: &&Arc<Ended>| {
            self.last_answer.as_ref().is_some_and(|last| Arc::ptr_eq(last, one))
        };
        let new = world.clients().console_ended().rev().take_while(|one| !is_known(one));
        let new: Vec<Arc<Ended>> = new.cloned().collect();
        if let Some(last) = new.first() {
            self.last_answer = Some(Arc::clone(last));
        }
        for ended in new.into_iter().rev() {
            self.push(ended.at_ns, EntryKind::Answered(ended));
        }
    }
}

/// Whether the event is routine server work that has no mark.
fn is_routine(event: &ServerEvent) -> bool {
    event.mark().is_none()
        && !is_skipped_snapshot(event)
        && event.describe().is_none_or(|(tone, _)| tone == Tone::Plain)
}

fn is_skipped_snapshot(event: &ServerEvent) -> bool {
    event.snapshot_step() == Some(SnapshotStep::Skipped)
}

/// Returns the kind of a repeatable event: a fault, a compaction, a snapshot, a purge or an expiry.
#[expect(clippy::wildcard_enum_match_arm, reason = "the rest is printed each time")]
fn counted(what: &TraceEvent) -> Option<&'static str> {
    match what {
        TraceEvent::Acted(action) => match &**action {
            Action::Fault(fault) => Some(fault.name()),
            _ => None,
        },
        TraceEvent::Reported(_, event) if is_skipped_snapshot(event) => Some("skipped snapshot"),
        TraceEvent::Reported(_, event) => match event.mark() {
            Some(MarkKind::Compaction) if event.reason().is_some() => Some("auto-compaction"),
            Some(
                mark @ (MarkKind::Compaction
                | MarkKind::Snapshot
                | MarkKind::Purge
                | MarkKind::Expiry),
            ) => Some(mark.name()),
            _ => None,
        },
        TraceEvent::Purged { .. } => Some("purged"),
        TraceEvent::Flipped { .. } | TraceEvent::DiskTouched { .. } => Some("disk"),
        TraceEvent::Skipped(_) => Some("skipped"),
        _ => None,
    }
}
