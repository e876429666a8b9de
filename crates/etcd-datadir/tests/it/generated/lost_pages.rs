//! Lost leaves beside an intact WAL: what `repair` restores is true, and it names the keys that it could not restore.

use bytes::Bytes;
use etcd::mvcc::{Bucket, Row};
use etcd_datadir::{DataDir, DataFile, RepairError, Repaired};
use phrase::Phrase;

use super::Random;
use super::damage::stored_rows;
use super::history::Truth;
use super::lost_writes::true_keys;
use super::rules::{is_tombstone, main_of};
use crate::fixtures::{DB, listed, without_earlier_commits};
use crate::machine::{changed, directory};

/// Zeroes a third of the pages, but not the meta pages or the root page.
fn damaged(truth: &Truth, random: &mut Random) -> Vec<DataFile> {
    let mut files = without_earlier_commits(truth.files.clone());
    let db = files.iter_mut().find(|file| file.path == DB).unwrap();
    let meta = *bolt::File::of(db).unwrap().meta();
    *db = changed(db, |bytes| {
        let pages = (0..meta.high_water).zip(bytes.chunks_mut(4096)).skip(2);
        pages
            .filter(|(id, _)| *id != meta.root && random.one_in(3))
            .for_each(|(_, page)| page.fill(0));
    });
    files
}

/// Whether a line that contains `topic` names the key, or ends with a count of further keys.
fn names(lines: &[Phrase], topic: &str, key: &[u8]) -> bool {
    let has_key = |line: &&Phrase| {
        line.split([' ', ',']).any(|word| word.as_bytes() == key) || line.ends_with("more keys")
    };
    lines.iter().filter(has_key).any(|line| line.contains(topic))
}

/// A row that is not exactly what the cluster wrote must be a named estimate, with the key's last value in the database.
fn wrong_row(truth: &Truth, repaired: &Repaired, output: &DataDir) -> Option<Bytes> {
    let last = stored_rows(&truth.files).last().map_or(1, |row| main_of(&row.name));
    let right = [last, last.max(truth.compacted)].map(|revision| true_keys(truth, revision));
    let is_wrong = |(name, bytes): &(Bytes, Bytes)| {
        let row = Row::read(bytes).unwrap();
        let is_same = |(other, written): (&Bytes, &super::history::Written)| {
            main_of(other) == main_of(name) && written.row == bytes
        };
        let value = (!is_tombstone(name)).then_some(row.value);
        let is_estimate = names(&repaired.warnings, "estimates", row.key)
            && right.iter().any(|keys| keys.get(row.key).map(|it| &it.value[..]) == value);
        // The later entries are applied to what is left, and a warning says that their rows may differ.
        let is_later = repaired
            .warnings
            .iter()
            .filter_map(|line| line.split_once("incomplete database, so revisions "))
            .any(|(_, rest)| {
                rest.split(' ').next().unwrap().parse::<i64>().unwrap() <= main_of(name)
            });
        !truth.rows.iter().any(is_same) && !is_estimate && !is_later
    };
    output
        .state()
        .unwrap()
        .store()
        .backend()
        .bucket(Bucket::Key)
        .into_iter()
        .find(is_wrong)
        .map(|(_, row)| row)
}

fn check(truth: &Truth, served: i64, files: Vec<DataFile>) -> Result<(), String> {
    super::keep(&files);
    let input = directory(files);
    let repaired = match input.repair(None, 0, Vec::new()) {
        Err(RepairError::Empty) => return Ok(()),
        other => other.map_err(|error| format!("refused: {error}"))?,
    };
    let Repaired { discarded, warnings, .. } = &repaired;
    let output = directory(repaired.files.clone());
    if let Some(row) = wrong_row(truth, &repaired, &output) {
        return Err(format!("invented {row:?}: {discarded:?} {warnings:?}"));
    }
    let (kept, right) = (listed(&output, 0), true_keys(truth, served));
    let first = input.inspect().wal.unwrap().first_index.unwrap_or(u64::MAX);
    for written in truth.rows.values() {
        let row = Row::read(&written.row).unwrap();
        let value = right.get(row.key).map(|it| &it.value);
        let is_right = kept.iter().find(|it| it.key == row.key).map(|it| &it.value) == value;
        let is_last_in_wal = written.index >= first
            && right.get(row.key).is_some_and(|it| it.mod_revision == row.mod_revision);
        let is_called_lost = names(discarded, "these keys", row.key);
        let is_named = is_called_lost || names(warnings, "", row.key);
        if (is_right && is_called_lost) || (!is_right && is_last_in_wal && !is_named) {
            let key = String::from_utf8_lossy(row.key);
            return Err(format!("{key} is right: {is_right}, but {discarded:?} {warnings:?}"));
        }
    }
    Ok(())
}

#[test]
fn generated_lost_leaves_are_restored_or_named() {
    super::check_histories(0..reference::by_tier(40, 1000), |truth, served, random| {
        Some(check(truth, served, damaged(truth, random)))
    });
}
