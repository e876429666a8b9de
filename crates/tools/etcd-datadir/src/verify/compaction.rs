//! Checks a store's two compaction markers. A server writes the first when it schedules a compaction and the second
//! when it finishes. It resumes an interrupted compaction at startup.

use phrase::{Phrase, say};

use super::FatalExit;
use super::pages::Contents;
use crate::read::backend::contents::REVISION_END;
use crate::read::request::compacts_at;
use etcd::mvcc::Revision;
use etcd::mvcc::store::{FINISHED_COMPACT_REVISION, SCHEDULED_COMPACT_REVISION};

/// The revisions of the last scheduled and the last finished compaction, or 0 for none.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Compaction {
    scheduled: i64,
    finished: i64,
}

impl Compaction {
    pub(super) fn of(contents: &Contents) -> Result<Compaction, FatalExit> {
        let revision = |name: &[u8]| -> Result<i64, FatalExit> {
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

    /// Checks the markers against each other and against `newest`, the last stored revision.
    pub(super) fn invalid(self, newest: i64) -> Option<Phrase> {
        let Compaction { scheduled, finished } = self;
        if scheduled < finished {
            let completed = say!("the finished compaction is at revision {finished}");
            Some(if scheduled == 0 {
                say!("{completed}, but none was scheduled")
            } else {
                say!("{completed}, but the scheduled one is at {scheduled}")
            })
        } else if scheduled > finished && scheduled > newest {
            // The last revisions can be removed only in the batch that finishes the compaction.
            Some(say!(
                "a compaction is scheduled at revision {scheduled}, but the last revision is {newest}"
            ))
        } else {
            None
        }
    }

    /// Whether no compaction was interrupted.
    pub(super) fn is_complete(self) -> bool {
        self.scheduled == self.finished
    }

    /// Describes an interrupted compaction, which the server resumes at startup.
    pub(super) fn broken_off(self) -> Option<Phrase> {
        let Compaction { scheduled, finished } = self;
        (scheduled > finished).then(|| {
            say!("a compaction was interrupted: etcd finishes it at startup and removes history up to revision \
                {scheduled}")
        })
    }

    /// The revision of an interrupted compaction, if none of the entries requests it.
    pub(super) fn unrequested(self, entries: &[raft::Entry]) -> Option<i64> {
        let Compaction { scheduled, finished } = self;
        (scheduled > finished && !compacts_at(entries, scheduled)).then_some(scheduled)
    }

    /// Whether the WAL explains the markers. `last` is the compact revision after the applied entries, and `later`
    /// holds the unapplied entries.
    pub(super) fn is_made(self, last: i64, all: &[raft::Entry], later: &[raft::Entry]) -> bool {
        let Compaction { scheduled, finished } = self;
        let is_last = scheduled == last || compacts_at(later, scheduled);
        let is_of_log = finished == scheduled || finished == 0 || compacts_at(all, finished);
        is_last && finished <= scheduled && is_of_log
    }
}
