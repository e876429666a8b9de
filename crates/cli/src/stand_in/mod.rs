//! `quorarium etcd`, or a link named `etcd`: a stand-in for the etcd program in test suites.
//!
//! A test harness owns the command line, so the flags, the log, the signals and the exit codes are etcd's. The
//! stand-in's own options are `QUORARIUM_…` variables.
//!
//! | module | contents |
//! |---|---|
//! | `flags` | parses the command line and the `ETCD_…` variables |
//! | `variables` | the `QUORARIUM_…` variables |
//! | `urls`, `tls`, `cluster` | turn the flags into listeners and into a simulated cluster |
//! | `release` | chooses the release to simulate |
//! | `data_dir` | reads the data directory at startup and keeps it up to date |
//! | `log` | etcd's JSON log lines |

mod cluster;
mod data_dir;
mod flags;
mod log;
mod release;
mod tls;
mod urls;
mod variables;

use std::cell::Cell;
use std::ffi::OsString;
use std::path::Path;
use std::process::ExitCode;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use ::serve::{Cluster, Http2, Listen, Options, RunSummary, Signal, StandIn, Transport};
use disk::Disk;
use etcd::release::Version;
use sim::scenario::Scenario;

use crate::output::{self, print_raw};
use data_dir::{Fsync, HostDirectory, Keeper, Limits};
use flags::{FlagError, Flags};
use log::{Level, Log};
use variables::Variables;
pub(crate) use variables::control_port;

#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    /// etcd's flags, with one dash or two.
    #[arg(value_name = "FLAG", trailing_var_arg = true, allow_hyphen_values = true)]
    pub(crate) flags: Vec<OsString>,
}

/// Returns the arguments if this program was started under the name `etcd`.
pub(crate) fn flags_if_named_etcd() -> Option<Vec<OsString>> {
    let mut arguments = std::env::args_os();
    let program = arguments.next()?;
    (Path::new(&program).file_stem()? == "etcd").then(|| arguments.collect())
}

/// Like etcd, exits with 2 for a malformed command line and with 1 for any other error.
pub(crate) fn run(arguments: &[OsString]) -> ExitCode {
    let result = match flags::parse(arguments, std::env::vars_os()) {
        Ok(flags) if flags.is_true("version") => {
            variables::version().and_then(print_version).map_err(FlagError::Invalid)
        }
        Ok(flags) => serve(flags),
        Err(FlagError::Help) => {
            print(&(flags::help() + variables::HELP)).map_err(FlagError::Invalid)
        }
        Err(error) => Err(error),
    };
    match result {
        Ok(()) | Err(FlagError::Help) => ExitCode::SUCCESS,
        Err(FlagError::Usage(message)) => {
            variables::record_error(&message);
            output::log(message);
            output::log("Run `etcd --help` for the list of flags.");
            ExitCode::from(2)
        }
        Err(error @ (FlagError::Invalid(_) | FlagError::Conflict(_))) => {
            report_fatal(&error.to_string());
            ExitCode::FAILURE
        }
    }
}

/// A harness may hide the configured log, so the error goes to standard error.
fn report_fatal(message: &str) {
    variables::record_error(message);
    Log::default().write(Level::Fatal, message, &[]);
}

fn print(text: &str) -> Result<(), String> {
    print_raw(text.as_bytes()).map_err(|error| error.to_string())
}

/// Harnesses take the first version number that they find, so Quorarium's comes later.
fn print_version(version: Option<Version>) -> Result<(), String> {
    let (os, arch) = (go_name(std::env::consts::OS), go_name(std::env::consts::ARCH));
    print(&format!(
        "etcd Version: {}\nGit SHA: none (simulated by Quorarium {})\nGo Version: none\nGo OS/Arch: {os}/{arch}\n",
        version.unwrap_or(Version::CURRENT),
        env!("CARGO_PKG_VERSION"),
    ))
}

/// Returns Go's name for an operating system or architecture.
fn go_name(rust_name: &str) -> &str {
    match rust_name {
        "macos" => "darwin",
        "x86_64" => "amd64",
        "x86" => "386",
        "aarch64" => "arm64",
        "loongarch64" => "loong64",
        "powerpc64" if cfg!(target_endian = "little") => "ppc64le",
        "powerpc64" => "ppc64",
        same => same,
    }
}

fn serve(flags: Flags) -> Result<(), FlagError> {
    let log = Arc::new(Log::open(&flags)?);
    let warnings = Arc::clone(&log);
    ::serve::terminal::redirect_warnings(move |text| warnings.write(Level::Warn, text, &[]));
    flags::check(&flags)?;
    let variables = Variables::read()?;
    let mut scenario = cluster::base(&variables)?;
    let mut directory = HostDirectory::open(flags.data_dir().as_ref())?;
    let stored = directory.read(scenario.cluster.nodes)?;
    let is_new = stored.is_none();
    let versions = stored.as_ref().map(|stored| &stored.versions[..]);
    let release = release::choose(cluster::named_release(&scenario, &variables), versions)?;
    // The directory can decide the release, and the release decides which flags exist.
    let flags = &flags.for_release(release.version)?;
    for warning in flags::check(flags)? {
        log.write(Level::Warn, &warning, &[]);
    }
    for name in variables::unknown() {
        log.write(Level::Warn, &format!("unrecognized environment variable {name}"), &[]);
    }
    cluster::set_release(&mut scenario, release.version)?;
    cluster::apply_flags(&mut scenario, flags)?;
    let fsync = if flags.is_true("unsafe-no-fsync") { Fsync::Off } else { Fsync::On };
    let keeper =
        directory.keeper(scenario.cluster.nodes, Limits::of(flags), fsync, Arc::clone(&log));
    let (keeper, disk) = (Arc::new(Mutex::new(keeper)), stored.map(|stored| stored.disk));
    let mut options = options(flags, &variables, scenario, disk, Arc::clone(&keeper))?;
    if is_new {
        urls::check_new_cluster(flags)?;
    } else if options.record.take().is_some() {
        log.write(
            Level::Warn,
            "not recording: a run that starts from existing data cannot be replayed",
            &[],
        );
    }
    let (cluster, signals) =
        Cluster::start_catching_signals(&options).map_err(|error| error.to_string())?;
    if let Some(warning) = &release.warning {
        log.write(Level::Warn, warning, &[]);
    }
    announce(&log, &cluster, &options);
    let (disk, signal) = run_until(signals, cluster, &log)?;
    keeper.lock().unwrap_or_else(PoisonError::into_inner).close(&disk)?;
    log.write(Level::Info, "closed etcd server", &[]);
    Ok(signal.map_or(Ok(()), die_by)?)
}

/// Serves until a signal or the command `end`. Returns the disk with the final data, and the signal.
fn run_until(
    signals: impl Future<Output = Signal>,
    cluster: Cluster,
    log: &Log,
) -> Result<(Disk, Option<Signal>), String> {
    let signal = Cell::new(None);
    let summary = cluster.run_until(async { signal.set(Some(signals.await)) });
    let summary =
        summary.ok_or("the simulation panicked; the data directory is as after SIGKILL")?;
    log_summary(log, &summary);
    let disk = summary
        .disk
        .ok_or("the servers cannot elect a leader; the data directory is as after SIGKILL")?;
    Ok((disk, signal.get()))
}

fn options(
    flags: &Flags,
    variables: &Variables,
    scenario: Scenario,
    disk: Option<Disk>,
    keeper: Arc<Mutex<Keeper>>,
) -> Result<Options, String> {
    let record = variables::recording()?;
    let stand_in = StandIn {
        listeners: urls::listeners(flags, tls::configure(flags)?.as_ref())?,
        control_port: variables.control_port,
        advertised: urls::advertised(flags),
        disk,
        forces_new_cluster: flags.is_true("force-new-cluster"),
        report: record.as_ref().map(|path| path.with_added_extension("json")),
        http2: http2(flags)?,
        keeper,
    };
    Ok(Options {
        scenario,
        listen: Listen::StandIn(Box::new(stand_in)),
        allowed_hosts: urls::allowed_hosts(flags),
        clients: Vec::new(),
        scene: variables.scene.clone(),
        speed: 1.0,
        record,
    })
}

/// With 0, gRPC sets no limit on streams, and allows a ping every five minutes.
fn http2(flags: &Flags) -> Result<Http2, String> {
    let streams = flags.nonzero("max-concurrent-streams").map(u32::try_from).transpose();
    let streams =
        streams.map_err(|_| format!("--max-concurrent-streams: expected 0 to {}", u32::MAX))?;
    let interval_ns = flags.nonzero("grpc-keepalive-min-time").and_then(|ns| ns.try_into().ok());
    Ok(Http2 {
        streams_max: streams.unwrap_or(u32::MAX).min(Http2::default().streams_max),
        ping_interval: interval_ns.map_or(Duration::from_mins(5), Duration::from_nanos),
    })
}

/// Harnesses wait for the last line.
fn announce(log: &Log, cluster: &Cluster, options: &Options) {
    let spec = options.scenario.cluster.to_string();
    log.write(Level::Info, "this etcd is simulated by Quorarium", &[("scenario", spec)]);
    if let Some(port) = cluster.control_port() {
        log.write(
            Level::Info,
            "serving the control port",
            &[("address", format!("127.0.0.1:{port}"))],
        );
    }
    if let Listen::StandIn(stand_in) = &options.listen {
        for (address, binding) in cluster.addresses().iter().zip(&stand_in.listeners) {
            let fields = [("address", address.to_string())];
            if binding.is_for_metrics {
                log.write(Level::Info, "serving metrics", &fields);
                continue;
            }
            if !matches!(binding.transport, Transport::Tls(_)) {
                log.write(Level::Info, "serving client traffic insecurely", &fields);
            }
            if !matches!(binding.transport, Transport::Plain) {
                log.write(Level::Info, "serving client traffic securely", &fields);
            }
        }
    }
    log.write(Level::Info, "ready to serve client requests", &[]);
}

fn log_summary(log: &Log, summary: &RunSummary) {
    if let Some(report) = &summary.report {
        log.write(
            Level::Warn,
            "scene report",
            &[("verdict", report.verdict.to_string()), ("report", report.to_string())],
        );
    }
    if let Some(path) = &summary.recording {
        let fields = [
            ("path", path.display().to_string()),
            ("fingerprint", format!("{:016x}", summary.fingerprint)),
        ];
        log.write(Level::Info, "recorded the run", &fields);
    }
}

/// Like etcd, ends the process by the signal that stopped it. A container's first process exits with 0 instead, because
/// the kernel ignores the signal there.
#[cfg(unix)]
fn die_by(signal: Signal) -> Result<(), String> {
    use signal_hook::consts::{SIGHUP, SIGINT, SIGTERM};

    let number = match signal {
        Signal::Interrupt => SIGINT,
        Signal::Terminate => SIGTERM,
        Signal::Hangup => SIGHUP,
    };
    if std::process::id() == 1 {
        return Ok(());
    }
    signal_hook::low_level::emulate_default_handler(number).map_err(|error| error.to_string())
}

#[cfg(not(unix))]
fn die_by(_: Signal) -> Result<(), String> {
    Ok(())
}
