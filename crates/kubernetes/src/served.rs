//! Converts objects that the API server stores in a version that it does not serve, and so would not accept.

use serde_json::{Value, json};

/// Kubernetes stores a new stable kind in its beta version for one more release, but serves only `v1` by default. These
/// beta versions have the same fields as `v1`.
const SAME_AS_V1: [(&str, &str); 5] = [
    ("resource.k8s.io/v1beta2", "DeviceClass"),
    ("resource.k8s.io/v1beta2", "ResourceClaim"),
    ("resource.k8s.io/v1beta2", "ResourceClaimTemplate"),
    ("resource.k8s.io/v1beta2", "ResourceSlice"),
    ("storage.k8s.io/v1beta1", "VolumeAttributesClass"),
];

/// Changes such an object to `v1`. Other objects are unchanged.
pub(crate) fn convert(object: &mut Value) {
    let text = |field| object[field].as_str().unwrap_or_default().to_owned();
    let (api_version, kind) = (text("apiVersion"), text("kind"));
    if api_version == "apiextensions.k8s.io/v1beta1" && kind == "CustomResourceDefinition" {
        object.get_mut("spec").map(convert_definition);
    } else if !SAME_AS_V1.contains(&(&api_version, &kind)) {
        return;
    }
    let group = api_version.split('/').next().unwrap_or_default();
    object["apiVersion"] = format!("{group}/v1").into();
}

/// `v1beta1` has a field at the top of the spec if it is equal in all versions. `v1` has it in each version.
fn convert_definition(spec: &mut Value) {
    take(spec, "version");
    let shared = [
        ("schema", take(spec, "validation")),
        ("subresources", take(spec, "subresources")),
        ("additionalPrinterColumns", take(spec, "additionalPrinterColumns")),
        ("selectableFields", take(spec, "selectableFields")),
    ];
    for version in items(spec, "versions") {
        for (name, value) in &shared {
            put(version, name, value.clone());
        }
        for column in items(version, "additionalPrinterColumns") {
            let path = take(column, "JSONPath");
            put(column, "jsonPath", path);
        }
    }
    if let Some(conversion) = spec.get_mut("conversion") {
        let versions = take(conversion, "conversionReviewVersions");
        let webhook = take(conversion, "webhookClientConfig")
            .map(|config| json!({ "clientConfig": config, "conversionReviewVersions": versions }));
        put(conversion, "webhook", webhook);
    }
}

fn items<'a>(parent: &'a mut Value, name: &str) -> impl Iterator<Item = &'a mut Value> + use<'a> {
    parent.get_mut(name).and_then(Value::as_array_mut).into_iter().flatten()
}

fn take(parent: &mut Value, name: &str) -> Option<Value> {
    parent.as_object_mut()?.remove(name)
}

fn put(parent: &mut Value, name: &str, value: Option<Value>) {
    if let (Some(fields), Some(value)) = (parent.as_object_mut(), value) {
        fields.insert(name.into(), value);
    }
}
