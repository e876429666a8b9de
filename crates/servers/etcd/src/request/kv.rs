//! The requests and responses of etcd's `KV` service, except for `Txn`.

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::ResponseHeader;
use crate::proto::mvccpb;

/// Writes a key.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Put {
    /// The key; not empty.
    pub key: Bytes,
    /// The value.
    pub value: Bytes,
    /// The lease to attach to; 0 for none.
    pub lease: i64,
    /// Return the previous key-value pair.
    pub prev_kv: bool,
    /// Keep the key's current value.
    pub ignore_value: bool,
    /// Keep the key's current lease.
    pub ignore_lease: bool,
}

/// Reads keys.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Range {
    /// The first key; not empty.
    pub key: Bytes,
    /// The exclusive end of the range. An empty value selects only `key`, and `"\0"` selects all keys from `key` on.
    pub range_end: Bytes,
    /// The maximum number of keys to return, or 0 for no limit.
    pub limit: i64,
    /// The revision to read at; 0 or less for the current one.
    pub revision: i64,
    /// The order of the results.
    pub sort_order: SortOrder,
    /// The field to sort by.
    pub sort_target: SortTarget,
    /// Read this server's local state without contacting a quorum. The result may be stale.
    pub serializable: bool,
    /// Return keys without their values.
    pub keys_only: bool,
    /// Return only the count.
    pub count_only: bool,
    /// Omit keys last modified below this revision. 0 disables the filter.
    pub min_mod_revision: i64,
    /// Omit keys last modified above this revision. 0 disables the filter.
    pub max_mod_revision: i64,
    /// Omit keys created below this revision. 0 disables the filter.
    pub min_create_revision: i64,
    /// Omit keys created above this revision. 0 disables the filter.
    pub max_create_revision: i64,
}

/// Order of a range.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum SortOrder {
    /// As stored: ascending by key.
    #[default]
    None,
    /// Lowest first.
    Ascend,
    /// Highest first.
    Descend,
}

/// What a range is ordered by.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum SortTarget {
    /// The key.
    #[default]
    Key,
    /// The version.
    Version,
    /// The revision that created the key.
    Create,
    /// The revision of the last change.
    Mod,
    /// The value.
    Value,
}

impl Range {
    /// All keys as of a revision; 0 for the current one.
    pub fn all_at(revision: i64) -> Range {
        Range { range_end: Bytes::from_static(b"\0"), revision, ..Range::default() }
    }
}

/// Deletes keys.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeleteRange {
    /// The first key; not empty.
    pub key: Bytes,
    /// As in [`Range`].
    pub range_end: Bytes,
    /// Return the deleted key-value pairs.
    pub prev_kv: bool,
}

/// Makes history below a revision unreadable and frees it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Compact {
    /// The lowest revision that stays readable.
    pub revision: i64,
    /// Respond only after the history has been deleted from the backend.
    pub physical: bool,
}

/// A key at a revision.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyValue {
    /// The key.
    pub key: Bytes,
    /// The revision at which the key was most recently created.
    pub create_revision: i64,
    /// The revision of its last change.
    pub mod_revision: i64,
    /// The number of writes since the key was created, starting at 1.
    pub version: i64,
    /// The value.
    pub value: Bytes,
    /// The ID of the attached lease, or 0 for none.
    pub lease: i64,
}

impl From<KeyValue> for mvccpb::KeyValue {
    fn from(kv: KeyValue) -> Self {
        let KeyValue { key, create_revision, mod_revision, version, value, lease } = kv;
        Self { key, create_revision, mod_revision, version, value, lease }
    }
}

impl From<mvccpb::KeyValue> for KeyValue {
    fn from(kv: mvccpb::KeyValue) -> Self {
        let mvccpb::KeyValue { key, create_revision, mod_revision, version, value, lease } = kv;
        Self { key, create_revision, mod_revision, version, value, lease }
    }
}

/// A put took effect at the header's revision.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PutReply {
    /// The response header.
    pub header: ResponseHeader,
    /// The previous key-value pair, if it was requested and existed.
    pub prev_kv: Option<KeyValue>,
}

/// The keys of a range.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RangeReply {
    /// The response header.
    pub header: ResponseHeader,
    /// The keys.
    pub kvs: Vec<KeyValue>,
    /// Whether the limit excluded any keys.
    pub more: bool,
    /// The number of keys in the range, ignoring the limit and the revision filters.
    pub count: i64,
}

/// Keys were deleted.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeleteRangeReply {
    /// The response header.
    pub header: ResponseHeader,
    /// The number of keys deleted.
    pub deleted: i64,
    /// The deleted key-value pairs, if requested.
    pub prev_kvs: Vec<KeyValue>,
}

/// The response to a compaction, sent once the history is unreadable.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CompactReply {
    /// The response header.
    pub header: ResponseHeader,
}
