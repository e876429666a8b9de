//! `quorarium history PATH KEY`: lists every version of an etcd key that the database or the WAL still has.

use std::ffi::OsString;
use std::path::PathBuf;
use std::process::ExitCode;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use etcd_datadir::Version;
use etcd_fields::masking::may_be_secret;
use files::report::excerpt;
use kubernetes::decode::DecodeError;
use kubernetes::store::{Step, Steps};
use kubernetes::{Change, HIDDEN};
use serde::Serialize;

use crate::failure::Failure;
use crate::manifest::{self, Format, UNKNOWN_REVISION};
use crate::output::{Output, warn};
use crate::{encryption, source};

#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    /// Data directory, archive or snapshot file (- for standard input).
    path: PathBuf,
    /// etcd key; `objects -o wide` shows the key of each Kubernetes object.
    key: OsString,
    /// Print each version of a Kubernetes object as a YAML document, including the data of a Secret.
    #[arg(short, long, value_name = "FORMAT", value_parser = ["yaml"])]
    output: Option<String>,
    /// Show the values in a Kubernetes Secret instead of masking them.
    #[arg(long)]
    show_secrets: bool,
    #[command(flatten)]
    encryption: encryption::Arguments,
    /// Print one JSON line per version.
    #[arg(long, conflicts_with = "output")]
    json: bool,
}

/// The number of changed fields that a row names.
const FIELDS_SHOWN: usize = 3;

const MASKED: &str = "the values of this Secret are masked; pass --show-secrets to print them";

#[derive(Debug, Serialize)]
struct Line<'a> {
    revision: Option<i64>,
    event: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    wal_index: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    value: Option<String>,
    #[serde(flatten)]
    writer: Option<&'a kubernetes::Writer>,
    #[serde(skip_serializing_if = "Option::is_none")]
    changes: Option<&'a [Change]>,
}

pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode, Failure> {
    let (name, key) = (arguments.path.display().to_string(), arguments.key.as_encoded_bytes());
    let unreadable = |error| Failure::keys(name.clone(), &error);
    let keyring = arguments.encryption.keyring()?;
    let directory = source::open_etcd(&arguments.path, "use `log` to list its transactions")?;
    let history = source::history(&arguments.path, &directory)?;
    let mut versions = history.of_key(key).map_err(unreadable)?.peekable();
    if versions.peek().is_none() {
        let detail = format!(
            "no version of the etcd key {} found; `objects -o wide` shows the keys of objects, also with --deleted",
            excerpt(key)
        );
        return Err(Failure::state(name, &detail));
    }
    let (mut output, mut steps, mut rows, mut has_unknown) =
        (Output::new(), Steps::new(arguments.show_secrets, &keyring), Vec::new(), false);
    let mut has_masked = false;
    for version in versions {
        let version = version.map_err(unreadable)?;
        let step = steps.describe(&version);
        has_unknown |= version.revision.is_none();
        let is_masked = !arguments.show_secrets && is_secret(&version, &step);
        has_masked |= is_masked;
        if arguments.json {
            output.json(&line(&version, &step, is_masked))?;
        } else if arguments.output.is_some() {
            document(&mut output, &version, step)?;
        } else {
            rows.push(row(&version, step, is_masked));
        }
    }
    if !rows.is_empty() {
        output.table(["REVISION", "EVENT", "SOURCE", "MANAGER", "TIME", "CHANGES"], &rows)?;
    }
    output.finish()?;
    source::warn((has_unknown && !arguments.json).then_some(UNKNOWN_REVISION));
    source::warn((has_masked && arguments.json).then_some(MASKED));
    source::check_log(&arguments.path, &directory)?;
    Ok(ExitCode::SUCCESS)
}

/// Whether a version is a Secret in clear text, or a damaged value that may be such a Secret.
fn is_secret(version: &Version, step: &Step) -> bool {
    match &step.object {
        Some(Ok(object)) => object.is_secret(),
        Some(Err(DecodeError::Encrypted(_) | DecodeError::NotDecrypted(..))) | None => false,
        Some(Err(_)) => may_be_secret(&version.key, version.value.as_deref().unwrap_or_default()),
    }
}

fn event(version: &Version) -> &'static str {
    if version.value.is_some() { "put" } else { "delete" }
}

fn line<'a>(version: &Version, step: &'a Step, is_masked: bool) -> Line<'a> {
    let shown = |value| if is_masked { HIDDEN.into() } else { STANDARD.encode(value) };
    Line {
        revision: version.revision,
        event: event(version),
        wal_index: manifest::entry_index(version.origin),
        value: version.value.as_ref().map(shown),
        writer: step.writer.as_ref(),
        changes: step.changes.as_deref(),
    }
}

fn row(version: &Version, step: Step, is_masked: bool) -> [String; 6] {
    let (manager, time) = step.writer.map_or_default(|writer| (writer.manager, writer.time));
    let changes = match step.object {
        Some(Err(DecodeError::NotAnObject)) if is_masked => HIDDEN.into(),
        Some(Err(DecodeError::NotAnObject)) => {
            excerpt(version.value.as_deref().unwrap_or_default())
        }
        Some(Err(error)) => encryption::summary(&error),
        Some(Ok(_)) | None => fields(&step.changes.unwrap_or_default()),
    };
    [
        manifest::revision(version.revision),
        event(version).into(),
        manifest::origin(version.origin),
        manager,
        time,
        changes,
    ]
}

fn fields(changes: &[Change]) -> String {
    let paths = changes.iter().map(|change| change.path.as_str());
    let paths: Vec<&str> = paths.filter(|path| *path != "metadata.generation").collect();
    match paths.split_at_checked(FIELDS_SHOWN) {
        Some((first, more)) if !more.is_empty() => {
            format!("{} and {} more", first.join(", "), more.len())
        }
        _ => paths.join(", "),
    }
}

fn document(output: &mut Output, version: &Version, step: Step) -> Result<(), Failure> {
    let (revision, origin) =
        (manifest::revision(version.revision), manifest::origin(version.origin));
    output.line("---")?;
    output.line(&format!("# revision {revision}: {}, from {origin}", event(version)))?;
    match step.object {
        Some(Ok(object)) => return Format::Yaml.print(output, &object.without_managed_fields()),
        Some(Err(error)) => {
            warn(format_args!("revision {revision}: {}", encryption::explain(&error)));
        }
        None => {}
    }
    Ok(())
}
