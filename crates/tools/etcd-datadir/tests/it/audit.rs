//! The last check of `repair`, on damage that its diagnosis misses or mistakes.

use etcd_datadir::{Agreement, DataFile, RepairError};

use crate::corpus;
use crate::fixtures::{
    DB, after_a_restore, listed, with_db_changed, without_earlier_commits, without_pages,
};
use crate::machine::{Machine, directory};
use etcd::mvcc::Bucket;
use etcd::request::{Compact, DeleteRange, Request};

/// Forty keys in several leaves, all compacted, beside a WAL that does not begin with the store.
fn compacted() -> Machine {
    let mut machine = after_a_restore();
    (0..40).for_each(|number| machine.put(&format!("key-{number:02}"), &"x".repeat(500)));
    machine
        .call(Request::Compact(Compact { revision: machine.revision(), physical: true }))
        .unwrap();
    machine
}

/// Makes the last leaf the root of the `key` bucket, as a branch page with old contents can.
fn with_only_the_last_leaf(files: Vec<DataFile>) -> Vec<DataFile> {
    let db = bolt::File::of(files.iter().find(|file| file.path == DB).unwrap()).unwrap();
    let bucket = db.root().bucket(b"key").unwrap().unwrap();
    let leaf = bucket.cursor().last().unwrap().unwrap().offset / 4096;
    let pointer = [&b"key"[..], &bucket.root_page().unwrap().to_le_bytes()].concat();
    with_db_changed(without_earlier_commits(files), &pointer, |at| {
        at[3..11].copy_from_slice(&leaf.to_le_bytes());
    })
}

#[test]
fn audit_names_the_keys_that_a_valid_tree_has_lost() {
    let input = directory(with_only_the_last_leaf(compacted().files()));
    let repaired = input.repair(None, 0, Vec::new()).unwrap();
    let (kept, said) = (listed(&directory(repaired.files), 0), repaired.warnings.concat());
    assert!(kept.len() == repaired.keys && kept.len() < 10);
    for key in (0..40).map(|number| format!("key-{number:02}")) {
        assert_ne!(said.contains(&key), kept.iter().any(|row| row.key == key), "{key}: {said}");
    }
}

#[test]
fn audit_finds_nothing_missing_if_a_later_version_leads_to_the_detached_leaves() {
    let mut machine = compacted();
    machine.put("key-00", "again");
    let files = machine.files();
    let repaired =
        directory(with_only_the_last_leaf(files.clone())).repair(None, 0, Vec::new()).unwrap();
    assert!(!repaired.discarded.concat().contains("key-"), "{:?}", repaired.discarded);
    assert_eq!(listed(&directory(repaired.files), 0), listed(&directory(files), 0));
}

#[test]
fn audit_accepts_a_store_whose_keys_a_client_has_deleted() {
    let mut machine = compacted();
    let all = DeleteRange { key: "a".into(), range_end: "z".into(), ..DeleteRange::default() };
    machine.call(Request::DeleteRange(all)).unwrap();
    machine
        .call(Request::Compact(Compact { revision: machine.revision(), physical: true }))
        .unwrap();
    let repaired = directory(machine.files()).repair(None, 0, Vec::new()).unwrap();
    assert_eq!((repaired.keys, repaired.discarded.len()), (0, 0));
}

#[test]
fn audit_refuses_a_database_that_has_lost_every_leaf() {
    let mut files = without_pages(without_earlier_commits(compacted().files()), b"key-");
    files.retain(|file| file.path == DB);
    assert_eq!(directory(files).repair(None, 0, Vec::new()).unwrap_err(), RepairError::Empty);
}

#[reference::test]
fn audit_refuses_to_drop_writes_that_etcd_would_serve() {
    let Some(folder) = reference::data("reports5") else { return };
    let files =
        without_earlier_commits(corpus::open(&folder, "old-root-page-harmless").files().to_vec());
    // Without an intact commit, and with last rows that fit no entries, the old root page looks like another cluster's.
    let database = directory(files.iter().filter(|file| file.path == DB).cloned().collect());
    let rows = database.state().unwrap().store().backend().bucket(Bucket::Key);
    let (_, row) = &rows[rows.len() - 2];
    let files = with_db_changed(files, row, |at| at[row.len() - 16] ^= 0xff);
    let error = directory(files).repair(None, 0, Vec::new()).unwrap_err();
    assert!(matches!(&error, RepairError::Worse(keys) if keys.contains("/registry/")), "{error}");
}

#[reference::test]
fn audit_names_no_failed_write_beside_an_intact_database() {
    let Some(folder) = corpus::folder() else { return };
    let repaired =
        corpus::open(&folder, "E02_wal_trunc_midrecord").repair(None, 0, Vec::new()).unwrap();
    assert!(!repaired.discarded.is_empty(), "the WAL has lost its end");
    assert!(!repaired.warnings.concat().contains("these keys"), "{:?}", repaired.warnings);
}

#[test]
fn agreement_names_no_best_member_among_equals_that_differ() {
    let members = ["one", "two"].map(|value| {
        let mut machine = Machine::boot(&[]);
        machine.put("key", value);
        directory(machine.files())
    });
    assert_eq!(Agreement::of(&members, None).unwrap().best, None);
    assert_eq!(
        Agreement::of(&[members[0].clone(), members[0].clone()], None).unwrap().best,
        Some(0)
    );
}
