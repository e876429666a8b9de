//! Computes the keys that a server would serve from a directory.
//!
//! The state is the backend plus the WAL entries after its consistent index, up to the commit index of the last hard
//! state. For the only voter of a cluster, all entries count as committed. The entries run through the same state
//! machine as in a running server. As at startup, a backend that is behind the WAL's snapshot is replaced by the
//! database received with that snapshot.
//!
//! Snapshot files and bare bbolt files have no WAL. A wrong digest in a snapshot file is an error, except in `repair`.
//!
//! A database and a WAL with different histories are never mixed; see [`crate::matching::two_histories`]. With authentication on,
//! permissions decide whether an entry takes effect; see [`users`] and [`replay`].

pub(crate) mod alignment;
pub(crate) mod assumed;
mod by_release;
pub(crate) mod compacted;
pub(crate) mod divergence;
mod doubted_grants;
mod during_alarm;
mod evidence;
pub(crate) mod history;
pub(crate) mod listing;
pub(crate) mod loss;
pub(crate) mod replaced_keys;
pub(crate) mod replay;
pub(crate) mod users;

use bytes::Bytes;
use ordered::SharedSet;
use phrase::{Phrase, Say, say};

use self::assumed::Assumed;
use self::by_release::ByRelease;
use self::during_alarm::DuringAlarm;
use self::replay::{Booting, Remaining, Witness};
use self::users::{Checks, Passwords, Users};
use crate::matching::two_histories::ChosenHistory;
use crate::read::backend::check_digest;
use crate::read::kind::SNAP_DIRECTORY;
use crate::read::release::release_of;
use crate::read::request::v3_request;
use crate::read::wal::{Contents, End, until, whole_log};
use crate::read::writes::{Writes, named};
use crate::{BackendError, BackendFile, DataDir, Kind, Uncommitted};
use etcd::apply::{Applier, ApplyError};
use etcd::mvcc::{FileBackend, HashKv, MvccError, Rules, Store};
use etcd::release::Rule;
use etcd::request::{Range, RangeReply, RequestError};

/// The number of revisions in one compaction step.
const COMPACTION_BATCH: usize = 1000;

/// Keys with their history.
#[derive(Debug, Clone)]
pub struct State {
    applier: Applier<FileBackend>,
    /// Path of the backend.
    path: String,
    backend_index: u64,
    applied_index: u64,
    /// Passwords that are only in the WAL.
    passwords: Passwords,
    uncommitted: Option<Uncommitted>,
    /// The terms of the entries that were applied, and the revision before each.
    terms: Vec<(u64, i64)>,
    /// If the WAL has an earlier term than these entries: how many rows of their first term match before them.
    earlier_matches: Option<usize>,
    /// The index of each entry that wrote revisions, with its last revision.
    made: Vec<(u64, i64)>,
    /// The checks to use when no database shows an entry's outcome.
    booting: Booting,
    by_release: ByRelease,
    /// The keys written by entries that only some releases deny.
    disputed: SharedSet<Bytes>,
    during_alarm: DuringAlarm,
    assumed: Assumed,
}

/// Why a directory's state cannot be computed.
#[derive(Debug, Clone, PartialEq, Eq, Say, thiserror::Error)]
pub enum StateError {
    /// The backend cannot be read.
    #[say("{0}")]
    Backend(#[from] BackendError),
    /// A server cannot read the WAL to its end.
    #[say("{}: {}", place(end), end.reason)]
    Log {
        /// The location and the reason.
        end: End,
    },
    /// Entries are missing between the backend and the WAL.
    #[say(
        "the WAL continues from index {from}, but the database ({path}) ends at index {backend}: the entries \
         between are missing"
    )]
    Gap {
        /// The index of the snapshot that the WAL continues from.
        from: u64,
        /// Path of the backend.
        path: String,
        /// The backend's consistent index.
        backend: u64,
    },
    /// An entry cannot be applied.
    #[say("{0}")]
    Apply(#[from] ApplyError),
    /// The range request failed.
    #[say("{0}")]
    Request(#[from] RequestError),
}

impl StateError {
    /// The index of the entry that failed, if any.
    pub(crate) fn entry(&self) -> Option<u64> {
        match self {
            StateError::Apply(error) => Some(error.index()),
            StateError::Backend(_)
            | StateError::Log { .. }
            | StateError::Gap { .. }
            | StateError::Request(_) => None,
        }
    }

    /// Adds the file and offset of the failed entry.
    #[must_use]
    pub(crate) fn placed(self, directory: &DataDir) -> StateError {
        let place = self.entry().and_then(|index| directory.place_of_entry(index));
        let Some((file, offset)) = place else { return self };
        let end = End { file: Some(file), offset: Some(offset), reason: self.say() };
        StateError::Log { end }
    }
}

impl State {
    pub(crate) fn of(directory: &DataDir) -> Result<State, StateError> {
        State::before_compactions(directory)?.compacted().checked()
    }

    /// Computes the state with its compactions queued but not run.
    pub(crate) fn before_compactions(directory: &DataDir) -> Result<State, StateError> {
        State::of_source(&Source::of(directory)?).map_err(|error| error.placed(directory))
    }

    /// Computes the state of a backend without checking its digest.
    pub(crate) fn despite_digest(directory: &DataDir) -> Result<State, StateError> {
        State::of_source(&Source::of_backend(directory)?)
    }

    fn of_source(source: &Source) -> Result<State, StateError> {
        let store = source.open(|backend| backend.store(Rules::CURRENT))?;
        State::booted(store, source.committed(), source.booting)?
            .of_file(source.path())?
            .beside(source)
    }

    /// Runs the queued compactions.
    pub(crate) fn compacted(mut self) -> State {
        while self.applier.step_compaction(COMPACTION_BATCH).is_some() {}
        self
    }

    /// Compacts at least as far as `other`.
    pub(crate) fn compacted_as(mut self, other: &Store<FileBackend>) -> State {
        match self.applier.compact(other.compact_revision()) {
            Ok(()) => self.compacted(),
            // The state is already compacted that far, or the revision is in the future.
            Err(_) => self,
        }
    }

    /// Applies entries to a store. Compactions are queued but not run.
    pub(crate) fn uncompacted(
        store: Store<FileBackend>,
        entries: &[raft::Entry],
    ) -> Result<State, StateError> {
        State::booted(store, entries, Booting::BEFORE_3_7)
    }

    /// Like `uncompacted`, with the checks of a given release.
    pub(crate) fn booted(
        store: Store<FileBackend>,
        entries: &[raft::Entry],
        booting: Booting,
    ) -> Result<State, StateError> {
        State { booting, ..State::before_entries(store) }
            .replayed(&mut entries.iter().cloned(), None)
    }

    /// Like `uncompacted`, but the witness database decides which entries took effect.
    pub(crate) fn witnessed(
        store: Store<FileBackend>,
        mut entries: impl Iterator<Item = raft::Entry>,
        witness: &Witness<'_>,
    ) -> Result<State, StateError> {
        State::before_entries(store).replayed(&mut entries, Some(witness))
    }

    /// Like `witnessed`, but runs each compaction at once so that old values do not accumulate in memory.
    pub(crate) fn witnessed_compacting(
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

    /// The state of a store that has applied all its entries.
    pub(crate) fn with_passwords(store: Store<FileBackend>, passwords: Passwords) -> State {
        State { passwords, ..State::before_entries(store) }
    }

    pub(crate) fn applier(&self) -> &Applier<FileBackend> {
        &self.applier
    }

    fn before_entries(store: Store<FileBackend>) -> State {
        let backend_index = store.consistent_index();
        let (applier, mut by_release) = (Applier::of_log(store), ByRelease::default());
        by_release.read_backend(&applier);
        State {
            applier,
            by_release,
            path: String::new(),
            backend_index,
            applied_index: backend_index,
            passwords: Passwords::default(),
            uncommitted: None,
            terms: Vec::new(),
            earlier_matches: None,
            made: Vec::new(),
            booting: Booting::BEFORE_3_7,
            disputed: SharedSet::new(),
            during_alarm: DuringAlarm::default(),
            assumed: Assumed::default(),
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
        if entry.index <= self.backend_index {
            // An entry that the backend already has can change only the members.
            self.applier.apply(entry)?;
        } else {
            self.apply_new(entry, witness, later)?;
        }
        self.applied_index = self.applied_index.max(entry.index);
        let revision = self.store().revision();
        self.made.extend((revision > before).then_some((entry.index, revision)));
        Ok(())
    }

    fn apply_new(
        &mut self,
        entry: &raft::Entry,
        witness: Option<&Witness<'_>>,
        later: &mut Remaining<'_>,
    ) -> Result<(), ApplyError> {
        let State {
            applier: log,
            passwords,
            booting,
            disputed,
            during_alarm,
            by_release,
            assumed,
            ..
        } = self;
        let (users, request) = (&mut Users { log, passwords, by_release }, v3_request(entry));
        if request.as_ref().is_some_and(|request| {
            during_alarm.denies(users, entry, request, *booting, witness.is_some())
                || users.by_release.rejects(users.log, request, later)
        }) {
            return replay::apply(users, entry, None, false);
        }
        let takes_effect = match witness {
            Some(witness) => replay::when_witnessed(users, entry, witness, later, assumed),
            None if booting.with(Checks::All).applies(users, entry) => true,
            None if booting.with(Checks::Outer).applies(users, entry) => {
                let writes = request.clone().map(|request| Writes::of(*request));
                for write in writes.iter().flat_map(Writes::all) {
                    disputed.insert(write.first_key());
                }
                booting.applies(users, entry)
            }
            None => false,
        };
        let is_alarm = request.as_ref().is_some_and(|request| request.alarm.is_some());
        let is_v2 = request.as_ref().is_none_or(|request| request.v2.is_some());
        replay::apply(users, entry, request, takes_effect)?;
        if is_alarm && by_release.all_have(Rule::COMBINES_ALARMS) {
            log.enforce_all_alarms();
        }
        if is_v2 {
            by_release.read_backend(log);
        }
        Ok(())
    }

    /// Sets the backend's path, and fails if reading the backend has failed.
    pub(crate) fn of_file(self, path: &str) -> Result<State, StateError> {
        State { path: path.into(), ..self }.checked()
    }

    fn checked(self) -> Result<State, StateError> {
        match self.problem() {
            None => Ok(self),
            Some(problem) => Err(problem),
        }
    }

    /// Records the source's uncommitted entries.
    pub(crate) fn beside(self, source: &Source) -> Result<State, StateError> {
        Ok(State { uncommitted: source.uncommitted()?, ..self })
    }

    /// Entries that are not included, although the cluster may have acknowledged them.
    pub fn uncommitted(&self) -> Option<Uncommitted> {
        self.uncommitted
    }

    /// Whether the roles depend on the server's patch release, which the files do not show.
    pub(crate) fn has_guessed_grant(&self) -> bool {
        self.by_release.has_guessed_grant()
    }

    /// Whether the users or roles depend on a request that only some patch releases deny during an alarm.
    pub(crate) fn has_guessed_users(&self) -> bool {
        self.during_alarm.changes_users
    }

    /// Warnings if keys or roles depend on the server's patch release, which the files do not show.
    pub fn permission_warnings(&self) -> impl Iterator<Item = Phrase> + use<> {
        let grant = self.has_guessed_grant().then(|| {
            say!(
                "the WAL grants a permission with an empty key or range. etcd since 3.4.25 and 3.5.8 rejects it, and \
                 the files do not show what this server did. Check the roles with `etcdctl role get`"
            )
        });
        let denied = (!self.disputed.is_empty()).then(|| {
            say!(
                "the WAL has unapplied transactions whose user lacks a permission. They write to {}. etcd since \
                 3.4.44, 3.5.30 and 3.6.11 denies them; older releases may apply them. `get`, `hashkv` and `export` \
                 skip them. `repair` skips them when it writes a new database, unless `--as` names a release that \
                 applies them",
                named(&self.disputed.iter().collect::<Vec<_>>())
            )
        });
        denied.into_iter().chain(self.during_alarm.warning()).chain(grant)
    }

    /// The first error from reading the backend. A file that is read on demand may change or become unreadable, and
    /// results obtained after that are unreliable.
    pub fn problem(&self) -> Option<StateError> {
        let problem = self.store().backend().problem()?;
        Some(BackendError::Damaged { path: self.path.clone(), problem }.into())
    }

    /// The backend's consistent index.
    pub fn backend_index(&self) -> u64 {
        self.backend_index
    }

    /// The index of the last entry applied to the state.
    pub fn applied_index(&self) -> u64 {
        self.applied_index
    }

    /// Cleartext passwords, by user, that are in the WAL but not in the backend.
    pub(crate) fn passwords(&self) -> &Passwords {
        &self.passwords
    }

    /// Returns the term that wrote `revision` and the last revision before that term. Both are 0 for a revision that
    /// predates the entries.
    pub(crate) fn term_of(&self, revision: i64) -> (u64, i64) {
        let earlier = self.terms.partition_point(|(_, before)| *before < revision);
        earlier.checked_sub(1).map_or((0, 0), |last| self.terms[last])
    }

    /// Whether a revision is from the first term that had a leader, or predates the entries. Members bootstrap in term 1.
    pub(crate) fn is_of_first_term(&self, revision: i64) -> bool {
        let first = self.terms.iter().map(|(term, _)| *term).find(|term| *term > 1);
        self.earlier_matches.is_none()
            && first.is_none_or(|first| self.term_of(revision).0 <= first)
    }

    /// Marks a replay that starts after the WAL's first term. A server may have skipped its first entries.
    pub(crate) fn in_later_term(self, earlier_matches: usize) -> State {
        State { earlier_matches: Some(earlier_matches), ..self }
    }

    pub(crate) fn earlier_matches(&self) -> usize {
        self.earlier_matches.unwrap_or(0)
    }

    /// The entry that wrote a revision. Returns `None` if the revision predates the entries or does not exist yet.
    pub(crate) fn entry_of(&self, revision: i64) -> Option<u64> {
        let at = self.made.partition_point(|(_, last)| *last < revision);
        self.made.get(at).filter(|_| revision > self.begins_after()).map(|(index, _)| *index)
    }

    /// The store's revision before the entries were applied.
    pub(crate) fn begins_after(&self) -> i64 {
        self.terms.first().map_or_else(|| self.store().revision(), |first| first.1)
    }

    /// The keys with their history.
    pub fn store(&self) -> &Store<FileBackend> {
        self.applier.store()
    }

    /// For changes that bypass leases and watches, which an export does not read.
    pub(crate) fn store_mut(&mut self) -> &mut Store<FileBackend> {
        self.applier.store_mut()
    }

    /// Computes `etcdctl endpoint hashkv` up to `revision` (0 for all), as the release that wrote the directory does.
    /// Older releases reject the compact revision.
    pub fn hash_kv_as_written(
        &self,
        directory: &DataDir,
        revision: i64,
    ) -> Result<HashKv, MvccError> {
        let is_at_compact = revision > 0 && revision == self.store().compact_revision();
        if is_at_compact && release_of(directory).has(Rule::HASHES_COMPACT_REVISION) {
            return self.store().hash_kv_from_compact(revision);
        }
        self.hash_kv(revision)
    }

    /// Computes the hash as etcd 3.4.26 and earlier do.
    pub fn hash_kv(&self, revision: i64) -> Result<HashKv, MvccError> {
        self.store().hash_kv(revision)
    }

    /// Executes a range request.
    pub fn range(&self, range: &Range) -> Result<RangeReply, RequestError> {
        // The index has the row of a revision bump under the empty key, which no client of etcd can ask for.
        let (key, range_end) = match (&range.key[..], &range.range_end[..]) {
            // This range is empty.
            (b"", b"") => (Bytes::from_static(b"\x01"), Bytes::from_static(b"\x01")),
            (b"", _) => (Bytes::from_static(b"\0"), range.range_end.clone()),
            _ => return self.applier.range(range),
        };
        self.applier.range(&Range { key, range_end, ..range.clone() })
    }
}

/// The inputs of a state: a backend and the entries to apply to it.
pub(crate) struct Source {
    /// `None` if a server would start with an empty backend.
    backend: Option<BackendFile>,
    /// The entries after the startup snapshot.
    entries: Vec<raft::Entry>,
    /// The index of the last committed entry.
    end: u64,
    pub(crate) booting: Booting,
}

impl Source {
    pub(crate) fn of(directory: &DataDir) -> Result<Source, StateError> {
        if let (Kind::EtcdSnapshot, [only]) = (directory.kind(), directory.files()) {
            check_digest(only)?;
        }
        if directory.kind() != Kind::Etcd
            || directory.segments().is_empty()
            || directory.chosen_history() == Some(ChosenHistory::Database)
        {
            return Source::of_backend(directory);
        }
        let mut log = Contents::of(directory);
        let is_lone = log.is_lone(directory);
        let Some(replay) = log.replay.take() else {
            let reason = say!("the WAL cannot be read");
            let nowhere = End { file: None, offset: None, reason };
            return Err(StateError::Log { end: log.end.unwrap_or(nowhere) });
        };
        let from = log.snapshot.as_ref().map_or(0, |mark| mark.index);
        let end = if is_lone { u64::MAX } else { replay.hard_state.commit };
        let (backend, entries) = match directory.chosen_history() {
            Some(ChosenHistory::Log) => (None, whole_log(directory)),
            Some(ChosenHistory::Database | ChosenHistory::Both) | None => {
                (backend_at(directory, from)?, replay.entries)
            }
        };
        // Finding the release reads the WAL again, and only some transactions depend on it.
        let depends = entries.iter().any(replay::has_reads_or_nests);
        let booting =
            if depends { Booting::of(release_of(directory), false) } else { Booting::BEFORE_3_7 };
        Ok(Source { backend, entries, end, booting })
    }

    fn of_backend(directory: &DataDir) -> Result<Source, StateError> {
        let backend = Some(BackendFile::of(directory)?);
        Ok(Source { backend, entries: Vec::new(), end: 0, booting: Booting::BEFORE_3_7 })
    }

    /// The backend's path.
    pub(crate) fn path(&self) -> &str {
        self.backend.as_ref().map_or("", BackendFile::path)
    }

    /// Restores the store from the backend with `open`, or returns an empty store.
    pub(crate) fn open(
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

    /// The backend's consistent index.
    fn backend_index(&self) -> Result<u64, BackendError> {
        self.backend.as_ref().map_or(Ok(0), BackendFile::consistent_index)
    }

    /// The entries that neither the hard state nor the backend shows to be committed.
    fn uncommitted(&self) -> Result<Option<Uncommitted>, BackendError> {
        Ok(uncommitted(&self.entries, self.end.max(self.backend_index()?)))
    }

    /// The committed entries.
    pub(crate) fn committed(&self) -> &[raft::Entry] {
        until(&self.entries, self.end)
    }

    /// The committed entries that the backend does not have.
    pub(crate) fn beyond(&self) -> Result<&[raft::Entry], BackendError> {
        let index = self.backend_index()?;
        let committed = self.committed();
        Ok(&committed[committed.partition_point(|entry| entry.index <= index)..])
    }
}

/// Replays a WAL from an empty store, with the remaining database as the witness.
pub(crate) fn made(
    log: &[raft::Entry],
    rules: Rules,
    witness: &Witness<'_>,
) -> Result<State, Phrase> {
    made_next_to(FileBackend::default(), log.iter().cloned(), rules, witness)
}

/// Like `made`, but starts from `empty`, which may share values with another backend. See [`FileBackend::emptied`].
pub(crate) fn made_next_to(
    empty: FileBackend,
    log: impl Iterator<Item = raft::Entry>,
    rules: Rules,
    witness: &Witness<'_>,
) -> Result<State, Phrase> {
    let store = Store::restore(empty, rules).map_err(|error| error.say())?;
    State::witnessed_compacting(store, log, witness).map_err(|error| error.say())
}

/// The range of entries after index `commit`.
pub(crate) fn uncommitted(entries: &[raft::Entry], commit: u64) -> Option<Uncommitted> {
    let last = entries.last().map(|last| last.index).filter(|last| *last > commit)?;
    Some(Uncommitted { first: commit + 1, last })
}

/// The backend that a server uses when it starts from the snapshot at index `from`.
fn backend_at(directory: &DataDir, from: u64) -> Result<Option<BackendFile>, StateError> {
    let backend = match BackendFile::of(directory) {
        // A server starts with an empty store if the WAL has every entry.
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
