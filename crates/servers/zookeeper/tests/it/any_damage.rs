//! Tests damage at every position in a log. `repair` must keep all recoverable data and never produce a tree that did
//! not exist.

use files::DataFile;
use zookeeper_datadir::{DataDir, RepairError, diff};

use crate::corpus;

const LOG: &str = "version-2/log.100000001";

/// A directory with five transactions, and the bytes of its log without the reserved rest.
fn whole() -> Option<(DataDir, Vec<u8>)> {
    let directory = corpus::report("member-removed-not-said")?;
    let used = directory.inspect().logs[0].bytes_used;
    let log = directory.files().iter().find(|file| file.path == LOG).unwrap();
    let bytes = log.range(0, used).unwrap().to_vec();
    Some((directory, bytes))
}

fn with_log(whole: &DataDir, bytes: Vec<u8>) -> DataDir {
    let len = bytes.len() as u64;
    let others = whole.files().iter().filter(|file| file.path != LOG).cloned();
    DataDir::from_files(others.chain([DataFile::new(LOG, bytes, len)])).unwrap()
}

/// Repairs, checks that the tree is one that the undamaged directory had, and counts its transactions.
fn kept(whole: &DataDir, damaged: &DataDir) -> i64 {
    let repaired = damaged.repair(None);
    if let Err(RepairError::Empty { .. }) = repaired {
        // The first transaction opens a session, and the second creates the first znode.
        assert_eq!(damaged.records().filter(|record| record.what.is_ok()).count(), 1);
        return 1;
    }
    let repaired = repaired.unwrap();
    let result = DataDir::from_files(repaired.files).unwrap().state().unwrap().database;
    assert_eq!(result.last_processed, repaired.served);
    let theirs = whole.state_at(repaired.served).unwrap().database;
    let difference = diff(&result.tree, &theirs.tree).next();
    assert_eq!(difference, None, "{}", repaired.served);
    repaired.served.counter()
}

/// The end of each record.
fn ends(whole: &DataDir) -> Vec<usize> {
    whole.records().map(|it| usize::try_from(it.offset + it.length).unwrap()).collect()
}

#[reference::test]
fn a_repeat_takes_the_place_of_a_damaged_record() {
    let Some((whole, bytes)) = whole() else { return };
    let ends = ends(&whole);
    let mut repeated = [&bytes[..ends[1]], &bytes[ends[0]..]].concat();
    repeated[ends[0] + 20..][..8].fill(0xee);
    assert_eq!(kept(&whole, &with_log(&whole, repeated)), 5);
}

#[reference::test]
fn a_repeat_does_not_hide_the_record_that_it_overwrote() {
    let Some((whole, bytes)) = whole() else { return };
    let ends = ends(&whole);
    let overwritten = [&bytes[..ends[2]], &bytes[ends[0]..ends[1]], &bytes[ends[3]..]].concat();
    let repaired = with_log(&whole, overwritten).repair(None).unwrap();
    assert_eq!(repaired.discarded, ["transaction 0x100000004: missing from every file"]);
}

#[reference::test]
fn logs_that_overlap_are_read_and_repaired_with_each_transaction_once() {
    let Some((whole, bytes)) = whole() else { return };
    let ends = ends(&whole);
    let second = [&bytes[..16], &bytes[ends[0]..]].concat();
    for end in [ends[3], ends[4]] {
        let files = [(LOG, &bytes[..end]), ("version-2/log.100000002", &second)];
        let directory = crate::corpus::edited(&whole, &[], &files);
        assert_eq!(kept(&whole, &directory), 5);
        let repaired = DataDir::from_files(directory.repair(None).unwrap().files).unwrap();
        assert_eq!((repaired.records().count(), repaired.verify(None).damage), (5, Vec::new()));
        let inspection = directory.inspect();
        assert_eq!((inspection.transactions.len(), inspection.logs[1].transactions), (1, 4));
        let state = directory.state().unwrap();
        assert_eq!(state.replayed, 5);
        assert!(directory.caveats(&state)[0].contains("repeats transaction 0x100000002"));
    }
}

#[reference::test]
fn a_single_flipped_bit_loses_nothing() {
    let Some((whole, bytes)) = whole() else { return };
    // 7 and 8 are coprime, so every bit position is covered.
    for bit in (16 * 8..bytes.len() * 8).step_by(7) {
        let mut damaged = bytes.clone();
        damaged[bit / 8] ^= 1 << (bit % 8);
        assert_eq!(kept(&whole, &with_log(&whole, damaged)), 5, "bit {bit}");
    }
}

#[reference::test]
fn export_keeps_a_record_whose_flipped_length_makes_it_look_torn() {
    let Some((whole, bytes)) = whole() else { return };
    let offsets: Vec<u64> = whole.records().map(|record| record.offset).collect();
    let [fourth, last] = [3, 4].map(|at| usize::try_from(offsets[at]).unwrap());
    for bit in 1..8 {
        let mut damaged = [&bytes[..last + 20], &vec![0; 1 << 16]].concat();
        // The length is the last four bytes of the record's head.
        damaged[fourth + 10] ^= 1 << bit;
        let exported = with_log(&whole, damaged).export(None).unwrap();
        assert_eq!(exported.last.counter(), 4, "bit {bit}");
    }
}

#[reference::test]
fn a_log_that_was_cut_anywhere_keeps_every_complete_transaction() {
    let Some((whole, bytes)) = whole() else { return };
    let records = whole.records().map(|record| record.offset + record.length);
    let ends: Vec<u64> = records.collect();
    for len in 0..=bytes.len() {
        let complete = ends.iter().filter(|end| **end <= len as u64).count();
        let kept = kept(&whole, &with_log(&whole, bytes[..len].to_vec()));
        assert_eq!(usize::try_from(kept), Ok(complete), "{len} bytes");
    }
}

/// Returns the losses that `repair` lists after `change` has damaged the last record, which starts at the given offset.
fn losses(whole: &DataDir, bytes: &[u8], change: impl FnOnce(&mut Vec<u8>, usize)) -> Vec<String> {
    let last = usize::try_from(whole.records().last().unwrap().offset).unwrap();
    let mut bytes = bytes.to_vec();
    change(&mut bytes, last);
    let repaired = with_log(whole, bytes).repair(None).unwrap();
    repaired.discarded.iter().map(ToString::to_string).collect()
}

#[reference::test]
fn a_corrupt_last_record_is_a_loss_and_a_torn_one_is_not() {
    let Some((whole, bytes)) = whole() else { return };
    let offset = whole.records().last().unwrap().offset;
    let lost = [format!(
        "the damaged record in {LOG} at offset {offset}, which may have held an acknowledged transaction"
    )];
    let overwritten = |at: usize, new: [u8; 4]| {
        losses(&whole, &bytes, |bytes, last| bytes[last + at..][..4].copy_from_slice(&new))
    };
    assert_eq!(overwritten(4, *b"oops"), lost, "wrong checksum");
    assert_eq!(overwritten(8, [0xf0; 4]), lost, "negative length");
    assert_eq!(overwritten(8, [0x70; 4]), lost, "length above the limit");
    let truncated = losses(&whole, &bytes, |bytes, last| bytes.truncate(last + 20));
    assert!(truncated.is_empty(), "{truncated:?}");
    let zeroed = losses(&whole, &bytes, |bytes, last| bytes[last + 20..].fill(0));
    assert!(zeroed.is_empty(), "{zeroed:?}");
}

#[reference::test]
fn a_corrupt_last_record_is_no_loss_if_a_snapshot_contains_it() {
    let Some((whole, bytes)) = whole() else { return };
    let files = whole.files().iter().cloned().chain(whole.export(None).unwrap().files);
    let whole = DataDir::from_files(files).unwrap();
    let lost =
        losses(&whole, &bytes, |bytes, last| bytes[last + 4..][..4].copy_from_slice(b"oops"));
    assert!(lost.is_empty(), "{lost:?}");
}
