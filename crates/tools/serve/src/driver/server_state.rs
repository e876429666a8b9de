//! The server state that determines how its port behaves.

use sim::engine::Server;
use sim::machine::{Machine, Power};
use zookeeper::server::Phase;

/// The state of a server's listener.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ListenerState {
    /// The server responds. A ZooKeeper server without a leader responds by closing the connection.
    Open,
    /// The port is open but does not respond, because the server is starting, paused or powered off.
    Silent,
    /// No process listens on the port.
    Closed,
}

/// A server's listener state and current process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ServerState {
    pub(crate) listener: ListenerState,
    /// The server's boot count. A connection ends with the process that accepted it.
    pub(crate) boot: u32,
    pub(crate) has_power: bool,
    /// Whether an etcd server knows a leader.
    pub(crate) has_leader: bool,
    /// Whether an etcd server takes no new connections or calls, because a scene is about to stop it.
    pub(crate) is_draining: bool,
}

impl ServerState {
    /// An initial value that differs from every real state.
    pub(crate) const UNSEEN: ServerState = ServerState {
        listener: ListenerState::Closed,
        boot: u32::MAX,
        has_power: false,
        has_leader: false,
        is_draining: false,
    };

    pub(crate) fn of(machine: &Machine) -> ServerState {
        let (boot, has_power) = (machine.boots(), machine.has_power());
        let listener = match machine.power() {
            Power::Off if boot == 0 => ListenerState::Closed,
            Power::Failed(_) => ListenerState::Closed,
            Power::On(server) if !machine.is_paused() && is_listening(server) => {
                ListenerState::Open
            }
            Power::Off | Power::On(_) => ListenerState::Silent,
        };
        let has_leader = matches!(
            machine.server(),
            Some(Server::Etcd(own)) if own.server().view().leader() != 0
        );
        ServerState { listener, boot, has_power, has_leader, is_draining: false }
    }

    pub(crate) fn refuses_connections(self) -> bool {
        self.listener == ListenerState::Closed || self.is_draining
    }
}

/// Whether a server accepts client requests.
pub(crate) fn is_serving(server: &Server) -> bool {
    match server {
        Server::Etcd(own) => own.server().view().phase() == etcd::server::Phase::Serving,
        Server::Zookeeper(own) => own.server().view().phase() == Phase::Serving,
    }
}

fn is_listening(server: &Server) -> bool {
    let joins =
        matches!(server, Server::Zookeeper(own) if own.server().view().phase() == Phase::Joining);
    joins || is_serving(server)
}

/// Returns the state of a running etcd server.
pub(crate) fn etcd_view(world: &sim::World, node: sim::Node) -> Option<etcd::server::View<'_>> {
    let Server::Etcd(own) = world.machine(node).server()? else { return None };
    Some(own.server().view())
}
