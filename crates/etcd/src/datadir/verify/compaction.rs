//! How far a store was compacted, by the two marks that a server keeps: it writes one when a compaction begins and
//! the other when it is complete. At a boot it goes on with one that was broken off.

use phrase::{Phrase, say};

use super::Dies;
use super::pages::Contents;
use crate::datadir::backend::contents::REVISION_END;
use crate::datadir::request::v3_request;
use crate::mvcc::Revision;
use crate::mvcc::store::{FINISHED_COMPACT_REVISION, SCHEDULED_COMPACT_REVISION};

/// The last compaction that began, and the last that was completed; 0 for none.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Compaction {
    scheduled: i64,
    finished: i64,
}

impl Compaction {
    pub(super) fn of(contents: &Contents) -> Result<Compaction, Dies> {
        let revision = |name: &[u8]| -> Result<i64, Dies> {
            let value = contents.value("meta", name)?;
            let stored = value.and_then(|value| Revision::from_bytes(&value));
            let stored = stored.map_or(0, |stored| stored.revision.main);
            Ok(if stored < REVISION_END { stored } else { 0 })
        };
        let scheduled = revision(SCHEDULED_COMPACT_REVISION)?;
        Ok(Compaction { scheduled, finished: revision(FINISHED_COMPACT_REVISION)? })
    }

    /// The revision up to which history may be missing.
    pub(super) fn revision(self) -> i64 {
        self.scheduled.max(self.finished)
    }

    /// What is wrong with the marks by themselves, in a store whose last stored revision is `newest`.
    pub(super) fn flaw(self, newest: i64) -> Option<Phrase> {
        let Compaction { scheduled, finished } = self;
        if scheduled < finished {
            let completed = say!("the finished compaction is at revision {finished}");
            Some(if scheduled == 0 {
                say!("{completed}, but none was scheduled")
            } else {
                say!("{completed}, but the scheduled one is at {scheduled}")
            })
        } else if scheduled > finished && scheduled > newest {
            // The last revisions go with the batch that completes it.
            Some(say!(
                "a compaction is scheduled at revision {scheduled}, but the last revision is {newest}"
            ))
        } else {
            None
        }
    }

    /// Whether no walk was broken off.
    pub(super) fn is_complete(self) -> bool {
        self.scheduled == self.finished
    }

    /// What a server goes on with when it starts.
    pub(super) fn broken_off(self) -> Option<Phrase> {
        let Compaction { scheduled, finished } = self;
        (scheduled > finished).then(|| {
            say!("a compaction was interrupted: etcd finishes it at startup and removes history up to revision \
                {scheduled}")
        })
    }

    /// Whether a log makes it whose entries, as far as the store has them, have compacted up to `last`; `later`
    /// are the ones after them.
    pub(super) fn is_made(self, last: i64, all: &[raft::Entry], later: &[raft::Entry]) -> bool {
        let asks = |entries: &[raft::Entry], revision| {
            let compactions = entries.iter().filter_map(|entry| v3_request(entry)?.compaction);
            compactions.into_iter().any(|asked| asked.revision == revision)
        };
        let Compaction { scheduled, finished } = self;
        let is_last = scheduled == last || asks(later, scheduled);
        let is_of_log = finished == scheduled || finished == 0 || asks(all, finished);
        is_last && finished <= scheduled && is_of_log
    }
}
