//! The event queue. Events are totally ordered by time, then class (actions first), then scheduling order.
//!
//! Each class has its own sequence counter. A recorded action that a replay schedules up front therefore runs at
//! exactly the position at which it was typed.

use std::collections::BTreeMap;
use std::sync::Arc;

use disk::Ticket;

use crate::base::Node;
use crate::engine::WatchAnswer;
use crate::event_key::Key;
use crate::machine::{Start, StreamInput};
use crate::scenario::Action;

/// A scheduled event.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Due {
    /// An action from the user or the scenario.
    Action(Arc<Scheduled>),
    /// A server starts.
    Boot { node: Node, start: Start },
    /// A server's clock ticks.
    Tick(Node),
    /// A server checks its timers between two ticks.
    Timers(Node),
    /// An fsync completes. `boot` identifies the startup that issued it.
    Synced { node: Node, ticket: Ticket, boot: u32 },
    /// A message arrives at a server.
    Arrival { flight: u64 },
    /// A server's transport detects that a peer is unreachable.
    Unreachable { node: Node, peer: Node },
    /// A client's request arrives at its server.
    RequestArrival { request: u64 },
    /// A server's reply arrives at its client.
    ReplyArrival { request: u64 },
    /// A client stops waiting.
    RequestTimeout { request: u64 },
    /// A workload client takes its next step.
    Turn { client: u32 },
    /// A client sends a keep-alive.
    KeepAlive { kept: i64 },
    /// A watcher connects to its server.
    WatchConnect { watcher: u64 },
    /// A client's message on a watch stream arrives at the server.
    WatchArrival { stream: u64, node: Node, payload: StreamInput },
    /// A server's message on a watch stream arrives at the client.
    WatchResponse { stream: u64, answer: Arc<WatchAnswer> },
    /// A client checks whether to send a ping or abandon its server.
    SessionTimer { watcher: u64 },
    /// An expectation's deadline passes.
    Deadline { expectation: usize },
}

/// A scheduled action.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub(crate) struct Scheduled {
    /// The action's sequence number in the run, from 1.
    pub(crate) id: u64,
    /// The scenario line number, from 1, or 0 for a console command.
    pub(crate) line: u32,
    #[serde(with = "crate::scenario::as_line")]
    pub(crate) action: Action,
}

const ACTION: u8 = 0;
const REST: u8 = 1;

/// All pending events, in execution order.
#[derive(Clone, Debug, Default)]
pub(crate) struct Queue {
    due: BTreeMap<Key, Due>,
    sequences: [u64; 2],
}

impl Queue {
    pub(crate) fn push(&mut self, at_ns: u64, due: Due) -> Key {
        let class = if matches!(due, Due::Action(_)) { ACTION } else { REST };
        let sequence = &mut self.sequences[usize::from(class)];
        *sequence += 1;
        let key = Key { at_ns, class, sequence: *sequence };
        let before = self.due.insert(key, due);
        assert!(before.is_none(), "sequence numbers are unique");
        key
    }

    /// Schedules an action before all others of its time.
    pub(crate) fn push_first(&mut self, at_ns: u64, scheduled: Scheduled) {
        self.due
            .insert(Key { at_ns, class: ACTION, sequence: 0 }, Due::Action(Arc::new(scheduled)));
    }

    /// Reserves a sequence number for each possible line of a scenario, and returns the number before the first.
    pub(crate) fn reserve_lines(&mut self) -> u64 {
        let sequence = &mut self.sequences[usize::from(ACTION)];
        std::mem::replace(sequence, *sequence + u64::from(u32::MAX))
    }

    /// Schedules a scenario's line as if that had happened at [`reserve_lines`](Self::reserve_lines).
    pub(crate) fn push_line(&mut self, reserved: u64, at_ns: u64, scheduled: Scheduled) -> Key {
        let key = Key { at_ns, class: ACTION, sequence: reserved + u64::from(scheduled.line) };
        self.due.insert(key, Due::Action(Arc::new(scheduled)));
        key
    }

    pub(crate) fn contains(&self, key: Key) -> bool {
        self.due.contains_key(&key)
    }

    pub(crate) fn pop(&mut self) -> Option<(u64, Due)> {
        self.due.pop_first().map(|(key, due)| (key.at_ns, due))
    }

    pub(crate) fn cancel(&mut self, key: Key) {
        self.due.remove(&key);
    }

    /// Removes a server's boot that is due by this time, and returns its flags.
    pub(crate) fn take_boot(&mut self, server: Node, until_ns: u64) -> Option<Start> {
        let mut soon = self.due.iter().take_while(|(key, _)| key.at_ns <= until_ns);
        let (key, start) = soon.find_map(|(key, due)| {
            let Due::Boot { node, start } = due else { return None };
            (*node == server).then_some((*key, *start))
        })?;
        self.cancel(key);
        Some(start)
    }

    pub(crate) fn next_ns(&self) -> Option<u64> {
        self.due.first_key_value().map(|(key, _)| key.at_ns)
    }

    pub(crate) fn peek(&self) -> Option<&Due> {
        self.due.first_key_value().map(|(_, due)| due)
    }

    /// Removes the events that a power cut on one machine cancels.
    pub(crate) fn forget_machine(&mut self, machine: Node) {
        self.forget_process(machine);
        self.forget_syncs(machine);
    }

    /// Removes a machine's pending fsyncs.
    pub(crate) fn forget_syncs(&mut self, machine: Node) {
        self.due.retain(|_, due| !matches!(due, Due::Synced { node, .. } if *node == machine));
    }

    /// Removes the events of a process that has exited. Its pending fsyncs still complete.
    pub(crate) fn forget_process(&mut self, process: Node) {
        self.due.retain(|_, due| match due {
            Due::Boot { node, .. }
            | Due::Tick(node)
            | Due::Timers(node)
            | Due::Unreachable { node, .. } => *node != process,
            Due::Action(_)
            | Due::Synced { .. }
            | Due::Arrival { .. }
            | Due::RequestArrival { .. }
            | Due::ReplyArrival { .. }
            | Due::RequestTimeout { .. }
            | Due::Turn { .. }
            | Due::KeepAlive { .. }
            | Due::WatchConnect { .. }
            | Due::WatchArrival { .. }
            | Due::WatchResponse { .. }
            | Due::SessionTimer { .. }
            | Due::Deadline { .. } => true,
        });
    }

    /// Removes the scheduled actions.
    pub(crate) fn forget_actions(&mut self) {
        self.due.retain(|_, due| !matches!(due, Due::Action(_)));
    }

    /// Removes all events except actions.
    pub(crate) fn keep_actions(&mut self) {
        self.due.retain(|_, due| matches!(due, Due::Action(_)));
    }

    /// Returns the scheduled actions, in order.
    pub(crate) fn actions(&self) -> impl Iterator<Item = (u64, &Scheduled)> {
        self.due.iter().filter_map(|(key, due)| {
            if let Due::Action(scheduled) = due { Some((key.at_ns, &**scheduled)) } else { None }
        })
    }

    /// Returns the server's messages that are in flight on a stream, in order, with their arrival times.
    pub(crate) fn on_stream(&self, stream: u64) -> impl Iterator<Item = (u64, &WatchAnswer)> {
        self.due.iter().filter_map(move |(key, due)| {
            let Due::WatchResponse { stream: own, answer } = due else { return None };
            (*own == stream).then_some((key.at_ns, &**answer))
        })
    }
}
