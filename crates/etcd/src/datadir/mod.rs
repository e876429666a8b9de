//! A data directory from any source, taken apart for people to look at.
//!
//! [`DataDir`] is a set of files with paths, whatever they came from: an archive, a folder, a
//! simulated disk. It recognises them ([`Kind`]) and returns plain data: a summary ([`DataDir::inspect`]), every
//! record of the log ([`DataDir::log`]), and the pieces of any file with the byte range of every field
//! ([`DataDir::pieces`]). Nothing here writes, and damage is shown, not refused.

mod agreement;
mod alignment;
mod backend;
mod compacted;
mod compaction_marks;
mod detached_log;
mod error;
mod etcd_2;
mod export;
mod fields;
mod flipped_bits;
mod history;
mod ignored;
mod inspect;
mod kind;
mod listing;
mod log;
mod members;
mod overview;
mod recovered_store;
mod repair;
mod replaced_keys;
mod replay;
mod request;
mod restored_revisions;
mod salvage;
mod snap;
mod space;
mod state;
mod summary;
mod two_histories;
mod unloaded;
mod users;
mod verify;
mod whole_history;
mod writes;

use std::sync::OnceLock;

use disk::{Disk, EntryKind};
use phrase::Phrase;

pub use agreement::{Agreement, Conflict, ConflictKind, MemberReport};
pub use backend::{BackendError, BackendFile, SnapshotStatus};
pub use error::DataDirError;
pub use export::{Edited, Edits, Export, ExportAs, ExportError, Exported};
pub use fields::{FieldsError, PageKind, PageRole, PieceIndex, Pieces, record_fields};
use files::Content;
pub use files::DataFile;
pub use files::report::{
    DamageAt, DamageKind, Field, Follows, Lost, LostKind, Piece, Quorum, Served, Uncommitted,
    Verdict, Verification,
};
pub use history::{History, KeyDifference, LiveKey, LiveKeys, Origin, Stored, Version};
pub use kind::{Kind, is_backup, is_database, may_be_database};
pub use listing::Listing;
pub use log::{Damage, LogRecord, records_behind};
pub use repair::{RepairError, Repaired};
pub use request::{Request, RequestValue};
pub use space::{LeaseSpace, NameSpace, Space};
pub use state::{State, StateError};
pub use summary::{
    AlarmSummary, AuthSummary, BackendSummary, End, FileDamage, FileSummary, HardStateSummary,
    Inspection, LeaseSummary, MemberSummary, NotRead, PermissionSummary, RaftRole, RoleSummary,
    SnapshotId, SnapshotSummary, UserSummary, WalSummary,
};

pub use verify::{Release, UnknownRelease};

use self::kind::Found;
use self::two_histories::Chosen;
use crate::bolt::PageStore;
use crate::request::{Range, ResponseHeader};
use crate::wal::{RecordKind, Segment, SegmentName};

/// The files of one data directory, or a single file that belongs to one.
#[derive(Debug, Clone)]
pub struct DataDir {
    kind: Kind,
    /// Paths are relative to the directory.
    files: Vec<DataFile>,
    segments: Vec<Segment>,
    folder: String,
    log_folder: Option<String>,
    /// Paths of the files outside of it.
    ignored: Vec<String>,
    /// See [`DataDir::chosen_history`].
    chosen: OnceLock<Option<Chosen>>,
}

impl DataDir {
    /// Finds the data directory among files at any depth, or a part of one: what lies in `member`, in `wal` or in
    /// `snap`, down to a single segment. Files of file managers are left out. No directory is an error, and so are
    /// several, unless one of them contains the others. A log in a folder of its own is found too.
    pub fn from_files(files: impl IntoIterator<Item = DataFile>) -> Result<DataDir, DataDirError> {
        let files: Vec<DataFile> =
            files.into_iter().filter(|file| !kind::is_of_desktop(&file.path)).collect();
        let (kind, root) = match kind::recognise(&files)? {
            Found::Here(kind, root) => (kind, root),
            Found::Packed(file) => {
                let directory = DataDir::from_files(files::archive::unpack(&file)?)?;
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

    /// Notes which of the files that it was found among are outside of it.
    fn among(self, files: &[DataFile]) -> DataDir {
        let is_in = |file: &DataFile, folder: &str| file.clone().below(folder).is_some();
        let is_outside = |file: &&DataFile| {
            !is_in(file, &self.folder)
                && !self.log_folder.as_ref().is_some_and(|log| is_in(file, log))
        };
        let outside = files.iter().filter(is_outside).map(|file| file.path.clone()).collect();
        self.beside(outside)
    }

    /// Notes the paths of further files next to it, which commands then name as not read.
    #[must_use]
    pub fn beside(mut self, paths: Vec<String>) -> DataDir {
        self.ignored.extend(paths);
        ordered::sort_by(&mut self.ignored, Ord::cmp);
        self
    }

    /// Which one to read, if database and log are of different histories.
    fn chosen_history(&self) -> Option<Chosen> {
        *self.chosen.get_or_init(|| two_histories::choose(self))
    }

    /// The directory without its log and its snapshots.
    fn database_alone(&self) -> DataDir {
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
            chosen: OnceLock::new(),
        }
    }

    /// The data directory below `root` of a simulated disk, as a process would read it.
    pub fn from_disk(disk: &Disk, root: &str) -> Result<DataDir, DataDirError> {
        let mut files = Vec::new();
        collect(disk, root, &mut files)?;
        DataDir::from_files(files)
    }

    /// The folder among the files in which it was found, with its `/`; empty if they are its own.
    pub fn folder(&self) -> &str {
        &self.folder
    }

    /// The folder among the files in which the log was found, with its `/`, if it is outside of the directory.
    pub fn log_folder(&self) -> Option<&str> {
        self.log_folder.as_deref()
    }

    /// What the files are.
    pub fn kind(&self) -> Kind {
        self.kind
    }

    /// The files, by path.
    pub fn files(&self) -> &[DataFile] {
        &self.files
    }

    /// The segments of the log, in order.
    pub fn segments(&self) -> &[Segment] {
        &self.segments
    }

    /// The segment of that name, to look at a record's bytes.
    pub fn segment(&self, name: &str) -> Option<&Segment> {
        self.segments.iter().find(|segment| segment.name.to_string() == name)
    }

    /// The first part of the log that could not be read: what was found since then is not to be trusted.
    pub fn problem(&self) -> Option<String> {
        let problem = |segment: &Segment| {
            Some(format!("{}{}: {}", kind::WAL_DIRECTORY, segment.name, segment.problem()?))
        };
        self.segments.iter().find_map(problem)
    }

    /// A warning for readers of the keys, if database and log are of different histories or a server has mixed two.
    pub fn history_warning(&self) -> Option<Phrase> {
        let other = self.chosen_history().map(Chosen::other);
        other.or_else(|| whole_history::mix_warning(self)).map(Phrase::from)
    }

    /// A warning for readers of the keys, if files next to a snapshot have later revisions.
    pub fn deltas_warning(&self) -> Option<Phrase> {
        ignored::deltas(self).map(|lost| lost.detail)
    }

    /// The paths of the keys of API 2, sorted. They are no part of [`DataDir::state`].
    pub fn v2_keys(&self) -> Vec<String> {
        verify::api_2::keys(self).iter().cloned().collect()
    }

    /// A summary of the whole directory.
    pub fn inspect(&self) -> Inspection {
        inspect::inspect(self)
    }

    /// The backend, opened.
    pub fn backend(&self) -> Result<BackendFile, BackendError> {
        BackendFile::of(self)
    }

    /// The keys that a server would serve from it. Only one of two different histories is read: see
    /// [`DataDir::history_warning`].
    pub fn state(&self) -> Result<State, StateError> {
        State::of(self)
    }

    /// A state that has this revision, if backend and log together still do: the compactions of the
    /// log are passed over, and what the backend has compacted is made again, in memory, by a log
    /// that is the whole history of the store.
    pub fn state_at(&self, revision: i64) -> Result<State, StateError> {
        compacted::reaching(self, &Range::all_at(revision))
    }

    /// The answer to a range, in memory that does not grow with the keys' values. A revision that
    /// was compacted is had, in memory, from a log that is the whole history of the store.
    pub fn list(&self, range: &Range) -> Result<Listing, StateError> {
        Listing::of(self, range)
    }

    /// Who a server of this directory is, as it writes into its answers. The revision is that of the answer.
    pub fn response_header(&self) -> ResponseHeader {
        listing::response_header(self)
    }

    /// What takes the space of the database: keys with their history, subtrees and leases, those below `prefix` or all.
    pub fn space(&self, prefix: &[u8]) -> Result<Space, BackendError> {
        Space::of(&self.backend()?, prefix)
    }

    /// What a server of a release makes of it, by default of the release that wrote it, and what
    /// is wrong with it.
    pub fn verify(&self, release: Option<Release>) -> Verification {
        verify::verify(self, release, release.is_some())
    }

    /// The state, at a revision if one is given, in files that a real server accepts; a revision
    /// that was compacted is had from a log that is the whole history of the store. The
    /// database is written into `store`, which has no bytes yet (a `Vec` does where it fits memory). The new files are
    /// read back, and a difference is an error.
    pub fn export(
        &self,
        export: impl Into<Export>,
        store: impl PageStore + 'static,
    ) -> Result<Exported, ExportError> {
        export::export(self, State::before_compactions(self)?, export.into(), store)
    }

    /// A directory that servers of a release accept, with all that can still be read. A database
    /// that must be made again is written into `store`, which has no bytes yet. `bump_revision` is that of
    /// [`Export`].
    pub fn repair(
        &self,
        release: Option<Release>,
        bump_revision: i64,
        store: impl PageStore + 'static,
    ) -> Result<Repaired, RepairError> {
        repair::repair(self, release, bump_revision, store)
    }

    /// The pieces of a file with the byte range of every field: records of a segment, pages of a
    /// database, the message of a `.snap` file.
    pub fn pieces(&self, path: &str) -> Result<Pieces<'_>, FieldsError> {
        fields::pieces(self, path)
    }

    /// The pieces of a database or a `.snap` file by their number, for callers that show a few of them.
    pub fn piece_index(&self, path: &str) -> Result<PieceIndex, FieldsError> {
        PieceIndex::of(self, path)
    }

    /// Every record of the log, damaged ones included.
    pub fn log(&self) -> impl Iterator<Item = LogRecord> + '_ {
        log::Log::new(&self.segments)
    }

    /// File and offset of the last record with the entry of an index.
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
