//! Checks which keys a user may read and write.

use bytes::Bytes;

use super::ranges::Ranges;
use super::store::has_role;
use super::{AuthError, AuthStore, ROOT};
use crate::lease::Lessor;
use crate::mvcc::Backend;
use crate::proto::authpb::{PermissionType, Role};
use crate::proto::etcdserverpb::{InternalRaftRequest, RequestHeader};
use crate::proto::rpc::{DeleteRangeRequest, PutRequest, TxnRequest, request_op};
use crate::release::{Rule, Version};

/// How much of a transaction a release checks against the user's permissions.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Checks {
    /// Only the top-level comparisons and operations.
    Outer,
    /// Nested transactions too.
    Nested,
    /// Also the previous value and the lease of each put.
    All,
}

impl Checks {
    /// The checks of a release.
    pub fn of(version: Version) -> Checks {
        if version.has(Rule::CHECKS_PUTS_IN_TXN) {
            Checks::All
        } else if version.has(Rule::CHECKS_NESTED_TXN) {
            Checks::Nested
        } else {
            Checks::Outer
        }
    }
}

impl<B: Backend> AuthStore<'_, B> {
    /// Whether the author may read a key or a range.
    pub(crate) fn check_read(
        &self,
        author: &RequestHeader,
        key: &[u8],
        range_end: &[u8],
    ) -> Result<(), AuthError> {
        self.check(author, &|rights| rights.reads.allow(key, range_end))
    }

    /// Checks that the author has permission for every key that the request touches.
    pub fn check_keys(
        &self,
        author: &RequestHeader,
        request: &InternalRaftRequest,
        checks: Checks,
    ) -> Result<(), AuthError> {
        let lessor = self.0.lessor();
        self.check(author, &|rights| {
            if let Some(put) = &request.put {
                rights.may_put(put, lessor)
            } else if let Some(delete) = &request.delete_range {
                rights.may_delete(delete)
            } else if let Some(txn) = &request.txn {
                rights.may_do(txn, lessor, checks)
            } else {
                request
                    .lease_revoke
                    .is_none_or(|revoke| covers_lease(&rights.writes, lessor, revoke.id))
            }
        })
    }

    /// Checks that the author may read, or write, all keys of a lease.
    pub(crate) fn check_lease(
        &self,
        author: &RequestHeader,
        lease: i64,
        writes: bool,
    ) -> Result<(), AuthError> {
        self.check(author, &|rights| {
            covers_lease(
                if writes { &rights.writes } else { &rights.reads },
                self.0.lessor(),
                lease,
            )
        })
    }

    /// A request that touches no keys needs no user.
    fn check(
        &self,
        author: &RequestHeader,
        suffice: &dyn Fn(&Rights) -> bool,
    ) -> Result<(), AuthError> {
        if !self.is_on() || suffice(&Rights::default()) {
            return Ok(());
        }
        AuthError::UserEmpty.unless(author.auth_revision != 0)?;
        AuthError::OldRevision.unless(author.auth_revision >= self.revision())?;
        let user = self.user(&author.username).map_err(|_| AuthError::Denied)?;
        let roles = user.roles.iter().filter_map(|name| self.role(name.as_bytes()).ok());
        AuthError::Denied.unless(has_role(&user, ROOT) || suffice(&Rights::of(roles)))
    }
}

/// A user's permissions across all roles.
#[derive(Default)]
struct Rights {
    reads: Ranges,
    writes: Ranges,
}

impl Rights {
    fn of(roles: impl Iterator<Item = Role>) -> Rights {
        let mut rights = Rights::default();
        for permission in roles.flat_map(|role| role.key_permission) {
            // etcd stores a permission of an unknown type, which allows nothing.
            let Ok(kind) = PermissionType::try_from(permission.perm_type) else { continue };
            if kind != PermissionType::Write {
                rights.reads.grant(&permission.key, &permission.range_end);
            }
            if kind != PermissionType::Read {
                rights.writes.grant(&permission.key, &permission.range_end);
            }
        }
        rights
    }

    /// Attaching a key to a lease requires write permission on all keys of the lease.
    fn may_put(&self, put: &PutRequest, lessor: &Lessor) -> bool {
        self.writes.allow(&put.key, &[])
            && (!put.prev_kv || self.reads.allow(&put.key, &[]))
            && covers_lease(&self.writes, lessor, put.lease)
    }

    fn may_delete(&self, delete: &DeleteRangeRequest) -> bool {
        let DeleteRangeRequest { key, range_end, prev_kv } = delete;
        self.writes.allow(key, range_end) && (!prev_kv || self.reads.allow(key, range_end))
    }

    /// Checks both branches, regardless of which one will run.
    fn may_do(&self, txn: &TxnRequest, lessor: &Lessor, checks: Checks) -> bool {
        let may_read = |key: &Bytes, end: &Bytes| self.reads.allow(key, end);
        let operations = txn.success.iter().chain(&txn.failure);
        txn.compare.iter().all(|compare| may_read(&compare.key, &compare.range_end))
            && operations.filter_map(|operation| operation.request.as_ref()).all(|one| match one {
                request_op::Request::RequestRange(range) => may_read(&range.key, &range.range_end),
                request_op::Request::RequestPut(put) if checks == Checks::All => {
                    self.may_put(put, lessor)
                }
                request_op::Request::RequestPut(put) => self.writes.allow(&put.key, &[]),
                request_op::Request::RequestDeleteRange(delete) => self.may_delete(delete),
                request_op::Request::RequestTxn(inner) => {
                    checks == Checks::Outer || self.may_do(inner, lessor, checks)
                }
            })
    }
}

/// Whether the `granted` ranges cover all keys that are attached to a lease.
fn covers_lease(granted: &Ranges, lessor: &Lessor, lease: i64) -> bool {
    let lease = lessor.lease(lease);
    let mut keys = lease.into_iter().flat_map(|lease| lease.keys.iter());
    keys.all(|key| granted.allow(key, &[]))
}
