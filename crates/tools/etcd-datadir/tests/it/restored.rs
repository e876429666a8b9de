//! Tests directories whose WAL lacks part of the store's history, because `etcdctl snapshot restore` created them or
//! the WAL is missing. Data that exists only in the store must not be reported as damage or discarded.

use crate::fixtures::{
    DB, after_a_restore, continued_with, listed, restored, with_db_changed, with_later_log,
};
use crate::machine::{Machine, changed, directory};
use etcd::request::{Compact, LeaseGrant, Request};
use etcd_datadir::{DamageKind, DataDir, DataFile, Export, ExportAs};

#[test]
fn a_store_that_is_older_than_its_log_is_clean() {
    let mut machine = after_a_restore();
    machine.put("a", "later");
    machine.call(Request::delete("b")).unwrap();
    let found = directory(machine.files()).verify(None);
    assert!(found.is_clean(), "{found:#?}");
    assert_eq!(found.revision(), Some(14), "eleven puts, and two changes since");
    assert!(found.not_checked[0].contains("as after a restore"), "{:?}", found.not_checked);
}

#[test]
fn a_store_that_is_older_than_its_log_is_not_made_again_from_it() {
    let mut machine = after_a_restore();
    machine.put("a", "later");
    let mut files = machine.files();
    let db = files.iter_mut().find(|file| file.path == DB).unwrap();
    *db = changed(db, |bytes| [48, 4096 + 48].into_iter().for_each(|at| bytes[at] ^= 1));
    let error = directory(files).repair(None, 0, Vec::new()).unwrap_err().to_string();
    assert!(error.contains("checksum error") && error.contains("as after a restore"), "{error}");
}

/// With `--wal-dir` the log of before stays in place when a snapshot is restored.
#[test]
fn a_restore_next_to_the_log_of_before_is_reported_and_repaired_from_the_log() {
    let mut source = Machine::boot(&[]);
    (0..10).for_each(|number| source.put(&format!("key-{number}"), "value"));
    source.call(Request::delete("key-3")).unwrap();
    let saved = restored(&directory(source.files()));
    source.put("late", "value");
    let before = listed(&directory(source.files()), 0);
    let mixed = with_later_log(saved, source.files());
    let found = mixed.verify(None);
    assert_eq!(found.damage[0].kind, DamageKind::OtherStore, "{found:#?}");
    let repaired = mixed.repair(None, 0, Vec::new()).unwrap();
    assert!(
        repaired.warnings.iter().any(|it| it.contains("without the old --wal-dir")),
        "{repaired:?}"
    );
    assert_eq!(listed(&directory(repaired.files), 0), before);
    // Once a server has applied the log, the database is what clients have seen.
    let served = directory(continued_with(mixed.files(), [("new".to_owned(), "value".to_owned())]));
    let found = served.verify(None);
    assert!(found.is_clean(), "{found:#?}");
    assert!(found.warnings[0].contains("may have reappeared"), "{found:#?}");
    let repaired = served.repair(None, 0, Vec::new()).unwrap();
    assert_eq!(listed(&directory(repaired.files), 0), listed(&served, 0));
}

#[test]
fn a_damaged_value_of_a_restored_store_is_kept_and_listed() {
    let mut machine = after_a_restore();
    machine.put("a", "later");
    // The fifth version of `a` says that it is of revision 7.
    let files = with_db_changed(machine.files(), &[0x10, 2, 0x18, 6, 0x20, 5], |row| row[3] = 7);
    let repaired = directory(files).repair(None, 0, Vec::new()).unwrap();
    assert!(repaired.warnings[0].contains("revision 6_0 of key a"), "{:?}", repaired.warnings);
    assert_eq!(repaired.discarded, [""; 0]);
    let kvs = listed(&directory(repaired.files), 0);
    assert_eq!(kvs.iter().map(|kv| &kv.value[..]).collect::<Vec<_>>(), [&b"later"[..], b"kept"]);
}

#[test]
fn a_directory_without_its_log_is_told_and_takes_writes_once_it_is_repaired() {
    let mut machine = Machine::boot(&[]);
    (0..10).for_each(|number| machine.put("a", &number.to_string()));
    let mut files = machine.files();
    files.retain(|file| !file.path.starts_with("member/wal/"));
    let alone = directory(files);
    let found = alone.verify(None);
    let consistent = alone.state().unwrap().backend_index();
    assert_eq!((found.lost[0].index, found.lost[0].last_index), (Some(1), Some(consistent)));
    let repaired = alone.repair(None, 0, Vec::new()).unwrap();
    assert!(repaired.discarded.iter().any(|what| what.starts_with("the WAL")), "{repaired:?}");
    let mut server = Machine::boot(&repaired.files);
    server.put("a", "new");
    let kvs = listed(&directory(server.files()), 0);
    assert_eq!((&kvs[0].value[..], kvs[0].version), (&b"new"[..], 11));
}

#[test]
fn a_compaction_that_only_the_log_has_hides_no_revision() {
    let mut machine = after_a_restore();
    let before = machine.files();
    machine.call(Request::Compact(Compact { revision: 12, physical: true })).unwrap();
    machine.put("c", "later");
    let directory = with_later_log(before, machine.files());
    assert_eq!(directory.state().unwrap().store().compact_revision(), 12);
    assert_eq!(listed(&directory, 5)[0].value, "3", "the backend has it still");
    let exported =
        directory.export(Export { revision: 5, ..ExportAs::Directory.into() }, Vec::new()).unwrap();
    let exported = DataDir::from_files(exported.files).unwrap();
    assert!(exported.verify(None).is_clean(), "{:#?}", exported.verify(None));
    assert_eq!(listed(&exported, 0), listed(&directory, 5));
}

#[test]
fn what_was_written_since_a_restore_is_put_right_by_the_log_since() {
    let mut machine = after_a_restore();
    (0..30).for_each(|number| machine.put(&format!("key-{number:02}"), "value"));
    let files = machine.files();
    let before = listed(&directory(files.clone()), 0);
    let damaged = directory(with_db_changed(files.clone(), b"key-07", |key| key[4] ^= 0x40));
    let found = damaged.verify(None);
    assert_eq!(found.damage.len(), 1, "{found:#?}");
    assert!(found.not_checked[0].contains("up to revision 12"), "{:?}", found.not_checked);
    // It names an index from before most of them.
    let index = directory(files.clone()).state().unwrap().backend_index().to_be_bytes();
    let name = [&b"consistent_index"[..], &index].concat();
    let early = directory(with_db_changed(files, &name, |row| row[23] = 12));
    assert_eq!(early.verify(None).damage.len(), 1, "entries that would be applied again");
    for damaged in [damaged, early] {
        let repaired = damaged.repair(None, 0, Vec::new()).unwrap();
        assert_eq!(repaired.discarded, <[&str; 0]>::default(), "{:?}", repaired.done);
        assert_eq!(listed(&directory(repaired.files), 0), before);
    }
}

#[test]
fn a_flipped_bit_that_only_the_store_could_tell_of_costs_a_restored_one_nothing() {
    let mut source = Machine::boot(&[]);
    (0..10).for_each(|number| source.put("a", &number.to_string()));
    source.call(Request::LeaseGrant(LeaseGrant { ttl: 3600, id: 77 })).unwrap();
    let files = Machine::boot(&restored(&directory(source.files()))).files();
    let hash = |files: &[DataFile]| directory(files.to_vec()).state().unwrap().hash_kv(0);
    // The fifth version of `a` becomes one that there cannot be; and the leases are under another name.
    let version =
        with_db_changed(files.clone(), &[0x10, 2, 0x18, 6, 0x20, 5], |row| row[5] ^= 0x40);
    let name = with_db_changed(files.clone(), b"lease", |name| name[2] ^= 4);
    for damaged in [version, name] {
        let repaired = directory(damaged).repair(None, 0, Vec::new()).unwrap().files;
        assert_eq!(hash(&repaired), hash(&files));
        let leases = directory(repaired).inspect().leases.unwrap();
        assert_eq!(leases.iter().map(|lease| lease.id).collect::<Vec<_>>(), [77]);
    }
}

/// A log that begins later does not say how far its store was compacted, and the two marks of that have a bit
/// each that may be wrong.
#[test]
fn marks_of_compactions_with_a_flipped_bit_are_told_and_cost_no_revision_unheard() {
    let mut machine = after_a_restore();
    machine.call(Request::Compact(Compact { revision: 6, physical: true })).unwrap();
    (0..4).for_each(|number| machine.put("b", &number.to_string()));
    let files = machine.files();
    for mark in [&b"finishedCompactRev"[..], b"scheduledCompactRev"] {
        for bit in (0..62).step_by(5) {
            let damaged = directory(with_db_changed(files.clone(), mark, |row| {
                row[mark.len() + 7 - bit / 8] ^= 1 << (bit % 8);
            }));
            let found = damaged.verify(None);
            let is_reported = |what: &phrase::Phrase| what.contains("a compaction was interrupted");
            let is_warned = found.warnings.iter().any(is_reported);
            assert!(is_warned || !found.is_clean(), "bit {bit}: {found:#?}");
            let repaired = damaged.repair(None, 0, Vec::new()).unwrap();
            let state = directory(repaired.files).state().unwrap();
            let (compact, last) = (state.store().compact_revision(), state.store().revision());
            assert_eq!(last, 16, "bit {bit}: {:?}", repaired.done);
            let words = "history up to revision";
            let is_listed =
                repaired.done.iter().chain(&repaired.warnings).any(|it| it.contains(words));
            assert!(compact == 6 || is_listed, "bit {bit}: {compact}, {:?}", repaired.done);
        }
    }
}

#[test]
fn a_restored_store_that_does_not_say_its_entries_has_none_applied_twice() {
    let mut machine = after_a_restore();
    machine.put("a", "later");
    let files = machine.files();
    let before = listed(&directory(files.clone()), 0);
    let damaged = directory(with_db_changed(files, b"consistent_index", |name| name[2] ^= 4));
    let repaired = directory(damaged.repair(None, 0, Vec::new()).unwrap().files);
    assert_eq!(listed(&repaired, 0), before);
}
