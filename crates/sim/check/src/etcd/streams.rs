//! Pairs the watch requests that a client sends on its own stream with their responses.
//!
//! A server responds to a stream's creations in order, and only the response has the watch ID.

use std::collections::VecDeque;

use etcd::request::{CallBody, WatchCreate, WatchRequest};
use ordered::SharedMap;
use sim_core::base::Node;
use sim_core::engine::etcd::Command;

/// Each open stream's server, and its creations without a response. Each has the server's applied index at the time.
#[derive(Clone, Default)]
pub(super) struct Streams(SharedMap<u64, (Node, VecDeque<(WatchCreate, u64)>)>);

impl Streams {
    pub(super) fn sent(&mut self, stream: u64, node: Node, command: &Command, applied: u64) {
        if let Command::Call(call) = command
            && let CallBody::Watch(WatchRequest::Create(create)) = call.body()
        {
            let mut waiting = self.0.remove(&stream).map_or_default(|(_, waiting)| waiting);
            waiting.push_back((create.clone(), applied));
            self.0.insert(stream, (node, waiting));
        }
    }

    pub(super) fn server(&self, stream: u64) -> Option<Node> {
        self.0.get(&stream).map(|(node, _)| *node)
    }

    /// Takes the oldest creation without a response.
    pub(super) fn created(&mut self, stream: u64) -> Option<(WatchCreate, u64)> {
        self.0.get_mut(&stream)?.1.pop_front()
    }

    pub(super) fn close(&mut self, stream: u64) {
        self.0.remove(&stream);
    }
}
