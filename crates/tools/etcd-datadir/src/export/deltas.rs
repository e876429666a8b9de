//! Applies the delta snapshots of Gardener's etcd-backup-restore.
//!
//! A delta is a file `Incr-FIRST-LAST-TIME`, usually compressed with gzip. It has a JSON list of watch events, followed by
//! the SHA-256 of that list. Deltas can overlap each other and the full snapshot, so each event is applied by its revision.

use std::io::Read as _;

use base64::Engine as _;
use bytes::Bytes;
use serde::{Deserialize, Deserializer};
use sha2::{Digest as _, Sha256};

use crate::DataFile;
use etcd::mvcc::{Backend as _, Bucket, FileBackend, KeyRange, Store};
use etcd::snap::DIGEST_BYTES;

/// Gardener starts a new delta after 10 MiB by default.
const DELTA_BYTES_MAX: u64 = 256 << 20;
const DELETE: u8 = 1;

#[derive(Deserialize)]
struct DeltaRecord {
    #[serde(rename = "etcdEvent")]
    event: Event,
}

#[derive(Deserialize)]
struct Event {
    #[serde(rename = "type", default)]
    kind: u8,
    kv: Pair,
}

#[derive(Deserialize)]
struct Pair {
    #[serde(deserialize_with = "from_base64")]
    key: Bytes,
    #[serde(deserialize_with = "from_base64", default)]
    value: Bytes,
    mod_revision: i64,
    #[serde(default)]
    lease: i64,
}

fn from_base64<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Bytes, D::Error> {
    let decoded =
        base64::engine::general_purpose::STANDARD.decode(String::deserialize(deserializer)?);
    decoded.map(Bytes::from).map_err(serde::de::Error::custom)
}

/// Applies one delta. Returns the number of puts whose lease the store does not have: deltas do not record leases, so
/// these keys get none.
///
/// After an error, the store has all revisions up to the first one that is missing or unreadable.
pub(super) fn apply(store: &mut Store<FileBackend>, file: &DataFile) -> Result<usize, String> {
    let events = read(file)?;
    let mut without_lease = 0;
    for changes in
        events.chunk_by(|one, next| one.event.kv.mod_revision == next.event.kv.mod_revision)
    {
        let (revision, current) = (changes[0].event.kv.mod_revision, store.revision());
        if revision > current + 1 {
            return Err(format!(
                "it continues at revision {revision}, but the store ends at revision {current}"
            ));
        }
        if revision > current {
            without_lease += apply_revision(store, changes);
        }
        if store.revision() < revision {
            return Err(format!("revision {revision} deletes a key that the store does not have"));
        }
    }
    Ok(without_lease)
}

fn apply_revision(store: &mut Store<FileBackend>, changes: &[DeltaRecord]) -> usize {
    let exists = |lease: i64| store.backend().get(Bucket::Lease, &lease.to_be_bytes()).is_some();
    let leases: Vec<i64> = changes
        .iter()
        .map(|one| one.event.kv.lease)
        .map(|lease| if exists(lease) { lease } else { 0 })
        .collect();
    let (mut txn, mut without_lease) = (store.write(), 0);
    for (DeltaRecord { event: Event { kind, kv } }, lease) in changes.iter().zip(leases) {
        if *kind == DELETE {
            txn.delete_range(&KeyRange::One(kv.key.clone()));
        } else {
            txn.put(kv.key.clone(), kv.value.clone(), lease);
            without_lease += usize::from(lease != kv.lease);
        }
    }
    txn.end();
    without_lease
}

fn read(file: &DataFile) -> Result<Vec<DeltaRecord>, String> {
    let unpacked = archive::is_packed(file).then(|| archive::unpack(file));
    let unpacked = unpacked.transpose().map_err(|error| error.to_string())?;
    let content = unpacked.as_ref().and_then(|files| files.first()).unwrap_or(file);
    if content.len() > DELTA_BYTES_MAX {
        return Err(format!("it is larger than {DELTA_BYTES_MAX} bytes"));
    }
    let mut bytes = Vec::new();
    content.reader().read_to_end(&mut bytes).map_err(|error| error.to_string())?;
    let (list, digest) = bytes.split_last_chunk::<DIGEST_BYTES>().ok_or("it is too short")?;
    if Sha256::digest(list)[..] != digest[..] {
        return Err("its SHA-256 does not match: it is damaged, or compressed with something other than gzip".into());
    }
    serde_json::from_slice(list).map_err(|error| format!("invalid JSON: {error}"))
}
