//! Deletes a namespace in a cluster with controllers, and recovers it with the commands of the guide.
//!
//! No kubelet runs, so the test ends a Pod itself.

use std::time::{Duration, Instant};

use super::cluster::{Cluster, has_programs, printed};
use super::{DEFINITIONS, Objects, define, get};
use crate::real::quorarium;

const SHOP: &str = include_str!("shop.yaml");
const TYPES: &str = "deploy,sts,jobs,cj,svc,pvc,sa,roles,rolebindings,secrets,cm,limits,blends";
const WAIT_MAX: Duration = Duration::from_mins(2);

#[test]
#[ignore = "long tier: needs kube-apiserver"]
fn recovered_namespace_works_and_repeats_no_finished_job() {
    if !has_programs() {
        return;
    }
    let mut cluster = Cluster::start("namespace", 1, &["--etcd-compaction-interval=0"]);
    cluster.start_controllers();
    let before = fill(&cluster);
    let backup = cluster.snapshot("backup.db");

    delete(&cluster);
    cluster.compact();
    recover(&cluster, &[&cluster.data_directory(), "--deleted"]);
    assert_works(&cluster, &before);
    a_second_recovery_names_what_exists_again(&cluster);

    delete(&cluster);
    recover(&cluster, &[&backup]);
    assert_works(&cluster, &before);
}

/// Returns the objects that a recovery must bring back.
fn fill(cluster: &Cluster) -> Objects {
    define(cluster, DEFINITIONS);
    until(cluster, "get sa -o name", "serviceaccount/default");
    kubectl(cluster, "apply -f -", SHOP);
    // `kubectl apply` limits an object to 256 KiB.
    let large = format!(
        "{{apiVersion: v1, kind: ConfigMap, metadata: {{name: large}}, data: {{a: {}}}}}",
        "a".repeat(350_000)
    );
    kubectl(cluster, "create -f -", &format!("---\n{large}"));
    let pod = until(cluster, "get pods -l job-name=migrate -o name", "pod/migrate-");
    kubectl(
        cluster,
        &format!(
            r#"patch {} --subresource=status -p {{"status":{{"phase":"Succeeded"}}}}"#,
            pod.trim()
        ),
        "",
    );
    until(cluster, "get job migrate", "Complete");
    until(cluster, "get pvc data-db-0", "Bound");
    kubectl(cluster, "debug toolbox --image=debugger --profile=general", "");
    // The Pod `toolbox` is older than this limit, and requests less.
    let limits = "{type: Container, min: {cpu: 50m}}";
    kubectl(
        cluster,
        "create -f -",
        &format!(
            "---\n{{apiVersion: v1, kind: LimitRange, metadata: {{name: small}}, spec: {{limits: [{limits}]}}}}"
        ),
    );
    kubectl(cluster, "delete rolebinding contractor", "");
    let mut objects = get(cluster, &format!("{TYPES} -n teashop"), "");
    objects.retain(|[.., name], _| name != "migrate");
    objects
}

/// Pods are deleted first. One of them holds the deletion until the running work has failed, as it would with a kubelet.
fn delete(cluster: &Cluster) {
    cluster.kubectl("delete namespace teashop --wait=false", "");
    until(cluster, "get pod toolbox", "Terminating");
    kubectl(
        cluster,
        r#"patch pod toolbox --subresource=status -p {"status":{"phase":"Failed"}}"#,
        "",
    );
    until(cluster, "get job import", "Failed");
    kubectl(cluster, r#"patch pod toolbox --type=merge -p {"metadata":{"finalizers":null}}"#, "");
    cluster.kubectl("wait --for=delete namespace/teashop --timeout=2m", "");
    until(cluster, "get pv shop-disk", "Released");
}

/// Applies the manifests, and runs the command that their notes advise.
fn recover(cluster: &Cluster, source: &[&str]) {
    let output = quorarium(
        &[&["objects"], source, &["-n", "teashop", "--for-apply", "--show-secrets"]].concat(),
    );
    let notes = String::from_utf8(output.stderr.clone()).unwrap();
    cluster.kubectl("apply --server-side -f -", &printed(output));
    let advice = notes.split('`').find_map(|part| part.strip_prefix("kubectl patch ")).unwrap();
    cluster.kubectl(&format!("patch {}", advice.replace('\'', "")), "");
}

fn a_second_recovery_names_what_exists_again(cluster: &Cluster) {
    let directory = cluster.data_directory();
    let output = quorarium(&[
        "objects",
        &directory,
        "--deleted",
        "-n",
        "teashop",
        "--for-apply",
        "--show-secrets",
    ]);
    let notes = String::from_utf8(output.stderr.clone()).unwrap();
    let recreated = notes.lines().find(|line| line.contains("created again, perhaps"));
    assert!(recreated.is_some_and(|line| line.contains("Secret teashop/database")), "{notes}");
    assert!(
        notes.contains("nothing to recover") && printed(output).contains("items: []"),
        "{notes}"
    );
}

fn assert_works(cluster: &Cluster, before: &Objects) {
    until(cluster, "get pvc data-db-0", "Bound");
    until(cluster, "get endpointslices -o name", "/empty");
    until(cluster, "get secret web-login -o jsonpath={.data}", "token");
    for pod in ["pod/db-0", "pod/import-", "pod/toolbox"] {
        until(cluster, "get pods -o name", pod);
    }
    until(cluster, "get deploy web -o jsonpath={.status.replicas}", "2");
    let pods = kubectl(cluster, "get pods -o name", "");
    assert!(pods.lines().count() == 5 && !pods.contains("migrate"), "{pods}");
    let after = get(cluster, &format!("{TYPES} -n teashop"), "");
    assert_eq!(after.keys().collect::<Vec<_>>(), before.keys().collect::<Vec<_>>());
    for (kind, name, field) in [
        ("Secret", "database", "/data"),
        ("ConfigMap", "large", "/data"),
        ("Service", "fixed", "/spec"),
        ("PersistentVolumeClaim", "data-db-0", "/spec"),
        ("Deployment", "web", "/spec"),
        ("Blend", "breakfast", "/spec"),
    ] {
        let id = [kind, "teashop", name].map(String::from);
        assert_eq!(
            after[&id].pointer(field).unwrap(),
            before[&id].pointer(field).unwrap(),
            "{id:?}"
        );
    }
}

pub(super) fn kubectl(cluster: &Cluster, arguments: &str, input: &str) -> String {
    cluster.kubectl(&format!("{arguments} -n teashop"), input)
}

/// Repeats a command until its output contains a text, and returns that output.
pub(super) fn until(cluster: &Cluster, arguments: &str, expected: &str) -> String {
    let started = Instant::now();
    loop {
        let output = cluster.try_kubectl(&format!("{arguments} -n teashop"), "");
        let printed = String::from_utf8(output.stdout).unwrap();
        if printed.contains(expected) {
            return printed;
        }
        assert!(started.elapsed() < WAIT_MAX, "`{arguments}` lacks {expected}: {printed}");
        std::thread::sleep(Duration::from_millis(300));
    }
}
