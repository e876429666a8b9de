//! Tests `repair` on WAL records with a damaged checksum, header or body.

use crate::fixtures::{DB, WAL, listed, without_pages};

use crate::machine::{Machine, changed, directory};
use etcd_datadir::DataFile;

#[test]
fn entries_behind_one_that_cannot_be_read_make_a_lost_page_again() {
    let mut machine = Machine::boot(&[]);
    (0..60).for_each(|number| machine.put(&format!("key-{number:02}"), &"x".repeat(200)));
    let mut files = machine.files();
    let before = listed(&directory(files.clone()), 0);
    let log = files.iter_mut().find(|file| file.path == WAL).unwrap();
    let mut bytes = log.kept().unwrap().to_vec();
    let at = bytes.windows(6).position(|bytes| bytes == b"key-09").unwrap();
    bytes[at..at + 40].fill(0);
    *log = DataFile::new(WAL, bytes, log.len());
    let damaged = directory(without_pages(files, b"key-40"));
    let repaired = damaged.repair(None, 0, Vec::new()).unwrap();
    assert_eq!(repaired.discarded, <[&str; 0]>::default(), "{:?}", repaired.done);
    assert_eq!(listed(&directory(repaired.files), 0), before);
}

#[test]
fn a_flipped_bit_of_a_records_checksum_is_turned_back() {
    let mut machine = Machine::boot(&[]);
    (0..9).for_each(|number| machine.put(&format!("key-{number}"), "value"));
    let files = machine.files();
    let whole = directory(files.clone());
    let puts: Vec<u64> =
        whole.log().filter(|record| record.kind == "entry").map(|record| record.offset).collect();
    // Behind the header of eight bytes and the record's kind stands the checksum, seven bits a byte.
    let flips = puts.iter().flat_map(|at| [0, 6, 7, 20].map(|bit| (*at, bit)));
    for (offset, bit) in flips.step_by(reference::by_tier(7, 1)) {
        let mut files = files.clone();
        let log = files.iter_mut().find(|file| file.path == WAL).unwrap();
        let at = usize::try_from(offset).unwrap() + 11 + bit / 7;
        *log = changed(log, |bytes| bytes[at] ^= 1 << (bit % 7));
        let repaired = directory(files).repair(None, 0, Vec::new()).unwrap();
        assert!(repaired.done[0].contains("corrected flipped bit"), "{offset} {bit}: {repaired:?}");
        assert_eq!(repaired.discarded, <[&str; 0]>::default(), "{offset} {bit}");
    }
}

#[test]
fn any_flipped_bit_of_a_records_header_is_turned_back() {
    let mut machine = Machine::boot(&[]);
    (0..5).for_each(|number| machine.put(&format!("key-{number}"), "value"));
    let mut files = machine.files();
    let whole = listed(&directory(files.clone()), 0);
    files.retain(|file| file.path != DB);
    let headers: Vec<u64> = directory(files.clone()).log().map(|record| record.offset).collect();
    let flips = headers.into_iter().flat_map(|at| (0..64).map(move |bit| (at, bit)));
    for (at, bit) in flips.step_by(reference::by_tier(7, 1)) {
        let mut files = files.clone();
        let log = files.iter_mut().find(|file| file.path == WAL).unwrap();
        let mut bytes = log.kept().unwrap().to_vec();
        bytes[usize::try_from(at).unwrap() + bit / 8] ^= 1 << (bit % 8);
        *log = DataFile::new(WAL, bytes, log.len());
        let repaired = directory(files).repair(None, 0, Vec::new()).unwrap();
        assert!(
            repaired.done.concat().contains("corrected flipped bit"),
            "{at}, {bit}: {repaired:?}"
        );
        assert_eq!(listed(&directory(repaired.files), 0), whole, "{at}, bit {bit}");
    }
}
