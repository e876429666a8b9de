//! The rows of a list of objects, and the objects that exist at a revision.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use etcd::mvcc::revision::StoredRevision;
use etcd_datadir::{FreedPair, History, Origin, StateError, Version};

use super::catalog::Catalog;
use super::layout::Id;

/// One row of a list.
#[derive(Debug, Clone)]
pub struct Listed {
    /// The key in etcd.
    pub key: String,
    /// The prefix of its cluster: see [`cluster_prefix`](super::cluster_prefix).
    pub cluster: String,
    /// The type and name.
    pub id: Id,
    /// The value to show. For a deleted object it is the last value, or `None` if no file has one.
    pub source: Option<Source>,
    /// How the object ended. `None` if it exists.
    pub deletion: Option<Deletion>,
}

/// Where a value is.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Source {
    /// It is read on demand.
    Stored(StoredRevision),
    /// Only the log has it.
    Logged(Version),
    /// Only a free page has it. A later value may have been overwritten.
    Free(FreedPair),
}

/// The deletion of an object.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Deletion {
    /// The revisions in which it may have happened.
    pub within: RangeInclusive<i64>,
    /// Where it was read. `None` if the files show only that the object is gone.
    pub origin: Option<Origin>,
}

impl Deletion {
    /// Returns the revision, if the files show it.
    pub fn revision(&self) -> Option<i64> {
        Some(*self.within.start()).filter(|first| first == self.within.end())
    }
}

impl Source {
    /// Returns the version with its value.
    pub fn read(&self, history: &History) -> Result<Version, StateError> {
        match self {
            Source::Stored(at) => history.version(*at),
            Source::Logged(version) => Ok(version.clone()),
            Source::Free(at) => history.free_version(*at),
        }
    }
}

impl Listed {
    /// Reads the value. A deleted object may have none.
    pub fn version(&self, history: &History) -> Result<Option<Version>, StateError> {
        self.source.as_ref().map(|source| source.read(history)).transpose()
    }

    /// Returns a sort key that reads the values in the order of the file, which is several times faster.
    pub fn file_order(&self) -> Option<i64> {
        if let Some(Source::Stored(at)) = self.source { Some(at.revision.main) } else { None }
    }
}

impl Catalog {
    /// Yields the objects that exist at a revision, sorted by key. 0 is the last revision.
    pub fn live(&self, revision: i64) -> impl Iterator<Item = Listed> {
        self.entries().iter().filter_map(move |entry| {
            let source = Some(Source::Stored(entry.at(revision)?.at));
            let (key, cluster) = (entry.key.clone(), self.layout.cluster_of(&entry.key));
            Some(Listed { key, cluster, id: entry.id.clone(), source, deletion: None })
        })
    }
}

/// Names the kinds of a list so that they can be told apart.
#[derive(Debug, Default)]
pub struct KindLabels {
    /// The kinds that exist in several API groups.
    ambiguous: BTreeSet<String>,
}

impl KindLabels {
    /// Takes the objects of the list.
    pub fn of<'a>(ids: impl Iterator<Item = &'a Id>) -> KindLabels {
        let (mut groups, mut ambiguous) = (BTreeMap::new(), BTreeSet::new());
        for resource in ids.map(|id| &id.resource) {
            if *groups.entry(&resource.kind).or_insert(&resource.group) != &resource.group {
                ambiguous.insert(resource.kind.clone());
            }
        }
        KindLabels { ambiguous }
    }

    /// Returns the kind, followed by its API group if another group has a kind of that name.
    pub fn label(&self, kind: &str, group: &str) -> String {
        let needs_group = self.ambiguous.contains(kind) && !group.is_empty();
        if needs_group { format!("{kind}.{group}") } else { kind.to_owned() }
    }
}
