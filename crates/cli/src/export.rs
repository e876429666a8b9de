//! `quorarium export PATH`: a directory or a snapshot file that a real server accepts.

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

/// Arguments of `export`.
#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    /// A data directory, an archive of one (.tar.gz, .tar, .zip), a snapshot file, or - for an
    /// archive on standard input.
    path: PathBuf,
    /// Where to write: a folder that is not there or empty; for a snapshot the new file.
    #[arg(long, value_name = "DIR")]
    out: PathBuf,
    /// What to write of an etcd directory: a member's directory (the default), or what `etcdctl snapshot save` writes.
    #[arg(long = "as", value_name = "FORM")]
    form: Option<Form>,
    /// Leave out what came after this revision of etcd.
    #[arg(long, value_name = "N", default_value_t = 0)]
    rev: i64,
    /// Leave out what came after this transaction of ZooKeeper: 0x1f, or 31.
    #[arg(long, value_name = "ZXID", value_parser = number::zxid, conflicts_with_all = ["rev", "form"])]
    at: Option<Zxid>,
    #[command(flatten)]
    bump: Bump,
    /// Leave out users, roles and passwords: authentication is off in the new files.
    #[arg(long)]
    without_auth: bool,
    /// Print one JSON document.
    #[arg(long)]
    json: bool,
}

/// What is written.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
enum Form {
    /// A data directory.
    Etcd,
    /// A snapshot file.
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
        return Err(Failure::Usage("--at is for ZooKeeper; --rev names a revision of etcd".into()));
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

/// One snapshot, from which a server starts as it is.
fn of_zookeeper(
    directory: &zookeeper::datadir::DataDir,
    arguments: &Arguments,
) -> Result<zookeeper::datadir::Exported, Failure> {
    if arguments.form.is_some() || arguments.rev != 0 {
        return Err(Failure::Usage("--as and --rev are for etcd; --at names a transaction".into()));
    }
    arguments.bump.only_for_etcd()?;
    if arguments.without_auth {
        return Err(Failure::Usage("--without-auth is for etcd: ZooKeeper has no users".into()));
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

/// Says what was written and what was not.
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
