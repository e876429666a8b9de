//! Builds the files of a repaired directory for one repair strategy.

use files::DataFile;
use ordered::Map;
use phrase::{Phrase, Say, Text, say, text};
use zookeeper::database::{Database, Restored};
use zookeeper::jute::LENGTH_MAX;
use zookeeper::snapshot::SnapshotFile;
use zookeeper::txnlog::{HEADER_BYTES, LogFile};
use zookeeper::{FileKind, Zxid, txnlog};

use super::super::read_back::Summary;
use super::super::{DataDir, export};
use super::RepairError;
use super::parts::{Damage, Part, Parts, Predecessor, Unreadable};

const DAMAGE: Text = text!("break in a log" => "the damage");

/// A candidate set of repaired files, with the report of changes and losses.
#[derive(Debug, Clone, Default)]
pub(super) struct Attempt {
    pub(super) files: Map<String, DataFile>,
    pub(super) done: Vec<Phrase>,
    pub(super) discarded: Vec<Phrase>,
    pub(super) warnings: Vec<Phrase>,
    /// The tree that was written to a new snapshot.
    tree: Option<Summary>,
    /// Number of transactions kept in the log, or `None` if the log is copied unchanged.
    transactions: Option<u64>,
}

/// The intact snapshots and log ranges of a directory.
#[derive(Debug)]
pub(super) struct Intact<'a> {
    directory: &'a DataDir,
    /// Each readable snapshot, with the last transaction that it fully contains.
    snapshots: Vec<(&'a SnapshotFile, Zxid)>,
    /// Snapshots that cannot be read, and why.
    damaged: Vec<(&'a SnapshotFile, Phrase)>,
    log: Parts<'a>,
}

/// Where the kept log may continue.
#[derive(Debug, Clone, Copy)]
struct Joins {
    /// Whether the log ends at the first gap.
    ends_at_holes: bool,
    /// Whether a new epoch is kept after damage.
    crosses_epochs: bool,
}

impl Attempt {
    /// Copies every file unchanged, except temporary epoch files.
    pub(super) fn copy(directory: &DataDir) -> Attempt {
        let mut attempt = Attempt::default();
        let files = directory.files.iter().filter(|file| !file.path.ends_with("Epoch.tmp"));
        files.for_each(|file| attempt.keep(file.clone()));
        attempt
    }

    pub(super) fn keep(&mut self, file: DataFile) {
        self.files.insert(file.path.clone(), file);
    }

    /// Checks that the files contain the intended state. `restored` is the result of recovering from them.
    pub(super) fn read_back(&self, restored: &Restored) -> Result<(), Phrase> {
        self.tree.map_or(Ok(()), |tree| tree.compare(&restored.database))?;
        let Some(expected) = self.transactions else { return Ok(()) };
        let found = transactions(&Parts::of(&self.directory()?).intact);
        if found == expected {
            Ok(())
        } else {
            Err(say!("the log has {found} transactions, expected {expected}"))
        }
    }

    fn state(&self) -> Option<Restored> {
        self.directory().ok()?.state().ok()
    }

    /// Adds the tree as a new snapshot.
    pub(super) fn write_tree(&mut self, directory: &DataDir, database: &Database) {
        let (snapshot, last) = (snapshot(directory, database), database.last_processed);
        self.done.push(say!("wrote the tree as of transaction {last} to {}", snapshot.path));
        self.tree = Some(Summary::of(database));
        self.replace_snapshot(snapshot, last);
    }

    /// Adds a snapshot. ZooKeeper might prefer another snapshot with the same zxid, so those are removed.
    fn replace_snapshot(&mut self, snapshot: DataFile, zxid: Zxid) {
        self.files.retain(|_, file| SnapshotFile::of(file).is_none_or(|other| other.zxid != zxid));
        self.keep(snapshot);
    }

    /// The directory that consists of these files.
    pub(super) fn directory(&self) -> Result<DataDir, Phrase> {
        let files = self.files.iter().map(|(path, file)| file.at(path.clone()));
        DataDir::from_files(files).map_err(|error| error.say())
    }
}

impl<'a> Intact<'a> {
    pub(super) fn of(directory: &'a DataDir) -> Intact<'a> {
        let (mut snapshots, mut damaged) = (Vec::new(), Vec::new());
        for file in &directory.database.snapshots {
            match file.read(i32::MAX) {
                Ok(snapshot) if file.is_candidate() => {
                    snapshots.push((file, snapshot.complete_until(file.zxid)));
                }
                Ok(_) => damaged.push((file, say!("the end marker is missing"))),
                Err(error) => damaged.push((file, error.say())),
            }
        }
        Intact { directory, snapshots, damaged, log: Parts::of(directory) }
    }

    /// Keeps the readable snapshots and the intact log records. With `ends_at_holes`, the log ends at the first gap.
    ///
    /// If damage ends an epoch, the zxids do not show whether it hides a transaction. The next epoch is kept if its
    /// digests prove that the tree lacks nothing.
    pub(super) fn attempt(&self, ends_at_holes: bool) -> Result<Attempt, RepairError> {
        let cautious = self.attempt_with(Joins { ends_at_holes, crosses_epochs: false })?;
        if cautious.discarded.is_empty() {
            return Ok(cautious);
        }
        let bold = self.attempt_with(Joins { ends_at_holes, crosses_epochs: true })?;
        let is_proven = bold.transactions > cautious.transactions
            && bold.state().is_some_and(|state| state.mismatches.is_empty() && state.is_complete());
        Ok(if is_proven { bold } else { cautious })
    }

    fn attempt_with(&self, joins: Joins) -> Result<Attempt, RepairError> {
        let mut attempt = self.without_log();
        for (file, _) in &self.snapshots {
            attempt.keep(file.file.clone());
        }
        self.add_first_snapshot(&mut attempt)?;
        // Without any other snapshot, the empty one precedes the first transaction.
        let contained = self.snapshots.iter().map(|(_, until)| *until).max().or(Some(Zxid::ZERO));
        self.add_log(&mut attempt, contained, joins, |_| true)?;
        self.drop_unfinished(&mut attempt);
        Ok(attempt)
    }

    /// Drops the newest snapshots if they contain partial changes from lost transactions and older snapshots reach the
    /// same zxid without them.
    fn drop_unfinished(&self, attempt: &mut Attempt) {
        let Some(newest) = attempt.state().filter(|newest| !newest.is_complete()) else { return };
        let last = newest.last();
        // Only a digest shows that an older snapshot needs lost transactions from the end of an epoch.
        let is_whole = |older: &Restored| older.gaps.is_empty() && older.mismatches.is_empty();
        let is_better =
            |older: &Restored| older.is_complete() && is_whole(older) && older.last() >= last;
        let mut older = attempt.clone();
        let partial =
            newest.digest.map(|digest| digest.zxid).filter(|_| older.discarded.is_empty());
        older.discarded.extend(partial.map(|end| {
            say!("the transactions after {last}, up to {end}: a snapshot has only parts of them")
        }));
        for (SnapshotFile { file, .. }, _) in self.snapshots.iter().rev() {
            older.files.remove(&file.path);
            let why = say!("it contains partial changes from lost transactions after {last}");
            older.done.push(say!("omitted {}: {why}", file.path));
            if older.state().is_some_and(|older| is_better(&older)) {
                *attempt = older;
                return;
            }
        }
    }

    /// Like `attempt`, but writes the tree as a new snapshot and drops transactions that exceed `jute.maxbuffer`.
    pub(super) fn with_tree(&self) -> Result<Attempt, RepairError> {
        let continuous = self.attempt(true)?;
        let restored = continuous
            .directory()
            .and_then(|directory| directory.state().map_err(|error| error.say()));
        let mut restored = restored.map_err(RepairError::Refused)?;
        restored.database.last_processed = restored.last();
        let closed = restored.database.tree.close_without_acl();
        let snapshot = snapshot(self.directory, &restored.database);
        let mut attempt = self.without_log();
        (attempt.discarded, attempt.warnings) = (continuous.discarded, continuous.warnings);
        attempt.tree = Some(Summary::of(&restored.database));
        let last = restored.database.last_processed;
        attempt.done.push(say!("wrote the tree as of transaction {last} to {}", snapshot.path));
        attempt.discarded.extend(closed.iter().map(export::lost_acl));
        let long = self.log.intact.iter().filter(|part| part.is_too_long && part.first <= last);
        attempt.done.extend(long.map(|Part { log, first, .. }| {
            let path = &log.file.path;
            say!("removed transaction {first} from {path}: it exceeds jute.maxbuffer, and the new snapshot has its \
                changes")
        }));
        let is_read = SnapshotFile::of(&snapshot).is_some_and(|file| file.read(LENGTH_MAX).is_ok());
        // If the new snapshot is unreadable, keep no older snapshot: ZooKeeper would silently fall back to it.
        for (SnapshotFile { file, zxid }, _) in &self.snapshots {
            if is_read {
                attempt.keep(file.clone());
            } else if *zxid != last {
                let why = say!(
                    "without a higher jute.maxbuffer, ZooKeeper could fall back to its older tree"
                );
                attempt.done.push(say!("omitted {}: {why}", file.path));
            }
        }
        let discarded = attempt.discarded.len();
        let joins = Joins { ends_at_holes: true, crosses_epochs: false };
        self.add_log(&mut attempt, Some(last), joins, |part| !part.is_too_long)?;
        attempt.discarded.truncate(discarded);
        attempt.replace_snapshot(snapshot, last);
        Ok(attempt)
    }

    /// Copies everything except snapshots and logs, such as `myid`.
    fn without_log(&self) -> Attempt {
        let mut attempt = Attempt::copy(self.directory);
        let name = |path: &str| path.rsplit('/').next().unwrap_or(path).to_owned();
        let is_read = |path: &str| {
            [FileKind::Log, FileKind::Snapshot].iter().any(|kind| kind.zxid(&name(path)).is_some())
        };
        attempt.files.retain(|path, _| !is_read(path));
        if let Some(folder) = &self.directory.log_folder {
            attempt.done.push(say!("moved all log files to {folder}"));
        }
        for path in &self.directory.misplaced_snapshots {
            attempt
                .done
                .push(say!("omitted {path}: ZooKeeper rejects snapshots in the log directory"));
        }
        for (file, why) in &self.damaged {
            attempt.done.push(say!("omitted {}: {why}", file.file.path));
        }
        attempt
    }

    /// If there is no snapshot, adds an empty snapshot so that ZooKeeper replays the complete log.
    fn add_first_snapshot(&self, attempt: &mut Attempt) -> Result<(), RepairError> {
        if !self.snapshots.is_empty() {
            return Ok(());
        }
        if !self.directory.begins_with_the_first() {
            let why = self.directory.state().err();
            return Err(RepairError::NoTree(why.map_or_else(Phrase::new, |why| why.say())));
        }
        attempt.keep(snapshot(self.directory, &Database::new()));
        let done = text!("added an empty snapshot.0 so that ZooKeeper replays the log");
        attempt.done.push(done.into());
        let DataDir { database, emptied_folder, .. } = self.directory;
        if database.snapshots.is_empty() && emptied_folder.is_none() && !self.directory.is_member()
        {
            attempt.warnings.push(say!(
                "the new snapshot is next to the logs. If the server has a separate dataLogDir, move snapshot.* to \
                 `version-2` in its dataDir"
            ));
        }
        Ok(())
    }

    /// Adds the intact log ranges. A range after damage is kept only if a snapshot or the kept log covers everything
    /// before it.
    fn add_log(
        &self,
        attempt: &mut Attempt,
        contained: Option<Zxid>,
        Joins { ends_at_holes, crosses_epochs }: Joins,
        is_wanted: impl Fn(&Part<'_>) -> bool,
    ) -> Result<(), RepairError> {
        let (mut reached, mut broken_by) = (None::<Zxid>, None);
        let mut kept: Vec<Part<'a>> = Vec::new();
        for part in self.log.intact.iter().filter(|part| is_wanted(part)) {
            let is_next = || reached.is_some_and(|last| last.is_followed_by(part.first));
            let here = match part.before {
                Predecessor::Nothing => None,
                Predecessor::TornTail => (!is_next()).then_some(DAMAGE),
                Predecessor::Hole => ends_at_holes.then_some(text!("break in a log" => "a gap")),
                Predecessor::Damage => Some(DAMAGE),
            };
            let may_cross = crosses_epochs && part.has_digest && broken_by.is_none();
            let follows = |last: Zxid| {
                last.next() >= part.first || (may_cross && last.is_followed_by(part.first))
            };
            let is_joined = reached.is_some_and(follows) || contained.is_some_and(follows);
            broken_by = broken_by.or(here).filter(|_| !is_joined);
            if let Some(cause) = broken_by {
                attempt.discarded.push(discarded(part, cause));
                continue;
            }
            reached = reached.max(Some(part.last));
            kept.push(*part);
        }
        let lost = self.log.unreadable.iter().filter(|it| it.may_be_lost(contained, reached));
        attempt.discarded.extend(lost.map(lost_record));
        self.log.damage.iter().for_each(|damage| attempt.done.push(cut(damage, &kept)));
        attempt.transactions = Some(transactions(&kept));
        self.directory.database.logs.iter().try_for_each(|log| self.write_log(attempt, log, &kept))
    }

    /// Copies a fully intact file unchanged. Any other file is truncated and loses its repeats, and each range kept
    /// after a gap becomes a new file.
    fn write_log(
        &self,
        attempt: &mut Attempt,
        log: &LogFile,
        kept: &[Part<'a>],
    ) -> Result<(), RepairError> {
        let is_of = |part: &&Part<'_>| std::ptr::eq(part.log, log);
        let parts: Vec<&Part<'_>> = kept.iter().filter(is_of).collect();
        let damage = self.log.damage.iter().find(|damage| std::ptr::eq(damage.log, log));
        let (all, repeats) = (self.log.intact.iter().filter(is_of).count(), self.repeats(log));
        if damage.is_none() && parts.len() == all && repeats.is_none() {
            attempt.keep(log.file.at(self.home(&log.file.path)));
            return Ok(());
        }
        attempt.done.extend(repeats);
        let end = self.log.intact.iter().rfind(is_of).map(|part| part.end);
        let cut = parts.last().filter(|last| damage.is_none() && Some(last.end) < end);
        if let Some(Part { last, end, .. }) = cut {
            let path = &log.file.path;
            attempt.done.push(say!("truncated {path} at offset {end}, after transaction {last}"));
        }
        let has_header = damage.is_none_or(|damage| damage.offset > 0);
        for piece in parts.chunk_by(|a, b| a.end == b.offset) {
            attempt.keep(self.piece(piece[0], piece[piece.len() - 1].end, has_header)?);
        }
        Ok(())
    }

    /// Describes the repeats that are removed from a file.
    fn repeats(&self, log: &LogFile) -> Option<Phrase> {
        let (first, path) = (self.log.repeats_in(log).next()?.zxid, &log.file.path);
        Some(match self.log.repeats_in(log).count() {
            1 => say!("removed an exact copy of transaction {first} from {path}"),
            count => say!(
                "removed {count} exact copies of earlier transactions from {path}, starting with {first}"
            ),
        })
    }

    /// Returns a log file with the records from `first` up to the offset `end`, without repeats.
    fn piece(&self, first: &Part<'_>, end: u64, has_header: bool) -> Result<DataFile, RepairError> {
        let (file, mut from) = (&first.log.file, first.offset);
        let is_beginning = has_header && from == HEADER_BYTES;
        let repeats = self.log.repeats_in(first.log).map(|it| (it.offset, it.length));
        let repeats: Vec<_> = repeats.filter(|(offset, _)| (from..end).contains(offset)).collect();
        if is_beginning && repeats.is_empty() {
            return Ok(file.until(end).at(self.home(&file.path)));
        }
        let read = |error| RepairError::Read { file: file.path.clone(), error };
        let mut bytes = txnlog::header();
        for (offset, length) in repeats.into_iter().chain([(end, 0)]) {
            bytes.extend(file.range(from, offset - from).map_err(read)?);
            from = offset + length;
        }
        let folder = file.path.rfind('/').map_or("", |slash| &file.path[..=slash]);
        let own = format!("{folder}{}", FileKind::Log.name(first.first));
        Ok(DataFile::new(self.home(if is_beginning { &file.path } else { &own }), bytes, 0))
    }

    /// Returns the destination of a log file. With a separate log directory, ZooKeeper rejects logs in the snapshot
    /// directory.
    fn home(&self, path: &str) -> String {
        let name = path.rsplit('/').next().unwrap_or(path);
        self.directory.log_folder.as_ref().map_or(path.into(), |folder| format!("{folder}{name}"))
    }
}

/// Serializes a new snapshot into the snapshot directory.
fn snapshot(directory: &DataDir, database: &Database) -> DataFile {
    let file = export::snapshot(database);
    file.at(directory.path_of(&file.path))
}

fn transactions(parts: &[Part<'_>]) -> u64 {
    parts.iter().map(|part| part.transactions).sum()
}

fn discarded(part: &Part<'_>, cause: Text) -> Phrase {
    let Part { first, last, transactions, offset, log, .. } = part;
    let path = &log.file.path;
    say!(
        "{transactions} intact transactions, {first} to {last}, after {cause} ({path}, from offset {offset})"
    )
}

pub(super) fn lost_record(Unreadable { log, offset, .. }: &Unreadable<'_>) -> Phrase {
    let path = &log.file.path;
    say!(
        "the damaged record in {path} at offset {offset}, which may have held an acknowledged transaction"
    )
}

/// Describes how a damaged file was changed.
fn cut(Damage { log, offset, kind }: &Damage<'_>, kept: &[Part<'_>]) -> Phrase {
    let is_left_out = !kept.iter().any(|part| std::ptr::eq(part.log, *log));
    let path = &log.file.path;
    match (is_left_out, offset) {
        (true, _) => say!("omitted {path} (damaged at offset {offset}): {kind}"),
        (false, 0) => say!("wrote a new header for {path} at offset {offset}: {kind}"),
        (false, _) => say!("truncated {path} at offset {offset}: {kind}"),
    }
}
