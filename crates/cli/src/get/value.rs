//! Reads the value of one etcd key, for `get --raw`, `get -o` and for a compacted revision that the WAL still has.

use std::fmt::Display;

use etcd::mvcc::KeyRange;
use etcd::request::{KeyValue, Range, RequestError, ResponseHeader};
use etcd_datadir::{DataDir, Origin, StateError, Version};
use files::report::excerpt;
use kubernetes::Object;
use kubernetes::recovery::Manifest;

use super::Arguments;
use super::answer::{Answer, Footer, Form};
use crate::failure::Failure;
use crate::manifest::{self, Format};
use crate::output::{Output, print_raw, warn};
use crate::{encryption, source};

/// Prints the exact bytes of a value, or the Kubernetes object in it.
pub(super) fn print(
    directory: &DataDir,
    range: &Range,
    arguments: &Arguments,
) -> Result<(), Failure> {
    let (name, key) = (arguments.path.display().to_string(), excerpt(&range.key));
    let version =
        read(directory, range).map_err(|error| failure(directory, range, arguments, &error))?;
    let Some((version, value)) = version.as_ref().and_then(|one| Some((one, one.value.as_ref()?)))
    else {
        return Err(Failure::state(
            name,
            &format!("key {key} not found; `history` lists its earlier versions"),
        ));
    };
    let keyring = arguments.encryption.keyring()?;
    let fails = |why: &dyn Display| Failure::state(name.clone(), &format!("{key}: {why}"));
    if arguments.raw && !keyring.is_configured() {
        return print_raw(value);
    } else if arguments.raw {
        return print_raw(&keyring.decrypt(&version.key, value).map_err(|error| fails(&error))?);
    }
    let mut object = Object::of_version(version, &keyring).map_err(|error| {
        fails(&format!("{}; use --raw to get the stored bytes", encryption::explain(&error)))
    })?;
    if arguments.for_apply {
        let manifest = Manifest::of(&object).map_err(|error| fails(&error))?;
        for (topic, message) in &manifest.notes {
            warn(format_args!("{topic}: {key}: {message}"));
        }
        object = manifest.object;
    }
    let mut output = Output::new();
    arguments.output.unwrap_or(Format::Yaml).print(&mut output, &object)?;
    output.finish()
}

fn read(directory: &DataDir, range: &Range) -> Result<Option<Version>, StateError> {
    let mut listing = directory.list(range)?;
    source::warn_of_uncommitted(listing.uncommitted());
    source::warn(listing.permission_warnings());
    let kvs = match listing.next_page(1) {
        Err(error) if is_compacted_key(&error, range) => {
            return from_log(directory, range).map(Some);
        }
        page => page?.unwrap_or_default().kvs,
    };
    Ok(kvs.first().map(|kv| Version {
        key: kv.key.clone(),
        revision: Some(kv.mod_revision),
        value: Some(kv.value.clone()),
        origin: Origin::Database,
    }))
}

/// For a compacted revision, the failure names an earlier version that the WAL has.
pub(super) fn failure(
    directory: &DataDir,
    range: &Range,
    arguments: &Arguments,
    error: &StateError,
) -> Failure {
    let name = arguments.path.display().to_string();
    let is_compacted = *error == StateError::Request(RequestError::Compacted);
    let Some((revision, key)) = is_compacted.then(|| earlier_put(directory, range)).flatten()
    else {
        return Failure::keys(name, error);
    };
    let hint = if range.range_end.is_empty() {
        format!("the WAL has an earlier version, which --rev {revision} reads")
    } else {
        format!(
            "the WAL has earlier versions, which `get` reads one key at a time, such as {key} with --rev {revision}"
        )
    };
    Failure::state(name, &format!("{error}; {hint}. `history` lists the versions of a key"))
}

/// The revision and key of the last put in a range that only the WAL has.
fn earlier_put(directory: &DataDir, range: &Range) -> Option<(i64, String)> {
    let keys = KeyRange::new(&range.key, &range.range_end);
    let versions = directory.history().ok()?.only_in_log(&|key| keys.contains(key)).ok()?;
    let mut puts = versions.iter().rev().filter(|version| version.value.is_some());
    puts.find_map(|put| Some((put.revision.filter(|at| *at <= range.revision)?, excerpt(&put.key))))
}

/// Returns whether one key was requested at a compacted revision.
pub(super) fn is_compacted_key(error: &StateError, range: &Range) -> bool {
    *error == StateError::Request(RequestError::Compacted) && range.range_end.is_empty()
}

/// Fails like etcd unless the WAL shows the key's version at the compacted revision.
pub(super) fn from_log(directory: &DataDir, range: &Range) -> Result<Version, StateError> {
    let version = directory
        .history()?
        .in_log_at(&range.key, range.revision)?
        .ok_or(RequestError::Compacted)?;
    warn(format_args!(
        "revision {} is compacted; this answer is from {}",
        range.revision,
        manifest::origin(version.origin)
    ));
    Ok(version)
}

/// Prints a version from the WAL in a format of etcdctl.
pub(super) fn print_logged(
    version: Version,
    form: Form,
    arguments: &Arguments,
) -> Result<(), Failure> {
    if !matches!(form, Form::Simple { .. }) {
        warn("the WAL does not have create_revision, version and lease, so they are shown as 0");
    }
    let mut answer = Answer::begin(
        form,
        ResponseHeader { revision: arguments.rev, ..ResponseHeader::default() },
    )?;
    let (count, is_count_only) = (version.value.is_some().into(), arguments.count_only);
    if let Some(mut value) = version.value.filter(|_| !is_count_only) {
        if arguments.keys_only {
            value.clear();
        }
        let mod_revision = version.revision.unwrap_or_default();
        answer.key(&KeyValue { key: version.key, value, mod_revision, ..KeyValue::default() })?;
    }
    answer.end(Footer { more: false, count, is_count_only })
}
