//! Finds who wrote a version of an object, and when.
//!
//! etcd records neither. The best evidence is `metadata.managedFields`, which has one entry per field manager with the
//! time of its last change, to the second. The client chooses the name of the manager.

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::Object;

/// The field manager that changed an object last.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Writer {
    /// Such as `kubectl-edit` or `kube-controller-manager`.
    pub manager: String,
    /// RFC 3339, in UTC. Empty if the entry has no time, as after `kubectl scale`.
    pub time: String,
}

impl Object {
    /// Returns the manager whose entry records this version, or the newest entry if there is no `previous` version.
    ///
    /// A manager that changes a field takes it over, so the writer's entry has a new time or has grown. The start of a
    /// deletion and the removal of a field change no entry in that way, and have no writer.
    pub fn writer(&self, previous: Option<&Object>) -> Option<Writer> {
        let deletion = previous.map_or("", |it| it.metadata("deletionTimestamp"));
        if !["", deletion].contains(&self.metadata("deletionTimestamp")) {
            return None;
        }
        let before = previous.map_or(&[][..], entries);
        let has_written = |entry: &&Value| {
            before.iter().find(|old| is_same_manager(old, entry)).is_none_or(|old| {
                old["time"] != entry["time"] || !contains(&old["fieldsV1"], &entry["fieldsV1"])
            })
        };
        let newest = entries(self).iter().filter(has_written).max_by_key(|it| text(it, "time"))?;
        Some(Writer { manager: text(newest, "manager"), time: text(newest, "time") })
    }
}

fn entries(object: &Object) -> &[Value] {
    object.json()["metadata"]["managedFields"].as_array().map_or(&[], Vec::as_slice)
}

fn text(entry: &Value, field: &str) -> String {
    entry[field].as_str().unwrap_or_default().to_owned()
}

fn is_same_manager(one: &Value, other: &Value) -> bool {
    ["manager", "operation", "subresource"].iter().all(|field| one[field] == other[field])
}

/// Returns whether a set of fields, written as nested maps, contains another set.
fn contains(set: &Value, subset: &Value) -> bool {
    let mut fields = subset.as_object().into_iter().flatten();
    fields.all(|(name, inner)| set.get(name).is_some_and(|outer| contains(outer, inner)))
}
