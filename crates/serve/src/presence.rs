//! What a client can find out about a server without an answer from it.

use sim::engine::Server;
use sim::machine::{Machine, Power};
use zookeeper::server::Phase;

/// How a server meets its clients.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Door {
    /// It answers; a ZooKeeper server without a leader does so by closing the connection.
    Open,
    /// Its port is open and nothing is answered: it starts, stands still, or has no power.
    Silent,
    /// Its machine runs, and no process listens.
    Closed,
}

/// A server's door, and which of its processes stands behind it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Presence {
    pub(crate) door: Door,
    /// Counts the starts of the server: a connection ends with the process that took it.
    pub(crate) boot: u32,
    pub(crate) has_power: bool,
    /// Whether an etcd server knows a leader.
    pub(crate) has_leader: bool,
}

impl Presence {
    /// Of a server that nobody has looked at.
    pub(crate) const UNSEEN: Presence =
        Presence { door: Door::Closed, boot: u32::MAX, has_power: false, has_leader: false };

    pub(crate) fn of(machine: &Machine) -> Presence {
        let (boot, has_power) = (machine.boots(), machine.has_power());
        let door = match machine.power() {
            Power::Off if boot == 0 => Door::Closed,
            Power::Failed(_) => Door::Closed,
            Power::On(server) if !machine.is_paused() && is_listening(server) => Door::Open,
            Power::Off | Power::On(_) => Door::Silent,
        };
        let has_leader = matches!(
            machine.server(),
            Some(Server::Etcd(own)) if own.server().view().leader() != 0
        );
        Presence { door, boot, has_power, has_leader }
    }
}

/// Whether a server takes requests of clients.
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
