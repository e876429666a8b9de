//! Tests directories whose WAL lost its last entries and then continued with a different history than the store.

use crate::fixtures::{
    DB, continued_with, cut, leaves_with, listed, with_db_changed, without_pages,
};

use crate::machine::{Machine, changed, directory};
use etcd::request::{Compact, DeleteRange, KeyValue, LeaseGrant, Operation, Put, Request, Txn};
use etcd_datadir::{DataDir, DataFile};

#[test]
fn what_was_written_since_a_log_was_cut_is_put_right_by_it() {
    let puts = (0..30).map(|number| (format!("new-{number:02}"), "value".to_owned()));
    let mut machine = Machine::boot(&[]);
    (0..20).for_each(|number| machine.put(&format!("old-{number:02}"), "value"));
    let files = continued_with(&cut(machine.files(), 5), puts);
    let before = listed(&directory(files.clone()), 0);
    for key in [b"old-03", b"new-27"] {
        let damaged = directory(with_db_changed(files.clone(), key, |key| key[5] ^= 64));
        assert_eq!(damaged.verify(None).damage.len(), 1, "{key:?}");
        let repaired = damaged.repair(None, 0, Vec::new()).unwrap();
        assert_eq!(repaired.discarded, <[&str; 0]>::default(), "{key:?}");
        assert_eq!(listed(&directory(repaired.files), 0), before, "{key:?}");
    }
}

/// A directory whose log has lost the last entries that the backend has, and went on with others in their
/// place.
fn diverged(value: &str, entries: usize) -> Vec<DataFile> {
    let mut machine = Machine::boot(&[]);
    (0..20).for_each(|number| machine.put(&format!("old-{number:02}"), value));
    let puts = (0..9).map(|number| (format!("new-{number}"), value.to_owned()));
    continued_with(&cut(machine.files(), entries), puts)
}

#[test]
fn a_put_that_a_log_only_tells_of_replaces_no_value_a_bit_away() {
    let mut machine = Machine::boot(&[]);
    machine.put("first", "value");
    // Entries without a revision: the log that goes on makes as many as there are.
    let none = DeleteRange { key: "none".into(), ..DeleteRange::default() };
    (0..2).for_each(|_| _ = machine.call(Request::DeleteRange(none.clone())).unwrap());
    machine.put("flag", "1");
    let puts = [("flag", "0"), ("later", "value")];
    let puts = puts.map(|(key, value)| (key.to_owned(), value.to_owned()));
    let directory = directory(continued_with(&cut(machine.files(), 3), puts));
    let before = listed(&directory, 0);
    assert_eq!(before.iter().map(|kv| &kv.value[..]).collect::<Vec<_>>()[1], b"1", "{before:?}");
    assert_eq!(directory.verify(None).damage.len(), 1, "a flipped bit, or another put");
    let repaired = directory.repair(None, 0, Vec::new()).unwrap();
    assert!(repaired.warnings[0].contains("a different value"), "{:?}", repaired.warnings);
    assert_eq!(listed(&DataDir::from_files(repaired.files).unwrap(), 0), before);
}

#[test]
fn a_log_that_ends_early_and_a_backend_without_a_page_have_all_together() {
    let mut machine = Machine::boot(&[]);
    (0..60).for_each(|number| machine.put(&format!("key-{number:02}"), &"x".repeat(200)));
    let whole = machine.files();
    let damaged = directory(without_pages(cut(whole.clone(), 10), b"key-03"));
    let repaired = damaged.repair(None, 0, Vec::new()).unwrap();
    assert_eq!(listed(&directory(repaired.files), 0), listed(&directory(whole), 0));
}

#[test]
fn a_lost_page_of_keys_costs_no_lease_that_a_cut_log_does_not_tell_of() {
    let mut machine = Machine::boot(&[]);
    (0..40).for_each(|number| machine.put(&format!("key-{number:02}"), &"x".repeat(200)));
    machine.call(Request::LeaseGrant(LeaseGrant { ttl: 3600, id: 77 })).unwrap();
    let puts = (0..9).map(|number| (format!("new-{number}"), "value".to_owned()));
    let files = continued_with(&cut(machine.files(), 1), puts);
    let before = listed(&directory(files.clone()), 0);
    let damaged = directory(without_pages(files, b"key-03"));
    let repaired = directory(damaged.repair(None, 0, Vec::new()).unwrap().files);
    let leases = repaired.inspect().leases.unwrap();
    assert_eq!(leases.iter().map(|lease| lease.id).collect::<Vec<_>>(), [77]);
    assert_eq!(listed(&repaired, 0), before);
}

#[test]
fn a_lost_page_brings_no_key_back_that_was_deleted_and_compacted() {
    let mut machine = Machine::boot(&[]);
    (0..40).for_each(|number| machine.put(&format!("key-{number:02}"), &"x".repeat(200)));
    let gone = DeleteRange { key: "key-05".into(), ..DeleteRange::default() };
    machine.call(Request::DeleteRange(gone)).unwrap();
    machine.call(Request::Compact(Compact { revision: 42, physical: true })).unwrap();
    machine.put("last", "value");
    let puts = (0..9).map(|number| (format!("new-{number}"), "value".to_owned()));
    let files = continued_with(&cut(machine.files(), 1), puts);
    let before = listed(&directory(files.clone()), 0);
    let db = files.iter().find(|file| file.path == DB).unwrap();
    // One at a time: the others may be free, and hold what was there before.
    for page in leaves_with(db, b"key-03") {
        let lost = changed(db, |bytes| bytes[page * 4096..][..4096].fill(0));
        let files = files.iter().map(|file| if file.path == DB { &lost } else { file });
        let repaired = directory(files.cloned().collect()).repair(None, 0, Vec::new()).unwrap();
        assert_eq!(repaired.discarded, <[&str; 0]>::default());
        assert_eq!(listed(&directory(repaired.files), 0), before, "page {page}");
    }
}

#[test]
fn what_only_a_lost_page_told_apart_from_a_cut_log_is_listed() {
    let mut machine = Machine::boot(&[]);
    let beat = Put { key: "beat".into(), value: "x".repeat(100).into(), ..Put::default() };
    (0..60).for_each(|_| _ = machine.call(Request::Put(beat.clone())).unwrap());
    let only = Put { key: "only".into(), value: "value".into(), ..Put::default() };
    let success = vec![Operation::Put(beat), Operation::Put(only)];
    machine.call(Request::Txn(Txn { success, ..Txn::default() })).unwrap();
    let beats = (0..40).map(|_| ("beat".to_owned(), "x".repeat(100)));
    let files = continued_with(&cut(machine.files(), 1), beats);
    assert_eq!(listed(&directory(files.clone()), 0).len(), 2, "the log has one of them");
    let repaired = directory(without_pages(files, b"only")).repair(None, 0, Vec::new()).unwrap();
    assert!(repaired.discarded.concat().contains("revisions 62 to"), "{:?}", repaired.discarded);
}

#[test]
fn a_store_that_is_compacted_beyond_what_its_cut_log_makes_is_clean() {
    let mut machine = Machine::boot(&diverged("value", 5));
    (0..40).for_each(|_| machine.tick());
    let revision = directory(machine.files()).state().unwrap().store().revision();
    machine.call(Request::Compact(Compact { revision, physical: true })).unwrap();
    assert_eq!(directory(machine.files()).verify(None).damage, []);
}

#[test]
fn what_a_backend_has_of_entries_that_were_taken_back_is_no_damage_and_stays() {
    let directory = directory(diverged("value", 2));
    let found = directory.verify(None);
    assert_eq!(found.damage, []);
    assert!(found.not_checked.concat().contains("a different history"), "{:?}", found.not_checked);
    let repaired =
        DataDir::from_files(directory.repair(None, 0, Vec::new()).unwrap().files).unwrap();
    assert_eq!(listed(&repaired, 0), listed(&directory, 0));
}

#[test]
fn a_log_that_was_cut_puts_right_a_damaged_value_from_before_that() {
    let files = diverged("value", 2);
    let before = listed(&directory(files.clone()), 0);
    let damaged = directory(with_db_changed(files, b"old-03", |key| key[5] ^= 64));
    let repaired = damaged.repair(None, 0, Vec::new()).unwrap();
    assert_eq!(repaired.discarded, <[&str; 0]>::default());
    assert_eq!(listed(&directory(repaired.files), 0), before);
}

/// A directory whose log has lost entries, before and after a repair that was for the lost pages with a key.
fn without_pages_of(
    key: &[u8],
    entries: usize,
) -> (Vec<KeyValue>, Vec<KeyValue>, Vec<phrase::Phrase>) {
    let files = diverged(&"x".repeat(500), entries);
    let before = listed(&directory(files.clone()), 0);
    let repaired = directory(without_pages(files, key)).repair(None, 0, Vec::new()).unwrap();
    (before, listed(&directory(repaired.files), 0), repaired.discarded)
}

#[test]
fn a_log_that_was_cut_makes_a_lost_page_again_from_before_that() {
    let (before, after, discarded) = without_pages_of(b"old-03", 2);
    assert_eq!((after, discarded), (before, Vec::new()));
}

#[test]
fn a_lost_page_lets_no_log_take_back_what_the_other_pages_have() {
    let (before, after, discarded) = without_pages_of(b"old-16", 5);
    assert_ne!(discarded, <[&str; 0]>::default(), "what the page had is listed");
    assert!(after.iter().all(|kv| before.contains(kv)), "nothing else than before: {after:?}");
    assert!(after.iter().any(|kv| kv.key == "old-19"), "an entry that the log has not");
}

#[test]
fn old_page_inside_a_value_is_restored_after_the_log_was_cut() {
    let mut machine = Machine::boot(&[]);
    (0..20).for_each(|number| machine.put(&format!("old-{number:02}"), "value"));
    let large = format!("{}an overflow page{}", "x".repeat(4_000), "x".repeat(900));
    let puts = (0..30).map(|number| {
        (format!("new-{number:02}"), if number == 27 { &large } else { "value" }.to_owned())
    });
    let files = continued_with(&cut(machine.files(), 5), puts);
    let before = listed(&directory(files.clone()), 0);
    // The header of a leaf, as etcd 3.4 wrote it, and one whose first byte matches the value.
    for page in [8, b'a'] {
        let header = [page, 0, 0, 0, 0, 0, 0, 0, 2, 0, 10, 0, 0, 0, 0, 0];
        // Without its last entry, the WAL does not end at the database's revision.
        let damaged = with_db_changed(cut(files.clone(), 1), b"an overflow page", |bytes| {
            bytes[..16].copy_from_slice(&header);
        });
        let repaired = directory(damaged).repair(None, 0, Vec::new()).unwrap();
        assert_eq!(listed(&directory(repaired.files), 0), before, "page {page}");
    }
}
