//! `quorarium repair PATH`: writes a repaired copy of a damaged data directory.

use std::fmt::Display;
use std::path::PathBuf;
use std::process::ExitCode;

use files::NewFiles;
use files::report::{Proof, Served, Status};
use phrase::Phrase;
use serde::Serialize;

use crate::bump::Bump;
use crate::failure::Failure;
use crate::output::Output;
use crate::source::{self, Source};
use crate::verify;
use crate::witnesses::With;
use crate::write_out::{self, FileWritten, Scratch};

#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    /// Data directory, archive or snapshot file (- for standard input).
    path: PathBuf,
    /// New or empty directory to write to, or the new snapshot file.
    #[arg(long, value_name = "DIR")]
    out: PathBuf,
    /// Server release that must accept the result [default: detected from the files].
    #[arg(long = "as", value_name = "VERSION")]
    release: Option<String>,
    #[command(flatten)]
    bump: Bump,
    #[command(flatten)]
    with: With,
    /// Also exit with 1 if no complete log proves the result. It is written in any case.
    #[arg(long = "require-proof")]
    requires_proof: bool,
    /// Print JSON.
    #[arg(long = "json")]
    is_json: bool,
}

#[derive(Debug, Serialize)]
struct Report<'a> {
    files: Vec<FileWritten<'a>>,
    served: Option<Served>,
    done: &'a [Phrase],
    #[serde(rename = "given_up")]
    discarded: &'a [Phrase],
    warnings: &'a [Phrase],
    proof: Option<&'a Proof>,
}

pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode, Failure> {
    let Arguments { path, out, release, bump, with, requires_proof, is_json } = arguments;
    let failure = |error: &dyn Display| Failure::state(path.display().to_string(), error);
    let release = release.as_deref();
    let source = source::open_for_repair(path, out)?;
    let witnesses = with.open(&source, |path| source::open_for_repair(path, out))?;
    let mut repaired: NewFiles = match source {
        Source::Etcd(directory) => directory
            .repair_with(
                &witnesses.etcd,
                verify::release(release)?,
                bump.revision()?,
                Scratch::beside(out)?,
            )
            .map_err(|error| failure(&error))?
            .into(),
        Source::Zookeeper(directory) => {
            bump.only_for_etcd()?;
            let repaired = directory.repair_with(&witnesses.zookeeper, verify::release(release)?);
            repaired.map_err(|error| failure(&error))?.into()
        }
    };
    write_out::new_files(out, &repaired)?;
    repaired.warnings.extend(witnesses.unfit);
    report(&repaired, *is_json)?;
    let fails = match repaired.proof.map(|proof| proof.status) {
        Some(Status::Proved { .. }) => false,
        Some(Status::Lost { .. }) => true,
        Some(Status::Unproved { .. }) | None => *requires_proof,
    };
    Ok(ExitCode::from(u8::from(fails)))
}

fn report(repaired: &NewFiles, is_json: bool) -> Result<(), Failure> {
    let mut output = Output::new();
    if is_json {
        let NewFiles { files, served, done, discarded, warnings, proof, .. } = repaired;
        let files = write_out::listed(files);
        output.json(&Report {
            files,
            served: *served,
            done,
            discarded,
            warnings,
            proof: proof.as_ref(),
        })?;
    } else {
        repaired.notes().iter().try_for_each(|note| output.line(&note.to_string()))?;
    }
    output.finish()?;
    Ok(())
}
