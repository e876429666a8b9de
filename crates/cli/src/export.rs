//! `quorarium export PATH`: writes the state to a new data directory or snapshot file for a real server.

use std::ffi::OsString;
use std::path::PathBuf;
use std::process::ExitCode;

use etcd::mvcc::{KeyRange, prefix_end};
use etcd_datadir::{DataDir, DataFile, Edits, Export, ExportAs, ExportError, Exported};
use files::NewFiles;
use files::report::Served;
use phrase::Phrase;
use serde::Serialize;
use zookeeper::Zxid;

use crate::bump::Bump;
use crate::failure::Failure;
use crate::number;
use crate::output::Output;
use crate::source::{self, Source};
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
    /// Omit this key, and compact the history of all keys (etcd). Can be repeated.
    #[arg(long, value_name = "KEY", conflicts_with = "rev")]
    without: Vec<OsString>,
    /// Like --without, for all keys that start with PREFIX.
    #[arg(long, value_name = "PREFIX", conflicts_with = "rev")]
    without_prefix: Vec<OsString>,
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
    /// The Gardener deltas that were applied.
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    deltas: &'a [String],
    #[serde(rename = "given_up")]
    discarded: &'a [Phrase],
    warnings: &'a [Phrase],
}

pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode, Failure> {
    let (exported, deltas): (NewFiles, _) =
        match source::open_with_deltas(&arguments.path, &arguments.out)? {
            (Source::Etcd(directory), neighbours) => {
                let (exported, deltas) = of_etcd(&directory, neighbours, arguments)?;
                (exported.into(), deltas)
            }
            (Source::Zookeeper(directory), _) => {
                (of_zookeeper(&directory, arguments)?.into(), Vec::new())
            }
        };
    write_out::new_files(&arguments.out, &exported)?;
    report(&exported, &deltas, arguments)?;
    Ok(ExitCode::SUCCESS)
}

/// Also returns the paths of the deltas that were applied.
fn of_etcd(
    directory: &DataDir,
    neighbours: Vec<DataFile>,
    arguments: &Arguments,
) -> Result<(Exported, Vec<String>), Failure> {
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
    let edits = Edits { neighbours, without: omitted(arguments)? };
    let exported = directory.export_edited(export, &edits, Scratch::beside(&arguments.out)?);
    source::check_log(&arguments.path, directory)?;
    let name = arguments.path.display().to_string();
    let (exported, edited) = exported.map_err(|error| failure(name.clone(), &error))?;
    let mut requested =
        arguments.without.iter().chain(&arguments.without_prefix).zip(edited.left_out);
    if let Some((key, _)) = requested.find(|(_, count)| *count == 0) {
        return Err(Failure::state(
            name,
            &format!("no key matches {}, so nothing was written", key.display()),
        ));
    }
    Ok((exported, edited.deltas))
}

/// Returns the ranges of `--without`, followed by those of `--without-prefix`.
fn omitted(arguments: &Arguments) -> Result<Vec<KeyRange>, Failure> {
    if arguments.without_prefix.iter().any(|prefix| prefix.is_empty()) {
        return Err(Failure::Usage(
            "--without-prefix must not be empty: that would omit every key".into(),
        ));
    }
    let bytes = |key: &OsString| key.as_encoded_bytes().to_vec().into();
    let keys = arguments.without.iter().map(|key| KeyRange::One(bytes(key)));
    let prefixes = arguments.without_prefix.iter();
    Ok(keys
        .chain(
            prefixes.map(|prefix| {
                KeyRange::new(&bytes(prefix), &prefix_end(prefix.as_encoded_bytes()))
            }),
        )
        .collect())
}

/// Exports the tree as one snapshot that a server can start from.
fn of_zookeeper(
    directory: &zookeeper_datadir::DataDir,
    arguments: &Arguments,
) -> Result<zookeeper_datadir::Exported, Failure> {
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
    if !arguments.without.is_empty() || !arguments.without_prefix.is_empty() {
        return Err(Failure::Usage("--without and --without-prefix apply only to etcd".into()));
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
fn report(exported: &NewFiles, deltas: &[String], arguments: &Arguments) -> Result<(), Failure> {
    let NewFiles { files, served, discarded, warnings, .. } = exported;
    let mut output = Output::new();
    if arguments.json {
        let (revision, zxid) = match *served {
            Some(Served::Revision(revision)) => (Some(revision), None),
            Some(Served::Transaction(zxid)) => (None, Some(zxid)),
            None => (None, None),
        };
        let files = write_out::listed(files);
        output.json(&Written { files, revision, zxid, deltas, discarded, warnings })?;
    } else {
        for file in files {
            let path = if exported.is_snapshot {
                arguments.out.display().to_string()
            } else {
                file.path.clone()
            };
            output.line(&format!("{path}  {} bytes", file.len()))?;
        }
        if let [first, .., last] | [first @ last] = deltas {
            output.line(&format!(
                "applied Gardener's deltas: {} in all, from {first} to {last}",
                deltas.len()
            ))?;
        }
        exported.notes().iter().try_for_each(|note| output.line(&note.to_string()))?;
    }
    output.finish()
}
