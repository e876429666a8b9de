//! Decides whether a server may have rejected an entry, without knowing the state at that entry.

use crate::read::request::v3_request;
use crate::read::writes::Writes;
use crate::state::by_release::ByRelease;
use crate::state::doubted_grants::AUTH_BUCKETS;
use crate::state::users::{Checks, Trial};
use etcd::apply::{Applier, reads_the_past};
use etcd::auth::AuthStore;
use etcd::mvcc::{Backend as _, Bucket, FileBackend, Rules, Store};
use etcd::proto::rpc::AlarmAction;

/// What a database and its WAL show about alarms and authentication.
pub(super) struct Refusals {
    /// The users and roles of the database, without its keys.
    auth: Trial,
    /// An alarm may have been active before this index.
    alarm_until: u64,
    /// The index of the last entry that disabled authentication.
    auth_until: u64,
}

impl Refusals {
    /// The writes of `log` need not be loaded.
    pub(super) fn of(backend: &FileBackend, log: &[raft::Entry]) -> Option<Refusals> {
        let mut auth = FileBackend::default();
        for bucket in AUTH_BUCKETS {
            for (key, value) in backend.bucket(bucket) {
                auth.put(bucket, &key, value);
            }
        }
        let (mut alarm_until, mut auth_until) = (0, 0);
        for entry in log {
            let Some(request) = v3_request(entry) else { continue };
            if request.alarm.is_some_and(|alarm| alarm.action() == AlarmAction::Deactivate) {
                alarm_until = entry.index;
            }
            if request.auth_disable.is_some() {
                auth_until = entry.index;
            }
        }
        if !backend.bucket(Bucket::Alarm).is_empty() {
            alarm_until = u64::MAX;
        }
        let auth = Applier::of_log(Store::restore(auth, Rules::CURRENT).ok()?);
        Some(Refusals { auth: Trial::new(auth, ByRelease::default()), alarm_until, auth_until })
    }

    /// Whether every server certainly executed exactly these writes of the entry.
    pub(super) fn is_certain(&mut self, entry: &raft::Entry, writes: &Writes) -> bool {
        let Some(request) = v3_request(entry) else { return false };
        let store = AuthStore(&mut self.auth.log);
        // The permissions at that time are known only if they have not changed since.
        let author = request.header.as_ref().map_or(0, |header| header.auth_revision);
        let is_known = !store.is_on() || author == store.revision();
        entry.index > self.alarm_until.max(self.auth_until)
            && !writes.is_conditional()
            && (writes.has_plain_puts() || writes.puts().next().is_none())
            && !request.txn.as_ref().is_some_and(reads_the_past)
            && is_known
            && self.auth.users().let_in(entry, true, Checks::All)
    }
}
