//! Finds data that ZooKeeper loses silently at startup.
//!
//! This covers transactions after damage that it treats as the end of a file, transactions missing from every file,
//! transactions in a skipped snapshot, and nodes that it deletes by mistake.

use files::report::{Lost, LostKind};
use phrase::{Say, say, text};

use super::super::{DataDir, Records};
use super::doomed;
use crate::Zxid;
use crate::database::Restored;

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
    lost.extend(in_snapshot(directory, restored));
    if lost.is_empty() {
        lost.extend(before_epoch(directory, restored));
    }
    lost.extend(doomed::find(restored));
    lost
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
    let of_file = |log| {
        let beyond = Records::new(log).filter(|record| !record.is_reached);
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

/// Returns the transactions that are only in a skipped snapshot, because the log ends earlier.
fn in_snapshot(directory: &DataDir, restored: &Restored) -> Option<Lost> {
    let newest = directory.database.snapshots.last()?;
    let last = restored.last();
    let first = first_after(last, newest.zxid);
    if newest.zxid <= last || first > newest.zxid {
        return None;
    }
    let detail = if newest.read(i32::MAX).is_ok() {
        text!("ZooKeeper skips this intact snapshot because a znode exceeds jute.maxbuffer")
    } else {
        text!("stored only in this damaged snapshot, not in the log")
    };
    Some(missing(&newest.file.path, first, newest.zxid, &detail))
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
fn file_of(directory: &DataDir, zxid: Zxid) -> String {
    let files = directory.database.logs.iter().rev();
    let file = files.clone().find(|log| log.zxid <= zxid).or(files.last());
    file.map_or_else(String::new, |log| log.file.path.clone())
}
