//! Users and roles, as far as they decide what the entries of a log do.
//!
//! The rules are those of [`auth`](crate::auth). Passwords in clear text are only collected here: they are hashed when
//! a database is written.

use bytes::Bytes;
use ordered::Map;

use super::request::v3_request;
use crate::apply::{Applier, leave_out_ranges};
use crate::auth::{AuthStore, Changed, ClearText};
use crate::mvcc::FileBackend;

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
    pub(super) fn let_in(&mut self, entry: &raft::Entry, is_asked: bool) -> bool {
        let store = AuthStore(self.log);
        let asked = if store.is_on() { v3_request(entry) } else { None };
        let Some(mut request) = asked else { return true };
        if !is_asked {
            request.txn.iter_mut().for_each(leave_out_ranges);
        }
        store.check_keys(&request.header.clone().unwrap_or_default(), &request).is_ok()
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
