//! Every version of every key that a directory still has, in the database or only in the log.
//!
//! The database has all versions after its compact revision, and the last version of each key before it. The log may go
//! further back. A log that starts with the store is replayed exactly. If its first segments were purged, [`inference`]
//! works out which requests took effect.
//!
//! Values stay in the files until a caller asks for them.

mod comparison;
mod inference;
mod leftovers;

use std::ops::ControlFlow;

use bytes::Bytes;
use prost::Message as _;
use serde::{Deserialize, Serialize};

pub use self::comparison::{KeyDifference, LiveKey, LiveKeys};
pub use self::leftovers::{FreePages, Search};
use super::compacted;
use crate::{DataDir, Kind, State, StateError, Uncommitted};
use etcd::mvcc::revision::StoredRevision;
use etcd::mvcc::{Backend as _, Bucket, FileBackend, Revision, Row};
use etcd::proto::mvccpb::KeyValue;
use etcd::request::{Range, RequestError};

/// The keys of a directory, with all their versions.
#[derive(Debug, Clone)]
pub struct History {
    directory: DataDir,
    /// It has an index only of the keys that the last log entries need.
    state: State,
}

/// A put or deletion that [`History::each`] visits.
#[derive(Debug, Clone, Copy)]
pub struct Stored<'a> {
    /// Identifies it for [`History::version`].
    pub at: StoredRevision,
    /// The key.
    pub key: &'a [u8],
    /// Empty for a deletion.
    pub value: &'a [u8],
    /// The size of its record in the database.
    pub bytes: usize,
}

/// A put or deletion of one key.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Version {
    /// The key.
    pub key: Bytes,
    /// `None` if the log has the request, and the files do not show whether it took effect.
    pub revision: Option<i64>,
    /// `None` for a deletion.
    pub value: Option<Bytes>,
    /// Where it was read.
    pub origin: Origin,
}

/// Where a version was read.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Origin {
    /// A record of the database.
    Database,
    /// The log entry with this index.
    Log(u64),
    /// The free page of the database with this ID.
    FreePage(u64),
}

impl DataDir {
    /// Opens the history of all keys. Compactions that only the log has are skipped, so they hide nothing.
    pub fn history(&self) -> Result<History, StateError> {
        // No key is empty, so this range adds nothing to the index.
        let state = compacted::reaching(self, &Range::default())?;
        Ok(History { directory: self.clone(), state })
    }

    /// Opens the history only if some value in the database matches.
    ///
    /// It does not check a snapshot's SHA-256, which takes longer than reading the keys. Use it after
    /// [`DataDir::inspect`] or [`DataDir::verify`], which report a mismatch.
    pub fn history_if_any(
        &self,
        matches: &dyn Fn(&[u8]) -> bool,
    ) -> Result<Option<History>, StateError> {
        let backend =
            self.backend().ok().and_then(|backend| FileBackend::new(backend.file().clone()).ok());
        let mut is_found = false;
        backend.unwrap_or_default().scan(Bucket::Key, &[], None, &mut |_, record| {
            is_found = Row::read(record).is_some_and(|row| matches(row.value));
            if is_found { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
        });
        let kind = if self.kind == Kind::EtcdSnapshot { Kind::Bbolt } else { self.kind };
        is_found.then(|| DataDir { kind, ..self.clone() }.history()).transpose()
    }
}

impl History {
    /// Returns the last revision.
    pub fn revision(&self) -> i64 {
        self.state.store().revision()
    }

    /// Returns the revision up to which the database was compacted, or 0.
    pub fn compact_revision(&self) -> i64 {
        self.state.store().compact_revision().max(0)
    }

    /// Returns the index of the last log entry that the keys include.
    pub fn applied_index(&self) -> u64 {
        self.state.applied_index()
    }

    /// Returns the log entries that are left out because they may not be committed.
    pub fn uncommitted(&self) -> Option<Uncommitted> {
        self.state.uncommitted()
    }

    /// Returns a history that has every key at a revision; 0 is the last revision. A compacted revision needs a log that
    /// starts with the store.
    pub fn reaching(&self, revision: i64) -> Result<History, StateError> {
        if revision > self.revision() {
            return Err(RequestError::FutureRevision.into());
        }
        if revision <= 0 || revision >= self.compact_revision() {
            return Ok(self.clone());
        }
        self.replayed().ok_or(RequestError::Compacted.into())
    }

    /// Replays a log that starts with the store. The result must have the same last version of every key.
    fn replayed(&self) -> Option<History> {
        let state = compacted::whole_replay(&self.directory, &self.state)?;
        let replayed = History { directory: self.directory.clone(), state };
        let is_same = replayed.revision() == self.revision()
            && replayed.live_keys(0).ok()? == self.live_keys(0).ok()?;
        is_same.then_some(replayed)
    }

    /// Visits the stored versions of all keys, oldest first.
    pub fn each(&self, visit: &mut dyn FnMut(Stored<'_>)) -> Result<(), StateError> {
        self.state.store().backend().scan(Bucket::Key, &[], None, &mut |name, record| {
            let (at, bytes) = (Revision::from_bytes(name), name.len() + record.len());
            let decoded;
            let (key, value) = if let Some(row) = Row::read(record) {
                (row.key, row.value)
            } else {
                decoded = KeyValue::decode(record).unwrap_or_default();
                (&decoded.key[..], &decoded.value[..])
            };
            // A revision bump leaves a record without a key.
            if let Some(at) = at.filter(|_| !key.is_empty()) {
                visit(Stored { at, key, value, bytes });
            }
            ControlFlow::Continue(())
        });
        self.state.problem().map_or(Ok(()), Err)
    }

    /// Reads a version that [`History::each`] has visited.
    pub fn version(&self, at: StoredRevision) -> Result<Version, StateError> {
        let (name, tombstone) = (at.revision.to_bytes(), at.revision.to_tombstone_bytes());
        let name = if at.tombstone { &tombstone[..] } else { &name[..] };
        let record = self.state.store().backend().get(Bucket::Key, name).unwrap_or_default();
        self.state.problem().map_or(Ok(()), Err)?;
        // A slice would keep a whole piece of the file in memory, so the record is decoded into copies.
        let KeyValue { key, value, .. } = KeyValue::decode(&record[..]).unwrap_or_default();
        let origin = self.origin(at);
        Ok(Version {
            key,
            revision: Some(at.revision.main),
            value: (!at.tombstone).then_some(value),
            origin,
        })
    }

    /// Returns where a version that [`History::each`] has visited comes from.
    pub fn origin(&self, at: StoredRevision) -> Origin {
        self.state.entry_of(at.revision.main).map_or(Origin::Database, Origin::Log)
    }

    /// Yields all versions of a key, oldest first. Each stored value is read when it is its turn.
    pub fn of_key(
        &self,
        key: &[u8],
    ) -> Result<impl Iterator<Item = Result<Version, StateError>> + use<'_>, StateError> {
        let logged = self.only_in_log(&|other| other == key)?;
        let stored = self.positions(&|other| other == key)?;
        Ok(logged.into_iter().map(Ok).chain(stored.into_iter().map(|at| self.version(at))))
    }

    /// Returns the version that a key had at a compacted revision, if only the log has it.
    ///
    /// Returns `None` if the log does not show it: the key's versions start later, or a request with an unknown outcome
    /// may have replaced the version by then.
    pub fn in_log_at(&self, key: &[u8], revision: i64) -> Result<Option<Version>, StateError> {
        let mut found: Option<Version> = None;
        for version in self.of_key(key)? {
            let version = version?;
            match version.revision {
                Some(made) if made > revision => break,
                Some(_) => found = Some(version),
                None => found = found.filter(|last| last.revision == Some(revision)),
            }
        }
        Ok(found.filter(|version| version.origin != Origin::Database))
    }

    /// Returns the versions of some keys that a compaction has removed and the log still has, oldest first. They are all
    /// older than the stored versions of their key.
    pub fn only_in_log(
        &self,
        is_wanted: &dyn Fn(&[u8]) -> bool,
    ) -> Result<Vec<Version>, StateError> {
        if self.compact_revision() == 0 || self.directory.segments().is_empty() {
            return Ok(Vec::new());
        }
        let Some(replayed) = self.replayed() else { return inference::versions(self, is_wanted) };
        let stored = self.positions(is_wanted)?;
        let is_stored = |at: &StoredRevision| {
            stored.binary_search_by_key(&at.revision, |one| one.revision).is_ok()
        };
        let all = replayed.positions(is_wanted)?;
        all.into_iter().filter(|at| !is_stored(at)).map(|at| replayed.version(at)).collect()
    }

    fn positions(
        &self,
        is_wanted: &dyn Fn(&[u8]) -> bool,
    ) -> Result<Vec<StoredRevision>, StateError> {
        let mut found = Vec::new();
        self.each(&mut |stored| found.extend(is_wanted(stored.key).then_some(stored.at)))?;
        Ok(found)
    }
}
