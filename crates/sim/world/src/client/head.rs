//! Creates the clients' state, and saves and restores it.

use std::collections::VecDeque;

use ordered::Map;
use serde::{Deserialize, Serialize};

use super::cuts::ClientCuts;
use super::keeper::Keepers;
use super::watcher::{Watcher, WatcherHead};
use super::{Clients, Operations};
use crate::rng::{Consumer, Stream};
use crate::scenario::ClusterSpec;
use crate::workload::{WorkloadHead, Workloads};

/// The client state in the saved metadata.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ClientsHead {
    position: u128,
    next_request: u64,
    next_client: u32,
    /// Requests without a response: the ID, and whether the request is a read.
    pending: Vec<(u64, bool)>,
    workloads: Vec<WorkloadHead>,
    operations: Operations,
    turn: u64,
    watchers: Vec<WatcherHead>,
    next_watcher: u64,
    next_stream: u64,
    keepers: Keepers,
}

impl Clients {
    pub(crate) fn new(spec: &ClusterSpec) -> Clients {
        let head = ClientsHead {
            position: 0,
            next_request: 1,
            next_client: 1,
            pending: Vec::new(),
            workloads: Vec::new(),
            operations: Operations::default(),
            turn: 0,
            watchers: Vec::new(),
            next_watcher: 1,
            next_stream: 1,
            keepers: Keepers::default(),
        };
        Clients::resume(spec, head)
    }

    pub(crate) fn head(&self) -> ClientsHead {
        let pending =
            self.pending.values().map(|operation| (operation.request, operation.command.is_read()));
        ClientsHead {
            position: self.stream.position(),
            next_request: self.next_request,
            next_client: self.next_client,
            pending: self.orphans.iter().copied().chain(pending).collect(),
            workloads: self.workloads.head(),
            operations: self.operations_with_calls(),
            turn: self.turn,
            watchers: self.watchers.values().map(Watcher::head).collect(),
            next_watcher: self.next_watcher,
            next_stream: self.next_stream,
            keepers: self.keepers.clone(),
        }
    }

    pub(crate) fn resume(spec: &ClusterSpec, head: ClientsHead) -> Clients {
        let watchers = head.watchers.into_iter().map(Watcher::resume);
        Clients {
            nodes: spec.nodes,
            stream: Stream::at(spec.seed, Consumer::Clients, head.position),
            latency: spec.latency,
            next_request: head.next_request,
            next_client: head.next_client,
            pending: Map::new(),
            orphans: head.pending,
            ended: VecDeque::new(),
            console_ended: VecDeque::new(),
            workloads: Workloads::resume(spec.seed, head.workloads),
            operations: head.operations,
            turn: head.turn,
            watchers: watchers.map(|one| (one.watcher, one)).collect(),
            streams: Map::new(),
            calls: Map::new(),
            cuts: ClientCuts::default(),
            homes: Map::new(),
            received: VecDeque::new(),
            next_watcher: head.next_watcher,
            next_stream: head.next_stream,
            stream_free_ns: Map::new(),
            keepers: head.keepers,
            connection_free_ns: Map::new(),
        }
    }
}
