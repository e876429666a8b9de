//! `quorarium serve`: a simulated cluster on ports of this machine, for any client.
//!
//! Lines on standard input are given to the cluster, as `quorarium do` does from elsewhere. The run ends with Ctrl+C,
//! the signals TERM and HUP, or the line `end`, but not with the end of standard input.

mod input;

use std::io::ErrorKind;
use std::net::{IpAddr, Ipv4Addr};
use std::path::PathBuf;
use std::process::ExitCode;
use std::thread;

use ::serve::{Cluster, End, Endpoint, Line, Options, SCENES, Scene};
use clap::builder::{PossibleValuesParser, TypedValueParser};
use sim::engine::Settings;
use sim::link::Link;
use sim::scenario::Scenario;

use crate::failure::Failure;
use crate::output::{Output, log, warn};
use crate::scenario_file::read_scenario;
use crate::{hand, link};

/// Arguments of `serve`.
#[derive(Debug, clap::Parser)]
pub(crate) struct Arguments {
    /// The cluster, and what happens to it; without a file, three etcd servers
    #[arg(value_name = "FILE.scn")]
    file: Option<PathBuf>,
    /// Runs one ZooKeeper server in place of three of etcd; with --nodes an ensemble
    #[arg(long)]
    zookeeper: bool,
    /// Allows ZooKeeper's TTL nodes, as `zookeeper.extendedTypesEnabled` does
    #[arg(long)]
    extended_types: bool,
    /// The number of servers [default: 3; ZooKeeper: 1]
    #[arg(long, value_name = "N", conflicts_with = "file")]
    nodes: Option<u32>,
    /// Plays a classic failure against the program that connects, and reports what that did
    #[arg(long, value_name = "NAME", conflicts_with = "file", value_parser = scene())]
    scene: Option<&'static Scene>,
    /// Opens further ports for one program, so that `isolate client NAME` cuts off that one; may be repeated
    #[arg(long = "client", value_name = "NAME")]
    clients: Vec<String>,
    /// The port of the first server, the others have the next ones; 0 takes free ones [default: 2379, 22379, 32379 …; ZooKeeper: 2181]
    #[arg(long, value_name = "P")]
    port: Option<u16>,
    /// Listens on this address; whoever reaches it can use and break the cluster
    #[arg(long, value_name = "IP", default_value_t = IpAddr::V4(Ipv4Addr::LOCALHOST))]
    address: IpAddr,
    /// Accepts HTTP requests for this host name too, as clients in containers send them; `*` accepts all; may be repeated
    #[arg(long = "allow-host", value_name = "NAME")]
    allowed_hosts: Vec<String>,
    /// Lets virtual time run so many times faster than the clock
    #[arg(long, value_name = "X", default_value_t = 1.0, value_parser = speed)]
    speed: f64,
    /// Writes the run to a scenario, the requests of all programs included; the file must be new or empty
    #[arg(long, value_name = "OUT.scn")]
    record: Option<PathBuf>,
}

fn scene() -> impl TypedValueParser<Value = &'static Scene> {
    let find = |name: String| SCENES.iter().find(|scene| scene.name == name).ok_or("no such scene");
    PossibleValuesParser::new(SCENES.iter().map(|scene| scene.name)).try_map(find)
}

fn speed(text: &str) -> Result<f64, String> {
    let speed = text.parse().ok().filter(|speed| (0.01..=100.0).contains(speed));
    speed.ok_or_else(|| "a number from 0.01 to 100".to_owned())
}

pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode, Failure> {
    run_with(arguments, |_| Ok(()))
}

/// Runs the cluster; `started` gets the way to it once its ports are open.
pub(crate) fn run_with(
    arguments: &Arguments,
    started: impl FnOnce(Line) -> Result<(), Failure>,
) -> Result<ExitCode, Failure> {
    let mut scenario = match &arguments.file {
        Some(file) => read_scenario(file)?,
        None => usual_cluster(arguments)?,
    };
    if arguments.zookeeper && !matches!(scenario.cluster.engine, Settings::Zookeeper(_)) {
        return Err(Failure::Usage("--zookeeper: this file or scene is for etcd".to_owned()));
    }
    if arguments.extended_types {
        let Settings::Zookeeper(settings) = &mut scenario.cluster.engine else {
            return Err(Failure::Usage(
                "--extended-types: this cluster runs etcd; add --zookeeper".to_owned(),
            ));
        };
        settings.extended_types = Some(true);
    }
    let Arguments { address, port, scene, speed, .. } = *arguments;
    let (clients, record) = (arguments.clients.clone(), arguments.record.clone());
    let allowed_hosts = arguments.allowed_hosts.clone();
    let options = Options { scenario, address, port, allowed_hosts, clients, scene, speed, record };
    let cluster = Cluster::start(&options).map_err(|error| Failure::Usage(error.to_string()))?;
    // A script may send a signal as soon as it reads `ready`.
    let signal = cluster.catch_signals().map_err(|error| Failure::Usage(error.to_string()))?;
    started(cluster.line())?;
    let mut output = Output::new();
    for Endpoint { client, node, address } in cluster.endpoints() {
        let client = client.as_ref().map_or_else(String::new, |name| format!(" {name}"));
        output.line(&format!("{node} {address}{client}"))?;
    }
    output.line("ready")?;
    output.finish()?;
    if let Some(scene) = scene {
        log(format_args!("scene: waits until a program {}", scene.cue));
    }
    let line = cluster.line();
    thread::spawn(move || take_lines(&line));
    let end = cluster.run_until(signal);
    // A panic was already reported.
    end.map_or(Ok(ExitCode::FAILURE), finish)
}

/// Servers on one machine: their messages take less time than those of a cluster in several places.
fn usual_cluster(arguments: &Arguments) -> Result<Scenario, Failure> {
    let engine = if arguments.zookeeper { "zookeeper" } else { "etcd" };
    let nodes = arguments.nodes.map_or_else(String::new, |nodes| format!(" nodes={nodes}"));
    let servers = match arguments.scene {
        Some(scene) => scene.cluster(arguments.nodes).map_err(Failure::Usage)?,
        None => format!("{engine}{nodes}"),
    };
    Scenario::parse(&format!("cluster {servers} latency=100us..300us")).map_err(|error| {
        Failure::Usage(format!("--nodes: {}; expected {}", error.problem, error.expected))
    })
}

fn take_lines(cluster: &Line) {
    for line in input::lines() {
        let line = match line {
            Ok(line) => line,
            Err(error) if error.kind() == ErrorKind::InvalidData => {
                warn("standard input: a line is not UTF-8");
                continue;
            }
            // Such as the unreadable input of `nohup`, or a terminal that was closed.
            Err(_) => return,
        };
        let Some(answer) = cluster.enter(&line) else { return };
        match answer.error {
            Some(error) => hand::warn_of_refusal(&error),
            None => hand::print_answer(&answer.output).unwrap_or_else(warn),
        }
    }
}

/// Prints the way back into the run.
fn finish(end: End) -> Result<ExitCode, Failure> {
    let End { scenario, recording, event, fingerprint, report } = end;
    let mut output = Output::new();
    if let Some(report) = report {
        output.lines(&report)?;
    }
    output.line(&format!("{event} events, fingerprint {fingerprint:016x}"))?;
    let link = scenario.map(|run| Link::new(run, event, Some(fingerprint), String::new()).encode());
    if let Some(Ok(link)) = &link {
        output.line(link)?;
    }
    output.finish()?;
    match (link, recording) {
        (Some(Ok(_)), _) => {}
        (Some(Err(error)), Some(path)) => {
            warn(format_args!("{}; the run is in {}", link::why_none(&error), path.display()));
        }
        (Some(Err(error)), None) => warn(format_args!(
            "{}; there is no complete recording either (see --record)",
            link::why_none(&error)
        )),
        (None, _) => warn("no link: the run does not fit into a scenario"),
    }
    Ok(ExitCode::SUCCESS)
}
