//! Finds data that ZooKeeper loses silently at startup.
//!
//! This covers transactions after damage that it treats as the end of a file, transactions missing from every file,
//! transactions in a skipped or rolled back snapshot, and nodes that it deletes by mistake.

use std::cell::LazyCell;

use files::report::{Lost, LostKind};
use phrase::{Phrase, Say, say, text};
use zookeeper::Zxid;
use zookeeper::database::{Files, Restored};
use zookeeper::txnlog::{Record, Records};

use super::super::{DataDir, order};
use super::doomed;

pub(super) fn find(directory: &DataDir, restored: &Restored) -> Vec<Lost> {
    let mut lost = after_damage(directory, restored);
    for (after, next) in &restored.gaps {
        let (begin, end) = (first_after(*after, *next), Zxid(next.0 - 1));
        let is_known = |lost: &Lost| lost.zxid <= Some(end) && lost.last_zxid >= Some(begin);
        if !lost.iter().any(is_known) {
            let file = file_of(directory, *next);
            let until = restored.complete_until;
            let detail = if (begin..=end).contains(&until) {
                say!("missing from the log, but the snapshot has the changes up to {until}")
            } else {
                say!("missing from every file")
            };
            lost.push(missing(&file, begin, end, &detail));
        }
    }
    lost.extend(after_the_end(directory, restored.last()));
    if lost.is_empty() {
        lost.extend(before_epoch(directory, restored));
    }
    lost.extend(rolled_back(directory, restored));
    lost.extend(doomed::find(restored));
    lost
}

/// Returns the lost transactions that [`Restored::gaps`] does not explain.
pub(in super::super) fn besides_gaps(directory: &DataDir, restored: &Restored) -> Vec<Lost> {
    let mut lost = after_damage(directory, restored);
    // Unlike ZooKeeper, `restored` has read past any transaction that exceeds `jute.maxbuffer`.
    let is_unbroken = restored.gaps.is_empty() && restored.mismatches.is_empty();
    lost.retain(|lost| !is_unbroken || lost.last_zxid > Some(restored.last()));
    lost.extend(after_the_end(directory, restored.last()));
    if lost.is_empty() && restored.gaps.is_empty() {
        lost.extend(before_epoch(directory, restored));
    }
    lost
}

/// Reports changes that only the snapshot has, and that replay overwrites with older ones.
fn rolled_back(directory: &DataDir, restored: &Restored) -> Option<Lost> {
    let mut snapshots = directory.database.snapshots.iter().rev();
    let used =
        snapshots.find(|file| restored.is_rolled_back && restored.snapshot == Some(file.zxid))?;
    let detail = say!(
        "it has the changes up to transaction {}, but the log has only some of them, and replaying those rolls \
         znodes back",
        restored.complete_until
    );
    Some(Lost::new(LostKind::Snapshot, &used.file.path, detail))
}

/// Detects missing transactions at the end of an epoch. An epoch may end at any zxid, so only the digests reveal them.
fn before_epoch(directory: &DataDir, restored: &Restored) -> Option<Lost> {
    let zxid = *restored.mismatches.first().filter(|zxid| restored.snapshot != Some(**zxid))?;
    (zxid.epoch() > 0 && zxid.counter() == 1).then(|| {
        let detail = say!(
            "digest mismatch at {zxid}, the first transaction of its epoch: earlier transactions are missing, or \
             this member has uncommitted ones"
        );
        Lost::new(LostKind::Transactions, &file_of(directory, zxid), detail)
    })
}

/// Returns the intact transactions that follow the point where ZooKeeper stops reading a file.
fn after_damage(directory: &DataDir, restored: &Restored) -> Vec<Lost> {
    let from = restored.complete_until.next();
    let repeats = LazyCell::new(|| order::repeats(&directory.database.logs));
    let is_repeat = |it: &Record<'_>| repeats.contains(&(&*it.log.file.path, it.offset));
    let of_file = |log| {
        let beyond = Records::new(log).filter(|record| !record.is_reached && !is_repeat(record));
        let mut beyond = beyond.filter_map(|record| Some((record.offset, record.what.ok()?)));
        let (offset, first) = beyond.find(|(_, logged)| logged.header.zxid >= from)?;
        let first = first.header.zxid;
        let last = beyond.last().map_or(first, |(_, logged)| logged.header.zxid);
        let detail =
            text!("intact, but ZooKeeper stops reading the file at the damage before them");
        Some(Lost { offset: Some(offset), ..missing(&log.file.path, first, last, &detail) })
    };
    directory.database.logs.iter().filter_map(of_file).collect()
}

/// Returns the transactions after `last` that the name of a skipped snapshot or of a later log file proves.
pub(in super::super) fn after_the_end(directory: &DataDir, last: Zxid) -> Option<Lost> {
    let Files { snapshots, logs } = &directory.database;
    let range =
        |end: Zxid| Some(first_after(last, end)).filter(|first| last < end && *first <= end);
    let in_snapshot = snapshots.iter().rev().find_map(|newest| {
        let first = range(newest.zxid)?;
        let detail = if newest.read(i32::MAX).is_ok() {
            text!("ZooKeeper skips this intact snapshot because a znode exceeds jute.maxbuffer")
        } else {
            text!("stored only in this damaged snapshot, not in the log")
        };
        Some(missing(&newest.file.path, first, newest.zxid, &detail))
    });
    let before_log = logs.iter().rev().find_map(|newest| {
        let end = Zxid(newest.zxid.0 - 1);
        let detail = text!("this log file starts after them, but the earlier files lack them");
        Some(missing(&newest.file.path, range(end)?, end, &detail))
    });
    before_log.into_iter().chain(in_snapshot).max_by_key(|lost| lost.last_zxid)
}

/// Formats a loss for the report of `repair` or `export`.
pub(in super::super) fn line(lost: &Lost) -> Phrase {
    say!("{}: {}", lost.title(), lost.detail)
}

fn missing(file: &str, first: Zxid, last: Zxid, detail: &dyn Say) -> Lost {
    let what = if first == last { LostKind::Transaction } else { LostKind::Transactions };
    Lost { zxid: Some(first), last_zxid: Some(last), ..Lost::new(what, file, detail) }
}

/// Returns the first missing zxid: the successor of `after`, or the first zxid in the epoch of `next`.
fn first_after(after: Zxid, next: Zxid) -> Zxid {
    if after.epoch() == next.epoch() { after.next() } else { Zxid((next.epoch() << 32) + 1) }
}

/// The file that contains a transaction.
pub(super) fn file_of(directory: &DataDir, zxid: Zxid) -> String {
    let files = directory.database.logs.iter().rev();
    let file = files.clone().find(|log| log.zxid <= zxid).or(files.last());
    file.map_or_else(String::new, |log| log.file.path.clone())
}
