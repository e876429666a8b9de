//! `quorarium export PATH`: writes the state to a new data directory or snapshot file for a real server.

use std::path::PathBuf;
use std::process::ExitCode;

use etcd::datadir::{DataDir, Export, ExportAs, ExportError, Exported};
use files::NewFiles;
use files::report::Served;
use phrase::Phrase;
use serde::Serialize;
use zookeeper::Zxid;

use crate::bump::Bump;
use crate::failure::Failure;
use crate::number;
use crate::output::Output;
use crate::source::{self, LogIn, Source};
use crate::write_out::{self, FileWritten, Scratch};

#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    /// Data directory, archive or snapshot file (- for standard input).
    path: PathBuf,
    /// New or empty directory to write to, or the new snapshot file.
    #[arg(long, value_name = "DIR")]
    out: PathBuf,
    /// Output format (etcd) [default: etcd].
    #[arg(long = "as", value_name = "FORM")]
    form: Option<Form>,
    /// Export the state at this revision; 0 means the latest (etcd).
    #[arg(long, value_name = "N", default_value_t = 0)]
    rev: i64,
    /// Export the state as of this transaction (ZooKeeper).
    #[arg(long, value_name = "ZXID", value_parser = number::zxid, conflicts_with_all = ["rev", "form"])]
    at: Option<Zxid>,
    #[command(flatten)]
    bump: Bump,
    /// Omit users, roles and passwords, and disable authentication (etcd).
    #[arg(long)]
    without_auth: bool,
    /// Print JSON.
    #[arg(long)]
    json: bool,
}

/// The output format for etcd.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
enum Form {
    /// A data directory for a single-member cluster.
    Etcd,
    /// A snapshot file, as written by `etcdctl snapshot save`.
    EtcdSnapshot,
}

#[derive(Debug, Serialize)]
struct Written<'a> {
    files: Vec<FileWritten<'a>>,
    /// The last revision.
    #[serde(skip_serializing_if = "Option::is_none")]
    revision: Option<i64>,
    /// The last transaction.
    #[serde(skip_serializing_if = "Option::is_none")]
    zxid: Option<Zxid>,
    given_up: &'a [Phrase],
    warnings: &'a [Phrase],
}

pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode, Failure> {
    let exported: NewFiles =
        match source::open_beside(&arguments.path, &arguments.out, LogIn::Pieces)? {
            Source::Etcd(directory) => of_etcd(&directory, arguments)?.into(),
            Source::Zookeeper(directory) => of_zookeeper(&directory, arguments)?.into(),
        };
    write_out::new_files(&arguments.out, &exported)?;
    report(&exported, arguments.json)?;
    Ok(ExitCode::SUCCESS)
}

fn of_etcd(directory: &DataDir, arguments: &Arguments) -> Result<Exported, Failure> {
    if arguments.at.is_some() {
        return Err(Failure::Usage(
            "--at applies only to ZooKeeper; use --rev to select an etcd revision".into(),
        ));
    }
    let form = match arguments.form {
        None | Some(Form::Etcd) => ExportAs::Directory,
        Some(Form::EtcdSnapshot) => ExportAs::Snapshot,
    };
    let (revision, bump_revision) = (arguments.rev, arguments.bump.revision()?);
    let without_auth = arguments.without_auth;
    let export = Export { form, revision, bump_revision, without_auth };
    let exported = directory.export(export, Scratch::beside(&arguments.out)?);
    source::check_log(&arguments.path, directory)?;
    exported.map_err(|error| failure(arguments.path.display().to_string(), &error))
}

/// Exports the tree as one snapshot that a server can start from.
fn of_zookeeper(
    directory: &zookeeper::datadir::DataDir,
    arguments: &Arguments,
) -> Result<zookeeper::datadir::Exported, Failure> {
    if arguments.form.is_some() || arguments.rev != 0 {
        return Err(Failure::Usage(
            "--as and --rev apply only to etcd; use --at to select a ZooKeeper transaction".into(),
        ));
    }
    arguments.bump.only_for_etcd()?;
    if arguments.without_auth {
        return Err(Failure::Usage(
            "--without-auth applies only to etcd: ZooKeeper has no users".into(),
        ));
    }
    let exported = directory.export(arguments.at);
    exported.map_err(|error| Failure::state(arguments.path.display().to_string(), &error))
}

fn failure(source_name: String, error: &ExportError) -> Failure {
    if let ExportError::State(error) = error {
        Failure::keys(source_name, error)
    } else {
        Failure::state(source_name, error)
    }
}

/// Prints what was written and what was discarded.
fn report(exported: &NewFiles, is_json: bool) -> Result<(), Failure> {
    let NewFiles { files, served, given_up, warnings, .. } = exported;
    let mut output = Output::new();
    if is_json {
        let (revision, zxid) = match *served {
            Some(Served::Revision(revision)) => (Some(revision), None),
            Some(Served::Transaction(zxid)) => (None, Some(zxid)),
            None => (None, None),
        };
        let files = write_out::listed(files);
        output.json(&Written { files, revision, zxid, given_up, warnings })?;
    } else {
        for file in files {
            output.line(&format!("{}  {} bytes", file.path, file.len()))?;
        }
        exported.notes().iter().try_for_each(|note| output.line(&note.to_string()))?;
    }
    output.finish()
}
