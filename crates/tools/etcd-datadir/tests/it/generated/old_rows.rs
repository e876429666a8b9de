//! A root page that records a compaction, over the rows of a commit that ended before the compact revision. No gap shows
//! the missing rows, and no other page has them.

use etcd::mvcc::store::{FINISHED_COMPACT_REVISION, SCHEDULED_COMPACT_REVISION};
use etcd::mvcc::{Backend as _, Bucket, FileBackend};
use etcd_datadir::DataFile;

use super::history::Truth;
use super::lost_writes::{Loss, check};
use super::rules::main_of;
use super::tally::Tally;
use crate::fixtures::DB;
use crate::machine::directory;

fn backend(db: &DataFile) -> FileBackend {
    FileBackend::new(bolt::File::of(db).unwrap()).unwrap()
}

/// Returns `None` if the `old` rows reach the last compact revision.
fn with_old_rows(truth: &Truth, old: &FileBackend, is_finished: bool) -> Option<Vec<DataFile>> {
    let mut files = truth.files.clone();
    let db = files.iter_mut().find(|file| file.path == DB).unwrap();
    let mut new = backend(db);
    let scheduled = new.get(Bucket::Meta, SCHEDULED_COMPACT_REVISION)?;
    let is_same = old.get(Bucket::Meta, SCHEDULED_COMPACT_REVISION).as_ref() == Some(&scheduled);
    let (last, _) = old.bucket(Bucket::Key).pop()?;
    if is_same || main_of(&last) >= main_of(&scheduled) {
        return None;
    }
    let before = old.get(Bucket::Meta, FINISHED_COMPACT_REVISION);
    match if is_finished { Some(scheduled) } else { before } {
        Some(mark) => new.put(Bucket::Meta, FINISHED_COMPACT_REVISION, mark),
        None => new.delete(Bucket::Meta, FINISHED_COMPACT_REVISION),
    }
    let mut bytes = Vec::new();
    let mut build = bolt::Build::begin(&mut bytes);
    for bucket in Bucket::ALL {
        build.bucket(bucket.name().as_bytes()).unwrap();
        for (key, value) in if bucket == Bucket::Key { old } else { &new }.bucket(bucket) {
            build.put(&key, &value).unwrap();
        }
    }
    let len = build.finish().unwrap();
    *db = DataFile::new(DB, bytes, len);
    Some(files)
}

/// The damaged directories of a history, each with its description.
fn cases(truth: &Truth) -> Vec<(String, Vec<DataFile>)> {
    let mut cases = Vec::new();
    for (number, old) in truth.databases.iter().map(backend).enumerate() {
        for is_finished in [false, true] {
            let name = format!("database {number}, finished: {is_finished}");
            cases.extend(with_old_rows(truth, &old, is_finished).map(|files| (name, files)));
        }
    }
    cases
}

#[test]
fn generated_rows_that_end_before_a_compaction_give_no_false_proof() {
    let mut outcomes = Vec::new();
    let seeds = reference::range("SEEDS", 0..reference::by_tier(200, 4000));
    for history in
        seeds.start / super::CASES_PER_HISTORY..seeds.end.div_ceil(super::CASES_PER_HISTORY)
    {
        let truth = Truth::new(history);
        let served = directory(truth.files.clone()).verify(None).revision().unwrap();
        for (name, files) in cases(&truth) {
            let is_exact = check(&truth, served, Loss::OneCommit, files.clone()).is_ok();
            let outcome = super::proofs::check_alone(&truth, files).map(|_| is_exact);
            outcomes.push(outcome.map_err(|it| format!("history {history}, {name}: {it}")));
        }
    }
    Tally::of(outcomes).assert_exact(88, 84);
}

/// Checks one case, with the first recorded database of a history.
fn check_one(history: u64, is_finished: bool, loss: Loss) -> Result<(), String> {
    let truth = Truth::new(history);
    let served = directory(truth.files.clone()).verify(None).revision().unwrap();
    let files = with_old_rows(&truth, &backend(&truth.databases[0]), is_finished).unwrap();
    assert!(!directory(files.clone()).verify(None).is_clean());
    check(&truth, served, loss, files)
}

/// etcd 3.4 has stored the markers of a compaction whose entry comes after its consistent index.
#[test]
fn generated_rows_that_end_before_a_compaction_after_the_index_are_completed() {
    assert_eq!(check_one(164, true, Loss::OneCommit), Ok(()));
}

/// Both members have received a snapshot. In the second history, it covers the entry of the compaction.
#[test]
fn generated_rows_that_end_before_a_compaction_are_reported_if_the_wal_has_a_hole() {
    assert_eq!(check_one(79_299, false, Loss::SeveralCommits), Ok(()));
    assert_eq!(check_one(80_497, true, Loss::SeveralCommits), Ok(()));
}
