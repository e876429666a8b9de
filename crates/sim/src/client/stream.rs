//! Programs that speak the protocol themselves: their watch streams, one a client for as long as its server runs, and
//! their requests that a server passes on to the leader.

use ordered::Map;

use super::{Clients, Stage};
use crate::scenario::Node;

/// The stream of each client, and its server.
pub(super) type Streams = Map<u32, (u64, Node)>;

impl Clients {
    /// The stream of a client, which begins with its first message, and when this one arrives.
    pub(crate) fn say_on_stream(&mut self, now_ns: u64, client: u32, node: Node) -> (u64, u64) {
        let arrives_ns = self.connection_arrival(now_ns, client, node);
        if let Some((stream, _)) = self.streams.get(&client).filter(|(_, on)| *on == node) {
            return (*stream, arrives_ns);
        }
        let stream = self.next_stream;
        self.next_stream += 1;
        self.streams.insert(client, (stream, node));
        (stream, arrives_ns)
    }

    /// When the last thing that a client has sent to a server arrives there.
    pub(crate) fn last_arrival_ns(&self, client: u32, node: Node) -> u64 {
        self.connection_free_ns.get(&(client, node)).copied().unwrap_or(0)
    }

    /// The client of a stream, and the server.
    pub(crate) fn stream_owner(&self, stream: u64) -> Option<(u32, Node)> {
        let found = self.streams.iter().find(|(_, (one, _))| *one == stream);
        found.map(|(client, (_, node))| (*client, *node))
    }

    /// Ends the stream of a client; gives it with its server.
    pub(crate) fn close_stream(&mut self, client: u32) -> Option<(u64, Node)> {
        let closed = self.streams.remove(&client)?;
        self.stream_free_ns.remove(&closed.0);
        self.end_calls(client);
        Some(closed)
    }

    /// The streams of programs to a server.
    pub(crate) fn streams_to(&self, node: Node) -> Vec<u64> {
        self.streams.values().filter(|(_, on)| *on == node).map(|(stream, _)| *stream).collect()
    }

    /// A client is gone for good.
    pub(crate) fn forget_connections(&mut self, client: u32) {
        let own = self.connection_free_ns.keys().filter(|(one, _)| *one == client);
        let own: Vec<(u32, Node)> = own.copied().collect();
        for connection in own {
            self.connection_free_ns.remove(&connection);
        }
    }

    /// The server to which a program sent a request that was passed on since.
    pub(crate) fn home_of(&self, request: u64) -> Option<Node> {
        self.homes.get(&request).copied()
    }

    /// A server asks another one, or itself once more, in the place of a program; gives when that has the request.
    pub(crate) fn pass_on(&mut self, at_ns: u64, request: u64, home: Node, to: Node) -> u64 {
        let arrives_ns = at_ns + self.travel_ns();
        self.homes.insert(request, home);
        if let Some(operation) = self.pending.get_mut(&request) {
            operation.node = to;
            operation.stage = Stage::Asking { arrives_ns };
        }
        arrives_ns
    }

    /// Requests that a server has passed on.
    pub(crate) fn passed_on_by(&self, node: Node) -> Vec<u64> {
        self.homes.iter().filter(|(_, home)| **home == node).map(|(request, _)| *request).collect()
    }
}
