//! Compares what the CLI reads from a snapshot with the responses of a real kube-apiserver that wrote the snapshot.
//!
//! The tests create objects of more than 40 kinds, and check that:
//!
//! - Our JSON for every object equals the API server's response, except for [`DIFFERENT_WHEN_READ`].
//! - `kubectl apply` recreates every deleted object from the output of `objects --for-apply`, also from the WAL.
//! - With kube-controller-manager, a deleted namespace works after the guide's recovery, from the WAL and from a backup:
//!   nothing is rejected, the claim binds, and no finished Job runs again.
//! - `verify` names a damaged object that makes a list request fail.

mod advice;
mod cluster;
mod namespace;
mod scenes;

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use self::cluster::{Cluster, WITHOUT_CONTROLLERS, has_programs, printed};
use crate::real::{ours, quorarium};

const DEFINITIONS: &str = include_str!("definitions.yaml");
const OBJECTS: &str = include_str!("objects.yaml");

/// Fields in which a stored object differs from the API server's response, by kind and JSON pointer.
const DIFFERENT_WHEN_READ: [(&str, &str); 8] = [
    // The API server stores these kinds in a beta version, and converts them. Only the CRD has other fields.
    ("CustomResourceDefinition", "/apiVersion"),
    ("CustomResourceDefinition", "/spec"),
    ("ResourceClaimTemplate", "/apiVersion"),
    ("VolumeAttributesClass", "/apiVersion"),
    // The API server fills in these defaults when it reads.
    ("Job", "/metadata/labels"),
    ("PersistentVolumeClaim", "/status/phase"),
    ("StatefulSet", "/spec/volumeClaimTemplates/0/apiVersion"),
    ("StatefulSet", "/spec/volumeClaimTemplates/0/kind"),
];

/// Fields that the API server assigns again when an object is recreated.
const DIFFERENT_WHEN_RECREATED: [(&str, &str); 16] = [
    ("", "/status"),
    ("", "/metadata/uid"),
    ("", "/metadata/managedFields"),
    ("", "/metadata/resourceVersion"),
    ("", "/metadata/creationTimestamp"),
    ("", "/metadata/annotations/kubectl.kubernetes.io~1last-applied-configuration"),
    // Another Service may have the address or the ports by now. Those that the owner chose stay: see `namespace`.
    ("Service", "/spec/clusterIP"),
    ("Service", "/spec/clusterIPs"),
    ("Service", "/spec/ports/0/nodePort"),
    ("Service", "/spec/ports/1/nodePort"),
    ("Service", "/spec/healthCheckNodePort"),
    // The generated selector and its labels contain the uid.
    ("Job", "/spec/selector"),
    ("Job", "/metadata/labels/controller-uid"),
    ("Job", "/metadata/labels/batch.kubernetes.io~1controller-uid"),
    ("Job", "/spec/template/metadata/labels/controller-uid"),
    ("Job", "/spec/template/metadata/labels/batch.kubernetes.io~1controller-uid"),
];

/// Objects by kind, namespace and name.
type Objects = BTreeMap<[String; 3], Value>;

/// One cluster serves all steps, because the API server takes long to start.
#[test]
#[ignore = "long tier: needs kube-apiserver"]
fn objects_equal_the_api_server_s_and_can_be_recovered() {
    if !has_programs() {
        return;
    }
    // Without the watch cache, every read decodes what etcd stores.
    let cluster = Cluster::start(
        "kubernetes",
        1,
        &["--etcd-compaction-interval=0", "--watch-cache=false", WITHOUT_CONTROLLERS],
    );
    define(&cluster, DEFINITIONS);
    cluster.kubectl("create -f -", OBJECTS);
    every_object_equals_the_response(&cluster);
    deleted_objects_are_applied_again(&cluster);
    a_compacted_object_is_recovered_from_the_wal(&cluster);
    verify_names_the_object_that_breaks_a_list(&cluster);
}

fn every_object_equals_the_response(cluster: &Cluster) {
    let types = cluster.kubectl("api-resources --verbs=watch -o name", "");
    // events.k8s.io is a second view of the same Events.
    let types: Vec<&str> = types.lines().filter(|name| *name != "events.events.k8s.io").collect();
    let list = || get(cluster, &format!("{} --all-namespaces", types.join(",")), "");
    // The API server renews its own Lease, so the snapshot has the version of one of the two lists.
    let (earlier, snapshot, later) = (list(), cluster.snapshot("created.db"), list());
    let (mut found, mut seen) = (Vec::new(), BTreeSet::new());
    for line in printed(quorarium(&["objects", &snapshot, "--json"])).lines() {
        let line: Value = serde_json::from_str(line).unwrap();
        let stored = ours(&["get", &snapshot, text(&line["key"]), "-o", "json"]);
        let id = ["kind", "namespace", "name"].map(|field| text(&line[field]).to_owned());
        let version = |object: &Value| object["metadata"]["resourceVersion"].clone();
        let response = later.get(&id).unwrap_or_else(|| panic!("the API server has no {id:?}"));
        let response = if version(response) == version(&stored) { response } else { &earlier[&id] };
        found.extend(differences(response, &stored, &DIFFERENT_WHEN_READ));
        seen.insert(id);
    }
    assert!(found.is_empty(), "{}", found.join("\n"));
    assert_eq!(seen, later.into_keys().collect());
}

fn deleted_objects_are_applied_again(cluster: &Cluster) {
    let both = [DEFINITIONS, OBJECTS].join("---\n");
    let before = get(cluster, "-f -", &both);
    let kinds: BTreeSet<&String> = before.keys().map(|[kind, ..]| kind).collect();
    assert!(kinds.len() >= 40, "{kinds:?}");
    cluster.kubectl("delete --wait=false --cascade=background -f -", OBJECTS);
    cluster.kubectl("delete --wait=false -f -", DEFINITIONS);
    // No controller runs that would finish the deletion of the namespace.
    let namespace = r#"{"apiVersion":"v1","kind":"Namespace","metadata":{"name":"teashop"}}"#;
    cluster.kubectl("replace --raw /api/v1/namespaces/teashop/finalize -f -", namespace);
    cluster.kubectl("wait --for=delete -f -", DEFINITIONS);

    let snapshot = cluster.snapshot("deleted.db");
    let manifests = |are_definitions: bool| {
        let is_definition = |object: &Value| object["metadata"]["labels"]["proof"] == "definition";
        let chosen = before.iter().filter(|(_, object)| is_definition(object) == are_definitions);
        chosen.map(|(id, _)| recover(&snapshot, id)).collect::<Vec<_>>().join("---\n")
    };
    define(cluster, &manifests(true));
    cluster.kubectl("apply -f -", &manifests(false));
    assert_recreated(&before, &get(cluster, "-f -", &both));
}

fn a_compacted_object_is_recovered_from_the_wal(cluster: &Cluster) {
    let config_map = "configmap awkward -n teashop";
    cluster.kubectl(&format!("label {config_map} version=last"), "");
    let before = get(cluster, config_map, "");
    cluster.kubectl(&format!("delete {config_map}"), "");
    cluster.compact();
    let deleted = quorarium(&["objects", &cluster.snapshot("compacted.db"), "--deleted", "--json"]);
    let is_in_free_page =
        |row: &str| row.contains("\"free_page\":") || row.contains("\"bytes\":null");
    assert!(printed(deleted).lines().all(is_in_free_page), "the keys no longer have the object");
    let manifest = recover(&cluster.data_directory(), before.keys().next().unwrap());
    cluster.kubectl("apply -f -", &manifest);
    assert_recreated(&before, &get(cluster, config_map, ""));
}

fn verify_names_the_object_that_breaks_a_list(cluster: &Cluster) {
    let (key, intact) = ("/registry/deployments/teashop/web", cluster.snapshot("intact.db"));
    assert!(!printed(quorarium(&["verify", &intact])).contains(key));
    // A copy through `etcdctl get --print-value-only` adds this newline.
    let value = [quorarium(&["get", &intact, key, "--raw"]).stdout, b"\n".into()].concat();
    assert!(value.starts_with(b"k8s\0"));
    cluster.etcdctl(&["put", key], &value);
    let list = "get deployments --all-namespaces";
    assert!(!cluster.try_kubectl(list, "").status.success());

    let verified = quorarium(&["verify", &cluster.snapshot("damaged.db")]);
    let report = String::from_utf8(verified.stdout).unwrap();
    assert!(report.contains(key), "{report}");
    cluster.etcdctl(&["del", key], b"");
    cluster.kubectl(list, "");
}

/// Applies the namespace and the CRD, and waits until the API server accepts the custom resource.
fn define(cluster: &Cluster, manifests: &str) {
    cluster.kubectl("apply -f -", manifests);
    cluster.kubectl("wait --for=condition=Established crd/blends.teashop.example", "");
}

/// Returns the API server's response to `kubectl get`.
fn get(cluster: &Cluster, what: &str, input: &str) -> Objects {
    let response = cluster.kubectl(&format!("get {what} -o json --show-managed-fields"), input);
    let response: Value = serde_json::from_str(&response).unwrap();
    let items = response["items"].as_array().cloned().unwrap_or_else(|| vec![response]);
    items.into_iter().map(|object| (id_of(&object), object)).collect()
}

fn id_of(object: &Value) -> [String; 3] {
    let metadata = &object["metadata"];
    [&object["kind"], &metadata["namespace"], &metadata["name"]].map(|part| text(part).to_owned())
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

/// Returns the manifest of a deleted object.
fn recover(path: &str, [kind, namespace, name]: &[String; 3]) -> String {
    let mut arguments = vec!["objects", path, kind, name, "--deleted", "--for-apply"];
    if !namespace.is_empty() {
        arguments.extend(["-n", namespace]);
    }
    printed(quorarium(&arguments))
}

fn assert_recreated(before: &Objects, after: &Objects) {
    let mut found = Vec::new();
    for (id, object) in before {
        assert_ne!(object["metadata"]["uid"], after[id]["metadata"]["uid"], "{id:?} is new");
        found.extend(differences(object, &after[id], &DIFFERENT_WHEN_RECREATED));
    }
    assert!(found.is_empty(), "{}", found.join("\n"));
}

/// Describes each field that differs and is not `allowed`. An empty kind in `allowed` stands for every kind.
fn differences(expected: &Value, actual: &Value, allowed: &[(&str, &str)]) -> Vec<String> {
    let (id, mut found, mut pending) = (id_of(expected), Vec::new(), vec![String::new()]);
    while let Some(path) = pending.pop() {
        let sides = [expected.pointer(&path), actual.pointer(&path)];
        let is_allowed = ["", &id[0]].iter().any(|kind| allowed.contains(&(kind, &path)));
        if sides[0] == sides[1] || is_allowed {
            continue;
        }
        let names: BTreeSet<String> = sides.into_iter().flatten().flat_map(children).collect();
        if names.is_empty() {
            found.push(format!("{id:?} {path}: expected {:?}, found {:?}", sides[0], sides[1]));
        }
        pending.extend(names.iter().map(|name| format!("{path}/{name}")));
    }
    found
}

/// Returns the names of the fields or items, as parts of a JSON pointer.
fn children(value: &Value) -> Vec<String> {
    let fields = value.as_object().into_iter().flatten();
    let fields = fields.map(|(name, _)| name.replace('~', "~0").replace('/', "~1"));
    fields.chain((0..value.as_array().map_or(0, Vec::len)).map(|at| at.to_string())).collect()
}
