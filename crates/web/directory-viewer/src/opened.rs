//! Answers queries on an open etcd data directory.

use archive::ArchiveError;
use etcd::mvcc::{KeyRange, prefix_end};
use etcd_datadir::{
    DataDir, DataDirError, DataFile, FieldsError, Inspection, Kind, Release, State, UnknownRelease,
};
use etcd_fields::masking::text_may_be_secret;
use files::report::{Findings, Overview};
use phrase::{Phrase, Say, Text, say, text};
use sim::view::{KeyView, StoreView, Window};
use sim_tools::viewer::etcd::{history_view, key_with_values, store_view};

use super::boot::boot;
use super::pieces::{self, OpenFile};
use super::records::RecordIndex;
use super::rewrite::{Rewritten, export_etcd, repair_etcd};
use web_protocol::directory::{
    Backup, Description, DirectoryReply, Keys, Past, Question, ROWS_MAX, Records, Rewrite, Server,
};

/// Rejects the questions that [`Session`](super::session::Session) handles.
pub(super) const FOR_SESSION: Text = Text::of("not a question for a directory");

/// Why the files could not be opened.
#[derive(Debug, Say, thiserror::Error)]
pub enum OpenError {
    /// The files or the archive cannot be read.
    #[say("{0}")]
    Archive(#[from] ArchiveError),
    /// The files contain no data directory, or several.
    #[say("{}", named(name, error))]
    DataDir {
        /// The name of the selection.
        name: String,
        /// The underlying error.
        error: DataDirError,
    },
    /// The files contain several ZooKeeper directories.
    #[say("{name}: several data directories: {}", folders.join(", "))]
    Several {
        /// The name of the selection.
        name: String,
        /// The directories' folders.
        folders: Vec<String>,
    },
}

/// Puts the selection's name before an error that does not begin with it.
fn named(name: &str, error: &DataDirError) -> Phrase {
    if error.to_string().starts_with(name) { say!("{error}") } else { say!("{name}: {error}") }
}

impl OpenError {
    /// Converts the error into a reply.
    pub fn told(self) -> DirectoryReply {
        let why = self.say();
        match self {
            OpenError::DataDir { error: DataDirError::Several { roots, .. }, .. } => {
                DirectoryReply::Several { why, folders: roots }
            }
            OpenError::Several { folders, .. }
            | OpenError::DataDir { error: DataDirError::Databases { paths: folders }, .. } => {
                DirectoryReply::Several { why, folders }
            }
            OpenError::DataDir { .. } | OpenError::Archive(_) => DirectoryReply::Refused(why),
        }
    }
}

/// The readable part of the directory's state.
#[derive(Debug)]
struct Readable {
    state: State,
    /// Why the log could not be read, if the state comes only from the database.
    without_log: Option<Phrase>,
}

impl Readable {
    /// Reads the state that a server would serve, or only the database if the log is unreadable.
    fn of(directory: &DataDir) -> Result<Readable, Phrase> {
        let why = match directory.state() {
            Ok(state) => return Ok(Readable { state, without_log: None }),
            Err(error) => error.say(),
        };
        let databases =
            directory.files().iter().filter(|file| etcd_datadir::is_database(&file.path));
        let alone = DataDir::from_files(databases.cloned()).ok();
        let state = alone.and_then(|alone| alone.state().ok()).ok_or_else(|| why.clone())?;
        Ok(Readable { state, without_log: Some(why) })
    }
}

/// Maximum number of facts shown per topic.
const FACTS_MAX: usize = 200;

/// Truncates the overview to what the UI shows.
pub(super) fn shortened(overview: Overview) -> Overview {
    overview.shortened(FACTS_MAX, text!("see `quorarium inspect --json`"))
}

/// A store that contains the requested revision.
struct StoreAtRevision<'a> {
    state: &'a State,
    /// Why the log could not be read, if the state comes only from the database.
    without_log: Option<&'a Phrase>,
    /// The latest available revision.
    last: i64,
}

pub(super) fn beginning_with(prefix: &str) -> KeyRange {
    match prefix {
        // As in etcdctl. It leaves out the row of a revision bump, whose key is empty.
        "" => KeyRange::From("\0".into()),
        _ => KeyRange::new(&prefix.to_owned().into(), &prefix_end(prefix.as_bytes())),
    }
}

/// Masks all values of a key that may be a Secret. Encrypted values stay, because they show the name of their key.
fn mask_key(key: &mut KeyView) {
    let earlier = key.earlier.iter_mut().filter_map(|earlier| earlier.value.as_mut());
    for value in key.value.iter_mut().chain(earlier) {
        if text_may_be_secret(&key.key, value) && !value.starts_with("k8s:enc:") {
            "••••••••".clone_into(value);
        }
    }
}

fn release_of(text: &str) -> Result<Option<Release>, Phrase> {
    let known = (!text.is_empty()).then(|| text.parse());
    known.transpose().map_err(|error: UnknownRelease| error.say())
}

/// An open etcd directory. Keys are read on first use.
#[derive(Debug)]
pub struct Opened {
    name: String,
    pub(super) directory: DataDir,
    /// All opened files, among which Gardener's deltas may be.
    neighbours: Vec<DataFile>,
    /// Whether answers contain Secrets, passwords, hashes and tokens.
    is_revealed: bool,
    pub(super) records: RecordIndex,
    inspection: Inspection,
    state: Option<Result<Readable, Phrase>>,
    /// The cached state for the most recently requested compacted revision.
    past: Option<State>,
    /// The cached file whose pieces were most recently requested.
    open_file: Option<OpenFile>,
}

impl Opened {
    pub(super) fn of(name: &str, directory: DataDir, neighbours: Vec<DataFile>) -> Opened {
        let records = RecordIndex::of(&directory);
        let inspection = directory.inspect();
        let (name, is_revealed) = (name.to_owned(), false);
        let (state, past, open_file) = (None, None, None);
        Opened {
            name,
            directory,
            neighbours,
            is_revealed,
            records,
            inspection,
            state,
            past,
            open_file,
        }
    }

    /// Returns the report of `quorarium inspect`.
    pub fn inspection(&self) -> &Inspection {
        &self.inspection
    }

    /// Returns the summary that the UI shows first.
    pub fn description(&self) -> Description {
        Description {
            name: self.name.clone(),
            server: Server::Etcd,
            records: (self.directory.kind() == Kind::Etcd).then(|| self.records.len()),
            files: pieces::files(&self.directory),
            overview: shortened(self.inspection.overview()),
        }
    }

    /// Answers a question. Secrets, passwords, hashes and tokens are masked until they are revealed.
    #[expect(clippy::wildcard_enum_match_arm, reason = "the other answers contain no values")]
    pub fn answer(&mut self, question: &Question) -> DirectoryReply {
        let mut told = self.unmasked_answer(question);
        if !self.is_revealed {
            match &mut told {
                DirectoryReply::Records(records) => {
                    for (number, row) in (records.first..).zip(&mut records.rows) {
                        self.records.mask(&self.directory, number, row);
                    }
                }
                DirectoryReply::Record { number, row } => {
                    self.records.mask(&self.directory, *number, row);
                }
                DirectoryReply::Piece { piece, .. } => {
                    let path = self.open_file.as_ref().map_or("", |open| &open.file.path);
                    self.directory.mask(path, piece);
                }
                DirectoryReply::Keys(keys) => keys.store.keys.iter_mut().for_each(mask_key),
                DirectoryReply::Key(key) => mask_key(key),
                _ => {}
            }
        }
        // The list needs no bytes.
        if let DirectoryReply::Records(records) = &mut told {
            for row in &mut records.rows {
                (row.piece.bytes, row.piece.fields) = (Vec::new(), Vec::new());
            }
        }
        told
    }

    fn unmasked_answer(&mut self, question: &Question) -> DirectoryReply {
        match *question {
            Question::Reveal(is_revealed) => {
                self.is_revealed = is_revealed;
                DirectoryReply::Done
            }
            Question::Records { first, rows } => DirectoryReply::Records(self.records(first, rows)),
            Question::Record { number } => {
                match self.records.row_with_fields(&self.directory, number) {
                    Some(row) => DirectoryReply::Record { number, row: Box::new(row) },
                    None => DirectoryReply::Refused(say!("there is no record {number}")),
                }
            }
            Question::Index { index } => DirectoryReply::Found(self.records.with_index(index)),
            Question::At { segment, offset } => {
                DirectoryReply::Found(self.records.in_segment(&self.directory, segment, offset))
            }
            Question::Boot => boot(self.directory.files()),
            Question::Backup => {
                self.directory.backup_files().map_or_else(DirectoryReply::Refused, |files| {
                    DirectoryReply::Backup(Backup {
                        files,
                        minor_version: self.directory.minor_version(),
                    })
                })
            }
            Question::Make(_)
            | Question::Verify { .. }
            | Question::Diagram { .. }
            | Question::Members => DirectoryReply::Refused(FOR_SESSION.into()),
            Question::Nodes { .. } => DirectoryReply::Refused(say!("etcd has keys, not nodes")),
            Question::Keys { revision, ref prefix, first, rows, past } => {
                let window = Window { first, rows: rows.min(ROWS_MAX) };
                self.keys(revision, prefix, window, past)
                    .map_or_else(DirectoryReply::Refused, DirectoryReply::Keys)
            }
            Question::Key { revision, ref prefix, number } => self
                .key(revision, prefix, number)
                .map_or_else(DirectoryReply::Refused, |key| DirectoryReply::Key(Box::new(key))),
            Question::Pieces { ref file, first, rows } => {
                let window = self.open(file).map(|open| open.window(first, rows));
                window.map_or_else(
                    |error| DirectoryReply::Refused(error.say()),
                    DirectoryReply::Pieces,
                )
            }
            Question::Piece { ref file, number } => {
                match self.open(file).map(|open| open.piece(number)) {
                    Ok(Some(piece)) => DirectoryReply::Piece { number, piece: Box::new(piece) },
                    Ok(None) => DirectoryReply::Refused(say!("{file} has no piece {number}")),
                    Err(error) => DirectoryReply::Refused(error.say()),
                }
            }
        }
    }

    /// See [`Directory::rewrite`](super::directory::Directory::rewrite).
    pub(super) fn rewrite(&self, rewrite: &Rewrite) -> Result<Rewritten, Phrase> {
        let (name, directory) = (&self.name, &self.directory);
        match rewrite {
            Rewrite::Repair { release } => repair_etcd(name, directory, release_of(release)?),
            Rewrite::Export(wanted) => export_etcd(name, directory, &self.neighbours, wanted),
        }
    }

    /// Opens a file for inspection. The last file is cached.
    fn open(&mut self, path: &str) -> Result<&mut OpenFile, FieldsError> {
        let known = self.open_file.take().filter(|known| known.file.path == path);
        let known = if let Some(known) = known {
            known
        } else {
            let file = self.directory.files().iter().find(|file| file.path == path);
            let file = file.ok_or_else(|| FieldsError::Missing(path.to_owned()))?;
            OpenFile::new(file.clone(), self.directory.piece_index(path)?)
        };
        Ok(self.open_file.insert(known))
    }

    fn records(&self, first: u64, rows: u32) -> Records {
        let window = self.records.window(first, rows);
        let first = window.start;
        let files = self.records.files(&self.directory, &window);
        let row = |number| self.records.row(&self.directory, number);
        let (rows, total) = (window.filter_map(row).collect(), self.records.len());
        Records { first, rows, total, files }
    }

    /// Returns a store that contains a revision. Fails for unavailable or future revisions, and for directories without
    /// keys.
    fn store_at(&mut self, revision: i64) -> Result<StoreAtRevision<'_>, Phrase> {
        let directory = &self.directory;
        let read = || Readable::of(directory);
        let found = self.state.get_or_insert_with(read).as_ref().map_err(Phrase::clone)?;
        let Readable { state, without_log } = found;
        let (oldest, last) = (state.store().compact_revision(), state.store().revision());
        if revision > last {
            return Err(say!("revision {revision} does not exist yet: the last one is {last}"));
        }
        let state = if revision > 0 && revision < oldest {
            let has_it = |past: &State| past.store().compact_revision() <= revision;
            let past = match self.past.take().filter(has_it) {
                Some(past) => past,
                None => directory.state_at(revision).map_err(|error| error.say())?,
            };
            if !has_it(&past) {
                let why =
                    say!("revision {revision} was compacted: the oldest one left is {oldest}");
                return Err(why);
            }
            self.past.insert(past)
        } else {
            state
        };
        Ok(StoreAtRevision { state, without_log: without_log.as_ref(), last })
    }

    fn keys(
        &mut self,
        revision: i64,
        prefix: &str,
        window: Window,
        past: Past,
    ) -> Result<Keys, Phrase> {
        let revision = revision.max(0);
        let StoreAtRevision { state, without_log, last: last_revision } =
            self.store_at(revision)?;
        let (range, store) = (beginning_with(prefix), state.store());
        let keys = store_view(store, revision, &range, window);
        let history = (revision == 0)
            .then(|| Box::new(history_view(store, &range, &keys, (past.cut, past.until))));
        let store = StoreView { history, ..keys };
        let (prefix, without_log) = (prefix.to_owned(), without_log.cloned());
        Ok(Keys { first: window.first, revision, prefix, without_log, store, past, last_revision })
    }

    fn key(&mut self, revision: i64, prefix: &str, number: u32) -> Result<KeyView, Phrase> {
        let revision = revision.max(0);
        let store = self.store_at(revision)?.state.store();
        let key = key_with_values(store, revision, &beginning_with(prefix), number);
        key.ok_or_else(|| say!("there is no key {number}"))
    }

    /// Returns what a server of that release does with the directory. Rejects an unknown release.
    pub(super) fn verify(&self, release: &str) -> Result<Findings, Phrase> {
        Ok(self.directory.verify(release_of(release)?).findings("etcd", ROWS_MAX as usize))
    }
}
