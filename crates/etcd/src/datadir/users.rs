//! Users and roles, as far as they decide what the entries of a log do.
//!
//! The rules are those of [`auth`](crate::auth). Passwords in clear text are only collected here: they are hashed when
//! a database is written.

use bytes::Bytes;
use ordered::Map;

use super::request::v3_request;
use super::verify::{Release, Rule};
use crate::apply::{Applier, leave_out_ranges};
use crate::auth::{AuthStore, Changed, ClearText};
use crate::mvcc::FileBackend;
use crate::proto::etcdserverpb::InternalRaftRequest;
use crate::proto::rpc::TxnRequest;
use crate::proto::rpc::request_op::Request as Operation;

/// How much of a transaction a release checks against the user's permissions.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Checks {
    /// Its own comparisons and operations.
    Outer,
    /// Nested transactions too.
    Nested,
    /// Also the previous value and the lease of each put.
    All,
}

impl Checks {
    pub(super) fn of(release: Release) -> Checks {
        if release.has(Rule::ChecksPutsInTxn) {
            Checks::All
        } else if release.has(Rule::ChecksNestedTxn) {
            Checks::Nested
        } else {
            Checks::Outer
        }
    }

    /// Adds the parts of a transaction that are checked like requests of their own.
    fn add_parts(self, txn: &TxnRequest, parts: &mut Vec<InternalRaftRequest>) {
        for operation in txn.success.iter().chain(&txn.failure) {
            match &operation.request {
                Some(Operation::RequestTxn(inner)) if self != Checks::Outer => {
                    let txn = Some(inner.clone());
                    parts.push(InternalRaftRequest { txn, ..InternalRaftRequest::default() });
                    self.add_parts(inner, parts);
                }
                Some(Operation::RequestPut(put)) if self == Checks::All => {
                    let put = Some(put.clone());
                    parts.push(InternalRaftRequest { put, ..InternalRaftRequest::default() });
                }
                Some(_) | None => {}
            }
        }
    }
}

/// Passwords in clear text, by user.
pub(super) type Passwords = Map<Bytes, ClearText>;

/// The users and roles of a store to which a log is applied.
pub(super) struct Users<'a> {
    pub(super) log: &'a mut Applier<FileBackend>,
    /// Passwords that the log has in clear text, by user.
    pub(super) passwords: &'a mut Passwords,
}

impl Users<'_> {
    /// Whether users and roles let in what an entry asks for. What a transaction reads counts only where a
    /// client waits for the answer (`is_asked`).
    pub(super) fn let_in(&mut self, entry: &raft::Entry, is_asked: bool, checks: Checks) -> bool {
        let store = AuthStore(self.log);
        let asked = if store.is_on() { v3_request(entry) } else { None };
        let Some(mut request) = asked else { return true };
        if !is_asked {
            request.txn.iter_mut().for_each(leave_out_ranges);
        }
        let (author, mut parts) = (request.header.clone().unwrap_or_default(), Vec::new());
        if let Some(txn) = &request.txn {
            checks.add_parts(txn, &mut parts);
        }
        parts.iter().chain([&*request]).all(|part| store.check_keys(&author, part).is_ok())
    }

    /// Takes over what an entry changes about users and roles.
    pub(super) fn take_over(&mut self, entry: &raft::Entry) {
        let Some(request) = v3_request(entry) else { return };
        let (passes, mut store) = (self.log.passes_users(), AuthStore(self.log));
        if !passes && store.check_admin(&request.header.clone().unwrap_or_default()).is_err() {
            return;
        }
        match store.change(*request) {
            Ok(Changed::Password(user, Some(clear))) => _ = self.passwords.insert(user, clear),
            Ok(Changed::Password(user, None)) => _ = self.passwords.remove(&user),
            Ok(_) | Err(_) => {}
        }
    }
}
