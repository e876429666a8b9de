//! Tests databases whose server decided otherwise than our permission checks. The database is believed, and damage is still
//! found.

use etcd::mvcc::{Bucket, Revision};
use etcd::proto::etcdserverpb::{InternalRaftRequest, RequestHeader};
use etcd::proto::rpc;
use etcd_datadir::{DamageKind, DataFile};

use crate::fixtures::{listed, with_db_changed, without_pages};
use crate::handmade::{HandmadeDirectory, member};
use crate::machine::directory;

/// A request in the WAL, and the request that has the same effect under our checks.
type Step = [InternalRaftRequest; 2];

fn by_root(fill: impl FnOnce(&mut InternalRaftRequest)) -> Step {
    let header = Some(RequestHeader { id: 1, username: "root".into(), auth_revision: 3 });
    let mut request = InternalRaftRequest { header, ..Default::default() };
    fill(&mut request);
    [request.clone(), request]
}

fn put(key: &'static str, value: &'static str) -> Step {
    let put = rpc::PutRequest { key: key.into(), value: value.into(), ..Default::default() };
    by_root(|request| request.put = Some(put))
}

fn delete(key: &'static str, end: &'static str) -> Step {
    let delete = rpc::DeleteRangeRequest { key: key.into(), range_end: end.into(), prev_kv: false };
    by_root(|request| request.delete_range = Some(delete))
}

fn compact(revision: i64) -> Step {
    by_root(|it| it.compaction = Some(rpc::CompactionRequest { revision, physical: true }))
}

/// The server denied the request.
fn denied([logged, _]: Step) -> Step {
    [logged, InternalRaftRequest::default()]
}

/// Our checks deny the request.
fn by_stranger([mut logged, effect]: Step) -> Step {
    logged.header.as_mut().unwrap().username = "stranger".into();
    [logged, effect]
}

/// Enables authentication, and puts `a` and `b` at revisions 2 and 3.
fn setup() -> Vec<Step> {
    let options = Some(etcd::proto::authpb::UserAddOptions { no_password: true });
    let add = rpc::AuthUserAddRequest { name: "root".into(), options, ..Default::default() };
    let grant = rpc::AuthUserGrantRoleRequest { user: "root".into(), role: "root".into() };
    vec![
        by_root(|request| request.auth_user_add = Some(add)),
        by_root(|request| request.auth_user_grant_role = Some(grant)),
        by_root(|request| request.auth_enable = Some(rpc::AuthEnableRequest {})),
        put("a", "first"),
        put("b", "second"),
    ]
}

/// The server's files after the steps, without the row of revision `lost`.
fn files(steps: &[Step], lost: Option<i64>) -> Vec<DataFile> {
    files_after(0, steps, lost)
}

/// Like `files`, with a WAL that begins after entry `purged`.
fn files_after(purged: u64, steps: &[Step], lost: Option<i64>) -> Vec<DataFile> {
    let [mut logged, mut effects] = [0, 1].map(|side| {
        let (mut made, own) = (HandmadeDirectory::default(), member(1, "n1", false));
        made.begins_after = [purged, 0][side];
        made.add(&own);
        made.publish(&own);
        setup().iter().chain(steps).for_each(|step| made.request(&step[side]));
        made
    });
    effects.applied = Some(0);
    let state = effects.directory().state().unwrap();
    let is_lost = |key: &[u8]| lost.is_some_and(|at| key == Revision::new(at, 0).to_bytes());
    for bucket in [Bucket::Key, Bucket::Meta, Bucket::Auth, Bucket::AuthUsers] {
        for (key, value) in state.store().backend().bucket(bucket) {
            if !is_lost(&key) {
                logged.row(bucket.name(), key, value);
            }
        }
    }
    logged.files()
}

fn assert_repaired(input: Vec<DataFile>, steps: &[Step], case: &str) {
    let repaired = directory(directory(input).repair(None, 0, Vec::new()).unwrap().files);
    let database = directory(files(steps, None)[..1].to_vec());
    assert_eq!(listed(&repaired, 0), listed(&database, 0), "{case}");
    let [repaired, database] = [repaired, database].map(|it| it.state().unwrap().hash_kv(0));
    assert_eq!(repaired, database, "{case}");
}

fn overruled() -> Vec<(&'static str, Vec<Step>)> {
    let (wipe, last) = (|| denied(delete("a", "\0")), || put("c", "last"));
    vec![
        ("a deletion", vec![wipe(), last()]),
        ("a put of the next key", vec![denied(put("c", "lost")), last()]),
        ("a retried put", vec![denied(put("a", "again")), put("a", "again"), last()]),
        ("a smaller deletion follows", vec![wipe(), delete("a", "")]),
        ("a larger deletion follows", vec![denied(delete("a", "")), delete("a", "c")]),
        ("a series", [vec![denied(put("a", "no")); 20], vec![wipe(), last()]].concat()),
        ("alternating", vec![wipe(), last(), wipe(), last(), wipe(), put("d", "")]),
        ("an applied put", vec![by_stranger(put("a", "applied")), last()]),
        ("an applied last deletion", vec![by_stranger(delete("a", ""))]),
        ("a denial that we share", vec![denied(by_stranger(last())), last()]),
    ]
}

#[test]
fn overruled_permissions_are_no_damage() {
    for (case, steps) in overruled() {
        let found = directory(files(&steps, None)).verify(None);
        assert!(found.is_clean() && found.not_checked.is_empty(), "{case}: {found:#?}");
        assert_repaired(files(&steps, None), &steps, case);
    }
}

#[test]
fn overruled_permissions_stay_overruled_when_other_damage_is_repaired() {
    for (case, steps) in overruled() {
        let flipped = with_db_changed(files(&steps, None), b"second", |value| value[0] ^= 1);
        for damaged in [flipped, files(&steps, Some(3))] {
            assert!(!directory(damaged.clone()).verify(None).is_clean(), "{case}");
            assert_repaired(damaged, &steps, case);
        }
    }
}

#[test]
fn overruled_permissions_are_no_damage_after_a_compaction_has_removed_the_proof() {
    for first in [denied(delete("a", "\0")), by_stranger(put("c", "applied"))] {
        let steps = vec![first, put("c", "old"), put("c", "new"), put("d", "last"), compact(6)];
        let found = directory(files(&steps, None)).verify(None);
        assert!(found.is_clean(), "{found:#?}");
        assert_repaired(files(&steps, None), &steps, "compacted");
    }
}

/// A transaction with a write that fails only while a client waits for it, because it also reads a future revision.
fn with_future_read([logged, effect]: Step) -> Step {
    use rpc::request_op::Request::{RequestDeleteRange, RequestPut, RequestRange};
    let read = rpc::RangeRequest { key: "a".into(), revision: 99, ..Default::default() };
    let write = logged.put.map(RequestPut).or(logged.delete_range.map(RequestDeleteRange));
    let success = [Some(RequestRange(read)), write].map(|request| rpc::RequestOp { request });
    let txn = rpc::TxnRequest { success: success.into(), ..Default::default() };
    let [logged, _] = by_root(|request| request.txn = Some(txn));
    [logged, effect]
}

#[test]
fn overruled_rejections_are_no_damage_if_a_compaction_hides_which_of_two_took_effect() {
    for rejected in [put("b", "rejected"), put("z", "rejected"), delete("a", "")] {
        let mut steps = [denied(rejected), put("c", "applied")].map(with_future_read).to_vec();
        steps.extend(["d", "e", "f", "g", "b", "c"].map(|key| put(key, "later")));
        steps.push(compact(10));
        let found = directory(files(&steps, None)).verify(None);
        assert!(found.is_clean(), "{found:#?}");
        assert_repaired(files(&steps, None), &steps, "compacted");
    }
}

#[test]
fn overruling_does_not_excuse_a_missing_revision() {
    let steps = [put("c", "same"), put("c", "same"), put("d", "last")];
    for lost in [4, 5] {
        let damage = directory(files(&steps, Some(lost))).verify(None).damage;
        assert!(damage.iter().any(|it| it.kind == DamageKind::MissingRevision), "{damage:?}");
        assert_repaired(files(&steps, Some(lost)), &steps, "missing");
    }
}

#[test]
fn overruling_does_not_excuse_a_flipped_bit_that_gives_the_value_of_another_request() {
    let (own, other) = (|| put("c", "value-2"), || put("c", "value-3"));
    let cases = [
        ("the next put", vec![own(), other()]),
        ("a denied put before", vec![denied(by_stranger(other())), own()]),
        ("and a further put", vec![denied(by_stranger(other())), own(), put("d", "")]),
        ("a denied put after", vec![own(), denied(by_stranger(other()))]),
        ("a compacted put", vec![other(), own(), compact(5)]),
    ];
    for (case, steps) in cases {
        let damaged = with_db_changed(files(&steps, None), b"value-2", |value| value[6] ^= 1);
        let damage = directory(damaged.clone()).verify(None).damage;
        assert_eq!(
            damage.iter().map(|it| it.kind).collect::<Vec<_>>(),
            [DamageKind::Value],
            "{case}"
        );
        assert_repaired(damaged, &steps, case);
    }
}

#[test]
fn overruled_permissions_of_a_partial_replay_do_not_hide_a_lost_last_page() {
    let padded = |value: &str| &*format!("{value:.<1500}").leak();
    let allowed = ["c", "d", "e", "f", "g", "h", "i", "j"].map(|key| put(key, padded(key)));
    // A partial replay has only the final users, and so denies the writes of a user that was deleted later.
    let last = ["x", "y", "z"].map(|key| by_stranger(put(key, padded("lost"))));
    let input = without_pages(files_after(100, &[&allowed[..], &last].concat(), None), b"lost...");
    let repaired = directory(input).repair(None, 0, Vec::new()).unwrap();
    assert!(repaired.discarded.concat().contains("and later, if any"), "{:?}", repaired.discarded);
}
