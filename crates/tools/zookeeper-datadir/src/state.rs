//! Restores the tree at any zxid that the files can still reach.
//!
//! Unlike ZooKeeper, this module accepts nodes and transactions that exceed `jute.maxbuffer`, and log files that were
//! created but never written. Neither is damage. It also reads each transaction once, whatever copies of a log exist
//! ([`super::strays`]) and however often a log repeats it ([`super::order`]). It never lets an incomplete log roll a
//! snapshot back.

use std::cell::LazyCell;

use phrase::{Phrase, Say, say};
use zookeeper::Zxid;
use zookeeper::database::{Files, RestoreError, Restored, Unreadable};
use zookeeper::txnlog::{End, EndKind, Entries, HEADER_BYTES, LogFile, scan};

use super::{DataDir, order};

/// Why the tree cannot be restored at a zxid.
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
        /// The file's path.
        file: String,
        /// The offset and kind of the damage.
        end: End,
        /// The last transaction before the damage.
        last: Zxid,
    },
    /// The log ends before the requested zxid.
    #[say("transaction {zxid} is not in this directory; the last one is {last}")]
    Later {
        /// The requested zxid.
        zxid: Zxid,
        /// The last transaction.
        last: Zxid,
    },
    /// The requested zxid predates the snapshots and the log.
    #[say(
        "cannot restore {zxid}: it predates the oldest snapshot, and the log does not go back to the first transaction"
    )]
    Earlier {
        /// The requested zxid.
        zxid: Zxid,
    },
    /// The log has a gap before the requested zxid.
    #[say("cannot restore {zxid}: the transactions between {after} and {next} are missing")]
    Gap {
        /// The requested zxid.
        zxid: Zxid,
        /// The last transaction before the gap.
        after: Zxid,
        /// The first transaction after the gap.
        next: Zxid,
    },
    /// New files do not contain the tree that was to be written.
    #[say("the new files failed the read-back check and were discarded: {0}")]
    ReadBack(Phrase),
}

impl DataDir {
    /// Restores the latest state from the newest readable snapshot and the log.
    pub fn state(&self) -> Result<Restored, StateError> {
        let files = self.written();
        let snapshot = files.newest_snapshot(i32::MAX);
        replayed(snapshot.map_err(|error| self.plain().without_snapshot(error))?, &files, None)
    }

    /// Passes the error through if the log is complete, so that the caller can replay from an empty tree.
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

    /// Restores the state after `at`, or the latest state. If no snapshot is readable but the log is complete, replays
    /// from an empty tree.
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

    /// Restores the state after `zxid`. Starts from the newest snapshot with no later changes, or from an empty tree if
    /// the log is complete. Damage after `zxid` is ignored.
    pub fn state_at(&self, zxid: Zxid) -> Result<Restored, StateError> {
        let mut restored = replayed(self.plain().base_for(zxid)?, &self.written(), Some(zxid))?;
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

    /// Replays the log over the state from a snapshot, up to `zxid`.
    pub(super) fn replay_over(
        &self,
        snapshot: Restored,
        zxid: Zxid,
    ) -> Result<Restored, StateError> {
        replayed(snapshot, &self.written(), Some(zxid))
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

    /// Whether transactions preceded `first`, the first of its epoch. The evidence is a snapshot with an earlier zxid,
    /// or a digest at `first` that does not match a replay from an empty tree.
    fn has_traces_before(&self, first: Zxid) -> bool {
        let mut named = self.database.snapshots.iter().map(|file| file.zxid);
        let differs = || {
            let restored = replayed(Restored::default(), &self.written(), Some(first));
            restored.is_ok_and(|restored| !restored.mismatches.is_empty())
        };
        first.epoch() > 0 && (named.any(|zxid| zxid < first && zxid.counter() > 0) || differs())
    }

    /// Returns the log's first zxid, unless the first record is damaged.
    fn first_transaction(&self) -> Option<Zxid> {
        let first = self.database.logs.iter().find(|log| !is_unwritten(log))?;
        let entry = Entries::from(&first.file, HEADER_BYTES).with_length_max(i32::MAX).read();
        Some(entry.ok()?.logged.header.zxid)
    }

    /// Returns the plain snapshots and logs, without log files that were never written.
    fn written(&self) -> Files {
        let mut files = self.plain().database.clone();
        files.logs.retain(|log| !is_unwritten(log));
        files
    }
}

/// Whether a log file was created but never written, as on a full disk. It may contain a partial header.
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
    restored.undoes_rollback = true;
    // The search reads the whole log, and most logs are in order.
    let repeats = LazyCell::new(|| order::repeats(&files.logs));
    let is_repeat = |log: &LogFile, offset| repeats.contains(&(&*log.file.path, offset));
    match restored.replay_once(&files.logs, until, &is_repeat) {
        Ok(()) => Ok(restored),
        Err(RestoreError::Log { file, end }) => {
            Err(StateError::Log { file, end, last: restored.last() })
        }
        Err(error) => Err(error.into()),
    }
}
