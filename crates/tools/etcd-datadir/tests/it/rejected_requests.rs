//! Tests WAL entries whose requests the server rejected. They are not damage, and `repair` must not apply them.

use crate::fixtures::{after_a_restore, listed, with_db_changed, with_later_log};

use crate::machine::{Machine, directory};
use etcd::request::{Compact, DeleteRange, Operation, Put, Range, Request, RequestError, Txn};
use etcd_datadir::{DataDir, ExportAs, Verdict};

#[test]
fn what_a_transaction_reads_does_not_keep_its_writes_from_a_booting_server() {
    let mut machine = Machine::boot(&[]);
    (0..10).for_each(|number| machine.put("a", &number.to_string()));
    machine.call(Request::Compact(Compact { revision: 8, physical: true })).unwrap();
    let before = machine.files();
    let read = Range { key: "a".into(), revision: 3, ..Range::default() };
    let write = Put { key: "b".into(), value: "written".into(), ..Put::default() };
    let success = vec![Operation::Range(read), Operation::Put(write)];
    let refused = machine.call(Request::Txn(Txn { success, ..Txn::default() }));
    assert_eq!(refused, Err(RequestError::Compacted), "a client waited for it");
    let directory = with_later_log(before, machine.files());
    assert_eq!(listed(&directory, 0)[1].value, "written", "etcd issue 18667");
    let found = directory.verify(None);
    assert_eq!((found.verdict, found.revision()), (Verdict::Boots, Some(12)));
}

#[test]
fn transaction_reads_are_checked_by_3_7_also_after_a_compaction_in_the_wal() {
    for revision in [99, 3] {
        let mut machine = Machine::boot(&[]);
        (0..10).for_each(|number| machine.put("a", &number.to_string()));
        let before = with_db_changed(machine.files(), b"3.4.0", |version| version[2] = b'7');
        machine.call(Request::Compact(Compact { revision: 8, physical: true })).unwrap();
        let read = Range { key: "a".into(), revision, ..Range::default() };
        let write = Put { key: "rejected".into(), ..Put::default() };
        let success = vec![Operation::Put(write), Operation::Range(read)];
        machine.call(Request::Txn(Txn { success, ..Txn::default() })).unwrap_err();
        machine.put("b", "written");
        let source = with_later_log(before, machine.files());
        let exported = source.export(ExportAs::Snapshot, Vec::new()).unwrap().files;
        let repaired = source.repair(None, 0, Vec::new()).unwrap().files;
        for directory in [directory(exported), directory(repaired), source] {
            let keys = listed(&directory, 0).into_iter().map(|kv| (kv.key, kv.mod_revision));
            assert_eq!(
                keys.collect::<Vec<_>>(),
                [("a".into(), 11), ("b".into(), 12)],
                "{revision}"
            );
        }
    }
}

#[test]
fn a_transaction_that_a_client_was_refused_is_no_damage_and_stays_refused() {
    let mut machine = Machine::boot(&[]);
    (0..10).for_each(|number| machine.put(&format!("key-{number}"), "v"));
    let read = Range { key: "key-1".into(), revision: 99, ..Range::default() };
    let write = Put { key: "refused".into(), value: "v".into(), ..Put::default() };
    let success = vec![Operation::Put(write), Operation::Range(read)];
    let refused = machine.call(Request::Txn(Txn { success, ..Txn::default() }));
    assert_eq!(refused, Err(RequestError::FutureRevision));
    (0..10).for_each(|number| machine.put(&format!("key-{number}"), "later"));
    let directory = directory(machine.files());
    assert_eq!(directory.verify(None).damage, []);
    let repaired =
        DataDir::from_files(directory.repair(None, 0, Vec::new()).unwrap().files).unwrap();
    assert_eq!(listed(&repaired, 0), listed(&directory, 0));
}

#[test]
fn one_damaged_value_is_put_right_and_what_was_refused_stays_refused() {
    let mut machine = Machine::boot(&[]);
    (0..10).for_each(|number| machine.put(&format!("key-{number}"), "value"));
    let read = Range { key: "key-1".into(), revision: 99, ..Range::default() };
    let write = Put { key: "refused".into(), value: "v".into(), ..Put::default() };
    let success = vec![Operation::Put(write), Operation::Range(read)];
    machine.call(Request::Txn(Txn { success, ..Txn::default() })).unwrap_err();
    machine.put("last", "value");
    let files = machine.files();
    let before = listed(&directory(files.clone()), 0);
    let damaged = directory(with_db_changed(files, b"key-7", |key| key[4] ^= 0x40));
    assert_eq!(damaged.verify(None).damage.len(), 1);
    let repaired = damaged.repair(None, 0, Vec::new()).unwrap();
    assert_eq!(repaired.discarded, <[&str; 0]>::default());
    assert_eq!(listed(&directory(repaired.files), 0), before);
}

#[test]
fn a_store_is_clean_beside_a_log_with_refused_puts_and_with_a_cycle() {
    let mut machine = after_a_restore();
    (0..20).for_each(|number| machine.put(&format!("key-{number:02}"), "value"));
    let late = Put { key: "late".into(), lease: 5, ..Put::default() };
    machine.call(Request::Put(late)).unwrap_err();
    (20..50).for_each(|number| machine.put(&format!("key-{number:02}"), "value"));
    let refused = machine.files();
    let mut machine = after_a_restore();
    for _ in 0..5 {
        (0..10).for_each(|number| machine.put(&format!("job-{number}"), "value"));
        let jobs =
            DeleteRange { key: "job-".into(), range_end: "job.".into(), ..Default::default() };
        machine.call(Request::DeleteRange(jobs)).unwrap();
    }
    let revision = directory(machine.files()).state().unwrap().store().revision();
    machine.call(Request::Compact(Compact { revision: revision - 11, physical: true })).unwrap();
    for files in [refused, machine.files()] {
        let directory = directory(files);
        let found = directory.verify(None);
        assert!(found.is_clean(), "{found:#?}");
    }
}
