//! Applies committed log entries to the store and the cluster membership.
//!
//! Entries are applied in order, each exactly once per server process. The backend's consistent index shows which
//! entries were applied before the last restart. An entry at or below that index can change the membership, but never
//! the store. Every member must reach the same state from the same entries, so the result must not depend on which
//! member applies them.
//!
//! A normal entry is empty (a leader's first entry in its term), a v3 request or a v2 request. Only the v2 requests for
//! members and the cluster version take effect. Requests for users and roles are skipped here: the server's Auth
//! service applies them and checks all permissions.
//!
//! Source: etcd release-3.4, `etcdserver/{server,apply}.go`.

pub(crate) mod alarm;
mod kv;
pub(crate) mod order;
mod quota;
mod rows;
mod txn;

pub use txn::{holds, leave_out_ranges, reads_the_past};

use bytes::Bytes;
use raft::{ConfChange, ConfChangeType, Entry, EntryId, EntryType};

use alarm::Forbidden;

use crate::bugs::{Bug, Bugs};
use crate::lease::{LeaseRules, Lessor};
use crate::membership::{Cluster, MembershipError};
use crate::mvcc::{Backend, Committed, Compaction, MemoryBackend, MvccError, Step, Store};
use crate::proto::LoggedRequest;
use crate::proto::etcdserverpb::{InternalRaftRequest, Request as V2Request};
use crate::proto::rpc;
use crate::release::{Rule, Version};
use crate::request::{
    LeaseGrantReply, LeaseRevokeReply, Range, RangeReply, Reply, RequestError, Txn, TxnReply,
    WatchRequest, WatchStreamId,
};
use crate::watch::Watches;

/// The state machine: the store, leases and membership as of the last applied entry.
#[derive(Debug, Clone)]
pub struct Applier<B = MemoryBackend> {
    store: Store<B>,
    lessor: Lessor,
    watches: Watches,
    forbidden: Forbidden,
    cluster: Cluster,
    applied: EntryId,
    /// The server's clock. Only the primary lessor uses it, to compute lease expiries.
    now_ns: u64,
    /// `--quota-backend-bytes`.
    quota_bytes: Option<u64>,
    /// No client is waiting for responses. See [`Applier::of_log`].
    is_unawaited: bool,
    /// The release whose rules apply.
    pub(crate) version: Version,
    pub(crate) bugs: Bugs,
}

/// The result of applying an entry.
#[derive(Debug, Clone, PartialEq)]
pub enum Applied {
    /// A leader's first entry.
    Empty,
    /// An entry that the backend already reflects, or that does not affect the store.
    Skipped,
    /// A v3 request. The response header contains only the revision.
    V3 {
        /// The ID that the proposing server waits on.
        proposal_id: u64,
        /// The response for the proposing server.
        result: Result<Reply, RequestError>,
    },
    /// A v2 request, or the v3 request that replaces it in 3.6.
    V2 {
        /// The ID that the proposing server waits on.
        proposal_id: u64,
    },
    /// A configuration change.
    ConfChange {
        /// The change to pass to raft. A rejected change has node ID 0, which raft ignores.
        change: ConfChange,
        /// Why the change was rejected, if it was.
        refused: Option<RequestError>,
    },
}

impl Applied {
    /// Whether the request or configuration change succeeded.
    pub fn is_done(&self) -> bool {
        !matches!(
            self,
            Applied::V3 { result: Err(_), .. } | Applied::ConfChange { refused: Some(_), .. }
        )
    }
}

/// An entry that cannot be applied. Every member exits when it reaches the entry.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ApplyError {
    /// The entry's data is neither a request nor a configuration change.
    #[error("entry {index}: unmarshal should never fail ({detail})")]
    Malformed {
        /// The entry's log index.
        index: u64,
        /// The decoder's error message.
        detail: String,
    },
    /// The entry contains invalid membership data.
    #[error("entry {index}: {source}")]
    Membership {
        /// The entry's log index.
        index: u64,
        /// The underlying error.
        source: MembershipError,
    },
    /// A `ConfChangeV2` entry. etcd never proposes this type and exits when it applies one.
    #[error("entry {index}: entry type should be either EntryNormal or EntryConfChange")]
    ConfChangeV2 {
        /// The entry's log index.
        index: u64,
    },
    /// A request type from a later release. etcd 3.4 exits when it applies the entry.
    #[error("entry {index}: panic: not implemented")]
    NotImplemented {
        /// The entry's log index.
        index: u64,
    },
    /// A put with `ignore_value` or `ignore_lease` refers to a key that the same transaction deleted. etcd's overlap
    /// check misses open-ended range deletions, so it accepts the request, and every server then exits.
    #[error("entry {index}: unexpected error during txn: etcdserver: key not found")]
    KeptKeyDeleted {
        /// The entry's log index.
        index: u64,
    },
}

impl ApplyError {
    /// The log index of the entry that failed.
    pub fn index(&self) -> u64 {
        match self {
            ApplyError::Malformed { index, .. }
            | ApplyError::Membership { index, .. }
            | ApplyError::ConfChangeV2 { index }
            | ApplyError::NotImplemented { index }
            | ApplyError::KeptKeyDeleted { index } => *index,
        }
    }
}

impl<B: Backend> Applier<B> {
    /// Creates a state machine from a restored store, with no entries applied yet.
    pub fn new(mut store: Store<B>) -> Self {
        let attached = store.take_attached();
        let lessor = Lessor::restore(&store, attached);
        Self {
            forbidden: Forbidden::by_all(&store),
            store,
            lessor,
            watches: Watches::default(),
            cluster: Cluster::default(),
            applied: EntryId::default(),
            now_ns: 0,
            quota_bytes: None,
            is_unawaited: false,
            version: Version::DEFAULT,
            bugs: Bugs::NONE,
        }
    }

    /// Creates a state machine for replaying a log. As during startup, no client is waiting for responses.
    pub fn of_log(store: Store<B>) -> Self {
        Self { is_unawaited: true, ..Self::new(store) }
    }

    /// Sets the lease configuration.
    pub fn set_lease_rules(&mut self, rules: LeaseRules) {
        self.lessor.set_rules(rules);
    }

    /// Sets the maximum backend size.
    pub fn set_quota(&mut self, quota_bytes: u64) {
        self.quota_bytes = Some(quota_bytes);
    }

    /// Whether the request fits within the backend quota. Returns `true` for requests that are exempt from the quota.
    pub fn fits_quota(&self, request: &InternalRaftRequest) -> bool {
        let Some((quota, cost)) = self.quota_bytes.zip(quota::cost(request, self.version)) else {
            return true;
        };
        self.store.size_bytes().saturating_add(u64::try_from(cost).unwrap_or(u64::MAX)) < quota
    }

    /// Whether an alarm is enforced.
    pub fn has_alarm(&self) -> bool {
        self.forbidden.blocks_any()
    }

    /// Whether the enforced alarms block a request in a given release.
    pub fn alarm_blocks(&self, request: &InternalRaftRequest, version: Version) -> bool {
        self.forbidden.permit(request, version).is_err()
    }

    /// Whether permission checks are skipped because an alarm was raised.
    pub fn passes_users(&self) -> bool {
        self.forbidden.passes_users
    }

    /// Sets the current time. Call this before applying entries.
    pub fn set_now(&mut self, now_ns: u64) {
        self.now_ns = now_ns;
    }

    /// The leases.
    pub fn lessor(&self) -> &Lessor {
        &self.lessor
    }

    /// The store, for changes that do not come from the log.
    pub fn store_mut(&mut self) -> &mut Store<B> {
        &mut self.store
    }

    pub(crate) fn lessor_mut(&mut self) -> &mut Lessor {
        &mut self.lessor
    }

    /// Creates a state machine from a snapshot. `cluster` reflects the log up to `applied`, and the store reflects the
    /// log up to its consistent index.
    pub fn restored(store: Store<B>, cluster: Cluster, applied: EntryId) -> Self {
        Self { cluster, applied, ..Self::new(store) }
    }

    /// Replaces the store and the membership, as when a snapshot is installed. Existing watches continue.
    pub fn replace(&mut self, mut store: Store<B>, cluster: Cluster, applied: EntryId) {
        let attached = store.take_attached();
        self.lessor.replace(Lessor::restore(&store, attached));
        self.forbidden = Forbidden::by_all(&store);
        let before = std::mem::replace(&mut self.store, store);
        self.cluster = cluster;
        self.applied = applied;
        self.watches.store_replaced(before.revision());
    }

    /// The watch streams and their watchers.
    pub fn watches(&self) -> &Watches {
        &self.watches
    }

    pub(crate) fn watches_mut(&mut self) -> &mut Watches {
        &mut self.watches
    }

    /// Handles a client request on a watch stream.
    pub fn watch(&mut self, now_ns: u64, stream: WatchStreamId, request: WatchRequest) {
        self.watches.request(&self.store, now_ns, stream, request);
    }

    /// Lets unsynced watchers catch up.
    pub fn tick_watches(&mut self, now_ns: u64) {
        self.watches.tick(&self.store, now_ns);
    }

    /// The backend, for committing its batches.
    pub(crate) fn backend_mut(&mut self) -> &mut B {
        self.store.backend_mut()
    }

    /// The store.
    pub fn store(&self) -> &Store<B> {
        &self.store
    }

    /// The members.
    pub fn cluster(&self) -> &Cluster {
        &self.cluster
    }

    /// The last entry that was applied.
    pub fn applied(&self) -> EntryId {
        self.applied
    }

    /// Saves the consistent index and commits the open batch. Call this before reading the backend as a file.
    pub fn flush(&mut self) {
        self.store.flush();
    }

    /// Commits the backend's open batch.
    pub fn commit(&mut self) {
        self.store.commit();
    }

    /// Starts a compaction without a log entry. See [`Store::compact`].
    pub fn compact(&mut self, revision: i64) -> Result<(), MvccError> {
        self.store.compact(revision)
    }

    /// The revision of the running compaction, if any.
    pub fn compaction(&self) -> Option<i64> {
        self.store.compactions().next().map(Compaction::revision)
    }

    /// Whether the NOSPACE alarm blocks requests that use space.
    pub(crate) fn is_out_of_space(&self) -> bool {
        self.forbidden.space
    }

    /// Runs one step of the oldest compaction. See [`Store::step_compaction`].
    pub fn step_compaction(&mut self, batch: usize) -> Option<Step> {
        self.store.step_compaction(batch)
    }

    /// Serves a range request from the local store. The response header contains only the revision.
    pub fn range(&self, range: &Range) -> Result<RangeReply, RequestError> {
        kv::read(&self.store, range, self.version)
    }

    /// Serves a read-only transaction from the local store.
    pub fn read_txn(&self, txn: Txn) -> Result<TxnReply, RequestError> {
        txn::read(&self.store, &txn.into(), self.version)
    }

    /// Applies the next entry.
    pub fn apply(&mut self, entry: &Entry) -> Result<Applied, ApplyError> {
        let is_awaited = !self.is_unawaited;
        self.apply_for(entry, &|_| is_awaited)
    }

    /// Applies the next entry. `is_awaited` returns whether a client on this server is waiting for a given proposal. If
    /// no client is waiting, a transaction skips its range operations, and also the checks that could reject them (etcd
    /// issue 18667).
    pub fn apply_for(
        &mut self,
        entry: &Entry,
        is_awaited: &dyn Fn(u64) -> bool,
    ) -> Result<Applied, ApplyError> {
        assert!(
            entry.index == self.applied.index + 1 || self.applied.index == 0,
            "entry {} after {}",
            entry.index,
            self.applied.index
        );
        let is_new = entry.index > self.store.consistent_index();
        if is_new {
            self.store.set_consistent_index(entry.index);
        }
        let applied = match entry.entry_type {
            EntryType::Normal => self.apply_normal(entry, is_new, is_awaited),
            EntryType::ConfChange => self.apply_conf_change(entry),
            EntryType::ConfChangeV2 => Err(ApplyError::ConfChangeV2 { index: entry.index }),
        }?;
        self.applied = entry.id();
        Ok(applied)
    }

    fn apply_normal(
        &mut self,
        entry: &Entry,
        is_new: bool,
        is_awaited: &dyn Fn(u64) -> bool,
    ) -> Result<Applied, ApplyError> {
        let index = entry.index;
        let mut request = LoggedRequest::decode(&entry.data)
            .map_err(|error| ApplyError::Malformed { index, detail: error.to_string() })?;
        if let LoggedRequest::V3(request) = &mut request
            && request.txn.is_some()
            && !is_awaited(proposal_id(request))
        {
            request.txn.iter_mut().for_each(txn::leave_out_ranges);
        }
        if let LoggedRequest::V3(request) = &mut request
            && self.is_unawaited
        {
            // The index keeps each new key, and a slice would keep the whole entry in memory with it.
            request.put.iter_mut().for_each(|put| put.key = put.key.to_vec().into());
            request.txn.iter_mut().for_each(txn::copy_keys);
        }
        match request {
            LoggedRequest::Empty => Ok(Applied::Empty),
            LoggedRequest::V2(request) => self.apply_v2(index, &request),
            LoggedRequest::V3(request) => match request.v2 {
                Some(request) => self.apply_v2(index, &request),
                None if is_new && !self.is_unawaited && is_of_later_release(&request) => {
                    Err(ApplyError::NotImplemented { index })
                }
                None if is_new && self.dies_of(&request) => {
                    Err(ApplyError::KeptKeyDeleted { index })
                }
                None if is_new => Ok(self.apply_v3(*request)),
                None => Ok(Applied::Skipped),
            },
        }
    }

    fn apply_v2(&mut self, index: u64, request: &V2Request) -> Result<Applied, ApplyError> {
        let before = self.cluster.clone();
        self.cluster
            .apply_v2(&request.method, &text(&request.path), &text(&request.val))
            .map_err(|source| ApplyError::Membership { index, source })?;
        self.save_rows(index, &before);
        Ok(Applied::V2 { proposal_id: request.id })
    }

    /// Writes the membership rows that the entry at `index` changed.
    fn save_rows(&mut self, index: u64, before: &Cluster) {
        // etcd 3.4 writes the rows again for entries below the consistent index.
        if !self.version.has(Rule::SAVES_RAFT_STATE) || index == self.store.consistent_index() {
            rows::save(&mut self.store, before, &self.cluster);
        }
    }

    /// Applies the next entry if it sets a member's attributes or the cluster version in the format of 3.6. Returns
    /// `None` for other entries.
    pub(crate) fn apply_cluster_request(
        &mut self,
        entry: &Entry,
    ) -> Option<Result<Applied, ApplyError>> {
        let Ok(LoggedRequest::V3(request)) = LoggedRequest::decode(&entry.data) else {
            return None;
        };
        if entry.entry_type != EntryType::Normal || !is_of_later_release(&request) {
            return None;
        }
        let (index, before) = (entry.index, self.cluster.clone());
        let counted = self.apply(&Entry { data: Bytes::new(), ..entry.clone() });
        Some(counted.and_then(|_| {
            self.cluster
                .apply_v3(&request)
                .map_err(|source| ApplyError::Membership { index, source })?;
            self.save_rows(index, &before);
            Ok(Applied::V2 { proposal_id: proposal_id(&request) })
        }))
    }

    /// Lists a learner as a learner again, after the last entry updated its peer URLs.
    pub(crate) fn keep_learner(&mut self, id: u64) {
        if !self.cluster.has_vote(id) {
            let before = self.cluster.clone();
            self.cluster.list_as_learner(id);
            self.save_rows(self.applied.index, &before);
        }
    }

    /// Enforces all active alarms and all permissions, whichever alarm changed last.
    pub fn enforce_all_alarms(&mut self) {
        self.forbidden = Forbidden::by_all(&self.store);
    }

    fn dies_of(&self, request: &InternalRaftRequest) -> bool {
        let txn = request.txn.as_ref();
        txn.is_some_and(|txn| txn::keeps_what_it_deletes(&self.store, &self.lessor, txn))
            && self.forbidden.permit(request, self.version).is_ok()
    }

    fn apply_v3(&mut self, request: InternalRaftRequest) -> Applied {
        let proposal_id = proposal_id(&request);
        let fits_quota = self.fits_quota(&request);
        match self.forbidden.permit(&request, self.version).and_then(|()| self.carry_out(request)) {
            Ok(Some(_)) if !fits_quota => {
                Applied::V3 { proposal_id, result: Err(RequestError::NoSpace) }
            }
            Ok(None) => Applied::Skipped,
            Ok(Some(reply)) => Applied::V3 { proposal_id, result: Ok(reply) },
            Err(error) => Applied::V3 { proposal_id, result: Err(error) },
        }
    }

    /// Executes a request. Returns `None` for lease checkpoints, Auth requests and empty requests.
    fn carry_out(&mut self, request: InternalRaftRequest) -> Result<Option<Reply>, RequestError> {
        let reply = if let Some(put) = request.put {
            kv::check_put(&self.store, &self.lessor, &put)?;
            let mut txn = self.store.write();
            let reply = kv::put(&mut txn, put);
            let committed = txn.end();
            self.committed(&committed);
            Reply::Put(reply)
        } else if let Some(delete) = request.delete_range {
            let mut txn = self.store.write();
            let reply = kv::delete_range(&mut txn, &delete);
            let committed = txn.end();
            self.committed(&committed);
            Reply::DeleteRange(reply)
        } else if let Some(request) = request.txn {
            let (reply, committed) =
                txn::txn(&mut self.store, &self.lessor, request, self.version)?;
            self.committed(&committed);
            Reply::Txn(reply)
        } else if let Some(compaction) = request.compaction {
            Reply::Compact(kv::compact(&mut self.store, compaction.revision)?)
        } else if let Some(request) = request.alarm {
            Reply::Alarm(self.forbidden.alarm(&mut self.store, request, self.version))
        } else {
            return self.carry_out_lease(&request);
        };
        Ok(Some(reply))
    }

    fn carry_out_lease(
        &mut self,
        request: &InternalRaftRequest,
    ) -> Result<Option<Reply>, RequestError> {
        let reply = if let Some(rpc::LeaseGrantRequest { id, ttl }) = request.lease_grant {
            let ttl = self.lessor.grant(&mut self.store, id, ttl, self.now_ns)?;
            Reply::LeaseGrant(LeaseGrantReply { header: kv::at(self.store.revision()), id, ttl })
        } else if let Some(rpc::LeaseRevokeRequest { id }) = request.lease_revoke {
            let committed = self.lessor.revoke(&mut self.store, id)?;
            let header = kv::at(committed.revision);
            self.committed(&committed);
            Reply::LeaseRevoke(LeaseRevokeReply { header })
        } else if let Some(request) = &request.lease_checkpoint {
            self.lessor.checkpoint(&mut self.store, &request.checkpoints, self.now_ns);
            return Ok(None);
        } else {
            return Ok(None);
        };
        Ok(Some(reply))
    }

    fn committed(&mut self, committed: &Committed) {
        if !committed.changes.is_empty() {
            self.lessor.follow(committed);
            self.watches.notify(&self.store, committed);
        }
    }

    fn apply_conf_change(&mut self, entry: &Entry) -> Result<Applied, ApplyError> {
        let index = entry.index;
        let mut change = ConfChange::decode(&entry.data)
            .map_err(|error| ApplyError::Malformed { index, detail: error.to_string() })?;
        let (id, context) = (change.node_id, &change.context);
        let verdict = self.cluster.judge(&change);
        if let Some(refused) = verdict.map_err(|source| ApplyError::Membership { index, source })? {
            change.node_id = raft::NONE;
            return Ok(Applied::ConfChange { change, refused: Some(refused) });
        }
        let before = self.cluster.clone();
        let done = match change.change_type {
            ConfChangeType::AddNode | ConfChangeType::AddLearnerNode => {
                self.cluster.add(id, context)
            }
            ConfChangeType::UpdateNode => self.cluster.update(id, context),
            ConfChangeType::RemoveNode => {
                self.cluster.remove(id);
                Ok(())
            }
        };
        done.map_err(|source| ApplyError::Membership { index, source })?;
        let is_promotion =
            change.change_type == ConfChangeType::AddNode && before.member(id).is_some();
        if !(is_promotion && self.bugs.has(Bug::PromotionNotSaved)) {
            self.save_rows(index, &before);
        }
        Ok(Applied::ConfChange { change, refused: None })
    }
}

fn text(bytes: &Bytes) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}

/// Whether this is a member, cluster version or downgrade request in the format introduced in 3.5.
pub fn is_of_later_release(request: &InternalRaftRequest) -> bool {
    request.cluster_version_set.is_some()
        || request.cluster_member_attr_set.is_some()
        || request.downgrade_info_set.is_some()
}

/// The ID that the proposing server waits on.
fn proposal_id(request: &InternalRaftRequest) -> u64 {
    let in_header = request.header.as_ref().map_or(0, |header| header.id);
    if request.id == 0 { in_header } else { request.id }
}

#[cfg(test)]
mod tests;
