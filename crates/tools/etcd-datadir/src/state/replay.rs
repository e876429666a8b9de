//! Decides whether each entry took effect when a WAL is replayed.
//!
//! The WAL does not always show this. The server that responds to the client rejects a transaction that reads an
//! unavailable revision or exceeds the user's permissions. A server that only applies the entry skips the reads, and so
//! may not reject it (etcd issue 18667, fixed in 3.7). Newer releases check more permissions in a transaction, check them
//! during an alarm (see [`super::during_alarm`]), and block nested puts during a NOSPACE alarm. If a database has applied
//! the same entries, it serves as a witness: its revisions show the outcome. They also outrank our permission checks;
//! see [`evidence`].

use std::collections::VecDeque;

use bytes::Bytes;

use super::assumed::Assumed;
use super::evidence::{self, Evidence};
use super::users::{Checks, Trial, Users};
use crate::Release;
use crate::read::request::v3_request;
use etcd::apply::{Applier, ApplyError};
use etcd::mvcc::FileBackend;
use etcd::proto::etcdserverpb::InternalRaftRequest;
use etcd::proto::rpc::RequestOp;
use etcd::proto::rpc::request_op::Request;
use etcd::release::{Rule, Version};

/// At most this many later entries are applied to find out whether an entry took effect.
pub(super) const LOOKAHEAD: usize = 256;
/// Stop the lookahead when one outcome leads by this score.
pub(super) const DECISIVE: i32 = 4;

/// Looks up a revision row by key in the database that applied the entries.
pub(crate) type Witness<'a> = dyn Fn(&[u8]) -> Option<Bytes> + 'a;

/// The entries that are still to be applied.
pub(crate) struct Remaining<'a> {
    read: VecDeque<raft::Entry>,
    unread: &'a mut dyn Iterator<Item = raft::Entry>,
}

impl<'a> Remaining<'a> {
    pub(crate) fn new(unread: &'a mut dyn Iterator<Item = raft::Entry>) -> Self {
        Remaining { read: VecDeque::new(), unread }
    }

    pub(crate) fn pop(&mut self) -> Option<raft::Entry> {
        self.read.pop_front().or_else(|| self.unread.next())
    }

    pub(super) fn peek(&mut self, place: usize) -> Option<&raft::Entry> {
        while self.read.len() <= place {
            self.read.push_back(self.unread.next()?);
        }
        self.read.get(place)
    }
}

/// What a server checks when it replays an entry at startup.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Booting {
    pub(crate) checks: Checks,
    /// Whether it checks a transaction's reads.
    pub(crate) checks_reads: bool,
    /// Whether a NOSPACE alarm blocks the puts in nested transactions.
    counts_nested_puts: bool,
    /// Whether it checks permissions during an alarm, or `None` if the patch release is unknown.
    pub(super) checks_during_alarm: Option<bool>,
}

impl Booting {
    /// The checks of 3.4 to 3.6, if the patch release is unknown.
    pub(crate) const BEFORE_3_7: Booting = Booting {
        checks: Checks::All,
        checks_reads: false,
        counts_nested_puts: false,
        checks_during_alarm: None,
    };

    /// The checks of `release`. Unless `is_patch_known`, entries that any of its patches denies are skipped.
    pub(crate) fn of(release: Release, is_patch_known: bool) -> Booting {
        let checks = if is_patch_known { release.checks() } else { Checks::All };
        Booting {
            checks,
            checks_reads: release.has(Rule::CHECKS_TXN_READS),
            counts_nested_puts: release.has(Rule::COUNTS_NESTED_PUTS),
            checks_during_alarm: is_patch_known.then(|| release.has(Rule::CHECKS_DURING_ALARM)),
        }
    }

    /// Whether an entry takes effect.
    pub(crate) fn applies(self, users: &mut Users<'_>, entry: &raft::Entry) -> bool {
        (users.log.passes_users() || users.let_in(entry, self.checks_reads, self.checks))
            && !(self.checks_reads && is_refused(users.log, entry))
            && !(self.counts_nested_puts && is_blocked(users.log, entry))
    }

    pub(crate) fn with(self, checks: Checks) -> Booting {
        Booting { checks, ..self }
    }
}

/// Whether an entry took effect in the server whose database is the witness.
///
/// The entry's own row does not prove that, because a rejected client may retry the write. So both outcomes are
/// replayed with the later entries, and the outcome that matches the database better wins.
pub(crate) fn when_witnessed(
    users: &mut Users<'_>,
    entry: &raft::Entry,
    witness: &Witness<'_>,
    later: &mut Remaining<'_>,
    assumed: &mut Assumed,
) -> bool {
    let (when_awaited, is_certain) = when_awaited(users, entry);
    let is_auth_on = users.is_auth_on();
    if is_auth_on || !is_certain {
        assumed.first_rejectable.get_or_insert(users.log.store().revision() + 1);
    }
    if is_certain {
        let is_overruled =
            is_auth_on && evidence::overrules(users, entry, when_awaited, witness, later);
        return when_awaited != is_overruled;
    }
    let mut applied = users.trial();
    let mut refused = applied.clone();
    let own = Evidence::of(&mut applied, entry, true, witness);
    if own == Evidence::NoWrite {
        return when_awaited;
    }
    let mut lead = own.score();
    Evidence::of(&mut refused, entry, false, witness);
    for place in 0..LOOKAHEAD {
        let Some(next) = later.peek(place).filter(|_| lead.abs() < DECISIVE) else { break };
        lead += continued(&mut applied, next, witness).score()
            - continued(&mut refused, next, witness).score();
    }
    let takes_effect = if lead == 0 { when_awaited } else { lead > 0 };
    assumed.has_inferred_outcome |= takes_effect != when_awaited && own != Evidence::Same;
    takes_effect
}

/// Applies an entry and its `request`, or only advances the index if it does not take effect.
pub(crate) fn apply(
    users: &mut Users<'_>,
    entry: &raft::Entry,
    request: Option<Box<InternalRaftRequest>>,
    takes_effect: bool,
) -> Result<(), ApplyError> {
    if let Some(request) = request {
        users.take_over(request);
    }
    if takes_effect {
        users.log.apply(entry)?;
    } else {
        users.log.apply(&raft::Entry { data: Bytes::new(), ..entry.clone() })?;
    }
    Ok(())
}

/// Returns whether an entry takes effect in the newest release when a client waits for it, and whether all servers
/// agree.
fn when_awaited(users: &mut Users<'_>, entry: &raft::Entry) -> (bool, bool) {
    let by_users = users.let_in(entry, true, Checks::All);
    let by_store = !is_refused(users.log, entry) && !is_blocked(users.log, entry);
    // Servers that started while an alarm was active still check permissions.
    let is_certain =
        (by_users && by_store) || !Booting::BEFORE_3_7.with(Checks::Outer).applies(users, entry);
    let passes = users.log.passes_users() && !users.by_release.any_has(Rule::CHECKS_DURING_ALARM);
    ((by_users || passes) && by_store, is_certain)
}

/// Applies a later entry. If its outcome is uncertain too, its own row decides.
pub(super) fn continued(trial: &mut Trial, entry: &raft::Entry, witness: &Witness<'_>) -> Evidence {
    let (mut users, mut none) = (trial.users(), std::iter::empty());
    let later = &mut Remaining::new(&mut none);
    if v3_request(entry).is_some_and(|it| users.by_release.rejects(users.log, &it, later)) {
        _ = apply(&mut users, entry, None, false);
        return Evidence::NoWrite;
    }
    let (when_awaited, is_certain) = when_awaited(&mut users, entry);
    let own =
        if is_certain { 0 } else { Evidence::of(&mut trial.clone(), entry, true, witness).score() };
    Evidence::of(trial, entry, if own == 0 { when_awaited } else { own > 0 }, witness)
}

/// Whether a client's transaction is rejected because it reads an unavailable revision.
fn is_refused(log: &Applier<FileBackend>, entry: &raft::Entry) -> bool {
    let asked = || log.clone().apply_for(entry, &|_| true);
    reads_the_past(entry) && !asked().is_ok_and(|applied| applied.is_done())
}

/// Whether the newest release rejects an entry because of an alarm.
fn is_blocked(log: &Applier<FileBackend>, entry: &raft::Entry) -> bool {
    log.has_alarm() && v3_request(entry).is_some_and(|it| log.alarm_blocks(&it, Version::NEWEST))
}

/// Whether an entry is a transaction with a range request or a nested transaction.
pub(crate) fn has_reads_or_nests(entry: &raft::Entry) -> bool {
    v3_request(entry).and_then(|request| request.txn).is_some_and(|txn| {
        let mut writes = txn.clone();
        etcd::apply::leave_out_ranges(&mut writes);
        let nests = |it: &RequestOp| matches!(it.request, Some(Request::RequestTxn(_)));
        writes != txn || txn.success.iter().chain(&txn.failure).any(nests)
    })
}

/// Whether an entry is a transaction that reads at a specific revision.
pub(crate) fn reads_the_past(entry: &raft::Entry) -> bool {
    let txn = v3_request(entry).and_then(|request| request.txn);
    txn.is_some_and(|txn| etcd::apply::reads_the_past(&txn))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::State;
    use chacha20::ChaCha8Rng;
    use etcd::auth::{AuthStore, is_valid_range};
    use etcd::mvcc::{Backend as _, Bucket, Rules, Store};
    use etcd::proto::authpb::{Permission, PermissionType, Role};
    use etcd::proto::etcdserverpb::RequestHeader;
    use etcd::proto::membership::ClusterVersionSetRequest;
    use etcd::proto::rpc;
    use prost::Message as _;
    use rand_core::{Rng as _, SeedableRng as _};

    fn entries(requests: Vec<InternalRaftRequest>) -> Vec<raft::Entry> {
        let entry = |(index, request): (u64, InternalRaftRequest)| raft::Entry {
            term: 1,
            index,
            ..raft::Entry::normal(request.encode_to_vec())
        };
        (1..).zip(requests).map(entry).collect()
    }

    fn put(user: &str, key: &str) -> InternalRaftRequest {
        let header = RequestHeader { username: user.to_owned().into(), auth_revision: 99, id: 1 };
        let put = rpc::PutRequest { key: key.to_owned().into(), ..Default::default() };
        InternalRaftRequest { header: Some(header), put: Some(put), ..Default::default() }
    }

    fn grant(key: &str, range_end: &str, kind: PermissionType) -> InternalRaftRequest {
        let perm = Permission {
            perm_type: kind.into(),
            key: key.to_owned().into(),
            range_end: range_end.to_owned().into(),
        };
        let grant = rpc::AuthRoleGrantPermissionRequest { name: "app".into(), perm: Some(perm) };
        InternalRaftRequest { auth_role_grant_permission: Some(grant), ..Default::default() }
    }

    /// User `bob` with the role `app`, and `root`.
    fn users() -> Vec<InternalRaftRequest> {
        let none = InternalRaftRequest::default;
        let user = |name: &str| {
            let add =
                rpc::AuthUserAddRequest { name: name.to_owned().into(), ..Default::default() };
            InternalRaftRequest { auth_user_add: Some(add), ..none() }
        };
        let role = |user: &str, role: &str| {
            let (user, role) = (user.to_owned().into(), role.to_owned().into());
            let grant = rpc::AuthUserGrantRoleRequest { user, role };
            InternalRaftRequest { auth_user_grant_role: Some(grant), ..none() }
        };
        let app = rpc::AuthRoleAddRequest { name: "app".into() };
        let app = InternalRaftRequest { auth_role_add: Some(app), ..none() };
        vec![user("root"), user("bob"), app, role("root", "root"), role("bob", "app")]
    }

    fn enable() -> InternalRaftRequest {
        let auth_enable = Some(rpc::AuthEnableRequest {});
        InternalRaftRequest { auth_enable, ..InternalRaftRequest::default() }
    }

    fn keys(log: Vec<InternalRaftRequest>) -> usize {
        let empty = Store::restore(FileBackend::default(), Rules::CURRENT).unwrap();
        State::uncompacted(empty, &entries(log)).unwrap().store().index().iter().count()
    }

    fn in_txn(request: InternalRaftRequest) -> InternalRaftRequest {
        use rpc::request_op::Request::{RequestPut, RequestTxn};
        let operation = request.put.map(RequestPut).or(request.txn.map(RequestTxn));
        let success = vec![rpc::RequestOp { request: operation }];
        let txn = Some(rpc::TxnRequest { success, ..rpc::TxnRequest::default() });
        InternalRaftRequest { header: request.header, txn, ..InternalRaftRequest::default() }
    }

    #[test]
    fn the_release_or_the_database_decides_which_permissions_a_transaction_needs() {
        let mut reading = put("bob", "w");
        reading.put.as_mut().unwrap().prev_kv = true;
        let mut log = users();
        log.extend([grant("w", "", PermissionType::Write), enable()]);
        log.extend([in_txn(in_txn(put("bob", "a"))), in_txn(reading), put("root", "e")]);
        let log = entries(log);
        let empty = || Store::restore(FileBackend::default(), Rules::CURRENT).unwrap();
        for (release, revision) in [("3.4.23", 4), ("3.5.27", 4), ("3.5.28", 3), ("3.5.30", 2)] {
            let state =
                State::booted(empty(), &log, Booting::of(release.parse().unwrap(), true)).unwrap();
            assert_eq!(state.store().revision(), revision, "{release}");
            let witness = |key: &[u8]| state.store().backend().get(Bucket::Key, key);
            let again = State::witnessed(empty(), log.iter().cloned(), &witness).unwrap();
            assert_eq!(again.store().revision(), revision, "the database of {release}");
        }
        let unknown = State::uncompacted(empty(), &log).unwrap();
        assert_eq!(unknown.store().revision(), 2);
        assert!(unknown.permission_warnings().next().unwrap().contains("a, w"));
    }

    #[test]
    fn a_permission_replaces_only_the_first_that_begins_with_its_key() {
        let (write, read) = (PermissionType::Readwrite, PermissionType::Read);
        let mut log = users();
        log.extend([grant("a", "", write), grant("a", "b", write), grant("a", "b", read)]);
        log.extend([enable(), put("bob", "a1"), put("bob", "b1")]);
        assert_eq!(keys(log), 1, "a1, by the second permission, which is still there");
    }

    #[test]
    fn while_an_alarm_stands_that_was_raised_nobody_is_asked_who_he_is() {
        let alarm = |action: rpc::AlarmAction| {
            let alarm = rpc::AlarmType::Corrupt.into();
            let request = rpc::AlarmRequest { action: action.into(), member_id: 1, alarm };
            InternalRaftRequest { alarm: Some(request), ..InternalRaftRequest::default() }
        };
        let mut log = users();
        log.push(enable());
        let role = |name: &str| {
            let add = rpc::AuthRoleAddRequest { name: name.to_owned().into() };
            let header = put("bob", "").header;
            InternalRaftRequest { header, auth_role_add: Some(add), ..Default::default() }
        };
        let made = |log: &[InternalRaftRequest]| {
            let empty = Store::restore(FileBackend::default(), Rules::CURRENT).unwrap();
            let state = State::uncompacted(empty, &entries(log.to_vec())).unwrap();
            state.store().backend().bucket(Bucket::AuthRoles).len()
        };
        log.push(role("no"));
        assert_eq!(made(&log), 1, "bob may not make roles");
        log.extend([alarm(rpc::AlarmAction::Activate), role("yes")]);
        assert_eq!(made(&log), 2, "now he may");
        log.extend([alarm(rpc::AlarmAction::Deactivate), role("no")]);
        assert_eq!(made(&log), 2, "and no longer");
    }

    fn cluster_version(version: &str) -> InternalRaftRequest {
        let set = ClusterVersionSetRequest { ver: version.to_owned().into() };
        InternalRaftRequest { cluster_version_set: Some(set), ..InternalRaftRequest::default() }
    }

    fn raise(kind: rpc::AlarmType) -> InternalRaftRequest {
        let action = rpc::AlarmAction::Activate.into();
        let alarm = rpc::AlarmRequest { action, member_id: 1, alarm: kind.into() };
        InternalRaftRequest { alarm: Some(alarm), ..InternalRaftRequest::default() }
    }

    fn replayed(log: Vec<InternalRaftRequest>) -> State {
        let empty = Store::restore(FileBackend::default(), Rules::CURRENT).unwrap();
        State::uncompacted(empty, &entries(log)).unwrap()
    }

    #[test]
    fn alarm_without_a_type_is_stored_only_by_3_4() {
        for (version, stored) in [("3.4.0", 1), ("3.5.0", 0), ("3.7.0", 0)] {
            let state = replayed(vec![cluster_version(version), raise(rpc::AlarmType::None)]);
            assert_eq!(state.store().backend().bucket(Bucket::Alarm).len(), stored, "{version}");
        }
    }

    #[test]
    fn grant_of_an_empty_key_follows_the_cluster_version_and_later_auth_revisions() {
        // Without the grant, the auth revision is 6 when bob writes.
        let cases = [
            ("3.6.0", Some(6), false, false),
            ("3.5.0", Some(6), false, true),
            ("3.5.0", Some(7), true, false),
            ("3.5.0", None, false, true),
            ("3.4.0", Some(6), false, true),
            ("3.4.0", Some(7), true, false),
            ("3.4.0", None, false, true),
        ];
        for (version, revision, is_granted, is_guess) in cases {
            let mut log = users();
            log.insert(0, cluster_version(version));
            log.insert(4, grant("", "\0", PermissionType::Readwrite));
            log.push(enable());
            log.extend(revision.map(|revision| {
                let mut write = put("bob", "a");
                write.header.as_mut().unwrap().auth_revision = revision;
                write
            }));
            let (state, case) = (replayed(log), format!("{version}, {revision:?}"));
            let role = state.store().backend().get(Bucket::AuthRoles, b"app").unwrap();
            assert_eq!(Role::decode(role).unwrap().key_permission.len() == 1, is_granted, "{case}");
            assert_eq!(state.store().revision(), 1, "{case}: the grant allows nothing");
            assert_eq!(state.permission_warnings().count() == 1, is_guess, "{case}");
        }
    }

    #[test]
    fn grant_of_a_reversed_range_keeps_a_later_permission_from_being_replaced() {
        let (write, read) = (PermissionType::Readwrite, PermissionType::Read);
        for (auth_revision, written) in [(8, 0), (9, 1)] {
            let mut log = users();
            log.extend([grant("b", "a", read), grant("b", "c", write), grant("b", "c", read)]);
            log.extend(std::iter::repeat_n(cluster_version("3.4.0"), LOOKAHEAD));
            let mut put = put("bob", "b");
            put.header.as_mut().unwrap().auth_revision = auth_revision;
            log.extend([enable(), put]);
            assert_eq!(keys(log), written, "auth revision {auth_revision}");
        }
    }

    fn pick<T: Copy>(rng: &mut ChaCha8Rng, all: &[T]) -> T {
        all[rng.next_u32() as usize % all.len()]
    }

    /// A random request of `root`, or a write of `bob`.
    fn drawn(rng: &mut ChaCha8Rng) -> InternalRaftRequest {
        let none = InternalRaftRequest::default;
        let (key, end) = pick(rng, &[("", "\0"), ("", "m"), ("b", "a"), ("a", ""), ("m", "z")]);
        let role = || "app".into();
        let change = match rng.next_u32() % 12 {
            0..3 => grant(key, end, PermissionType::Readwrite),
            3 => {
                let (key, range_end) = (key.into(), end.into());
                let revoke = rpc::AuthRoleRevokePermissionRequest { role: role(), key, range_end };
                InternalRaftRequest { auth_role_revoke_permission: Some(revoke), ..none() }
            }
            4 => enable(),
            _ => return put("bob", pick(rng, &["a", "c", "n"])),
        };
        InternalRaftRequest { header: put("root", "").header, ..change }
    }

    /// A log with long pauses, and the store of the server that wrote it. From step `upgrade` on, the server rejects
    /// invalid grants.
    fn written_by_server(seed: u64, version: &str) -> (Vec<raft::Entry>, Applier<FileBackend>) {
        let mut rng = ChaCha8Rng::seed_from_u64(seed);
        let upgrade = pick(&mut rng, &[0, 5, 12, usize::MAX]);
        let empty = Store::restore(FileBackend::default(), Rules::CURRENT).unwrap();
        let (mut server, mut log) = (Applier::of_log(empty), Vec::new());
        let mut requests = vec![cluster_version(version)];
        requests.extend(users());
        requests.extend((0..24).map(|_| drawn(&mut rng)));
        requests.extend([enable(), put("bob", "c"), put("root", "last")]);
        for (step, mut request) in requests.into_iter().enumerate() {
            let mut store = AuthStore(&mut server);
            let header = request.header.take().unwrap_or_else(|| put("root", "").header.unwrap());
            let header = RequestHeader { auth_revision: store.revision(), ..header };
            request.header = store.is_on().then_some(header.clone());
            let permission = request.auth_role_grant_permission.clone().and_then(|it| it.perm);
            let is_invalid = permission.is_some_and(|it| !is_valid_range(&it.key, &it.range_end));
            let is_written =
                request.put.is_some() && store.check_keys(&header, &request, Checks::All).is_ok();
            if !is_invalid || step < upgrade.saturating_add(6) {
                _ = store.change(request.clone());
            }
            if is_written {
                let (index, data) = (server.applied().index + 1, request.encode_to_vec());
                server.apply(&raft::Entry { term: 1, index, ..raft::Entry::normal(data) }).unwrap();
            }
            log.push(request);
            let pause =
                if is_invalid && pick(&mut rng, &[true, false]) { LOOKAHEAD + 1 } else { 0 };
            log.extend(std::iter::repeat_n(cluster_version(version), pause));
        }
        (entries(log), server)
    }

    #[test]
    fn grant_of_an_empty_range_gives_the_keys_and_roles_of_the_server_in_generated_logs() {
        let empty = || Store::restore(FileBackend::default(), Rules::CURRENT).unwrap();
        let mut granted = 0;
        for seed in 0..120 {
            let (log, server) = written_by_server(seed, ["3.4.0", "3.5.0"][usize::from(seed > 59)]);
            let truth = server.store().backend();
            let witness = |key: &[u8]| truth.get(Bucket::Key, key);
            let witnessed = State::witnessed(empty(), log.iter().cloned(), &witness).unwrap();
            for state in [State::uncompacted(empty(), &log).unwrap(), witnessed] {
                for bucket in [Bucket::Key, Bucket::Auth, Bucket::AuthRoles] {
                    let made = state.store().backend().bucket(bucket);
                    assert_eq!(made, truth.bucket(bucket), "seed {seed}, {bucket:?}");
                }
            }
            let role = Role::decode(truth.get(Bucket::AuthRoles, b"app").unwrap()).unwrap();
            granted += usize::from(role.key_permission.iter().any(|it| it.key.is_empty()));
        }
        assert!((30..90).contains(&granted), "{granted} servers granted an empty key");
    }

    /// A log of a cluster of `version`, in which `bob`, who has no permission, makes a request during an alarm.
    fn during_alarm(version: &str, request: InternalRaftRequest) -> Vec<raft::Entry> {
        let mut log = vec![cluster_version(version)];
        log.extend(users());
        log.extend([enable(), put("root", "secret"), raise(rpc::AlarmType::Nospace)]);
        log.push(InternalRaftRequest { header: put("bob", "").header, ..request });
        entries(log)
    }

    fn delete_secret() -> InternalRaftRequest {
        let delete = rpc::DeleteRangeRequest { key: "secret".into(), ..Default::default() };
        InternalRaftRequest { delete_range: Some(delete), ..Default::default() }
    }

    /// Replays a log by the rules of a release, and again with only that release's database as the witness.
    fn assert_revision(log: &[raft::Entry], release: &str, revision: i64) {
        let empty = || Store::restore(FileBackend::default(), Rules::CURRENT).unwrap();
        let booting = Booting::of(release.parse().unwrap(), true);
        let state = State::booted(empty(), log, booting).unwrap();
        assert_eq!(state.store().revision(), revision, "{release}");
        let witness = |key: &[u8]| state.store().backend().get(Bucket::Key, key);
        let again = State::witnessed(empty(), log.iter().cloned(), &witness).unwrap();
        assert_eq!(again.store().revision(), revision, "the database of {release}");
    }

    #[test]
    fn delete_without_permission_during_an_alarm_follows_the_release_or_the_database() {
        for request in [delete_secret(), {
            let delete = delete_secret().delete_range.map(Request::RequestDeleteRange);
            let success = vec![RequestOp { request: delete }];
            let txn = Some(rpc::TxnRequest { success, ..Default::default() });
            InternalRaftRequest { txn, ..Default::default() }
        }] {
            let log = during_alarm("3.5.0", request);
            for (release, revision) in [("3.5.35", 3), ("3.5.36", 2), ("3.6.0", 2)] {
                assert_revision(&log, release, revision);
            }
        }
    }

    #[test]
    fn delete_during_an_alarm_is_skipped_and_disputed_if_the_patch_decides() {
        for (version, revision, is_disputed) in
            [("3.4.0", 3, false), ("3.5.0", 2, true), ("3.6.0", 2, false)]
        {
            let empty = Store::restore(FileBackend::default(), Rules::CURRENT).unwrap();
            let state = State::uncompacted(empty, &during_alarm(version, delete_secret())).unwrap();
            assert_eq!(state.store().revision(), revision, "{version}");
            let names_key = state.permission_warnings().any(|warning| warning.contains("secret"));
            assert_eq!(names_key, is_disputed, "{version}");
        }
    }

    #[test]
    fn role_is_not_granted_during_an_alarm_if_the_patch_decides() {
        let grant = rpc::AuthUserGrantRoleRequest { user: "bob".into(), role: "root".into() };
        let grant = InternalRaftRequest { auth_user_grant_role: Some(grant), ..Default::default() };
        let log = during_alarm("3.5.0", grant);
        let empty = || Store::restore(FileBackend::default(), Rules::CURRENT).unwrap();
        let is_root = |state: &State| {
            let bob = put("bob", "").header.unwrap();
            AuthStore(&mut state.applier().clone()).check_admin(&bob).is_ok()
        };
        let unknown = State::uncompacted(empty(), &log).unwrap();
        assert!(!is_root(&unknown));
        assert_eq!(unknown.permission_warnings().count(), 1);
        let booting = Booting::of("3.5.35".parse().unwrap(), true);
        assert!(is_root(&State::booted(empty(), &log, booting).unwrap()));
    }

    #[test]
    fn put_that_the_alarm_blocks_is_not_disputed() {
        let empty = Store::restore(FileBackend::default(), Rules::CURRENT).unwrap();
        let state = State::uncompacted(empty, &during_alarm("3.5.0", put("bob", "a"))).unwrap();
        assert_eq!(state.permission_warnings().count(), 0);
    }

    #[test]
    fn nested_put_during_nospace_follows_the_release_or_the_database() {
        let nested = in_txn(in_txn(put("", "a")));
        let log = entries(vec![raise(rpc::AlarmType::Nospace), nested]);
        for (release, revision) in [("3.6.13", 2), ("3.6.14", 1)] {
            assert_revision(&log, release, revision);
        }
    }
}
