//! Creates the network's state, and saves and restores it.

use std::collections::VecDeque;

use ordered::Map;
use serde::{Deserialize, Serialize};

use super::Network;
use super::cuts::Cuts;
use crate::rng::{Consumer, Stream};
use crate::rule::Rules;
use crate::scenario::{ClusterSpec, FaultNames};

/// The network state in the saved metadata. In-flight messages do not survive a reload.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct NetworkHead {
    cuts: Cuts,
    rules: Rules,
    latency_position: u128,
    loss_position: u128,
    fault_position: u128,
    next_flight: u64,
    fired: FaultNames,
}

impl NetworkHead {
    /// Returns the number of servers, or `None` if the state is invalid.
    pub(crate) fn nodes(&self) -> Option<usize> {
        self.cuts.is_sound().then(|| self.cuts.nodes())
    }
}

impl Network {
    pub(crate) fn new(spec: &ClusterSpec) -> Network {
        let head = NetworkHead {
            cuts: Cuts::new(spec.nodes),
            rules: Rules::default(),
            latency_position: 0,
            loss_position: 0,
            fault_position: 0,
            next_flight: 1,
            fired: FaultNames::default(),
        };
        Network::resume(spec, head)
    }

    pub(crate) fn head(&self) -> NetworkHead {
        NetworkHead {
            cuts: self.cuts.clone(),
            rules: self.rules.clone(),
            latency_position: self.latency_stream.position(),
            loss_position: self.loss_stream.position(),
            fault_position: self.fault_stream.position(),
            next_flight: self.next_flight,
            fired: self.fired.clone(),
        }
    }

    pub(crate) fn resume(spec: &ClusterSpec, head: NetworkHead) -> Network {
        Network {
            cuts: head.cuts,
            rules: head.rules,
            latency: spec.latency,
            latency_stream: Stream::at(spec.seed, Consumer::Network, head.latency_position),
            loss_stream: Stream::at(spec.seed, Consumer::Loss, head.loss_position),
            fault_stream: Stream::at(spec.seed, Consumer::LinkFaults, head.fault_position),
            next_flight: head.next_flight,
            flights: Map::new(),
            streams: Map::new(),
            connections: Map::new(),
            losses: VecDeque::new(),
            fired: head.fired,
        }
    }
}
