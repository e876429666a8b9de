//! Manifests for `kubectl apply`.

use kubernetes::Object;
use kubernetes::recovery::Manifest;
use serde_json::json;

use crate::forms::object;

const TOKEN_PATH: &str = "/var/run/secrets/kubernetes.io/serviceaccount";

fn applied(object: &Object) -> Object {
    Manifest::of(object).unwrap().object
}

fn notes(object: &Object) -> String {
    let notes = Manifest::of(object).unwrap().notes;
    notes.iter().map(|(_, message)| message.english()).collect()
}

#[test]
fn manifest_of_a_service_keeps_the_address_and_ports_that_its_owner_chose() {
    let ports = json!([{ "port": 53, "protocol": "UDP", "nodePort": 30053 }, { "port": 80, "protocol": "TCP", "nodePort": 31999 }]);
    let spec = json!({ "clusterIP": "10.0.0.10", "clusterIPs": ["10.0.0.10"], "ports": ports });
    let managed = json!({ "f:spec": { "f:clusterIP": {}, "f:ports": { r#"k:{"port":53,"protocol":"UDP"}"#: { "f:nodePort": {} } } } });
    let sent = json!({ "spec": { "clusterIP": "10.0.0.10", "ports": [{ "nodePort": 30053 }] } });
    let records = [
        json!({ "managedFields": [{ "fieldsV1": managed }] }),
        json!({ "annotations": { "kubectl.kubernetes.io/last-applied-configuration": sent.to_string() } }),
    ];
    for metadata in records {
        let service = object("v1", "Service", json!({ "metadata": metadata, "spec": spec }));
        let mut expected = spec.clone();
        expected["ports"][1] = json!({ "port": 80, "protocol": "TCP" });
        assert_eq!(applied(&service).json()["spec"], expected);
        assert_eq!(notes(&service), "gets new node ports in place of 31999");
    }
}

#[test]
fn manifest_of_a_pod_lacks_what_was_added_after_its_creation() {
    let mounts = json!([{ "name": "web-token-x7k2p", "mountPath": TOKEN_PATH }]);
    let spec = json!({
        "nodeName": "node-1", "priority": 0, "ephemeralContainers": [{ "name": "debugger" }], "serviceAccountName": "web",
        "volumes": [{ "name": "web-token-x7k2p", "secret": { "secretName": "web-token-x7k2p" } }, { "name": "web-token-store" }],
        "containers": [{ "name": "web", "volumeMounts": mounts }],
    });
    let expected = json!({
        "serviceAccountName": "web", "volumes": [{ "name": "web-token-store" }], "containers": [{ "name": "web" }],
    });
    assert_eq!(applied(&object("v1", "Pod", json!({ "spec": spec }))).json()["spec"], expected);
}

#[test]
fn manifest_that_is_too_large_for_an_annotation_says_so() {
    let of = |text: String| notes(&object("v1", "ConfigMap", json!({ "data": { "a": text } })));
    assert_eq!(of("a".repeat(250_000)), "");
    for text in ["a".repeat(350_000), "<".repeat(50_000)] {
        assert!(of(text).contains("--server-side"));
    }
}

#[test]
fn manifest_advice_has_no_name_that_a_shell_would_run() {
    let claim =
        object("v1", "PersistentVolumeClaim", json!({ "spec": { "volumeName": "a; reboot" } }));
    assert!(notes(&claim).contains("kubectl patch pv NAME ") && !notes(&claim).contains("reboot"));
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
    // `v1` has this field one level deeper.
    let spec = json!({ "spec": { "devices": { "requests": [{ "deviceClassName": "gpu" }] } } });
    let older = object("resource.k8s.io/v1beta1", "ResourceClaim", spec);
    assert_eq!(applied(&older), older);
    assert!(notes(&older).contains("stored as resource.k8s.io/v1beta1"));
    let range =
        |version| object(version, "ServiceCIDR", json!({ "spec": { "cidrs": ["10.0.0.0/24"] } }));
    assert_eq!(applied(&range("networking.k8s.io/v1beta1")), range("networking.k8s.io/v1"));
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

#[test]
fn manifest_of_a_pod_keeps_volumes_that_are_only_named_like_a_token() {
    let name = "default-token-tmpfs";
    for (volume, path) in [
        (json!({ "name": name, "emptyDir": {} }), TOKEN_PATH),
        (json!({ "name": name, "secret": { "secretName": "login" } }), TOKEN_PATH),
        (json!({ "name": name, "secret": { "secretName": name } }), "/login"),
    ] {
        let containers = json!([{ "volumeMounts": [{ "name": name, "mountPath": path }] }]);
        let spec = json!({ "serviceAccountName": "default", "volumes": [volume], "containers": containers });
        let pod = object("v1", "Pod", json!({ "spec": spec }));
        assert_eq!(applied(&pod), pod);
    }
}

#[test]
fn manifest_with_a_repeated_list_key_advises_create() {
    let of = |container| {
        let spec = json!({ "template": { "spec": { "containers": [{ "env": [{ "name": "A" }] }, container] } } });
        notes(&object("apps/v1", "Deployment", json!({ "spec": spec })))
    };
    let repeated = of(json!({ "env": [{ "name": "A", "value": "1" }, { "name": "A" }] }));
    assert!(repeated.ends_with("in spec.template.spec.containers.env; use `kubectl create -f`"));
    let port = |protocol| json!({ "containerPort": 53, "protocol": protocol });
    assert!(of(json!({ "ports": [port("TCP"), port("TCP")] })).contains("containers.ports"));
    assert_eq!(of(json!({ "env": [{ "name": "A" }], "ports": [port("TCP"), port("UDP")] })), "");
}

#[test]
fn manifest_of_a_workload_in_a_rollout_says_so() {
    for (kind, all, updated) in [
        ("Deployment", "replicas", "updatedReplicas"),
        ("StatefulSet", "replicas", "updatedReplicas"),
        ("DaemonSet", "currentNumberScheduled", "updatedNumberScheduled"),
    ] {
        let of = |status| notes(&object("apps/v1", kind, json!({ "status": status })));
        assert!(of(json!({ all: 2 })).contains("not all Pods were up to date"), "{kind}");
        assert_eq!(of(json!({ all: 2, updated: 2 })), "", "{kind}");
    }
}
