//! `quorarium verify PATH`: reports whether a real server would start from a directory, and what is damaged or lost.

use std::fmt::Display;
use std::path::PathBuf;
use std::process::ExitCode;
use std::str::FromStr;

use etcd::datadir::{DataDir, Kind};
use files::report::Verification;

use crate::failure::Failure;
use crate::output::Output;
use crate::source::{self, Source};

#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    /// Data directory, archive or snapshot file (- for standard input).
    path: PathBuf,
    /// Server release to check against [default: detected from the files].
    #[arg(long = "as", value_name = "VERSION")]
    release: Option<String>,
    /// Print JSON.
    #[arg(long)]
    json: bool,
}

/// Exits with 1 when the server refuses to start, or when anything is damaged or would be lost.
pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode, Failure> {
    let (server, found) = match source::open(&arguments.path)? {
        Source::Etcd(directory) => ("etcd", of_etcd(&directory, arguments)?),
        Source::Zookeeper(directory) => {
            ("ZooKeeper", directory.verify(release(arguments.release.as_deref())?))
        }
    };
    let mut output = Output::new();
    if arguments.json {
        output.json(&found)?;
    } else {
        output.findings(found.findings(server, usize::MAX))?;
    }
    output.finish()?;
    Ok(if found.is_clean() { ExitCode::SUCCESS } else { ExitCode::from(1) })
}

/// Parses the value of `--as`.
pub(crate) fn release<R: FromStr<Err: Display>>(named: Option<&str>) -> Result<Option<R>, Failure> {
    let parsed = named.map(str::parse).transpose();
    parsed.map_err(|error: R::Err| Failure::Usage(error.to_string()))
}

fn of_etcd(directory: &DataDir, arguments: &Arguments) -> Result<Verification, Failure> {
    let mut found = directory.verify(release(arguments.release.as_deref())?);
    source::check_log(&arguments.path, directory)?;
    // The warning does not apply to a directory inside an archive.
    let is_deeper =
        !directory.folder().is_empty() && arguments.path.join(directory.folder()).is_dir();
    if directory.kind() == Kind::Etcd && is_deeper {
        let warning = format!(
            "the data directory is {}; with --data-dir {}, etcd would start with no data",
            arguments.path.join(directory.folder()).display(),
            arguments.path.display()
        );
        found.warnings.push(warning.into());
    }
    Ok(found)
}
