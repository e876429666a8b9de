//! `quorarium verify PATH`: reports whether a real server would start from a directory, and what is damaged or lost.

mod abridged;
mod members;
mod objects;

use std::fmt::Display;
use std::path::PathBuf;
use std::process::ExitCode;
use std::str::FromStr;

use etcd_datadir::{DataDir, Kind, Witness};
use files::report::Verification;

use crate::failure::Failure;
use crate::output::Output;
use crate::source::{self, Opened, Source};
use crate::witnesses::With;

#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    /// Data directory, archive or snapshot file (- for standard input).
    path: PathBuf,
    /// Server release to check against [default: detected from the files].
    #[arg(long = "as", value_name = "VERSION")]
    release: Option<String>,
    #[command(flatten)]
    with: With,
    /// Print JSON.
    #[arg(long)]
    json: bool,
}

/// Exits with 1 when a server refuses to start, when anything is damaged or would be lost, or when members disagree.
pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode, Failure> {
    let is_clean = match source::open_members(&arguments.path)? {
        Opened::Members(_) if !arguments.with.paths.is_empty() => {
            return Err(Failure::Usage("with --with, PATH must be one member".into()));
        }
        Opened::Members(members) => members::print(members, arguments)?,
        Opened::One(source) => one(&source, arguments)?,
    };
    Ok(if is_clean { ExitCode::SUCCESS } else { ExitCode::from(1) })
}

/// Returns whether nothing is wrong.
fn one(source: &Source, arguments: &Arguments) -> Result<bool, Failure> {
    let witnesses = arguments.with.open(source, source::open)?;
    let (server, mut found, hints) = match source {
        Source::Etcd(directory) => {
            let mut found = of_etcd(directory, &witnesses.etcd, arguments)?;
            let has_undecodable = objects::check(directory, &mut found);
            let needs_others = found.quorum.is_some_and(|quorum| !quorum.is_learner);
            (
                "etcd",
                found,
                [has_undecodable.then_some(UNDECODABLE), needs_others.then_some(WITHOUT_QUORUM)],
            )
        }
        Source::Zookeeper(directory) => {
            let mut found = directory.verify(release(arguments.release.as_deref())?);
            directory.prove(&mut found, &witnesses.zookeeper);
            ("ZooKeeper", found, [None; 2])
        }
    };
    found.warnings.extend(witnesses.unfit);
    print(server, &found, &hints, arguments)
}

const UNDECODABLE: &str = "that verdict is for etcd only: the Kubernetes API server fails on the objects in the warnings above";

/// A learner gets a warning with this advice instead.
const WITHOUT_QUORUM: &str = "if the cluster has lost its quorum for good, `quorarium export` turns this member into a new cluster";

/// Returns whether nothing is wrong.
fn print(
    server: &str,
    found: &Verification,
    hints: &[Option<&str>],
    arguments: &Arguments,
) -> Result<bool, Failure> {
    let mut output = Output::new();
    if arguments.json {
        output.json(found)?;
    } else {
        let (listed, omitted) = abridged::abridge(found);
        output.findings(listed.findings(server, usize::MAX))?;
        omitted.iter().try_for_each(|line| output.line(line))?;
        hints.iter().flatten().try_for_each(|hint| output.line(hint))?;
        found.proof.iter().try_for_each(|proof| output.line(&proof.line().to_string()))?;
    }
    output.finish()?;
    Ok(found.is_clean())
}

/// Parses the value of `--as`.
pub(crate) fn release<R: FromStr<Err: Display>>(named: Option<&str>) -> Result<Option<R>, Failure> {
    let parsed = named.map(str::parse).transpose();
    parsed.map_err(|error: R::Err| Failure::Usage(error.to_string()))
}

fn of_etcd(
    directory: &DataDir,
    witnesses: &[Witness],
    arguments: &Arguments,
) -> Result<Verification, Failure> {
    let mut found = directory.verify(release(arguments.release.as_deref())?);
    directory.prove(&mut found, witnesses);
    directory.try_advice(&mut found, witnesses);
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
