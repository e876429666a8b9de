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

use super::replay::{LOOKAHEAD, Remaining};
use super::users::{Passwords, Users};
use crate::Release;
use crate::read::request::v3_request;

/// What the entries so far show about the release that applied them.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct ByRelease {
    /// The release that the latest cluster version stands for.
    release: Option<Release>,
    /// Whether the files did not show the outcome of a request that grants a permission.
    pub(crate) has_guessed_grant: bool,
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
    pub(crate) fn all_have(self, rule: Rule) -> bool {
        self.release.is_some_and(|release| release.first_patch().has(rule))
    }

    /// Whether the server rejected a request that etcd 3.4.23 applies. Call it for each request, in order.
    pub(crate) fn rejects(
        &mut self,
        users: &Users<'_>,
        request: &InternalRaftRequest,
        later: &mut Remaining<'_>,
    ) -> bool {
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
        let (is_granted, is_proven) = match was_granted(users, later) {
            Some(is_granted) => (is_granted, is_granted),
            // Most releases of 3.5 reject it. For 3.4, assume the release that distributions ship.
            None => (self.release.is_none_or(|it| !it.has(Rule::CHECKS_PERMISSION_RANGE)), false),
        };
        self.has_guessed_grant |= !is_proven;
        !is_granted
    }
}

/// Whether later requests have an auth revision that counts the grant. Returns `None` if none has a user.
///
/// A header has the revision at which the server accepted a token or issued a JWT. So a high revision proves the grant,
/// and a low revision only suggests that it was rejected.
fn was_granted(users: &Users<'_>, later: &mut Remaining<'_>) -> Option<bool> {
    let mut without = Users { log: &mut users.log.clone(), passwords: &mut Passwords::default() };
    let mut shown = None;
    for place in 0..LOOKAHEAD {
        let Some(entry) = later.peek(place) else { break };
        let Some(request) = v3_request(entry) else { continue };
        match request.header.as_ref().map_or(0, |header| header.auth_revision) {
            0 => {}
            revision if revision > AuthStore(without.log).revision() => return Some(true),
            _ => shown = Some(false),
        }
        without.take_over(request);
    }
    shown
}
