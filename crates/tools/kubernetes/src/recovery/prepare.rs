//! Removes what controllers and the API server added to an object of some kind. The table in `rules` assigns these.

use phrase::say;
use serde_json::Value;

use super::creator::is_token_of;
use super::manifest::Draft;
use super::notes::Topic;
use crate::object::{items, text};

const ANNOTATIONS: &str = "/metadata/annotations";

/// With these, the volume controller takes the new claim for one that has lost its volume.
const BINDING: [&str; 2] =
    ["pv.kubernetes.io/bind-completed", "pv.kubernetes.io/bound-by-controller"];
const PROVISIONING: [&str; 3] = [
    "volume.beta.kubernetes.io/storage-provisioner",
    "volume.kubernetes.io/selected-node",
    "volume.kubernetes.io/storage-provisioner",
];

/// Labels that tie the Pods of a Job to the UID of the Job.
const JOB_LABELS: [&str; 2] = ["controller-uid", "batch.kubernetes.io/controller-uid"];
const JOB_TRACKING: &str = "batch.kubernetes.io/job-tracking";

const TOKEN_PATH: &str = "/var/run/secrets/kubernetes.io/serviceaccount";

pub(super) fn volume(draft: &mut Draft) {
    draft.remove(ANNOTATIONS, &BINDING);
    draft.remove("/spec/claimRef", &["uid", "resourceVersion"]);
    if draft.json["spec"]["persistentVolumeReclaimPolicy"] == "Delete" {
        let risk = say!(
            "the reclaim policy is Delete; check that the storage behind the volume still exists"
        );
        draft.note(Topic::ToDo, risk);
    }
}

pub(super) fn claim(draft: &mut Draft) {
    draft.remove(ANNOTATIONS, &BINDING);
    draft.remove(ANNOTATIONS, &PROVISIONING);
    let volume = text(&draft.json["spec"]["volumeName"]);
    if volume.is_empty() {
        return;
    }
    // The user pastes this command into a shell.
    let is_plain = |letter: char| letter.is_ascii_alphanumeric() || "-.".contains(letter);
    let volume =
        if volume.chars().all(is_plain) && !volume.starts_with('-') { volume } else { "NAME" };
    let patch = r#"'{"spec":{"claimRef":{"uid":null,"resourceVersion":null}}}'"#;
    let advice = say!(
        "the claim needs the volume {volume}. If the volume is Released, run `kubectl patch pv {volume} --type=merge \
         -p {patch}`. If it is gone, recover it too, or remove spec.volumeName to get an empty volume"
    );
    draft.note(Topic::ToDo, advice);
}

/// Admission also checks the update that binds a claim.
pub(super) fn limit_range(draft: &mut Draft) {
    if items(&draft.json["spec"]["limits"]).any(|limit| limit["type"] == "PersistentVolumeClaim") {
        draft.note(Topic::ToDo, say!("a claim outside these limits stays Pending; if one does, remove the limits until it is bound"));
    }
}

/// Another Service may have an assigned address or port by now. What the owner chose stays: clients may depend on it.
pub(super) fn service(draft: &mut Draft) {
    let applied = draft.last_applied()["spec"].take();
    let is_chosen = |draft: &Draft, field: &str| {
        applied[field] == draft.json["spec"][field]
            || draft.is_managed(&["f:spec", &format!("f:{field}")])
    };
    let address = text(&draft.json["spec"]["clusterIP"]).to_owned();
    let has_address = !matches!(address.as_str(), "" | "None");
    let is_fixed = is_chosen(draft, "clusterIP")
        || (!draft.json["spec"]["clusterIPs"].is_null() && is_chosen(draft, "clusterIPs"));
    if has_address && !is_fixed {
        draft.remove("/spec", &["clusterIP", "clusterIPs"]);
        draft.note(Topic::Changed, say!("gets a new cluster IP in place of {address}"));
    }
    let mut released = release_node_ports(draft, &applied);
    if let Some(port) = draft.json["spec"]["healthCheckNodePort"].as_i64()
        && !is_chosen(draft, "healthCheckNodePort")
    {
        draft.remove("/spec", &["healthCheckNodePort"]);
        released.push(port.to_string());
    }
    if !released.is_empty() {
        draft.note(Topic::Changed, say!("gets new node ports in place of {}", released.join(", ")));
    }
}

/// Removes the node ports that the API server assigned, and returns them.
fn release_node_ports(draft: &mut Draft, applied: &Value) -> Vec<String> {
    let is_assigned = |port: &Value| {
        let key = format!(r#"k:{{"port":{},"protocol":{}}}"#, port["port"], port["protocol"]);
        !port["nodePort"].is_null()
            && !draft.is_managed(&["f:spec", "f:ports", &key, "f:nodePort"])
            && !items(&applied["ports"]).any(|it| it["nodePort"] == port["nodePort"])
    };
    let ports = items(&draft.json["spec"]["ports"]).enumerate().filter(|(_, it)| is_assigned(it));
    let assigned: Vec<(usize, String)> =
        ports.map(|(at, it)| (at, it["nodePort"].to_string())).collect();
    for (at, _) in &assigned {
        draft.remove(&format!("/spec/ports/{at}"), &["nodePort"]);
    }
    assigned.into_iter().map(|(_, port)| port).collect()
}

pub(super) fn job(draft: &mut Draft) {
    draft.remove(ANNOTATIONS, &[JOB_TRACKING]);
    if draft.json["spec"]["manualSelector"] != true {
        draft.remove("/spec", &["selector"]);
        draft.remove("/metadata/labels", &JOB_LABELS);
        draft.remove("/spec/template/metadata/labels", &JOB_LABELS);
    }
}

/// Admission computes the priority again, and rejects a Pod that has another.
pub(super) fn pod(draft: &mut Draft) {
    draft.remove("/spec", &["priority", "preemptionPolicy"]);
    draft.retain("/metadata", "finalizers", &|name| name != JOB_TRACKING);
    let node = &draft.json["spec"]["nodeName"];
    if draft.last_applied()["spec"]["nodeName"] != *node
        && !draft.is_managed(&["f:spec", "f:nodeName"])
    {
        draft.remove("/spec", &["nodeName"]);
        draft.note(
            Topic::Changed,
            say!("removed spec.nodeName, so that the scheduler chooses a node"),
        );
    }
    if !draft.json["spec"]["ephemeralContainers"].is_null() {
        draft.remove("/spec", &["ephemeralContainers"]);
        draft.note(Topic::Changed, say!("removed the containers of `kubectl debug`"));
    }
    remove_token_volume(draft);
}

/// Admission adds a volume for the account's token. In an old Pod, it names a Secret that no longer exists.
fn remove_token_volume(draft: &mut Draft) {
    let Some(name) = token_volume(&draft.json["spec"]).cloned() else { return };
    let keeps = |item: &Value| item["name"] != name;
    draft.retain("/spec", "volumes", &keeps);
    for list in ["containers", "initContainers"] {
        for at in 0..items(&draft.json["spec"][list]).count() {
            draft.retain(&format!("/spec/{list}/{at}"), "volumeMounts", &keeps);
        }
    }
}

/// Returns the name of the volume that mounts a generated token Secret where admission does.
fn token_volume(spec: &Value) -> Option<&Value> {
    let containers = items(&spec["containers"]).chain(items(&spec["initContainers"]));
    let mounts = containers.flat_map(|container| items(&container["volumeMounts"]));
    let is_token = |volume: &&Value| {
        is_token_of(text(&spec["serviceAccountName"]), text(&volume["secret"]["secretName"]))
            && mounts
                .clone()
                .any(|it| it["name"] == volume["name"] && it["mountPath"] == TOKEN_PATH)
    };
    items(&spec["volumes"]).find(is_token).map(|volume| &volume["name"])
}

pub(super) fn service_account(draft: &mut Draft) {
    let account = text(&draft.json["metadata"]["name"]).to_owned();
    draft.retain("", "secrets", &|secret| !is_token_of(&account, text(&secret["name"])));
}

/// The token controller deletes a token Secret that names the UID of another account.
pub(super) fn secret(draft: &mut Draft) {
    if draft.json["type"] == "kubernetes.io/service-account-token" {
        draft.remove(ANNOTATIONS, &["kubernetes.io/service-account.uid"]);
        draft.remove("/data", &["ca.crt", "namespace", "token"]);
        draft.note(
            Topic::ToDo,
            say!("Kubernetes issues a new token; give it to the clients of the old token"),
        );
    }
}

/// Only the user knows whether a webhook has side effects.
pub(super) fn webhooks(draft: &mut Draft) {
    let is_accepted = |hook: &Value| matches!(text(&hook["sideEffects"]), "None" | "NoneOnDryRun");
    if !items(&draft.json["webhooks"]).all(is_accepted) {
        draft.note(
            Topic::ToDo,
            say!("set sideEffects to None or NoneOnDryRun; the API server rejects other values"),
        );
    }
}
