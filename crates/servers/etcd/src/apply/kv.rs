//! Executes key-value requests on the store.
//!
//! Writes run in an open write transaction, so a single request and an operation inside a `Txn` share the same code.
//! Response headers contain only the revision.

use std::cmp::Ordering;

use super::order;
use crate::lease::Lessor;
use crate::mvcc::{
    Backend, KeyRange, KeyValues, MvccError, RangeOptions, RangeResult, Row, Store, WriteTxn,
};
use crate::proto::rpc::{DeleteRangeRequest, PutRequest};
use crate::release::{Rule, Version};
use crate::request::{
    CompactReply, DeleteRangeReply, PutReply, Range, RangeReply, RequestError, ResponseHeader,
    SortOrder, SortTarget,
};

/// Validates a single put against the current state. Like etcd, this checks the lease first.
pub(super) fn check_put<B: Backend>(
    store: &Store<B>,
    lessor: &Lessor,
    put: &PutRequest,
) -> Result<(), RequestError> {
    check_lease(lessor, put)?;
    check_kept(store, put)
}

/// Validates a put inside a transaction, where etcd checks the lease last before 3.7.
pub(super) fn check_put_in_txn<B: Backend>(
    store: &Store<B>,
    lessor: &Lessor,
    put: &PutRequest,
    version: Version,
) -> Result<(), RequestError> {
    if version.has(Rule::CHECKS_LEASE_FIRST) {
        return check_put(store, lessor, put);
    }
    check_kept(store, put)?;
    check_lease(lessor, put)
}

fn check_lease(lessor: &Lessor, put: &PutRequest) -> Result<(), RequestError> {
    let is_missing = put.lease != 0 && !lessor.exists(put.lease);
    if is_missing { Err(RequestError::LeaseNotFound) } else { Ok(()) }
}

fn check_kept<B: Backend>(store: &Store<B>, put: &PutRequest) -> Result<(), RequestError> {
    let keeps = put.ignore_value || put.ignore_lease;
    let is_missing = keeps && store.index().get(&put.key, store.revision()).is_none();
    if is_missing { Err(RequestError::KeyNotFound) } else { Ok(()) }
}

/// Executes a validated put. The key must exist if `ignore_value` or `ignore_lease` is set.
pub(super) fn put<B: Backend>(txn: &mut WriteTxn<'_, B>, put: PutRequest) -> PutReply {
    let mut before = None;
    if put.ignore_value || put.ignore_lease || put.prev_kv {
        let found = txn.range(&KeyRange::One(put.key.clone()), RangeOptions::default());
        before = found.ok().and_then(|found| found.kvs.into_iter().next());
    }
    let kept = before.as_ref();
    let value = kept.filter(|_| put.ignore_value).map_or(put.value, |kv| kv.value.clone());
    let lease = kept.filter(|_| put.ignore_lease).map_or(put.lease, |kv| kv.lease);
    let revision = txn.put(put.key, value, lease);
    let prev_kv = before.filter(|_| put.prev_kv).map(Into::into);
    PutReply { header: at(revision), prev_kv }
}

pub(super) fn delete_range<B: Backend>(
    txn: &mut WriteTxn<'_, B>,
    delete: &DeleteRangeRequest,
) -> DeleteRangeReply {
    let range = KeyRange::new(&delete.key, &delete.range_end);
    let mut before = KeyValues::default();
    if delete.prev_kv {
        before = txn.range(&range, RangeOptions::default()).map_or(before, |found| found.kvs);
    }
    let deleted = count(txn.delete_range(&range));
    let prev_kvs = before.into_iter().map(Into::into).collect();
    DeleteRangeReply { header: at(txn.revision()), deleted, prev_kvs }
}

/// Advances the compact revision and queues the compaction.
pub(super) fn compact<B: Backend>(
    store: &mut Store<B>,
    revision: i64,
) -> Result<CompactReply, RequestError> {
    store.compact(revision)?;
    Ok(CompactReply { header: at(store.revision()) })
}

/// Serves a range request, using `read` to fetch the keys.
///
/// As in etcd, the limit is passed to the store unless the request has a sort order or revision bounds. A request with
/// a sort target other than the key, but no sort order, therefore sorts only the keys within the limit.
pub(super) fn range(
    range: &Range,
    version: Version,
    read: impl FnOnce(&KeyRange, RangeOptions) -> Result<RangeResult, MvccError>,
) -> Result<RangeReply, RequestError> {
    let limit = usize::try_from(range.limit).ok().filter(|&limit| limit > 0);
    let needs_all = range.sort_order != SortOrder::None || has_bounds(range);
    // Fetch one extra key to determine `more`.
    let fetch = limit.filter(|_| !needs_all).map_or(0, |limit| limit.saturating_add(1));
    let options =
        RangeOptions { revision: range.revision, limit: fetch, count_only: range.count_only };
    let found = read(&KeyRange::new(&range.key, &range.range_end), options)?;
    let mut rows: Vec<Row<'_>> = found.kvs.iter().filter(|row| is_within(range, row)).collect();
    sort(range, &mut rows);
    let more = limit.is_some_and(|limit| rows.len() > limit);
    rows.truncate(limit.unwrap_or(usize::MAX));
    if range.keys_only {
        let is_from_index =
            version.has(Rule::KEYS_COME_FROM_INDEX) && range.sort_target != SortTarget::Value;
        for row in &mut rows {
            row.value = &[];
            row.lease = if is_from_index { 0 } else { row.lease };
        }
    }
    let kvs = rows.into_iter().map(|row| found.kvs.keep(row).into()).collect();
    Ok(RangeReply { header: at(found.revision), kvs, more, count: count(found.count) })
}

/// Serves a range request from the store, outside a transaction.
pub(super) fn read<B: Backend>(
    store: &Store<B>,
    request: &Range,
    version: Version,
) -> Result<RangeReply, RequestError> {
    range(request, version, |keys, options| store.range(keys, options))
}

fn has_bounds(range: &Range) -> bool {
    let bounds = [
        range.min_mod_revision,
        range.max_mod_revision,
        range.min_create_revision,
        range.max_create_revision,
    ];
    bounds.iter().any(|&bound| bound != 0)
}

fn is_within(range: &Range, kv: &Row<'_>) -> bool {
    let within = |value, min, max| (min == 0 || value >= min) && (max == 0 || value <= max);
    within(kv.mod_revision, range.min_mod_revision, range.max_mod_revision)
        && within(kv.create_revision, range.min_create_revision, range.max_create_revision)
}

/// Sorts by the request's target, ascending by default. The rows arrive sorted by key.
fn sort(range: &Range, kvs: &mut [Row<'_>]) {
    let target = range.sort_target;
    match (range.sort_order, target) {
        (SortOrder::None | SortOrder::Ascend, SortTarget::Key) => {}
        (SortOrder::None | SortOrder::Ascend, _) => {
            order::sort(kvs, &|a, b| compare(target, a, b).is_lt());
        }
        (SortOrder::Descend, _) => order::sort(kvs, &|a, b| compare(target, b, a).is_lt()),
    }
}

fn compare(target: SortTarget, a: &Row<'_>, b: &Row<'_>) -> Ordering {
    match target {
        SortTarget::Key => a.key.cmp(b.key),
        SortTarget::Version => a.version.cmp(&b.version),
        SortTarget::Create => a.create_revision.cmp(&b.create_revision),
        SortTarget::Mod => a.mod_revision.cmp(&b.mod_revision),
        SortTarget::Value => a.value.cmp(b.value),
    }
}

/// Returns the keys in a range at the current revision.
pub(super) fn current<B: Backend>(store: &Store<B>, range: &KeyRange) -> KeyValues {
    store.range(range, RangeOptions::default()).map_or_default(|found| found.kvs)
}

pub(super) fn at(revision: i64) -> ResponseHeader {
    ResponseHeader { revision, ..ResponseHeader::default() }
}

fn count(count: usize) -> i64 {
    i64::try_from(count).expect("a count of keys in memory")
}
