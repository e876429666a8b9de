//! Tests that following the advice of `verify` loses nothing that `repair` keeps, and that one repair is enough.

use etcd_datadir::{DataDir, DataFile, Verdict};

use crate::corpus;
use crate::fixtures::{DB, WAL, after_a_restore, listed, without_pages};
use crate::machine::{Machine, changed, directory};
use crate::releases::{remedy, verify};

fn repaired(source: &DataDir) -> DataDir {
    directory(source.repair(None, 0, Vec::new()).unwrap().files)
}

#[test]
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
