//! Judges whether a custom resource is work that runs once, such as a backup or a restore.
//!
//! A manifest has no status, so an operator takes it for new work. No convention marks such kinds, and a long-lived
//! object can report `Succeeded` too. An object therefore counts as finished only on strong signs, and a single weak sign
//! gets a note.

use jiff::Timestamp;
use phrase::{Phrase, say};
use serde_json::Value;

use crate::object::{group_and_version, items, text};

/// Workflows, pipeline runs and backups record their end in these fields.
const END_FIELDS: [&str; 3] = ["completionTime", "completionTimestamp", "finishedAt"];
/// Parts of the words for an end, in lower case.
const END_WORDS: [&str; 8] =
    ["abort", "cancel", "complet", "done", "fail", "finish", "succe", "restored"];
/// How the names of fields with a state end, in lower case.
const STATE_FIELDS: [&str; 4] = ["phase", "result", "state", "status"];

/// Returns whether the status has strong signs of finished work. A restore needs fewer, because it overwrites data.
pub(super) fn has_ended(object: &Value) -> bool {
    let status = &object["status"];
    END_FIELDS.iter().any(|field| !text(&status[field]).is_empty())
        || (has_end_state(status) && (has_end_time(status) || is_restore(object)))
}

/// Returns a note if there is any sign that applying the object repeats work.
pub(super) fn doubt(object: &Value) -> Option<Phrase> {
    let (status, kind) = (&object["status"], text(&object["kind"]));
    let has_sign = |part: &Value| has_end_state(part) || has_end_time(part);
    let has_sign = has_sign(status) || fields(status).any(|(_, part)| has_sign(part));
    (has_sign || has_ended(object) || is_restore(object)).then(|| {
        say!(
            "may be finished work that would run again; remove each {kind} that must run only once"
        )
    })
}

/// Returns a note if the object asks a CSI driver to take a snapshot, and does not refer to an existing snapshot.
pub(super) fn new_snapshot(object: &Value) -> Option<Phrase> {
    let group = group_and_version(text(&object["apiVersion"])).0;
    let sources = ["persistentVolumeClaimName", "selector", "volumeHandle", "volumeHandles"];
    let is_request = matches!(group, "snapshot.storage.k8s.io" | "groupsnapshot.storage.k8s.io")
        && sources.iter().any(|source| !object["spec"]["source"][source].is_null());
    is_request.then(|| {
        say!(
            "would take a new snapshot under the old name; if the storage still has the old snapshot, import it as a \
             pre-provisioned snapshot"
        )
    })
}

fn is_restore(object: &Value) -> bool {
    text(&object["kind"]).ends_with("Restore")
}

fn has_end_state(status: &Value) -> bool {
    let is_final = |(name, value): (String, &Value)| {
        let is_state = STATE_FIELDS.iter().any(|end| name.ends_with(end));
        (is_state && is_end_word(text(value))) || (*value == true && is_end_word(&name))
    };
    let is_met = |it: &Value| it["status"] == "True" && is_end_word(text(&it["type"]));
    fields(status).any(is_final) || items(&status["conditions"]).any(is_met)
}

/// A name such as `lastCompletionTime` belongs to a schedule, so only the start of a name counts.
fn has_end_time(status: &Value) -> bool {
    let starts = ["complet", "end", "finish", "stop", "timecomplet"];
    fields(status).any(|(name, value)| {
        starts.iter().any(|start| name.starts_with(start))
            && text(value).parse::<Timestamp>().is_ok()
    })
}

fn is_end_word(word: &str) -> bool {
    let word = word.to_ascii_lowercase();
    END_WORDS.iter().any(|part| word.contains(part))
}

/// Yields the fields of a map, with their names in lower case.
fn fields(map: &Value) -> impl Iterator<Item = (String, &Value)> {
    map.as_object().into_iter().flatten().map(|(name, value)| (name.to_ascii_lowercase(), value))
}
