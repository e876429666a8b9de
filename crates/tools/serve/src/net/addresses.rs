//! Assigns and reserves a cluster's ports: the control port, one port per server, and another port per server for each
//! named client.

use std::io;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};

use sim::engine::Settings;
use sim::scenario::Node;
use tokio::net::{TcpListener, TcpSocket};

use crate::options::{Address, Error, Options};

/// The default port of the first etcd server.
pub const ETCD_PORT: u16 = 2379;
/// The default port of the first ZooKeeper server.
pub const ZOOKEEPER_PORT: u16 = 2181;
/// Offsets from the first port that give the ports in etcd's `Procfile`: 2379, 22379, 32379 and so on.
const SPREAD: [usize; 6] = [0, 20_000, 30_000, 40_000, 50_000, 60_000];
/// Attempts to find a free port range for `--port 0`. The ports before and after the chosen port must be free too.
const TRIES: u32 = 50;

/// The address of one server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Endpoint {
    /// The named client that uses this port, or `None` for the server's default port.
    pub client: Option<String>,
    /// The server that listens on this port.
    pub node: Node,
    /// The listening address.
    pub address: SocketAddr,
}

impl Endpoint {
    /// Returns the endpoint for local clients, with a wildcard address replaced by loopback.
    pub(crate) fn reached(&self) -> Endpoint {
        let mut reached = self.clone();
        if self.address.ip().is_unspecified() {
            reached.address.set_ip(Ipv4Addr::LOCALHOST.into());
        }
        reached
    }
}

/// The sockets of a cluster.
pub(crate) struct Reserved {
    pub(crate) control: TcpListener,
    pub(crate) servers: Vec<(Endpoint, TcpSocket)>,
}

/// Returns the control port for a cluster whose first server listens on `port`.
pub(crate) fn control_port(port: u16) -> io::Result<u16> {
    port.checked_sub(1).filter(|port| *port > 0).ok_or_else(|| {
        io::Error::new(
            io::ErrorKind::InvalidInput,
            format!("port {port} is too low: the control port is one below it"),
        )
    })
}

/// Binds a port without listening, so connections are refused until the server is up.
pub(crate) fn reserve(address: SocketAddr) -> io::Result<TcpSocket> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    // On Windows this would share the port with another program.
    if cfg!(unix) {
        socket.set_reuseaddr(true)?;
    }
    socket.bind(address)?;
    Ok(socket)
}

/// Like `reserve`, but fails if another socket is bound to the port. With `SO_REUSEADDR`, sockets share a port until
/// one of them listens, so two clusters could pick the same free port.
fn reserve_exclusively(address: SocketAddr) -> io::Result<TcpSocket> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    socket.bind(address)?;
    socket.set_reuseaddr(cfg!(unix))?;
    Ok(socket)
}

/// Listens on a control port that the user chose. It is always on loopback.
pub(crate) fn listen_for_control(port: u16) -> Result<TcpListener, Error> {
    let address = SocketAddr::new(Ipv4Addr::LOCALHOST.into(), port);
    let listener = reserve(address).and_then(|socket| socket.listen(16));
    listener.map_err(|error| Error::Listen { address: Address::Tcp(address), error })
}

/// Reserves all ports of a cluster.
pub(crate) fn reserve_all(
    options: &Options,
    address: IpAddr,
    port: Option<u16>,
) -> Result<Reserved, Error> {
    if port != Some(0) {
        return reserve_from(options, address, port, reserve);
    }
    let mut tries = 0;
    loop {
        tries += 1;
        let free = reserve_exclusively(SocketAddr::new(address, 0))?.local_addr()?;
        match reserve_from(options, address, Some(free.port()), reserve_exclusively) {
            Err(_) if tries < TRIES => {}
            reserved => return reserved,
        }
    }
}

fn reserve_from(
    options: &Options,
    address: IpAddr,
    port: Option<u16>,
    reserve: fn(SocketAddr) -> io::Result<TcpSocket>,
) -> Result<Reserved, Error> {
    let endpoints = endpoints(options, address, port).ok_or(Error::TooFewPorts)?;
    let failed = |address| move |error| Error::Port { address, error };
    let first = endpoints[0].address;
    let control = control_port(first.port()).map_err(failed(first))?;
    let control = SocketAddr::new(Ipv4Addr::LOCALHOST.into(), control);
    let control = reserve(control).and_then(|socket| socket.listen(16)).map_err(failed(control))?;
    let reserved = |endpoint: Endpoint| {
        let socket = reserve(endpoint.address).map_err(failed(endpoint.address))?;
        Ok((endpoint, socket))
    };
    Ok(Reserved {
        control,
        servers: endpoints.into_iter().map(reserved).collect::<Result<_, Error>>()?,
    })
}

/// Lists the endpoints, default ports first. Returns `None` if a port would exceed 65535.
fn endpoints(options: &Options, address: IpAddr, port: Option<u16>) -> Option<Vec<Endpoint>> {
    let servers = options.scenario.cluster.nodes as usize;
    let (first, is_spread) = match (port, &options.scenario.cluster.engine) {
        (Some(port), _) => (port, false),
        (None, Settings::Etcd(_)) => (ETCD_PORT, servers <= SPREAD.len()),
        (None, Settings::Zookeeper(_)) => (ZOOKEEPER_PORT, false),
    };
    let endpoint = |place: usize| {
        let (set, server) = (place / servers, place % servers);
        // Step by 10, because etcd uses the next port for peer traffic.
        let step = if is_spread { SPREAD[server] + 10 * set } else { place };
        let port = first.checked_add(step.try_into().ok()?)?;
        let client = set.checked_sub(1).map(|named| options.clients[named].clone());
        Some(Endpoint { client, node: Node::at(server), address: (address, port).into() })
    };
    (0..servers * (1 + options.clients.len())).map(endpoint).collect()
}
