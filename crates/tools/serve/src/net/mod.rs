//! Listens on the ports of the servers, and hands each connection to its protocol.

mod addresses;
mod connection;
mod front;
mod handshake;
mod ports;
mod thread;
#[cfg(unix)]
mod unix;

use std::sync::Arc;

use sim::engine::Settings;
use tokio::net::TcpSocket;
use tokio::sync::watch;

pub use addresses::{ETCD_PORT, Endpoint, ZOOKEEPER_PORT};
pub(crate) use addresses::{Reserved, control_port, listen_for_control, reserve_all};
pub(crate) use front::Listener;
pub(crate) use ports::{Ports, RETRY};
pub(crate) use thread::NetworkThread;

use crate::client::PortContext;
use crate::driver::{Driver, ServerState, Shared};
use crate::http::Guard;
use crate::limit::Limit;
use crate::options::{Http2, Options, StandIn, Transport};
use connection::{Acceptor, Protocol};
use front::Balancer;
use ports::{Port, PortState};

/// Spawns a task for each port that follows the state of its server.
pub(crate) fn open(
    sockets: Vec<(Endpoint, TcpSocket)>,
    endpoints: &[Endpoint],
    states: &[watch::Receiver<ServerState>],
    driver: &Driver,
    options: &Options,
) -> Ports {
    let shared = acceptor(driver, options, endpoints.len());
    let open = |(Endpoint { client, node, address }, socket)| {
        let mut acceptor = shared.clone();
        let own = endpoints.iter().filter(|one| one.client == client);
        acceptor.context.addresses = own.map(|one| (one.node, one.address)).collect();
        acceptor.context.name = client;
        let server = states[node.index()].clone();
        let (applied, is_applied) =
            watch::channel(PortState { state: ServerState::UNSEEN, failure: None });
        tokio::spawn(Port { node, address, server: server.clone(), applied, acceptor }.run(socket));
        (server, is_applied)
    };
    Ports(sockets.into_iter().map(open).collect())
}

/// Spawns a task for each listener of a stand-in.
pub(crate) fn open_front(
    listeners: Vec<Listener>,
    states: &[watch::Receiver<ServerState>],
    driver: &Driver,
    options: &Options,
    stand_in: &StandIn,
) {
    let mut acceptor = acceptor(driver, options, listeners.len());
    acceptor.context.guard.flag = "--host-whitelist";
    acceptor.context.advertised = Some(Arc::new(stand_in.advertised.clone()));
    acceptor.context.http2 = stand_in.http2;
    let balancer = Balancer { servers: states.into(), next: Arc::default(), acceptor };
    for (listener, binding) in listeners.into_iter().zip(&stand_in.listeners) {
        let mut balancer = balancer.clone();
        balancer.acceptor.protocol = Protocol::Etcd(binding.transport.clone());
        balancer.acceptor.context.is_for_metrics = binding.is_for_metrics;
        tokio::spawn(balancer.run(listener));
    }
}

fn acceptor(driver: &Driver, options: &Options, listeners: usize) -> Acceptor {
    let cluster = Arc::new(options.scenario.cluster.clone());
    let protocol = match cluster.engine {
        Settings::Etcd(_) => Protocol::Etcd(Transport::Plain),
        Settings::Zookeeper(_) => Protocol::Zookeeper(Shared::default()),
    };
    let context = PortContext {
        driver: driver.clone(),
        guard: Guard::new(&options.allowed_hosts),
        name: None,
        addresses: Arc::default(),
        advertised: None,
        context: cluster.context(),
        cluster,
        http2: Http2::default(),
        is_for_metrics: false,
    };
    Acceptor { protocol, limit: Limit::new(listeners), context }
}
