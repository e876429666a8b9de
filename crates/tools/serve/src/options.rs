//! The configuration of a served cluster, and the errors that prevent it from starting.

use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use std::{fmt, io};

use sim::scenario::Scenario;

use crate::advertised::Advertised;
use crate::driver::{DataKeeper, RestoreError, SceneError, SceneSpec};
use crate::tls::Tls;

/// The configuration of a served cluster.
#[derive(Clone)]
pub struct Options {
    /// The cluster and its scheduled actions.
    pub scenario: Scenario,
    /// Where clients connect.
    pub listen: Listen,
    /// Host names that HTTP requests may use besides `localhost` and IP addresses; `*` allows all.
    pub allowed_hosts: Vec<String>,
    /// Clients that get their own ports, so that commands can refer to them by name.
    pub clients: Vec<String>,
    /// The scene (failure script) to run against the clients.
    pub scene: Option<SceneSpec>,
    /// The ratio of virtual time to real time.
    pub speed: f64,
    /// The file to record the run in.
    pub record: Option<PathBuf>,
}

/// Where clients connect.
#[derive(Clone)]
pub enum Listen {
    /// Each server has its own port.
    Ports {
        /// The address that the servers listen on.
        address: IpAddr,
        /// The first server's port. The other servers use the following ports, and 0 picks free ports. `None` selects
        /// the defaults: 2379, 22379, 32379 and so on for etcd, or 2181 and up for ZooKeeper.
        port: Option<u16>,
    },
    /// The cluster replaces one etcd process.
    StandIn(Box<StandIn>),
}

/// How a cluster presents itself as one etcd process.
#[derive(Clone)]
pub struct StandIn {
    /// The sockets to listen on. Each one leads to all servers.
    pub listeners: Vec<Binding>,
    /// The control port on loopback, if there is one. 0 picks a free port.
    pub control_port: Option<u16>,
    /// What member lists show.
    pub advertised: Advertised,
    /// A disk with an existing data directory. It becomes the first server's disk, and the other servers join.
    pub disk: Option<disk::Disk>,
    /// Whether to remove the other members of that directory, as `--force-new-cluster` does.
    pub forces_new_cluster: bool,
    /// A new file that always has the report of the scenes, as JSON.
    pub report: Option<PathBuf>,
    /// The limits of each connection.
    pub http2: Http2,
    /// Keeps the data directory up to date.
    pub keeper: Arc<Mutex<dyn DataKeeper>>,
}

/// The limits of an HTTP/2 connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Http2 {
    /// `--max-concurrent-streams`.
    pub streams_max: u32,
    /// `--grpc-keepalive-min-time`.
    pub ping_interval: Duration,
}

impl Default for Http2 {
    /// Real etcd has no limit on streams.
    fn default() -> Http2 {
        Http2 { streams_max: 10_000, ping_interval: Duration::from_secs(5) }
    }
}

/// One listening socket of a stand-in.
#[derive(Clone)]
pub struct Binding {
    /// Where the socket listens.
    pub address: Address,
    /// Whether its connections use TLS.
    pub transport: Transport,
    /// Whether it serves only metrics and health checks, as one of `--listen-metrics-urls`.
    pub is_for_metrics: bool,
}

/// Whether the connections of a socket use TLS.
#[derive(Clone)]
pub enum Transport {
    /// No connection does.
    Plain,
    /// Every connection does.
    Tls(Tls),
    /// The client chooses, because the address has a URL of each kind.
    Both(Tls),
}

/// The address of a listening socket.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Address {
    /// An IP address and port. Port 0 picks a free port.
    Tcp(SocketAddr),
    /// The path of a Unix socket.
    Unix(PathBuf),
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Address::Tcp(address) => address.fmt(f),
            Address::Unix(path) => path.display().fmt(f),
        }
    }
}

/// An error that prevents the cluster from starting.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// A client name is invalid or repeated.
    #[error("--client {0}: expected a unique word that starts with a letter and is not `all`")]
    Name(String),
    /// The scene cannot run on the cluster.
    #[error(transparent)]
    Scene(#[from] SceneError),
    /// The first port is too high.
    #[error("the cluster needs ports above 65535; choose a lower --port")]
    TooFewPorts,
    /// A port cannot be bound.
    #[error("cannot listen on {address}: {error}; choose other ports with --port")]
    Port {
        /// The address that was requested.
        address: SocketAddr,
        /// The error from the operating system.
        error: io::Error,
    },
    /// A socket of a stand-in cannot be bound.
    #[error("cannot listen on {address}: {error}")]
    Listen {
        /// The address that was requested.
        address: Address,
        /// The error from the operating system.
        error: io::Error,
    },
    /// A server does not start from an existing data directory.
    #[error(transparent)]
    Restore(#[from] RestoreError),
    /// The data directory cannot be written.
    #[error("{0}")]
    Keep(String),
    /// The recording cannot be written.
    #[error("{}: {error}", path.display())]
    Record {
        /// The path given to `--record`.
        path: PathBuf,
        /// The error from the operating system.
        error: io::Error,
    },
    /// The async runtime, a socket or a signal handler cannot be set up.
    #[error("{0}")]
    System(#[from] io::Error),
}
