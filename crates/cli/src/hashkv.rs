//! `quorarium hashkv PATH`: the hash by which members compare their histories.

use std::path::PathBuf;
use std::process::ExitCode;

use crate::failure::Failure;
use crate::output::Output;
use crate::source;

/// What ZooKeeper has in its place.
const INSTEAD: &str = "`inspect` prints the digest of its tree";

/// Arguments of `hashkv`.
#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    /// A data directory, an archive of one (.tar.gz, .tar, .zip), a snapshot file, or - for an
    /// archive on standard input.
    path: PathBuf,
    /// Hash the history up to this revision.
    #[arg(long, value_name = "N", default_value_t = 0, allow_negative_numbers = true)]
    rev: i64,
    /// Print one JSON document.
    #[arg(long)]
    json: bool,
}

/// Up to where history is gone; -1 if it never was compacted.
pub(crate) fn compacted(revision: i64) -> String {
    if revision < 0 { "never compacted".into() } else { format!("compacted at {revision}") }
}

pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode, Failure> {
    let source_name = || arguments.path.display().to_string();
    let directory = source::open_etcd(&arguments.path, INSTEAD)?;
    source::warn_of_log(&directory);
    let state = directory.state().map_err(|error| Failure::keys(source_name(), &error))?;
    source::warn_of_uncommitted(state.uncommitted());
    source::warn(state.permission_warning());
    let hash = state.hash_kv_as_written(&directory, arguments.rev);
    let hash = hash.map_err(|error| Failure::state(source_name(), &error))?;
    if let Some(problem) = state.problem() {
        return Err(Failure::state(source_name(), &problem));
    }
    source::check_log(&arguments.path, &directory)?;
    let mut output = Output::new();
    if arguments.json {
        output.json(&hash)?;
    } else {
        let (compact, revision) = (hash.compact_revision, hash.revision);
        output.line(&format!("{}  revision {revision}, {}", hash.hash, compacted(compact)))?;
        let (backend, applied) = (state.backend_index(), state.applied_index());
        if applied > backend {
            output.line(&format!(
                "the database ends at index {backend}; the entries of the log up to {applied} are included, \
                 as in a running server"
            ))?;
        }
    }
    output.finish()?;
    Ok(ExitCode::SUCCESS)
}
