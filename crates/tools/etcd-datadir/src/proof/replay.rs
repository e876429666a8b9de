//! Applies entries only if their outcome is certain: the same in every release, and whether or not a client waited.

use bytes::Bytes;
use ordered::Map;
use phrase::{Phrase, say};

use crate::read::request::v3_request;
use etcd::apply::{Applier, leave_out_ranges, reads_the_past};
use etcd::auth::{AuthStore, Changed, Checks, ClearText, is_valid_range};
use etcd::mvcc::{Bucket, FileBackend, Store};
use etcd::proto::etcdserverpb::InternalRaftRequest;
use etcd::proto::rpc::{AlarmAction, AlarmType};
use etcd::release::Version;

/// A server's data after an entry, with all compactions finished.
#[derive(Debug, Clone)]
pub(crate) struct Replay {
    applier: Applier<FileBackend>,
    /// The passwords that the WAL has in clear text, by user.
    pub(crate) passwords: Map<Bytes, ClearText>,
    pub(crate) index: u64,
}

impl Replay {
    pub(super) fn of(store: Store<FileBackend>) -> Replay {
        let index = store.consistent_index();
        Replay::new(Applier::of_log(store), Map::default(), index)
    }

    pub(crate) fn new(
        applier: Applier<FileBackend>,
        passwords: Map<Bytes, ClearText>,
        index: u64,
    ) -> Replay {
        let mut replay = Replay { applier, passwords, index };
        replay.finish_compactions();
        replay
    }

    pub(crate) fn store(&self) -> &Store<FileBackend> {
        self.applier.store()
    }

    /// Applies the next entry.
    pub(super) fn apply(&mut self, entry: &raft::Entry) -> Result<(), Phrase> {
        let index = entry.index;
        if ![0, self.index].contains(&self.applier.applied().index) {
            return Err(say!("the intact end of the WAL lacks entry {index}"));
        }
        let takes_effect = match v3_request(entry) {
            Some(request) => self
                .takes_effect(entry, &request)
                .filter(|_| self.change_auth(*request))
                .ok_or_else(|| say!("the WAL does not show whether etcd rejected entry {index}"))?,
            None => true,
        };
        let data = if takes_effect { entry.data.clone() } else { Bytes::new() };
        self.applier
            .apply(&raft::Entry { data, ..entry.clone() })
            .map_err(|error| error.to_string())?;
        self.index = index;
        self.finish_compactions();
        Ok(())
    }

    fn finish_compactions(&mut self) {
        while self.applier.step_compaction(1000).is_some() {}
    }

    /// Returns `None` if one server would reject the request, and another would write.
    fn takes_effect(&mut self, entry: &raft::Entry, request: &InternalRaftRequest) -> Option<bool> {
        let is_allowed = self.allows(request, Checks::All);
        let reads_fail = request.txn.as_ref().is_some_and(reads_the_past)
            && !self.applier.clone().apply_for(entry, &|_| true).is_ok_and(|it| it.is_done());
        let is_empty_alarm = request.alarm.as_ref().is_some_and(|it| {
            (it.action(), it.alarm()) == (AlarmAction::Activate, AlarmType::None)
        });
        if is_allowed && !reads_fail && !is_empty_alarm && !self.may_be_blocked(request) {
            return Some(true);
        }
        let mut writes = request.clone();
        writes.txn.iter_mut().for_each(leave_out_ranges);
        if !self.applier.passes_users() && !self.allows(&writes, Checks::Outer) {
            return Some(false);
        }
        let mut trial = self.applier.clone();
        trial.apply(entry).ok()?;
        let outline = |store: &Store<FileBackend>| {
            let rows = [Bucket::Lease, Bucket::Alarm].map(|bucket| store.backend().bucket(bucket));
            (store.revision(), store.compact_revision(), rows)
        };
        (outline(trial.store()) == outline(self.store())).then_some(false)
    }

    fn allows(&mut self, request: &InternalRaftRequest, checks: Checks) -> bool {
        let store = AuthStore(&mut self.applier);
        !store.is_on()
            || store
                .check_keys(&request.header.clone().unwrap_or_default(), request, checks)
                .is_ok()
    }

    fn may_be_blocked(&self, request: &InternalRaftRequest) -> bool {
        !self.store().backend().bucket(Bucket::Alarm).is_empty() && {
            let mut strict = self.applier.clone();
            strict.enforce_all_alarms();
            strict.alarm_blocks(request, Version::NEWEST)
        }
    }

    /// Applies a change to users or roles. Returns whether every server does the same.
    fn change_auth(&mut self, request: InternalRaftRequest) -> bool {
        let (may_pass, mut store) = (self.applier.passes_users(), AuthStore(&mut self.applier));
        let is_admin = store.check_admin(&request.header.clone().unwrap_or_default()).is_ok();
        if !is_admin && !may_pass {
            return true;
        }
        let granted = request.auth_role_grant_permission.as_ref().and_then(|it| it.perm.as_ref());
        let is_valid = granted.is_none_or(|it| is_valid_range(&it.key, &it.range_end));
        match store.change(request) {
            Ok(Changed::Nothing) | Err(_) => return true,
            Ok(Changed::Password(user, Some(clear))) => _ = self.passwords.insert(user, clear),
            Ok(Changed::Password(user, None)) => _ = self.passwords.remove(&user),
            Ok(Changed::Enabled | Changed::Disabled | Changed::Roles) => {}
        }
        is_admin && is_valid
    }
}
