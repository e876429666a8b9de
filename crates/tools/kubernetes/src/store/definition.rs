//! Reads the CRDs of the custom resources in a database, and finds objects in a version that their CRD has dropped.

use std::collections::BTreeMap;

use etcd_datadir::{History, StateError};
use serde_json::Value;

use super::catalog::{Catalog, Content};
use super::layout::{Id, Resource};
use crate::object::{group_and_version, items, text};
use crate::{Keyring, Object};

/// What a CRD says about its type.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Definition {
    /// Whether the CRD still exists.
    pub exists: bool,
    /// Its singular and short names.
    pub aliases: Vec<String>,
    /// Names that select several types, such as `all`.
    pub categories: Vec<String>,
    /// All versions.
    pub versions: Vec<String>,
    /// The versions that the API server accepts.
    pub served: Vec<String>,
}

/// The CRDs of some types.
#[derive(Debug, Clone, Default)]
pub struct Definitions {
    /// By etcd key. `None` for a built-in type, and for a CRD that the database lacks or that is unreadable.
    found: BTreeMap<String, Option<Definition>>,
}

/// An object that the API server cannot read, because its CRD no longer has the stored version.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Stranded {
    /// The key in etcd.
    pub key: String,
    /// The type and name.
    pub id: Id,
    /// The stored version, such as `v1alpha1`.
    pub version: String,
}

impl Definitions {
    /// Reads the last value of the CRD of each type, which is given with its cluster.
    pub fn read<'a>(
        (catalog, history, keyring): (&Catalog, &History, &Keyring),
        types: impl Iterator<Item = (&'a str, &'a Resource)>,
    ) -> Result<Definitions, StateError> {
        let mut found = BTreeMap::new();
        for key in types.filter(|(_, it)| it.group.contains('.')).map(|(at, it)| key_of(at, it)) {
            if let std::collections::btree_map::Entry::Vacant(slot) = found.entry(key) {
                let definition = read(catalog, history, keyring, slot.key())?;
                slot.insert(definition);
            }
        }
        Ok(Definitions { found })
    }

    /// Returns the CRD of a type.
    pub fn get(&self, cluster: &str, resource: &Resource) -> Option<&Definition> {
        self.found.get(&key_of(cluster, resource))?.as_ref()
    }
}

fn key_of(cluster: &str, Resource { group, plural, .. }: &Resource) -> String {
    format!("{cluster}apiextensions.k8s.io/customresourcedefinitions/{plural}.{group}")
}

fn read(
    catalog: &Catalog,
    history: &History,
    keyring: &Keyring,
    key: &str,
) -> Result<Option<Definition>, StateError> {
    let Some(entry) = catalog.entry(key.as_bytes()) else { return Ok(None) };
    let Some(last) = entry.versions.iter().rfind(|it| it.content != Content::Deleted) else {
        return Ok(None);
    };
    let Ok(object) = Object::of_version(&history.version(last.at)?, keyring) else {
        return Ok(None);
    };
    let (names, versions) = (&object.json()["spec"]["names"], &object.json()["spec"]["versions"]);
    let owned = |name: &Value| text(name).to_owned();
    let served = items(versions).filter(|version| version["served"] == true);
    Ok(Some(Definition {
        exists: entry.current().is_some(),
        aliases: items(&names["shortNames"]).chain([&names["singular"]]).map(owned).collect(),
        categories: items(&names["categories"]).map(owned).collect(),
        versions: items(versions).map(|version| owned(&version["name"])).collect(),
        served: served.map(|version| owned(&version["name"])).collect(),
    }))
}

impl Catalog {
    /// Returns the stranded objects. The catalog must be read with [`Checks::Structure`](super::Checks::Structure).
    pub fn stranded(&self, history: &History) -> Result<Vec<Stranded>, StateError> {
        let custom = self.entries().iter().filter(|entry| entry.id.resource.group.contains('.'));
        let custom: Vec<_> =
            custom.map(|entry| (self.layout.cluster_of(&entry.key), entry)).collect();
        let types = custom.iter().map(|(cluster, entry)| (cluster.as_str(), &*entry.id.resource));
        let definitions = Definitions::read((self, history, &Keyring::default()), types)?;
        let stranded = custom.iter().filter_map(|(cluster, entry)| {
            let version = group_and_version(entry.current()?.api_version.as_ref()?).1.to_owned();
            let known = definitions.get(cluster, &entry.id.resource)?;
            let is_dropped =
                known.exists && !known.versions.is_empty() && !known.versions.contains(&version);
            is_dropped.then(|| Stranded { key: entry.key.clone(), id: entry.id.clone(), version })
        });
        Ok(stranded.collect())
    }
}
