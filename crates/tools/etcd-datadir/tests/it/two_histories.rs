//! Tests a restored database inside a live data directory. Every command must use either the WAL's history or the
//! database's history, never a mix.

use etcd::request::{KeyValue, Request};
use etcd_datadir::{DataDir, DataFile, ExportAs};

use crate::fixtures::{listed, restored};
use crate::machine::{Machine, directory};

const DB: &str = "member/snap/db";
/// The last entries of the live log.
const LIVE_WRITES: u64 = 10;

/// The files of a server that goes on from `start`, and the files restored from one of its backups.
fn live_and_restored(start: &[DataFile]) -> (Vec<DataFile>, Vec<DataFile>) {
    let mut live = Machine::boot(start);
    (0..3).for_each(|number| live.put(&format!("saved-{number}"), "value"));
    let saved = restored(&directory(live.files()));
    live.call(Request::delete("saved-1")).unwrap();
    (0..6).for_each(|number| live.put(&format!("live-{number}"), "value"));
    (live.files(), saved)
}

/// Directories whose log is the whole history, lacks its beginning, and follows an earlier restore.
fn starts() -> [Vec<DataFile>; 3] {
    let mut first = Machine::boot(&[]);
    first.put("first", "value");
    let first = directory(first.files());
    [Vec::new(), first.export(ExportAs::Directory, Vec::new()).unwrap().files, restored(&first)]
}

fn with_database(live: &[DataFile], other: &[DataFile]) -> DataDir {
    let rest = live.iter().filter(|file| file.path != DB);
    directory(rest.chain(other.iter().filter(|file| file.path == DB)).cloned().collect())
}

fn keys(files: &[DataFile]) -> Vec<KeyValue> {
    listed(&directory(files.to_vec()), 0)
}

/// `own` are the writes of the restored server before its database is copied.
fn assert_never_merged(start: &[DataFile], own: &[u32], prefix: &str) {
    let (live, saved) = live_and_restored(start);
    for &own in own {
        let mut other = saved.clone();
        if own > 0 {
            let mut machine = Machine::boot(&saved);
            (0..own).for_each(|number| machine.put(&format!("{prefix}-{number}"), "value"));
            other = machine.files();
        }
        let (mixed, histories) = (with_database(&live, &other), [keys(&live), keys(&other)]);
        let case = format!("{own} writes to {prefix}, {} files at the start", start.len());
        let repaired = mixed.repair(None, 0, Vec::new()).unwrap();
        let found = mixed.inspect();
        let (index, last) = (found.consistent_index.unwrap(), found.wal.unwrap().last_index);
        // A partial log whose puts all come after the database: a server that is killed early leaves the same files.
        if let Some(doubt) =
            mixed.history_warning().filter(|it| it.contains("none of the WAL's writes"))
        {
            assert!(!start.is_empty() && index + LIVE_WRITES <= last, "{case}");
            assert!(
                repaired.warnings.contains(&doubt) && mixed.verify(None).warnings.contains(&doubt),
                "{case}"
            );
            continue;
        }
        assert!(
            histories.contains(&keys(&repaired.files)),
            "repair, {case}: {:?}",
            keys(&repaired.files)
        );
        // A database that is ahead of a partial log may as well be a later copy of the own one.
        let is_ahead = index > last;
        let is_named = !repaired.discarded.is_empty();
        assert!(is_named || (is_ahead && !start.is_empty()), "the other history is named, {case}");
        // A database that is behind the log's snapshot is an error.
        if let Ok(exported) = mixed.export(ExportAs::Snapshot, Vec::new()) {
            assert!(histories.contains(&keys(&exported.files)), "export, {case}");
            assert_eq!(listed(&mixed, 0), keys(&exported.files), "get, {case}");
        }
    }
}

#[test]
fn a_database_that_was_just_restored_is_not_merged_with_the_log() {
    for start in starts() {
        assert_never_merged(&start, &[0], "own");
    }
}

/// With each write the consistent index moves on: behind the log's last entry, at it, and ahead of it.
#[test]
#[ignore = "long tier: slow"]
fn a_restored_database_that_has_served_is_not_merged_at_any_index() {
    for start in starts() {
        // The second prefix is as long as the live server's prefix.
        for prefix in ["restored", "copy"] {
            assert_never_merged(&start, &(1..14).collect::<Vec<_>>(), prefix);
        }
    }
}

#[test]
fn a_backup_of_a_restored_store_is_not_merged_silently_whatever_it_contains() {
    let start = &starts()[2];
    for keys in [&["a"][..], &["n", "n", "a", "n"]] {
        let mut live = Machine::boot(start);
        for key in keys {
            live.put(key, "1");
        }
        let saved = restored(&directory(live.files()));
        live.put("e", "1");
        let mixed = with_database(&live.files(), &saved);
        assert!(
            mixed.verify(None).warnings.contains(&mixed.history_warning().unwrap()),
            "{keys:?}"
        );
    }
}

#[test]
fn an_older_copy_of_the_own_database_is_one_history_with_the_log() {
    for start in starts() {
        let mut live = Machine::boot(&start);
        live.put("a", "1");
        let older = live.files();
        (0..3).for_each(|number| live.put("a", &number.to_string()));
        let source = with_database(&live.files(), &older);
        assert_eq!((source.history_warning(), listed(&source, 0)), (None, keys(&live.files())));
        assert!(source.verify(None).is_clean(), "{:#?}", source.verify(None));
    }
}
