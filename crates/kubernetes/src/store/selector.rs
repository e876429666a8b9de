//! Matches types by the names that `kubectl get` accepts: `deploy`, `Deployment`, `deployments` or `deployments.apps`.

use super::layout::{Resource, built_in_resource};

/// The short names of built-in types.
const SHORT_NAMES: [(&str, &str); 25] = [
    ("cj", "cronjobs"),
    ("cm", "configmaps"),
    ("crd", "customresourcedefinitions"),
    ("crds", "customresourcedefinitions"),
    ("csr", "certificatesigningrequests"),
    ("deploy", "deployments"),
    ("ds", "daemonsets"),
    ("ep", "endpoints"),
    ("ev", "events"),
    ("hpa", "horizontalpodautoscalers"),
    ("ing", "ingresses"),
    ("netpol", "networkpolicies"),
    ("no", "nodes"),
    ("ns", "namespaces"),
    ("pdb", "poddisruptionbudgets"),
    ("po", "pods"),
    ("pv", "persistentvolumes"),
    ("pvc", "persistentvolumeclaims"),
    ("quota", "resourcequotas"),
    ("rc", "replicationcontrollers"),
    ("rs", "replicasets"),
    ("sa", "serviceaccounts"),
    ("sc", "storageclasses"),
    ("sts", "statefulsets"),
    ("svc", "services"),
];

/// One name of a type.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Selector {
    name: String,
    /// The group, or `VERSION.GROUP`. Empty for any group.
    qualifier: String,
}

impl Selector {
    /// Parses a name, in any case.
    pub fn new(written: &str) -> Selector {
        let written = written.to_lowercase();
        let (name, qualifier) = written.split_once('.').unwrap_or((&written, ""));
        let long =
            SHORT_NAMES.iter().find(|(short, _)| *short == name).map_or(name, |(_, long)| long);
        Selector { name: long.into(), qualifier: qualifier.into() }
    }

    /// Returns whether it names a type.
    pub fn matches(&self, resource: &Resource) -> bool {
        let after_version =
            self.qualifier.split_once('.').filter(|(version, _)| is_version(version));
        let group = after_version.map_or(self.qualifier.as_str(), |(_, group)| group);
        let is_named =
            self.name == resource.plural || self.name.eq_ignore_ascii_case(&resource.kind);
        is_named && (group.is_empty() || group == resource.group)
    }

    /// Returns whether it names a built-in type, which exists even in a cluster that has no such object.
    pub fn is_built_in(&self) -> bool {
        let stem = self.name.strip_suffix('y').map(|stem| format!("{stem}ies"));
        let plurals =
            ["", "s", "es"].map(|end| format!("{}{end}", self.name)).into_iter().chain(stem);
        plurals.into_iter().any(|plural| {
            matches!(plural.as_str(), "customresourcedefinitions" | "apiservices")
                || built_in_resource(&plural).is_some_and(|resource| self.matches(&resource))
        })
    }
}

fn is_version(text: &str) -> bool {
    matches!(text.as_bytes(), [b'v', b'0'..=b'9', ..])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_type_is_found_by_each_of_its_names() {
        let deployments = built_in_resource("deployments").unwrap();
        for name in
            ["deploy", "Deployment", "deployments", "deployments.apps", "deployment.v1.apps"]
        {
            assert!(Selector::new(name).matches(&deployments), "{name}");
            assert!(Selector::new(name).is_built_in(), "{name}");
        }
        for name in ["deployments.batch", "deploymentss", "", "apps"] {
            assert!(!Selector::new(name).matches(&deployments), "{name}");
            assert!(!Selector::new(name).is_built_in(), "{name}");
        }
        assert!(SHORT_NAMES.iter().all(|(short, _)| Selector::new(short).is_built_in()));
    }
}
