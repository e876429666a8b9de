//! Converts an object that is stored in an alpha or beta version to the stable version.
//!
//! An object stays in its stored version until it is written again, and a new stable kind is stored in its beta version
//! for one more release. Most kinds became stable without a change. A conversion therefore counts only if the stable
//! schema has every field of the result. Otherwise the object keeps its version, and a note names it.

use phrase::say;
use serde_json::{Value, json};

use super::manifest::Draft;
use super::notes::Topic;
use crate::decode::fit::fit;
use crate::decode::schema::{self, Message};
use crate::object::text;

pub(super) fn to_served_version(draft: &mut Draft) {
    let (stored, kind) = (text(&draft.json["apiVersion"]).to_owned(), text(&draft.json["kind"]));
    let converted = match (stored.as_str(), kind) {
        // Every cluster stores these in beta, so the user need not hear of it.
        ("apiextensions.k8s.io/v1beta1", "CustomResourceDefinition") => {
            draft.json.get_mut("spec").map(definition);
            draft.json["apiVersion"] = "apiextensions.k8s.io/v1".into();
            return;
        }
        ("apiregistration.k8s.io/v1beta1", "APIService") => {
            draft.json["apiVersion"] = "apiregistration.k8s.io/v1".into();
            return;
        }
        _ => match schema::kind(&stored, kind) {
            Some(old) if !old.is_stable() => to_stable(draft.json.clone(), old),
            _ => return,
        },
    };
    if let Some(converted) = converted {
        let served = text(&converted["apiVersion"]);
        draft.note(Topic::Changed, say!("converted from {stored} to {served}"));
        draft.json = converted;
    } else {
        let advice = say!(
            "stored as {stored}; if the cluster does not serve that version, convert the manifest by hand"
        );
        draft.note(Topic::ToDo, advice);
    }
}

fn to_stable(mut object: Value, old: &Message) -> Option<Value> {
    let is_successor = |new: &&Message| {
        new.name == old.name
            && new.is_stable()
            && (new.group() == old.group() || old.group() == "extensions")
    };
    // `autoscaling/v2beta2` became `v2`, although there is a `v1`.
    let new = schema::kinds()
        .filter(is_successor)
        .max_by_key(|new| old.api_version.starts_with(new.api_version))?;
    if let Some(spec) = object.get_mut("spec") {
        match old.name {
            "Ingress" => ingress(spec),
            "PodDisruptionBudget" => disruption_budget(spec),
            "PriorityLevelConfiguration" => {
                if let Some(limited) = spec.get_mut("limited") {
                    rename(limited, "assuredConcurrencyShares", "nominalConcurrencyShares");
                }
            }
            _ => {}
        }
    }
    object["apiVersion"] = new.api_version.into();
    let misfits = fit(&mut object, new);
    (misfits.removed.is_empty() && misfits.foreign.is_empty()).then_some(object)
}

fn ingress(spec: &mut Value) {
    rename(spec, "backend", "defaultBackend");
    spec.get_mut("defaultBackend").map(backend);
    for http in items(spec, "rules").filter_map(|rule| rule.get_mut("http")) {
        for path in items(http, "paths") {
            path.get_mut("backend").map(backend);
            let of_type = take(path, "pathType").filter(|it| !it.is_null());
            put(path, "pathType", of_type.or_else(|| Some("ImplementationSpecific".into())));
        }
    }
}

fn backend(backend: &mut Value) {
    let (name, port) = (take(backend, "serviceName"), take(backend, "servicePort"));
    let port = match port {
        Some(Value::String(name)) => json!({ "name": name }),
        number => json!({ "number": number }),
    };
    put(backend, "service", name.map(|name| json!({ "name": name, "port": port })));
}

/// An empty selector matches no Pod in `v1beta1`, and every Pod in `v1`. The API server converts it in this way.
fn disruption_budget(spec: &mut Value) {
    if spec["selector"] == json!({}) {
        let key = "pdb.kubernetes.io/deprecated-v1beta1-empty-selector-match";
        spec["selector"] = json!({ "matchExpressions": [{ "key": key, "operator": "Exists" }] });
    }
}

/// `v1beta1` has a field at the top of the spec if it is equal in all versions. `v1` has it in each version.
fn definition(spec: &mut Value) {
    take(spec, "version");
    let shared = [
        ("schema", take(spec, "validation")),
        ("subresources", take(spec, "subresources")),
        ("additionalPrinterColumns", take(spec, "additionalPrinterColumns")),
        ("selectableFields", take(spec, "selectableFields")),
    ];
    let keeps_unknown = spec["preserveUnknownFields"] == true;
    if keeps_unknown {
        take(spec, "preserveUnknownFields");
    }
    for version in items(spec, "versions") {
        for (name, value) in &shared {
            put(version, name, value.clone());
        }
        for column in items(version, "additionalPrinterColumns") {
            rename(column, "JSONPath", "jsonPath");
        }
        if keeps_unknown {
            let mut schema =
                take(version, "schema").and_then(|mut it| take(&mut it, "openAPIV3Schema"));
            keep_unknown_fields(schema.get_or_insert_with(|| json!({})));
            put(version, "schema", Some(json!({ "openAPIV3Schema": schema })));
        }
    }
    if let Some(conversion) = spec.get_mut("conversion") {
        let versions = take(conversion, "conversionReviewVersions");
        let webhook = take(conversion, "webhookClientConfig")
            .map(|config| json!({ "clientConfig": config, "conversionReviewVersions": versions }));
        put(conversion, "webhook", webhook);
    }
}

/// `v1` rejects `preserveUnknownFields`. It needs the setting in each object of the schema, or it prunes their fields.
fn keep_unknown_fields(schema: &mut Value) {
    if schema["type"] == "object" || !schema["properties"].is_null() || *schema == json!({}) {
        put(schema, "type", Some("object".into()));
        put(schema, "x-kubernetes-preserve-unknown-fields", Some(true.into()));
    }
    let properties = schema.get_mut("properties").and_then(Value::as_object_mut);
    // The API server defines the metadata, and rejects further settings for it.
    let properties = properties.into_iter().flatten().filter(|(name, _)| *name != "metadata");
    properties.for_each(|(_, property)| keep_unknown_fields(property));
    for inner in ["items", "additionalProperties"] {
        schema.get_mut(inner).map(keep_unknown_fields);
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

fn rename(parent: &mut Value, old: &str, new: &str) {
    let value = take(parent, old);
    put(parent, new, value);
}
