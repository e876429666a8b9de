//! Finds what a user must know before applying an object of a built-in kind. Nothing here changes the manifest.

use std::collections::BTreeSet;

use phrase::{Phrase, say};
use serde_json::Value;

use crate::object::{items, text};

/// The lists in which validation accepts a repeated key, and server-side apply does not: the end of the list's path,
/// and JSON pointers to the key of an item.
const KEYED_LISTS: [(&str, &[&str]); 7] = [
    (".env", &["/name"]),
    (".containers.ports", &["/containerPort", "/protocol"]),
    (".initContainers.ports", &["/containerPort", "/protocol"]),
    (".metadata.finalizers", &[""]),
    (".secrets", &["/name"]),
    (".spec.hostAliases", &["/ip"]),
    (".spec.imagePullSecrets", &["/name"]),
];

/// Returns a note for a workload whose Pods do not come from its current template. It needs the status.
pub(super) fn rollout(object: &Value) -> Option<Phrase> {
    let status = &object["status"];
    let count = |field: &str| status[field].as_i64().unwrap_or(0);
    let has_old_pods = match text(&object["kind"]) {
        "Deployment" if object["spec"]["paused"] == true => {
            return Some(say!(
                "paused, so it creates no ReplicaSet; if the manifests lack its ReplicaSets, it has no Pods until you \
                 run `kubectl rollout resume`"
            ));
        }
        "Deployment" | "StatefulSet" => count("updatedReplicas") < count("replicas"),
        "DaemonSet" => count("updatedNumberScheduled") < count("currentNumberScheduled"),
        _ => false,
    };
    has_old_pods.then(|| {
        say!("not all Pods were up to date; check the template, because all new Pods will use it")
    })
}

/// Returns a note for a manifest that server-side apply rejects with `duplicate entries for key`.
pub(super) fn repeated_key(manifest: &Value) -> Option<Phrase> {
    let path = list_with_repeat(manifest, "")?;
    let list = path.trim_start_matches('.');
    Some(say!("server-side apply rejects the repeated entry in {list}; use `kubectl create -f`"))
}

fn list_with_repeat(map: &Value, parent: &str) -> Option<String> {
    let mut nested = map.as_object()?.iter().filter(|(_, it)| it.is_object() || it.is_array());
    nested.find_map(|(name, value)| {
        let path = format!("{parent}.{name}");
        if KEYED_LISTS.iter().any(|(end, key)| path.ends_with(end) && has_repeat(value, key)) {
            return Some(path);
        }
        // The template in a `ControllerRevision` is opaque to the API server.
        let mut inner = items(value).chain([value]).filter(|_| path != ".data");
        inner.find_map(|inner| list_with_repeat(inner, &path))
    })
}

fn has_repeat(list: &Value, key: &[&str]) -> bool {
    let key_of = |item: &Value| -> Vec<Option<String>> {
        key.iter().map(|part| item.pointer(part).map(Value::to_string)).collect()
    };
    let mut seen = BTreeSet::new();
    items(list).any(|item| !seen.insert(key_of(item)))
}
