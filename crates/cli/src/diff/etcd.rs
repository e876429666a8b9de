//! Lists the etcd keys whose values differ, and for Kubernetes objects the fields.

use std::path::Path;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use etcd_datadir::{DataDir, History, KeyDifference, LiveKey, LiveKeys, Version};
use etcd_fields::masking::{masked_name, may_be_secret};
use files::report::excerpt;
use kubernetes::decode::DecodeError;
use kubernetes::{Change, HIDDEN, Keyring, Object, changes};
use serde::Serialize;

use super::Arguments;
use crate::failure::Failure;
use crate::output::Output;
use crate::parallel::in_parallel;
use crate::{encryption, source};

struct Side<'a> {
    path: &'a Path,
    history: History,
    keys: LiveKeys,
}

#[derive(Debug, Serialize)]
struct Line {
    key: String,
    #[serde(rename = "in")]
    sides: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    first_revision: Option<i64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    second_revision: Option<i64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    changes: Option<Vec<Change>>,
}

/// How two values of a key differ.
enum Detail {
    Fields(Vec<Change>),
    /// At least one of them is not a readable object.
    Values([String; 2]),
}

/// Returns whether all values are equal.
pub(super) fn print(
    first: &DataDir,
    second: &DataDir,
    arguments: &Arguments,
) -> Result<bool, Failure> {
    let keyring = arguments.encryption.keyring()?;
    let (first, second) = in_parallel(
        || Side::read(&arguments.path, first, arguments.rev),
        || Side::read(arguments.other_path(), second, arguments.other_rev),
    );
    let (first, second) = (first?, second?);
    let (mut output, mut marks) = (Output::new(), String::new());
    for difference in first.keys.differences(&second.keys).filter(|one| !one.is_same_value()) {
        let detail = match difference.first.zip(difference.second) {
            Some((old, new)) => {
                let versions = [&first.version(old)?, &second.version(new)?];
                Some(detail(versions, &keyring, arguments.show_secrets))
            }
            None => None,
        };
        marks.push(mark(&difference).0);
        let key = if arguments.show_secrets {
            difference.key.into()
        } else {
            masked_name(difference.key)
        };
        if arguments.json {
            output.json(&line(&key, &difference, detail))?;
        } else {
            output.line(&format!("{} {}", mark(&difference).0, excerpt(&key)))?;
            detail
                .iter()
                .flat_map(Detail::lines)
                .try_for_each(|line| output.line(&format!("    {line}")))?;
        }
    }
    if !arguments.json {
        output.line(&summary(&first, &second, &marks))?;
    }
    output.finish()?;
    Ok(marks.is_empty())
}

impl<'a> Side<'a> {
    fn read(
        path: &'a Path,
        directory: &DataDir,
        revision: Option<i64>,
    ) -> Result<Side<'a>, Failure> {
        let unreadable = |error| Failure::keys(path.display().to_string(), &error);
        let revision = revision.unwrap_or(0);
        let history = source::history(path, directory)?.reaching(revision).map_err(unreadable)?;
        let keys = history.live_keys(revision).map_err(unreadable)?;
        source::check_log(path, directory)?;
        Ok(Side { path, history, keys })
    }

    fn version(&self, key: LiveKey) -> Result<Version, Failure> {
        self.history
            .version(key.at)
            .map_err(|error| Failure::keys(self.path.display().to_string(), &error))
    }
}

/// Returns the mark of a line, and the value of `in` in JSON.
fn mark(difference: &KeyDifference<'_>) -> (char, &'static str) {
    match (difference.first, difference.second) {
        (Some(_), Some(_)) => ('~', "both"),
        (Some(_), None) => ('-', "first"),
        (None, _) => ('+', "second"),
    }
}

fn line(key: &[u8], difference: &KeyDifference<'_>, detail: Option<Detail>) -> Line {
    Line {
        key: STANDARD.encode(key),
        sides: mark(difference).1,
        first_revision: difference.first.map(|key| key.at.revision.main),
        second_revision: difference.second.map(|key| key.at.revision.main),
        changes: if let Some(Detail::Fields(changes)) = detail { Some(changes) } else { None },
    }
}

fn detail([before, after]: [&Version; 2], keyring: &Keyring, shows_secrets: bool) -> Detail {
    let objects = [before, after].map(|version| Object::of_version(version, keyring));
    if let [Ok(old), Ok(new)] = &objects {
        return Detail::Fields(changes(old, new, shows_secrets));
    }
    let is_secret =
        |one: &Version| may_be_secret(&one.key, one.value.as_deref().unwrap_or_default());
    let is_masked = !shows_secrets && (is_secret(before) || is_secret(after));
    Detail::Values([(before, &objects[0]), (after, &objects[1])].map(|(version, object)| {
        match object {
            Ok(object) if object.was_encrypted() => format!("({}, decrypted)", object.kind()),
            Ok(object) if object.is_secret() => "(Secret in clear text)".into(),
            Ok(object) => format!("({} in clear text)", object.kind()),
            Err(DecodeError::NotAnObject) if is_masked => HIDDEN.into(),
            Err(DecodeError::NotAnObject) => excerpt(version.value.as_deref().unwrap_or_default()),
            Err(error) => format!("({})", encryption::summary(error)),
        }
    }))
}

impl Detail {
    fn lines(&self) -> Vec<String> {
        let shown = |value: &Option<serde_json::Value>| match value {
            None => "(none)".into(),
            Some(value) if value == HIDDEN => HIDDEN.into(),
            Some(value) => excerpt(value.to_string().as_bytes()),
        };
        match self {
            Detail::Values([before, after]) => vec![format!("{before} -> {after}")],
            Detail::Fields(changes) if changes.is_empty() => {
                vec!["only managedFields or the encoding differ".into()]
            }
            Detail::Fields(changes) => changes
                .iter()
                .map(|one| format!("{}: {} -> {}", one.path, shown(&one.before), shown(&one.after)))
                .collect(),
        }
    }
}

fn summary(first: &Side<'_>, second: &Side<'_>, marks: &str) -> String {
    let [added, removed, changed] = ['+', '-', '~'].map(|mark| marks.matches(mark).count());
    let [from, to] = [first, second]
        .map(|side| format!("{} (revision {})", side.path.display(), side.keys.revision()));
    let equal = first.keys.count() - removed - changed;
    format!(
        "from {from} to {to}: {added} added, {removed} removed, {changed} changed, {equal} unchanged"
    )
}
