//! `quorarium verify PATH`: what a real server makes of a directory, and what is wrong with it.

use std::fmt::Display;
use std::path::PathBuf;
use std::process::ExitCode;
use std::str::FromStr;

use etcd::datadir::{DataDir, Kind};
use files::report::Verification;

use crate::failure::Failure;
use crate::output::Output;
use crate::source::{self, Source};

/// Arguments of `verify`.
#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    /// A data directory, an archive of one (.tar.gz, .tar, .zip), a snapshot file, or - for an
    /// archive on standard input.
    path: PathBuf,
    /// The release whose server is asked; by default the one that wrote the files, as far as they
    /// tell.
    #[arg(long = "as", value_name = "VERSION")]
    release: Option<String>,
    /// Print one JSON document.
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

/// A release as `--as` names it.
pub(crate) fn release<R: FromStr<Err: Display>>(named: Option<&str>) -> Result<Option<R>, Failure> {
    let parsed = named.map(str::parse).transpose();
    parsed.map_err(|error: R::Err| Failure::Usage(error.to_string()))
}

fn of_etcd(directory: &DataDir, arguments: &Arguments) -> Result<Verification, Failure> {
    let mut found = directory.verify(release(arguments.release.as_deref())?);
    source::check_log(&arguments.path, directory)?;
    // A directory in an archive has no such path.
    let is_deeper =
        !directory.folder().is_empty() && arguments.path.join(directory.folder()).is_dir();
    if directory.kind() == Kind::Etcd && is_deeper {
        let warning = format!(
            "the data directory is {}: a server that is started with {} begins without data",
            arguments.path.join(directory.folder()).display(),
            arguments.path.display()
        );
        found.warnings.push(warning.into());
    }
    Ok(found)
}
