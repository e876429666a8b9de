//! The streams of external clients, and their requests that a server forwards to the leader.
//!
//! Each client has at most one stream, which lasts as long as its server runs.

use ordered::Map;

use super::Clients;
use crate::base::{ClientId, Node};
use crate::engine::Progress;

/// Maps each client to its stream and server.
pub(super) type Streams = Map<ClientId, (u64, Node)>;

impl Clients {
    /// Sends a message on a client's stream, opening the stream if needed. Returns the stream and the arrival time.
    pub(crate) fn send_on_stream(
        &mut self,
        now_ns: u64,
        client: ClientId,
        node: Node,
    ) -> (u64, u64) {
        let arrives_ns = self.connection_arrival(now_ns, client, node);
        if let Some((stream, _)) = self.streams.get(&client).filter(|(_, on)| *on == node) {
            return (*stream, arrives_ns);
        }
        let stream = self.next_stream;
        self.next_stream += 1;
        self.streams.insert(client, (stream, node));
        (stream, arrives_ns)
    }

    /// Returns when a client's latest message arrives at a server.
    pub(crate) fn last_arrival_ns(&self, client: ClientId, node: Node) -> u64 {
        self.connection_free_ns.get(&(client, node)).copied().unwrap_or(0)
    }

    pub(crate) fn stream_of_client(&self, client: ClientId) -> Option<u64> {
        self.streams.get(&client).map(|(stream, _)| *stream)
    }

    /// Returns a stream's client and server.
    pub(crate) fn stream_owner(&self, stream: u64) -> Option<(ClientId, Node)> {
        let found = self.streams.iter().find(|(_, (one, _))| *one == stream);
        found.map(|(client, (_, node))| (*client, *node))
    }

    /// Closes a client's stream, and returns the stream and its server.
    pub(crate) fn close_stream(&mut self, client: ClientId) -> Option<(u64, Node)> {
        let closed = self.streams.remove(&client)?;
        self.stream_free_ns.remove(&closed.0);
        self.end_calls(client);
        Some(closed)
    }

    /// Returns the streams from external clients to a server.
    pub(crate) fn streams_to(&self, node: Node) -> Vec<u64> {
        self.streams.values().filter(|(_, on)| *on == node).map(|(stream, _)| *stream).collect()
    }

    /// Removes the connections of a client that has disconnected permanently.
    pub(crate) fn forget_connections(&mut self, client: ClientId) {
        let own = self.connection_free_ns.keys().filter(|(one, _)| *one == client);
        let own: Vec<(ClientId, Node)> = own.copied().collect();
        for connection in own {
            self.connection_free_ns.remove(&connection);
        }
    }

    /// Returns the server that originally received a forwarded request.
    pub(crate) fn home_of(&self, request: u64) -> Option<Node> {
        self.homes.get(&request).copied()
    }

    /// Forwards an external client's request to another server, or again to the same server. Returns the arrival time.
    pub(crate) fn pass_on(&mut self, at_ns: u64, request: u64, home: Node, to: Node) -> u64 {
        let arrives_ns = at_ns + self.travel_ns();
        self.homes.insert(request, home);
        if let Some(operation) = self.pending.get_mut(&request) {
            operation.node = to;
            operation.progress = Progress::Asking { arrives_ns };
        }
        arrives_ns
    }

    /// Returns the requests that a server has forwarded.
    pub(crate) fn passed_on_by(&self, node: Node) -> Vec<u64> {
        self.homes.iter().filter(|(_, home)| **home == node).map(|(request, _)| *request).collect()
    }
}
