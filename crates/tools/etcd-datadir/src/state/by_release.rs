//! Finds the requests about alarms and roles that older releases apply and newer releases reject.
//!
//! A rejected request stays in the WAL. The cluster version gives the oldest release that can have applied it. If the
//! outcome depends on the patch release, the auth revision in the headers of later requests shows it.

use etcd::apply::Applier;
use etcd::auth::{AuthStore, is_valid_range};
use etcd::mvcc::{Backend as _, Bucket, FileBackend};
use etcd::proto::etcdserverpb::InternalRaftRequest;
use etcd::proto::rpc::{AlarmAction, AlarmType};
use etcd::release::Rule;

use super::doubted_grants::DoubtedGrants;
use super::replay::{LOOKAHEAD, Remaining};
use crate::Release;
use crate::read::request::v3_request;

/// What the entries so far show about the release that applied them.
#[derive(Debug, Clone, Default)]
pub(crate) struct ByRelease {
    /// The release that the latest cluster version stands for.
    release: Option<Release>,
    pub(super) doubted: DoubtedGrants,
}

impl ByRelease {
    /// Reads the cluster version in the backend, which a v2 request can change.
    pub(crate) fn read_backend(&mut self, log: &Applier<FileBackend>) {
        if let Some(version) = log.store().backend().get(Bucket::Cluster, b"clusterVersion") {
            self.read_version(&String::from_utf8_lossy(&version));
        }
    }

    fn read_version(&mut self, version: &str) {
        self.release = Release::of_cluster_version(version).or(self.release);
    }

    /// Whether every release that can run this cluster has a rule.
    pub(crate) fn all_have(&self, rule: Rule) -> bool {
        self.release.is_some_and(|release| release.first_patch().has(rule))
    }

    /// Whether some patch of the cluster's minor version has a rule.
    pub(crate) fn any_has(&self, rule: Rule) -> bool {
        self.release.is_some_and(|release| release.last_patch().has(rule))
    }

    /// Whether the files did not show the outcome of a request that grants a permission.
    pub(crate) fn has_guessed_grant(&self) -> bool {
        !self.doubted.is_empty()
    }

    /// Whether to skip a request that etcd 3.4.23 applies. Call it for each request, in order.
    pub(crate) fn rejects(
        &mut self,
        log: &mut Applier<FileBackend>,
        request: &InternalRaftRequest,
        later: &mut Remaining<'_>,
    ) -> bool {
        let revision = auth_revision(request);
        if revision > 0 && !self.doubted.is_empty() {
            self.doubted.apply_until(log, revision);
        }
        if let Some(set) = &request.cluster_version_set {
            self.read_version(&String::from_utf8_lossy(&set.ver));
        }
        if let Some(alarm) = &request.alarm {
            let is_empty =
                (alarm.action(), alarm.alarm()) == (AlarmAction::Activate, AlarmType::None);
            return is_empty && self.all_have(Rule::IGNORES_EMPTY_ALARM);
        }
        let grant = request.auth_role_grant_permission.as_ref();
        let permission = grant.and_then(|grant| grant.perm.as_ref());
        if permission.is_none_or(|new| is_valid_range(&new.key, &new.range_end)) {
            return false;
        }
        if self.all_have(Rule::CHECKS_PERMISSION_RANGE) {
            return true;
        }
        let author = request.header.clone().unwrap_or_default();
        if !log.passes_users() && AuthStore(log).check_admin(&author).is_err() {
            return true;
        }
        if self.doubted.is_empty() && is_proven_soon(log, later) {
            return false;
        }
        self.doubted.hold(log, request.clone());
        true
    }
}

/// The revision at which the server accepted the request's token or issued its JWT, or 0 without a user.
fn auth_revision(request: &InternalRaftRequest) -> u64 {
    request.header.as_ref().map_or(0, |header| header.auth_revision)
}

/// Whether one of the next requests has an auth revision that counts the grant.
///
/// The grant makes older tokens stale, so the requests between it and its proof depend on it too.
fn is_proven_soon(log: &Applier<FileBackend>, later: &mut Remaining<'_>) -> bool {
    let mut without = log.clone();
    for place in 0..LOOKAHEAD {
        let Some(entry) = later.peek(place) else { break };
        let Some(request) = v3_request(entry) else { continue };
        let mut store = AuthStore(&mut without);
        if auth_revision(&request) > store.revision() {
            return true;
        }
        // A change that the server denied only makes the proof harder.
        _ = store.change(*request);
    }
    false
}
