//! The in-memory database (tree and sessions) and its recovery: load the newest readable snapshot, then replay the log.

use files::DataFile;
use ordered::Map;
use phrase::Say;

use crate::Zxid;
use crate::jute::LENGTH_MAX;
use crate::snapshot::{Remains, Snapshot, SnapshotError, SnapshotFile, ZxidDigest};
use crate::tree::{AclId, Applied, Change, Tree};
use crate::txn::{Logged, Txn};
use crate::txnlog::{End, Entry, LogFile, Replay};

/// Receives the state after the snapshot, and then the state after each replayed transaction with that transaction.
pub(crate) type RestoreObserver<'a> = dyn FnMut(&Restored, Option<Logged>) + 'a;

/// Decides whether the record at an offset of a log is a copy of an earlier record, which replay then skips.
pub(crate) type IsRepeat<'a> = dyn Fn(&LogFile, u64) -> bool + 'a;

/// A server's in-memory state.
#[derive(Debug, Clone, Default)]
pub struct Database {
    /// The data tree.
    pub tree: Tree,
    /// Sessions with their timeouts in milliseconds.
    pub sessions: Map<i64, i32>,
    /// The last transaction that was applied.
    pub last_processed: Zxid,
}

impl Database {
    /// Returns the database of a server that starts with an empty directory.
    pub fn new() -> Database {
        Database { tree: Tree::new(), ..Database::default() }
    }

    /// Applies a transaction, live or in replay; `observer` receives each change of a node.
    pub fn apply(
        &mut self,
        logged: &Logged,
        observer: &mut dyn FnMut(Change<'_>, &str),
    ) -> Applied {
        let Logged { header, txn, .. } = logged;
        if let Txn::CreateSession { timeout_ms } = txn {
            self.sessions.insert(header.session, *timeout_ms);
        } else if let Txn::CloseSession { .. } = txn {
            self.sessions.remove(&header.session);
        }
        let applied = self.tree.apply(header, txn, observer);
        self.last_processed = self.last_processed.max(header.zxid);
        applied
    }
}

/// The files that a server restores its database from, sorted by zxid.
#[derive(Debug, Clone, Default)]
pub struct Files {
    /// Snapshots, oldest first.
    pub snapshots: Vec<SnapshotFile>,
    /// Log files, oldest first.
    pub logs: Vec<LogFile>,
}

/// The result of recovery: the database, and the problems found while restoring it.
#[derive(Debug, Clone)]
pub struct Restored {
    /// The restored tree and sessions.
    pub database: Database,
    /// The snapshot that was loaded, or `None` if recovery started from an empty tree.
    pub snapshot: Option<Zxid>,
    /// The last transaction that the snapshot fully contains. It may be later than the zxid in the file name.
    pub complete_until: Zxid,
    /// Snapshots that could not be read, newest first.
    pub skipped: Vec<Unreadable>,
    /// Number of replayed transactions.
    pub replayed: u64,
    /// The size of their records.
    pub replayed_bytes: u64,
    /// Log gaps that the snapshot does not cover, each as the zxids before and after the gap.
    pub gaps: Vec<(Zxid, Zxid)>,
    /// The zxids around the first gap between replayed transactions of one epoch. Since 3.9.4, ZooKeeper exits there.
    pub jump: Option<(Zxid, Zxid)>,
    /// The first transaction that needs a missing ACL, and the ID of that ACL.
    pub missing_acl: Option<(Zxid, AclId)>,
    /// The snapshot's digest, if the log never reaches the zxid that it applies to.
    pub digest: Option<ZxidDigest>,
    /// Transactions whose logged digest differs from the digest of the replayed tree. ZooKeeper only logs a warning.
    pub mismatches: Vec<Zxid>,
    /// Whether replay undoes changes in the snapshot. This happens if the snapshot contains transactions after its
    /// name, and the log has only the earlier ones among them.
    pub is_rolled_back: bool,
    /// Whether replay then returns to the snapshot's tree. ZooKeeper does not.
    pub undoes_rollback: bool,
    /// The first transaction whose repeated record was skipped. ZooKeeper skips none.
    pub repeated: Option<Zxid>,
    /// The first transaction that was replayed although its zxid does not increase.
    pub out_of_order: Option<Zxid>,
}

/// The tree of a snapshot that contains transactions after its name, while those transactions are replayed.
struct Ahead {
    tree: Tree,
    /// Whether the log lacks any of the transactions so far.
    has_gap: bool,
}

impl Default for Restored {
    /// Returns the state of a server with an empty directory.
    fn default() -> Restored {
        Restored {
            database: Database::new(),
            snapshot: None,
            complete_until: Zxid::ZERO,
            skipped: Vec::new(),
            replayed: 0,
            replayed_bytes: 0,
            gaps: Vec::new(),
            jump: None,
            missing_acl: None,
            digest: None,
            mismatches: Vec::new(),
            is_rolled_back: false,
            undoes_rollback: false,
            repeated: None,
            out_of_order: None,
        }
    }
}

impl Restored {
    /// Starts recovery from a snapshot. `zxid` comes from its file name.
    pub fn from(zxid: Zxid, snapshot: Snapshot) -> Restored {
        let complete_until = snapshot.complete_until(zxid);
        let Snapshot { tree, sessions, digest, .. } = snapshot;
        // A server without any transaction writes a digest for transaction 0.
        let digest = digest.filter(|digest| digest.zxid >= zxid.max(Zxid(1)));
        let database = Database { tree, sessions, last_processed: zxid };
        let snapshot = Some(zxid);
        let mut restored =
            Restored { database, snapshot, complete_until, digest, ..Restored::default() };
        restored.compare_digest(zxid, None);
        restored
    }

    /// Replays the log, up to and including `until` if given. On error, every transaction before the damage has been
    /// applied.
    pub fn replay(
        &mut self,
        logs: &[LogFile],
        until: Option<Zxid>,
        length_max: i32,
    ) -> Result<(), RestoreError> {
        self.replay_observed(logs, until, length_max, &|_, _| false, &mut |_, _| {})
    }

    /// Like [`Restored::replay`], but without a length limit, and applies a repeated transaction only once.
    pub fn replay_once(
        &mut self,
        logs: &[LogFile],
        until: Option<Zxid>,
        is_repeat: &IsRepeat<'_>,
    ) -> Result<(), RestoreError> {
        self.replay_observed(logs, until, i32::MAX, is_repeat, &mut |_, _| {})
    }

    fn replay_observed(
        &mut self,
        logs: &[LogFile],
        until: Option<Zxid>,
        length_max: i32,
        is_repeat: &IsRepeat<'_>,
        observer: &mut RestoreObserver<'_>,
    ) -> Result<(), RestoreError> {
        if until.is_some_and(|until| until <= self.database.last_processed) {
            return Ok(());
        }
        let from = self.database.last_processed.next();
        let mut replay = Replay::new(logs, from).with_length_max(length_max);
        let lacks_acls = self.database.tree.without_acl().next().is_some();
        let is_ahead = self.complete_until > self.database.last_processed;
        let mut ahead =
            is_ahead.then(|| Ahead { tree: self.database.tree.clone(), has_gap: false });
        while let Some(Entry { logged, offset, length }) = replay.read().map_err(|end| {
            let file = replay.file().map_or_else(String::new, |log| log.file.path.clone());
            RestoreError::Log { file, end }
        })? {
            let next = logged.header.zxid;
            if until.is_some_and(|until| next > until) {
                break;
            }
            if self.skips(next, || replay.file().is_some_and(|log| is_repeat(log, offset))) {
                continue;
            }
            if let Some(Ahead { has_gap, .. }) = &mut ahead {
                *has_gap |= !self.database.last_processed.is_followed_by(next);
            }
            self.leave(ahead.take_if(|_| next > self.complete_until), true);
            self.compare_zxid(next);
            if lacks_acls && self.missing_acl.is_none() {
                let missing = self.database.tree.missing_acl(logged.header.session, &logged.txn);
                self.missing_acl = missing.map(|acl| (next, acl));
            }
            self.database.apply(&logged, &mut |_, _| {});
            self.replayed += 1;
            self.replayed_bytes += length;
            self.leave(ahead.take_if(|_| next == self.complete_until), false);
            self.compare_digest(next, logged.digest);
            observer(self, Some(logged));
            if until == Some(next) {
                break;
            }
        }
        self.leave(ahead, true);
        Ok(())
    }

    /// Notes a zxid that does not increase, and returns whether its record is a repeat.
    fn skips(&mut self, next: Zxid, is_repeat: impl FnOnce() -> bool) -> bool {
        if next > self.database.last_processed {
            return false;
        }
        let is_repeat = is_repeat();
        let first = if is_repeat { &mut self.repeated } else { &mut self.out_of_order };
        first.get_or_insert(next);
        is_repeat
    }

    /// Checks the tree once replay leaves the transactions that the snapshot contains. With `is_early`, the log lacks
    /// the last of them.
    fn leave(&mut self, ahead: Option<Ahead>, is_early: bool) {
        let Some(Ahead { tree, .. }) = ahead.filter(|ahead| ahead.has_gap || is_early) else {
            return;
        };
        self.is_rolled_back = tree.digest() != self.database.tree.digest();
        if self.undoes_rollback {
            // The snapshot's digest is proven, so the logged digests apply from here on.
            self.digest = None;
            if self.is_rolled_back {
                let replayed = std::mem::replace(&mut self.database.tree, tree);
                self.database.tree.adopt_acls(&replayed);
            }
        }
    }

    /// Records a gap if transactions are missing before `next`.
    fn compare_zxid(&mut self, next: Zxid) {
        let last = self.database.last_processed;
        let is_missing = |last: Zxid| next > last && !last.is_followed_by(next);
        // ZooKeeper compares against the last replayed transaction, not against the snapshot.
        if self.replayed > 0 && is_missing(last) && last.epoch() == next.epoch() {
            self.jump.get_or_insert((last, next));
        }
        if is_missing(last) && is_missing(self.last()) {
            self.gaps.push((last, next));
        }
    }

    /// Returns the last transaction reflected in the tree.
    pub fn last(&self) -> Zxid {
        self.database.last_processed.max(self.complete_until)
    }

    /// Whether the tree is consistent, that is, free of partial changes from transactions that the log lacks.
    pub fn is_complete(&self) -> bool {
        self.digest.is_none_or(|digest| digest.zxid <= self.complete_until)
    }

    /// Checks the snapshot's digest once replay reaches its zxid, and the logged digests after that.
    fn compare_digest(&mut self, zxid: Zxid, logged: Option<i64>) {
        let digest = self.database.tree.digest();
        let expected = match self.digest {
            Some(snapshot) if snapshot.zxid == zxid => {
                self.digest = None;
                Some(snapshot.digest)
            }
            Some(_) => None,
            None => logged,
        };
        if expected.is_some_and(|expected| expected != digest) {
            self.mismatches.push(zxid);
        }
    }
}

/// A snapshot that cannot be read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Unreadable {
    /// The file's path.
    pub file: String,
    /// The read error.
    pub error: SnapshotError,
    /// The state that ZooKeeper retains from the failed read.
    pub remains: Remains,
}

/// Why recovery fails.
#[derive(Debug, Clone, PartialEq, Eq, Say, thiserror::Error)]
pub enum RestoreError {
    /// There is a log, but no snapshot.
    #[say("No snapshot found, but there are log entries. Something is broken!")]
    NoSnapshot,
    /// None of the snapshots can be read.
    #[say("Not able to find valid snapshots")]
    NoValidSnapshot(Vec<Unreadable>),
    /// The log cannot be read.
    #[say("{}", end.kind)]
    Log {
        /// The file's path.
        file: String,
        /// The offset and kind of the damage.
        end: End,
    },
}

impl RestoreError {
    /// Returns ZooKeeper's error message. File paths are prefixed with `folder`.
    pub fn message(&self, folder: &str) -> String {
        match self {
            RestoreError::NoSnapshot => format!("java.io.IOException: {self}"),
            RestoreError::NoValidSnapshot(snapshots) => {
                let path = snapshots.first().and_then(|one| one.file.rsplit_once('/'));
                let path = path.map_or("", |(path, _)| path);
                format!("java.io.IOException: {self} in {folder}{path}")
            }
            RestoreError::Log { file, end } => {
                end.kind.message(&format!("{folder}{file}")).unwrap_or_default()
            }
        }
    }
}

/// The maximum number of snapshots that ZooKeeper tries.
const SNAPSHOTS_MAX: usize = 100;

impl Files {
    /// Selects the snapshots and logs from a directory's files.
    pub fn of(files: &[DataFile]) -> Files {
        let mut snapshots: Vec<SnapshotFile> = files.iter().filter_map(SnapshotFile::of).collect();
        let mut logs: Vec<LogFile> = files.iter().filter_map(LogFile::of).collect();
        ordered::sort_by_key(&mut snapshots, |file| file.zxid);
        ordered::sort_by_key(&mut logs, |file| file.zxid);
        Files { snapshots, logs }
    }

    /// Restores the database as ZooKeeper does at startup.
    pub fn restore(&self) -> Result<Restored, RestoreError> {
        self.restore_with(false, &mut |_, _| {})
    }

    /// Restores the database, optionally with the bug
    /// [`ServerConfig::forgets_acls`](crate::server::ServerConfig::forgets_acls).
    pub fn restore_with(
        &self,
        forgets_acls: bool,
        observer: &mut RestoreObserver<'_>,
    ) -> Result<Restored, RestoreError> {
        let mut restored = self.newest_snapshot(LENGTH_MAX)?;
        restored.database.tree.forgets_acls = forgets_acls;
        observer(&restored, None);
        restored.replay_observed(&self.logs, None, LENGTH_MAX, &|_, _| false, observer)?;
        restored.database.tree.forgets_acls = false;
        Ok(restored)
    }

    /// Loads the newest readable snapshot. Returns an empty database if there are no files.
    pub fn newest_snapshot(&self, length_max: i32) -> Result<Restored, RestoreError> {
        let candidates = self.snapshots.iter().rev().filter(|file| file.is_candidate());
        let mut skipped = Vec::new();
        for file in candidates.take(SNAPSHOTS_MAX) {
            match file.read_or_remains(length_max) {
                Ok(snapshot) => {
                    return Ok(Restored { skipped, ..Restored::from(file.zxid, snapshot) });
                }
                Err((error, remains)) => {
                    skipped.push(Unreadable { file: file.file.path.clone(), error, remains });
                }
            }
        }
        if !skipped.is_empty() {
            return Err(RestoreError::NoValidSnapshot(skipped));
        }
        if !self.logs.is_empty() {
            return Err(RestoreError::NoSnapshot);
        }
        Ok(Restored::default())
    }
}
