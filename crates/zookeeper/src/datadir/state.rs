//! The tree at any transaction that the files still allow.
//!
//! What stops a server but is no damage does not matter here: a node or transaction that is longer than
//! `jute.maxbuffer` allows, and a log file that was created and never written.

use phrase::{Phrase, Say, say};

use super::{DataDir, scan};
use crate::Zxid;
use crate::database::{Files, RestoreError, Restored, Unreadable};
use crate::txnlog::{End, EndKind, HEADER_BYTES, LogFile};

/// Why there is no tree at a transaction.
#[derive(Debug, Clone, PartialEq, Eq, Say, thiserror::Error)]
pub enum StateError {
    /// There is no snapshot to begin with.
    #[say("{0}")]
    Restore(#[from] RestoreError),
    /// No snapshot can be read, and the log does not go back to the first transaction.
    #[say("{0}")]
    NoSnapshot(Phrase),
    /// The log is damaged.
    #[say(
        "{file} is damaged at offset {}: {}. To read the tree before the damage, use `--at {last}`", end.offset, end.kind
    )]
    Log {
        /// Path of the file.
        file: String,
        /// Where.
        end: End,
        /// The last transaction before the damage.
        last: Zxid,
    },
    /// The log ends before it.
    #[say("transaction {zxid} is not in this directory; the last one is {last}")]
    Later {
        /// What was asked for.
        zxid: Zxid,
        /// The last one.
        last: Zxid,
    },
    /// Neither a snapshot nor the log goes back so far.
    #[say(
        "cannot restore {zxid}: it predates the oldest snapshot, and the log does not go back to the first transaction"
    )]
    Earlier {
        /// What was asked for.
        zxid: Zxid,
    },
    /// Transactions are missing on the way.
    #[say("cannot restore {zxid}: the transactions between {after} and {next} are missing")]
    Gap {
        /// What was asked for.
        zxid: Zxid,
        /// The last one before the gap.
        after: Zxid,
        /// The first one after it.
        next: Zxid,
    },
    /// New files do not contain the tree that was to be written.
    #[say("the new files failed the read-back check and were discarded: {0}")]
    ReadBack(Phrase),
}

impl DataDir {
    /// What a server restores.
    pub fn state(&self) -> Result<Restored, StateError> {
        let files = self.written();
        let snapshot = files.newest_snapshot(i32::MAX);
        replayed(snapshot.map_err(|error| self.without_snapshot(error))?, &files, None)
    }

    /// Keeps the error if the log is complete, so that a tree can be replayed from it.
    fn without_snapshot(&self, error: RestoreError) -> StateError {
        if self.begins_with_the_first() {
            return error.into();
        }
        let log = self.first_transaction().map_or_else(
            || say!("no log is readable"),
            |first| say!("the log starts at transaction {first}"),
        );
        let Some(newest) = self.database.snapshots.last() else {
            return StateError::NoSnapshot(say!(
                "no snapshot was found, and {log}. If this is a dataLogDir, specify a folder that also contains \
                 the dataDir"
            ));
        };
        let (count, path) = (self.database.snapshots.len(), &newest.file.path);
        StateError::NoSnapshot(match newest.read(i32::MAX) {
            Err(error) => {
                say!("all {count} snapshots are unreadable ({path}: {error}), and {log}")
            }
            Ok(_) => say!("all {count} snapshots are unreadable, and {log}"),
        })
    }

    /// The state after a transaction, or the last one. Without any snapshot that can be read, the last one is replayed
    /// from the empty tree if the log is complete.
    pub fn state_after(&self, at: Option<Zxid>) -> Result<Restored, StateError> {
        if let Some(zxid) = at {
            return self.state_at(zxid);
        }
        match self.state() {
            // The log is complete: otherwise `without_snapshot` gives another error.
            Err(StateError::Restore(
                RestoreError::NoSnapshot | RestoreError::NoValidSnapshot(_),
            )) => replayed(Restored::default(), &self.written(), None),
            state => state,
        }
    }

    /// The state after a transaction: from the newest snapshot that contains nothing later, or from nothing if the log
    /// begins with the very first transaction. Damage that comes later does not matter.
    pub fn state_at(&self, zxid: Zxid) -> Result<Restored, StateError> {
        let mut restored = replayed(self.base_for(zxid)?, &self.written(), Some(zxid))?;
        if let Some((after, next)) = restored.gaps.first().copied() {
            return Err(StateError::Gap { zxid, after, next });
        }
        let last = restored.last();
        if last < zxid {
            return Err(StateError::Later { zxid, last });
        }
        restored.database.last_processed = last;
        Ok(restored)
    }

    fn base_for(&self, zxid: Zxid) -> Result<Restored, StateError> {
        let older = self.database.snapshots.iter().rev().filter(|file| file.zxid <= zxid);
        let mut skipped = Vec::new();
        for file in older.filter(|file| file.is_candidate()) {
            match file.read_or_remains(i32::MAX) {
                Ok(snapshot) if snapshot.fuzzy_until(file.zxid) <= zxid => {
                    return Ok(Restored { skipped, ..Restored::from(file.zxid, snapshot) });
                }
                Ok(_) => {}
                Err((error, remains)) => {
                    skipped.push(Unreadable { file: file.file.path.clone(), error, remains });
                }
            }
        }
        if self.begins_with_the_first() {
            return Ok(Restored { skipped, ..Restored::default() });
        }
        Err(StateError::Earlier { zxid })
    }

    /// Whether the log begins with the first transaction of a new server.
    pub(super) fn begins_with_the_first(&self) -> bool {
        self.first_transaction()
            .is_some_and(|first| Zxid::ZERO.is_followed_by(first) && !self.has_traces_before(first))
    }

    /// Whether there were transactions before the first one of an epoch: a snapshot is named after one, or the digest
    /// that was logged with `first` does not fit the empty tree.
    fn has_traces_before(&self, first: Zxid) -> bool {
        let mut named = self.database.snapshots.iter().map(|file| file.zxid);
        let differs = || {
            let restored = replayed(Restored::default(), &self.written(), Some(first));
            restored.is_ok_and(|restored| !restored.mismatches.is_empty())
        };
        first.epoch() > 0 && (named.any(|zxid| zxid < first && zxid.counter() > 0) || differs())
    }

    /// The transaction with which the log begins, if nothing is wrong there.
    fn first_transaction(&self) -> Option<Zxid> {
        let first = self.database.logs.iter().find(|log| !is_unwritten(log))?;
        let entry = first.entries().with_length_max(i32::MAX).read().ok()?;
        (entry.offset == HEADER_BYTES).then_some(entry.logged.header.zxid)
    }

    /// The snapshots, and the files of the log that were written.
    fn written(&self) -> Files {
        let mut files = self.database.clone();
        files.logs.retain(|log| !is_unwritten(log));
        files
    }
}

/// Whether a file of the log was created and nothing was written, as on a full disk: it may have a part of its header.
pub(super) fn is_unwritten(log: &LogFile) -> bool {
    match log.entries().read() {
        Err(End { kind: EndKind::Header, .. }) => true,
        Err(End { kind: EndKind::Magic(0), .. }) => scan::is_unused(&log.file, 0),
        Ok(_) | Err(_) => false,
    }
}

fn replayed(
    mut restored: Restored,
    files: &Files,
    until: Option<Zxid>,
) -> Result<Restored, StateError> {
    match restored.replay(&files.logs, until, i32::MAX) {
        Ok(()) => Ok(restored),
        Err(RestoreError::Log { file, end }) => {
            Err(StateError::Log { file, end, last: restored.last() })
        }
        Err(error) => Err(error.into()),
    }
}
