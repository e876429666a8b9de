//! Finds the objects that were deleted, and when the deletion of each Namespace began.
//!
//! The database has what was deleted after its last compaction. The log goes further back. A free page is the last
//! resort: its value is offered only for an object that has no other.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use etcd_datadir::{FreePages, History, Origin, StateError, Version};

use super::catalog::{Catalog, Content};
use super::listing::{Deletion, Listed, Source};
use crate::object::items;
use crate::{Keyring, Object};

/// What the files show of deletions.
#[derive(Debug, Clone, Default)]
pub struct Deleted {
    /// The objects that no longer exist, sorted by key.
    pub objects: Vec<Listed>,
    /// The last deletion of each Namespace that had one, by cluster and name.
    namespaces: BTreeMap<(String, String), NamespaceDeletion>,
    /// By key: the last revision that deleted an object which was then created again.
    replaced: BTreeMap<String, i64>,
    /// By key: the value at the start of its Namespace's deletion, if the object was written after that.
    undisturbed: BTreeMap<String, Source>,
}

/// The deletion of a Namespace, which deletes its objects one after another.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct NamespaceDeletion {
    /// The revision that marked the Namespace as terminating, if the files still have it.
    pub start: Option<i64>,
    /// Whether the files have every write since then.
    pub is_complete: bool,
    /// Whether the Namespace is still terminating.
    pub is_under_way: bool,
    /// Whether the Namespace was created again.
    pub is_recreated: bool,
}

/// A put or deletion.
struct Trace {
    source: Source,
    /// `None` for a put.
    deleted_by: Option<Origin>,
    /// The revisions that it may have.
    within: RangeInclusive<i64>,
    /// False for a request in the log that may have failed.
    is_certain: bool,
}

impl Trace {
    fn at(revision: i64, source: Source, deleted_by: Option<Origin>) -> Trace {
        Trace { source, deleted_by, within: revision..=revision, is_certain: true }
    }
}

/// The traces of each key that may be a deleted object or a Namespace, oldest first.
type Traces = BTreeMap<String, Vec<Trace>>;

/// Receives each key and value that the catalog has not read.
type Learn<'a> = dyn FnMut(&str, &[u8]) + 'a;

impl Deleted {
    /// Returns the last deletion of the Namespace that an object is in.
    pub fn of_namespace(&self, cluster: &str, name: &str) -> Option<NamespaceDeletion> {
        self.namespaces.get(&(cluster.to_owned(), name.to_owned())).copied()
    }

    /// Returns whether an object is a Namespace that is being deleted, or is in one.
    pub fn is_doomed(&self, Listed { cluster, id, .. }: &Listed) -> bool {
        self.of_namespace(cluster, id.home()).is_some_and(|deletion| deletion.is_under_way)
    }

    /// Returns the revision that deleted an earlier object with the same key.
    pub fn replaced_at(&self, listed: &Listed) -> Option<i64> {
        self.replaced.get(&listed.key).copied()
    }

    /// Returns whether a recovery of deleted objects must consider an object that exists.
    pub fn affects(&self, listed: &Listed) -> bool {
        self.is_doomed(listed) || self.replaced_at(listed).is_some()
    }

    /// Returns the value from before the Namespace's deletion, if the object changed during it.
    pub fn undisturbed(&self, listed: &Listed) -> Option<&Source> {
        self.undisturbed.get(&listed.key)
    }

    /// Yields the cluster and name of each Namespace that was deleted.
    pub fn namespaces(&self) -> impl Iterator<Item = (&str, &str)> {
        self.namespaces.keys().map(|(cluster, name)| (cluster.as_str(), name.as_str()))
    }
}

impl Catalog {
    /// Searches the database, the log and the free pages for objects that no longer exist.
    pub fn deleted(&self, history: &History, keyring: &Keyring) -> Result<Deleted, StateError> {
        let logged =
            history.only_in_log(&|key| self.entry(key).is_some() || self.is_traced(key))?;
        // Without a compaction, the database still has every row that a free page has.
        let free = (history.compact_revision() > 0).then(|| history.free_pages()).flatten();
        self.deleted_among(history, keyring, logged, free.as_ref())
    }

    /// Like [`Catalog::deleted`], for a caller that has already read [`History::only_in_log`] and the free pages.
    pub fn deleted_among(
        &self,
        history: &History,
        keyring: &Keyring,
        mut logged: Vec<Version>,
        free: Option<&FreePages>,
    ) -> Result<Deleted, StateError> {
        let mut deleted = Deleted { replaced: self.replaced(&logged), ..Deleted::default() };
        logged.retain(|version| self.is_traced(&version.key));
        // These values may be the only mention of a custom resource's kind.
        let (mut layout, compacted) = (self.layout.clone(), history.compact_revision());
        let mut learn = |key: &str, value: &[u8]| layout.learn_with(key, value, keyring);
        let mut traces = in_log(logged, &mut learn, compacted);
        self.add_stored(&mut traces, history);
        if let Some(free) = free.filter(|_| compacted > 0) {
            self.add_free(&mut traces, free, &mut learn, compacted);
        }
        let locate = |(key, traces): (String, Vec<Trace>)| {
            let stored = || self.entry(key.as_bytes()).map(|entry| entry.id.clone());
            let known = layout.in_folder(&key).or_else(stored);
            let (id, cluster) =
                (known.or_else(|| layout.locate(&key, false))?, layout.cluster_of(&key));
            Some((Listed { key, cluster, id, source: None, deletion: None }, traces))
        };
        let located: Vec<(Listed, Vec<Trace>)> = traces.into_iter().filter_map(locate).collect();
        for (Listed { key, cluster, id, .. }, traces) in
            located.iter().filter(|it| it.0.id.is_namespace())
        {
            let found = namespace_deletion(traces, self.exists(key.as_bytes()), history, keyring)?;
            deleted.namespaces.extend(found.map(|it| ((cluster.clone(), id.name.clone()), it)));
        }
        for (listed, traces) in located.into_iter().filter(|it| !self.exists(it.0.key.as_bytes())) {
            let start =
                deleted.of_namespace(&listed.cluster, listed.id.home()).and_then(|it| it.start);
            let earlier = start.and_then(|start| undisturbed(&traces, start));
            deleted.undisturbed.extend(earlier.map(|source| (listed.key.clone(), source)));
            let (source, deletion) = ending(traces, compacted);
            deleted.objects.push(Listed { source, deletion: Some(deletion), ..listed });
        }
        Ok(deleted)
    }

    /// Finds the keys that were written after a deletion. Only requests that took effect count.
    fn replaced(&self, logged: &[Version]) -> BTreeMap<String, i64> {
        let logged = logged.iter().filter_map(|it| {
            Some((str::from_utf8(&it.key).ok()?, it.revision?, it.value.is_none()))
        });
        let stored = self.entries().iter().flat_map(|entry| {
            entry
                .versions
                .iter()
                .map(|it| (entry.key.as_str(), it.at.revision.main, it.at.tombstone))
        });
        let (mut deletions, mut replaced) = (BTreeMap::new(), BTreeMap::new());
        for (key, revision, is_deletion) in logged.chain(stored) {
            if is_deletion {
                deletions.insert(key, revision);
            } else if let Some(deleted_at) = deletions.remove(key) {
                replaced.insert(key.to_owned(), deleted_at);
            }
        }
        replaced
    }

    fn exists(&self, key: &[u8]) -> bool {
        self.entry(key).is_some_and(|entry| entry.current().is_some())
    }

    fn is_traced(&self, key: &[u8]) -> bool {
        match self.entry(key) {
            Some(entry) => entry.current().is_none() || entry.id.is_namespace(),
            None => str::from_utf8(key).is_ok_and(|key| self.layout.prefix_of(key).is_some()),
        }
    }

    fn add_stored(&self, traces: &mut Traces, history: &History) {
        for entry in self.entries().iter().filter(|entry| self.is_traced(entry.key.as_bytes())) {
            let stored = entry.versions.iter().map(|stamp| {
                let deleted_by =
                    (stamp.content == Content::Deleted).then(|| history.origin(stamp.at));
                Trace::at(stamp.at.revision.main, Source::Stored(stamp.at), deleted_by)
            });
            traces.entry(entry.key.clone()).or_default().extend(stored);
        }
    }

    /// Adds the compacted rows that are older than all other traces of their key.
    fn add_free(
        &self,
        traces: &mut Traces,
        free: &FreePages,
        learn: &mut Learn<'_>,
        compacted: i64,
    ) {
        let mut found: BTreeMap<String, BTreeMap<i64, Trace>> = BTreeMap::new();
        free.each(&mut |row, place| {
            let (revision, key) = (row.at.revision.main, String::from_utf8_lossy(row.key));
            let next = traces.get(&*key).and_then(|known| known.first());
            let is_older = next.is_none_or(|next| revision < *next.within.end());
            if revision <= compacted && is_older && self.is_traced(row.key) {
                learn(&key, row.value);
                let deleted_by = row.at.tombstone.then_some(Origin::FreePage(place.page));
                let trace = Trace::at(revision, Source::Free(place), deleted_by);
                found.entry(key.into_owned()).or_default().insert(revision, trace);
            }
        });
        for (key, older) in found {
            traces.entry(key).or_default().splice(..0, older.into_values());
        }
    }
}

/// A request without a revision lies between its neighbors in the log.
fn in_log(logged: Vec<Version>, learn: &mut Learn<'_>, compacted: i64) -> Traces {
    let mut latest = vec![compacted; logged.len() + 1];
    for (at, version) in logged.iter().enumerate().rev() {
        latest[at] = version.revision.unwrap_or(latest[at + 1]);
    }
    let (mut traces, mut earliest) = (Traces::new(), 1);
    for (version, latest) in logged.into_iter().zip(latest) {
        let key = String::from_utf8_lossy(&version.key).into_owned();
        learn(&key, version.value.as_deref().unwrap_or_default());
        earliest = version.revision.unwrap_or(earliest);
        traces.entry(key).or_default().push(Trace {
            deleted_by: version.value.is_none().then_some(version.origin),
            within: earliest..=latest,
            is_certain: version.revision.is_some(),
            source: Source::Logged(version),
        });
    }
    traces
}

/// Returns the last value of an object that no longer exists, and its deletion.
fn ending(traces: Vec<Trace>, compacted: i64) -> (Option<Source>, Deletion) {
    let (mut value, mut deletion): (Option<Trace>, Option<Trace>) = (None, None);
    for trace in traces {
        // A request with an unknown outcome replaces only a value that is doubtful too, and repeats no deletion.
        let is_doubtful = |last: &Trace| !last.is_certain || matches!(last.source, Source::Free(_));
        if trace.deleted_by.is_some() {
            let is_first =
                deletion.as_ref().is_none_or(|last| matches!(last.source, Source::Free(_)));
            if is_first || trace.is_certain {
                deletion = Some(trace);
            }
        } else if trace.is_certain || deletion.is_some() || value.as_ref().is_none_or(is_doubtful) {
            (value, deletion) = (Some(trace), None);
        }
    }
    let after_value = value.as_ref().map_or(1, |value| value.within.start() + 1);
    let deletion = match deletion {
        Some(trace) => Deletion { within: trace.within, origin: trace.deleted_by },
        None => Deletion { within: after_value.min(compacted)..=compacted, origin: None },
    };
    (value.map(|value| value.source), deletion)
}

/// Returns the value that an object had at a revision, if that is certain and the same object was written later.
fn undisturbed(traces: &[Trace], revision: i64) -> Option<Source> {
    let at = traces.iter().rposition(|trace| *trace.within.start() < revision)?;
    let last_put =
        traces.iter().rposition(|trace| trace.deleted_by.is_none()).filter(|last| *last > at)?;
    let is_one_object = traces[at..last_put].iter().all(|trace| trace.deleted_by.is_none());
    let Trace { source, is_certain, .. } = &traces[at];
    (is_one_object && *is_certain && !matches!(source, Source::Free(_))).then(|| source.clone())
}

/// Returns `None` if the files show no deletion of a Namespace.
fn namespace_deletion(
    traces: &[Trace],
    exists: bool,
    history: &History,
    keyring: &Keyring,
) -> Result<Option<NamespaceDeletion>, StateError> {
    let (mut found, mut was_terminating, mut is_terminating) = (None, false, false);
    for trace in traces {
        let object = Object::of_version(&trace.source.read(history)?, keyring).ok();
        is_terminating =
            object.as_ref().is_some_and(|it| !it.metadata("deletionTimestamp").is_empty());
        if !was_terminating && (is_terminating || trace.deleted_by.is_some()) {
            let is_start = is_terminating && object.as_ref().is_some_and(is_untouched);
            found = Some(is_start.then_some(trace));
        }
        was_terminating = is_terminating || trace.deleted_by.is_some();
    }
    let start = if exists { found } else { Some(found.flatten()) };
    let is_followed = |start: &Trace| {
        matches!(start.source, Source::Logged(_))
            || *start.within.start() >= history.compact_revision()
    };
    Ok(start.map(|start| NamespaceDeletion {
        start: start.map(|trace| *trace.within.end()),
        is_complete: start.is_some_and(is_followed),
        is_under_way: exists && is_terminating,
        is_recreated: exists && !is_terminating,
    }))
}

/// The namespace controller adds conditions, and finally removes its finalizer. It has deleted objects by then.
fn is_untouched(namespace: &Object) -> bool {
    let json = namespace.json();
    items(&json["status"]["conditions"]).next().is_none()
        && items(&json["spec"]["finalizers"]).next().is_some()
}
