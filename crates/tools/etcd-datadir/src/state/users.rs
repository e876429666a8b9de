//! Applies users and roles to decide whether WAL entries take effect.
//!
//! The rules are in [`auth`](etcd::auth). Cleartext passwords are only collected here, and are hashed when a database
//! is written.

use bytes::Bytes;
use ordered::Map;

use super::by_release::ByRelease;
use crate::read::request::v3_request;
use etcd::apply::{Applier, leave_out_ranges};
pub(crate) use etcd::auth::Checks;
use etcd::auth::{AuthStore, Changed, ClearText};
use etcd::mvcc::FileBackend;
use etcd::proto::etcdserverpb::InternalRaftRequest;

/// Cleartext passwords, by user.
pub(crate) type Passwords = Map<Bytes, ClearText>;

/// The users and roles of a store during WAL replay.
pub(crate) struct Users<'a> {
    pub(crate) log: &'a mut Applier<FileBackend>,
    /// The cleartext passwords found in the WAL.
    pub(crate) passwords: &'a mut Passwords,
    pub(crate) by_release: &'a mut ByRelease,
}

/// A copy of a replay, on which entries are tried.
#[derive(Clone)]
pub(crate) struct Trial {
    pub(crate) log: Applier<FileBackend>,
    passwords: Passwords,
    by_release: ByRelease,
}

impl Trial {
    pub(crate) fn new(log: Applier<FileBackend>, by_release: ByRelease) -> Trial {
        Trial { log, passwords: Passwords::default(), by_release }
    }

    pub(crate) fn users(&mut self) -> Users<'_> {
        let Trial { log, passwords, by_release } = self;
        Users { log, passwords, by_release }
    }
}

impl Users<'_> {
    pub(crate) fn trial(&self) -> Trial {
        Trial::new(self.log.clone(), self.by_release.clone())
    }

    pub(crate) fn is_auth_on(&mut self) -> bool {
        AuthStore(self.log).is_on()
    }

    /// Whether the entry's user has permission for it. A transaction's reads are checked only if a client waits for the
    /// response (`is_awaited`).
    pub(crate) fn let_in(&mut self, entry: &raft::Entry, is_awaited: bool, checks: Checks) -> bool {
        let store = AuthStore(self.log);
        let asked = if store.is_on() { v3_request(entry) } else { None };
        let Some(mut request) = asked else { return true };
        if !is_awaited {
            request.txn.iter_mut().for_each(leave_out_ranges);
        }
        store.check_keys(&request.header.clone().unwrap_or_default(), &request, checks).is_ok()
    }

    /// Applies a request's changes to users and roles.
    pub(crate) fn take_over(&mut self, request: Box<InternalRaftRequest>) {
        let (passes, mut store) = (self.log.passes_users(), AuthStore(self.log));
        if !passes && store.check_admin(&request.header.clone().unwrap_or_default()).is_err() {
            return;
        }
        let doubted = &mut self.by_release.doubted;
        let copy = (!doubted.is_empty()).then(|| (*request).clone());
        let changed = store.change(*request);
        if let Some(change) = copy.filter(|_| !matches!(changed, Ok(Changed::Nothing))) {
            doubted.follow(change);
        }
        match changed {
            Ok(Changed::Password(user, Some(clear))) => _ = self.passwords.insert(user, clear),
            Ok(Changed::Password(user, None)) => _ = self.passwords.remove(&user),
            Ok(_) | Err(_) => {}
        }
    }
}
