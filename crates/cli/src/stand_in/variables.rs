//! The stand-in's own options. They are variables, because a test harness owns the command line.

use std::env;
use std::fmt::Display;
use std::io::Write as _;
use std::path::PathBuf;
use std::str::FromStr;
use std::time::{SystemTime, UNIX_EPOCH};

use ::serve::SceneSpec;
use etcd::release::Version;

pub(super) const HELP: &str = "
Quorarium's variables:
  QUORARIUM_NODES         Number of servers behind the client URLs (default: 1, or 3 with a scene).
  QUORARIUM_SCENE         A scene, such as 'leader-change every=5s'.
  QUORARIUM_SCENARIO      A scenario file with the cluster and scheduled faults.
  QUORARIUM_RECORD        A new file to record the run in, or a directory that gets one file per process.
  QUORARIUM_CONTROL       A port on 127.0.0.1 for `quorarium do`; 0 picks a free port (default: none).
  QUORARIUM_ETCD_VERSION  The release to simulate (default: that of the data directory, or the newest 3.6).
";

/// The values of the variables. An empty variable counts as unset.
#[derive(Default)]
pub(super) struct Variables {
    pub(super) nodes: Option<u32>,
    pub(super) scene: Option<SceneSpec>,
    pub(super) scenario: Option<PathBuf>,
    pub(super) control_port: Option<u16>,
    pub(super) version: Option<Version>,
}

impl Variables {
    pub(super) fn read() -> Result<Variables, String> {
        Ok(Variables {
            nodes: parsed("QUORARIUM_NODES")?,
            scene: parsed("QUORARIUM_SCENE")?,
            scenario: path("QUORARIUM_SCENARIO"),
            control_port: control_port()?,
            version: version()?,
        })
    }
}

/// Returns the file to record in. In a directory, the name is unique to this process.
pub(super) fn recording() -> Result<Option<PathBuf>, String> {
    let Some(path) = path("QUORARIUM_RECORD") else { return Ok(None) };
    if !path.is_dir() && !path.to_string_lossy().ends_with(std::path::is_separator) {
        return Ok(Some(path));
    }
    ::serve::private_file::create_dir_all(&path)
        .map_err(|error| format!("QUORARIUM_RECORD={}: {error}", path.display()))?;
    let now_ms = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_millis();
    Ok(Some(path.join(format!("etcd-{now_ms}-{}.scn", std::process::id()))))
}

/// Writes the error that ends the process next to the recordings, because some harnesses discard the log.
pub(super) fn record_error(message: &str) {
    let Ok(Some(path)) = recording() else { return };
    let file =
        ::serve::private_file::options().create_new(true).open(path.with_added_extension("error"));
    // The message is on standard error too, and a second error would only hide it.
    let _ = file.and_then(|mut file| writeln!(file, "{message}"));
}

/// Returns the names of the `QUORARIUM_…` variables that are set and are not in [`HELP`].
pub(super) fn unknown() -> impl Iterator<Item = String> {
    let is_known =
        |name: &str| HELP.lines().any(|line| line.split_whitespace().next() == Some(name));
    let names = env::vars_os().map(|(name, _)| name.to_string_lossy().into_owned());
    names.filter(move |name| name.starts_with("QUORARIUM_") && !is_known(name))
}

/// Returns the port in `QUORARIUM_CONTROL`.
pub(crate) fn control_port() -> Result<Option<u16>, String> {
    parsed("QUORARIUM_CONTROL")
}

pub(super) fn version() -> Result<Option<Version>, String> {
    parsed("QUORARIUM_ETCD_VERSION")
}

fn path(name: &str) -> Option<PathBuf> {
    env::var_os(name).filter(|value| !value.is_empty()).map(PathBuf::from)
}

fn parsed<T: FromStr<Err: Display>>(name: &str) -> Result<Option<T>, String> {
    let Some(value) = env::var_os(name).filter(|value| !value.is_empty()) else { return Ok(None) };
    let value = value.to_string_lossy();
    value.trim().parse().map(Some).map_err(|error| format!("{name}={value}: {error}"))
}
