//! Starts and ends a served cluster.

use std::future::Future;
use std::io;
use std::net::IpAddr;
use std::sync::Arc;

use etcd::release::Rule;
use sim::engine::Settings;
use tokio::net::TcpListener;

use crate::control::{self, Control};
use crate::driver::{self, Clock, Driver, Durability, Recorder, RunSummary, Setup};
use crate::http::Guard;
use crate::net::{self, Endpoint, Listener, NetworkThread, Ports, Reserved};
use crate::options::{Address, Error, Listen, Options, StandIn};
use crate::signals::{self, Signal};
use crate::time_of_day::StartTime;

/// A server keeps five old WAL segments, and its disk is in memory. With etcd's 64 MB, they would take 320 MB.
const SEGMENT_BYTES: u64 = 8_000_000;

/// A running cluster with open ports.
pub struct Cluster {
    network: NetworkThread,
    control: Control,
    endpoints: Vec<Endpoint>,
    addresses: Vec<Address>,
    control_port: Option<u16>,
}

impl Cluster {
    /// Starts the servers without waiting in real time, then opens their ports.
    pub fn start(options: &Options) -> Result<Cluster, Error> {
        Ok(Cluster::start_with(options, || Ok(()))?.0)
    }

    /// Also returns a future for [`Cluster::run_until`] that waits for Ctrl+C, TERM or HUP. They are caught before the
    /// ports open, because a client may send a signal as soon as it has a response.
    pub fn start_catching_signals(
        options: &Options,
    ) -> Result<(Cluster, impl Future<Output = Signal> + use<>), Error> {
        Cluster::start_with(options, signals::catch)
    }

    fn start_with<T>(
        options: &Options,
        before_serving: fn() -> io::Result<T>,
    ) -> Result<(Cluster, T), Error> {
        check_names(&options.clients)?;
        if let Some(scene) = &options.scene {
            scene.check(&options.scenario.cluster)?;
        }
        let options = &mut as_real(options.clone());
        crate::zookeeper::set_defaults(&mut options.scenario);
        let network = NetworkThread::start()?;
        let handle = network.runtime.clone();
        let _guard = handle.enter();
        #[cfg(unix)]
        signals::survive_file_size_limit()?;
        match &options.listen {
            Listen::StandIn(stand_in) => {
                Cluster::start_stand_in(network, options, stand_in, before_serving)
            }
            Listen::Ports { address, port } => {
                Cluster::start_servers(network, options, *address, *port, before_serving)
            }
        }
    }

    /// Gives each server its own port.
    fn start_servers<T>(
        network: NetworkThread,
        options: &Options,
        address: IpAddr,
        port: Option<u16>,
        before_serving: fn() -> io::Result<T>,
    ) -> Result<(Cluster, T), Error> {
        let Reserved { control: listener, servers } = net::reserve_all(options, address, port)?;
        let world = driver::ready_world(&options.scenario);
        let setup = setup(options, world.now_ns())?;
        let (driver, states) = driver::start(world, setup);
        let endpoints: Vec<Endpoint> = servers.iter().map(|(one, _)| one.reached()).collect();
        let prepared = before_serving()?;
        let ports = net::open(servers, &endpoints, &states, &driver, options);
        network.runtime.block_on(ports.settle());
        let mut cluster = Cluster::new(network, driver, ports);
        cluster.endpoints = endpoints;
        cluster.open_control_port(listener, options)?;
        Ok((cluster, prepared))
    }

    /// Puts all servers behind the listeners of a stand-in.
    fn start_stand_in<T>(
        network: NetworkThread,
        options: &Options,
        stand_in: &StandIn,
        before_serving: fn() -> io::Result<T>,
    ) -> Result<(Cluster, T), Error> {
        let bound = stand_in.listeners.iter().map(|binding| Listener::bind(&binding.address));
        let (listeners, addresses) = bound.collect::<Result<_, _>>()?;
        let control = stand_in.control_port.map(net::listen_for_control).transpose()?;
        let world = match stand_in.disk.clone() {
            Some(disk) => {
                driver::restored_world(&options.scenario, disk, stand_in.forces_new_cluster)?
            }
            None => driver::ready_world(&options.scenario),
        };
        let mut setup = setup(options, world.now_ns())?;
        let (keeper, peer_urls) =
            (Arc::clone(&stand_in.keeper), stand_in.advertised.peer_urls.clone());
        setup.durability = Some(Durability::start(&world, keeper, peer_urls).map_err(Error::Keep)?);
        let (driver, states) = driver::start(world, setup);
        let prepared = before_serving()?;
        net::open_front(listeners, &states, &driver, options, stand_in);
        let mut cluster = Cluster::new(network, driver, Ports(Vec::new()));
        cluster.addresses = addresses;
        control.map(|listener| cluster.open_control_port(listener, options)).transpose()?;
        Ok((cluster, prepared))
    }

    fn new(network: NetworkThread, driver: Driver, ports: Ports) -> Cluster {
        let control = Control { driver, ports, runtime: network.runtime.clone() };
        Cluster {
            network,
            control,
            endpoints: Vec::new(),
            addresses: Vec::new(),
            control_port: None,
        }
    }

    fn open_control_port(&mut self, listener: TcpListener, options: &Options) -> Result<(), Error> {
        self.control_port = Some(listener.local_addr()?.port());
        let guard = Guard::new(&options.allowed_hosts);
        self.network.runtime.spawn(control::listen(listener, self.control(), guard));
        Ok(())
    }

    /// Returns the addresses on which a stand-in listens.
    pub fn addresses(&self) -> &[Address] {
        &self.addresses
    }

    /// Returns the control port, which a stand-in may lack.
    pub fn control_port(&self) -> Option<u16> {
        self.control_port
    }

    /// Returns the endpoints: the default ports, then the ports of each named client.
    pub fn endpoints(&self) -> &[Endpoint] {
        &self.endpoints
    }

    /// Returns a handle for running commands from another thread.
    pub fn control(&self) -> Control {
        self.control.clone()
    }

    /// Runs until `over` completes or the user enters `end`, then ends the run. Returns `None` if the simulation
    /// panicked. The panic has already been reported on standard error.
    pub fn run_until(self, over: impl Future) -> Option<RunSummary> {
        self.network.runtime.block_on(async {
            tokio::select! {
                _ = over => {}
                () = self.control.driver.end_requested() => {}
            }
        });
        self.control.driver.end().ok()
    }
}

/// Starts the clock at `now_ns`.
fn setup(options: &Options, now_ns: u64) -> Result<Setup, Error> {
    let stand_in =
        if let Listen::StandIn(stand_in) = &options.listen { Some(stand_in) } else { None };
    Ok(Setup {
        clock: Clock::new(now_ns, options.speed),
        client_names: options.clients.clone(),
        scene: options.scene.clone(),
        recorder: recorder(options, now_ns)?,
        report: stand_in.and_then(|stand_in| stand_in.report.clone()),
        durability: None,
    })
}

/// The start time goes into the heading, because a later comment would turn the recording into a story.
fn recorder(options: &Options, now_ns: u64) -> Result<Recorder, Error> {
    let mut scenario = options.scenario.clone();
    let start = options.record.as_ref().map(|_| StartTime::now(now_ns, options.speed));
    scenario.heading.extend(start.map(|start| start.to_string()));
    Recorder::new(options.record.as_deref(), &scenario)
        .map_err(|error| Error::Record { path: options.record.clone().unwrap_or_default(), error })
}

/// Enables real etcd behavior that scenarios disable by default, and limits the WAL. The recording includes these
/// settings.
fn as_real(mut options: Options) -> Options {
    options.scenario.cluster.choose_release();
    if let Settings::Etcd(settings) = &mut options.scenario.cluster.engine {
        settings.has_auth = true;
        settings.segment_bytes.get_or_insert(SEGMENT_BYTES);
        if settings.version.has(Rule::TRUSTS_TICKING_LEADER) {
            settings.confirms_leases.get_or_insert(false);
        }
    }
    options
}

fn check_names(names: &[String]) -> Result<(), Error> {
    for (index, name) in names.iter().enumerate() {
        let is_word = name.starts_with(char::is_alphabetic)
            && name.chars().all(|one| one.is_alphanumeric() || "-_.".contains(one));
        if !is_word || name == "all" || names[..index].contains(name) {
            return Err(Error::Name(name.clone()));
        }
    }
    Ok(())
}
