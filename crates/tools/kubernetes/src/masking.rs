//! Masks the fields of a decoded Secret.
//!
//! A damaged Secret may still decode, with its data in another field. Only known fields are therefore shown, and only
//! if they have no control character. Valid names and labels have none, and misread protobuf has one in its tags.

use serde_json::Value;

use crate::HIDDEN;

const PUBLIC: [&str; 5] = ["apiVersion", "immutable", "kind", "metadata", "type"];

/// All fields of `ObjectMeta` except `annotations`.
const PUBLIC_METADATA: [&str; 14] = [
    "creationTimestamp",
    "deletionGracePeriodSeconds",
    "deletionTimestamp",
    "finalizers",
    "generateName",
    "generation",
    "labels",
    "managedFields",
    "name",
    "namespace",
    "ownerReferences",
    "resourceVersion",
    "selfLink",
    "uid",
];

/// Replaces every value that may be confidential with [`HIDDEN`].
pub(crate) fn mask_secret(secret: &mut Value) {
    hide_except(secret, &PUBLIC);
    if let Some(metadata) = secret.get_mut("metadata") {
        hide_except(metadata, &PUBLIC_METADATA);
        hide_unrelated_name_prefix(metadata);
    }
    hide_misread(secret);
}

/// Masks the end of a field name or path that includes a value. In a path, control characters may be escaped.
pub(crate) fn mask_name(name: &mut String) {
    if let Some(end) = name.find(|letter: char| letter.is_control() || letter == '\\') {
        name.replace_range(end.., HIDDEN);
    }
}

/// After a wrong length, an annotation's key and value are read as `name` and `generateName`, which have their numbers.
fn hide_unrelated_name_prefix(metadata: &mut Value) {
    let (name, prefix) = (metadata["name"].as_str(), metadata["generateName"].as_str());
    if prefix.is_some_and(|prefix| !name.unwrap_or_default().starts_with(prefix)) {
        metadata["generateName"] = HIDDEN.into();
    }
}

fn hide_except(value: &mut Value, public: &[&str]) {
    let fields = value.as_object_mut().into_iter().flatten();
    fields.filter(|(name, _)| !public.contains(&name.as_str())).for_each(|(_, value)| hide(value));
}

/// Keeps the names in a map, and hides everything else.
fn hide(value: &mut Value) {
    match value.as_object_mut() {
        Some(fields) => fields.values_mut().for_each(|field| *field = HIDDEN.into()),
        None => *value = HIDDEN.into(),
    }
}

/// Hides text with control characters, and protobuf fields that are known only by number.
fn hide_misread(value: &mut Value) {
    match value {
        Value::String(text) if text.contains(char::is_control) => *value = HIDDEN.into(),
        Value::Array(items) => items.iter_mut().for_each(hide_misread),
        Value::Object(fields) => {
            for (mut name, mut field) in std::mem::take(fields) {
                if name.starts_with('#') || name.contains(char::is_control) {
                    mask_name(&mut name);
                    field = HIDDEN.into();
                }
                hide_misread(&mut field);
                fields.insert(name, field);
            }
        }
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
    }
}
