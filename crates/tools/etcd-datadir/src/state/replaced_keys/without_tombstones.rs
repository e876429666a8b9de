//! Detects a loss before the compact revision, which leaves no trace in the database.
//!
//! A key is lost if its last write in the WAL replaces it and the database has no row for it. Only a transaction that
//! certainly took effect proves this.

use bytes::Bytes;
use ordered::Map;
use prost::Message as _;

use super::{LostPuts, created};
use crate::read::request::v3_request;
use crate::read::rows::scheduled;
use crate::read::unloaded::Unloaded;
use crate::read::writes::{Write, Writes, may_have_refused};
use etcd::mvcc::{Bucket, FileBackend, Revision};
use etcd::proto::mvccpb::KeyValue;
use etcd::proto::rpc::PutRequest;

/// A last write to a key that deletes it and puts it again.
struct Replacing {
    index: u64,
    put: PutRequest,
    /// The revision of the next compaction in the log.
    compacted: Option<i64>,
}

/// `applied` are the entries that the backend has.
pub(super) fn lost(
    backend: &FileBackend,
    applied: &[raft::Entry],
    unloaded: &Unloaded,
) -> Vec<LostPuts> {
    let mut replacing = last_replacements(&mut unloaded.load_each(applied));
    replacing.retain(|_, one| {
        one.compacted.is_some_and(|revision| (2..=scheduled(backend)).contains(&revision))
    });
    if replacing.is_empty() || may_have_refused(backend, applied) {
        return Vec::new();
    }
    // Give the restored rows sub revisions above all existing rows.
    let mut sub = 0_i64;
    backend.each(Bucket::Key, &mut |name, value| {
        sub = sub.max(Revision::from_bytes(name).map_or(0, |at| at.revision.sub));
        replacing.remove(&KeyValue::decode(value).unwrap_or_default().key);
    });
    let mut lost: Vec<LostPuts> = Vec::new();
    for Replacing { index, put, compacted } in replacing.into_values() {
        sub = sub.saturating_add(1);
        let row = created(Revision::new(compacted.unwrap_or_default(), sub), &put);
        match lost.iter_mut().find(|known| known.index == index) {
            Some(known) => known.rows.push(row),
            None => {
                lost.push(LostPuts { index, rows: vec![row], is_revision_assumed: true });
            }
        }
    }
    lost
}

fn last_replacements(entries: &mut dyn Iterator<Item = raft::Entry>) -> Map<Bytes, Replacing> {
    let mut replacing: Map<Bytes, Replacing> = Map::new();
    for entry in entries {
        let Some(request) = v3_request(&entry) else { continue };
        if let Some(compaction) = &request.compaction {
            for one in replacing.values_mut() {
                one.compacted.get_or_insert(compaction.revision);
            }
        }
        let reads_the_past = request.txn.as_ref().is_some_and(etcd::apply::reads_the_past);
        let writes = Writes::of(*request);
        let is_certain = writes.has_plain_puts() && !writes.is_conditional() && !reads_the_past;
        let mut deleted = Vec::new();
        for write in writes.all() {
            match write {
                Write::Delete(range, _) => {
                    replacing.retain(|key, _| !range.contains(key));
                    deleted.push(range);
                }
                Write::Put(put)
                    if is_certain && deleted.iter().any(|range| range.contains(&put.key)) =>
                {
                    replacing.insert(
                        put.key.clone(),
                        Replacing { index: entry.index, put: put.clone(), compacted: None },
                    );
                }
                Write::Put(put) => _ = replacing.remove(&put.key),
            }
        }
    }
    replacing
}
