//! The multi-version key-value store. Every write creates a revision, and old revisions stay readable until they are
//! compacted.
//!
//! Two structures hold the history. The [`backend`] has the full data, ordered by revision: the `key` bucket maps
//! 17-byte revisions (18 bytes with the tombstone mark) to encoded `mvccpb.KeyValue` messages. The index
//! ([`key_index`]) maps each user key to its revisions, divided into generations by deletions. The index is not
//! persisted. It is rebuilt from the backend.
//!
//! ```text
//! index    greeting → [ {2 5 7✝} {9} ]           ✝ a tombstone ends the generation
//! backend  2_0 KeyValue{greeting,…}  5_0 …  7_0t KeyValue{key only}  9_0 …
//! ```
//!
//! * An empty store is at revision 1 and has compact revision −1. The first write is revision 2.
//! * A write transaction that changes something uses one main revision, and numbers its changes with sub revisions
//!   from 0. A transaction that changes nothing uses no revision.
//! * Reads at the compact revision are allowed. Reads below it are rejected.
//! * A compaction keeps each key's last change as of the compact revision, even if one transaction changed the key
//!   several times.
//! * `compact` advances the compact revision immediately and queues the deletion work as a [`Compaction`].
//!
//! [`Rules`] holds the behavior that changed between releases. The store has no watchers, and only the IDs of leases.
//!
//! Source: etcd release-3.4, `mvcc/`.

pub(crate) mod arena;
pub mod backend;
pub(crate) mod chunk;
pub mod compaction;
mod hash;
pub mod index;
mod index_builder;
pub mod key_index;
mod key_values;
mod range;
pub(crate) mod restore;
pub mod revision;
pub(crate) mod revision_list;
mod row;
mod status;
pub mod store;
mod survey;
mod write;

#[cfg(test)]
mod tests;

pub use backend::{Backend, Bucket, DiskBackend, FileBackend, MemoryBackend};
pub use compaction::{Compaction, CompactionState, Progress, Step};
pub use hash::HashKv;
pub use key_values::KeyValues;
pub use range::{KeyRange, RangeOptions, RangeResult, prefix_end};
pub use restore::RestoreError;
pub use revision::Revision;
pub use row::Row;
pub use status::DatabaseStatus;
pub use store::Store;
pub use survey::Survey;
pub use write::{Committed, WriteTxn};

use serde::{Deserialize, Serialize};

/// Why a revision cannot be read. All members at the same revision return the same error.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum MvccError {
    /// The revision is below the compact revision.
    #[error("mvcc: required revision has been compacted")]
    Compacted,
    /// The revision has not been written yet.
    #[error("mvcc: required revision is a future revision")]
    FutureRevision,
}

/// The storage rules that changed between releases.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rules {
    /// A tombstone at the compact revision survives the compaction, and a tombstone without a
    /// history is restored (3.4.34, 3.5.16).
    pub tombstone_survives_compaction: bool,
    /// After a restore, the revision is at least the scheduled compact revision (3.4.32, 3.5.14). Earlier releases use
    /// only the finished compact revision.
    pub scheduled_revision_is_floor: bool,
    /// A compaction loses the keys that were deleted and put again at its revision (etcd issue 22376). Real etcd has
    /// this bug since 3.4.34 and 3.5.16. Here it occurs only as an injected bug.
    pub loses_replaced_keys: bool,
}

impl Rules {
    /// The rules of release 3.4.34.
    pub const CURRENT: Self = Self {
        tombstone_survives_compaction: true,
        scheduled_revision_is_floor: true,
        loses_replaced_keys: false,
    };
}

impl Default for Rules {
    fn default() -> Self {
        Self::CURRENT
    }
}
