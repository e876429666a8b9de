//! A reference model of etcd's store: the simplest form of its semantics, with the full history.
//!
//! Entries are applied once, in the order of the committed log. Every server's responses and store are compared with
//! the result. The model shares no code with the servers' stores. It keeps history after a compaction is committed,
//! since a lagging server may still read older revisions: see [`Model::forget_before`].
//!
//! Before 3.6, a server's reaction to an alarm depends on when it started, if another kind of alarm is active or
//! authentication is enabled. The model then reports that it has lost track of the state.
//!
//! Source: etcd release-3.4, `etcdserver/apply.go`, `mvcc/kvstore_txn.go`.

use std::cmp::Ordering;
use std::ops::RangeInclusive;

use bytes::Bytes;
use etcd::mvcc::{Bucket, DiskBackend, Revision, Store};
use etcd::proto::etcdserverpb::InternalRaftRequest;
use etcd::proto::rpc::compare::TargetUnion;
use etcd::proto::rpc::request_op::Request as Operation;
use etcd::proto::rpc::{
    AlarmAction, AlarmRequest, AlarmType, Compare, CompareResult, CompareTarget,
    DeleteRangeRequest, PutRequest, TxnRequest,
};
use etcd::proto::{LoggedRequest, mvccpb};
use etcd::release::{self, Rule};
use etcd::request::KeyValue;
use ordered::{Set, SharedList, SharedMap, SharedSet};
use phrase::{Text, text};
use prost::Message as _;

use super::digest::ResponseDigest;
use super::metadata::{Metadata, Row, pairs, rows_of};
use super::users::Users;

/// The maximum lease TTL in seconds.
const TTL_MAX: i64 = 9_000_000_000;

/// A key's state from one revision on. A version without a value is a deletion.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Version {
    at: i64,
    value: Option<KeyValue>,
    /// Whether the same transaction had already changed the key.
    is_repeated: bool,
}

/// A summary of a lease's checkpoints. Times are the remaining TTL in seconds; 0 means the full TTL.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Checkpoints {
    /// The number of checkpoints.
    pub(crate) count: u64,
    /// The remaining TTL in the last checkpoint.
    pub(crate) last_s: i64,
    /// The lowest remaining TTL in any checkpoint.
    pub(crate) least_s: i64,
}

impl Checkpoints {
    fn after(before: Option<Checkpoints>, left_s: i64) -> Checkpoints {
        let at_most = if left_s > 0 { left_s } else { i64::MAX };
        let (count, least_s) = before.map_or((0, i64::MAX), |one| (one.count, one.least_s));
        Checkpoints { count: count + 1, last_s: left_s, least_s: least_s.min(at_most) }
    }
}

/// The effect of applying an entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Effect {
    /// The entry's proposal ID.
    pub(crate) proposal: u64,
    /// Whether the request fails, so that its client must get an error.
    pub(crate) is_rejected: bool,
    /// Whether it fails because its user lacks a permission.
    pub(crate) is_denied: bool,
    /// The revision after the entry.
    pub(crate) revision: i64,
    /// Whether the entry created that revision.
    pub(crate) modified: bool,
    /// The number of keys deleted, for a deletion outside a transaction.
    pub(crate) deleted: i64,
    /// Whether a transaction's compares held.
    pub(crate) succeeded: Option<bool>,
    /// The key-values that the response must return.
    pub(crate) digest: ResponseDigest,
    /// The ID and TTL in seconds of the lease that the entry granted.
    pub(crate) granted: Option<(i64, i64)>,
    /// The lease that the entry revoked.
    pub(crate) revoked: Option<i64>,
}

/// The expected state of the store, with its history.
#[derive(Clone, Debug)]
pub(crate) struct Model {
    keys: SharedMap<Bytes, SharedList<Version>>,
    revision: i64,
    /// The revision of the last change, which may still be under way.
    last_written: i64,
    compact_revision: i64,
    /// History up to this revision is dropped, except for each key's last version.
    forgotten: i64,
    /// Keys by the revisions that changed them.
    changes: SharedSet<(i64, Bytes)>,
    /// The leases that currently exist.
    leases: SharedSet<i64>,
    /// The current keys of each lease.
    attached: SharedSet<(i64, Bytes)>,
    checkpoints: SharedMap<i64, Checkpoints>,
    /// Members with an active CORRUPT alarm. Writes are rejected while there is one.
    pub(crate) corrupt: Set<u64>,
    /// Members with an active NOSPACE alarm. Requests that use space are rejected while there is one.
    full: Set<u64>,
    lost: Option<Text>,
    /// The entry that is being applied.
    pub(super) index: u64,
    pub(crate) metadata: Metadata,
    /// The users and roles from a log index on.
    users: SharedMap<u64, Users>,
    /// The servers' release.
    pub(crate) version: release::Version,
    /// Whether the servers have the Auth service. Without it, they ignore the users in their store.
    pub(crate) has_auth: bool,
}

impl Model {
    pub(crate) fn new() -> Model {
        Model {
            keys: SharedMap::new(),
            revision: 1,
            last_written: 1,
            compact_revision: -1,
            forgotten: -1,
            changes: SharedSet::new(),
            leases: SharedSet::new(),
            attached: SharedSet::new(),
            checkpoints: SharedMap::new(),
            corrupt: Set::new(),
            full: Set::new(),
            lost: None,
            index: 0,
            metadata: Metadata::default(),
            users: SharedMap::from_iter([(0, Users::default())]),
            version: release::Version::DEFAULT,
            has_auth: false,
        }
    }

    /// Creates a model that continues from the rows of a store.
    pub(super) fn of_store(store: &Store<DiskBackend>) -> Model {
        let mut model = Model::new();
        for (name, row) in pairs(store, Bucket::Key) {
            // The empty row of a revision bump counts as a key with an empty name, as it does in etcd.
            let pair = mvccpb::KeyValue::decode(row).ok();
            if let Some((at, pair)) = Revision::from_bytes(&name).zip(pair) {
                model.set(pair.key.clone(), at.revision.main, (!at.tombstone).then(|| pair.into()));
            }
        }
        for (row, value) in rows_of(store) {
            model.metadata.set(row, 0, Some(value));
            if let Row::Lease(id) = row {
                model.leases.insert(id);
            } else if let Row::Alarm(member_id, alarm) = row {
                model.alarm(&AlarmRequest {
                    action: AlarmAction::Activate.into(),
                    member_id,
                    alarm,
                });
            }
        }
        model.users.insert(0, Users::of_store(store));
        (model.revision, model.compact_revision) = (store.revision(), store.compact_revision());
        model.forgotten = model.compact_revision;
        model
    }

    pub(crate) fn revision(&self) -> i64 {
        self.revision
    }

    pub(crate) fn compact_revision(&self) -> i64 {
        self.compact_revision
    }

    /// The reason why the model lost track of the state, if it did.
    pub(super) fn lost(&self) -> Option<Text> {
        self.lost
    }

    /// Applies a normal entry's data. Returns `None` if it is not a v3 API request.
    pub(crate) fn apply(&mut self, data: &Bytes) -> Option<Effect> {
        let Ok(LoggedRequest::V3(request)) = LoggedRequest::decode(data) else { return None };
        if request.v2.is_some() || ::etcd::apply::is_of_later_release(&request) {
            return None;
        }
        let proposal = match request.id {
            0 => request.header.as_ref().map_or(0, |header| header.id),
            id => id,
        };
        let mut effect = Effect {
            proposal,
            is_rejected: false,
            is_denied: !self.permits(&request),
            revision: self.revision,
            modified: false,
            deleted: 0,
            succeeded: None,
            digest: ResponseDigest::nothing(),
            granted: None,
            revoked: None,
        };
        effect.is_rejected =
            effect.is_denied || self.is_blocked(&request) || !self.carry_out(*request, &mut effect);
        (effect.modified, effect.revision) = (self.revision > effect.revision, self.revision);
        let has_users = self.has_auth && self.users_at(self.index).is_enabled;
        let alarms = usize::from(!self.corrupt.is_empty()) + usize::from(!self.full.is_empty());
        if (alarms > 1 && !self.version.has(Rule::COMBINES_ALARMS))
            || (alarms > 0 && has_users && !self.version.has(Rule::CHECKS_DURING_ALARM))
        {
            self.lost = Some(text!(
                "an alarm was active together with another kind of alarm or with authentication"
            ));
        }
        Some(effect)
    }

    /// Whether the entry's user has access to its keys, and was authenticated after the last change of users or roles.
    fn permits(&self, request: &InternalRaftRequest) -> bool {
        let users = self.users_at(self.index);
        if !self.has_auth || !users.is_enabled {
            return true;
        }
        let (needs, author) = (self.access_of(request), request.header.clone().unwrap_or_default());
        needs.is_empty()
            || (author.auth_revision > users.changes && users.allows(&author.username, &needs))
    }

    /// Whether an alarm makes every server reject the request.
    fn is_blocked(&self, request: &InternalRaftRequest) -> bool {
        let is_nested = self.version.has(Rule::COUNTS_NESTED_PUTS);
        let uses_space = request.put.is_some()
            || request.lease_grant.is_some()
            || request.txn.as_ref().is_some_and(|txn| has_put(txn, is_nested));
        let changes_store = uses_space
            || request.txn.is_some()
            || request.delete_range.is_some()
            || request.compaction.is_some()
            || request.lease_revoke.is_some();
        (changes_store && !self.corrupt.is_empty()) || (uses_space && !self.full.is_empty())
    }

    /// Executes a request. Returns whether it succeeds.
    fn carry_out(&mut self, request: InternalRaftRequest, effect: &mut Effect) -> bool {
        if let Some(put) = request.put {
            let may_put = self.may_put(&put);
            if may_put {
                self.write(|model, at| model.put(&put, at, &mut effect.digest));
            }
            return may_put;
        } else if let Some(delete) = request.delete_range {
            self.write(|model, at| effect.deleted = model.delete(&delete, at, &mut effect.digest));
        } else if let Some(txn) = request.txn {
            effect.succeeded = self.txn(txn, &mut effect.digest);
            return effect.succeeded.is_some();
        } else if let Some(compaction) = request.compaction {
            return self.compact(compaction.revision);
        } else if let Some(grant) = request.lease_grant {
            effect.granted = self.grant(grant.id, grant.ttl).then_some((grant.id, grant.ttl));
            return effect.granted.is_some();
        } else if let Some(revoke) = request.lease_revoke {
            effect.revoked = self.revoke(revoke.id).then_some(revoke.id);
            return effect.revoked.is_some();
        } else if let Some(request) = request.lease_checkpoint {
            request.checkpoints.iter().for_each(|one| self.checkpoint(one.id, one.remaining_ttl));
        } else if let Some(alarm) = request.alarm {
            self.alarm(&alarm);
        } else if self.has_auth && request.range.is_none() {
            return self.manage_users(&request);
        }
        true
    }

    fn compact(&mut self, revision: i64) -> bool {
        let is_possible = revision > self.compact_revision && revision <= self.revision;
        if is_possible {
            self.compact_revision = revision;
            self.metadata.set(Row::CompactRevision, self.index, Some(revision));
        }
        is_possible
    }

    fn grant(&mut self, id: i64, ttl: i64) -> bool {
        let is_granted = id != 0 && ttl <= TTL_MAX && self.leases.insert(id);
        if is_granted {
            self.metadata.set(Row::Lease(id), self.index, Some(ttl));
            // An earlier lease with this ID may have left a checkpoint.
            if self.checkpoints.contains_key(&id) {
                self.checkpoint(id, 0);
            }
        }
        is_granted
    }

    fn revoke(&mut self, id: i64) -> bool {
        let exists = self.leases.remove(&id);
        if exists {
            self.write(|model, at| model.delete_lease(id, at));
            self.metadata.set(Row::Lease(id), self.index, None);
            self.metadata.set(Row::Checkpoint(id), self.index, None);
        }
        exists
    }

    fn checkpoint(&mut self, id: i64, left_s: i64) {
        let before = self.checkpoints.get(&id).copied();
        self.checkpoints.insert(id, Checkpoints::after(before, left_s));
        let is_stored = left_s != 0 && self.leases.contains(&id);
        self.metadata.set(Row::Checkpoint(id), self.index, is_stored.then_some(left_s));
    }

    fn alarm(&mut self, request: &AlarmRequest) {
        let is_active = match request.action() {
            AlarmAction::Activate => true,
            AlarmAction::Deactivate => false,
            AlarmAction::Get => return,
        };
        let member = request.member_id;
        let members = match request.alarm() {
            AlarmType::Corrupt => &mut self.corrupt,
            AlarmType::Nospace => &mut self.full,
            AlarmType::None
                if is_active && (member == 0 || self.version.has(Rule::IGNORES_EMPTY_ALARM)) =>
            {
                return;
            }
            AlarmType::None => &mut Set::new(),
        };
        _ = if is_active { members.insert(member) } else { members.remove(&member) };
        self.metadata.set(Row::Alarm(member, request.alarm), self.index, is_active.then_some(1));
    }

    fn manage_users(&mut self, request: &InternalRaftRequest) -> bool {
        let mut users = self.users_at(self.index).clone();
        let author = request.header.clone().unwrap_or_default();
        let succeeds = users.apply(&author.username, request, self.version);
        if users != *self.users_at(self.index) {
            self.users.insert(self.index, users);
        }
        succeeds
    }

    /// The users and roles after an entry.
    pub(crate) fn users_at(&self, index: u64) -> &Users {
        self.users.range(..=index).next_back().expect("the first state is never dropped").1
    }

    /// Every state of the users and roles from an entry on.
    pub(crate) fn users_since(&self, index: u64) -> impl Iterator<Item = &Users> {
        std::iter::once(self.users_at(index))
            .chain(self.users.range(index + 1..).map(|(_, users)| users))
    }

    /// Drops the history of leases, alarms and users before an entry.
    pub(super) fn forget_entries_before(&mut self, index: u64) {
        self.metadata.forget_before(index);
        let later = self.users.range(index + 1..).map(|(since, users)| (*since, users.clone()));
        self.users = std::iter::once((0, self.users_at(index).clone())).chain(later).collect();
    }

    /// Runs `change` under one new revision. The revision advances only if something changed.
    fn write(&mut self, change: impl FnOnce(&mut Model, i64)) {
        let at = self.revision + 1;
        change(self, at);
        if self.last_written == at {
            self.revision = at;
        }
    }

    fn may_put(&self, put: &PutRequest) -> bool {
        let keeps = put.ignore_value || put.ignore_lease;
        let has_lease = put.lease == 0 || self.leases.contains(&put.lease);
        has_lease && (!keeps || self.latest(&put.key).is_some())
    }

    fn put(&mut self, put: &PutRequest, at: i64, digest: &mut ResponseDigest) {
        let before = self.latest(&put.key).cloned();
        if put.prev_kv {
            digest.see_all(&before);
        }
        let kept = before.as_ref();
        let value = KeyValue {
            key: put.key.clone(),
            create_revision: kept.map_or(at, |kv| kv.create_revision),
            mod_revision: at,
            version: kept.map_or(0, |kv| kv.version) + 1,
            value: match kept {
                Some(kv) if put.ignore_value => kv.value.clone(),
                _ => put.value.clone(),
            },
            lease: match kept {
                Some(kv) if put.ignore_lease => kv.lease,
                _ => put.lease,
            },
        };
        self.set(put.key.clone(), at, Some(value));
    }

    /// Drops history that can no longer be read, since every server has compacted up to this revision.
    pub(super) fn forget_before(&mut self, revision: i64) {
        let changed = self.changed(i64::MIN..=revision);
        let keys: SharedSet<Bytes> = changed.map(|(_, key)| key.clone()).collect();
        // The other keys stay shared with the checkpoints.
        for key in keys.iter() {
            let history = self.keys.get_mut(key).expect("a change has its key");
            let before = history.partition_point(|version| version.at <= revision);
            let is_there = history.get(before - 1).is_some_and(|it| it.value.is_some());
            *history = history.iter().skip(before - usize::from(is_there)).cloned().collect();
            if history.is_empty() {
                self.keys.remove(key);
            }
        }
        if !keys.is_empty() {
            self.changes = self.changes.range((revision + 1, Bytes::new())..).cloned().collect();
        }
        self.forgotten = revision;
    }

    /// Whether the state at a revision is still known. A delayed response may refer to an older revision.
    pub(crate) fn remembers(&self, revision: i64) -> bool {
        revision >= self.forgotten
    }

    fn set(&mut self, key: Bytes, at: i64, value: Option<KeyValue>) {
        self.last_written = at;
        self.changes.insert((at, key.clone()));
        let lease = |value: Option<&KeyValue>| value.map(|kv| kv.lease).filter(|lease| *lease != 0);
        let history = self.keys.get_or_default(key.clone());
        if let Some(lease) = lease(history.back().and_then(|last| last.value.as_ref())) {
            self.attached.remove(&(lease, key.clone()));
        }
        if let Some(lease) = lease(value.as_ref()) {
            self.attached.insert((lease, key));
        }
        let is_repeated = history.back().is_some_and(|last| last.at == at);
        if is_repeated {
            history.pop_back();
        }
        history.push_back(Version { at, value, is_repeated });
    }

    /// Whether one transaction changed a key several times. Only the last change is remembered.
    pub(crate) fn is_changed_repeatedly(&self, key: &Bytes, at: i64) -> bool {
        let version = self.keys.get(key).and_then(|all| all.iter().rev().find(|one| one.at <= at));
        version.is_some_and(|version| version.at == at && version.is_repeated)
    }

    fn delete(&mut self, delete: &DeleteRangeRequest, at: i64, digest: &mut ResponseDigest) -> i64 {
        let now = i64::MAX;
        if delete.prev_kv {
            digest.see_all(self.range(&delete.key, &delete.range_end, now));
        }
        let keys: Vec<Bytes> =
            self.range(&delete.key, &delete.range_end, now).map(|kv| kv.key.clone()).collect();
        let count = keys.len();
        for key in keys {
            self.set(key, at, None);
        }
        i64::try_from(count).unwrap_or(i64::MAX)
    }

    /// The keys that are attached to a lease now.
    pub(super) fn keys_of(&self, lease: i64) -> impl Iterator<Item = &Bytes> {
        let own =
            self.attached.range((lease, Bytes::new())..).take_while(move |(id, _)| *id == lease);
        own.map(|(_, key)| key)
    }

    fn delete_lease(&mut self, lease: i64, at: i64) {
        let keys: Vec<Bytes> = self.keys_of(lease).cloned().collect();
        for key in keys {
            self.set(key, at, None);
        }
    }

    fn txn(&mut self, txn: TxnRequest, digest: &mut ResponseDigest) -> Option<bool> {
        let mut chosen = Vec::new();
        let succeeded = self.choose(txn, &mut chosen);
        let is_possible = |operation: &Operation| match operation {
            Operation::RequestPut(put) => self.may_put(put),
            Operation::RequestRange(range) => {
                range.revision == 0
                    || (self.compact_revision..=self.revision).contains(&range.revision)
            }
            Operation::RequestDeleteRange(_) | Operation::RequestTxn(_) => true,
        };
        if !chosen.iter().all(is_possible) {
            return None;
        }
        self.write(|model, at| {
            for operation in chosen {
                match operation {
                    Operation::RequestPut(put) => model.put(&put, at, digest),
                    Operation::RequestDeleteRange(delete) => {
                        let deleted = model.delete(&delete, at, digest);
                        digest.see_number(deleted);
                    }
                    Operation::RequestRange(range) => {
                        let at = if range.revision > 0 { range.revision } else { i64::MAX };
                        digest.see_read(&model.read(&range.into(), at));
                    }
                    Operation::RequestTxn(_) => {}
                }
            }
        });
        Some(succeeded)
    }

    /// The depth is bounded by the decoder.
    fn choose(&self, txn: TxnRequest, chosen: &mut Vec<Operation>) -> bool {
        let succeeded = txn.compare.iter().all(|compare| self.compares(compare, i64::MAX));
        let branch = if succeeded { txn.success } else { txn.failure };
        for operation in branch.into_iter().filter_map(|operation| operation.request) {
            if let Operation::RequestTxn(inner) = operation {
                self.choose(inner, chosen);
            } else {
                chosen.push(operation);
            }
        }
        succeeded
    }

    /// Whether a compare holds at a revision.
    pub(crate) fn compares(&self, compare: &Compare, at: i64) -> bool {
        let found: Vec<&KeyValue> = self.range(&compare.key, &compare.range_end, at).collect();
        if found.is_empty() {
            let absent = KeyValue::default();
            return compare.target() != CompareTarget::Value && compare_one(compare, &absent);
        }
        found.iter().all(|kv| compare_one(compare, kv))
    }

    fn latest(&self, key: &Bytes) -> Option<&KeyValue> {
        self.keys.get(key)?.back()?.value.as_ref()
    }

    /// Revisions and the keys that they changed, in order.
    pub(crate) fn changed(
        &self,
        revisions: RangeInclusive<i64>,
    ) -> impl Iterator<Item = (i64, &Bytes)> {
        let (from, to) = revisions.into_inner();
        let bounds = (from, Bytes::new())..(to.saturating_add(1), Bytes::new());
        self.changes.range(bounds).map(|(at, key)| (*at, key))
    }

    /// A key as of a revision.
    pub(crate) fn value(&self, key: &Bytes, at: i64) -> Option<&KeyValue> {
        value_at(self.keys.get(key)?, at)
    }

    /// The leases that currently exist.
    pub(crate) fn leases(&self) -> &SharedSet<i64> {
        &self.leases
    }

    /// The checkpoints of each lease, including revoked leases.
    pub(crate) fn checkpoints(&self) -> &SharedMap<i64, Checkpoints> {
        &self.checkpoints
    }

    /// Keys of a range as of a revision, in order.
    pub(crate) fn range(
        &self,
        key: &Bytes,
        range_end: &Bytes,
        at: i64,
    ) -> impl Iterator<Item = &KeyValue> {
        let (key, end) = (key.clone(), range_end.clone());
        let from = self.keys.range(key.clone()..);
        let is_in = move |found: &Bytes| match &end[..] {
            b"" => *found == key,
            b"\0" => true,
            end => found[..] < *end,
        };
        from.take_while(move |(found, _)| is_in(found))
            .filter_map(move |(_, history)| value_at(history, at))
    }

    /// All keys as of a revision, in order.
    pub(crate) fn all(&self, at: i64) -> impl Iterator<Item = &KeyValue> {
        self.keys.values().filter_map(move |history| value_at(history, at))
    }

    /// The keys that were deleted at a revision.
    pub(crate) fn deleted_at(&self, at: i64) -> impl Iterator<Item = &Bytes> {
        let changed = self.changed(at..=at).map(|(_, key)| key);
        changed.filter(move |key| self.value(key, at).is_none())
    }
}

/// Whether either branch has a put. Nested transactions count only if `is_nested`.
fn has_put(txn: &TxnRequest, is_nested: bool) -> bool {
    txn.success.iter().chain(&txn.failure).any(|one| match &one.request {
        Some(Operation::RequestPut(_)) => true,
        Some(Operation::RequestTxn(inner)) => is_nested && has_put(inner, true),
        _ => false,
    })
}

fn value_at(history: &SharedList<Version>, at: i64) -> Option<&KeyValue> {
    let last = history.back()?;
    if last.at <= at {
        return last.value.as_ref();
    }
    history.get(history.partition_point(|version| version.at <= at).checked_sub(1)?)?.value.as_ref()
}

fn compare_one(compare: &Compare, kv: &KeyValue) -> bool {
    let number = |number: i64, against: i64| number.cmp(&against);
    let order = match (compare.target(), compare.target_union.as_ref()) {
        (CompareTarget::Value, Some(TargetUnion::Value(value))) => kv.value.cmp(value),
        (CompareTarget::Value, _) => kv.value[..].cmp(&[]),
        (CompareTarget::Version, Some(TargetUnion::Version(to))) => number(kv.version, *to),
        (CompareTarget::Create, Some(TargetUnion::CreateRevision(to))) => {
            number(kv.create_revision, *to)
        }
        (CompareTarget::Mod, Some(TargetUnion::ModRevision(to))) => number(kv.mod_revision, *to),
        (CompareTarget::Lease, Some(TargetUnion::Lease(to))) => number(kv.lease, *to),
        (CompareTarget::Version, _) => number(kv.version, 0),
        (CompareTarget::Create, _) => number(kv.create_revision, 0),
        (CompareTarget::Mod, _) => number(kv.mod_revision, 0),
        (CompareTarget::Lease, _) => number(kv.lease, 0),
    };
    match compare.result() {
        CompareResult::Equal => order == Ordering::Equal,
        CompareResult::NotEqual => order != Ordering::Equal,
        CompareResult::Greater => order == Ordering::Greater,
        CompareResult::Less => order == Ordering::Less,
    }
}

#[cfg(test)]
mod tests {
    use etcd::proto::etcdserverpb::InternalRaftRequest;

    use super::*;

    #[test]
    fn an_alarm_of_corrupt_data_stops_all_writes_until_it_is_cleared() {
        let mut model = Model::new();
        let mut apply = |request: InternalRaftRequest| {
            model.apply(&request.encode_to_vec().into()).expect("it is a request").revision
        };
        let put = PutRequest { key: "a".into(), ..PutRequest::default() };
        let put = InternalRaftRequest { id: 1, put: Some(put), ..Default::default() };
        let alarm = |action: AlarmAction| {
            let (action, alarm) = (action.into(), AlarmType::Corrupt.into());
            let alarm = Some(AlarmRequest { action, alarm, member_id: 7 });
            InternalRaftRequest { id: 1, alarm, ..Default::default() }
        };
        assert_eq!((apply(alarm(AlarmAction::Activate)), apply(put.clone())), (1, 1));
        assert_eq!((apply(alarm(AlarmAction::Deactivate)), apply(put)), (1, 2));
        assert_eq!(model.lost(), None, "it knows alarms");
    }

    #[test]
    fn a_revoked_lease_deletes_the_keys_that_it_has_now_and_lists_them_as_changed() {
        let mut model = Model::new();
        let puts = [("a", 7), ("b", 7), ("moved", 7), ("moved", 8), ("freed", 7), ("freed", 0)];
        for (key, lease) in puts {
            let put = PutRequest { key: key.into(), lease, ..PutRequest::default() };
            model.write(|model, at| model.put(&put, at, &mut ResponseDigest::nothing()));
        }
        model.write(|model, at| model.delete_lease(7, at));
        let at = model.revision();
        assert_eq!(model.changed(at..=at).map(|(_, key)| key).collect::<Vec<_>>(), ["a", "b"]);
        assert_eq!(model.all(at).map(|kv| &kv.key).collect::<Vec<_>>(), ["freed", "moved"]);
    }
}
