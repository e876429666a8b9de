//! Tests that following the advice of `verify` loses nothing that `repair` keeps, and that one repair is enough.

use etcd::request::{Compact, Request};
use etcd_datadir::{DataDir, DataFile, ExportAs, ExportError, PATCH_SUFFIX, Verdict, WRITE_MARKER};

use crate::corpus;
use crate::fixtures::{DB, WAL, after_a_restore, listed, with_db_changed, without_pages};
use crate::machine::{Machine, changed, directory};
use crate::releases::{remedy, verify};

fn repaired(source: &DataDir) -> DataDir {
    directory(source.repair(None, 0, Vec::new()).unwrap().files)
}

#[reference::test]
fn advice_names_no_release_that_would_cut_the_wal() {
    let Some(folder) = corpus::folder() else { return };
    let source = corpus::open(&folder, "E07_wal_huge_len");
    assert_eq!(
        verify(&source, "3.5.33").verdict,
        Verdict::Repairs,
        "it starts, without the later records"
    );
    let found = source.verify(None);
    assert!(remedy(&found).starts_with("`quorarium repair`"), "{found:?}");
    assert!(found.damage[0].detail.contains("but the next record begins after"), "{found:?}");
}

#[test]
fn advice_never_removes_a_directory_whose_database_has_keys() {
    let mut machine = Machine::boot(&[]);
    machine.put("only", "copy");
    let files = machine.files();
    let first_entry = directory(files.clone()).log().find(|record| record.kind == "entry").unwrap();
    for end in [first_entry.offset, first_entry.offset + 20] {
        let cut = |file: &DataFile| if file.path == WAL { file.until(end) } else { file.clone() };
        let source = directory(files.iter().map(cut).collect());
        assert!(remedy(&source.verify(None)).starts_with("`quorarium repair`"), "{end}");
        assert_eq!(listed(&repaired(&source), 0)[0].value, "copy");
    }
}

#[test]
fn advice_never_removes_a_database_that_has_keys_and_does_not_open() {
    let mut machine = Machine::boot(&[]);
    machine.put("only", "copy");
    let files = directory(machine.files()).export(ExportAs::Directory, Vec::new()).unwrap().files;
    let db = files.iter().find(|file| file.path == DB).unwrap();
    let mut bytes = db.range(0, db.len()).unwrap().to_vec();
    bytes[..2 * 4096].fill(0);
    let end = bytes.windows(4).position(|value| value == b"copy").unwrap() + 4;
    assert!(end <= 4 * 4096, "a new database has four pages");
    for len in [end, bytes.len().min(4 * 4096)] {
        let source = directory(vec![DataFile::new(DB, bytes[..len].to_vec(), len as u64)]);
        assert!(!remedy(&source.verify(None)).contains("remove the directory"), "{len}");
    }
}

#[test]
fn advice_for_an_unfinished_write_is_to_start_the_stand_in() {
    let mut machine = Machine::boot(&[]);
    machine.put("old", "value");
    let mark = |bytes: &mut Vec<u8>| bytes[..WRITE_MARKER.len()].copy_from_slice(WRITE_MARKER);
    let marked = |file: &DataFile| if file.path == DB { changed(file, mark) } else { file.clone() };
    let mut files: Vec<DataFile> = machine.files().iter().map(marked).collect();
    let without_journal = directory(files.clone());
    assert_eq!(listed(&repaired(&without_journal), 0).len(), 1, "the old data is all there is");
    files.push(DataFile::new(format!("{DB}{PATCH_SUFFIX}"), vec![1], 0));
    let source = directory(files);
    assert!(remedy(&source.verify(None)).starts_with("start the stand-in"));
    let refused = source.repair(None, 0, Vec::new()).unwrap_err();
    assert_eq!(refused, ExportError::UnfinishedWrite.into());
    let refused = source.export(ExportAs::Snapshot, Vec::new()).unwrap_err();
    assert_eq!(refused, ExportError::UnfinishedWrite);
}

#[test]
fn broken_copy_with_entries_after_a_hole_is_named() {
    let mut machine = Machine::boot(&[]);
    (0..40).for_each(|number| machine.put(&format!("name-{number}"), "value"));
    let files = machine.files();
    let segment = files.iter().find(|file| file.path == WAL).unwrap();
    let with_hole = changed(segment, |bytes| bytes[1024..1536].fill(0));
    for suffix in [".broken", ".broken.1"] {
        let copy = with_hole.at(format!("{WAL}{suffix}"));
        let source = directory(files.iter().cloned().chain([copy]).collect());
        let found = source.verify(None);
        assert!(found.is_clean(), "{found:?}");
        for warnings in [found.warnings, source.repair(None, 0, Vec::new()).unwrap().warnings] {
            let is_it = |one: &&phrase::Phrase| one.contains(" to 44, which a server has cut off");
            assert_eq!(warnings.iter().filter(is_it).count(), 1, "{warnings:?}");
        }
    }
}

#[reference::test]
fn repair_of_a_lost_page_of_a_kubernetes_member_is_accepted_by_verify() {
    let Some(folder) = reference::data("reports4") else { return };
    let source = corpus::open(&folder, "zeroed-page");
    assert_eq!(listed(&repaired(&source), 0).len(), 115, "as real etcd serves");
    for page in [92, 95, 98, 101] {
        let zero = |bytes: &mut Vec<u8>| bytes[page * 4096..][..4096].fill(0);
        let damage =
            |file: &DataFile| if file.path == DB { changed(file, zero) } else { file.clone() };
        let found = repaired(&directory(source.files().iter().map(damage).collect())).verify(None);
        assert!(found.is_clean() && found.advice.is_none(), "page {page}: {found:?}");
    }
}

#[test]
fn repair_leaves_a_gap_that_stays_a_warning_while_a_server_continues() {
    let mut machine = after_a_restore();
    let value = |number: usize| format!("value-{number:02}{}", ".".repeat(500));
    (0..40).for_each(|number| machine.put("hot", &value(number)));
    let mut files = without_pages(machine.files(), b"value-20");
    files.retain(|file| file.path != WAL);
    let first = repaired(&directory(files));
    let mut server = Machine::boot(first.files());
    (40..45).for_each(|number| server.put("hot", &value(number)));
    for later in [first, directory(server.files())] {
        let found = later.verify(None);
        assert!(found.is_clean(), "{found:?}");
        assert!(
            found.warnings.concat().contains("could not restore the whole history"),
            "{found:?}"
        );
    }
    let damaged = directory(without_pages(server.files(), b"value-05"));
    assert!(!damaged.verify(None).is_clean(), "new damage is still found");
}

#[test]
fn repair_recovers_the_keys_of_a_renamed_bucket_without_a_wal() {
    let mut machine = Machine::boot(&[]);
    (0..40).for_each(|number| machine.put(&format!("name-{number}"), &"value".repeat(20)));
    let source = directory(machine.files());
    for form in [ExportAs::Snapshot, ExportAs::Directory] {
        let files = source.export(form, Vec::new()).unwrap().files;
        let db = files.iter().find(|file| form == ExportAs::Snapshot || file.path == DB).unwrap();
        // One bit still identifies the bucket, and two bits do not.
        for bits in [0b1, 0b11] {
            let mut bytes = db.range(0, db.len()).unwrap().to_vec();
            let at = bytes.windows(3).position(|name| name == b"key").unwrap();
            bytes[at + 2] ^= bits;
            let damaged = directory(vec![DataFile::new(&db.path, bytes, db.len())]);
            assert!(damaged.export(form, Vec::new()).is_err(), "{form:?}, {bits}");
            assert_eq!(listed(&repaired(&damaged), 0), listed(&source, 0), "{form:?}, {bits}");
        }
    }
}

#[test]
fn repair_without_a_wal_runs_no_compaction_beyond_the_last_revision() {
    let mut machine = Machine::boot(&[]);
    (0..10).for_each(|number| machine.put("count", &number.to_string()));
    machine.call(Request::Compact(Compact { revision: 4, physical: true })).unwrap();
    let name = b"scheduledCompactRev";
    let mut files = with_db_changed(machine.files(), name, |row| row[name.len() + 3] ^= 1);
    files.retain(|file| file.path == DB);
    for source in [directory(files.clone()), directory(vec![files[0].at("backup.db".into())])] {
        let refused = source.export(ExportAs::Snapshot, Vec::new()).unwrap_err();
        assert_eq!(refused, ExportError::Omission);
        assert_eq!(listed(&repaired(&source), 5)[0].value, "3");
    }
}
