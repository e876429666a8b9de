//! A log that is applied again.
//!
//! Whether an entry took effect is not always told by the log. A server that answered a client refused
//! a transaction which read a revision that was not there, or asked for more than its user may do; one
//! that only applies an entry leaves out what it reads, and the refusal with it (etcd issue 18667). While
//! an alarm stands nobody is asked who he is. Where a database is there that applied the same entries,
//! its revisions tell.

use std::ops::ControlFlow;

use bytes::Bytes;

use super::request::v3_request;
use super::users::{Passwords, Users};
use crate::apply::{Applier, ApplyError};
use crate::mvcc::{Backend as _, Bucket, FileBackend, Revision};

/// The value of a revision's row, by its key, in the database that applied the entries.
pub(super) type Witness<'a> = dyn Fn(&[u8]) -> Option<Bytes> + 'a;

/// Applies an entry as a server does that boots, or, beside a witness, as those did that had clients.
pub(super) fn apply(
    log: &mut Applier<FileBackend>,
    passwords: &mut Passwords,
    entry: &raft::Entry,
    witness: Option<&Witness<'_>>,
) -> Result<(), ApplyError> {
    let passes_users = log.passes_users();
    let mut users = Users { log, passwords };
    let when_booting = passes_users || users.let_in(entry, false);
    let takes_effect = witness.map_or(when_booting, |witness| {
        let by_users = users.let_in(entry, true);
        let when_asked = (passes_users || by_users) && !is_refused(users.log, entry);
        // Servers that were started while an alarm stood ask users all the same.
        let is_told = when_asked == when_booting && (when_asked == by_users || !passes_users);
        let seen = || is_witnessed(users.log, entry, witness).unwrap_or(when_asked);
        if is_told { when_asked } else { seen() }
    });
    users.take_over(entry);
    if takes_effect {
        log.apply(entry)?;
    } else {
        log.apply(&raft::Entry { data: Bytes::new(), ..entry.clone() })?;
    }
    Ok(())
}

/// Whether a client is refused a transaction because it reads a revision that is not there.
fn is_refused(log: &Applier<FileBackend>, entry: &raft::Entry) -> bool {
    let asked = || log.clone().apply_for(entry, &|_| true);
    reads_the_past(entry) && !asked().is_ok_and(|applied| applied.is_done())
}

/// Whether an entry is a transaction that reads a certain revision, which may not be there.
fn reads_the_past(entry: &raft::Entry) -> bool {
    let txn = v3_request(entry).and_then(|request| request.txn);
    txn.is_some_and(|txn| crate::apply::reads_the_past(&txn))
}

/// Whether the database has what the entry writes, or something else in its place; nothing if it has
/// neither any more.
fn is_witnessed(
    log: &Applier<FileBackend>,
    entry: &raft::Entry,
    witness: &Witness<'_>,
) -> Option<bool> {
    let mut tried = log.clone();
    let next = Revision::new(log.store().revision() + 1, 0);
    tried.apply(entry).ok()?;
    let mut written = None;
    tried.store().backend().scan(Bucket::Key, &next.to_bytes(), None, &mut |key, value| {
        written = Some((Bytes::copy_from_slice(key), Bytes::copy_from_slice(value)));
        ControlFlow::Break(())
    });
    let (key, value) = written?;
    let forms = [next.to_bytes().to_vec(), next.to_tombstone_bytes().to_vec()];
    let there = forms.iter().find_map(|form| Some((form, witness(form)?)))?;
    Some(*there.0 == key && there.1 == value)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::datadir::State;
    use crate::mvcc::{Rules, Store};
    use crate::proto::authpb::{Permission, PermissionType};
    use crate::proto::etcdserverpb::{InternalRaftRequest, RequestHeader};
    use crate::proto::rpc;
    use prost::Message as _;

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
}
