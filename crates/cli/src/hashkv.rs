//! `quorarium hashkv PATH`: computes the hash that etcd members use to compare their key histories.

use std::path::PathBuf;
use std::process::ExitCode;

use crate::failure::Failure;
use crate::output::Output;
use crate::source;

/// The hint for a ZooKeeper directory.
const INSTEAD: &str = "use `inspect` to print the tree digest";

#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    /// etcd data directory, archive or snapshot file (- for standard input).
    path: PathBuf,
    /// Hash the history up to this revision; 0 means the latest.
    #[arg(long, value_name = "N", default_value_t = 0, allow_negative_numbers = true)]
    rev: i64,
    /// Print JSON.
    #[arg(long)]
    json: bool,
}

/// Describes the compact revision, which is -1 if the store was never compacted.
pub(crate) fn compacted(revision: i64) -> String {
    if revision < 0 { "never compacted".into() } else { format!("compacted at {revision}") }
}

pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode, Failure> {
    let source_name = || arguments.path.display().to_string();
    let directory = source::open_etcd(&arguments.path, INSTEAD)?;
    source::warn_of_log(&directory);
    let state = directory.state().map_err(|error| Failure::keys(source_name(), &error))?;
    source::warn_of_uncommitted(state.uncommitted());
    source::warn(state.permission_warnings());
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
                "the database ends at index {backend}; the hash includes the log entries up to {applied}, \
                 as in a running server"
            ))?;
        }
    }
    output.finish()?;
    Ok(ExitCode::SUCCESS)
}
