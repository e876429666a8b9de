//! Resolves the names of types as `kubectl get` does: `deploy`, `Deployment`, `deployments.apps` or `services.v1.`.
//!
//! A name stands for one type. A built-in type comes before a custom resource, and custom resources come in the order of
//! their groups. A category, such as `all`, stands for several types.

use std::collections::BTreeSet;

use etcd_datadir::{History, StateError};

use super::definition::{Definition, Definitions};
use super::layout::{JSON_KINDS, Resource};
use super::{Catalog, Listed};
use crate::Keyring;
use crate::decode::schema;

/// The short names of built-in types.
const SHORT_NAMES: [(&str, &str); 31] = [
    ("cj", "cronjobs"),
    ("cm", "configmaps"),
    ("crd", "customresourcedefinitions"),
    ("crds", "customresourcedefinitions"),
    ("cs", "componentstatuses"),
    ("csr", "certificatesigningrequests"),
    ("deploy", "deployments"),
    ("ds", "daemonsets"),
    ("ep", "endpoints"),
    ("ev", "events"),
    ("hpa", "horizontalpodautoscalers"),
    ("ing", "ingresses"),
    ("ip", "ipaddresses"),
    ("limits", "limitranges"),
    ("netpol", "networkpolicies"),
    ("no", "nodes"),
    ("ns", "namespaces"),
    ("pc", "priorityclasses"),
    ("pdb", "poddisruptionbudgets"),
    ("po", "pods"),
    ("psp", "podsecuritypolicies"),
    ("pv", "persistentvolumes"),
    ("pvc", "persistentvolumeclaims"),
    ("quota", "resourcequotas"),
    ("rc", "replicationcontrollers"),
    ("rs", "replicasets"),
    ("sa", "serviceaccounts"),
    ("sc", "storageclasses"),
    ("sts", "statefulsets"),
    ("svc", "services"),
    ("vac", "volumeattributesclasses"),
];

/// The short names of the built-in types in the category `all`, and the one type that has none.
const ALL: [&str; 10] = ["po", "rc", "svc", "ds", "deploy", "rs", "sts", "hpa", "cj", "jobs"];

/// The types that a name can select: the built-in types, and the types in a file.
#[derive(Debug, Clone, Default)]
pub struct Types {
    /// In the order of precedence.
    known: Vec<Type>,
}

#[derive(Debug, Clone)]
struct Type {
    resource: Resource,
    is_built_in: bool,
    /// Lower comes first.
    rank: u8,
    is_in_file: bool,
    names: Vec<String>,
    categories: Vec<String>,
}

/// What a name selects.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Resolved {
    /// The selected types that the file has.
    resources: Vec<Resource>,
    /// Whether the name is a category.
    pub is_category: bool,
    /// Other types of that name in the file, as `PLURAL.GROUP`.
    pub others: Vec<String>,
}

impl Resolved {
    /// Returns whether a type is selected.
    pub fn matches(&self, resource: &Resource) -> bool {
        self.resources.iter().any(|it| it.plural == resource.plural && it.group == resource.group)
    }
}

impl Types {
    /// Reads the types of a file, and those of further objects, such as deleted ones.
    pub fn read(
        file: (&Catalog, &History, &Keyring),
        further: &[Listed],
    ) -> Result<Types, StateError> {
        let mut all: BTreeSet<(&str, &Resource)> = BTreeSet::new();
        let stored = file.0.types();
        all.extend(stored.iter().map(|(cluster, resource)| (cluster.as_str(), *resource)));
        all.extend(further.iter().map(|it| (it.cluster.as_str(), &*it.id.resource)));
        let definitions = Definitions::read(file, all.iter().copied())?;
        Ok(Types::new(all.into_iter(), &definitions))
    }

    /// Takes the distinct types of a file's objects, each with its cluster.
    fn new<'a>(
        in_file: impl Iterator<Item = (&'a str, &'a Resource)>,
        definitions: &Definitions,
    ) -> Types {
        let in_file = in_file.map(|(cluster, resource)| {
            let is_built_in = resource.is_built_in();
            let rank = u8::from(!is_built_in);
            let definition = definitions.get(cluster, resource).cloned().unwrap_or_default();
            Type { is_in_file: true, ..Type::new(resource.clone(), is_built_in, rank, definition) }
        });
        // A cluster serves an alpha or beta kind only on request, so a custom resource of that name is more likely.
        let with_schema =
            schema::kinds().map(|it| (it.name, it.group(), it.plural, it.is_stable()));
        let others = JSON_KINDS.map(|(kind, group, plural)| (kind, group, plural, true));
        let built_in = with_schema.chain(others).map(|(kind, group, plural, is_stable)| {
            let resource =
                Resource { kind: kind.into(), group: group.into(), plural: plural.into() };
            Type::new(resource, true, if is_stable { 0 } else { 2 }, Definition::default())
        });
        let mut known: Vec<Type> = in_file.chain(built_in).collect();
        ordered::sort_by(&mut known, |a, b| {
            (a.rank, &a.resource.group).cmp(&(b.rank, &b.resource.group))
        });
        Types { known }
    }

    /// Resolves a name, in any case. Returns `None` if no type has it.
    pub fn resolve(&self, written: &str) -> Option<Resolved> {
        let written = written.to_lowercase();
        let (name, group) = split(&written);
        let named = || self.known.iter().filter(|it| it.names.iter().any(|known| known == name));
        let in_group = |is_it: &dyn Fn(&str) -> bool| named().find(|it| is_it(&it.resource.group));
        let chosen = match group {
            None => named().next(),
            Some(group) => in_group(&|known| known == group)
                .or_else(|| in_group(&|known| !group.is_empty() && known.starts_with(group))),
        };
        let Some(chosen) = chosen else { return self.category(&written) };
        let in_file = self.known.iter().filter(|it| it.is_in_file);
        let others = named().filter(|it| group.is_none() && it.is_in_file && !it.is_same(chosen));
        let mut others: Vec<String> =
            others.map(|it| format!("{}.{}", it.resource.plural, it.resource.group)).collect();
        others.dedup();
        let resources = in_file.filter(|it| it.is_same(chosen)).map(|it| it.resource.clone());
        Some(Resolved { resources: resources.collect(), is_category: false, others })
    }

    fn category(&self, name: &str) -> Option<Resolved> {
        let members =
            self.known.iter().filter(|it| it.categories.iter().any(|known| known == name));
        let resources: Vec<Resource> = members.map(|it| it.resource.clone()).collect();
        (!resources.is_empty()).then(|| Resolved {
            resources,
            is_category: true,
            others: Vec::new(),
        })
    }
}

impl Type {
    fn new(resource: Resource, is_built_in: bool, rank: u8, definition: Definition) -> Type {
        let Definition { aliases: mut names, mut categories, .. } = definition;
        names.extend([resource.plural.clone(), resource.kind.to_lowercase()]);
        names.retain(|name| !name.is_empty());
        if is_built_in {
            let short = SHORT_NAMES.iter().filter(|(_, plural)| *plural == resource.plural);
            names.extend(short.map(|(short, _)| (*short).to_owned()));
            let is_in_all = names.iter().any(|name| ALL.contains(&name.as_str()));
            categories.extend(is_in_all.then(|| "all".to_owned()));
        }
        Type { resource, is_built_in, rank, is_in_file: false, names, categories }
    }

    /// A built-in type may be stored under an earlier group, such as `extensions`.
    fn is_same(&self, other: &Type) -> bool {
        self.resource.plural == other.resource.plural
            && (self.resource.group == other.resource.group
                || (self.is_built_in && other.is_built_in))
    }
}

/// Splits `NAME`, `NAME.GROUP` or `NAME.VERSION.GROUP`. The core group is empty.
fn split(written: &str) -> (&str, Option<&str>) {
    let Some((name, rest)) = written.split_once('.') else { return (written, None) };
    let is_version = |text: &str| matches!(text.as_bytes(), [b'v', b'0'..=b'9', ..]);
    let after_version = rest.split_once('.').filter(|(version, _)| is_version(version));
    (name, Some(after_version.map_or(rest, |(_, group)| group)))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the groups of the types that a name selects in a file.
    fn groups(written: &str) -> Option<Vec<String>> {
        let resources = [
            ("Deployment", "apps", "deployments"),
            ("Ingress", "extensions", "ingresses"),
            ("Service", "", "services"),
            ("Service", "serving.test", "services"),
            ("Node", "disks.test", "nodes"),
            ("Workload", "queue.test", "workloads"),
        ]
        .map(|(kind, group, plural)| Resource {
            kind: kind.into(),
            group: group.into(),
            plural: plural.into(),
        });
        let types = Types::new(resources.iter().map(|it| ("/", it)), &Definitions::default());
        let resolved = types.resolve(written)?;
        Some(resources.into_iter().filter(|it| resolved.matches(it)).map(|it| it.group).collect())
    }

    #[test]
    fn type_is_found_by_each_of_its_names() {
        for name in ["deploy", "Deployment", "deployments.apps", "deployment.v1.apps", "deploy.app"]
        {
            assert_eq!(groups(name).unwrap(), ["apps"], "{name}");
        }
        for name in ["deployments.batch", "deploymentss", "", "apps", "deployments.v1."] {
            assert_eq!(groups(name), None, "{name}");
        }
        assert_eq!(groups("ingresses.networking.k8s.io").unwrap(), ["extensions"]);
        assert!(SHORT_NAMES.iter().all(|(short, _)| groups(short).is_some()));
    }

    #[test]
    fn type_that_is_built_in_comes_before_a_custom_resource() {
        for name in ["svc", "services", "service", "services.v1."] {
            assert_eq!(groups(name).unwrap(), [""], "{name}");
        }
        assert_eq!(groups("services.serving").unwrap(), ["serving.test"]);
        assert_eq!(groups("nodes").unwrap(), [""; 0]);
        assert_eq!(groups("workloads").unwrap(), ["queue.test"], "the built-in kind is alpha");
        assert_eq!(groups("all").unwrap(), ["apps", ""]);
    }
}
