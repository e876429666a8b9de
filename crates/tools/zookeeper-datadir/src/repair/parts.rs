//! Splits the log into parts: ranges of consecutive, intact transactions within one file.

use zookeeper::Zxid;
use zookeeper::txn::Logged;
use zookeeper::txnlog::{EndKind, FRAME_BYTES, HEADER_BYTES, LogFile, Record, Records, scan};

use super::super::DataDir;
use super::super::order::{Misplaced, Order};
use super::super::state::is_unwritten;

/// What comes before a part.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Predecessor {
    /// The previous transaction, or the start of the log.
    Nothing,
    /// The torn tail of a file that was being written during a crash. After the restart, the server reused those zxids.
    TornTail,
    /// Missing transactions.
    Hole,
    /// A damaged record.
    Damage,
}

/// Consecutive transactions in one file. Repeats between them are in its range, but do not count.
#[derive(Debug, Clone, Copy)]
pub(super) struct Part<'a> {
    pub(super) log: &'a LogFile,
    pub(super) before: Predecessor,
    /// Offset of the first record.
    pub(super) offset: u64,
    /// End offset of the last record.
    pub(super) end: u64,
    pub(super) first: Zxid,
    pub(super) last: Zxid,
    pub(super) transactions: u64,
    /// Whether the part is a single transaction that exceeds `jute.maxbuffer`.
    pub(super) is_too_long: bool,
    /// Whether the first transaction has a tree digest.
    pub(super) has_digest: bool,
}

/// The first damage in a file.
#[derive(Debug, Clone)]
pub(super) struct Damage<'a> {
    pub(super) log: &'a LogFile,
    pub(super) offset: u64,
    pub(super) kind: EndKind,
}

/// A damaged record that may have held a transaction.
#[derive(Debug, Clone, Copy)]
pub(super) struct Unreadable<'a> {
    pub(super) log: &'a LogFile,
    pub(super) offset: u64,
    /// The lowest zxid that the record can have held.
    pub(super) zxid: Zxid,
    /// Whether the record looks like an interrupted write at the end of its file. Such a write was never synced, so it
    /// was never acknowledged.
    pub(super) is_torn: bool,
    /// Whether the damage may cover more than one record.
    is_wide: bool,
    /// The first intact transaction after the damage.
    next: Option<Zxid>,
}

impl Unreadable<'_> {
    /// Whether an acknowledged transaction may be gone, if snapshots contain everything up to `contained` and the kept
    /// log ends at `reached`.
    pub(super) fn may_be_lost(&self, contained: Option<Zxid>, reached: Option<Zxid>) -> bool {
        let may_be_lost = match self.next {
            // An epoch may end at any zxid, so later transactions do not show what the damage covers.
            Some(next) if next.epoch() > self.zxid.epoch() => {
                let is_closed = contained.is_some_and(|last| last.epoch() > self.zxid.epoch());
                !is_closed && (self.is_wide || contained < Some(self.zxid))
            }
            None if self.is_wide => true,
            Some(_) | None => reached.max(contained) < Some(self.zxid),
        };
        may_be_lost && !self.is_torn
    }
}

/// The intact parts and the damage of the whole log.
#[derive(Debug, Default)]
pub(super) struct Parts<'a> {
    pub(super) intact: Vec<Part<'a>>,
    pub(super) damage: Vec<Damage<'a>>,
    pub(super) unreadable: Vec<Unreadable<'a>>,
    /// Exact copies of earlier records.
    pub(super) repeats: Vec<Misplaced<'a>>,
    /// What comes before the next record.
    before: Option<Predecessor>,
    /// The last end marker and the end of the data in the current file, once damage needs them.
    ends: Option<(u64, Option<u64>)>,
}

impl<'a> Parts<'a> {
    pub(super) fn of(directory: &'a DataDir) -> Parts<'a> {
        let (mut parts, mut order) = (Parts::default(), Order::default());
        for log in &directory.database.logs {
            let is_unwritten = is_unwritten(log);
            parts.ends = None;
            let mut is_first = true;
            for record in Records::new(log) {
                match order.check(&record).filter(Misplaced::is_repeat) {
                    Some(repeat) => parts.repeats.push(repeat),
                    None => parts.add(&record, std::mem::take(&mut is_first), is_unwritten),
                }
            }
        }
        parts
    }

    /// Returns the repeats in one file.
    pub(super) fn repeats_in(&self, log: &LogFile) -> impl Iterator<Item = &Misplaced<'a>> {
        self.repeats.iter().filter(move |repeat| std::ptr::eq(repeat.log, log))
    }

    fn add(&mut self, record: &Record<'a>, is_first: bool, is_unwritten: bool) {
        let Record { log, offset, .. } = *record;
        let logged = match &record.what {
            Ok(logged) => logged,
            Err(kind) => {
                if self.damage.last().is_none_or(|damage| !std::ptr::eq(damage.log, log)) {
                    self.damage.push(Damage { log, offset, kind: kind.clone() });
                }
                // An unwritten file or a damaged file header holds no transaction.
                if !is_unwritten && offset + record.length > HEADER_BYTES {
                    self.add_unreadable(record, kind);
                }
                // Any other damage prevents startup, so the next file cannot have been written after it.
                let is_tail = is_unwritten || !kind.is_fatal();
                let before = if is_tail { Predecessor::TornTail } else { Predecessor::Damage };
                self.before = self.before.max(Some(before));
                return;
            }
        };
        // A damaged record with an intact record after it is not the tail of its file.
        if let Some(last) = self.unreadable.last_mut()
            && std::ptr::eq(last.log, log)
        {
            last.is_torn = false;
        }
        let before = match self.before.take() {
            // Later records in the same file were written before the damage occurred.
            Some(Predecessor::TornTail) if !is_first => Predecessor::Damage,
            before => before.unwrap_or(Predecessor::Nothing),
        };
        let open = self.unreadable.iter_mut().rev().take_while(|damage| damage.next.is_none());
        open.for_each(|damage| damage.next = Some(logged.header.zxid));
        self.transaction(record, logged, before);
    }

    fn add_unreadable(&mut self, record: &Record<'a>, kind: &EndKind) {
        let Record { log, offset, .. } = *record;
        let has_repeat = self.repeats.last().is_some_and(|repeat| std::ptr::eq(repeat.log, log));
        let previous = self.intact.last().filter(|part| has_repeat || std::ptr::eq(part.log, log));
        // A log file is named after its first record.
        let zxid = previous.map_or(log.zxid, |part| part.last.next());
        let end = offset + kind.length().unwrap_or_default();
        let ends = || (scan::last_marker(&log.file), scan::written_end(&log.file));
        let (marker, written) = *self.ends.get_or_insert_with(ends);
        // An interrupted write stops before its end marker, and nothing is written after it.
        let is_torn = match kind {
            EndKind::Zeros => marker <= offset,
            EndKind::Cut { .. } | EndKind::Partial { .. } => written.is_some_and(|written| {
                written < end.max(offset + FRAME_BYTES) && written != marker
            }),
            EndKind::File
            | EndKind::Checksum { .. }
            | EndKind::Length(_)
            | EndKind::Undecodable { .. }
            | EndKind::Magic(_)
            | EndKind::Header
            | EndKind::Unreadable(_) => false,
        };
        let is_wide = !matches!(kind, EndKind::Checksum { .. }) || written > Some(end);
        self.unreadable.push(Unreadable { log, offset, zxid, is_torn, is_wide, next: None });
    }

    fn transaction(&mut self, record: &Record<'a>, logged: &Logged, before: Predecessor) {
        let (zxid, has_digest) = (logged.header.zxid, logged.digest.is_some());
        let (log, offset, end) = (record.log, record.offset, record.offset + record.length);
        let is_too_long = record.is_too_long();
        let last = self.intact.last_mut();
        let is_next =
            last.as_ref().is_none_or(|part| zxid <= part.last || part.last.is_followed_by(zxid));
        if let Some(part) = last.filter(|part| std::ptr::eq(part.log, log))
            && before == Predecessor::Nothing
            && is_next
            && !is_too_long
            && !part.is_too_long
        {
            part.end = end;
            part.transactions += 1;
            part.last = part.last.max(zxid);
            return;
        }
        let is_hole = !is_next && before == Predecessor::Nothing;
        let before = if is_hole { Predecessor::Hole } else { before };
        let (first, last, transactions) = (zxid, zxid, 1);
        self.intact.push(Part {
            log,
            before,
            offset,
            end,
            first,
            last,
            transactions,
            is_too_long,
            has_digest,
        });
    }
}
