//! Compares the store with a server's store, which the tests of `etcd` compare with real servers.

use std::ops::ControlFlow;

use bytes::Bytes;
use proptest::prelude::*;

use crate::mvcc::{self, Backend as _, Bucket, KeyRange, MemoryBackend, RangeOptions, Rules};
use crate::{Change, Disk, Store};

const KEYS: [&str; 4] = ["a", "a\0", "b", "registry/pods/c"];

#[derive(Debug, Clone)]
enum Action {
    /// Each key with the length of its value, or `None` to delete it.
    Write(Vec<(usize, Option<usize>)>),
    /// Keeps this many revisions.
    Compact(i64),
    Reopen,
}

fn action() -> impl Strategy<Value = Action> {
    let length = prop_oneof![0..20_usize, 3000..9000_usize];
    let change = (0..KEYS.len(), prop::option::weighted(0.6, length));
    prop_oneof![
        5 => prop::collection::vec(change, 0..4).prop_map(Action::Write),
        2 => (0..4_i64).prop_map(Action::Compact),
        1 => Just(Action::Reopen),
    ]
}

fn write_both(disk: &mut Disk, store: &mut Store, server: &mut mvcc::Store, changes: &[Change]) {
    let mut txn = server.write();
    for Change { key, value } in changes.iter().cloned() {
        match value {
            Some(value) => _ = txn.put(key, value, 0),
            None => _ = txn.delete_range(&KeyRange::One(key)),
        }
    }
    assert_eq!(store.write(disk, changes), Ok(txn.end().revision), "the revision");
}

fn rows(scan: impl FnOnce(&mut bolt::Visit<'_>)) -> Vec<(Vec<u8>, Vec<u8>)> {
    let mut rows = Vec::new();
    scan(&mut |name, row| {
        rows.push((name.to_vec(), row.to_vec()));
        ControlFlow::Continue(())
    });
    rows
}

fn assert_equal(store: &Store, server: &mvcc::Store) {
    let ours = rows(|visit| store.database.rows().unwrap().walk(&[], visit).unwrap());
    let theirs = rows(|visit| server.backend().scan(Bucket::Key, &[], None, visit));
    assert!(ours == theirs, "the rows of the file");
    for revision in store.oldest_revision()..=store.revision() {
        let options = RangeOptions { revision, ..RangeOptions::default() };
        let theirs = server.range(&KeyRange::all(), options).unwrap().kvs.into_iter();
        let theirs =
            theirs.map(|it| (it.key, it.value, it.create_revision, it.mod_revision, it.version));
        let ours = store.range_at(.., revision).unwrap();
        let ours =
            ours.map(|it| (it.key, it.value, it.create_revision, it.mod_revision, it.version));
        assert!(ours.eq(theirs), "the keys at revision {revision}");
    }
    assert!(store.keys(..).eq(store.list("").iter().map(|it| &it.key[..])), "the keys alone");
    for key in KEYS {
        let stored =
            server.index().key(key.as_bytes()).map_or_default(mvcc::key_index::KeyIndex::revisions);
        let history: Vec<_> = store.history(key).collect();
        assert!(history.iter().map(|it| it.0).eq(stored.iter().map(|it| it.main)), "{key}");
        let changes = store.changes_since(store.oldest_revision()).unwrap();
        let changes: Vec<_> = changes.filter(|(_, change)| change.key == key).collect();
        assert!(history.ends_with(&changes), "the history of {key} has its changes");
    }
}

proptest! {
    #[test]
    fn store_has_the_rows_and_the_reads_of_a_server(actions in prop::collection::vec(action(), 0..40)) {
        let disk = &mut Disk::new();
        let mut store = Store::open(disk, "/db").unwrap();
        let mut server = mvcc::Store::restore(MemoryBackend::default(), Rules::CURRENT).unwrap();
        for (action, filler) in actions.into_iter().zip(1..) {
            match action {
                Action::Write(changes) => {
                    let change = |(key, length): (usize, Option<usize>)| Change {
                        key: KEYS[key].into(),
                        value: length.map(|length| Bytes::from(vec![filler; length])),
                    };
                    write_both(disk, &mut store, &mut server, &changes.into_iter().map(change).collect::<Vec<_>>());
                }
                Action::Compact(kept) => {
                    let revision = (store.revision() - kept).max(1);
                    prop_assert_eq!(store.compact(disk, revision).is_ok(), server.compact(revision).is_ok());
                    while server.step_compaction(1000).is_some() {}
                }
                Action::Reopen => store = Store::open(disk, "/db").unwrap(),
            }
            assert_equal(&store, &server);
        }
    }
}

#[test]
fn compaction_has_only_the_changed_keys_to_visit() {
    let disk = &mut Disk::new();
    let mut store = Store::open(disk, "/db").unwrap();
    let changes: Vec<_> = (0..1000).map(|key| Change::put(key.to_string(), "")).collect();
    store.write(disk, &changes).unwrap();
    for key in ["1", "2", "1", "1", "3"] {
        store.put(disk, key, "").unwrap();
    }
    let to_visit = |store: &Store| store.database.compactable.len();
    assert_eq!(to_visit(&store), 3, "each changed key once");
    let mut store = Store::open(disk, "/db").unwrap();
    assert_eq!(to_visit(&store), 3, "also after opening");
    store.compact(disk, store.revision() - 1).unwrap();
    assert_eq!(to_visit(&store), 1, "the last update has not been compacted");
}
