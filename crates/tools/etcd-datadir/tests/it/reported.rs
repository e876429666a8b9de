//! Tests kinds of directories that users have reported, against the way that real etcd handles them. Each test
//! represents one kind.

use crate::corpus;
use crate::machine::changed;
use crate::releases::{cause, remedy, verify};
use etcd_datadir::{DamageKind, DataDir, Repaired, Verdict};

/// The directory of a report, or `None` after saying that the test is skipped.
fn reported(name: &str) -> Option<DataDir> {
    let folder = reference::data("reports2")?;
    let is_file = name.ends_with(".db");
    Some(if is_file { corpus::open_file(&folder, name) } else { corpus::open(&folder, name) })
}

fn repaired(directory: &DataDir) -> (Repaired, DataDir) {
    let repaired = directory.repair(None, 0, Vec::new()).unwrap();
    let directory = DataDir::from_files(repaired.files.clone()).unwrap();
    (repaired, directory)
}

/// Revision and hash, as `etcdctl endpoint hashkv` gives them.
fn hash(directory: &DataDir) -> (i64, u32) {
    let state = directory.state().unwrap();
    (state.store().revision(), state.hash_kv(0).unwrap().hash)
}

#[reference::test]
fn a_snapshot_restored_next_to_the_log_of_before_is_reported_and_brings_nothing_back() {
    let Some(directory) = reported("restored-beside-old-log-called-clean") else { return };
    assert_eq!(hash(&directory), (6, 232_946_175), "the log alone: `web` stays deleted");
    let found = directory.verify(None);
    assert_eq!(found.revision(), Some(7), "3.5.30 mixes the two");
    assert_eq!(found.verdict, Verdict::Boots);
    assert_eq!(found.damage[0].kind, DamageKind::OtherStore, "{found:#?}");
    assert!(
        cause(&found).contains("deleted keys and writes made after the snapshot reappear"),
        "{found:#?}"
    );
    assert!(remedy(&found).contains("with an empty --wal-dir"), "{found:#?}");
    let (repaired, new) = repaired(&directory);
    assert!(repaired.warnings[0].contains("without the old --wal-dir"), "{repaired:?}");
    assert_eq!(hash(&new), (6, 232_946_175), "the log, which is the whole history");
    assert!(new.verify(None).is_clean(), "{:#?}", new.verify(None));
}

#[reference::test]
fn a_directory_of_etcd_2_is_healthy_and_keeps_its_writes() {
    let Some(directory) = reported("etcd2-directory-called-damaged") else { return };
    let found = directory.verify(None);
    assert!(found.is_clean() && found.verdict == Verdict::Boots, "{found:#?}");
    assert!(
        found.warnings[0].contains("one minor version at a time, from 2.3 through 3.0"),
        "{found:#?}"
    );
    let (repaired, new) = repaired(&directory);
    assert_eq!(repaired.discarded, [""; 0]);
    assert_eq!(new.log().count(), directory.log().count(), "every record is there");
    let found = verify(&directory, "3.6.5");
    assert_eq!(found.verdict, Verdict::Refuses);
    assert!(remedy(&found).contains("etcdctl migrate"), "{found:#?}");
}

#[reference::test]
fn a_damaged_log_of_etcd_2_is_cut_and_keeps_what_precedes_the_damage() {
    let Some(directory) = reported("etcd2-directory-called-damaged") else { return };
    // More than one bit of the ninth write.
    let damage = |bytes: &mut Vec<u8>| bytes[2060..2064].fill(0xff);
    let damaged = directory.files().iter().map(|file| changed(file, damage));
    let damaged = DataDir::from_files(damaged).unwrap();
    let (repaired, new) = repaired(&damaged);
    assert_eq!(repaired.discarded[0], "entries 19 to 25: they follow the damage");
    let last = new.log().filter_map(|record| record.index).max();
    assert_eq!((last, new.verify(None).verdict), (Some(17), Verdict::Boots));
}

#[reference::test]
fn a_database_ahead_of_the_log_keeps_clients_of_3_6_waiting() {
    let Some(directory) = reported("index-ahead-36-serves-nobody") else { return };
    let found = verify(&directory, "3.6.5");
    assert!(found.reason.contains("Clients get no response for about 6 minutes"), "{found:#?}");
    for older in ["3.4.23", "3.5.30"] {
        let found = verify(&directory, older);
        assert!(
            !found.reason.contains("Clients get no"),
            "{older} answers at once: {}",
            found.reason
        );
    }
    let (repaired, new) = repaired(&directory);
    assert_eq!(repaired.served, Some(52));
    assert!(!verify(&new, "3.6.5").reason.contains("Clients get no"));
}

#[reference::test]
fn a_log_without_its_snapshots_is_repaired_and_not_given_to_another_release() {
    let Some(directory) = reported("snapshots-deleted-advice-is-37") else { return };
    for (as_release, words) in [
        ("3.5.30", "failed to open WAL: wal: file not found"),
        ("3.4.23", "open wal error: wal: file not found"),
    ] {
        let found = verify(&directory, as_release);
        assert_eq!((found.verdict, &*found.reason), (Verdict::Refuses, words));
        assert!(cause(&found).contains("the WAL begins at entry 48"), "{found:#?}");
        assert!(remedy(&found).starts_with("`quorarium repair`"), "{found:#?}");
    }
    let (_, new) = repaired(&directory);
    assert_eq!(hash(&new), (63, 1_872_230_139), "as 3.5.30 had it before");
}

#[reference::test]
fn a_snapshot_file_with_an_alarm_comes_with_a_warning() {
    let Some(snapshot) = reported("snapshot-with-an-alarm.db") else { return };
    let found = snapshot.verify(None);
    assert!(found.warnings[0].starts_with("alarm NOSPACE"), "{found:#?}");
}

#[reference::test]
fn keys_of_api_2_are_to_be_removed_before_3_6() {
    let Some(directory) = reported("keys-of-api2-advice-in-a-circle") else { return };
    let found = verify(&directory, "3.6.5");
    assert_eq!(found.verdict, Verdict::Refuses);
    assert!(cause(&found).starts_with("found v2 keys (/app)"), "{found:#?}");
    for words in ["3.5.37 with --enable-v2 --snapshot-count=1", "etcdctl rm --recursive KEY`"] {
        assert!(remedy(&found).contains(words), "{words}: {found:#?}");
    }
    let found = directory.verify(None);
    assert!(found.warnings[0].starts_with("found v2 keys (/app)"), "{found:#?}");
}

#[reference::test]
fn a_repair_for_3_6_lists_the_keys_of_api_2_as_lost() {
    for (name, keys) in [
        (
            "etcd2-directory-called-damaged",
            "13 v2 keys, which etcd 3.6 and later do not support: /app/",
        ),
        (
            "keys-of-api2-advice-in-a-circle",
            "v2 keys, which etcd 3.6 and later do not support: /app/",
        ),
    ] {
        let Some(directory) = reported(name) else { return };
        let release = "3.6.5".parse().unwrap();
        let repaired = directory.repair(Some(release), 0, Vec::new()).unwrap();
        assert!(repaired.discarded.iter().any(|lost| lost.contains(keys)), "{name}: {repaired:#?}");
        assert_eq!(repaired.warnings, [""; 0], "{name}: the new directory has none");
        let served = directory.state().unwrap().store().revision();
        assert_eq!(repaired.served, Some(served), "{name}: keys of API 3 are all there");
    }
}

#[reference::test]
fn a_log_in_a_folder_of_its_own_is_found() {
    let Some(directory) = reported("log-on-its-own-volume-called-missing") else { return };
    let found = directory.verify(None);
    assert!(found.is_clean(), "{found:#?}");
    assert!(found.warnings[0].contains("etcd/wal/: start etcd with --wal-dir"), "{found:#?}");
    assert_eq!(hash(&directory).1, 4_005_852_802, "as the real server has it");
    let mut files = directory.files().to_vec();
    files.retain(|file| !file.path.starts_with("member/wal/"));
    let alone = DataDir::from_files(files.clone()).unwrap().verify(None);
    assert!(remedy(&alone).contains("link that directory to member/wal"), "{alone:#?}");
    // A backup inside the directory is no log of the server's.
    let log = directory.files().iter().filter(|file| file.path.starts_with("member/wal/"));
    let backup = log.clone().map(|file| file.at(format!("backup/{}", file.path)));
    let found = DataDir::from_files(files.iter().cloned().chain(backup)).unwrap();
    assert!(found.segments().is_empty(), "it stays missing");
    // Nor is the log of another member.
    let other = log.map(|file| {
        let other = changed(file, |bytes| bytes[16 + 8 + 12] ^= 1);
        other.at(file.path.replace("member/wal", "wal"))
    });
    let found = DataDir::from_files(files.into_iter().chain(other)).unwrap();
    assert!(found.segments().is_empty(), "the database does not list its member");
}

#[reference::test]
fn a_removal_after_the_snapshot_stops_3_5_0_alone() {
    let Some(directory) = reported("removal-behind-snapshot-stops-350") else { return };
    let found = verify(&directory, "3.5.0");
    assert_eq!(found.verdict, Verdict::Refuses);
    assert_eq!(found.reason, "panic: unexpected removal of unknown remote peer");
    assert_eq!(found.damage, [], "the directory is healthy");
    assert_eq!(remedy(&found), "start it with etcd 3.5.37, which accepts the directory");
    for other in ["3.5.1", "3.6.5"] {
        assert_eq!(verify(&directory, other).verdict, Verdict::Boots, "{other}");
    }
}

#[reference::test]
fn a_release_that_is_too_old_or_skips_one_is_reported() {
    let Some(directory) = reported("snapshots-deleted-advice-is-37") else { return };
    let found = verify(&directory, "3.4.23");
    assert!(remedy(&found).ends_with("repair without --as, then start etcd 3.5.37"), "{found:#?}");
    assert!(!remedy(&verify(&directory, "3.5.30")).contains("--as"));
    assert!(verify(&repaired(&directory).1, "3.5.37").is_clean(), "the advice can be followed");
    assert!(verify(&directory, "3.7.1").warnings.concat().contains("3.7.1 skips 3.6"));
    let warnings = verify(&directory, "3.6.5").warnings;
    assert!(matches!(&warnings[..], [only] if only.contains("--max-wals")), "{warnings:?}");
}
