//! `quorarium serve`: runs a simulated cluster on local ports for external clients.
//!
//! Each line on standard input is a scenario command, as with `quorarium do`. Ctrl+C, TERM, HUP or the command `end`
//! stops the run. Closing standard input does not.
//!
//! The link of a run that real clients have used needs `--link`.

mod input;
mod scene;

use std::io::ErrorKind;
use std::net::{IpAddr, Ipv4Addr};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::thread;

use ::serve::{Cluster, Control, Endpoint, Listen, Options, RunSummary, SceneSpec};
use sim::engine::Settings;
use sim::link::Link;
use sim::scenario::Scenario;

use self::scene::{SceneParser, Verdicts};
use crate::failure::Failure;
use crate::link::Consent;
use crate::output::{Output, log, warn};
use crate::scenario_file::read_scenario;
use crate::{do_command, link};

/// Run a simulated cluster that real clients can connect to.
#[derive(Debug, clap::Parser)]
pub(crate) struct Arguments {
    /// Scenario with the cluster and scheduled faults [default: three etcd servers].
    #[arg(value_name = "FILE.scn")]
    file: Option<PathBuf>,
    /// Run ZooKeeper instead of etcd.
    #[arg(long)]
    zookeeper: bool,
    /// Allow TTL nodes, like ZooKeeper's `zookeeper.extendedTypesEnabled`.
    #[arg(long)]
    extended_types: bool,
    /// etcd release to simulate: 3.4.0 to 3.4.45, 3.5.0 to 3.5.37, 3.6.0 to 3.6.18 or 3.7.0 to 3.7.5; 3.6 means the newest
    /// patch [default: 3.4.34].
    #[arg(long, value_name = "VERSION", conflicts_with_all = ["file", "zookeeper"])]
    etcd_version: Option<etcd::release::Version>,
    /// Number of servers [default: 3 for etcd, 1 for ZooKeeper].
    #[arg(long, value_name = "N", conflicts_with = "file")]
    nodes: Option<u32>,
    /// Run a scene: a failure script that injects a fault and reports how your client reacted. Settings follow the name
    /// in the same argument, as in 'stall after=10s every=30s'.
    #[arg(long, value_name = "NAME", value_parser = SceneParser)]
    scene: Option<SceneSpec>,
    /// Exit with code 1 unless a scene ran and the client handled every scene.
    #[arg(long)]
    check_scenes: bool,
    /// At exit, write the report of the scenes as JSON to a new or empty file.
    #[arg(long, value_name = "OUT.json")]
    report: Option<PathBuf>,
    /// Open separate ports for one client, so that `isolate client NAME` affects only that client (repeatable).
    #[arg(long = "client", value_name = "NAME")]
    clients: Vec<String>,
    /// Port of the first server. The other servers use the following ports; 0 picks free ports [default: 2379, 22379,
    /// 32379 … for etcd, 2181 for ZooKeeper].
    #[arg(long, value_name = "P")]
    port: Option<u16>,
    /// Address to listen on. Anyone who can reach it can read, write and disrupt the cluster.
    #[arg(long, value_name = "IP", default_value_t = IpAddr::V4(Ipv4Addr::LOCALHOST))]
    address: IpAddr,
    /// Also accept HTTP requests for this host name, for example from containers; `*` accepts any name (repeatable).
    #[arg(long = "allow-host", value_name = "NAME")]
    allowed_hosts: Vec<String>,
    /// Run virtual time X times as fast as real time, from 0.01 to 100.
    #[arg(long, value_name = "X", default_value_t = 1.0, value_parser = speed)]
    speed: f64,
    /// Record the run, including all client requests, to a new or empty scenario file.
    #[arg(long, value_name = "OUT.scn")]
    record: Option<PathBuf>,
    #[command(flatten)]
    consent: Consent,
}

fn speed(text: &str) -> Result<f64, String> {
    let speed = text.parse().ok().filter(|speed| (0.01..=100.0).contains(speed));
    speed.ok_or_else(|| "expected a number from 0.01 to 100".to_owned())
}

pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode, Failure> {
    run_with(arguments, |_| Ok(()))
}

/// Runs the cluster. `started` receives a handle to the cluster once its ports are open.
pub(crate) fn run_with(
    arguments: &Arguments,
    started: impl FnOnce(Control) -> Result<(), Failure>,
) -> Result<ExitCode, Failure> {
    let mut scenario = match &arguments.file {
        Some(file) => read_scenario(file)?,
        None => usual_cluster(arguments)?,
    };
    if arguments.zookeeper && !matches!(scenario.cluster.engine, Settings::Zookeeper(_)) {
        return Err(Failure::Usage(
            "--zookeeper conflicts with the scenario or scene, which runs etcd".to_owned(),
        ));
    }
    if arguments.extended_types {
        let Settings::Zookeeper(settings) = &mut scenario.cluster.engine else {
            return Err(Failure::Usage(
                "--extended-types applies only to ZooKeeper; add --zookeeper".to_owned(),
            ));
        };
        settings.extended_types = Some(true);
    }
    let Arguments { address, port, speed, .. } = *arguments;
    let scene = arguments.scene.clone();
    let (clients, record) = (arguments.clients.clone(), arguments.record.clone());
    let allowed_hosts = arguments.allowed_hosts.clone();
    let options = Options {
        scenario,
        listen: Listen::Ports { address, port },
        allowed_hosts,
        clients,
        scene,
        speed,
        record,
    };
    let (cluster, signal) = Cluster::start_catching_signals(&options)
        .map_err(|error| Failure::Usage(error.to_string()))?;
    let verdicts = Verdicts::new(arguments.report.as_deref(), arguments.check_scenes)?;
    started(cluster.control())?;
    let mut output = Output::new();
    for Endpoint { client, node, address } in cluster.endpoints() {
        let client = client.as_ref().map_or_else(String::new, |name| format!(" {name}"));
        output.line(&format!("{node} {address}{client}"))?;
    }
    output.line("ready")?;
    output.finish()?;
    if let Some(scene) = &arguments.scene {
        log(format_args!("scene: {}", scene.waiting()));
    }
    let control = cluster.control();
    thread::spawn(move || execute_input(&control));
    // A panic was already reported.
    let Some(end) = cluster.run_until(signal) else { return Ok(ExitCode::FAILURE) };
    let code = verdicts.finish(end.report.as_ref());
    finish(end, arguments.consent)?;
    code
}

/// Builds the default scenario. Its low latency models servers that share one machine.
fn usual_cluster(arguments: &Arguments) -> Result<Scenario, Failure> {
    let engine = if arguments.zookeeper { "zookeeper" } else { "etcd" };
    let nodes = arguments.nodes.map_or_else(String::new, |nodes| format!(" nodes={nodes}"));
    let servers = match &arguments.scene {
        Some(scene) => scene
            .cluster(engine, arguments.nodes)
            .map_err(|error| Failure::Usage(error.to_string()))?,
        None => format!("{engine}{nodes}"),
    };
    if arguments.etcd_version.is_some() && !servers.starts_with("etcd") {
        return Err(Failure::Usage(
            "--etcd-version conflicts with the scene, which runs ZooKeeper".to_owned(),
        ));
    }
    let version = arguments.etcd_version.map_or_else(String::new, |one| format!(" version={one}"));
    Scenario::parse(&format!("cluster {servers}{version} latency=100us..300us")).map_err(|error| {
        Failure::Usage(format!("--nodes: {}; expected {}", error.problem, error.expected))
    })
}

fn execute_input(cluster: &Control) {
    for line in input::lines() {
        let line = match line {
            Ok(line) => line,
            Err(error) if error.kind() == ErrorKind::InvalidData => {
                warn("standard input: skipped a line that is not UTF-8");
                continue;
            }
            // For example, standard input is unreadable under `nohup` or after the terminal has closed.
            Err(_) => return,
        };
        let Some(answer) = cluster.execute(&line) else { return };
        match answer.error {
            Some(error) => do_command::warn_of_refusal(&error),
            None => do_command::print_answer(&answer.output).unwrap_or_else(warn),
        }
    }
}

/// Prints the scene's report, the fingerprint and the link that replays the run.
fn finish(end: RunSummary, consent: Consent) -> Result<(), Failure> {
    let RunSummary { scenario, recording, event, fingerprint, report, .. } = end;
    let mut output = Output::new();
    if let Some(report) = report {
        output.lines(&report.to_string())?;
    }
    output.line(&format!("{event} events, fingerprint {fingerprint:016x}"))?;
    output.finish()?;

    let recording = recording.as_deref();
    let Some(scenario) = scenario else {
        warn_of_missing_link(
            "cannot create a link: the run exceeds the scenario limits",
            recording,
        );
        return Ok(());
    };
    let link = Link::new(scenario, event, Some(fingerprint), String::new());
    match link.encode() {
        Ok(text) if consent.allows_served(&link.scenario) => {
            let mut output = Output::new();
            output.line(&text)?;
            output.finish()?;
        }
        Ok(_) => warn_of_withheld_link(recording),
        Err(error) => warn_of_missing_link(&link::why_none(&error), recording),
    }
    Ok(())
}

fn warn_of_withheld_link(recording: Option<&Path>) {
    // The option helps only the next run, but a recording gives the link of this run.
    let from_recording = recording
        .map_or_else(String::new, |path| format!(", or run `quorarium link {}`", path.display()));
    warn(format_args!("{}{from_recording}", link::WITHHELD));
}

fn warn_of_missing_link(why: &str, recording: Option<&Path>) {
    match recording {
        Some(path) => warn(format_args!(
            "{why}; the run is recorded in {}, which `quorarium lab` opens",
            path.display()
        )),
        None => warn(format_args!("{why}; there is no complete recording either (see --record)")),
    }
}
