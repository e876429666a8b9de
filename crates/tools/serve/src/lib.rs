//! Serves a simulated cluster on local ports, for unmodified etcd and ZooKeeper clients.
//!
//! The modules form layers. Each imports only from the layers below it, and a test checks this.
//!
//! ```text
//! cluster            starts and ends everything
//! control            commands: the control port, and the web app of `lab --clients`
//! net                one listener per server, which follows the state of the simulated machine
//! etcd, zookeeper    the protocols: wire messages to requests, and replies to wire messages
//! client             one connection, as the protocols see it
//! driver             the simulation, the recording and the scenes; virtual time follows real time
//! ```
//!
//! The simulator itself has no sockets, threads or clocks. Every client request becomes an action in the scenario
//! language, so a recording replays the run event for event.

// Messages go through `terminal::log`, which escapes them and does not panic.
#![warn(clippy::print_stderr, clippy::print_stdout)]

mod advertised;
mod backlog;
mod client;
mod cluster;
mod control;
mod driver;
mod etcd;
mod http;
mod limit;
mod memory;
mod net;
mod notice;
mod options;
pub mod parsers;
pub mod private_file;
mod signals;
pub mod terminal;
pub mod time_of_day;
mod tls;
mod zookeeper;

pub use advertised::Advertised;
pub use cluster::Cluster;
pub use control::{CommandResult, Control, send_command, send_to_control_port};
pub use driver::{
    DataKeeper, FaultTime, HitOutcome, HitRequest, Hits, RestoreError, RunSummary, SCENES, Scene,
    SceneError, SceneReport, SceneResult, SceneSpec, Verdict,
};
pub use net::{ETCD_PORT, Endpoint, ZOOKEEPER_PORT};
pub use options::{Address, Binding, Error, Http2, Listen, Options, StandIn, Transport};
pub use signals::Signal;
pub use tls::{KeyFiles, Tls, TlsOptions};
