//! Simulated servers on ports of this machine, for any client of theirs.
//!
//! ```text
//! program ─ TCP ─→  ports   one for each server, which behaves as its machine does
//!                    ↓  ↑
//!         etcd, zookeeper   messages become requests, replies become messages
//!                    ↓  ↑
//!                   stage   the thread that owns the world; its clock runs with the real one
//!                    ↓
//!                  record   every action with its time: the run as a scenario
//! ```
//!
//! The simulator stays as it is: no engine knows of sockets, threads or clocks. Whatever a program sends is an action of
//! the scenario language, so the recording is the run, and replays event for event.

// Messages go through `terminal::log`, which escapes them and does not panic.
#![warn(clippy::print_stderr, clippy::print_stdout)]

mod addresses;
mod authority;
mod clock;
mod connection;
mod etcd;
mod exits;
mod gateway;
mod grpc;
mod guard;
mod hand;
mod host;
mod hpack;
mod http;
mod limit;
mod live;
mod notice;
pub mod parsers;
mod peers;
mod pings;
mod ports;
mod presence;
mod record;
mod room;
mod scene;
mod signals;
mod stage;
pub mod terminal;
mod zookeeper;

use std::convert::Infallible;
use std::future::Future;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::sync::Arc;

use ::etcd::server::Version;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use sim::World;
use sim::console::Answer;
use sim::engine::Settings;
use sim::machine::Machine;
use sim::scenario::{MILLISECOND_NS, SECOND_NS, Scenario};
use tokio::net::{TcpListener, TcpSocket};
use tokio::sync::watch;

pub use addresses::{ETCD_PORT, Endpoint, ZOOKEEPER_PORT};
pub use hand::{Done, tell};
pub use host::End;
pub use scene::{SCENES, Scene};

use addresses::Reserved;
use guard::Guard;
use host::Host;
use limit::Limit;
use peers::Shared;
use ports::{Common, Doors, Port, Protocol, Shown};
use presence::{Door, Presence};
use record::Recorder;

/// Servers have so much virtual time until they serve their first client.
const START_NS: u64 = 60 * SECOND_NS;

/// What is served, and where.
#[derive(Clone, Debug)]
pub struct Options {
    /// The cluster, and what happens to it.
    pub scenario: Scenario,
    /// Where the servers listen.
    pub address: IpAddr,
    /// The port of the first server; the others have the next ones. 0 lets the system choose. `None` are the ports of
    /// etcd's own examples: 2379, 22379, 32379 …, or ZooKeeper's 2181.
    pub port: Option<u16>,
    /// Host names that HTTP requests may use besides `localhost` and IP addresses; `*` allows all.
    pub allowed_hosts: Vec<String>,
    /// Names of clients that get ports of their own, so that lines can name them.
    pub clients: Vec<String>,
    /// What is played against the programs. The scenario must have the cluster that the scene names.
    pub scene: Option<&'static Scene>,
    /// How fast virtual time runs.
    pub speed: f64,
    /// Where the run is recorded.
    pub record: Option<PathBuf>,
}

/// Why nothing is served.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// Lines could not name this client.
    #[error(
        "--client {0}: expected a word that begins with a letter, is not `all` and is given once"
    )]
    Name(String),
    /// The first port is too high.
    #[error("the cluster needs ports above 65535 (--port N takes others)")]
    TooFewPorts,
    /// A port cannot be had.
    #[error("{address}: {error} (--port N takes others)")]
    Port {
        /// Which.
        address: SocketAddr,
        /// Why.
        error: io::Error,
    },
    /// The recording cannot be written.
    #[error("{}: {error}", path.display())]
    Record {
        /// The file.
        path: PathBuf,
        /// Why.
        error: io::Error,
    },
    /// The system refuses what every program has.
    #[error("{0}")]
    System(#[from] io::Error),
}

/// A cluster whose servers listen.
pub struct Cluster {
    runtime: tokio::runtime::Runtime,
    host: Host,
    doors: Doors,
    endpoints: Vec<Endpoint>,
}

/// The way to a running cluster from another thread.
#[derive(Clone)]
pub struct Line {
    host: Host,
    doors: Doors,
    runtime: tokio::runtime::Handle,
}

impl Line {
    /// Enters a line of the scenario language, and waits until it is done; `None` when the run is over.
    pub fn enter(&self, line: &str) -> Option<Answer> {
        self.runtime.block_on(self.doors.enter(&self.host, line.to_owned())).ok()
    }
}

impl Cluster {
    /// Lets the servers start, in no real time, and opens their ports.
    pub fn start(options: &Options) -> Result<Cluster, Error> {
        check_names(&options.clients)?;
        let options = &mut as_real(options.clone());
        zookeeper::set_defaults(&mut options.scenario);
        let mut runtime = tokio::runtime::Builder::new_multi_thread();
        let runtime = runtime.worker_threads(1).enable_io().enable_time().build()?;
        let guard = runtime.enter();
        let Reserved { hand, servers } = addresses::reserve_all(options)?;
        let recorder = recorder(options)?;
        let (host, presences) = stage::start(begun(&options.scenario), options, recorder);
        let endpoints: Vec<Endpoint> = servers.iter().map(|(one, _)| one.reached()).collect();
        let doors = open(servers, &endpoints, &presences, &host, options);
        tokio::spawn(take_lines(hand, host.clone(), doors.clone(), Guard::of(options)));
        runtime.block_on(doors.settle());
        drop(guard);
        Ok(Cluster { runtime, host, doors, endpoints })
    }

    /// Where the servers listen: their usual ports, then those of each named client.
    pub fn endpoints(&self) -> &[Endpoint] {
        &self.endpoints
    }

    /// For lines from elsewhere.
    pub fn line(&self) -> Line {
        let runtime = self.runtime.handle().clone();
        Line { host: self.host.clone(), doors: self.doors.clone(), runtime }
    }

    /// Catches Ctrl+C, TERM and HUP from now on. Returns a future for [`Cluster::run_until`] that waits for one of them.
    pub fn catch_signals(&self) -> Result<impl Future<Output = ()> + use<>, Error> {
        let _guard = self.runtime.enter();
        Ok(signals::catch()?)
    }

    /// Runs until this future is done, or somebody enters the line `end`; then ends the run. `None` means that the
    /// simulation panicked, which was reported on standard error.
    pub fn run_until(self, over: impl Future) -> Option<End> {
        self.runtime.block_on(async {
            tokio::select! {
                _ = over => {}
                () = self.host.over() => {}
            }
            self.host.end().await.ok()
        })
    }
}

fn recorder(options: &Options) -> Result<Recorder, Error> {
    Recorder::new(options.record.as_deref(), &options.scenario)
        .map_err(|error| Error::Record { path: options.record.clone().unwrap_or_default(), error })
}

/// Sets what a scenario leaves out by default and a real etcd has. The recording names these settings.
fn as_real(mut options: Options) -> Options {
    if let Settings::Etcd(settings) = &mut options.scenario.cluster.engine {
        settings.has_auth = true;
        if settings.version >= Version::of_patch(34) {
            settings.confirms_leases.get_or_insert(false);
        }
    }
    options
}

fn check_names(names: &[String]) -> Result<(), Error> {
    for (place, name) in names.iter().enumerate() {
        let is_word = name.starts_with(char::is_alphabetic)
            && name.chars().all(|one| one.is_alphanumeric() || "-_.".contains(one));
        if !is_word || name == "all" || names[..place].contains(name) {
            return Err(Error::Name(name.clone()));
        }
    }
    Ok(())
}

/// Lets each port follow its server.
fn open(
    sockets: Vec<(Endpoint, TcpSocket)>,
    endpoints: &[Endpoint],
    presences: &[watch::Receiver<Presence>],
    host: &Host,
    options: &Options,
) -> Doors {
    let cluster = Arc::new(options.scenario.cluster.clone());
    let (limit, guard) = (Limit::new(endpoints.len()), Guard::of(options));
    let protocol = match cluster.engine {
        Settings::Etcd(_) => Protocol::Etcd,
        Settings::Zookeeper(_) => Protocol::Zookeeper(Shared::default()),
    };
    let open = |(Endpoint { client, node, address }, socket)| {
        let own = endpoints.iter().filter(|one| one.client == client);
        let common = Common {
            host: host.clone(),
            protocol: protocol.clone(),
            limit: limit.clone(),
            guard: guard.clone(),
            addresses: own.map(|one| (one.node, one.address)).collect(),
            name: client,
            context: cluster.context(),
            cluster: Arc::clone(&cluster),
        };
        let server = presences[node.index()].clone();
        let (shown, is_shown) = watch::channel(Shown { presence: Presence::UNSEEN, failure: None });
        tokio::spawn(Port { node, address, server: server.clone(), shown, common }.run(socket));
        (server, is_shown)
    };
    Doors(sockets.into_iter().map(open).collect())
}

/// The world, come so far that its servers serve.
fn begun(scenario: &Scenario) -> World {
    let mut world = World::of_scenario(scenario);
    let is_open = |world: &World| {
        let mut founders = world.machines().iter().filter(|machine| machine.boots() > 0);
        let is_ready = |machine: &Machine| match Presence::of(machine).door {
            Door::Open => machine.server().is_some_and(presence::is_serving),
            Door::Closed => true,
            Door::Silent => !machine.has_power() || machine.is_paused(),
        };
        world.now_ns() > 0 && founders.all(is_ready)
    };
    world.run_while(START_NS, |world| !is_open(world));
    // The first leader also looks for leases and versions before anybody asks.
    world.run_until(world.now_ns() + 100 * MILLISECOND_NS);
    world
}

/// Serves the hand, a connection after the other in tasks of their own.
async fn take_lines(listener: TcpListener, host: Host, doors: Doors, guard: Guard) {
    loop {
        let Ok((stream, _)) = listener.accept().await else {
            // Clients may have taken all file descriptors for a while.
            tokio::time::sleep(ports::RETRY).await;
            continue;
        };
        let shared = (host.clone(), doors.clone(), guard.clone());
        let service = service_fn(move |request| {
            let (host, doors, guard) = shared.clone();
            async move { Ok::<_, Infallible>(hand::serve(&host, &doors, &guard, request).await) }
        });
        let connection = hyper::server::conn::http1::Builder::new()
            .serve_connection(TokioIo::new(stream), service);
        // One that breaks concerns its client alone.
        tokio::spawn(async move { drop(connection.await) });
    }
}
