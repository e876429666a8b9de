//! The keys that a directory holds: what a server would serve from it.
//!
//! That is the backend and, on top, the log's entries after the backend's consistent index, up to
//! the commit index of the last hard state; of a lone voter all of them, since what such a member
//! stored is committed. They go through the same state machine as a running server's. A backend
//! that is behind the snapshot that the log goes on from is replaced by the one that was received
//! with it, as at a boot. Snapshot files and bare bbolt files have no log; a snapshot file whose
//! digest is not that of its bytes is an error, which `repair` passes over.
//!
//! A database and a log of different histories are never mixed: see [`super::two_histories`].
//!
//! Where authentication is on, users and roles decide what an entry does: see [`super::users`] and
//! [`super::replay`].

use bytes::Bytes;
use ordered::SharedSet;
use phrase::{Phrase, Say, say};

use crate::apply::{Applier, ApplyError};
use crate::mvcc::{FileBackend, HashKv, MvccError, Rules, Store};
use crate::request::{Range, RangeReply, RequestError};

use super::backend::check_digest;
use super::inspect::{Contents, whole_log};
use super::kind::SNAP_DIRECTORY;
use super::replay::{self, Remaining, Witness};
use super::request::v3_request;
use super::summary::End;
use super::two_histories::Chosen;
use super::users::{Checks, Passwords, Users};
use super::verify::{self, Release, Rule};
use super::writes::{Writes, named};
use super::{BackendError, BackendFile, DataDir, Kind, Uncommitted};

/// Revisions that a compaction walks at a time.
const COMPACTION_BATCH: usize = 1000;

/// Keys with their history.
#[derive(Debug, Clone)]
pub struct State {
    applier: Applier<FileBackend>,
    /// The backend.
    path: String,
    backend_index: u64,
    applied_index: u64,
    /// Passwords that only the log has.
    passwords: Passwords,
    uncommitted: Option<Uncommitted>,
    /// The terms of the entries that were applied, and the revision before each.
    terms: Vec<(u64, i64)>,
    /// The entries that made revisions, and the last revision of each.
    made: Vec<(u64, i64)>,
    /// Which permissions are checked where no database shows what an entry did.
    checks: Checks,
    /// The keys of such entries that only some releases deny.
    disputed: SharedSet<Bytes>,
}

/// Why a directory's keys are not known.
#[derive(Debug, Clone, PartialEq, Eq, Say, thiserror::Error)]
pub enum StateError {
    /// The backend cannot be read.
    #[say("{0}")]
    Backend(#[from] BackendError),
    /// No server reads the log to its end.
    #[say("{}: {}", place(end), end.reason)]
    Log {
        /// Where, and why.
        end: End,
    },
    /// The log begins after what the backend has.
    #[say(
        "the log continues from index {from}, the database ({path}) ends at index {backend}: the entries \
         between are missing"
    )]
    Gap {
        /// The last index that the log presumes.
        from: u64,
        /// The backend.
        path: String,
        /// Its consistent index.
        backend: u64,
    },
    /// An entry cannot be applied.
    #[say("{0}")]
    Apply(#[from] ApplyError),
    /// What was asked cannot be answered.
    #[say("{0}")]
    Request(#[from] RequestError),
}

impl StateError {
    /// The entry that it is about.
    pub(super) fn entry(&self) -> Option<u64> {
        match self {
            StateError::Apply(error) => Some(error.index()),
            StateError::Backend(_)
            | StateError::Log { .. }
            | StateError::Gap { .. }
            | StateError::Request(_) => None,
        }
    }

    /// The same with the place of that entry.
    #[must_use]
    pub(super) fn placed(self, directory: &DataDir) -> StateError {
        let place = self.entry().and_then(|index| directory.place_of_entry(index));
        let Some((file, offset)) = place else { return self };
        let end = End { file: Some(file), offset: Some(offset), reason: self.say() };
        StateError::Log { end }
    }
}

impl State {
    pub(super) fn of(directory: &DataDir) -> Result<State, StateError> {
        State::before_compactions(directory)?.compacted().checked()
    }

    /// The same with its compactions queued, not done.
    pub(super) fn before_compactions(directory: &DataDir) -> Result<State, StateError> {
        State::of_source(&Source::of(directory)?).map_err(|error| error.placed(directory))
    }

    /// The same of a snapshot file whose digest need not be right.
    pub(super) fn despite_digest(directory: &DataDir) -> Result<State, StateError> {
        State::of_source(&Source::of_backend(directory)?)
    }

    fn of_source(source: &Source) -> Result<State, StateError> {
        let store = source.open(|backend| backend.store(Rules::CURRENT))?;
        State::uncompacted(store, source.committed())?.of_file(source.path())?.beside(source)
    }

    /// The same with its compactions done.
    pub(super) fn compacted(mut self) -> State {
        while self.applier.step_compaction(COMPACTION_BATCH).is_some() {}
        self
    }

    /// The same, compacted at least as far as another store.
    pub(super) fn compacted_as(mut self, other: &Store<FileBackend>) -> State {
        match self.applier.compact(other.compact_revision()) {
            Ok(()) => self.compacted(),
            // Nothing is left to do, or it is behind the last revision that there is.
            Err(_) => self,
        }
    }

    /// A store and, on top, entries. Revisions that no reader can reach are left in the backend.
    pub(super) fn uncompacted(
        store: Store<FileBackend>,
        entries: &[raft::Entry],
    ) -> Result<State, StateError> {
        State::as_release(store, entries, None)
    }

    /// The same with the permission checks of a release. Without one, what any release denies is left out.
    pub(super) fn as_release(
        store: Store<FileBackend>,
        entries: &[raft::Entry],
        release: Option<Release>,
    ) -> Result<State, StateError> {
        let checks = release.map_or(Checks::All, Checks::of);
        State { checks, ..State::before_entries(store) }
            .replayed(&mut entries.iter().cloned(), None)
    }

    /// The same as servers did it that had clients, and whose database is the witness.
    pub(super) fn witnessed(
        store: Store<FileBackend>,
        mut entries: impl Iterator<Item = raft::Entry>,
        witness: &Witness<'_>,
    ) -> Result<State, StateError> {
        State::before_entries(store).replayed(&mut entries, Some(witness))
    }

    /// The same with each compaction done at once, so that the values which it removes do not pile up in memory.
    pub(super) fn witnessed_compacting(
        store: Store<FileBackend>,
        mut entries: impl Iterator<Item = raft::Entry>,
        witness: &Witness<'_>,
    ) -> Result<State, StateError> {
        let (mut state, mut entries) = (State::before_entries(store), Remaining::new(&mut entries));
        while let Some(entry) = entries.pop() {
            state.apply(&entry, Some(witness), &mut entries)?;
            state = state.compacted();
        }
        Ok(state)
    }

    fn before_entries(store: Store<FileBackend>) -> State {
        let backend_index = store.consistent_index();
        State {
            applier: Applier::of_log(store),
            path: String::new(),
            backend_index,
            applied_index: backend_index,
            passwords: Passwords::default(),
            uncommitted: None,
            terms: Vec::new(),
            made: Vec::new(),
            checks: Checks::All,
            disputed: SharedSet::new(),
        }
    }

    fn replayed(
        mut self,
        entries: &mut dyn Iterator<Item = raft::Entry>,
        witness: Option<&Witness<'_>>,
    ) -> Result<State, StateError> {
        let mut entries = Remaining::new(entries);
        while let Some(entry) = entries.pop() {
            self.apply(&entry, witness, &mut entries)?;
        }
        Ok(self)
    }

    fn apply(
        &mut self,
        entry: &raft::Entry,
        witness: Option<&Witness<'_>>,
        later: &mut Remaining<'_>,
    ) -> Result<(), StateError> {
        if self.terms.last().is_none_or(|last| last.0 < entry.term) {
            self.terms.push((entry.term, self.store().revision()));
        }
        let before = self.store().revision();
        let State { applier: log, passwords, backend_index, checks, disputed, .. } = self;
        if entry.index <= *backend_index {
            // Of what the backend has only the members change.
            log.apply(entry)?;
        } else {
            let users = &mut Users { log, passwords };
            let takes_effect = match witness {
                Some(witness) => replay::when_witnessed(users, entry, witness, later),
                None if replay::when_booting(users, entry, Checks::All) => true,
                None if replay::when_booting(users, entry, Checks::Outer) => {
                    let writes = v3_request(entry).map(|request| Writes::of(*request));
                    for write in writes.iter().flat_map(Writes::all) {
                        disputed.insert(write.first_key());
                    }
                    replay::when_booting(users, entry, *checks)
                }
                None => false,
            };
            replay::apply(users, entry, takes_effect)?;
        }
        self.applied_index = self.applied_index.max(entry.index);
        let revision = self.store().revision();
        self.made.extend((revision > before).then_some((entry.index, revision)));
        Ok(())
    }

    /// The same, of a backend at this path, unless that could not be read to the end.
    pub(super) fn of_file(self, path: &str) -> Result<State, StateError> {
        State { path: path.into(), ..self }.checked()
    }

    fn checked(self) -> Result<State, StateError> {
        match self.problem() {
            None => Ok(self),
            Some(problem) => Err(problem),
        }
    }

    /// The same with what its source has beyond it.
    pub(super) fn beside(self, source: &Source) -> Result<State, StateError> {
        Ok(State { uncommitted: source.uncommitted()?, ..self })
    }

    /// Entries that are left out, and that the cluster may have acknowledged.
    pub fn uncommitted(&self) -> Option<Uncommitted> {
        self.uncommitted
    }

    /// A warning if the keys depend on the server's patch release, which the files do not show.
    pub fn permission_warning(&self) -> Option<Phrase> {
        (!self.disputed.is_empty()).then(|| {
            say!(
                "the log has transactions that the database lacks, and whose user lacks a permission. They write to {}. \
                 etcd since 3.4.44, 3.5.30 and 3.6.11 denies them, and older releases may apply them. `get`, `hashkv` \
                 and `export` leave them out. So does `repair` if it writes a new database, unless `--as` names a release \
                 that applies them",
                named(&self.disputed.iter().collect::<Vec<_>>())
            )
        })
    }

    /// What went wrong while the backend was read, if anything did: a file that is read piece by
    /// piece may change or become unreadable. Answers given since are not to be believed.
    pub fn problem(&self) -> Option<StateError> {
        let problem = self.store().backend().problem()?;
        Some(BackendError::Damaged { path: self.path.clone(), problem }.into())
    }

    /// The last entry whose changes the backend has.
    pub fn backend_index(&self) -> u64 {
        self.backend_index
    }

    /// The last entry that is in the keys.
    pub fn applied_index(&self) -> u64 {
        self.applied_index
    }

    /// Passwords that only the log has, in clear text, by user: the backend has none for them.
    pub(super) fn passwords(&self) -> &Passwords {
        &self.passwords
    }

    /// The term in which the entries made a revision, and the last revision that was there before it; zeros for a
    /// revision that was there before all of them.
    pub(super) fn term_of(&self, revision: i64) -> (u64, i64) {
        let earlier = self.terms.partition_point(|(_, before)| *before < revision);
        earlier.checked_sub(1).map_or((0, 0), |last| self.terms[last])
    }

    /// The entry that made a revision; nothing if that was there before, or is not there yet.
    pub(super) fn entry_of(&self, revision: i64) -> Option<u64> {
        let at = self.made.partition_point(|(_, last)| *last < revision);
        self.made.get(at).filter(|_| revision > self.begins_after()).map(|(index, _)| *index)
    }

    /// The revision that was there before the entries were applied.
    pub(super) fn begins_after(&self) -> i64 {
        self.terms.first().map_or_else(|| self.store().revision(), |first| first.1)
    }

    /// The last revision that the entries of the first term made.
    pub(super) fn end_of_first_term(&self) -> i64 {
        self.terms.get(1).map_or_else(|| self.store().revision(), |second| second.1)
    }

    /// The keys with their history.
    pub fn store(&self) -> &Store<FileBackend> {
        self.applier.store()
    }

    /// For changes that bypass leases and watches, which an export does not read.
    pub(super) fn store_mut(&mut self) -> &mut Store<FileBackend> {
        self.applier.store_mut()
    }

    /// The hash of the history up to `revision`, 0 for all, as `etcdctl endpoint hashkv` has it from the release that
    /// wrote the directory: older ones refuse the compact revision.
    pub fn hash_kv_as_written(
        &self,
        directory: &DataDir,
        revision: i64,
    ) -> Result<HashKv, MvccError> {
        let is_at_compact = revision > 0 && revision == self.store().compact_revision();
        if is_at_compact && verify::release_of(directory).has(Rule::HashesCompactRevision) {
            return self.store().hash_kv_from_compact(revision);
        }
        self.hash_kv(revision)
    }

    /// The same as up to 3.4.26.
    pub fn hash_kv(&self, revision: i64) -> Result<HashKv, MvccError> {
        self.store().hash_kv(revision)
    }

    /// Answers a range.
    pub fn range(&self, range: &Range) -> Result<RangeReply, RequestError> {
        self.applier.range(range)
    }
}

/// What a state is made of: the backend to begin with, and the entries that come after it.
pub(super) struct Source {
    /// None if a server would begin with an empty one.
    backend: Option<BackendFile>,
    /// From the snapshot on that the log goes on from.
    entries: Vec<raft::Entry>,
    /// The last one that is committed.
    end: u64,
}

impl Source {
    pub(super) fn of(directory: &DataDir) -> Result<Source, StateError> {
        if let (Kind::EtcdSnapshot, [only]) = (directory.kind(), directory.files()) {
            check_digest(only)?;
        }
        if directory.kind() != Kind::Etcd
            || directory.segments().is_empty()
            || directory.chosen_history() == Some(Chosen::Database)
        {
            return Source::of_backend(directory);
        }
        let mut log = Contents::of(directory);
        let is_lone = log.is_lone(directory);
        let Some(replay) = log.replay.take() else {
            let reason = say!("the log cannot be read");
            let nowhere = End { file: None, offset: None, reason };
            return Err(StateError::Log { end: log.end.unwrap_or(nowhere) });
        };
        let from = log.snapshot.as_ref().map_or(0, |mark| mark.index);
        let end = if is_lone { u64::MAX } else { replay.hard_state.commit };
        if directory.chosen_history() == Some(Chosen::Log) {
            return Ok(Source { backend: None, entries: whole_log(directory), end });
        }
        Ok(Source { backend: backend_at(directory, from)?, entries: replay.entries, end })
    }

    fn of_backend(directory: &DataDir) -> Result<Source, StateError> {
        let backend = Some(BackendFile::of(directory)?);
        Ok(Source { backend, entries: Vec::new(), end: 0 })
    }

    /// The backend's path.
    pub(super) fn path(&self) -> &str {
        self.backend.as_ref().map_or("", BackendFile::path)
    }

    /// The store that the backend makes.
    pub(super) fn open(
        &self,
        open: impl FnOnce(&BackendFile) -> Result<Store<FileBackend>, BackendError>,
    ) -> Result<Store<FileBackend>, BackendError> {
        match &self.backend {
            Some(backend) => open(backend),
            None => {
                Ok(Store::restore(FileBackend::default(), Rules::CURRENT)
                    .expect("nothing to restore"))
            }
        }
    }

    /// The last entry that the backend has.
    fn backend_index(&self) -> Result<u64, BackendError> {
        self.backend.as_ref().map_or(Ok(0), BackendFile::consistent_index)
    }

    /// The entries that neither the hard state nor the backend knows to be committed.
    fn uncommitted(&self) -> Result<Option<Uncommitted>, BackendError> {
        Ok(uncommitted(&self.entries, self.end.max(self.backend_index()?)))
    }

    /// The entries up to the last committed one.
    pub(super) fn committed(&self) -> &[raft::Entry] {
        until(&self.entries, self.end)
    }

    /// Those of them that the backend does not have.
    pub(super) fn beyond(&self) -> Result<&[raft::Entry], BackendError> {
        let index = self.backend_index()?;
        let committed = self.committed();
        Ok(&committed[committed.partition_point(|entry| entry.index <= index)..])
    }
}

/// The entries after the last one that is known to be committed, by the hard state or the backend.
pub(super) fn uncommitted(entries: &[raft::Entry], commit: u64) -> Option<Uncommitted> {
    let last = entries.last().map(|last| last.index).filter(|last| *last > commit)?;
    Some(Uncommitted { first: commit + 1, last })
}

/// The entries up to an index.
pub(super) fn until(entries: &[raft::Entry], end: u64) -> &[raft::Entry] {
    &entries[..entries.partition_point(|entry| entry.index <= end)]
}

/// The backend that a server begins with when its log goes on from a snapshot at `from`.
fn backend_at(directory: &DataDir, from: u64) -> Result<Option<BackendFile>, StateError> {
    let backend = match BackendFile::of(directory) {
        // A server begins with an empty store if the log has everything.
        Err(BackendError::Missing { .. }) if from == 0 => return Ok(None),
        backend => backend?,
    };
    let index = backend.consistent_index()?;
    if index >= from {
        return Ok(Some(backend));
    }
    let path = format!("{SNAP_DIRECTORY}{from:016x}.snap.db");
    match BackendFile::received(directory, &path)? {
        Some(received) => Ok(Some(received)),
        None => Err(StateError::Gap { from, path: backend.path().into(), backend: index }),
    }
}

fn place(end: &End) -> Phrase {
    let file = end.file.as_deref().unwrap_or("member/wal");
    end.offset.map_or_else(|| file.into(), |offset| say!("{file}: offset {offset}"))
}
