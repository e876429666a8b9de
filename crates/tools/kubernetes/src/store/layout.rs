//! Maps keys to objects, under any key prefix.
//!
//! ```text
//! PREFIX/PLURAL/[NAMESPACE/]NAME          built-in kinds
//! PREFIX/GROUP/PLURAL/[NAMESPACE/]NAME    custom resources; a group contains a dot
//! ```
//!
//! The layout is learned from values: a key that ends with the namespace and name of its object shows where that kind is
//! stored, and what the prefix is. Encrypted, damaged and deleted objects are then found by their keys.

use std::collections::BTreeMap;
use std::fmt::{self, Display};
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::decode::{self, schema};
use crate::object::group_and_version;
use crate::{Keyring, Object};

/// Kinds that are not stored under their resource name.
const RENAMED: [(&str, &str); 5] = [
    ("minions", "nodes"),
    ("controllers", "replicationcontrollers"),
    ("ingress", "ingresses"),
    ("services/specs", "services"),
    ("services/endpoints", "endpoints"),
];
/// The built-in kinds that are stored as JSON, and so are not in the table of schemas: kind, group and resource name.
pub(super) const JSON_KINDS: [(&str, &str, &str); 2] = [
    ("APIService", "apiregistration.k8s.io", "apiservices"),
    ("CustomResourceDefinition", "apiextensions.k8s.io", "customresourcedefinitions"),
];
/// Further prefixes are not recorded. Their objects are still found by their values.
const PREFIXES_MAX: usize = 64;

/// A type of object.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Resource {
    /// Such as `Deployment`. For a custom resource without any readable value, the resource name.
    pub kind: String,
    /// Such as `apps`. Empty for the core group.
    pub group: String,
    /// The resource name, such as `deployments`.
    pub plural: String,
}

impl Resource {
    /// Returns whether it is this kind of the core group. A custom resource may have the same kind.
    pub(crate) fn is_core(&self, kind: &str) -> bool {
        self.kind == kind && self.group.is_empty()
    }

    /// Returns whether the kind is known. Otherwise the resource name is used as the kind.
    pub fn has_kind(&self) -> bool {
        self.kind != self.plural
    }

    /// Returns whether the API server defines the type, and not a CRD.
    pub fn is_built_in(&self) -> bool {
        let is_it = |group, plural| self.plural == plural && self.group == group;
        JSON_KINDS.iter().any(|(_, group, plural)| is_it(*group, *plural))
            || schema::kinds().any(|kind| is_it(kind.group(), kind.plural))
    }
}

/// The type and name of an object.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Id {
    /// Its type.
    pub resource: Arc<Resource>,
    /// Empty for a cluster-scoped object.
    pub namespace: String,
    /// `metadata.name`.
    pub name: String,
}

impl Id {
    /// Returns `NAMESPACE/NAME`, or the name of a cluster-scoped object.
    pub fn path(&self) -> String {
        if self.namespace.is_empty() {
            self.name.clone()
        } else {
            format!("{}/{}", self.namespace, self.name)
        }
    }

    /// Returns the form of `kubectl get -o name`, such as `deployment.apps/web`.
    pub fn kubectl_name(&self) -> String {
        let Resource { kind, group, .. } = &*self.resource;
        let dot = if group.is_empty() { "" } else { "." };
        format!("{}{dot}{group}/{}", kind.to_lowercase(), self.name)
    }

    /// Returns whether the object is a Namespace.
    pub fn is_namespace(&self) -> bool {
        self.resource.is_core("Namespace")
    }

    /// Returns the object's namespace, or the name of a Namespace.
    pub fn home(&self) -> &str {
        if self.is_namespace() { &self.name } else { &self.namespace }
    }

    /// Returns whether the object holds passwords or keys.
    pub fn is_secret(&self) -> bool {
        self.resource.is_core("Secret")
    }
}

/// Such as `Pod shop/web-1`.
impl Display for Id {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.resource.kind, self.path())
    }
}

/// What the values so far have shown.
#[derive(Debug, Clone, Default)]
pub(super) struct Layout {
    /// Each ends with `/`.
    pub(super) prefixes: Vec<String>,
    /// By the part of the key before the namespace and name, and whether there is a namespace.
    folders: [BTreeMap<String, Arc<Resource>>; 2],
}

impl Layout {
    /// Learns from a value that may be an object.
    pub(super) fn learn(&mut self, key: &str, value: &[u8]) {
        if self.in_folder(key).is_some() {
            return;
        }
        match decode::decode_metadata(value) {
            Ok(object) => self.learn_folder(key, &object),
            Err(_) if value.starts_with(b"k8s") && self.prefix_of(key).is_none() => {
                let mut starts = key.match_indices('/').map(|(at, _)| key.split_at(at + 1));
                let found = starts.find(|(_, rest)| built_in(rest).is_some());
                self.add_prefix(found.map(|(prefix, _)| prefix));
            }
            Err(_) => {}
        }
    }

    /// Like [`Layout::learn`], but decrypts the value if the key does not show the kind.
    pub(super) fn learn_with(&mut self, key: &str, value: &[u8], keyring: &Keyring) {
        let is_needed = keyring.is_configured() && self.lacks_kind(key);
        let clear = is_needed.then(|| keyring.decrypt(key.as_bytes(), value).ok()).flatten();
        self.learn(key, clear.as_deref().unwrap_or(value));
    }

    pub(super) fn lacks_kind(&self, key: &str) -> bool {
        self.locate(key, true).is_some_and(|id| !id.resource.has_kind())
    }

    fn learn_folder(&mut self, key: &str, object: &Object) {
        let (namespace, name) = (object.metadata("namespace"), object.metadata("name"));
        let parent = without_last(key, name);
        let folder = if namespace.is_empty() {
            parent
        } else {
            parent.and_then(|it| without_last(it, namespace))
        };
        let Some(folder) = folder else { return };
        let (kind, group) = (object.kind(), group_and_version(object.api_version()).0);
        let stored_as =
            RENAMED.iter().map(|(stored, _)| *stored).find(|it| without_last(folder, it).is_some());
        let stored_as = stored_as.or_else(|| folder.rsplit('/').next()).unwrap_or_default();
        let plural =
            schema::kind(object.api_version(), kind).map_or(stored_as, |known| known.plural);
        let before =
            without_last(folder, stored_as).map(|it| without_last(it, group).unwrap_or(it));
        let prefix = before.map(|before| &key[..=before.len()]);
        // Other kinds may have further folders below the prefix. Namespaces there belong to another cluster.
        let is_cluster = (kind, group) == ("Namespace", "") && self.prefixes.len() < PREFIXES_MAX;
        match prefix.map(String::from) {
            Some(prefix) if is_cluster && !self.prefixes.contains(&prefix) => {
                self.prefixes.push(prefix);
            }
            _ => self.add_prefix(prefix),
        }
        let resource = Resource { kind: kind.into(), group: group.into(), plural: plural.into() };
        self.folders[usize::from(!namespace.is_empty())].insert(folder.into(), Arc::new(resource));
    }

    fn add_prefix(&mut self, prefix: Option<&str>) {
        let is_new =
            |prefix: &&str| self.prefix_of(prefix).is_none() && self.prefixes.len() < PREFIXES_MAX;
        let prefix = prefix.filter(is_new);
        self.prefixes.extend(prefix.map(String::from));
    }

    /// Returns the longest prefix that a key starts with.
    pub(super) fn prefix_of(&self, key: &str) -> Option<&str> {
        self.prefixes.iter().map(String::as_str).filter(|prefix| key.starts_with(prefix)).max()
    }

    /// Returns the prefix of the cluster that a key belongs to.
    pub(super) fn cluster_of(&self, key: &str) -> String {
        cluster_prefix(self.prefix_of(key).unwrap_or_default())
    }

    /// Returns the object that a key names. `has_marker` says whether one of its values looked like an object: under the
    /// prefix `/`, other programs may have keys of the same shape.
    pub(super) fn locate(&self, key: &str, has_marker: bool) -> Option<Id> {
        self.in_folder(key).or_else(|| {
            let prefix = self.prefix_of(key).filter(|prefix| has_marker || *prefix != "/")?;
            let rest = &key[prefix.len()..];
            let (resource, path) = built_in(rest).or_else(|| custom(rest))?;
            let (namespace, name) = path.split_once('/').unwrap_or(("", path));
            let is_name = !name.is_empty() && !name.contains('/');
            is_name.then(|| Id {
                resource: Arc::new(resource),
                namespace: namespace.into(),
                name: name.into(),
            })
        })
    }

    /// Returns the object that a key names, if a value has shown its type.
    pub(super) fn in_folder(&self, key: &str) -> Option<Id> {
        let (parent, name) = key.rsplit_once('/')?;
        let namespaced = || {
            let (folder, namespace) = parent.rsplit_once('/')?;
            Some((self.folders[1].get(folder)?, namespace))
        };
        let (resource, namespace) =
            self.folders[0].get(parent).map(|found| (found, "")).or_else(namespaced)?;
        Some(Id { resource: resource.clone(), namespace: namespace.into(), name: name.into() })
    }
}

/// Returns the value of `--etcd-prefix` with one `/` at each end. `OpenShift`'s second prefix stands for its first.
pub fn cluster_prefix(prefix: &str) -> String {
    let parts = prefix.split('/').filter(|part| !part.is_empty());
    let prefix = parts.fold(String::from("/"), |path, part| path + part + "/");
    let openshift = prefix.split_once("/openshift.io/");
    openshift.map(|(before, _)| format!("{before}/kubernetes.io/")).unwrap_or(prefix)
}

/// Removes `/last` from the end of a path.
fn without_last<'a>(path: &'a str, last: &str) -> Option<&'a str> {
    path.strip_suffix(last)?.strip_suffix('/').filter(|_| !last.is_empty())
}

/// Returns the built-in type with a resource name.
fn built_in_resource(plural: &str) -> Option<Resource> {
    let known = schema::kind_of_plural(plural)?;
    Some(Resource { kind: known.name.into(), group: known.group().into(), plural: plural.into() })
}

/// Splits `PLURAL/PATH`.
fn built_in(rest: &str) -> Option<(Resource, &str)> {
    let renamed = |(stored, plural): &(&str, &'static str)| {
        Some((*plural, rest.strip_prefix(stored)?.strip_prefix('/')?))
    };
    let (plural, path) = RENAMED.iter().find_map(renamed).or_else(|| rest.split_once('/'))?;
    Some((built_in_resource(plural)?, path))
}

/// Splits `GROUP/PLURAL/PATH`.
fn custom(rest: &str) -> Option<(Resource, &str)> {
    let (group, rest) = rest.split_once('/').filter(|(group, _)| group.contains('.'))?;
    let (plural, path) = rest.split_once('/')?;
    Some((Resource { kind: plural.into(), group: group.into(), plural: plural.into() }, path))
}

#[cfg(test)]
mod tests {
    use super::Layout;

    fn layout(pairs: &[(&str, &str)]) -> Layout {
        let mut layout = Layout::default();
        for (key, value) in pairs {
            layout.learn(key, value.as_bytes());
        }
        layout
    }

    fn located(layout: &Layout, key: &str) -> Option<String> {
        layout.locate(key, false).map(|id| id.to_string())
    }

    #[test]
    fn one_value_shows_the_prefix_and_other_kinds_are_found_by_their_keys() {
        let jar = r#"{"apiVersion":"shop.test/v1","kind":"Jar","metadata":{"namespace":"a","name":"jam"}}"#;
        let layout = layout(&[("/tenant/kubernetes.io/shop.test/jars/a/jam", jar)]);
        assert_eq!(layout.prefixes, ["/tenant/kubernetes.io/"]);
        let found = |rest: &str| located(&layout, &format!("/tenant/kubernetes.io/{rest}"));
        assert_eq!(found("shop.test/jars/b/honey").unwrap(), "Jar b/honey");
        assert_eq!(found("minions/worker").unwrap(), "Node worker");
        assert_eq!(found("services/endpoints/a/web").unwrap(), "Endpoints a/web");
        assert_eq!(found("shop.test/lids/large").unwrap(), "lids large");
        assert_eq!(found("masterleases/10.0.0.1"), None);
        assert_eq!(located(&layout, "/registry/pods/a/web"), None);
    }

    #[test]
    fn clusters_are_told_apart_by_prefix_and_openshift_is_one() {
        let namespace = r#"{"apiVersion":"v1","kind":"Namespace","metadata":{"name":"a"}}"#;
        let token = r#"{"apiVersion":"oauth.test/v1","kind":"Token","metadata":{"name":"t"}}"#;
        let keys = [
            ("/registry/namespaces/a", namespace),
            ("/registry/tenant/namespaces/a", namespace),
            ("/registry/extension/oauth.test/tokens/t", token),
            ("/openshift.io/oauth/tokens/t", token),
            ("/kubernetes.io/namespaces/a", namespace),
        ];
        let clusters = keys.map(|(key, _)| layout(&keys).cluster_of(key));
        let openshift = "/kubernetes.io/";
        assert_eq!(
            clusters,
            ["/registry/", "/registry/tenant/", "/registry/", openshift, openshift]
        );
    }

    #[test]
    fn encrypted_values_alone_show_the_prefix() {
        let layout = layout(&[("/k/secrets/pods/login", "k8s:enc:aescbc:v1:key1:…")]);
        assert_eq!(located(&layout, "/k/secrets/pods/login").unwrap(), "Secret pods/login");
    }

    #[test]
    fn a_manifest_under_another_name_is_not_an_object() {
        let manifest = r#"{"apiVersion":"v1","kind":"Pod","metadata":{"name":"web"}}"#;
        assert_eq!(located(&layout(&[("/backups/monday", manifest)]), "/backups/monday"), None);
    }
}
