//! Sorts out the files that operators leave in a directory: copies of logs, and compressed logs and snapshots.
//!
//! ZooKeeper reads every `log.ZXID.ANYTHING` as a log. Files with the same zxid are replayed in the order of the
//! directory listing, or only one of them is, so an old copy can roll the tree back. This module builds the *plain*
//! directory, which has one uncompressed log per zxid with each transaction once. Every command reads the tree from
//! the plain directory, and reports the stray files ([`report`]).
//!
//! Copies of a snapshot need no such care: each is a valid starting point for its zxid.
//!
//! Only the startup verdict of `verify` uses the files as they are.

mod merge;
mod report;
mod unpack;

use files::DataFile;
use phrase::Phrase;
use zookeeper::database::Files;
use zookeeper::snapshot::{Compression, SnapshotFile};
use zookeeper::txnlog::LogFile;
use zookeeper::{FileKind, Zxid};

use self::merge::Bounds;
use self::unpack::Unpacker;
pub(super) use self::unpack::packer;
use super::{DataDir, Run};

/// The stray files of a directory.
#[derive(Debug, Clone)]
pub(super) struct Strays {
    files: Vec<Stray>,
    /// Warnings about records whose checksum may have been recomputed.
    doubts: Vec<Phrase>,
    plain: DataDir,
}

/// A log with a suffix, or a file that is compressed in a way that ZooKeeper does not read.
#[derive(Debug, Clone)]
struct Stray {
    path: String,
    kind: FileKind,
    /// The path that ZooKeeper would have given the file.
    original: String,
    /// The program that compressed the file.
    packer: Option<&'static str>,
    /// Whether another log has the same zxid.
    has_twin: bool,
    role: Role,
}

/// What a stray file contributes to the plain directory.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Role {
    /// It takes the place of the original.
    Renamed,
    /// Nothing: another file has all its usable transactions.
    Redundant,
    /// Transactions that the original lacks, or only a damaged record after the end of that file.
    Adds(Option<Run>),
    /// Nothing: it disagrees with the original at this transaction.
    Differs(Zxid),
    /// Nothing of these transactions, which the leader may have truncated.
    Undecided(Run),
    /// Nothing: it cannot be unpacked, for this reason.
    Unreadable(Phrase),
}

/// Collects the plain directory's files.
struct Sorter<'a> {
    database: &'a Files,
    unpacker: Unpacker,
    files: Vec<Stray>,
    doubts: Vec<Phrase>,
}

impl Strays {
    /// Returns `None` if the directory has no stray files.
    pub(super) fn of(directory: &DataDir) -> Option<Box<Strays>> {
        let database = &directory.database;
        let unpacker = Unpacker::of(database);
        let mut sorter = Sorter { database, unpacker, files: Vec::new(), doubts: Vec::new() };
        let groups = database.logs.chunk_by(|a, b| a.zxid == b.zxid);
        let logs = groups.map(|group| sorter.log(group)).collect();
        let snapshots = database.snapshots.iter().map(|file| sorter.snapshot(file)).collect();
        let Sorter { files, doubts, .. } = sorter;
        if files.is_empty() {
            return None;
        }
        let plain = directory.with_database(Files { snapshots, logs });
        Some(Box::new(Strays { files, doubts, plain }))
    }
}

impl Sorter<'_> {
    /// Returns one log for all files that have the same zxid.
    fn log(&mut self, group: &[LogFile]) -> LogFile {
        let zxid = group[0].zxid;
        let unpacked = |log: &LogFile| self.unpacked(&log.file, FileKind::Log, zxid);
        let versions: Vec<DataFile> = group.iter().filter_map(unpacked).collect();
        if versions.is_empty() {
            return group[0].clone();
        }
        let merged = merge::of(versions, &Bounds::of(self.database, zxid));
        self.doubts.extend(merged.doubts);
        for (path, role) in merged.roles {
            let log = group.iter().find(|log| log.file.path == path).expect("a file of the group");
            self.note(&log.file, FileKind::Log, zxid, role);
        }
        LogFile { zxid, file: merged.file }
    }

    fn snapshot(&mut self, snapshot: &SnapshotFile) -> SnapshotFile {
        let SnapshotFile { zxid, file } = snapshot;
        if !is_mispacked(snapshot) {
            return snapshot.clone();
        }
        let Some(unpacked) = self.unpacked(file, FileKind::Snapshot, *zxid) else {
            return snapshot.clone();
        };
        self.note(file, FileKind::Snapshot, *zxid, Role::Renamed);
        SnapshotFile { zxid: *zxid, file: unpacked }
    }

    /// Returns a file's uncompressed contents, or notes that they are unreadable.
    fn unpacked(&mut self, file: &DataFile, kind: FileKind, zxid: Zxid) -> Option<DataFile> {
        let unpacked = self.unpacker.contents(file);
        unpacked.map_err(|why| self.note(file, kind, zxid, Role::Unreadable(why))).ok()
    }

    /// Records a file, unless it is an ordinary log.
    fn note(&mut self, file: &DataFile, kind: FileKind, zxid: Zxid, role: Role) {
        let (path, packer) = (file.path.clone(), packer(file));
        let original = original(&path, kind, zxid);
        if path != original || packer.is_some() {
            let is_twin = |log: &LogFile| log.zxid == zxid && log.file.path != path;
            let has_twin = kind == FileKind::Log && self.database.logs.iter().any(is_twin);
            self.files.push(Stray { path, kind, original, packer, has_twin, role });
        }
    }
}

/// Whether a snapshot is compressed although its name says otherwise.
fn is_mispacked(snapshot: &SnapshotFile) -> bool {
    snapshot.compression() == Compression::None && packer(&snapshot.file).is_some()
}

/// Returns the path that ZooKeeper would have given a file.
fn original(path: &str, kind: FileKind, zxid: Zxid) -> String {
    let folder = path.rfind('/').map_or("", |slash| &path[..=slash]);
    format!("{folder}{}", kind.name(zxid))
}

impl DataDir {
    /// Returns the directory with one uncompressed log per zxid, in which each transaction appears once.
    pub fn plain(&self) -> &DataDir {
        self.strays.as_ref().map_or(self, |strays| &strays.plain)
    }

    /// Returns the plain directory with ZooKeeper's own file names.
    pub(super) fn renamed(&self) -> DataDir {
        let Some(strays) = &self.strays else { return self.clone() };
        let mut database = strays.plain.database.clone();
        let logs = database.logs.iter_mut().map(|log| &mut log.file);
        for file in logs.chain(database.snapshots.iter_mut().map(|snapshot| &mut snapshot.file)) {
            let is_it = |stray: &&Stray| stray.path == file.path && stray.role == Role::Renamed;
            if let Some(stray) = strays.files.iter().find(is_it) {
                file.path = strays.new_path(stray);
            }
        }
        self.with_database(database)
    }

    /// Replaces the logs and snapshots, and keeps all other files.
    fn with_database(&self, database: Files) -> DataDir {
        let of = |Files { snapshots, logs }: &Files| -> Vec<DataFile> {
            let snapshots = snapshots.iter().map(|snapshot| snapshot.file.clone());
            snapshots.chain(logs.iter().map(|log| log.file.clone())).collect()
        };
        let replaced: ordered::Set<String> =
            of(&self.database).into_iter().map(|file| file.path).collect();
        let others = self.files.iter().filter(|file| !replaced.contains(&file.path));
        let mut files: Vec<DataFile> = others.cloned().chain(of(&database)).collect();
        ordered::sort_by(&mut files, |a, b| a.path.cmp(&b.path));
        DataDir { files, database, strays: None, ..self.clone() }
    }
}

impl Strays {
    /// Returns the name of a renamed file in the output of `repair`. A snapshot never replaces another snapshot.
    fn new_path(&self, stray: &Stray) -> String {
        let rivals = self.plain.database.snapshots.iter().filter(|snapshot| {
            original(&snapshot.file.path, FileKind::Snapshot, snapshot.zxid) == stray.original
        });
        if rivals.count() > 1 { format!("{}.unpacked", stray.path) } else { stray.original.clone() }
    }
}
