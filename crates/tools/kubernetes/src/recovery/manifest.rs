//! Converts one stored object into a manifest that `kubectl apply` accepts, in the same cluster or another.

use phrase::{Phrase, Say, say};
use serde_json::Value;

use super::notes::Topic;
use super::rules::Rule;
use super::{cautions, convert, custom};
use crate::Object;
use crate::decode::{fit::fit, schema};
use crate::object::{group_and_version, items, remove, text};

/// Fields of the metadata that the API server sets. With an owner reference, the garbage collector would delete the
/// object at once, because its owner has a new UID.
const SERVER_METADATA: [&str; 9] = [
    "creationTimestamp",
    "deletionGracePeriodSeconds",
    "deletionTimestamp",
    "generation",
    "managedFields",
    "ownerReferences",
    "resourceVersion",
    "selfLink",
    "uid",
];

/// Finalizers that the API server adds when it starts a deletion. They would change how the next deletion works.
const DELETION_FINALIZERS: [&str; 3] =
    ["customresourcecleanup.apiextensions.k8s.io", "foregroundDeletion", "orphan"];

const LAST_APPLIED: &str = "kubectl.kubernetes.io/last-applied-configuration";

/// The API server's limit for the annotations of an object.
const ANNOTATION_BYTES_MAX: usize = 256 << 10;

/// An object without what belonged to its earlier life.
#[derive(Debug, Clone, PartialEq)]
pub struct Manifest {
    /// The object to apply.
    pub object: Object,
    /// What the user should know about it.
    pub notes: Vec<(Topic, Phrase)>,
}

/// The object is in protobuf, and the table has no schema for it. A manifest would have only its metadata.
#[derive(Debug, Clone, PartialEq, Eq, Say, thiserror::Error)]
#[say("only the metadata can be decoded, because the schema of {api_version} {kind} is not known")]
pub struct UnknownKind {
    api_version: String,
    kind: String,
}

/// A manifest in the making.
pub(super) struct Draft {
    pub(super) json: Value,
    notes: Vec<(Topic, Phrase)>,
}

impl Manifest {
    /// Returns whether [`Manifest::of`] succeeds, without converting the object.
    pub fn is_possible(object: &Object) -> bool {
        !object.has_unknown_fields() || schema::kind(object.api_version(), object.kind()).is_some()
    }

    /// Converts an object.
    pub fn of(object: &Object) -> Result<Manifest, UnknownKind> {
        let (api_version, kind) = (object.api_version(), object.kind());
        if !Manifest::is_possible(object) {
            return Err(UnknownKind { api_version: api_version.into(), kind: kind.into() });
        }
        let schema = schema::kind(api_version, kind);
        let mut draft = Draft { json: object.json().clone(), notes: Vec::new() };
        let rule = Rule::of(group_and_version(api_version).0, kind);
        if rule.and_then(|rule| rule.is_finished).is_some_and(|has_ended| has_ended(&draft.json)) {
            draft.note(Topic::ToDo, say!("this work has finished, and applying it runs it again"));
        }
        draft.advise(match schema {
            Some(_) => cautions::rollout(&draft.json),
            None => custom::new_snapshot(&draft.json).or_else(|| custom::doubt(&draft.json)),
        });
        if let Some(rule) = rule {
            (rule.prepare)(&mut draft);
        }
        draft.remove_server_fields();
        let lost = schema.map_or_default(|schema| fit(&mut draft.json, schema).removed);
        if !lost.is_empty() {
            let fields = lost.join(", ");
            draft.note(
                Topic::Changed,
                say!("left out fields that are unknown, or that Kubernetes has removed: {fields}"),
            );
        }
        convert::to_served_version(&mut draft);
        draft.advise(schema.and_then(|_| cautions::repeated_key(&draft.json)));
        draft.check_size();
        Ok(Manifest { object: object.with_json(draft.json), notes: draft.notes })
    }
}

impl Draft {
    pub(super) fn note(&mut self, topic: Topic, message: Phrase) {
        self.notes.push((topic, message));
    }

    fn advise(&mut self, advice: Option<Phrase>) {
        self.notes.extend(advice.map(|message| (Topic::ToDo, message)));
    }

    pub(super) fn remove(&mut self, pointer: &str, names: &[&str]) {
        remove(&mut self.json, pointer, names);
    }

    /// Keeps some items of the list `name` in the map at `pointer`, and removes the list if none is left.
    pub(super) fn retain(&mut self, pointer: &str, name: &str, keeps: &dyn Fn(&Value) -> bool) {
        let list = self.json.pointer_mut(pointer).and_then(|parent| parent.get_mut(name));
        let Some(Value::Array(list)) = list else { return };
        list.retain(keeps);
        if list.is_empty() {
            self.remove(pointer, &[name]);
        }
    }

    /// Returns the manifest that `kubectl apply` last sent, or `null`.
    pub(super) fn last_applied(&self) -> Value {
        let annotation = text(&self.json["metadata"]["annotations"][LAST_APPLIED]);
        serde_json::from_str(annotation).unwrap_or_default()
    }

    /// Returns whether a client set a field, given by its names in `managedFields`. What the API server assigns has no
    /// manager.
    pub(super) fn is_managed(&self, path: &[&str]) -> bool {
        items(&self.json["metadata"]["managedFields"]).any(|entry| {
            !path.iter().fold(&entry["fieldsV1"], |fields, name| &fields[name]).is_null()
        })
    }

    fn remove_server_fields(&mut self) {
        if !self.json["metadata"]["deletionTimestamp"].is_null() {
            self.retain("/metadata", "finalizers", &|it| !DELETION_FINALIZERS.contains(&text(it)));
        }
        if items(&self.json["metadata"]["ownerReferences"]).next().is_some() {
            self.note(Topic::Changed, say!("removed the owner references"));
        }
        self.remove("", &["status"]);
        self.remove("/metadata", &SERVER_METADATA);
        self.remove("/metadata/annotations", &[LAST_APPLIED]);
        if self.json["metadata"]["annotations"].as_object().is_some_and(serde_json::Map::is_empty) {
            self.remove("/metadata", &["annotations"]);
        }
    }

    /// `kubectl apply` adds the whole manifest to the annotations, and writes each of `<`, `>` and `&` as six bytes.
    fn check_size(&mut self) {
        let json = self.json.to_string();
        let applied = json.len() + 5 * json.matches(['<', '>', '&']).count();
        let annotations =
            self.json["metadata"]["annotations"].to_string().len() + LAST_APPLIED.len();
        if applied + annotations > ANNOTATION_BYTES_MAX {
            let advice =
                say!("too large for a plain `kubectl apply`; use `kubectl apply --server-side`");
            self.note(Topic::ToDo, advice);
        }
    }
}
