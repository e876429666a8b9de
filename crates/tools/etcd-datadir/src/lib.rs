//! Inspects, verifies, repairs and exports etcd data directories.
//!
//! [`DataDir`] is a set of files from an archive, a host directory or a simulated disk. It detects their [`Kind`] and
//! returns plain data: a summary ([`DataDir::inspect`]), every WAL record ([`DataDir::log`]), and the byte range of
//! every field ([`DataDir::pieces`]). The source files are never modified, and damaged files can still be inspected.

mod agreement;
mod choice;
mod export;
mod fields;
mod inspect;
mod matching;
mod objections;
mod proof;
mod read;
mod rehearsal;
mod repair;
mod state;
mod to_disk;
mod verdict;
mod verify;

use std::sync::{Arc, OnceLock};

use disk::{Disk, EntryKind};
use phrase::Phrase;

pub use agreement::{Agreement, Conflict, ConflictKind, MemberReport};
pub use bolt::FreedPair;
pub use etcd_fields::PageKind;
pub use export::{Edited, Edits, Export, ExportAs, ExportError, Exported};
pub use fields::{FieldsError, PageRole, PieceIndex, Pieces};
use files::Content;
pub use files::DataFile;
pub use files::report::{
    DamageAt, DamageKind, Field, Follows, Lost, LostKind, Piece, Quorum, Served, Uncommitted,
    Verdict, Verification,
};
pub use inspect::space::{LeaseSpace, NameSpace, Space};
pub use inspect::summary::{
    AlarmSummary, AuthSummary, BackendSummary, FileDamage, FileSummary, HardStateSummary,
    Inspection, LeaseSummary, MemberSummary, NotRead, PermissionSummary, RaftRole, RoleSummary,
    SnapshotId, SnapshotSummary, UserSummary, WalSummary,
};
pub use proof::Witness;
pub use read::backend::{BackendError, BackendFile};
pub use read::error::DataDirError;
pub use read::kind::{Kind, is_backup, is_database, may_be_database};
pub use read::leftovers::{PATCH_SUFFIX, WRITE_MARKER};
pub use read::log::{Damage, LogRecord, records_behind};
pub use read::request::{Request, RequestValue};
pub use repair::{RepairError, Repaired};
pub use state::history::{
    FreePages, History, KeyDifference, LiveKey, LiveKeys, Origin, Search, Stored, Version,
};
pub use state::listing::Listing;
pub use state::{State, StateError};

pub use read::release::{Release, UnknownRelease};
pub use read::wal::End;
pub use to_disk::disk_with;

use self::matching::two_histories::{self, ChosenHistory};
use self::read::kind::{self, DetectedInput};
use self::read::unloaded::Unloaded;
use self::read::{detached_log, ignored, leftovers, log, v2_keys, whole_history};
use self::state::{compacted, listing};
use self::verify::stale::Stale;
use bolt::PageStore;
use etcd::request::{Range, ResponseHeader};
use etcd::wal::{RecordKind, Segment, SegmentName};

/// The files of one data directory, or a single file that belongs to one.
#[derive(Debug, Clone)]
pub struct DataDir {
    kind: Kind,
    /// Paths are relative to the directory.
    files: Vec<DataFile>,
    segments: Vec<Segment>,
    folder: String,
    log_folder: Option<String>,
    /// Paths of the input files outside the directory.
    ignored: Vec<String>,
    cache: Arc<Cache>,
}

/// What is read from the files on first use. Clones of a directory share it.
#[derive(Debug, Default)]
struct Cache {
    /// See [`DataDir::chosen_history`].
    chosen: OnceLock<Option<ChosenHistory>>,
    /// See [`DataDir::stale`].
    stale: OnceLock<Option<Stale>>,
    /// See [`read::earlier_data::is_in_database`].
    has_earlier_data: OnceLock<bool>,
    /// The WAL's entries without the data of writes.
    outline: OnceLock<(Vec<raft::Entry>, Unloaded)>,
    /// The open database. Its values stay in the file.
    backend: OnceLock<Result<BackendFile, BackendError>>,
}

impl DataDir {
    /// Finds the data directory among `files`, at any depth. Part of a directory is accepted too: `member`, `wal`,
    /// `snap` or a single segment. A separate WAL directory is attached, and file manager metadata is ignored.
    ///
    /// Fails if there is no data directory, or if there are several and none contains the others.
    pub fn from_files(files: impl IntoIterator<Item = DataFile>) -> Result<DataDir, DataDirError> {
        let files: Vec<DataFile> =
            files.into_iter().filter(|file| !kind::is_of_desktop(&file.path)).collect();
        let (kind, root) = match kind::recognise(&files)? {
            DetectedInput::Here(kind, root) => (kind, root),
            DetectedInput::Packed(file) => {
                let directory = DataDir::from_files(archive::unpack(&file)?)?;
                return Ok(DataDir { folder: file.path, ..directory }.among(&files));
            }
        };
        let within = |file: &DataFile| {
            let mut file = file.clone().below(&root.outside)?;
            file.path.insert_str(0, root.missing);
            Some(file)
        };
        let own = files.iter().filter_map(within).collect();
        let directory = DataDir::new(kind, own, root.outside);
        Ok(detached_log::joined(&directory, &files).unwrap_or(directory).among(&files))
    }

    /// Records which input files are outside the directory.
    fn among(self, files: &[DataFile]) -> DataDir {
        let is_in = |file: &DataFile, folder: &str| file.clone().below(folder).is_some();
        let is_outside = |file: &&DataFile| {
            !is_in(file, &self.folder)
                && !self.log_folder.as_ref().is_some_and(|log| is_in(file, log))
        };
        let outside = files.iter().filter(is_outside).map(|file| file.path.clone()).collect();
        self.beside(outside)
    }

    /// Adds the paths of neighboring files, which commands report as not read.
    #[must_use]
    pub fn beside(mut self, paths: Vec<String>) -> DataDir {
        self.ignored.extend(paths);
        ordered::sort_by(&mut self.ignored, Ord::cmp);
        self
    }

    /// Which history to read if the database and the WAL have different histories.
    fn chosen_history(&self) -> Option<ChosenHistory> {
        // A page with old contents also leaves a last row that the WAL does not explain.
        let is_explained = || self.stale().is_some_and(|stale| stale != Stale::Undecided);
        *self.cache.chosen.get_or_init(|| {
            two_histories::choose(self)
                .filter(|chosen| *chosen != ChosenHistory::Database || !is_explained())
        })
    }

    /// What shows that the database has a page with old contents.
    fn stale(&self) -> Option<Stale> {
        *self.cache.stale.get_or_init(|| verify::stale::find(self))
    }

    /// The directory without its WAL and `.snap` files.
    fn database_only(&self) -> DataDir {
        let is_database =
            |file: &&DataFile| file.path.strip_prefix(kind::SNAP_DIRECTORY) == Some("db");
        DataDir::new(
            self.kind,
            self.files.iter().filter(is_database).cloned().collect(),
            self.folder.clone(),
        )
    }

    fn new(kind: Kind, mut files: Vec<DataFile>, folder: String) -> DataDir {
        ordered::sort_by(&mut files, |a, b| a.path.cmp(&b.path));
        let segments = files.iter().filter_map(segment).collect();
        DataDir {
            kind,
            files,
            segments,
            folder,
            log_folder: None,
            ignored: Vec::new(),
            cache: Arc::default(),
        }
    }

    /// Reads the data directory at `root` on a simulated disk, including unsynced writes.
    pub fn from_disk(disk: &Disk, root: &str) -> Result<DataDir, DataDirError> {
        let mut files = Vec::new();
        collect(disk, root, &mut files)?;
        DataDir::from_files(files)
    }

    /// The directory's path in the input, with a trailing `/`. Empty if the input is the directory itself.
    pub fn folder(&self) -> &str {
        &self.folder
    }

    /// The WAL's path in the input, with a trailing `/`, if the WAL is outside the directory.
    pub fn log_folder(&self) -> Option<&str> {
        self.log_folder.as_deref()
    }

    /// The kind of input.
    pub fn kind(&self) -> Kind {
        self.kind
    }

    /// The files, sorted by path.
    pub fn files(&self) -> &[DataFile] {
        &self.files
    }

    /// The WAL segments, in order.
    pub fn segments(&self) -> &[Segment] {
        &self.segments
    }

    /// Returns the WAL segment with this file name.
    pub fn segment(&self, name: &str) -> Option<&Segment> {
        self.segments.iter().find(|segment| segment.name.to_string() == name)
    }

    /// The first I/O error from reading the WAL. Results obtained after it are unreliable.
    pub fn problem(&self) -> Option<String> {
        let problem = |segment: &Segment| {
            Some(format!("{}{}: {}", kind::WAL_DIRECTORY, segment.name, segment.problem()?))
        };
        self.segments.iter().find_map(problem)
    }

    /// A warning if the database and the WAL have different histories, or if a server has mixed two histories.
    pub fn history_warning(&self) -> Option<Phrase> {
        let other = matching::two_histories::unused(self);
        other.or_else(|| whole_history::mix_warning(self)).map(Phrase::from)
    }

    /// A warning if delta files next to a snapshot have later revisions.
    pub fn deltas_warning(&self) -> Option<Phrase> {
        ignored::deltas(self).map(|lost| lost.detail)
    }

    /// The sorted paths of the v2 keys. They are not part of [`DataDir::state`].
    pub fn v2_keys(&self) -> Vec<String> {
        v2_keys::keys(self).iter().cloned().collect()
    }

    /// Whether a change of a v2 key is only in the WAL. A simulated server does not apply it.
    pub fn has_logged_v2_writes(&self) -> bool {
        v2_keys::has_logged_writes(self)
    }

    /// A summary of the whole directory.
    pub fn inspect(&self) -> Inspection {
        inspect::inspect(self)
    }

    /// Opens the backend.
    pub fn backend(&self) -> Result<BackendFile, BackendError> {
        self.cache.backend.get_or_init(|| BackendFile::of(self)).clone()
    }

    /// The keys that a server would serve. If there are two histories, only one is read; see
    /// [`DataDir::history_warning`].
    pub fn state(&self) -> Result<State, StateError> {
        State::of(self)
    }

    /// Returns a state that includes `revision`, if it is recoverable. Compactions in the WAL are skipped. A revision
    /// that the backend has compacted is rebuilt in memory if the WAL covers the full history.
    pub fn state_at(&self, revision: i64) -> Result<State, StateError> {
        compacted::reaching(self, &Range::all_at(revision))
    }

    /// Lists a range without holding all values in memory. A compacted revision is rebuilt in memory if the WAL covers
    /// the full history.
    pub fn list(&self, range: &Range) -> Result<Listing, StateError> {
        Listing::of(self, range)
    }

    /// The response header of a server with this directory. The caller sets the revision.
    pub fn response_header(&self) -> ResponseHeader {
        listing::response_header(self)
    }

    /// Reports the space used by keys, subtrees and leases under `prefix`. An empty prefix selects all keys.
    pub fn space(&self, prefix: &[u8]) -> Result<Space, BackendError> {
        Space::of(&self.backend()?, prefix)
    }

    /// Predicts whether `release` starts with the directory, and finds damage. The default is the release that wrote
    /// the files.
    pub fn verify(&self, release: Option<Release>) -> Verification {
        verify::verify(self, release, release.is_some())
    }

    /// Writes the state to new files that real etcd accepts, and reads them back to check them. A compacted revision
    /// can be exported if the WAL covers the full history. The database is written to `store`, which must be empty; a
    /// `Vec` works if the database fits in memory.
    pub fn export(
        &self,
        export: impl Into<Export>,
        store: impl PageStore + 'static,
    ) -> Result<Exported, ExportError> {
        if leftovers::has_unfinished_write(self) {
            return Err(ExportError::UnfinishedWrite);
        }
        export::export(
            self,
            export::findings(self),
            State::before_compactions(self)?,
            export.into(),
            store,
        )
    }

    /// Writes all readable data to a directory that `release` accepts. If the database must be rebuilt, it is written
    /// to `store`, which must be empty. See [`Export`] for `bump_revision`.
    pub fn repair(
        &self,
        release: Option<Release>,
        bump_revision: i64,
        store: impl PageStore + 'static,
    ) -> Result<Repaired, RepairError> {
        self.repair_with(&[], release, bump_revision, store)
    }

    /// Like [`DataDir::repair`], with backups and other members that can confirm or supply the data.
    pub fn repair_with(
        &self,
        witnesses: &[Witness],
        release: Option<Release>,
        bump_revision: i64,
        store: impl PageStore + 'static,
    ) -> Result<Repaired, RepairError> {
        repair::repair(
            self,
            witnesses,
            repair::Options { release, bump_revision, marks_unproved: true },
            store,
        )
    }

    /// Like [`DataDir::repair`], for a simulated server. The database gets no row for the verdict, because its size is part
    /// of a run's fingerprint.
    pub fn repair_in_run(&self, release: Release) -> Result<Repaired, RepairError> {
        let options =
            repair::Options { release: Some(release), bump_revision: 0, marks_unproved: false };
        repair::repair(self, &[], options, Vec::new())
    }

    /// Splits a file into WAL records, database pages or a `.snap` message, with the byte range of every field.
    pub fn pieces(&self, path: &str) -> Result<Pieces<'_>, FieldsError> {
        fields::pieces(self, path)
    }

    /// Gives random access to the pieces of a database or `.snap` file.
    pub fn piece_index(&self, path: &str) -> Result<PieceIndex, FieldsError> {
        PieceIndex::of(self, path)
    }

    /// Masks the Secrets, passwords, password hashes and tokens in a piece of the file at `path`.
    pub fn mask(&self, path: &str, piece: &mut Piece) {
        fields::mask(self, path, piece);
    }

    /// Like [`DataDir::log`], with Secrets, passwords, password hashes and tokens masked.
    pub fn masked_log(&self) -> impl Iterator<Item = LogRecord> + '_ {
        read::log::Log::new(self.segments()).masked()
    }

    /// Every WAL record, including damaged records.
    pub fn log(&self) -> impl Iterator<Item = LogRecord> + '_ {
        log::Log::new(&self.segments)
    }

    /// The file and offset of the last record that contains entry `index`.
    fn place_of_entry(&self, index: u64) -> Option<(String, u64)> {
        let is_entry = |record: &LogRecord| record.kind == RecordKind::Entry.as_str();
        let is_it = |record: &LogRecord| is_entry(record) && record.index == Some(index);
        self.log().filter(is_it).last().map(|record| (record.file, record.offset))
    }
}

fn segment(file: &DataFile) -> Option<Segment> {
    let name = SegmentName::parse(file.path.strip_prefix(kind::WAL_DIRECTORY)?)?;
    Some(match file.content() {
        Content::Kept { bytes, len } => Segment::new(name, bytes, *len),
        Content::Paged(paged) => Segment::paged(name, paged.clone()),
    })
}

fn collect(disk: &Disk, path: &str, files: &mut Vec<DataFile>) -> Result<(), DataDirError> {
    for entry in disk.list(path)? {
        let path = format!("{}/{}", path.trim_end_matches('/'), entry.name);
        match entry.kind {
            EntryKind::Directory => collect(disk, &path, files)?,
            EntryKind::File => {
                let bytes = disk.read_range(entry.file, 0..disk.data_end(entry.file))?;
                files.push(DataFile::new(path, bytes, entry.len));
            }
        }
    }
    Ok(())
}
