//! The objects of a database, with the revision and size of each version.
//!
//! Memory grows with the number of objects and versions. Keys of other programs take none.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use etcd::mvcc::revision::StoredRevision;
use etcd_datadir::{DataDir, History, StateError, Stored};
use etcd_fields::masking::masked_name;

use super::layout::{Id, Layout, Resource, cluster_prefix};
use crate::Keyring;
use crate::decode::{self, Encryption};

/// Every object that the database has a version of.
#[derive(Debug, Clone, Default)]
pub struct Catalog {
    /// Sorted by key.
    entries: Vec<Entry>,
    pub(super) layout: Layout,
    /// The size of the records that are not objects.
    pub(super) other_bytes: u64,
}

/// One object.
#[derive(Debug, Clone)]
pub struct Entry {
    /// Its key in etcd.
    pub key: String,
    /// Its type and name.
    pub id: Id,
    /// Oldest first, and never empty.
    pub versions: Vec<Stamp>,
}

/// One version of an object.
#[derive(Debug, Clone)]
pub struct Stamp {
    /// Identifies it for [`History::version`].
    pub at: StoredRevision,
    /// The size of its record.
    pub bytes: u64,
    /// What the value is.
    pub content: Content,
    /// Known for a value in clear text whose structure was checked.
    pub api_version: Option<Arc<str>>,
}

/// What a version contains.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Content {
    /// An object in clear text.
    Plain,
    /// An encrypted object.
    Encrypted(Arc<Encryption>),
    /// A value that the API server cannot decode.
    Undecodable,
    /// A tombstone.
    Deleted,
}

/// How much of each value [`Catalog::read`] examines.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Checks {
    /// Only its first bytes, so most damaged values count as [`Content::Plain`].
    Encoding,
    /// Its whole structure.
    Structure,
}

impl Entry {
    /// Returns the version at a revision, unless the object did not exist then. 0 is the last revision.
    pub fn at(&self, revision: i64) -> Option<&Stamp> {
        let is_reached = |stamp: &&Stamp| revision <= 0 || stamp.at.revision.main <= revision;
        self.versions.iter().rfind(is_reached).filter(|stamp| stamp.content != Content::Deleted)
    }

    /// Returns the version at the last revision, unless the object is deleted.
    pub fn current(&self) -> Option<&Stamp> {
        self.at(0)
    }
}

impl Catalog {
    /// Reads the catalog of a directory that was just inspected or verified: see [`DataDir::history_if_any`]. Returns
    /// `None` if no value in the database looks like an object.
    pub fn of(
        directory: &DataDir,
        checks: Checks,
    ) -> Result<Option<(History, Catalog)>, StateError> {
        let Some(history) = directory.history_if_any(&decode::may_be_object)? else {
            return Ok(None);
        };
        let catalog = Catalog::read(&history, checks)?;
        Ok(Some((history, catalog)))
    }

    /// Reads every version once. The catalog is empty if the keys are not those of Kubernetes.
    pub fn read(history: &History, checks: Checks) -> Result<Catalog, StateError> {
        let mut scan = Scan::default();
        history.each(&mut |stored| scan.add(stored, checks))?;
        Ok(scan.finish())
    }

    /// Takes the kinds of encrypted custom resources from their decrypted values.
    pub fn decrypt_kinds(
        &mut self,
        history: &History,
        keyring: &Keyring,
    ) -> Result<(), StateError> {
        if !keyring.is_configured() {
            return Ok(());
        }
        for Entry { key, versions, .. } in
            self.entries.iter().filter(|it| !it.id.resource.has_kind())
        {
            for stamp in versions {
                if matches!(stamp.content, Content::Encrypted(_)) && self.layout.lacks_kind(key) {
                    let value = history.version(stamp.at)?.value.unwrap_or_default();
                    self.layout.learn_with(key, &value, keyring);
                }
            }
        }
        for entry in self.entries.iter_mut().filter(|it| !it.id.resource.has_kind()) {
            if let Some(id) = self.layout.in_folder(&entry.key) {
                entry.id = id;
            }
        }
        Ok(())
    }

    /// Returns the objects, sorted by key.
    pub fn entries(&self) -> &[Entry] {
        &self.entries
    }

    /// Returns the prefix of each cluster, sorted.
    pub fn clusters(&self) -> Vec<String> {
        let mut all: Vec<String> =
            self.layout.prefixes.iter().map(|it| cluster_prefix(it)).collect();
        ordered::sort_by(&mut all, Ord::cmp);
        all.dedup();
        all
    }

    /// Returns the types of the objects, each with the prefix of its cluster.
    pub(super) fn types(&self) -> Vec<(String, &Resource)> {
        let runs =
            self.entries.chunk_by(|one, next| Arc::ptr_eq(&one.id.resource, &next.id.resource));
        runs.map(|run| (self.layout.cluster_of(&run[0].key), &*run[0].id.resource)).collect()
    }

    /// Returns the object with a key.
    pub fn entry(&self, key: &[u8]) -> Option<&Entry> {
        let found = self.entries.binary_search_by(|entry| entry.key.as_bytes().cmp(key));
        found.ok().map(|position| &self.entries[position])
    }
}

#[derive(Default)]
struct Scan {
    layout: Layout,
    /// The keys that may be objects. Which of them are is decided when the layout is complete.
    keys: BTreeMap<String, Vec<Stamp>>,
    encryptions: BTreeSet<Arc<Encryption>>,
    api_versions: BTreeSet<Arc<str>>,
    all_bytes: u64,
}

impl Scan {
    fn add(&mut self, stored: Stored<'_>, checks: Checks) {
        let bytes = stored.bytes as u64;
        self.all_bytes += bytes;
        let key = masked_name(stored.key);
        let Ok(key) = str::from_utf8(&key) else { return };
        let has_marker = decode::may_be_object(stored.value);
        if has_marker {
            self.layout.learn(key, stored.value);
        } else if self.layout.prefix_of(key).is_none() && !self.keys.contains_key(key) {
            return;
        }
        let (content, api_version) =
            self.content(stored, checks == Checks::Structure || !has_marker);
        let stamp = Stamp { at: stored.at, bytes, content, api_version };
        match self.keys.get_mut(key) {
            Some(versions) => versions.push(stamp),
            None => _ = self.keys.insert(key.into(), vec![stamp]),
        }
    }

    fn content(&mut self, stored: Stored<'_>, is_checked: bool) -> (Content, Option<Arc<str>>) {
        if stored.at.tombstone {
            return (Content::Deleted, None);
        }
        if let Some(encryption) = Encryption::of(stored.value) {
            return (Content::Encrypted(shared(&mut self.encryptions, encryption.into())), None);
        }
        match is_checked.then(|| decode::check(stored.value)) {
            Some(Ok(it)) => (Content::Plain, Some(shared(&mut self.api_versions, it.into()))),
            Some(Err(error)) if error.stops_api_server() => (Content::Undecodable, None),
            Some(Err(_)) | None => (Content::Plain, None),
        }
    }

    fn finish(self) -> Catalog {
        let Scan { layout, keys, all_bytes, .. } = self;
        let entry = |(key, versions): (String, Vec<Stamp>)| {
            let is_object =
                |stamp: &Stamp| matches!(stamp.content, Content::Plain | Content::Encrypted(_));
            let id = layout.locate(&key, versions.iter().any(is_object))?;
            Some(Entry { key, id, versions })
        };
        let entries: Vec<Entry> = keys.into_iter().filter_map(entry).collect();
        let object_bytes: u64 =
            entries.iter().flat_map(|entry| &entry.versions).map(|stamp| stamp.bytes).sum();
        Catalog { entries, layout, other_bytes: all_bytes - object_bytes }
    }
}

/// Returns the one copy of a value that many versions have.
fn shared<T: Ord + ?Sized>(known: &mut BTreeSet<Arc<T>>, value: Arc<T>) -> Arc<T> {
    known.get(&value).cloned().unwrap_or_else(|| {
        known.insert(value.clone());
        value
    })
}
