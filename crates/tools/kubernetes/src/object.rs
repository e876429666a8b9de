//! A decoded object, and the forms in which it is shown.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use etcd_datadir::Version;
use etcd_fields::masking::is_secret_key;
use serde::Serialize;
use serde_json::{Map, Value};

use crate::decode::{DecodeError, Encryption, Keyring, decode};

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
    #[serde(skip)]
    was_encrypted: bool,
}

impl Object {
    pub(crate) fn new(json: Value, has_unknown_fields: bool) -> Result<Object, DecodeError> {
        let object =
            Object { json, has_unknown_fields, has_secret_key: false, was_encrypted: false };
        let is_typed = !object.api_version().is_empty() && !object.kind().is_empty();
        if is_typed { Ok(object) } else { Err(DecodeError::NotAnObject) }
    }

    /// Decrypts and decodes the value of a put, and sets its `resourceVersion`.
    pub fn of_version(version: &Version, keyring: &Keyring) -> Result<Object, DecodeError> {
        let value = version.value.as_deref().unwrap_or_default();
        let object = decode(&keyring.decrypt(&version.key, value)?)?;
        Ok(Object {
            was_encrypted: Encryption::of(value).is_some(),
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

    /// Returns whether the stored value is encrypted.
    pub fn was_encrypted(&self) -> bool {
        self.was_encrypted
    }

    /// Returns whether the object holds passwords or keys.
    pub fn is_secret(&self) -> bool {
        self.has_secret_key || (self.api_version(), self.kind()) == ("v1", "Secret")
    }

    /// Sets `resourceVersion`. It is not stored: the API server takes it from the key's `mod_revision`.
    #[must_use]
    pub fn at_revision(mut self, revision: Option<i64>) -> Object {
        if let (Some(metadata), Some(revision)) = (fields(&mut self.json, "/metadata"), revision) {
            metadata.insert("resourceVersion".into(), revision.to_string().into());
        }
        self
    }

    /// Removes `managedFields`, as `kubectl get` does.
    #[must_use]
    pub fn without_managed_fields(mut self) -> Object {
        remove(&mut self.json, "/metadata", &["managedFields"]);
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
        if let Some(data) = fields(&mut self.json, "/data").filter(|_| !texts.is_empty()) {
            data.retain(|name, _| !texts.contains_key(name));
            if data.is_empty() {
                remove(&mut self.json, "", &["data"]);
            }
            self.json["stringData"] = texts.into();
        }
        self
    }

    /// Returns the object with other fields, for a manifest.
    pub(crate) fn with_json(&self, json: Value) -> Object {
        Object { json, has_unknown_fields: false, ..*self }
    }
}

/// Splits an `apiVersion` into group and version. The core group is empty.
pub(crate) fn group_and_version(api_version: &str) -> (&str, &str) {
    api_version.split_once('/').unwrap_or(("", api_version))
}

/// Returns the map at a JSON pointer.
pub(crate) fn fields<'a>(json: &'a mut Value, pointer: &str) -> Option<&'a mut Map<String, Value>> {
    json.pointer_mut(pointer)?.as_object_mut()
}

/// Removes fields from the map at a JSON pointer.
pub(crate) fn remove(json: &mut Value, pointer: &str, names: &[&str]) {
    if let Some(fields) = fields(json, pointer) {
        fields.retain(|name, _| !names.contains(&name.as_str()));
    }
}

/// Yields the items of a list, and nothing for any other value.
pub(crate) fn items(list: &Value) -> impl Iterator<Item = &Value> + Clone {
    list.as_array().into_iter().flatten()
}

/// Returns a string, or an empty string for any other value.
pub(crate) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}
