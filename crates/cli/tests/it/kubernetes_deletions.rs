//! Checks the commands for Kubernetes data against histories that a scenario writes, so that the truth is known.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::fs;

use serde_json::{Value, json};

use crate::directories::{quorarium, scratch};

const LAST_REVISION: u64 = 120;
const COMPACTED: u64 = 100;

/// The name that each revision wrote, and whether it was a deletion.
type Truth = BTreeMap<u64, (u64, bool)>;

/// Each value contains its own revision. Some span several pages.
fn generate(seed: u64) -> (String, Truth) {
    let (mut scenario, mut truth) = ("cluster etcd nodes=1\n".to_owned(), Truth::new());
    let mut random = seed;
    for revision in 2..=LAST_REVISION {
        random = random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        let (name, size) = ((random >> 33) % 24, (random >> 45) as usize % 3000);
        let exists = truth
            .values()
            .rfind(|(other, _)| *other == name)
            .is_some_and(|(_, is_deletion)| !is_deletion);
        let is_deletion = exists && size % 3 != 0;
        let data = json!({ "revision": revision.to_string(), "filler": format!("{revision:03}").repeat(size) });
        let value = json!({ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": format!("c{name}"), "namespace": "a" }, "data": data });
        let key = format!("/registry/configmaps/a/c{name}");
        let request =
            if is_deletion { format!("del \"{key}\"") } else { format!("put \"{key}\" '{value}'") };
        writeln!(scenario, "{revision}s {request}").unwrap();
        truth.insert(revision, (name, is_deletion));
    }
    writeln!(scenario, "{}s compact {COMPACTED}\n{}s end", LAST_REVISION + 1, LAST_REVISION + 5)
        .unwrap();
    (scenario, truth)
}

/// The database is read without its WAL, so only free pages have the compacted objects.
#[test]
fn deleted_objects_have_true_values_and_none_is_older_than_the_chosen_revision() {
    let mut from_free_pages = 0;
    for seed in 1..=4 {
        let (folder, (scenario, truth)) = (scratch("generated-deletions"), generate(seed));
        let [file, member, database] =
            ["run.scn", "n1", "n1/member/snap/db"].map(|it| folder.join(it).display().to_string());
        fs::write(&file, scenario).unwrap();
        assert!(
            quorarium(&["run", &file, "--export-node", "n1", "--out", &member]).status.success()
        );
        for since in [0, 60, 90, 110] {
            let listed = quorarium(&[
                "objects",
                &database,
                "--deleted",
                "-o",
                "json",
                "--since-rev",
                &since.to_string(),
            ]);
            for object in serde_json::from_slice::<Value>(&listed.stdout).unwrap()["items"]
                .as_array()
                .unwrap()
            {
                let revision: u64 =
                    object["metadata"]["resourceVersion"].as_str().unwrap().parse().unwrap();
                let (name, data) = (truth[&revision].0, &object["data"]);
                assert_eq!(
                    (&object["metadata"]["name"], &data["revision"]),
                    (&json!(format!("c{name}")), &json!(revision.to_string()))
                );
                assert_eq!(
                    data["filler"].as_str().unwrap().replace(&format!("{revision:03}"), ""),
                    ""
                );
                let (deleted_at, (_, is_deletion)) =
                    truth.iter().rfind(|(_, it)| it.0 == name).unwrap();
                assert!(*is_deletion && *deleted_at > since, "seed {seed}: c{name} since {since}");
                from_free_pages += usize::from(*deleted_at <= COMPACTED);
            }
        }
    }
    assert!(from_free_pages >= 10, "{from_free_pages}");
}

/// Returns a scenario's line that stores an object of the namespace `shop`, or that Namespace.
fn put(key: &str, kind: &str, metadata: &str, rest: &str) -> String {
    let (name, version) =
        (key.rsplit('/').next().unwrap(), if kind == "Job" { "batch/v1" } else { "v1" });
    let namespace = if kind == "Namespace" { "" } else { r#","namespace":"shop""# };
    format!(
        r#"put "/registry/{key}" '{{"kind":"{kind}","apiVersion":"{version}","metadata":{{"name":"{name}"{namespace}{metadata}}}{rest}}}'"#
    )
}

fn del(key: &str) -> String {
    format!(r#"del "/registry/{key}""#)
}

/// Runs requests, which get the revisions from 2 on, and returns the data directory.
fn member(name: &str, requests: &[String]) -> String {
    let folder = scratch(name);
    let [file, member] = ["run.scn", "n1"].map(|it| folder.join(it).display().to_string());
    let lines: Vec<String> =
        (2..).zip(requests).map(|(at, request)| format!("{at}s {request}")).collect();
    fs::write(&file, format!("cluster etcd nodes=1\n{}\n60s end\n", lines.join("\n"))).unwrap();
    assert!(quorarium(&["run", &file, "--export-node", "n1", "--out", &member]).status.success());
    member
}

fn namespace(is_terminating: bool) -> String {
    let time = if is_terminating { r#","deletionTimestamp":"2026-01-02T03:04:05Z""# } else { "" };
    put("namespaces/shop", "Namespace", time, r#","spec":{"finalizers":["kubernetes"]}"#)
}

/// Returns the names in the manifests of the namespace, and the notes.
fn recovered(member: &str, more: &[&str]) -> (Vec<String>, String) {
    let output = quorarium(
        &[&["objects", member, "-n", "shop", "--for-apply", "-o", "json"], more].concat(),
    );
    let list: Value = serde_json::from_slice(&output.stdout).unwrap();
    let names = list["items"]
        .as_array()
        .unwrap()
        .iter()
        .map(|it| it["metadata"]["name"].as_str().unwrap().to_owned());
    (names.collect(), String::from_utf8(output.stderr).unwrap())
}

#[test]
fn recovery_repeats_only_the_job_that_the_deletion_made_fail() {
    let job = |name: &str, end: &str| {
        let status = format!(r#","status":{{"conditions":[{{"type":"{end}","status":"True"}}]}}"#);
        put(&format!("jobs/shop/{name}"), "Job", "", &status)
    };
    let mut requests = vec![
        namespace(false),
        job("failed-before", "Failed"),
        job("killed", "Running"),
        job("succeeded", "Running"),
    ];
    requests.extend([namespace(true), job("killed", "Failed"), job("succeeded", "Complete")]);
    requests
        .extend(["jobs/shop/failed-before", "jobs/shop/killed", "jobs/shop/succeeded"].map(del));
    let member = member("jobs-during-a-deletion", &requests);
    let (names, notes) = recovered(&member, &["--deleted"]);
    assert_eq!(names, ["shop", "killed"]);
    assert!(notes.contains("Job shop/failed-before, Job shop/succeeded: finished"), "{notes}");
    assert!(notes.contains("still terminating"), "{notes}");
    assert!(recovered(&member, &[]).1.contains("was already terminating"));
}

#[test]
fn recovery_names_objects_that_were_created_again() {
    let [once, twice] = ["configmaps/shop/once", "configmaps/shop/twice"];
    let created = [once, twice].map(|key| put(key, "ConfigMap", "", ""));
    let deleted = [namespace(true), del(once), del(twice), del("namespaces/shop")];
    let requests =
        [&[namespace(false)][..], &created, &deleted, &[namespace(false)], &created, &[del(twice)]];
    let (names, notes) = recovered(&member("created-again", &requests.concat()), &["--deleted"]);
    assert_eq!(names, ["twice"]);
    for note in [
        "left out: Namespace shop, ConfigMap shop/once: created again",
        "ConfigMap shop/twice: an earlier object of this name",
        "ConfigMap shop/twice: the namespace was created again",
    ] {
        assert!(notes.contains(note), "{notes}");
    }
}

#[test]
fn clear_text_of_a_deleted_secret_is_found_in_the_wal() {
    let secret = |name: &str| put(&format!("secrets/shop/{name}"), "Secret", "", "");
    let requests = [
        namespace(false),
        secret("gone"),
        del("secrets/shop/gone"),
        secret("kept"),
        "compact 5".into(),
    ];
    let report = crate::directories::json(&quorarium(&[
        "inspect",
        &member("secret-in-the-wal", &requests),
        "--json",
    ]));
    assert_eq!(
        report["kubernetes"]["secrets_in_wal"],
        json!({ "count": 1, "names": ["shop/gone"] })
    );
}

#[test]
fn short_name_of_a_crd_selects_its_objects() {
    let crd = r#"{"apiVersion":"apiextensions.k8s.io/v1","kind":"CustomResourceDefinition","metadata":{"name":"jars.shop.test"},"spec":{"names":{"shortNames":["jr"]}}}"#;
    let jar = r#"{"apiVersion":"shop.test/v1","kind":"Jar","metadata":{"name":"jam","namespace":"shop"}}"#;
    let requests = [
        ("apiextensions.k8s.io/customresourcedefinitions/jars.shop.test", crd),
        ("shop.test/jars/shop/jam", jar),
    ];
    let member = member(
        "short-name",
        &requests.map(|(key, value)| format!(r#"put "/registry/{key}" '{value}'"#)),
    );
    assert_eq!(quorarium(&["objects", &member, "jr", "-o", "name"]).stdout, b"jar.shop.test/jam\n");
}

/// Like [`put`], for any API version. The key has the layout of a custom resource if the group has a dot.
fn typed(version: &str, kind: &str, name: &str, mut object: Value) -> String {
    (object["apiVersion"], object["kind"]) = (version.into(), kind.into());
    (object["metadata"]["name"], object["metadata"]["namespace"]) = (name.into(), "shop".into());
    let group = version.split_inclusive('/').find(|part| part.contains('.')).unwrap_or_default();
    format!("put /registry/{group}{}s/shop/{name} '{object}'", kind.to_lowercase())
}

fn owned_by(version: &str, kind: &str, name: &str) -> Value {
    let owner = json!({ "apiVersion": version, "kind": kind, "name": name, "controller": true });
    json!({ "metadata": { "ownerReferences": [owner] } })
}

#[test]
fn recovery_leaves_out_or_names_custom_resources_that_look_finished() {
    let time = "2026-01-02T03:04:05Z";
    let cases = [
        ("Task", json!({ "state": "Succeeded", "completed": time }), "left out"),
        ("Task", json!({ "phase": "failed", "stoppedAt": time }), "left out"),
        ("Task", json!({ "finishedAt": time }), "left out"),
        (
            "DatabaseRestore",
            json!({ "conditions": [{ "type": "Complete", "status": "True" }] }),
            "left out",
        ),
        ("DatabaseRestore", json!({ "state": "ready" }), "to do"),
        ("Task", json!({ "phase": "Succeeded" }), "to do"),
        ("Task", json!({ "done": true }), "to do"),
        ("Task", json!({ "endTime": time }), "to do"),
        ("Task", json!({ "applicationState": { "state": "COMPLETED" } }), "to do"),
        ("Database", json!({ "state": "ready", "endpoint": "db", "lastCompletionTime": time }), ""),
        ("Database", json!({ "conditions": [{ "type": "Failed", "status": "False" }] }), ""),
    ];
    let lettered = || cases.iter().zip('a'..).map(|(case, name)| (case, name.to_string()));
    let requests = lettered().map(|((kind, status, _), name)| {
        typed("db.test/v1", kind, &name, json!({ "status": status }))
    });
    let (names, notes) = recovered(&member("custom-work", &requests.collect::<Vec<_>>()), &[]);
    for ((_, status, topic), name) in lettered() {
        let note = notes.lines().find(|line| line.contains(&format!("shop/{name}")));
        assert_eq!(
            note.map(|it| it.contains(topic)),
            (!topic.is_empty()).then_some(true),
            "{status}"
        );
        assert_eq!(names.contains(&name), *topic != "left out", "{status}");
    }
}

#[test]
fn recovery_names_custom_work_that_ended_during_the_deletion() {
    let task = |phase| typed("db.test/v1", "Task", "a", json!({ "status": { "phase": phase } }));
    let requests = [
        namespace(false),
        task("Running"),
        namespace(true),
        task("Done"),
        del("db.test/tasks/shop/a"),
    ];
    let notes = recovered(&member("custom-work-during-a-deletion", &requests), &["--deleted"]).1;
    assert!(notes.contains("to do: Task shop/a: may be finished work"), "{notes}");
}

#[test]
fn recovery_keeps_what_an_unknown_controller_may_have_adopted() {
    let requests = [
        typed("x.test/v1", "Cluster", "main", json!({})),
        typed("x.test/v1", "ControlPlane", "plane", owned_by("x.test/v1", "Cluster", "main")),
        typed("apps/v1", "StatefulSet", "db", json!({})),
        typed("v1", "Pod", "db-0", owned_by("apps/v1", "StatefulSet", "db")),
        typed("v1", "Pod", "other-group", owned_by("x.test/v1", "StatefulSet", "db")),
        typed("v1", "Service", "other-kind", owned_by("apps/v1", "StatefulSet", "db")),
    ];
    let (names, notes) = recovered(&member("adopted", &requests), &[]);
    assert_eq!(names, ["other-kind", "other-group", "db", "main", "plane"]);
    assert!(
        notes.contains("to do: ControlPlane shop/plane: was controlled by its Cluster"),
        "{notes}"
    );
    assert!(notes.contains("left out: Pod shop/db-0: created by its StatefulSet"), "{notes}");
}

#[test]
fn recovery_keeps_the_replica_sets_of_a_paused_deployment() {
    let workload = |name, is_paused| {
        [
            typed("apps/v1", "Deployment", name, json!({ "spec": { "paused": is_paused } })),
            typed(
                "apps/v1",
                "ReplicaSet",
                &format!("{name}-1"),
                owned_by("apps/v1", "Deployment", name),
            ),
        ]
    };
    let deletions = ["replicasets/shop/held-1", "replicasets/shop/web-1"].map(del);
    let member =
        member("paused", &[workload("held", true), workload("web", false), deletions].concat());
    let (names, notes) = recovered(&member, &["--rev", "5"]);
    assert_eq!(names, ["held", "web", "held-1"]);
    assert!(notes.contains("to do: Deployment shop/held: paused"), "{notes}");
    assert_eq!(recovered(&member, &["--deleted"]).0, ["held-1"], "the Deployments still exist");
}

#[test]
fn recovery_takes_no_new_volume_snapshot_under_an_old_name() {
    let sources =
        [("taken", "persistentVolumeClaimName"), ("imported", "volumeSnapshotContentName")];
    let requests = sources.map(|(name, source)| {
        typed(
            "snapshot.storage.k8s.io/v1",
            "VolumeSnapshot",
            name,
            json!({ "spec": { "source": { source: "data" } } }),
        )
    });
    let member = member("volume-snapshots", &requests);
    let note = "VolumeSnapshot shop/taken: would take a new snapshot";
    let (names, notes) = recovered(&member, &[]);
    assert!(names == ["imported"] && notes.contains(&format!("left out: {note}")), "{notes}");
    assert!(recovered(&member, &["volumesnapshots"]).1.contains(&format!("to do: {note}")));
}
