//! Rebuilds a store from its backend.

use std::ops::ControlFlow;

use bytes::Bytes;
use ordered::{SharedMap, SharedSet};
use phrase::Say;
use prost::Message as _;

use super::index::Index;
use super::index_builder::IndexBuilder;
use super::revision::StoredRevision;
use super::row::Row;
use super::store::{CONSISTENT_INDEX, FINISHED_COMPACT_REVISION, SCHEDULED_COMPACT_REVISION};
use super::{Backend, Bucket, Revision, Rules, Store};
use crate::hex::hex;
use crate::proto::mvccpb::KeyValue;

/// Why a store cannot be restored from a backend.
#[derive(Debug, Clone, PartialEq, Eq, Say, thiserror::Error)]
pub enum RestoreError {
    /// A key in the `key` bucket is not a valid revision.
    #[say("bucket key: {} is no revision", hex(key))]
    NotARevision {
        /// The key found.
        key: Bytes,
    },
    /// A revision's value is not a valid `mvccpb.KeyValue`.
    #[say("bucket key: failed to unmarshal mvccpb.KeyValue at {}_{}: {detail}", revision.main, revision.sub)]
    NotAKeyValue {
        /// The revision with the invalid value.
        revision: Revision,
        /// The decoder's error message.
        detail: String,
    },
    /// A number in the `meta` bucket has the wrong length or form.
    #[say("bucket meta: {name} holds {}", hex(value))]
    BadMeta {
        /// The key in `meta`.
        name: String,
        /// The invalid value.
        value: Bytes,
    },
    /// Revisions of one key do not ascend.
    #[say("bucket key: revision {}_{} is not above the one before it", revision.main, revision.sub)]
    OutOfOrder {
        /// The revision that is out of order.
        revision: Revision,
    },
}

impl<B: Backend> Store<B> {
    /// Opens a backend: rebuilds the index, finds the current and the compact revision, and queues
    /// a compaction that was scheduled and not finished.
    pub fn restore(backend: B, rules: Rules) -> Result<Self, RestoreError> {
        Self::restore_keys(backend, rules, &|_| true)
    }

    /// Like `restore`, but saves memory by indexing only the keys that `is_selected` selects. Keys that ever had a
    /// lease are always indexed, because revoking the lease deletes them and so creates a revision.
    pub fn restore_keys(
        backend: B,
        rules: Rules,
        is_selected: &dyn Fn(&[u8]) -> bool,
    ) -> Result<Self, RestoreError> {
        let numbers = MetaValues::read(&|name| backend.get(Bucket::Meta, name))?;
        let Rebuilt { index, newest, attached } = rebuild(&backend, rules, is_selected)?;
        let mut store = Self::from_parts(backend, index, rules);
        let compact = numbers.finished.unwrap_or(-1);
        store.set_restored(numbers.revision(newest, rules), compact, numbers.consistent_index);
        store.set_attached(attached.iter().map(|(key, lease)| (key.clone(), *lease)).collect());
        if let Some(scheduled) = numbers.scheduled.filter(|&scheduled| scheduled > compact) {
            store.resume_compaction(scheduled);
        }
        Ok(store)
    }

    fn resume_compaction(&mut self, scheduled: i64) {
        // The store can be below the scheduled revision only under the older rules. etcd logs the error and continues.
        let _future = self.compact(scheduled);
    }
}

/// Returns a value of the `meta` bucket.
type GetMeta<'a> = dyn Fn(&[u8]) -> Option<Bytes> + 'a;

/// The values in the `meta` bucket.
pub(crate) struct MetaValues {
    pub(crate) consistent_index: u64,
    /// The revision of the last completed compaction.
    pub(crate) finished: Option<i64>,
    /// The revision of the last scheduled compaction.
    pub(crate) scheduled: Option<i64>,
}

impl MetaValues {
    pub(crate) fn read(get: &GetMeta<'_>) -> Result<Self, RestoreError> {
        Ok(Self {
            consistent_index: number(get, CONSISTENT_INDEX)?.unwrap_or(0),
            finished: revision_in_meta(get, FINISHED_COMPACT_REVISION)?,
            scheduled: revision_in_meta(get, SCHEDULED_COMPACT_REVISION)?,
        })
    }

    /// The current revision, if `newest` is the last one that is stored.
    pub(crate) fn revision(&self, newest: i64, rules: Rules) -> i64 {
        let revision = newest.max(self.finished.unwrap_or(-1));
        let floor = if rules.scheduled_revision_is_floor { self.scheduled } else { None };
        revision.max(floor.unwrap_or(0))
    }

    /// The compact revision of a store at `revision`, counting a scheduled compaction that will be resumed.
    pub(crate) fn compact_revision(&self, revision: i64) -> i64 {
        let scheduled = self.scheduled.filter(|&scheduled| scheduled <= revision);
        scheduled.max(self.finished).unwrap_or(-1)
    }
}

/// The state rebuilt from the backend's revisions.
struct Rebuilt {
    index: Index,
    newest: i64,
    /// The lease of each key that has one now.
    attached: SharedMap<Bytes, i64>,
}

fn rebuild<B: Backend>(
    backend: &B,
    rules: Rules,
    is_selected: &dyn Fn(&[u8]) -> bool,
) -> Result<Rebuilt, RestoreError> {
    let mut keys = IndexBuilder::new(rules);
    let mut newest = 1;
    let (mut attached, mut leased) = (SharedMap::new(), SharedSet::new());
    let mut take = |at: StoredRevision, row: Row<'_>| {
        newest = at.revision.main;
        // Revoking a lease could delete the key, so it is indexed even if the caller did not select it.
        if !is_selected(row.key) && !leased.contains(row.key) {
            if row.lease == 0 {
                return;
            }
            leased.insert(Bytes::copy_from_slice(row.key));
        }
        note_lease(&mut attached, at, &row);
        keys.add(at, &row);
    };
    each_row(backend, &mut take)?;
    Ok(Rebuilt { index: keys.finish(), newest, attached })
}

/// Reads all revisions and stops at the first error. The revisions of each key ascend.
pub(super) fn each_row<B: Backend>(
    backend: &B,
    take: &mut dyn FnMut(StoredRevision, Row<'_>),
) -> Result<(), RestoreError> {
    let mut reader = RowReader::default();
    let mut read = Ok(());
    backend.scan(Bucket::Key, &[], None, &mut |name, value| {
        read = reader.read(name, value, take);
        if read.is_ok() { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
    });
    read
}

/// Decodes the pairs of the `key` bucket, and checks that the revisions of each key ascend.
#[derive(Default)]
pub(crate) struct RowReader {
    last: Revision,
    last_key: Vec<u8>,
}

impl RowReader {
    /// The revision of the last row, or 0.
    pub(crate) fn newest(&self) -> i64 {
        self.last.main
    }

    pub(crate) fn read(
        &mut self,
        name: &[u8],
        value: &[u8],
        take: &mut dyn FnMut(StoredRevision, Row<'_>),
    ) -> Result<(), RestoreError> {
        match Row::read(value) {
            Some(row) => self.accept(name, row, take),
            None => self.accept(name, Row::of(&decode(revision_of(name)?.revision, value)?), take),
        }
    }

    /// Like [`RowReader::read`], for a decoded row.
    pub(crate) fn accept(
        &mut self,
        name: &[u8],
        row: Row<'_>,
        take: &mut dyn FnMut(StoredRevision, Row<'_>),
    ) -> Result<(), RestoreError> {
        let at = revision_of(name)?;
        let is_repeated = at.revision == self.last && row.key == self.last_key;
        if at.revision < self.last || is_repeated {
            return Err(RestoreError::OutOfOrder { revision: at.revision });
        }
        self.last = at.revision;
        self.last_key.clear();
        self.last_key.extend_from_slice(row.key);
        take(at, row);
        Ok(())
    }
}

fn revision_of(name: &[u8]) -> Result<StoredRevision, RestoreError> {
    Revision::from_bytes(name)
        .ok_or_else(|| RestoreError::NotARevision { key: Bytes::copy_from_slice(name) })
}

fn note_lease(attached: &mut SharedMap<Bytes, i64>, at: StoredRevision, row: &Row<'_>) {
    if !at.tombstone && row.lease != 0 {
        attached.insert(Bytes::copy_from_slice(row.key), row.lease);
    } else if !attached.is_empty() {
        attached.remove(row.key);
    }
}

fn decode(revision: Revision, value: &[u8]) -> Result<KeyValue, RestoreError> {
    KeyValue::decode(Bytes::copy_from_slice(value))
        .map_err(|error| RestoreError::NotAKeyValue { revision, detail: error.to_string() })
}

fn number(get: &GetMeta<'_>, name: &[u8]) -> Result<Option<u64>, RestoreError> {
    let Some(value) = get(name) else { return Ok(None) };
    let bytes = value[..].try_into().map_err(|_| bad_meta(name, &value))?;
    Ok(Some(u64::from_be_bytes(bytes)))
}

fn revision_in_meta(get: &GetMeta<'_>, name: &[u8]) -> Result<Option<i64>, RestoreError> {
    let Some(value) = get(name) else { return Ok(None) };
    let stored = Revision::from_bytes(&value).ok_or_else(|| bad_meta(name, &value))?;
    Ok(Some(stored.revision.main))
}

fn bad_meta(name: &[u8], value: &Bytes) -> RestoreError {
    let name = String::from_utf8_lossy(name).into_owned();
    RestoreError::BadMeta { name, value: value.clone() }
}
