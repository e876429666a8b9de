//! Adds up what fills a database, and how its Secrets are protected.
//!
//! Sizes count the stored records, without the pages around them. *Live* is the current version of each object.
//! *Old* is every earlier version and tombstone, which a compaction removes.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::catalog::{Catalog, Content, Entry};
use crate::decode::Encryption;

/// The longest list of shares, and of names.
const SHARES_MAX: usize = 1000;
pub(super) const NAMES_MAX: usize = 100;

/// The objects of a database, in numbers.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Summary {
    /// The key prefixes under which objects were found.
    pub prefixes: Vec<String>,
    /// All objects together.
    pub total: Share,
    /// The size of the records that are not objects.
    pub other_bytes: u64,
    /// By kind, the largest first.
    pub kinds: Vec<Share>,
    /// By namespace, the largest first.
    pub namespaces: Vec<Share>,
    /// By kind within each namespace, the largest first.
    pub kinds_in_namespaces: Vec<Share>,
    /// Secrets by encryption key. Clear text comes first.
    pub secrets: Vec<SecretGroup>,
    /// The number of Secrets that are encrypted or deleted now, and whose old revisions are in clear text.
    pub exposed_secrets: usize,
    /// The first of those Secrets, as `NAMESPACE/NAME`.
    pub exposed_secret_names: Vec<String>,
}

/// The objects of one kind, of one namespace, or both.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Share {
    /// `None` for all kinds.
    pub kind: Option<String>,
    /// The API group of the kind.
    pub group: Option<String>,
    /// `None` for all namespaces, and empty for cluster-scoped objects.
    pub namespace: Option<String>,
    /// The number of objects that exist.
    pub objects: u64,
    /// The size of their current versions.
    pub live_bytes: u64,
    /// The size of all other versions.
    pub old_bytes: u64,
}

/// What is stored under one encryption key.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SecretGroup {
    /// `None` for clear text.
    pub encryption: Option<Encryption>,
    /// The number of Secrets whose current version is stored this way.
    pub count: usize,
    /// The first of them, as `NAMESPACE/NAME`.
    pub names: Vec<String>,
    /// The number of old revisions of Secrets that are stored this way.
    pub old_revisions: usize,
    /// The number of objects of other kinds that need this key.
    pub other_objects: usize,
}

impl Share {
    /// Returns live and old bytes together.
    pub fn bytes(&self) -> u64 {
        self.live_bytes + self.old_bytes
    }

    fn add(&mut self, entry: &Entry) {
        let live_bytes = entry.current().map_or(0, |stamp| stamp.bytes);
        self.objects += u64::from(entry.current().is_some());
        self.live_bytes += live_bytes;
        self.old_bytes += entry.versions.iter().map(|stamp| stamp.bytes).sum::<u64>() - live_bytes;
    }
}

impl Catalog {
    /// Returns `None` if the database has no objects.
    pub fn summary(&self) -> Option<Summary> {
        let exposed = || self.entries().iter().filter(|entry| is_exposed(entry));
        Some(Summary {
            prefixes: self.layout.prefixes.clone(),
            total: self.shares(false, false).pop()?,
            other_bytes: self.other_bytes,
            kinds: self.shares(true, false),
            namespaces: self.shares(false, true),
            kinds_in_namespaces: self.shares(true, true),
            secrets: self.secrets(),
            exposed_secrets: exposed().count(),
            exposed_secret_names: exposed().take(NAMES_MAX).map(|entry| entry.id.path()).collect(),
        })
    }

    fn shares(&self, by_kind: bool, by_namespace: bool) -> Vec<Share> {
        let mut shares: BTreeMap<[Option<&String>; 3], Share> = BTreeMap::new();
        for entry in self.entries() {
            let resource = by_kind.then_some(&entry.id.resource);
            let (kind, group) = (resource.map(|it| &it.kind), resource.map(|it| &it.group));
            let namespace = by_namespace.then_some(&entry.id.namespace);
            let new = || Share {
                kind: kind.cloned(),
                group: group.cloned(),
                namespace: namespace.cloned(),
                ..Share::default()
            };
            shares.entry([kind, group, namespace]).or_insert_with(new).add(entry);
        }
        let mut shares: Vec<Share> = shares.into_values().collect();
        ordered::sort_by_key(&mut shares, |share| Reverse(share.bytes()));
        shares.truncate(SHARES_MAX);
        shares
    }

    fn secrets(&self) -> Vec<SecretGroup> {
        let mut groups: BTreeMap<Option<&Encryption>, SecretGroup> = BTreeMap::new();
        for entry in self.entries() {
            let (is_secret, current) =
                (entry.id.is_secret(), entry.current().map(|stamp| stamp.at));
            for stamp in &entry.versions {
                let is_current = Some(stamp.at) == current;
                let encryption = match &stamp.content {
                    Content::Encrypted(encryption) if is_secret || is_current => {
                        Some(&**encryption)
                    }
                    Content::Plain if is_secret => None,
                    Content::Encrypted(_)
                    | Content::Plain
                    | Content::Undecodable
                    | Content::Deleted => continue,
                };
                let new =
                    || SecretGroup { encryption: encryption.cloned(), ..SecretGroup::default() };
                groups.entry(encryption).or_insert_with(new).add(entry, is_current);
            }
        }
        groups.into_values().take(SHARES_MAX).collect()
    }
}

impl SecretGroup {
    fn add(&mut self, entry: &Entry, is_current: bool) {
        if !entry.id.is_secret() {
            self.other_objects += 1;
        } else if is_current {
            self.count += 1;
            self.names.extend((self.count <= NAMES_MAX).then(|| entry.id.path()));
        } else {
            self.old_revisions += 1;
        }
    }
}

fn is_exposed(entry: &Entry) -> bool {
    entry.id.is_secret()
        && entry.current().is_none_or(|stamp| stamp.content != Content::Plain)
        && entry.versions.iter().any(|stamp| stamp.content == Content::Plain)
}
