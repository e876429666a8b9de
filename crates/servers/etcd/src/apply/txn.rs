//! Executes transactions. The comparisons select the branches, and all selected operations share one revision.
//!
//! All comparisons, including those in nested transactions, are evaluated against the state before the transaction. The
//! operations are validated against that state too. They then run in order, and each operation sees the effects of the
//! earlier ones.
//!
//! Source: etcd release-3.4, `etcdserver/apply.go`.

use std::cell::RefCell;
use std::cmp::Ordering;
use std::collections::VecDeque;

use super::kv;
use crate::lease::Lessor;
use crate::mvcc::{Backend, Committed, KeyRange, Row, Store, WriteTxn};
use crate::proto::rpc::compare::TargetUnion;
use crate::proto::rpc::request_op::Request as Operation;
use crate::proto::rpc::{
    Compare, CompareResult, CompareTarget, RangeRequest, RequestOp, TxnRequest,
};
use crate::release::{Rule, Version};
use crate::request::{OperationReply, RequestError, TxnReply};

/// Executes a transaction. Returns the response and the changes.
pub(super) fn txn<B: Backend>(
    store: &mut Store<B>,
    lessor: &Lessor,
    request: TxnRequest,
    version: Version,
) -> Result<(TxnReply, Committed), RequestError> {
    let mut path = VecDeque::new();
    choose(store, &request, &mut path);
    check_all(store, lessor, &request, &path, version)?;
    let mut txn = store.write();
    let mut reply = carry_out(&mut txn, request, &mut path, version);
    let committed = txn.end();
    reply.header = kv::at(committed.revision);
    Ok((reply, committed))
}

/// Removes a transaction's top-level range operations, like etcd's `removeNeedlessRangeReqs`. Nested transactions are
/// unchanged.
pub fn leave_out_ranges(request: &mut TxnRequest) {
    let is_kept =
        |operation: &RequestOp| !matches!(operation.request, Some(Operation::RequestRange(_)));
    request.success.retain(is_kept);
    request.failure.retain(is_kept);
}

/// Copies the key of every put into a separate allocation.
pub(crate) fn copy_keys(request: &mut TxnRequest) {
    for operation in request.success.iter_mut().chain(&mut request.failure) {
        match &mut operation.request {
            Some(Operation::RequestPut(put)) => put.key = put.key.to_vec().into(),
            Some(Operation::RequestTxn(inner)) => copy_keys(inner),
            Some(Operation::RequestRange(_) | Operation::RequestDeleteRange(_)) | None => {}
        }
    }
}

/// Whether the transaction, or a nested transaction, reads at an explicit revision.
pub fn reads_the_past(request: &TxnRequest) -> bool {
    let operations = request.success.iter().chain(&request.failure);
    operations.filter_map(|operation| operation.request.as_ref()).any(|one| match one {
        Operation::RequestRange(range) => range.revision != 0,
        Operation::RequestTxn(inner) => reads_the_past(inner),
        Operation::RequestPut(_) | Operation::RequestDeleteRange(_) => false,
    })
}

/// Whether a put with `ignore_value` or `ignore_lease` refers to a key that an earlier operation deletes.
pub(super) fn keeps_what_it_deletes<B: Backend>(
    store: &Store<B>,
    lessor: &Lessor,
    request: &TxnRequest,
) -> bool {
    let mut path = VecDeque::new();
    choose(store, request, &mut path);
    let deleted = RefCell::new(Vec::new());
    let walked = check(request, &mut path.iter(), &|operation| {
        if let Operation::RequestDeleteRange(delete) = operation {
            deleted.borrow_mut().push(KeyRange::new(&delete.key, &delete.range_end));
        }
        if let Operation::RequestPut(put) = operation
            && (put.ignore_value || put.ignore_lease)
            && deleted.borrow().iter().any(|range| range.contains(&put.key))
        {
            return Err(RequestError::KeyNotFound);
        }
        Ok(())
    });
    walked.is_err() && check_all(store, lessor, request, &path, Version::DEFAULT).is_ok()
}

/// Serves a read-only transaction.
pub(super) fn read<B: Backend>(
    store: &Store<B>,
    request: &TxnRequest,
    version: Version,
) -> Result<TxnReply, RequestError> {
    let succeeded = request.compare.iter().all(|compare| holds(store, compare));
    let mut responses = Vec::new();
    for operation in branch(request, succeeded) {
        if let Some(Operation::RequestRange(range)) = &operation.request {
            check_range(store, range)?;
            responses.push(OperationReply::Range(kv::read(store, &range.clone().into(), version)?));
        }
    }
    Ok(TxnReply { header: kv::at(store.revision()), succeeded, responses })
}

fn branch(request: &TxnRequest, succeeded: bool) -> &[RequestOp] {
    if succeeded { &request.success } else { &request.failure }
}

/// Evaluates the comparisons, including those of nested transactions on the selected path, in execution order. The
/// decoder limits the recursion depth to 100 nested messages.
fn choose<B: Backend>(store: &Store<B>, request: &TxnRequest, path: &mut VecDeque<bool>) {
    let succeeded = request.compare.iter().all(|compare| holds(store, compare));
    path.push_back(succeeded);
    for operation in branch(request, succeeded) {
        if let Some(Operation::RequestTxn(inner)) = &operation.request {
            choose(store, inner, path);
        }
    }
}

/// Runs a check on each selected operation, in execution order.
fn check<'a>(
    request: &TxnRequest,
    path: &mut impl Iterator<Item = &'a bool>,
    one: &impl Fn(&Operation) -> Result<(), RequestError>,
) -> Result<(), RequestError> {
    let succeeded = *path.next().expect("a choice for each transaction on the way");
    let chosen =
        branch(request, succeeded).iter().filter_map(|operation| operation.request.as_ref());
    for operation in chosen {
        match operation {
            Operation::RequestTxn(inner) => check(inner, path, one)?,
            Operation::RequestPut(_)
            | Operation::RequestRange(_)
            | Operation::RequestDeleteRange(_) => one(operation)?,
        }
    }
    Ok(())
}

/// Validates the selected operations against the state before the transaction. Before 3.6, etcd checks all puts before
/// any range.
fn check_all<B: Backend>(
    store: &Store<B>,
    lessor: &Lessor,
    request: &TxnRequest,
    path: &VecDeque<bool>,
    version: Version,
) -> Result<(), RequestError> {
    let check_with = |includes_ranges: bool| {
        check(request, &mut path.iter(), &|operation| match operation {
            Operation::RequestPut(put) => kv::check_put_in_txn(store, lessor, put, version),
            Operation::RequestRange(range) if includes_ranges => check_range(store, range),
            Operation::RequestRange(_)
            | Operation::RequestDeleteRange(_)
            | Operation::RequestTxn(_) => Ok(()),
        })
    };
    match check_with(true) {
        Err(error) if !version.has(Rule::CHECKS_TXN_IN_ORDER) => check_with(false).and(Err(error)),
        checked => checked,
    }
}

/// Executes the selected operations in order. An empty operation gets no response, but servers never propose one.
fn carry_out<B: Backend>(
    txn: &mut WriteTxn<'_, B>,
    request: TxnRequest,
    path: &mut VecDeque<bool>,
    version: Version,
) -> TxnReply {
    let succeeded = path.pop_front().expect("a choice for each transaction on the way");
    let chosen = if succeeded { request.success } else { request.failure };
    let mut reply = TxnReply { succeeded, ..TxnReply::default() };
    for operation in chosen.into_iter().filter_map(|operation| operation.request) {
        reply.responses.push(match operation {
            Operation::RequestPut(put) => OperationReply::Put(kv::put(txn, put)),
            Operation::RequestDeleteRange(delete) => {
                OperationReply::DeleteRange(kv::delete_range(txn, &delete))
            }
            Operation::RequestRange(range) => {
                let found =
                    kv::range(&range.into(), version, |keys, options| txn.range(keys, options));
                OperationReply::Range(found.unwrap_or_default())
            }
            Operation::RequestTxn(inner) => {
                OperationReply::Txn(carry_out(txn, inner, path, version))
            }
        });
    }
    reply
}

/// Whether a comparison holds for every key in its range. An empty range is compared as a key whose fields are all
/// zero, except that a value comparison always fails.
pub fn holds<B: Backend>(store: &Store<B>, compare: &Compare) -> bool {
    let found = kv::current(store, &KeyRange::new(&compare.key, &compare.range_end));
    if found.is_empty() {
        let absent = Row::default();
        return compare.target() != CompareTarget::Value && holds_for(compare, &absent);
    }
    found.iter().all(|kv| holds_for(compare, &kv))
}

/// As in etcd, an unknown target is equal to anything, and an unknown operator always holds.
fn holds_for(compare: &Compare, kv: &Row<'_>) -> bool {
    let union = compare.target_union.as_ref();
    let order = match (compare.target(), union) {
        _ if CompareTarget::try_from(compare.target).is_err() => Ordering::Equal,
        (CompareTarget::Value, Some(TargetUnion::Value(value))) => kv.value.cmp(value),
        (CompareTarget::Value, _) => kv.value.cmp(&[]),
        (CompareTarget::Version, Some(TargetUnion::Version(number))) => kv.version.cmp(number),
        (CompareTarget::Create, Some(TargetUnion::CreateRevision(number))) => {
            kv.create_revision.cmp(number)
        }
        (CompareTarget::Mod, Some(TargetUnion::ModRevision(number))) => kv.mod_revision.cmp(number),
        (CompareTarget::Lease, Some(TargetUnion::Lease(number))) => kv.lease.cmp(number),
        // A missing operand counts as zero.
        (CompareTarget::Version, _) => kv.version.cmp(&0),
        (CompareTarget::Create, _) => kv.create_revision.cmp(&0),
        (CompareTarget::Mod, _) => kv.mod_revision.cmp(&0),
        (CompareTarget::Lease, _) => kv.lease.cmp(&0),
    };
    match compare.result() {
        _ if CompareResult::try_from(compare.result).is_err() => true,
        CompareResult::Equal => order == Ordering::Equal,
        CompareResult::NotEqual => order != Ordering::Equal,
        CompareResult::Greater => order == Ordering::Greater,
        CompareResult::Less => order == Ordering::Less,
    }
}

fn check_range<B: Backend>(store: &Store<B>, range: &RangeRequest) -> Result<(), RequestError> {
    match range.revision {
        0 => Ok(()),
        future if future > store.revision() => Err(RequestError::FutureRevision),
        past if past < store.compact_revision() => Err(RequestError::Compacted),
        _ => Ok(()),
    }
}
