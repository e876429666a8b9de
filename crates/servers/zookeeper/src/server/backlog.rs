//! Counts the logged transactions that a restart would replay, without reading the log.
//!
//! A snapshot is named after the last applied transaction, and the log can be ahead of that or behind it. So the count
//! for a new snapshot starts with the transactions that are logged and not applied.

use std::collections::VecDeque;

use crate::Zxid;
use crate::database::Restored;

/// Transactions that follow a snapshot in the log.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Replayed {
    /// Their number.
    pub transactions: u64,
    /// The size of their records.
    pub bytes: u64,
}

impl Replayed {
    /// Returns what a recovery has replayed.
    pub(super) fn by(restored: &Restored) -> Replayed {
        Replayed { transactions: restored.replayed, bytes: restored.replayed_bytes }
    }
}

/// What follows the newest complete snapshot, and the snapshot that is being written.
#[derive(Debug, Clone, Default)]
pub(super) struct Backlog {
    saved: Tail,
    saving: Option<Tail>,
    /// The zxid and the record's size of each logged transaction that may not be applied yet.
    unapplied: VecDeque<(Zxid, u64)>,
}

#[derive(Debug, Clone, Copy, Default)]
struct Tail {
    snapshot: Zxid,
    replayed: Replayed,
}

impl Tail {
    fn add(&mut self, zxid: Zxid, bytes: u64) {
        if zxid > self.snapshot {
            self.replayed.transactions += 1;
            self.replayed.bytes += bytes;
        }
    }
}

impl Backlog {
    /// Starts with what a recovery has replayed.
    pub(super) fn of(restored: &Restored) -> Backlog {
        let replayed = Replayed::by(restored);
        let saved = Tail { snapshot: restored.snapshot.unwrap_or_default(), replayed };
        Backlog { saved, ..Backlog::default() }
    }

    pub(super) fn current(&self) -> Replayed {
        self.saved.replayed
    }

    pub(super) fn logged(&mut self, zxid: Zxid, bytes: u64, last_applied: Zxid) {
        while self.unapplied.pop_front_if(|(zxid, _)| *zxid <= last_applied).is_some() {}
        self.unapplied.push_back((zxid, bytes));
        self.saved.add(zxid, bytes);
        if let Some(saving) = &mut self.saving {
            saving.add(zxid, bytes);
        }
    }

    /// Forgets the unapplied transactions, because the leader's tree replaces them.
    pub(super) fn drop_unapplied(&mut self) {
        self.unapplied.clear();
    }

    pub(super) fn begin_snapshot(&mut self, snapshot: Zxid) {
        let mut tail = Tail { snapshot, replayed: Replayed::default() };
        for (zxid, bytes) in &self.unapplied {
            tail.add(*zxid, *bytes);
        }
        self.saving = Some(tail);
    }

    pub(super) fn end_snapshot(&mut self) {
        self.saved = self.saving.take().unwrap_or(self.saved);
    }
}
