//! Tells who creates an object, and whether it is work that has ended. The table in `rules` assigns these to kinds.

use jiff::Timestamp;
use serde_json::Value;

use crate::object::{group_and_version, items, text};
use crate::store::Id;

/// The controllers that are known to create their objects again: the owner's group and kind, and the kinds that it
/// creates. An owner reference does not show this, because a controller can adopt what a user has created.
const CONTROLLERS: [(&str, &str, &[&str]); 7] = [
    ("", "Pod", &["PersistentVolumeClaim", "ResourceClaim"]),
    ("", "ReplicationController", &["Pod"]),
    ("apps", "DaemonSet", &["ControllerRevision", "Pod"]),
    ("apps", "Deployment", &["ReplicaSet"]),
    ("apps", "ReplicaSet", &["Pod"]),
    ("apps", "StatefulSet", &["ControllerRevision", "Pod"]),
    ("batch", "Job", &["Pod"]),
];

/// An object to judge.
pub(super) struct Subject<'a> {
    pub(super) id: &'a Id,
    /// `null` if no value is readable.
    pub(super) json: &'a Value,
}

/// The creator of an object.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Creator {
    User,
    /// Kubernetes itself, in every cluster or namespace.
    Cluster,
    /// Without a value, only the kind and name can tell.
    UsuallyCluster,
    /// The controller of another object, provided that this object is recovered or still exists.
    Controller {
        kind: String,
        name: String,
    },
    /// Either a user, or the controller of an owner of this kind.
    Unknown {
        kind: String,
    },
}

impl Subject<'_> {
    fn metadata(&self, map: &str, name: &str) -> &str {
        text(&self.json["metadata"][map][name])
    }

    fn cluster_if(&self, condition: bool) -> Creator {
        if condition { Creator::Cluster } else { owner(self) }
    }
}

fn cluster_or_user(is_of_cluster: bool) -> Creator {
    if is_of_cluster { Creator::Cluster } else { Creator::User }
}

pub(super) fn user(_: &Subject<'_>) -> Creator {
    Creator::User
}

pub(super) fn cluster(_: &Subject<'_>) -> Creator {
    Creator::Cluster
}

pub(super) fn owner(subject: &Subject<'_>) -> Creator {
    let mut owners = items(&subject.json["metadata"]["ownerReferences"]);
    let Some(owner) = owners.find(|owner| owner["controller"] == true) else {
        return Creator::User;
    };
    let (group, kind) = (group_and_version(text(&owner["apiVersion"])).0, text(&owner["kind"]));
    // Workloads were in this group before `apps`.
    let group = if group == "extensions" { "apps" } else { group };
    let known = CONTROLLERS.iter().find(|it| (it.0, it.1) == (group, kind));
    if known.is_some_and(|(.., created)| created.contains(&subject.id.resource.kind.as_str())) {
        Creator::Controller { kind: kind.into(), name: text(&owner["name"]).into() }
    } else {
        Creator::Unknown { kind: kind.into() }
    }
}

pub(super) fn nearly_always_a_controller(subject: &Subject<'_>) -> Creator {
    if subject.json.is_null() { Creator::UsuallyCluster } else { owner(subject) }
}

/// The slices of Kubernetes' own controllers would bring back old addresses.
pub(super) fn endpoint_slice(subject: &Subject<'_>) -> Creator {
    let manager = subject.metadata("labels", "endpointslice.kubernetes.io/managed-by");
    if manager.ends_with("-controller.k8s.io") {
        Creator::Cluster
    } else {
        nearly_always_a_controller(subject)
    }
}

/// The API server writes these defaults at each start, unless a user has turned that off.
pub(super) fn bootstrapped(subject: &Subject<'_>) -> Creator {
    let is_default_role = subject.metadata("labels", "kubernetes.io/bootstrapping")
        == "rbac-defaults"
        && subject.metadata("annotations", "rbac.authorization.kubernetes.io/autoupdate")
            != "false";
    subject.cluster_if(
        is_default_role
            || subject.metadata("annotations", "apf.kubernetes.io/autoupdate-spec") == "true"
            || !subject.metadata("labels", "kube-aggregator.kubernetes.io/automanaged").is_empty(),
    )
}

pub(super) fn api_server_default(subject: &Subject<'_>) -> Creator {
    subject.cluster_if(matches!(subject.id.path().as_str(), "kubernetes" | "default/kubernetes"))
}

pub(super) fn priority_class(subject: &Subject<'_>) -> Creator {
    subject.cluster_if(subject.id.name.starts_with("system-"))
}

/// The account `default` is recovered only if someone has configured it.
pub(super) fn service_account(subject: &Subject<'_>) -> Creator {
    let json = subject.json;
    if json.is_null() && subject.id.name == "default" {
        return Creator::UsuallyCluster;
    }
    let settings = [
        &json["imagePullSecrets"],
        &json["automountServiceAccountToken"],
        &json["metadata"]["annotations"],
        &json["metadata"]["labels"],
    ];
    let has_own_secret =
        items(&json["secrets"]).any(|it| !is_token_of("default", text(&it["name"])));
    subject.cluster_if(
        subject.id.name == "default" && !has_own_secret && settings.iter().all(|it| it.is_null()),
    )
}

/// Returns whether a name belongs to a token Secret that Kubernetes 1.23 or earlier generated for an account.
pub(super) fn is_token_of(account: &str, name: &str) -> bool {
    let suffix = name.strip_prefix(account).and_then(|rest| rest.strip_prefix("-token-"));
    // Generated suffixes have no vowels.
    suffix.is_some_and(|suffix| suffix.len() == 5 && !suffix.contains(['a', 'e', 'i', 'o', 'u']))
}

pub(super) fn secret(subject: &Subject<'_>) -> Creator {
    let account = subject.metadata("annotations", "kubernetes.io/service-account.name");
    cluster_or_user(is_token_of(account, &subject.id.name))
}

pub(super) fn config_map(subject: &Subject<'_>) -> Creator {
    cluster_or_user(matches!(
        subject.id.name.as_str(),
        "kube-root-ca.crt" | "openshift-service-ca.crt"
    ))
}

/// The claim of an ephemeral volume belongs to its Pod, and a new Pod refuses a claim that it does not own.
pub(super) fn claim(subject: &Subject<'_>) -> Creator {
    cluster_or_user(matches!(owner(subject), Creator::Controller { kind, .. } if kind == "Pod"))
}

/// Endpoints have no owner reference. They belong to the Service of their name, if that has a selector.
pub(super) fn endpoints(subject: &Subject<'_>) -> Creator {
    let is_managed = !subject.metadata("labels", "endpoints.kubernetes.io/managed-by").is_empty();
    if is_managed || subject.id.path() == "default/kubernetes" {
        return Creator::Cluster;
    }
    Creator::Controller { kind: "Service".into(), name: subject.id.name.clone() }
}

/// Returns whether an object's controller creates other objects. A Service without a selector has no controller, and a
/// paused Deployment only adopts its replica sets.
pub(super) fn controls(subject: &Subject<'_>) -> bool {
    let is_service = subject.id.resource.is_core("Service");
    let needed = if is_service { &subject.json["spec"]["selector"] } else { subject.json };
    !needed.is_null() && subject.json["spec"]["paused"] != true
}

/// A kubelet creates the mirror of a static Pod.
pub(super) fn pod(subject: &Subject<'_>) -> Creator {
    subject.cluster_if(!subject.metadata("annotations", "kubernetes.io/config.mirror").is_empty())
}

pub(super) fn job_has_ended(job: &Value) -> bool {
    let is_final = |condition: &Value| {
        let ends = ["Complete", "Failed", "SuccessCriteriaMet", "FailureTarget"];
        condition["status"] == "True" && ends.contains(&text(&condition["type"]))
    };
    !job["status"]["completionTime"].is_null() || items(&job["status"]["conditions"]).any(is_final)
}

/// Returns whether a Pod, a Job or a custom resource reports a failure.
pub(super) fn has_failed(object: &Value) -> bool {
    let is_failure = |it: &Value| {
        it["status"] == "True" && matches!(text(&it["type"]), "Failed" | "FailureTarget")
    };
    object["status"]["phase"] == "Failed" || items(&object["status"]["conditions"]).any(is_failure)
}

/// A deletion ends a running Pod too. Such a Pod has a container that stopped after the deletion was requested.
pub(super) fn pod_has_ended(pod: &Value) -> bool {
    let seconds = |time: &Value| Some(text(time).parse::<Timestamp>().ok()?.as_second());
    let grace = pod["metadata"]["deletionGracePeriodSeconds"].as_i64().unwrap_or(0);
    let requested =
        seconds(&pod["metadata"]["deletionTimestamp"]).map(|it| it.saturating_sub(grace));
    let mut ends = items(&pod["status"]["containerStatuses"])
        .map(|container| seconds(&container["state"]["terminated"]["finishedAt"]));
    let was_stopped = requested.is_some() && ends.any(|end| end >= requested);
    matches!(text(&pod["status"]["phase"]), "Succeeded" | "Failed") && !was_stopped
}
