//! Estimates how much backend space a request needs, for the quota check.
//!
//! A server checks the quota before it proposes a request, and raises its NOSPACE alarm if the request does not fit. A
//! committed entry that exceeds the quota still takes effect, because other members may have space, but its client gets
//! a NOSPACE error.
//!
//! Source: etcd release-3.4, `etcdserver/{quota,apply}.go`.

use crate::proto::etcdserverpb::InternalRaftRequest;
use crate::proto::rpc::request_op::Request as Operation;
use crate::proto::rpc::{PutRequest, RequestOp, TxnRequest};
use crate::release::{Rule, Version};

/// Bytes charged per put, in addition to the key and value.
const KEY_OVERHEAD: usize = 256;
/// Bytes charged per lease.
const LEASE_OVERHEAD: usize = 64;

/// The bytes that a request may add to the backend, or `None` if it is exempt from the quota. Since 3.4.20, requests
/// that add nothing are exempt.
pub(super) fn cost(request: &InternalRaftRequest, version: Version) -> Option<usize> {
    if let Some(put) = &request.put {
        return Some(cost_of_put(put));
    }
    if let Some(txn) = &request.txn {
        return Some(cost_of_txn(txn, version)).filter(|cost| *cost > 0);
    }
    request.lease_grant.is_some().then_some(LEASE_OVERHEAD)
}

fn cost_of_put(put: &PutRequest) -> usize {
    KEY_OVERHEAD + put.key.len() + put.value.len()
}

/// The cost of the more expensive branch. Only the newest releases count nested transactions.
fn cost_of_txn(txn: &TxnRequest, version: Version) -> usize {
    let cost = |operations: &[RequestOp]| -> usize {
        let cost_of = |operation: &RequestOp| match &operation.request {
            Some(Operation::RequestPut(put)) => cost_of_put(put),
            Some(Operation::RequestTxn(inner)) if version.has(Rule::COUNTS_NESTED_PUTS) => {
                cost_of_txn(inner, version)
            }
            _ => 0,
        };
        operations.iter().map(cost_of).sum()
    };
    cost(&txn.success).max(cost(&txn.failure))
}
