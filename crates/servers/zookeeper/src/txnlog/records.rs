//! Reads every record of a log file, including damaged records and the records after them.

use super::scan;
use crate::jute::LENGTH_MAX;
use crate::txn::Logged;
use crate::txnlog::{End, EndKind, Entries, Entry, FRAME_BYTES, LogFile};

/// A transaction or a damaged region.
#[derive(Debug, Clone)]
pub struct Record<'a> {
    /// The log file that contains the record.
    pub log: &'a LogFile,
    /// Offset in the file.
    pub offset: u64,
    /// Size in bytes. A damaged region extends to the next intact record, or to the end of the written data.
    pub length: u64,
    /// The transaction, or the kind of damage.
    pub what: Result<Logged, EndKind>,
    /// Whether ZooKeeper reaches this record when it reads the file.
    pub is_reached: bool,
}

impl Record<'_> {
    /// Whether this is an intact transaction that exceeds the default `jute.maxbuffer`.
    pub fn is_too_long(&self) -> bool {
        self.what.is_ok() && self.length > u64::from(LENGTH_MAX.unsigned_abs()) + FRAME_BYTES
    }
}

/// Iterates over a log file, skipping past damage.
#[derive(Debug, Clone)]
pub struct Records<'a> {
    log: &'a LogFile,
    entries: Entries<'a>,
    is_reached: bool,
    is_over: bool,
}

impl<'a> Records<'a> {
    /// Starts at the beginning of the file.
    pub fn new(log: &'a LogFile) -> Records<'a> {
        let entries = log.entries().with_length_max(i32::MAX);
        Records { log, entries, is_reached: true, is_over: false }
    }

    /// Starts at `offset`, which must be a record boundary that ZooKeeper is assumed to reach.
    pub fn from(log: &'a LogFile, offset: u64) -> Records<'a> {
        let entries = Entries::from(&log.file, offset).with_length_max(i32::MAX);
        Records { log, entries, is_reached: true, is_over: false }
    }

    /// Returns the damaged region at the point where ZooKeeper stops reading, or `None` at the normal end of the file.
    fn after(&mut self, End { offset, kind }: End) -> Option<Record<'a>> {
        let file = &self.log.file;
        let is_end =
            matches!(kind, EndKind::File | EndKind::Zeros) && scan::is_unused(file, offset);
        let next = if is_end { None } else { scan::next_entry(file, offset + 1) };
        self.is_over = next.is_none();
        let is_reached = std::mem::replace(&mut self.is_reached, false);
        self.entries = Entries::from(file, next.unwrap_or(offset)).with_length_max(i32::MAX);
        if is_end {
            return None;
        }
        let end = next.or(kind.length().map(|length| offset + length));
        let end = end.unwrap_or(file.len()).min(file.len());
        let length = end - offset;
        // ZooKeeper rejects a length above its limit before it notices that the file is too short.
        let claimed = kind.length().and_then(|length| i32::try_from(length - FRAME_BYTES).ok());
        let is_torn = matches!(kind, EndKind::Cut { .. } | EndKind::Partial { .. });
        let kind = claimed
            .filter(|claimed| is_torn && *claimed > LENGTH_MAX)
            .map_or(kind, EndKind::Length);
        Some(Record { log: self.log, offset, length, what: Err(kind), is_reached })
    }
}

impl<'a> Iterator for Records<'a> {
    type Item = Record<'a>;

    fn next(&mut self) -> Option<Record<'a>> {
        if self.is_over {
            return None;
        }
        match self.entries.read() {
            Ok(Entry { offset, length, logged }) => {
                let (log, is_reached) = (self.log, self.is_reached);
                let mut record = Record { log, offset, length, what: Ok(logged), is_reached };
                record.is_reached &= !record.is_too_long();
                self.is_reached = record.is_reached;
                Some(record)
            }
            Err(end) => self.after(end),
        }
    }
}
