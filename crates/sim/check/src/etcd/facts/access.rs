//! Lists the access to keys that a request needs, by the rules of a release.

use bytes::Bytes;
use etcd::proto::etcdserverpb::InternalRaftRequest;
use etcd::proto::rpc::request_op::Request as Operation;
use etcd::proto::rpc::{DeleteRangeRequest, PutRequest, TxnRequest};
use etcd::release::Rule;

use super::model::Model;
use super::users::Access;

impl Model {
    /// The access that a logged request needs now.
    pub(super) fn access_of(&self, request: &InternalRaftRequest) -> Vec<Access> {
        let mut needs = Vec::new();
        request.put.iter().for_each(|put| self.for_put(put, true, &mut needs));
        request.delete_range.iter().for_each(|delete| for_delete(delete, &mut needs));
        request.txn.iter().for_each(|txn| self.for_txn(txn, &mut needs));
        request.lease_revoke.iter().for_each(|revoke| self.for_lease(revoke.id, &mut needs));
        needs
    }

    /// A transaction needs the access of both branches.
    pub(crate) fn for_txn(&self, txn: &TxnRequest, needs: &mut Vec<Access>) {
        needs.extend(txn.compare.iter().map(|one| Access::new(false, &one.key, &one.range_end)));
        for operation in txn.success.iter().chain(&txn.failure).flat_map(|one| &one.request) {
            match operation {
                Operation::RequestRange(range) => {
                    needs.push(Access::new(false, &range.key, &range.range_end));
                }
                Operation::RequestPut(put) => {
                    self.for_put(put, self.version.follows(Rule::CHECKS_PUTS_IN_TXN), needs);
                }
                Operation::RequestDeleteRange(delete) => for_delete(delete, needs),
                Operation::RequestTxn(inner) if self.version.follows(Rule::CHECKS_NESTED_TXN) => {
                    self.for_txn(inner, needs);
                }
                Operation::RequestTxn(_) => {}
            }
        }
    }

    fn for_put(&self, put: &PutRequest, checks_options: bool, needs: &mut Vec<Access>) {
        needs.push(Access::new(true, &put.key, &Bytes::new()));
        if checks_options {
            needs.extend(put.prev_kv.then(|| Access::new(false, &put.key, &Bytes::new())));
            self.for_lease(put.lease, needs);
        }
    }

    fn for_lease(&self, lease: i64, needs: &mut Vec<Access>) {
        needs.extend(self.keys_of(lease).map(|key| Access::new(true, key, &Bytes::new())));
    }
}

fn for_delete(delete: &DeleteRangeRequest, needs: &mut Vec<Access>) {
    needs.push(Access::new(true, &delete.key, &delete.range_end));
    needs.extend(delete.prev_kv.then(|| Access::new(false, &delete.key, &delete.range_end)));
}
