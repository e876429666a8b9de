//! Simulated clients: the console and workloads. Every operation ends as acknowledged, failed or unknown.
//!
//! Requests and responses travel with the cluster's latency. A request to a server that is down fails. The outcome is
//! unknown if the server goes down while it holds the request, or if the client times out after [`PATIENCE_NS`]. A read
//! without a response counts as failed, because it changes nothing either way.

mod calls;
mod cuts;
mod head;
mod keeper;
mod received;
mod requests;
mod session;
mod stream;
mod watch;
mod watcher;

use ordered::Map;
use std::collections::VecDeque;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

pub use cuts::ClientCuts;
pub(crate) use session::TimerAction;
pub(crate) use watcher::RECONNECT_NS;
pub use watcher::{WATCHERS_MAX, Watcher};

use calls::Calls;
use keeper::Keepers;
use stream::Streams;

use crate::base::{Node, Span};
use crate::rng::Stream;
use crate::workload::{WorkloadSummary, Workloads};

pub(crate) use self::head::ClientsHead;
pub use self::session::ClientSession;
pub use self::watch::ClientWatch;
pub use self::watcher::WatcherState;
pub use crate::base::{ClientId, ClientSelector, Outcome};
pub use crate::engine::{Ended, Operation, PATIENCE_NS, Progress};

/// Counts of completed operations, by outcome.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Operations {
    /// Operations that succeeded.
    pub acknowledged: u64,
    /// Operations that had no effect.
    pub failed: u64,
    /// Operations with an unknown outcome.
    pub unknown: u64,
}

/// The state of all clients.
#[derive(Clone, Debug)]
pub struct Clients {
    nodes: u32,
    stream: Stream,
    latency: Span,
    next_request: u64,
    next_client: u32,
    pending: Map<u64, Operation>,
    /// Requests from before a reload, which will never get a response.
    orphans: Vec<(u64, bool)>,
    ended: VecDeque<Arc<Ended>>,
    /// The console's completed operations, kept separately so that workloads do not evict them.
    console_ended: VecDeque<Arc<Ended>>,
    /// The running workloads.
    pub workloads: Workloads,
    operations: Operations,
    turn: u64,
    pub(crate) keepers: Keepers,
    watchers: Map<u64, Watcher>,
    streams: Streams,
    calls: Calls,
    pub(crate) cuts: ClientCuts,
    /// For each forwarded request, the server that forwarded it on behalf of an external client.
    homes: Map<u64, Node>,
    /// The changes that the console's watches received recently, oldest first, as revision and digest.
    received: VecDeque<(i64, u64)>,
    next_watcher: u64,
    next_stream: u64,
    /// When the last response on each watch stream arrives.
    stream_free_ns: Map<u64, u64>,
    /// When the last request on each connection arrives. Connections preserve order.
    connection_free_ns: Map<(ClientId, Node), u64>,
}

impl Clients {
    /// Lets clients connect to a new machine.
    pub(crate) fn add_machine(&mut self) {
        self.nodes += 1;
    }

    /// Returns when a request that a client sends now reaches the server.
    fn connection_arrival(&mut self, now_ns: u64, client: ClientId, node: Node) -> u64 {
        let travel_ns = self.travel_ns();
        let free_ns = self.connection_free_ns.get_or_default((client, node));
        *free_ns = (now_ns + travel_ns).max(*free_ns + 1);
        *free_ns
    }

    /// Reserves consecutive client numbers and returns the first.
    pub(crate) fn take_numbers(&mut self, clients: u32) -> u32 {
        let first = self.next_client;
        self.next_client += clients;
        first
    }

    /// Switches all random streams to another stretch.
    pub(crate) fn reseed(&mut self, stretch: u32) {
        self.stream.move_to(stretch);
        self.workloads.reseed(stretch);
    }

    /// Returns the random stream that clients share.
    pub(crate) fn stream(&mut self) -> &mut Stream {
        &mut self.stream
    }

    /// Picks the next server, round robin.
    pub(crate) fn next_of(&mut self, up: &[Node]) -> Option<Node> {
        let place = self.turn.checked_rem(up.len() as u64)?;
        self.turn += 1;
        up.get(usize::try_from(place).ok()?).copied()
    }

    fn travel_ns(&mut self) -> u64 {
        self.stream.within(self.latency).max(1)
    }

    /// Returns which clients are isolated from which servers.
    pub fn cuts(&self) -> &ClientCuts {
        &self.cuts
    }

    /// Looks up a pending operation by request ID.
    pub fn pending(&self, request: u64) -> Option<&Operation> {
        self.pending.get(&request)
    }

    /// Returns all pending operations, oldest first.
    pub fn all_pending(&self) -> impl ExactSizeIterator<Item = &Operation> {
        self.pending.values()
    }

    /// Returns recently completed operations, newest last.
    pub fn ended(&self) -> impl DoubleEndedIterator<Item = &Arc<Ended>> {
        self.ended.iter()
    }

    /// Returns the console's recently completed operations, newest last.
    pub fn console_ended(&self) -> impl DoubleEndedIterator<Item = &Arc<Ended>> {
        self.console_ended.iter()
    }

    /// Returns the running workloads.
    pub fn workloads(&self) -> impl Iterator<Item = WorkloadSummary> {
        self.workloads.shown()
    }

    /// Returns the client that represents this client in views: the first client of its workload, or the console for
    /// the console's lease keep-alives.
    pub fn shown_as(&self, client: ClientId) -> u32 {
        let ClientId::Simulated(number) = client else { return 0 };
        self.workloads.first_of(number).unwrap_or(0)
    }

    /// Returns the connections that external clients have used: the client's number, the server, and whether it is a
    /// stream.
    pub fn external(&self) -> impl Iterator<Item = (u32, Node, bool)> {
        self.connection_free_ns.keys().filter_map(|(client, node)| {
            Some((client.external()?, *node, self.streams.contains_key(client)))
        })
    }

    /// Counts the completed operations by outcome.
    pub fn operations(&self) -> Operations {
        self.operations
    }
}

impl Operations {
    fn count(&mut self, outcome: Outcome) {
        match outcome {
            Outcome::Acknowledged => self.acknowledged += 1,
            Outcome::Failed => self.failed += 1,
            Outcome::Unknown => self.unknown += 1,
        }
    }

    /// Stops counting an outcome, because the operation is being retried.
    fn goes_on(&mut self, ended: Outcome) {
        match ended {
            Outcome::Acknowledged => self.acknowledged -= 1,
            Outcome::Failed => self.failed -= 1,
            Outcome::Unknown => self.unknown -= 1,
        }
    }
}
