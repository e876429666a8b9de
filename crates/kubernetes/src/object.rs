//! A decoded object, and the forms in which it is shown.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use etcd_datadir::Version;
use etcd_datadir::masking::is_secret_key;
use serde::Serialize;
use serde_json::{Map, Value};

use crate::decode::{DecodeError, decode};

/// Fields of the metadata that the API server sets.
const SERVER_METADATA: [&str; 8] = [
    "creationTimestamp",
    "deletionGracePeriodSeconds",
    "deletionTimestamp",
    "generation",
    "managedFields",
    "resourceVersion",
    "selfLink",
    "uid",
];

/// Finalizers that the API server adds when it starts a deletion. They would change how the next deletion works.
const DELETION_FINALIZERS: [&str; 3] =
    ["customresourcecleanup.apiextensions.k8s.io", "foregroundDeletion", "orphan"];

/// Labels that tie the Pods of a Job to the uid of the Job.
const JOB_LABELS: [&str; 2] = ["controller-uid", "batch.kubernetes.io/controller-uid"];

/// A JSON object with an `apiVersion` and a `kind`. Its fields are sorted by name, as `kubectl` prints them.
#[derive(Debug, Clone, PartialEq, Serialize)]
#[serde(transparent)]
pub struct Object {
    json: Value,
    #[serde(skip)]
    has_unknown_fields: bool,
    /// The key identifies a Secret whose kind is damaged.
    #[serde(skip)]
    has_secret_key: bool,
}

impl Object {
    pub(crate) fn new(json: Value, has_unknown_fields: bool) -> Result<Object, DecodeError> {
        let object = Object { json, has_unknown_fields, has_secret_key: false };
        let is_typed = !object.api_version().is_empty() && !object.kind().is_empty();
        if is_typed { Ok(object) } else { Err(DecodeError::NotAnObject) }
    }

    /// Decodes the value of a put, and sets its `resourceVersion`.
    pub fn of_version(version: &Version) -> Result<Object, DecodeError> {
        let object = decode(version.value.as_deref().unwrap_or_default())?;
        Ok(Object {
            has_secret_key: is_secret_key(&version.key),
            ..object.at_revision(version.revision)
        })
    }

    /// Returns all fields.
    pub fn json(&self) -> &Value {
        &self.json
    }

    /// Returns the group and version, such as `apps/v1`.
    pub fn api_version(&self) -> &str {
        self.json["apiVersion"].as_str().unwrap_or_default()
    }

    /// Returns the kind, such as `Deployment`.
    pub fn kind(&self) -> &str {
        self.json["kind"].as_str().unwrap_or_default()
    }

    /// Returns a string of the metadata, such as `name`. It is empty if the object has none.
    pub fn metadata(&self, field: &str) -> &str {
        self.json["metadata"][field].as_str().unwrap_or_default()
    }

    /// Returns whether some protobuf fields are shown by number.
    pub fn has_unknown_fields(&self) -> bool {
        self.has_unknown_fields
    }

    /// Returns whether the object holds passwords or keys.
    pub fn is_secret(&self) -> bool {
        self.has_secret_key || (self.api_version(), self.kind()) == ("v1", "Secret")
    }

    /// Sets `resourceVersion`. It is not stored: the API server takes it from the key's `mod_revision`.
    #[must_use]
    pub fn at_revision(mut self, revision: Option<i64>) -> Object {
        if let (Some(metadata), Some(revision)) = (self.fields("/metadata"), revision) {
            metadata.insert("resourceVersion".into(), revision.to_string().into());
        }
        self
    }

    /// Removes `managedFields`, as `kubectl get` does.
    #[must_use]
    pub fn without_managed_fields(mut self) -> Object {
        self.remove("/metadata", &["managedFields"]);
        self
    }

    /// Replaces the values of a Secret with [`HIDDEN`](crate::HIDDEN). Other kinds are unchanged.
    ///
    /// Annotations are masked too, because `kubectl apply` and other tools copy the data into them.
    #[must_use]
    pub fn masked(mut self) -> Object {
        if self.is_secret() {
            crate::masking::mask_secret(&mut self.json);
        }
        self
    }

    /// Moves each value of a Secret that is text from `data` to `stringData`, which is not in base64. Other kinds are
    /// unchanged.
    #[must_use]
    pub fn with_string_data(mut self) -> Object {
        let text = |(name, value): (&String, &Value)| {
            let text = String::from_utf8(STANDARD.decode(value.as_str()?).ok()?).ok()?;
            Some((name.clone(), Value::from(text)))
        };
        let data = self.json["data"].as_object().filter(|_| self.is_secret());
        let texts: Map<String, Value> = data.into_iter().flatten().filter_map(text).collect();
        if let Some(data) = self.fields("/data").filter(|_| !texts.is_empty()) {
            data.retain(|name, _| !texts.contains_key(name));
            if data.is_empty() {
                self.remove("", &["data"]);
            }
            self.json["stringData"] = texts.into();
        }
        self
    }

    /// Returns a manifest that `kubectl apply` accepts, in the same cluster or another.
    ///
    /// It lacks the status and the metadata that the server sets. It also lacks owner references: the garbage collector
    /// would delete the object at once if its owner is gone. Fields that are only known by number are removed. A
    /// version that is stored but not served, such as `v1beta1` of a CRD, is converted to `v1`.
    #[must_use]
    pub fn for_apply(mut self) -> Object {
        crate::served::convert(&mut self.json);
        self.remove_deletion_finalizers();
        self.remove("", &["status"]);
        self.remove("/metadata", &SERVER_METADATA);
        self.remove("/metadata", &["ownerReferences"]);
        self.remove("/metadata/annotations", &["kubectl.kubernetes.io/last-applied-configuration"]);
        match (self.api_version(), self.kind()) {
            ("v1", "Service") => self.release_addresses(),
            ("v1", "PersistentVolume") => {
                self.remove("/spec/claimRef", &["uid", "resourceVersion"]);
            }
            ("batch/v1", "Job") if self.json["spec"]["manualSelector"] != true => {
                self.remove("/spec", &["selector"]);
                self.remove("/metadata/labels", &JOB_LABELS);
                self.remove("/spec/template/metadata/labels", &JOB_LABELS);
            }
            _ => {}
        }
        if self.fields("/metadata/annotations").is_some_and(|left| left.is_empty()) {
            self.remove("/metadata", &["annotations"]);
        }
        if std::mem::take(&mut self.has_unknown_fields) {
            remove_numbered(&mut self.json);
        }
        self
    }

    fn remove_deletion_finalizers(&mut self) {
        let is_deleting = !self.metadata("deletionTimestamp").is_empty();
        let finalizers = self.json.pointer_mut("/metadata/finalizers").filter(|_| is_deleting);
        let Some(Value::Array(finalizers)) = finalizers else { return };
        finalizers.retain(|name| DELETION_FINALIZERS.iter().all(|added| name != added));
        if finalizers.is_empty() {
            self.remove("/metadata", &["finalizers"]);
        }
    }

    /// Another Service may have the cluster IP by now. `None` marks a headless Service, and stays.
    fn release_addresses(&mut self) {
        if self.json["spec"]["clusterIP"] != "None" {
            self.remove("/spec", &["clusterIP", "clusterIPs"]);
        }
    }

    fn fields(&mut self, pointer: &str) -> Option<&mut Map<String, Value>> {
        self.json.pointer_mut(pointer)?.as_object_mut()
    }

    fn remove(&mut self, pointer: &str, names: &[&str]) {
        if let Some(fields) = self.fields(pointer) {
            fields.retain(|name, _| !names.contains(&name.as_str()));
        }
    }
}

fn remove_numbered(value: &mut Value) {
    if let Some(fields) = value.as_object_mut() {
        fields.retain(|name, _| !name.starts_with('#'));
        fields.values_mut().for_each(remove_numbered);
    }
    value.as_array_mut().into_iter().flatten().for_each(remove_numbered);
}
