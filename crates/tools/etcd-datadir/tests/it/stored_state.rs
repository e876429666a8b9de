//! One member of three has a flipped bit in state that is no key, and that decides how later entries apply.

use bytes::Bytes;
use etcd::proto::etcdserverpb::InternalRaftRequest;
use etcd::proto::{authpb, rpc};
use etcd::request::{AlarmAction, AlarmChange, AlarmKind, Compact, LeaseGrant, MemberAdd, Request};
use etcd_datadir::{Agreement, DataDir, DataFile, Witness};
use prost::Message as _;
use serde_json::json;

use crate::fixtures::{DB, WAL};
use crate::lab::Lab;
use crate::machine::{changed, directory};

/// Requests that add a user with a role, and then enable authentication.
fn auth_requests() -> Vec<InternalRaftRequest> {
    let none = InternalRaftRequest::default;
    let options = Some(authpb::UserAddOptions { no_password: true });
    let user = rpc::AuthUserAddRequest { name: "root".into(), options, ..Default::default() };
    let perm = Some(authpb::Permission { key: "allowed".into(), ..Default::default() });
    let permission = rpc::AuthRoleGrantPermissionRequest { name: "reader".into(), perm };
    let grant = |role: &'static str| {
        let grant = rpc::AuthUserGrantRoleRequest { user: "root".into(), role: role.into() };
        InternalRaftRequest { auth_user_grant_role: Some(grant), ..none() }
    };
    let role = rpc::AuthRoleAddRequest { name: "reader".into() };
    vec![
        InternalRaftRequest { auth_user_add: Some(user), ..none() },
        InternalRaftRequest { auth_role_add: Some(role), ..none() },
        InternalRaftRequest { auth_role_grant_permission: Some(permission), ..none() },
        grant("reader"),
        grant("root"),
        InternalRaftRequest { auth_enable: Some(rpc::AuthEnableRequest {}), ..none() },
    ]
}

/// Like [`with_complete_wals`], after a purge of the first segment.
fn members() -> Vec<Vec<DataFile>> {
    let mut members = with_complete_wals();
    for files in &mut members {
        files.retain(|file| file.path != WAL);
    }
    members
}

/// The files of three members that have a row in every bucket.
fn with_complete_wals() -> Vec<Vec<DataFile>> {
    let mut lab = Lab::with(3, |config| {
        config.segment_bytes = 2 << 10;
        config.snapshot_count = 20;
        config.has_auth = true;
    });
    let leader = lab.elect();
    lab.ticks(100);
    let learner = MemberAdd { peer_urls: vec!["http://n4:2380".into()], is_learner: true };
    lab.call(leader, Request::MemberAdd(learner)).unwrap();
    let cluster = lab.view(leader).cluster().unwrap();
    let id = cluster.members().find(|member| member.is_learner).unwrap().id;
    lab.call(leader, Request::MemberRemove { id }).unwrap();
    lab.call(leader, Request::LeaseGrant(LeaseGrant { id: 7, ttl: 3600 })).unwrap();
    for number in 0..80 {
        lab.put(leader, &format!("key/{number}"), "value").unwrap();
    }
    lab.call(leader, Request::Compact(Compact { revision: 40, physical: true })).unwrap();
    let alarm =
        AlarmChange { action: AlarmAction::Activate, member_id: 5, alarm: AlarmKind::NoSpace };
    lab.call(leader, Request::Alarm(alarm)).unwrap();
    for request in auth_requests() {
        lab.call(leader, Request::Auth(request.encode_to_vec().into())).unwrap();
    }
    lab.ticks(5);
    let files = |disk| DataDir::from_disk(disk, "/var/lib/etcd").unwrap().files().to_vec();
    lab.machines.iter().map(|machine| files(&machine.disk)).collect()
}

/// The key, the value and the value's offset of the first row in a bucket whose key starts with `name`.
fn row(files: &[DataFile], bucket: &str, name: &str) -> (Bytes, Bytes, usize) {
    let file = bolt::File::of(files.iter().find(|file| file.path == DB).unwrap()).unwrap();
    let bucket = file.root().bucket(bucket.as_bytes()).unwrap().unwrap();
    let mut cursor = bucket.cursor();
    let mut rows = std::iter::from_fn(|| cursor.next().unwrap());
    let row = rows.find(|row| row.key.starts_with(name.as_bytes())).unwrap();
    (row.key, row.value, usize::try_from(row.offset).unwrap())
}

/// Which byte of a row has the flipped bit.
#[derive(Debug, Clone, Copy)]
enum Byte {
    /// This many bytes before the end of the key.
    OfKey(usize),
    /// At this offset in the value.
    OfValue(usize),
    /// The last byte of this text in the value.
    Ending(&'static str),
}

/// The bucket, the start of the row's key, and the byte. Each row stays valid.
const FLIPS: [(&str, &str, Byte); 11] = [
    ("auth", "authRevision", Byte::OfValue(7)),
    ("auth", "authEnabled", Byte::OfValue(0)),
    ("authUsers", "root", Byte::Ending("reader")),
    ("authRoles", "reader", Byte::Ending("allowed")),
    ("lease", "", Byte::OfValue(3)),
    ("alarm", "", Byte::OfKey(2)),
    ("members", "", Byte::Ending(":2380")),
    ("members_removed", "", Byte::OfKey(0)),
    ("cluster", "clusterVersion", Byte::OfValue(4)),
    ("meta", "finishedCompactRev", Byte::OfValue(7)),
    ("meta", "scheduledCompactRev", Byte::OfValue(7)),
];

fn flipped(files: &[DataFile], (bucket, name, byte): (&str, &str, Byte)) -> DataDir {
    let (_, value, offset) = row(files, bucket, name);
    let at = match byte {
        Byte::OfKey(back) => offset - 1 - back,
        Byte::OfValue(at) => offset + at,
        Byte::Ending(text) => {
            offset + memchr::memmem::find(&value, text.as_bytes()).unwrap() + text.len() - 1
        }
    };
    let flip = |file: &DataFile| {
        if file.path == DB { changed(file, |bytes| bytes[at] ^= 1) } else { file.clone() }
    };
    directory(files.iter().map(flip).collect())
}

fn others(members: &[Vec<DataFile>]) -> Vec<Witness> {
    (1..3).map(|number| (format!("m{number}"), directory(members[number].clone()))).collect()
}

#[test]
fn stored_state_of_healthy_members_matches_and_is_not_proved() {
    let members = members();
    let own = directory(members[0].clone());
    let mut found = own.verify(None);
    own.prove(&mut found, &others(&members));
    assert!(found.is_clean(), "{found:?}");
    let proof = json!(found.proof);
    assert_eq!(proof["status"], "unproved", "{proof}");
    assert_eq!(proof["matches"], json!(["m1", "m2"]), "{proof}");
    let all: Vec<DataDir> = members.into_iter().map(directory).collect();
    assert_eq!(Agreement::of(&all, None).unwrap().conflicts, []);
}

#[test]
fn stored_state_that_differs_from_two_members_is_reported_and_repaired() {
    let members = members();
    let others = others(&members);
    let mut failures = Vec::new();
    for flip @ (bucket, name, _) in FLIPS {
        let own = flipped(&members[0], flip);
        let mut found = own.verify(None);
        own.prove(&mut found, &others);
        if found.is_clean() || json!(found.proof)["matches"] != json!([]) {
            failures.push(format!("{flip:?}: is clean: {}, {:?}", found.is_clean(), found.proof));
        }
        let repaired = own.repair_with(&others, None, 0, Vec::new()).unwrap();
        let (key, value, _) = row(&repaired.files, bucket, name);
        let (true_key, true_value, _) = row(&members[0], bucket, name);
        if key != true_key || value != true_value {
            failures.push(format!("{flip:?}: repaired to {key:?}, {value:?}"));
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[test]
fn stored_state_that_differs_keeps_a_member_from_being_the_best() {
    let members = members();
    let mut failures = Vec::new();
    for flip in FLIPS {
        let mut all: Vec<DataDir> = members.iter().cloned().map(directory).collect();
        all[0] = flipped(&members[0], flip);
        let agreement = Agreement::of(&all, None).unwrap();
        let is_reported =
            !agreement.conflicts.is_empty() || !agreement.members[0].verification.is_clean();
        if !is_reported || agreement.best != Some(1) {
            failures.push(format!("{flip:?}: {:?}, {:?}", agreement.conflicts, agreement.best));
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[test]
fn stored_state_that_differs_is_not_proved_by_a_complete_wal() {
    let members = with_complete_wals();
    let verified = |own: DataDir| {
        let mut found = own.verify(None);
        own.prove(&mut found, &others(&members));
        found
    };
    let healthy = verified(directory(members[0].clone())).proof.unwrap();
    assert!(healthy.is_proved() && healthy.matches == ["m1", "m2"], "{healthy:?}");
    for flip in FLIPS {
        let found = verified(flipped(&members[0], flip));
        let is_confirmed = found.proof.as_ref().unwrap().is_confirmed();
        assert!(!found.is_clean() && !is_confirmed, "{flip:?}: {found:?}");
    }
}
