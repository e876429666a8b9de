//! Tests `verify` and `repair` on databases with damaged rows or lost pages.

use crate::fixtures::{
    DB, after_a_restore, continued_with, leaves_with, listed, with_db_changed,
    without_earlier_commits,
};

use crate::machine::{Machine, changed, directory};
use etcd::mvcc::Revision;
use etcd::request::{LeaseGrant, Request};
use etcd_datadir::{DataFile, ExportAs, ExportError, Verdict};

/// Real servers of 3.4.23 start with such a store, and die when somebody asks for the key.
#[test]
fn a_revision_that_a_search_does_not_find_is_told() {
    let mut machine = after_a_restore();
    machine.put("c", "new");
    let revision = Revision::new(13, 0).to_bytes();
    let files = with_db_changed(machine.files(), &revision, |key| key[8] ^= 1);
    let found = directory(files).verify(None);
    let deadly = found.lost.iter().filter(|lost| lost.detail.contains("panics when it is read"));
    assert_eq!((found.verdict, deadly.count()), (Verdict::Boots, 1), "{:#?}", found.lost);
}

#[test]
fn element_count_that_hides_the_last_rows_is_found_without_a_wal() {
    let mut machine = Machine::boot(&[]);
    (0..40).for_each(|number| machine.put(&format!("key-{number:02}"), &"long".repeat(50)));
    let database = machine.files().into_iter().find(|file| file.path == DB).unwrap();
    let lower = |bytes: &mut Vec<u8>| {
        for page in leaves_with(&database, b"key-39") {
            bytes[page * 4096 + 10] -= 1;
        }
    };
    let damaged = directory(vec![changed(&database, lower)]);
    assert_eq!(listed(&damaged, 0).len(), 39);
    let found = damaged.verify(None);
    assert_eq!(
        (
            found.verdict,
            found.damage.iter().filter(|it| it.detail.contains("header counts")).count()
        ),
        (Verdict::Boots, 1)
    );
    let refused = damaged.export(ExportAs::Snapshot, Vec::new()).unwrap_err();
    assert_eq!(refused, ExportError::Omission);
    let repaired = directory(damaged.repair(None, 0, Vec::new()).unwrap().files);
    assert_eq!(listed(&repaired, 0), listed(&directory(vec![database.clone()]), 0));
}

#[test]
fn element_count_that_hides_a_lease_is_reported_or_repaired() {
    let mut machine = Machine::boot(&[]);
    machine.put("key", "value");
    for id in [0x1111_1111, 0x2222_2222] {
        machine.call(Request::LeaseGrant(LeaseGrant { ttl: 3600, id })).unwrap();
    }
    // The inline page has two leaf elements, and the first has a key of 8 bytes at position 32.
    let header = [2, 0, 2, 0, 0, 0, 0, 0, 0, 0, 0, 0, 32, 0, 0, 0, 8];
    let files = with_db_changed(machine.files(), &header, |page| page[2] = 1);
    let leases = |files| directory(files).backend().unwrap().leases().unwrap().len();
    assert_eq!(leases(files.clone()), 1);
    assert_eq!(leases(directory(files.clone()).repair(None, 0, Vec::new()).unwrap().files), 2);
    let database = files.into_iter().find(|file| file.path == DB).unwrap();
    for path in [DB, "db"] {
        let repaired =
            directory(vec![database.at(path.into())]).repair(None, 0, Vec::new()).unwrap();
        let discarded = repaired.discarded.concat();
        assert!(
            discarded.contains("lease") && discarded.contains("header counts 1"),
            "{discarded}"
        );
    }
}

#[test]
fn several_damaged_values_are_put_right() {
    let puts = |keys: &'static str| {
        (0..20).map(move |number| (format!("{keys}-{number:02}"), "of some length".to_owned()))
    };
    // The others are of another term.
    let files = continued_with(&continued_with(&[], puts("first")), puts("later"));
    let before = listed(&directory(files.clone()), 0);
    for keys in [["first-07", "first-11", "first-12"], ["later-07", "later-11", "later-12"]] {
        let damage =
            |files, key: &str| with_db_changed(files, key.as_bytes(), |row| row[20..23].fill(0));
        let damaged = directory(keys.into_iter().fold(files.clone(), damage));
        assert_eq!(damaged.verify(None).damage.len(), 3, "{keys:?}");
        let repaired = damaged.repair(None, 0, Vec::new()).unwrap();
        assert_eq!(repaired.discarded, <[&str; 0]>::default(), "{keys:?}");
        assert_eq!(listed(&directory(repaired.files), 0), before, "{keys:?}");
    }
}

#[test]
fn a_flipped_bit_in_the_name_of_a_bucket_or_of_the_consistent_index_costs_nothing() {
    let mut machine = Machine::boot(&[]);
    (0..9).for_each(|number| machine.put(&format!("key-{number}"), "value"));
    machine.call(Request::LeaseGrant(LeaseGrant { ttl: 3600, id: 77 })).unwrap();
    let files = machine.files();
    let before = listed(&directory(files.clone()), 0);
    for name in [&b"lease"[..], b"cluster", b"members", b"meta", b"consistent_index"] {
        let damaged = directory(with_db_changed(files.clone(), name, |name| name[2] ^= 4));
        let repaired = directory(damaged.repair(None, 0, Vec::new()).unwrap().files);
        let leases = repaired.inspect().leases.unwrap();
        let name = String::from_utf8_lossy(name);
        assert_eq!(leases.iter().map(|lease| lease.id).collect::<Vec<_>>(), [77], "{name}");
        assert_eq!(listed(&repaired, 0), before, "{name}");
    }
}

#[test]
fn a_row_under_a_flipped_revision_hides_nothing_and_gets_its_own_back() {
    let mut machine = after_a_restore();
    (0..60).for_each(|number| machine.put(&format!("key-{number:02}"), &"x".repeat(200)));
    let files = machine.files();
    let before = listed(&directory(files.clone()), 0);
    // In all places of a page, the last one too.
    let revisions = (14..70).step_by(reference::by_tier(7, 1));
    let rows = revisions.map(|revision| (revision, 21)).chain([(40, 3), (40, 60)]);
    for (revision, bit) in rows {
        let name = Revision::new(revision, 0).to_bytes();
        let damaged =
            with_db_changed(files.clone(), &name, |name| name[bit / 8] ^= 0x80 >> (bit % 8));
        let repaired = directory(damaged).repair(None, 0, Vec::new()).unwrap();
        assert_eq!(listed(&directory(repaired.files), 0), before, "{revision}, bit {bit}");
    }
}

#[test]
fn revisions_whose_way_is_lost_are_kept_from_where_they_lie() {
    let mut machine = after_a_restore();
    (0..300).for_each(|number| machine.put(&format!("key-{number:03}"), &"x".repeat(1_000)));
    let mut files = without_earlier_commits(machine.files());
    let before = listed(&directory(files.clone()), 0);
    let db = files.iter_mut().find(|file| file.path == DB).unwrap();
    *db = changed(db, |bytes| {
        let is_branch = |page: &&mut [u8]| page[8..10] == [1, 0];
        bytes.chunks_mut(4096).filter(is_branch).for_each(|page| page.fill(0));
    });
    let repaired = directory(files).repair(None, 0, Vec::new()).unwrap();
    assert!(
        repaired.discarded.concat().contains("revisions from other pages"),
        "{:?}",
        repaired.discarded
    );
    assert_eq!(listed(&directory(repaired.files), 0), before);
}

/// A directory whose log is not its whole history, and the same with pages that cannot be read: those
/// of these keys.
fn before_and_after_a_loss(keys: &[&[u8]]) -> (Vec<DataFile>, Vec<DataFile>) {
    let mut machine = after_a_restore();
    let key = |number| format!("key-{number:02}");
    (0..40).for_each(|number| machine.put(&key(number), &"x".repeat(500)));
    (0..9).for_each(|number| machine.put(&key(number), "again"));
    let before = machine.files();
    let mut files = without_earlier_commits(before.clone());
    let db = files.iter_mut().find(|file| file.path == DB).unwrap();
    let pages: Vec<usize> = keys.iter().flat_map(|key| leaves_with(db, key)).collect();
    *db = changed(db, |bytes| pages.iter().for_each(|page| bytes[page * 4096 + 8] = 0));
    (before, files)
}

#[test]
fn what_a_backend_has_lost_is_made_again_by_a_log_whose_entries_fit_there() {
    let (before, files) = before_and_after_a_loss(&[b"key-21"]);
    let repaired = directory(files).repair(None, 0, Vec::new()).unwrap();
    assert_eq!(repaired.discarded, [""; 0], "{:?}", repaired.done);
    let hash = |files| directory(files).state().unwrap().hash_kv(0);
    assert_eq!(hash(repaired.files), hash(before), "every revision is there");
}

#[test]
fn nothing_is_made_again_on_a_state_that_has_lost_something() {
    let (_, files) = before_and_after_a_loss(&[b"key-00", b"key-21"]);
    let repaired = directory(files).repair(None, 0, Vec::new()).unwrap();
    let lost = repaired.discarded.iter().filter(|words| words.contains("invalid type"));
    assert_eq!(lost.count(), 3, "key-00 was put twice: {:?}", repaired.discarded);
}

#[test]
fn of_a_backend_with_a_page_that_cannot_be_read_the_others_are_kept() {
    let (_, mut files) = before_and_after_a_loss(&[b"key-21"]);
    files.retain(|file| !file.path.starts_with("member/wal/"));
    let repaired = directory(files).repair(None, 0, Vec::new()).unwrap();
    let lost = repaired.discarded.iter().find(|words| words.contains("invalid type")).unwrap();
    let words = lost.split([' ', ':']).collect::<Vec<_>>();
    let ["member/snap/db", "", "revisions", from, "to", to, ..] = words[..] else {
        panic!("{lost}")
    };
    let [from, to] = [from, to].map(|revision| revision.parse::<i64>().unwrap());
    let repaired = directory(repaired.files);
    let is_kept = |number: usize| {
        let key = format!("key-{number:02}");
        listed(&repaired, 0).iter().any(|kv| kv.key == key.as_bytes())
    };
    let gone = (0..40).filter(|number| !is_kept(*number)).collect::<Vec<_>>();
    assert!(
        gone.contains(&21) && gone.len() == usize::try_from(to - from).unwrap() + 1,
        "{gone:?}"
    );
}

#[test]
fn revisions_that_a_backend_only_says_to_have_are_made_again_from_the_log() {
    let mut machine = Machine::boot(&[]);
    machine.put("a", "first");
    let older = machine.files().into_iter().find(|file| file.path == DB).unwrap();
    machine.put("b", "second");
    let mut files = machine.files();
    let db = files.iter_mut().find(|file| file.path == DB).unwrap();
    let index = |db: &DataFile| directory(vec![db.clone()]).state().unwrap().backend_index();
    let (before, now) = (index(&older).to_be_bytes(), index(db).to_be_bytes());
    let says = |index: [u8; 8]| [&b"consistent_index"[..], &index].concat();
    *db = changed(&older, |bytes| {
        let found = bytes.windows(24).enumerate().filter(|(_, at)| *at == says(before));
        let found = found.map(|(at, _)| at).collect::<Vec<_>>();
        for at in found {
            bytes[at..at + 24].copy_from_slice(&says(now));
        }
    });
    let damaged = directory(files);
    assert_eq!(damaged.verify(None).lost[0].revision, Some(3));
    let repaired = directory(damaged.repair(None, 0, Vec::new()).unwrap().files);
    assert_eq!(listed(&repaired, 0).len(), 2, "both keys");
}
