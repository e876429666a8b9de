//! Checks what the notes and the guide say about Kubernetes, in a cluster with controllers and encryption.

use std::fs;

use serde_json::{Value, json};

use super::cluster::{Cluster, has_programs, printed};
use super::namespace::{kubectl, until};
use super::{DEFINITIONS, define};
use crate::real::{ours, quorarium, scratch};

#[test]
#[ignore = "long tier: needs kube-apiserver"]
fn advice_of_a_recovery_holds_in_a_real_cluster() {
    if !has_programs() {
        return;
    }
    let keys = typed_keys();
    let encryption = format!("--encryption-provider-config={keys}");
    let mut cluster = Cluster::start("advice", 1, &["--etcd-compaction-interval=0", &encryption]);
    cluster.start_controllers();
    define(&cluster, DEFINITIONS);
    a_paused_deployment_gets_its_pods_again(&cluster);
    replace_removes_a_later_field(&cluster);
    an_upgrade_must_force_conflicts(&cluster);
    a_repeated_key_needs_create(&cluster);
    an_encrypted_deletion_has_its_kind_and_no_time(&cluster, &keys);
}

/// Writes a configuration whose key has unused bits set, and returns its path.
fn typed_keys() -> String {
    let provider =
        json!({ "aescbc": { "keys": [{ "name": "typed", "secret": "a".repeat(42) + "5=" }] } });
    let configuration = json!({
        "apiVersion": "apiserver.config.k8s.io/v1", "kind": "EncryptionConfiguration",
        "resources": [{ "resources": ["blends.teashop.example"], "providers": [provider] }],
    });
    let path = scratch("advice-keys").join("keys.json");
    fs::write(&path, configuration.to_string()).unwrap();
    path.display().to_string()
}

/// Returns the manifests and notes of the current objects.
fn manifests(cluster: &Cluster, selection: &str) -> (String, String) {
    let snapshot = cluster.snapshot("now.db");
    let output = quorarium(&["objects", &snapshot, selection, "-n", "teashop", "--for-apply"]);
    let notes = String::from_utf8(output.stderr.clone()).unwrap();
    (printed(output), notes)
}

fn deployment(name: &str) -> Value {
    let [main, first] = ["main", "first"].map(|name| json!([{ "name": name, "image": "old" }]));
    let labels = json!({ "app": name });
    let template = json!({ "metadata": { "labels": labels }, "spec": { "containers": main, "initContainers": first } });
    json!({
        "apiVersion": "apps/v1", "kind": "Deployment", "metadata": { "name": name },
        "spec": { "replicas": 2, "selector": { "matchLabels": labels }, "template": template },
    })
}

fn rejection(cluster: &Cluster, arguments: &str, input: &str) -> String {
    let output = cluster.try_kubectl(&format!("{arguments} -n teashop"), input);
    assert!(!output.status.success(), "{input}");
    String::from_utf8(output.stderr).unwrap()
}

fn a_paused_deployment_gets_its_pods_again(cluster: &Cluster) {
    let replicas = "get deploy held -o jsonpath={.status.replicas}";
    kubectl(cluster, "create -f -", &deployment("held").to_string());
    until(cluster, replicas, "2");
    kubectl(cluster, "rollout pause deploy/held", "");
    kubectl(cluster, "set image deploy/held main=new", "");
    let (manifests, _) = manifests(cluster, "all");
    kubectl(cluster, "delete deploy held --cascade=foreground", "");
    kubectl(cluster, "apply --server-side -f -", &manifests);
    until(cluster, replicas, "2");
    assert_eq!(kubectl(cluster, "get pods -o jsonpath={..containers[0].image}", ""), "old old");
}

fn replace_removes_a_later_field(cluster: &Cluster) {
    kubectl(cluster, "create configmap rates --from-literal=eur=1", "");
    let (earlier, _) = manifests(cluster, "cm/rates");
    kubectl(cluster, r#"patch cm rates -p {"data":{"usd":"2"}}"#, "");
    kubectl(cluster, "replace -f -", &earlier);
    assert_eq!(kubectl(cluster, "get cm rates -o jsonpath={.data}", ""), r#"{"eur":"1"}"#);
}

fn an_upgrade_must_force_conflicts(cluster: &Cluster) {
    let upgrade = "apply --server-side --field-manager=helm -f -";
    let newer = deployment("held").to_string().replace("old", "newer");
    assert!(rejection(cluster, upgrade, &newer).contains(r#"with "kubectl""#));
    kubectl(cluster, &format!("{upgrade} --force-conflicts"), &newer);
}

fn a_repeated_key_needs_create(cluster: &Cluster) {
    let (named, port) = (json!({ "name": "a" }), json!({ "containerPort": 80 }));
    let repeats = [
        ("/spec/template/spec/containers/0", "env", &named),
        ("/spec/template/spec/containers/0", "ports", &port),
        ("/spec/template/spec/initContainers/0", "ports", &port),
        ("/spec/template/spec", "imagePullSecrets", &named),
        ("/spec/template/spec", "hostAliases", &json!({ "ip": "192.0.2.1", "hostnames": ["a"] })),
        ("/spec/template/metadata", "finalizers", &json!("a.test/a")),
    ]
    .map(|(parent, list, item)| {
        let mut object = deployment("twice");
        object.pointer_mut(parent).unwrap()[list] = json!([item, item]);
        ("deploy/twice", object)
    });
    let account = json!({ "apiVersion": "v1", "kind": "ServiceAccount", "metadata": named, "secrets": [named, named] });
    for (name, object) in repeats.into_iter().chain([("sa/a", account)]) {
        kubectl(cluster, "create -f -", &object.to_string());
        let (manifest, notes) = manifests(cluster, name);
        assert!(notes.contains("use `kubectl create -f`"), "{object}");
        kubectl(cluster, &format!("delete {name}"), "");
        assert!(
            rejection(cluster, "apply --server-side -f -", &manifest).contains("duplicate entries")
        );
        kubectl(cluster, "create --dry-run=server -f -", &manifest);
    }
}

fn an_encrypted_deletion_has_its_kind_and_no_time(cluster: &Cluster, keys: &str) {
    let metadata = json!({ "name": "green", "finalizers": ["a.test/a"] });
    let blend =
        json!({ "apiVersion": "teashop.example/v1", "kind": "Blend", "metadata": metadata });
    kubectl(cluster, "create -f -", &blend.to_string());
    kubectl(cluster, "delete blend green --wait=false", "");
    kubectl(cluster, r#"patch blend green --type=merge -p {"metadata":{"finalizers":null}}"#, "");
    let (snapshot, keys) = (cluster.snapshot("now.db"), format!("--encryption-config={keys}"));
    let row = ours(&["objects", &snapshot, "blends", "--deleted", "--json", &keys]);
    assert_eq!(row["kind"], "Blend");
    let history = printed(quorarium(&["history", &snapshot, row["key"].as_str().unwrap(), &keys]));
    let is_dated = history.lines().skip(1).map(|line| line.contains("kubectl-create"));
    assert_eq!(is_dated.collect::<Vec<_>>(), [true, false, false], "{history}");
}
