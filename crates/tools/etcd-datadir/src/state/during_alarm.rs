//! Decides about requests whose user lacks a permission, and that were logged during an alarm.
//!
//! Before 3.5.36, a server that has raised an alarm applies such a request. Later releases deny it. Both log the same
//! entry, and the files do not show the patch release. Without other evidence the request is therefore skipped, which
//! deletes no key and grants no role, and it is reported.

use bytes::Bytes;
use ordered::SharedSet;
use phrase::{Phrase, say, text};

use super::replay::Booting;
use super::users::{Checks, Users};
use crate::read::writes::{Writes, named};
use etcd::auth::{AuthStore, Changed};
use etcd::proto::etcdserverpb::InternalRaftRequest;
use etcd::release::{Rule, Version};

/// What the requests change whose outcome no database has shown.
#[derive(Debug, Clone, Default)]
pub(super) struct DuringAlarm {
    keys: SharedSet<Bytes>,
    revokes_leases: bool,
    pub(super) changes_users: bool,
}

impl DuringAlarm {
    /// Whether to skip an entry. A witness shows what happened to keys, so it leaves only users and roles to decide.
    pub(super) fn denies(
        &mut self,
        users: &mut Users<'_>,
        entry: &raft::Entry,
        request: &InternalRaftRequest,
        booting: Booting,
        has_witness: bool,
    ) -> bool {
        if !users.log.passes_users() || users.log.alarm_blocks(request, Version::DEFAULT) {
            return false;
        }
        let may_deny = users.by_release.any_has(Rule::CHECKS_DURING_ALARM);
        let denies = booting.checks_during_alarm.unwrap_or(may_deny);
        if !may_deny && !denies {
            return false;
        }
        if changes_users_without_root(users, request) {
            self.changes_users = true;
            return denies;
        }
        if has_witness || users.let_in(entry, booting.checks_reads, Checks::All) {
            return false;
        }
        for write in Writes::of(request.clone()).all() {
            self.keys.insert(write.first_key());
        }
        self.revokes_leases |= request.lease_revoke.is_some();
        denies && !users.let_in(entry, booting.checks_reads, booting.checks)
    }

    pub(super) fn warning(&self) -> Option<Phrase> {
        let keys: Vec<&Bytes> = self.keys.iter().collect();
        let changed: Vec<Phrase> = [
            (!keys.is_empty()).then(|| named(&keys)),
            self.revokes_leases.then(|| text!("changed by a request" => "leases").into()),
            self.changes_users.then(|| text!("users or roles").into()),
        ]
        .into_iter()
        .flatten()
        .collect();
        (!changed.is_empty()).then(|| {
            say!(
                "during an alarm, the WAL has requests whose user lacks a permission. They change {}. etcd since \
                 3.5.36 denies them; older releases may apply them. `get`, `hashkv` and `export` skip them. `repair` \
                 skips them when it writes a new database, unless `--as` names a release that applies them",
                Phrase::list(changed)
            )
        })
    }
}

/// Whether a request changes users or roles, and its user is no administrator.
fn changes_users_without_root(users: &mut Users<'_>, request: &InternalRaftRequest) -> bool {
    let author = request.header.clone().unwrap_or_default();
    AuthStore(users.log).check_admin(&author).is_err()
        && AuthStore(&mut users.log.clone())
            .change(request.clone())
            .is_ok_and(|changed| !matches!(changed, Changed::Nothing))
}
