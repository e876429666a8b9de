//! Manifests for `kubectl apply`.

use kubernetes::Object;
use kubernetes::recovery::Manifest;
use serde_json::json;

use crate::forms::object;

fn applied(object: &Object) -> Object {
    Manifest::of(object).unwrap().object
}

#[test]
fn manifest_lacks_what_the_server_sets_or_would_reject() {
    let metadata = json!({
        "name": "web", "uid": "1", "deletionTimestamp": "2026-01-02T03:04:05Z", "ownerReferences": [{}],
        "labels": { "app": "web", "controller-uid": "1" },
    });
    let spec = json!({ "selector": {}, "template": { "metadata": { "labels": { "batch.kubernetes.io/controller-uid": "1" } } } });
    let job =
        object("batch/v1", "Job", json!({ "metadata": metadata, "spec": spec, "status": {} }));
    let expected = json!({
        "metadata": { "name": "web", "labels": { "app": "web" } }, "spec": { "template": { "metadata": { "labels": {} } } },
    });
    assert_eq!(applied(&job.at_revision(Some(5))), object("batch/v1", "Job", expected));
    let service = |ip: &str| {
        object("v1", "Service", json!({ "spec": { "clusterIP": ip, "clusterIPs": [ip] } }))
    };
    assert_eq!(applied(&service("10.0.0.7")).json()["spec"], json!({}));
    assert_eq!(applied(&service("None")), service("None"));
}

#[test]
fn manifest_has_a_version_that_the_api_server_serves() {
    let (schema, config) = (json!({ "openAPIV3Schema": {} }), json!({ "caBundle": "AA==" }));
    let stored = json!({ "spec": {
        "version": "v1", "validation": schema,
        "versions": [{ "name": "v1" }, { "name": "v2", "additionalPrinterColumns": [{ "JSONPath": ".a" }] }],
        "conversion": { "webhookClientConfig": config, "conversionReviewVersions": ["v1"] },
    } });
    let served = json!({ "spec": {
        "versions": [
            { "name": "v1", "schema": schema },
            { "name": "v2", "schema": schema, "additionalPrinterColumns": [{ "jsonPath": ".a" }] },
        ],
        "conversion": { "webhook": { "clientConfig": config, "conversionReviewVersions": ["v1"] } },
    } });
    let definition = |version, fields| object(version, "CustomResourceDefinition", fields);
    let manifest = applied(&definition("apiextensions.k8s.io/v1beta1", stored));
    assert_eq!(manifest, definition("apiextensions.k8s.io/v1", served));
    let claim = |version| object(version, "ResourceClaim", json!({}));
    assert_eq!(applied(&claim("resource.k8s.io/v1beta2")), claim("resource.k8s.io/v1"));
    assert_eq!(applied(&claim("resource.k8s.io/v1beta1")), claim("resource.k8s.io/v1beta1"));
}

#[test]
fn manifest_lacks_the_finalizers_that_a_deletion_added() {
    let kept = |time: Option<&str>, finalizers: &[&str]| {
        let metadata = json!({ "deletionTimestamp": time, "finalizers": finalizers });
        let pod = object("v1", "Pod", json!({ "metadata": metadata }));
        applied(&pod).json()["metadata"].get("finalizers").cloned()
    };
    let time = Some("2026-01-02T03:04:05Z");
    assert_eq!(kept(time, &["orphan", "a.test/own"]), Some(json!(["a.test/own"])));
    assert_eq!(kept(time, &["customresourcecleanup.apiextensions.k8s.io"]), None);
    assert_eq!(kept(None, &["orphan"]), Some(json!(["orphan"])));
}
