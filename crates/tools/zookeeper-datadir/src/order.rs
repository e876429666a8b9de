//! Classifies log records whose zxid does not increase.
//!
//! ZooKeeper replays every record in file order, so a repeated transaction can undo the transactions since its first
//! record. Only a byte-for-byte copy is certain to add nothing. Any other record may hold an acknowledged transaction,
//! and every command keeps it in its place.

use ordered::Set;
use phrase::{Phrase, say};
use zookeeper::Zxid;
use zookeeper::txnlog::{LogFile, Record, Records};

/// Why a record is out of order.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Disorder {
    /// The record is an exact copy of an earlier record.
    Repeat,
    /// An earlier record has the same zxid and different contents.
    Conflict,
    /// The record follows this higher zxid, and no earlier record has its zxid.
    After(Zxid),
}

/// Follows the records of a log in file order.
#[derive(Debug, Default)]
pub(super) struct Order<'a> {
    /// The zxid, file and offset of the records that a later record can repeat, sorted by zxid.
    earlier: Vec<(Zxid, &'a LogFile, u64)>,
}

impl<'a> Order<'a> {
    /// Takes the next record, and returns it if it is intact and out of order.
    pub(super) fn check(&mut self, record: &Record<'a>) -> Option<Misplaced<'a>> {
        let Record { log, offset, length, .. } = *record;
        let zxid = record.what.as_ref().ok()?.header.zxid;
        let disorder = self.disorder(record, zxid);
        if disorder != Some(Disorder::Repeat) {
            // After a step back, a copy of a higher record may be what restores the tree, so it is no repeat.
            while self.earlier.pop_if(|(earlier, ..)| *earlier >= zxid).is_some() {}
            self.earlier.push((zxid, log, offset));
        }
        disorder.map(|disorder| Misplaced { log, offset, length, zxid, disorder })
    }

    fn disorder(&self, record: &Record<'_>, zxid: Zxid) -> Option<Disorder> {
        let last = self.earlier.last().map_or(Zxid::ZERO, |(last, ..)| *last);
        if zxid > last {
            return None;
        }
        let Ok(at) = self.earlier.binary_search_by_key(&zxid, |(zxid, ..)| *zxid) else {
            return Some(Disorder::After(last));
        };
        let (_, log, offset) = self.earlier[at];
        Some(if is_at(record, log, offset) { Disorder::Repeat } else { Disorder::Conflict })
    }
}

/// Whether `log` has the bytes of `record` at `offset`.
fn is_at(record: &Record<'_>, log: &LogFile, offset: u64) -> bool {
    let bytes = |log: &LogFile, offset: u64| {
        let is_inside = offset + record.length <= log.file.len();
        is_inside.then(|| log.file.range(offset, record.length).ok()).flatten()
    };
    bytes(log, offset).is_some_and(|there| Some(there) == bytes(record.log, record.offset))
}

/// A record that is out of order.
#[derive(Debug, Clone, Copy)]
pub(super) struct Misplaced<'a> {
    pub(super) log: &'a LogFile,
    pub(super) offset: u64,
    pub(super) length: u64,
    pub(super) zxid: Zxid,
    pub(super) disorder: Disorder,
}

impl Misplaced<'_> {
    pub(super) fn is_repeat(&self) -> bool {
        self.disorder == Disorder::Repeat
    }

    pub(super) fn cause(&self) -> Phrase {
        let (path, zxid) = (&self.log.file.path, self.zxid);
        match self.disorder {
            Disorder::Repeat => say!("{path} repeats transaction {zxid}"),
            Disorder::Conflict => {
                say!("{path} has a second transaction {zxid} with different contents")
            }
            Disorder::After(last) => say!("{path} has transaction {zxid} after {last}"),
        }
    }
}

/// Returns every record that is out of order. This reads the whole log.
pub(super) fn misplaced(logs: &[LogFile]) -> impl Iterator<Item = Misplaced<'_>> {
    let mut order = Order::default();
    logs.iter().flat_map(Records::new).filter_map(move |record| order.check(&record))
}

/// Returns the path and offset of every repeat. This reads the whole log.
pub(super) fn repeats(logs: &[LogFile]) -> Set<(&str, u64)> {
    let repeats = misplaced(logs).filter(Misplaced::is_repeat);
    repeats.map(|repeat| (&*repeat.log.file.path, repeat.offset)).collect()
}
