//! The table of what a recovery does with each kind.
//!
//! The rows are in the order in which objects are applied: what others depend on comes first. Kinds that can block the
//! creation of other objects come last.

use super::creator::{self, Creator, Subject};
use super::manifest::Draft;
use super::prepare;
use crate::store::Resource;

/// What is special about one kind.
#[derive(Clone, Copy)]
pub(super) struct Rule {
    group: &'static str,
    kind: &'static str,
    /// Finds the creator of an object. Only what a user creates is recovered, unless it is selected by type or name.
    pub(super) creator: fn(&Subject<'_>) -> Creator,
    /// For work that runs once: whether it has ended.
    pub(super) is_finished: Option<fn(&serde_json::Value) -> bool>,
    /// Removes what belongs to the old object, beyond the status and the metadata that the server sets.
    pub(super) prepare: fn(&mut Draft),
}

const ADMISSION: &str = "admissionregistration.k8s.io";
const FLOW_CONTROL: &str = "flowcontrol.apiserver.k8s.io";
const NETWORKING: &str = "networking.k8s.io";
const RBAC: &str = "rbac.authorization.k8s.io";
const STORAGE: &str = "storage.k8s.io";

/// The rows for all built-in kinds that have none of their own, and for custom resources.
const OTHER: &str = "other kinds";
const CUSTOM: &str = "custom resources";

const RULES: &[Rule] = &[
    rule("apiextensions.k8s.io", "CustomResourceDefinition").made_by(creator::user),
    rule("", "Namespace").made_by(creator::user),
    rule("scheduling.k8s.io", "PriorityClass").made_by(creator::priority_class),
    rule("node.k8s.io", "RuntimeClass"),
    rule(NETWORKING, "ServiceCIDR").made_by(creator::api_server_default),
    rule(NETWORKING, "IngressClass"),
    rule(STORAGE, "CSIDriver"),
    rule(STORAGE, "StorageClass"),
    rule(STORAGE, "VolumeAttributesClass"),
    rule("resource.k8s.io", "DeviceClass"),
    rule(FLOW_CONTROL, "PriorityLevelConfiguration").made_by(creator::bootstrapped),
    rule(FLOW_CONTROL, "FlowSchema").made_by(creator::bootstrapped),
    rule(NETWORKING, "NetworkPolicy"),
    rule(RBAC, "ClusterRole").made_by(creator::bootstrapped),
    rule(RBAC, "Role").made_by(creator::bootstrapped),
    rule("", "ServiceAccount")
        .made_by(creator::service_account)
        .changed_by(prepare::service_account),
    rule(RBAC, "ClusterRoleBinding").made_by(creator::bootstrapped),
    rule(RBAC, "RoleBinding").made_by(creator::bootstrapped),
    // These hold data that a controller would not create again, such as a generated password.
    rule("", "Secret").made_by(creator::secret).changed_by(prepare::secret),
    rule("", "ConfigMap").made_by(creator::config_map),
    rule("", "PersistentVolume").made_by(creator::user).changed_by(prepare::volume),
    rule("", "PersistentVolumeClaim").made_by(creator::claim).changed_by(prepare::claim),
    rule("resource.k8s.io", "ResourceClaimTemplate"),
    rule("resource.k8s.io", "ResourceClaim"),
    rule("", "Service").made_by(creator::api_server_default).changed_by(prepare::service),
    rule("", "Endpoints").made_by(creator::endpoints),
    rule("discovery.k8s.io", "EndpointSlice").made_by(creator::endpoint_slice),
    rule("", "Pod").made_by(creator::pod).ending(creator::pod_has_ended).changed_by(prepare::pod),
    // It would reject the claims and Pods that are older than it, but it must precede the Pods of controllers.
    rule("", "LimitRange").changed_by(prepare::limit_range),
    rule("", OTHER),
    rule("apps", "ControllerRevision").made_by(creator::nearly_always_a_controller),
    // A CronJob does not repeat a run that it has started.
    rule("batch", "Job")
        .made_by(creator::user)
        .ending(creator::job_has_ended)
        .changed_by(prepare::job),
    rule("", CUSTOM),
    // A new quota rejects the objects that it counts until a controller has computed its status.
    rule("", "ResourceQuota"),
    rule("apiregistration.k8s.io", "APIService").made_by(creator::bootstrapped),
    rule(ADMISSION, "MutatingAdmissionPolicy"),
    rule(ADMISSION, "MutatingAdmissionPolicyBinding"),
    rule(ADMISSION, "ValidatingAdmissionPolicy"),
    rule(ADMISSION, "ValidatingAdmissionPolicyBinding"),
    rule(ADMISSION, "MutatingWebhookConfiguration").changed_by(prepare::webhooks),
    rule(ADMISSION, "ValidatingWebhookConfiguration").changed_by(prepare::webhooks),
    // These describe the running cluster.
    rule("", "Event").made_by(creator::cluster),
    rule("events.k8s.io", "Event").made_by(creator::cluster),
    rule("", "Node").made_by(creator::cluster),
    rule("", "RangeAllocation").made_by(creator::cluster),
    rule("coordination.k8s.io", "Lease").made_by(creator::cluster),
    rule("coordination.k8s.io", "LeaseCandidate").made_by(creator::cluster),
    rule("certificates.k8s.io", "CertificateSigningRequest").made_by(creator::cluster),
    rule("certificates.k8s.io", "PodCertificateRequest").made_by(creator::cluster),
    rule("internal.apiserver.k8s.io", "StorageVersion").made_by(creator::cluster),
    rule("resource.k8s.io", "ResourceSlice").made_by(creator::cluster),
    rule(NETWORKING, "IPAddress").made_by(creator::cluster),
    rule(STORAGE, "CSINode").made_by(creator::cluster),
    rule(STORAGE, "CSIStorageCapacity").made_by(creator::cluster),
    rule(STORAGE, "VolumeAttachment").made_by(creator::cluster),
];

const fn rule(group: &'static str, kind: &'static str) -> Rule {
    Rule { group, kind, creator: creator::owner, is_finished: None, prepare: |_| {} }
}

impl Rule {
    const fn made_by(self, creator: fn(&Subject<'_>) -> Creator) -> Rule {
        Rule { creator, ..self }
    }

    const fn ending(self, is_finished: fn(&serde_json::Value) -> bool) -> Rule {
        Rule { is_finished: Some(is_finished), ..self }
    }

    const fn changed_by(self, prepare: fn(&mut Draft)) -> Rule {
        Rule { prepare, ..self }
    }

    /// Returns the rule for a kind, if it has its own.
    pub(super) fn of(group: &str, kind: &str) -> Option<Rule> {
        position(group, kind).map(|at| RULES[at])
    }

    /// Returns the rule for a type, and its position in the order.
    pub(super) fn placed(resource: &Resource) -> (usize, Rule) {
        let general = || position("", if resource.is_built_in() { OTHER } else { CUSTOM });
        let at =
            position(&resource.group, &resource.kind).or_else(general).expect("the general rows");
        (at, RULES[at])
    }
}

fn position(group: &str, kind: &str) -> Option<usize> {
    RULES.iter().position(|rule| rule.kind == kind && rule.group == group)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::decode::schema;

    #[test]
    fn rules_name_each_built_in_kind_at_most_once() {
        let without_schema = [OTHER, CUSTOM, "CustomResourceDefinition", "APIService"];
        for (at, Rule { group, kind, .. }) in RULES.iter().enumerate() {
            let exists = schema::kinds().any(|it| (it.group(), it.name) == (group, kind));
            assert!(exists || without_schema.contains(kind), "{kind}");
            assert_eq!(position(group, kind), Some(at), "{kind}");
        }
    }
}
