//! The interface through which a workload reads the cluster and acts on it.

use std::sync::Arc;

use crate::base::{Node, Outcome};
use crate::engine::{Command, Server, Watch};
use crate::machine::Machine;
use crate::rng::Stream;
use crate::scenario::ClusterSpec;

/// What a workload may read and do. Calls take effect immediately, because their order determines the draws from the
/// shared random stream.
pub trait Host {
    /// Returns the virtual time.
    fn now_ns(&self) -> u64;

    /// Returns the cluster's settings.
    fn spec(&self) -> &ClusterSpec;

    /// Returns the number of initial members.
    fn founders(&self) -> u32;

    /// Returns all machines.
    fn machines(&self) -> &[Machine];

    /// Returns the running leader with the highest term.
    fn leader(&self) -> Option<Node>;

    /// Returns the leader, or else the running server with the highest applied index.
    fn newest_server(&self) -> Option<&Server>;

    /// Picks the next running server, round robin.
    fn next_server(&mut self) -> Option<Node>;

    /// Creates a client's own random stream.
    fn own_stream(&self, client: u32) -> Stream;

    /// Returns the random stream that all clients share.
    fn shared_stream(&mut self) -> &mut Stream;

    /// Schedules a client's turn.
    fn turn_at(&mut self, client: u32, at_ns: u64);

    /// Returns the number of a client's operations that have no response yet.
    fn pending(&self, client: u32) -> usize;

    /// Starts an operation.
    fn ask(&mut self, client: u32, node: Node, command: Command, patience_ns: u64);

    /// Sends an attempt of an operation. A retry has the operation's first request and its last outcome.
    fn attempt(
        &mut self,
        client: u32,
        node: Node,
        command: &Arc<Command>,
        patience_ns: u64,
        retry: Option<(u64, Outcome)>,
    );

    /// Sends a message on the client's own stream, and opens the stream if needed.
    fn send_on_stream(&mut self, client: u32, node: Node, command: Command);

    /// Starts a watch. A slow client periodically falls behind.
    fn watch(&mut self, client: u32, node: Node, watch: Watch, is_slow: bool);

    /// Starts a server that is not running.
    fn start_server(&mut self, node: Node);

    /// Replaces a removed server's machine with an empty machine.
    fn replace_machine(&mut self, node: Node);
}
