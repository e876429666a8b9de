//! Reads, compares and names the rows of a database's `key` bucket.

use std::ops::ControlFlow;

use bytes::Bytes;
use prost::Message as _;

use crate::BackendFile;
use etcd::hex::hex;
use etcd::mvcc::store::{FINISHED_COMPACT_REVISION, SCHEDULED_COMPACT_REVISION};
use etcd::mvcc::{Backend as _, Bucket, FileBackend, Revision};
use etcd::proto::mvccpb::KeyValue;
use etcd_fields::masking::{HIDDEN, masked_number, without_value};

/// The main part of a revision's key.
pub(crate) fn main_of(key: &[u8]) -> i64 {
    Revision::from_bytes(key).map_or(0, |stored| stored.revision.main)
}

/// The revision of the last scheduled compaction, or 0.
pub(crate) fn scheduled(backend: &FileBackend) -> i64 {
    mark(backend, SCHEDULED_COMPACT_REVISION)
}

/// The revision up to which a compaction may have removed rows, or 0.
pub(crate) fn compacted(backend: &FileBackend) -> i64 {
    scheduled(backend).max(mark(backend, FINISHED_COMPACT_REVISION))
}

/// The revision of a compaction that is scheduled and not finished.
pub(crate) fn interrupted(backend: &FileBackend) -> Option<i64> {
    Some(scheduled(backend)).filter(|at| *at > mark(backend, FINISHED_COMPACT_REVISION))
}

pub(crate) fn mark(backend: &FileBackend, name: &[u8]) -> i64 {
    backend.get(Bucket::Meta, name).map_or(0, |value| main_of(&value))
}

/// A copy whose compaction markers are both at `revision`, or absent if that is 0.
pub(crate) fn with_marks(backend: &FileBackend, revision: i64) -> FileBackend {
    let mut backend = backend.clone();
    for name in [SCHEDULED_COMPACT_REVISION, FINISHED_COMPACT_REVISION] {
        if revision == 0 {
            backend.delete(Bucket::Meta, name);
        } else {
            let value = Bytes::copy_from_slice(&Revision::new(revision, 0).to_bytes());
            backend.put(Bucket::Meta, name, value);
        }
    }
    backend
}

/// The keys and values of the rows with a main revision.
pub(crate) fn rows_at(backend: &FileBackend, revision: i64) -> Vec<(Bytes, Bytes)> {
    let [from, to] = [revision, revision + 1].map(|main| Revision::new(main, 0).to_bytes());
    let mut rows = Vec::new();
    backend.scan(Bucket::Key, &from, Some(&to), &mut |name, row| {
        rows.push((Bytes::copy_from_slice(name), Bytes::copy_from_slice(row)));
        ControlFlow::Continue(())
    });
    rows
}

/// Combines the revisions and compaction markers of `rows` with the remaining buckets of `others`.
pub(crate) fn with_other_buckets(rows: &FileBackend, others: &FileBackend) -> FileBackend {
    let mut backend = rows.clone();
    for bucket in Bucket::ALL.into_iter().filter(|it| !matches!(it, Bucket::Key | Bucket::Meta)) {
        for (key, _) in backend.bucket(bucket) {
            backend.delete(bucket, &key);
        }
        for (key, value) in others.bucket(bucket) {
            backend.put(bucket, &key, value);
        }
    }
    backend
}

/// The last row of a database.
pub(crate) struct Newest {
    pub(crate) revision: i64,
    pub(crate) is_tombstone: bool,
    pub(crate) kv: KeyValue,
}

/// The revision of a database's last row.
pub(crate) fn newest_revision(file: &BackendFile) -> Option<i64> {
    Newest::of(file).map(|newest| newest.revision)
}

impl Newest {
    /// Returns `None` if there is no row or the last row is damaged.
    pub(crate) fn of(file: &BackendFile) -> Option<Newest> {
        let bucket = file.file().root().bucket(Bucket::Key.name().as_bytes()).ok()??;
        let item = bucket.cursor().last().ok()??;
        let (at, kv) =
            (Revision::from_bytes(&item.key)?, KeyValue::decode(item.value.clone()).ok()?);
        // `--bump-revision` leaves an empty row.
        let is_whole = at.tombstone || item.value.is_empty() || kv.mod_revision == at.revision.main;
        // A damaged tag or length can leave unknown, repeated or misplaced fields, which decoding accepts.
        let is_whole = is_whole && kv.encode_to_vec() == item.value;
        is_whole.then_some(Newest { revision: at.revision.main, is_tombstone: at.tombstone, kv })
    }
}

pub(crate) fn is_a_bit_away(one: &[u8], other: &[u8]) -> bool {
    let bits = |(one, other): (&u8, &u8)| (one ^ other).count_ones();
    one.len() == other.len() && one.iter().zip(other).map(bits).sum::<u32>() == 1
}

/// Identifies a value without keeping it.
pub(crate) fn digest(value: &[u8]) -> u128 {
    xxhash_rust::xxh3::xxh3_128(value)
}

/// Formats bytes for display, as text if they are printable and otherwise as hex. A value that damage has joined to a
/// name is masked.
pub(crate) fn excerpt(bytes: &[u8]) -> String {
    excerpt_up_to(bytes, 48)
}

/// Like `excerpt`, with at most `len` bytes.
pub(crate) fn excerpt_up_to(bytes: &[u8], len: usize) -> String {
    let name = without_value(bytes);
    let shown = &name[..name.len().min(len)];
    let more = match (shown.len() < name.len(), name.len() < bytes.len()) {
        (true, _) => "…",
        (false, true) if name.is_empty() => return HIDDEN.into(),
        (false, true) => HIDDEN,
        (false, false) => "",
    };
    if !shown.is_empty() && shown.iter().all(|byte| byte.is_ascii_graphic() || *byte == b' ') {
        return format!("{}{more}", String::from_utf8_lossy(shown));
    }
    format!("0x{}{more}", hex(shown))
}

/// Formats the key of a row that should be a revision, without the bytes that may belong to a value.
pub(crate) fn number_excerpt(bytes: &[u8]) -> String {
    let digits = masked_number(bytes);
    if digits == HIDDEN { digits } else { format!("0x{digits}") }
}
