//! Which ports a cluster takes: one for the hand, one for each server, and as many again for each named client.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};

use sim::engine::Settings;
use sim::scenario::Node;
use tokio::net::{TcpListener, TcpSocket};

use crate::{Error, Options, hand};

/// The first port of an etcd cluster, unless another one is given.
pub const ETCD_PORT: u16 = 2379;
/// The same of ZooKeeper.
pub const ZOOKEEPER_PORT: u16 = 2181;
/// From the first port to those of etcd's own `Procfile`, as far as there are such.
const SPREAD: [usize; 6] = [0, 20_000, 30_000, 40_000, 50_000, 60_000];
/// Ports that the system chooses are tried so often: the one before the first and those after it must be free.
const TRIES: u32 = 50;

/// Where a server is reached.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Endpoint {
    /// The name of the client that this port is for; `None` for the server's usual port.
    pub client: Option<String>,
    /// The server.
    pub node: Node,
    /// Where it listens.
    pub address: SocketAddr,
}

impl Endpoint {
    /// As clients on this machine reach it, also if it listens on all addresses.
    pub(crate) fn reached(&self) -> Endpoint {
        let mut reached = self.clone();
        if self.address.ip().is_unspecified() {
            reached.address.set_ip(Ipv4Addr::LOCALHOST.into());
        }
        reached
    }
}

/// The ports that are held.
pub(crate) struct Reserved {
    pub(crate) hand: TcpListener,
    pub(crate) servers: Vec<(Endpoint, TcpSocket)>,
}

/// A socket that holds a port and refuses connections, until it listens.
pub(crate) fn reserve(address: SocketAddr) -> io::Result<TcpSocket> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    // On Windows this would share the port with another program.
    if cfg!(unix) {
        socket.set_reuseaddr(true)?;
    }
    socket.bind(address)?;
    Ok(socket)
}

/// The same for a port that nobody chose. Sockets that reuse addresses share a port until one of them listens, so two
/// clusters could get the same one; this fails instead.
fn reserve_alone(address: SocketAddr) -> io::Result<TcpSocket> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    socket.bind(address)?;
    socket.set_reuseaddr(cfg!(unix))?;
    Ok(socket)
}

/// Holds all ports of a cluster.
pub(crate) fn reserve_all(options: &Options) -> Result<Reserved, Error> {
    if options.port != Some(0) {
        return reserve_from(options, options.port, reserve);
    }
    let mut tries = 0;
    loop {
        tries += 1;
        let free = reserve_alone(SocketAddr::new(options.address, 0))?.local_addr()?;
        match reserve_from(options, Some(free.port()), reserve_alone) {
            Err(_) if tries < TRIES => {}
            reserved => return reserved,
        }
    }
}

fn reserve_from(
    options: &Options,
    port: Option<u16>,
    reserve: fn(SocketAddr) -> io::Result<TcpSocket>,
) -> Result<Reserved, Error> {
    let endpoints = endpoints(options, port).ok_or(Error::TooFewPorts)?;
    let failed = |address| move |error| Error::Port { address, error };
    let first = endpoints[0].address;
    let hand = hand::port_before(first.port()).map_err(failed(first))?;
    let hand = SocketAddr::new(Ipv4Addr::LOCALHOST.into(), hand);
    let hand = reserve(hand).and_then(|socket| socket.listen(16)).map_err(failed(hand))?;
    let reserved = |endpoint: Endpoint| {
        let socket = reserve(endpoint.address).map_err(failed(endpoint.address))?;
        Ok((endpoint, socket))
    };
    Ok(Reserved {
        hand,
        servers: endpoints.into_iter().map(reserved).collect::<Result<_, Error>>()?,
    })
}

/// The usual ports first; `None` if one would be above 65535.
fn endpoints(options: &Options, port: Option<u16>) -> Option<Vec<Endpoint>> {
    let servers = options.scenario.cluster.nodes as usize;
    let (first, is_spread) = match (port, &options.scenario.cluster.engine) {
        (Some(port), _) => (port, false),
        (None, Settings::Etcd(_)) => (ETCD_PORT, servers <= SPREAD.len()),
        (None, Settings::Zookeeper(_)) => (ZOOKEEPER_PORT, false),
    };
    let endpoint = |place: usize| {
        let (set, server) = (place / servers, place % servers);
        // Not the next port: that is the one for peers.
        let step = if is_spread { SPREAD[server] + 10 * set } else { place };
        let port = first.checked_add(step.try_into().ok()?)?;
        let client = set.checked_sub(1).map(|named| options.clients[named].clone());
        Some(Endpoint { client, node: Node::at(server), address: (options.address, port).into() })
    };
    (0..servers * (1 + options.clients.len())).map(endpoint).collect()
}
