//! Implements `export`, which writes a new data directory or snapshot file that real etcd accepts.
//!
//! No source file is copied. [`crate::bolt`] writes the backend, [`etcd::wal`] the WAL and [`etcd::snap`] the `.snap`
//! file, from the source's keys, history, leases, alarms, members, users and roles. The backend is written page by page
//! to the caller's [`PageStore`], so it need not fit in memory.
//!
//! The layout is that of [`etcd::restore`]. The server continues from the source's last applied entry. The directory is a
//! single-member cluster with the source's member ID.

mod database;
mod deltas;
mod edits;
mod read_back;

pub(super) use database::{Written, users};
pub use edits::{Edited, Edits};

use files::NewFiles;
use files::report::Served;
use ordered::{Map, SharedMap};
use phrase::{Phrase, Say, Text, say, text};
use sha2::{Digest as _, Sha256};

use self::read_back::Expected;
use crate::matching::two_histories::ChosenHistory;
use crate::read::backend::contents::REVISION_END;
use crate::read::leaves::{has_detached_rows, has_uncounted_rows};
use crate::read::rows::{interrupted, newest_revision};
use crate::read::wal::Contents;
use crate::read::{ignored, leftovers, members, snap};
use crate::state::listing::Pages;
use crate::verdict::doubt_of_wal;
use crate::verify::{alarm_warning, is_harmful, sequence, stale, verify_with_suspect};
use crate::{
    BackendError, DamageAt, DamageKind, DataDir, DataFile, Kind, Lost, LostKind, State, StateError,
    Verification,
};
use bolt::{BuildError, PIECE_BYTES, PageStore, Paged};
use etcd::membership::{self, Cluster, Member, join_context, promote_context};
use etcd::mvcc::{Backend as _, Bucket, FileBackend, MvccError};
use etcd::proto::etcdserverpb::Metadata;
use etcd::request::Range;
use etcd::restore::{DATABASE, RaftState};
use etcd_fields::masking::masked_text;

/// Maximum number of keys in memory at a time.
const PAGE_KEYS: i64 = 256;

/// The new files have valid checksums and no WAL entries, so the damage is no longer detectable in them.
const DAMAGED: Text = text!(
    "the source is damaged, so the new files may contain wrong values. Run `quorarium repair` on the source, then \
     export the result"
);

/// The output format.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ExportAs {
    /// A member's data directory.
    Directory,
    /// A snapshot file, as `etcdctl snapshot save` writes it.
    Snapshot,
}

/// Options for an export.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Export {
    /// The output format.
    pub form: ExportAs,
    /// The last revision to include, or 0 for the latest.
    pub revision: i64,
    /// Raises the revision by this amount and marks all earlier revisions as compacted. Clients that saw later
    /// revisions of the old cluster then lose their watches and refill their caches. 0 disables the bump.
    pub bump_revision: i64,
    /// Omits users, roles and passwords, which turns authentication off. This recovers from a lost root password.
    pub without_auth: bool,
}

impl From<ExportAs> for Export {
    fn from(form: ExportAs) -> Export {
        Export { form, revision: 0, bump_revision: 0, without_auth: false }
    }
}

/// The result of an export.
#[derive(Debug, Clone)]
pub struct Exported {
    /// Paths are relative to the new directory. A snapshot is a single file without a directory.
    pub files: Vec<DataFile>,
    /// The last revision in the new files.
    pub revision: i64,
    /// Data in the source that the new files do not contain.
    pub discarded: Vec<Phrase>,
    /// What the operator must know before starting a server with the files.
    pub warnings: Vec<Phrase>,
}

impl From<Exported> for NewFiles {
    fn from(Exported { files, revision, discarded, warnings }: Exported) -> NewFiles {
        let served = Some(Served::Revision(revision));
        let is_snapshot = is_snapshot(&files);
        NewFiles { files, is_snapshot, served, discarded, warnings, ..NewFiles::default() }
    }
}

/// Whether the output is a snapshot file. The files of a data directory are all in subdirectories.
pub(super) fn is_snapshot(files: &[DataFile]) -> bool {
    files.iter().all(|file| !file.path.contains('/'))
}

/// Why an export failed.
#[derive(Debug, Clone, PartialEq, Eq, Say, thiserror::Error)]
pub enum ExportError {
    /// The state of the source cannot be read.
    #[say("{0}")]
    State(#[from] StateError),
    /// The backend of the source cannot be read.
    #[say("{0}")]
    Backend(#[from] BackendError),
    /// The requested revision is not available.
    #[say("{0}")]
    Revision(#[from] MvccError),
    /// The bumped revision is out of range.
    #[say("cannot bump revision {last} by {by}: the result must be between {last} and 2^62")]
    Bump {
        /// The last revision.
        last: i64,
        /// The requested bump.
        by: i64,
    },
    /// Damage hides all revisions of the database.
    #[say("the database has lost its `key` bucket. Run `quorarium repair`, then export the result")]
    NoKeys,
    /// A damaged compaction marker, consistent index, key or page number would make the export omit intact revisions.
    #[say(
        "damage hides intact revisions of the database. Run `quorarium repair`, then export the result"
    )]
    Omission,
    /// The newest data is in the stand-in's journal.
    #[say("{}: {}", leftovers::INTERRUPTED, leftovers::COMPLETE_WRITE)]
    UnfinishedWrite,
    /// The members of the source cannot be read.
    #[say("members: {0}")]
    Members(Phrase),
    /// The new backend cannot be written.
    #[say("database: {0}")]
    Build(#[from] BuildError),
    /// The new files failed the read-back check.
    #[say("the new files failed the read-back check and were discarded: {0}")]
    ReadBack(Phrase),
}

/// The identity and raft position of the exported member.
#[derive(Debug, Clone)]
pub(super) struct Identity {
    id: u64,
    cluster_id: u64,
    cluster: Cluster,
    term: u64,
    index: u64,
    /// The member's highest term and its vote in that term.
    vote: (u64, u64),
    /// Entries after `index`.
    tail: Vec<raft::Entry>,
}

/// Exports `state`, which was read from `directory`. Fails if damage hides intact revisions, which `repair` can recover.
pub(super) fn export(
    directory: &DataDir,
    findings: (Verification, Option<Phrase>),
    mut state: State,
    export: Export,
    store: impl PageStore + 'static,
) -> Result<Exported, ExportError> {
    if state.backend_index() > 0 && directory.backend().is_ok_and(|file| file.lacks_keys()) {
        return Err(ExportError::NoKeys);
    }
    let (revision, compacts_flaw) = (state.store().revision(), compacts_flaw(&state));
    let is_in_database = |damage: &DamageAt| {
        is_harmful(damage.kind)
            && (directory.kind() != Kind::Etcd || crate::is_database(&damage.file))
    };
    let is_replayed = directory.kind() == Kind::Etcd && directory.backend().is_err();
    let doubt = is_replayed.then(|| doubt_of_wal(directory)).flatten();
    if doubt.is_some() || findings.1.is_some() || findings.0.damage.iter().any(is_in_database) {
        sequence::mark_unproved(state.store_mut().backend_mut());
    }
    let (mut exported, damage) = with_findings(directory, findings, state, export, store)?;
    exported.warnings.extend(doubt);
    check_omissions(directory, &damage, revision, compacts_flaw)?;
    Ok(exported)
}

/// The database alone, if the WAL has another history.
fn without_foreign_log(directory: &DataDir) -> Option<DataDir> {
    (directory.chosen_history() == Some(ChosenHistory::Database)).then(|| directory.database_only())
}

/// The findings of `verify`, and the warning about the keys that it suspects. Call it before reading the state, so that the keys
/// are not in memory twice.
pub(super) fn findings(directory: &DataDir) -> (Verification, Option<Phrase>) {
    verify_with_suspect(without_foreign_log(directory).as_ref().unwrap_or(directory), None, false)
}

/// Exports `state`, and lists the damage and losses of `directory`. Also returns that damage.
pub(super) fn with_findings(
    directory: &DataDir,
    (mut found, suspect): (Verification, Option<Phrase>),
    state: State,
    export: Export,
    store: impl PageStore + 'static,
) -> Result<(Exported, Vec<DamageAt>), ExportError> {
    let without_log = without_foreign_log(directory);
    let (source, applied) = (without_log.as_ref().unwrap_or(directory), state.applied_index());
    let disputed = state.permission_warnings();
    let mut exported = export_state(source, state, export, store)?;
    exported.warnings.extend(interrupted_compaction(source).map(finished));
    exported.warnings.extend(disputed);
    exported.warnings.extend(suspect);
    // The state includes entries that only the WAL has lost, and keys that a server would lose.
    let is_lost = |lost: &&Lost| {
        lost.what != LostKind::Keys && lost.last_index.is_none_or(|last| last > applied)
    };
    if directory.chosen_history() == Some(ChosenHistory::Log) {
        found.damage.retain(|damage| damage.kind != DamageKind::OtherStore);
    }
    let lost = found.lost.iter().filter(is_lost);
    exported.discarded.extend(lost.map(|lost| say!("{}: {}", lost.file, lost.detail)));
    let damage = found.damage.iter().filter(|damage| damage.kind != DamageKind::MissingFile);
    exported.discarded.extend(damage.map(lost_to));
    let is_ahead = |lost: &Lost| lost.what == LostKind::Entries && lost.last_index == Some(applied);
    exported.warnings.extend(found.lost.iter().any(is_ahead).then(|| early_end(applied)));
    exported.warnings.extend(directory.history_warning());
    let lacks_revision = found.lost.iter().any(|lost| lost.what == LostKind::Revision);
    if lacks_revision || found.damage.iter().any(|damage| is_harmful(damage.kind)) {
        exported.warnings.push(DAMAGED.into());
    }
    exported.warnings.extend(ignored::others(directory));
    Ok((exported, found.damage))
}

/// Whether a pending compaction covers a row that does not follow its key's previous version. If the row's key is damaged,
/// the compaction removes the last version of another key.
fn compacts_flaw(state: &State) -> bool {
    let store = state.store();
    let is_covered = |revision: &i64| *revision <= store.compact_revision();
    store.compactions().next().is_some() && sequence::flaws(store).0.first().is_some_and(is_covered)
}

/// Fails if damage makes a state at `revision` omit intact revisions of the database.
fn check_omissions(
    source: &DataDir,
    damage: &[DamageAt],
    revision: i64,
    compacts_flaw: bool,
) -> Result<(), ExportError> {
    let Ok(file) = source.backend() else { return Ok(()) };
    let has = |kind| damage.iter().any(|damage| damage.kind == kind);
    let lacks_pages =
        || FileBackend::new(file.file().clone()).is_ok_and(|rows| has_detached_rows(&file, &rows));
    let omits = (has(DamageKind::StalePage) && !stale::has_only_skipped_entries(source))
        || (has(DamageKind::CompactRevision) && interrupted_compaction(source).is_some())
        || (has(DamageKind::Value) && compacts_flaw)
        || (has(DamageKind::ConsistentIndex) && newest_revision(&file) > Some(revision))
        || (has(DamageKind::MissingRevision) && lacks_pages())
        || ((has(DamageKind::Page) || has(DamageKind::Element)) && has_uncounted_rows(&file));
    if omits { Err(ExportError::Omission) } else { Ok(()) }
}

/// The warning for a WAL that ends before entry `applied`. It has lost its end, which may have had more entries.
pub(super) fn early_end(applied: u64) -> Phrase {
    say!(
        "the WAL ends before the database, so acknowledged writes after entry {applied} may be missing"
    )
}

/// The revision of a compaction that the database has scheduled and not finished.
fn interrupted_compaction(directory: &DataDir) -> Option<i64> {
    interrupted(&FileBackend::new(directory.backend().ok()?.file().clone()).ok()?)
}

pub(super) fn finished(compaction: i64) -> Phrase {
    say!("finished an interrupted compaction: history up to revision {compaction} is gone")
}

/// What the new files lack because of damage.
fn lost_to(DamageAt { file, record, detail, kind, .. }: &DamageAt) -> Phrase {
    if is_harmful(*kind) {
        say!("the original data in {file}: {record}: {detail}")
    } else {
        say!("{file}: {record}: {detail}")
    }
}

/// Exports `state` without verifying the source directory.
pub(super) fn export_state(
    directory: &DataDir,
    state: State,
    export: Export,
    store: impl PageStore + 'static,
) -> Result<Exported, ExportError> {
    let Export { form, revision, bump_revision, without_auth } = export;
    let mut discarded = Vec::new();
    let is_compacted = (1..state.store().compact_revision()).contains(&revision);
    let past = is_compacted.then(|| directory.state_at(revision)).transpose()?;
    let history = past.as_ref().unwrap_or(&state);
    let last = bound(history, revision, &mut discarded)?;
    if last < history.store().revision() {
        discarded.extend(ended_leases(history, &state, last)?);
    }
    let identity = identity(directory, &state, form, &mut discarded)?;
    discarded.extend(without_auth.then(|| users_left_out(&state)).flatten());
    let range = Written { last, bumped: bumped(last, bump_revision)?, has_auth: !without_auth };
    let alarms = state.store().backend().bucket(Bucket::Alarm);
    let mut warnings: Vec<_> = alarms.iter().filter_map(|(key, _)| alarm_warning(key)).collect();
    warnings.dedup();
    let exported = write(state, past, &identity, form, range, store)?;
    let revision = range.bumped.unwrap_or(last);
    Ok(Exported { files: exported, revision, discarded, warnings })
}

/// Returns the bumped revision, or `None` if `by` is 0.
pub(super) fn bumped(last: i64, by: i64) -> Result<Option<i64>, ExportError> {
    let is_possible = |revision: &i64| *revision >= last && *revision < REVISION_END;
    let raised = last.checked_add(by).filter(is_possible).ok_or(ExportError::Bump { last, by })?;
    Ok((by != 0).then_some(raised))
}

/// Validates the requested revision and returns the last revision to write.
fn bound(state: &State, revision: i64, discarded: &mut Vec<Phrase>) -> Result<i64, ExportError> {
    let (current, compact) = (state.store().revision(), state.store().compact_revision());
    if revision == 0 || revision == current {
        return Ok(current);
    }
    if revision < compact {
        return Err(MvccError::Compacted.into());
    }
    if revision > current {
        return Err(MvccError::FutureRevision.into());
    }
    discarded.push(say!("revisions {} to {current}: after the requested one", revision + 1));
    Ok(revision)
}

/// Describes the users and roles that `--without-auth` omits, if there are any.
fn users_left_out(state: &State) -> Option<Phrase> {
    let count = |bucket| state.store().backend().bucket(bucket).len();
    let (users, roles) = (count(Bucket::AuthUsers), count(Bucket::AuthRoles));
    let message = || say!("{users} users and {roles} roles, as requested: authentication is off");
    (users + roles > 0).then(message)
}

/// Lists leases that had keys at revision `at` but have since ended. Those keys never expire.
fn ended_leases(history: &State, state: &State, at: i64) -> Result<Vec<Phrase>, StateError> {
    let mut keys: SharedMap<i64, u64> = SharedMap::new();
    let mut pages = Pages::new(Range::all_at(at));
    while let Some(page) = pages.next(history, PAGE_KEYS)? {
        for kv in page.kvs.iter().filter(|kv| kv.lease != 0) {
            *keys.get_or_default(kv.lease) += 1;
        }
    }
    let backend = state.store().backend();
    let ended = |lease: &i64| backend.get(Bucket::Lease, &lease.to_be_bytes()).is_none();
    let message = |(&lease, &count): (&i64, &u64)| {
        say!("lease {lease:x}, which has since ended; {count} keys were attached")
    };
    Ok(keys.iter().filter(|(lease, _)| ended(lease)).map(message).collect())
}

/// Makes the source's member the only member. For a snapshot file, uses the member that `etcdctl` would restore.
fn identity(
    directory: &DataDir,
    state: &State,
    form: ExportAs,
    discarded: &mut Vec<Phrase>,
) -> Result<Identity, ExportError> {
    let index = state.applied_index().max(1);
    let log = Contents::of(directory);
    let Some(metadata) = log.metadata().filter(|_| directory.kind() == Kind::Etcd) else {
        let restored = restored(directory, index);
        discarded.extend((form == ExportAs::Directory).then(|| restored.without_urls()));
        return Ok(restored);
    };
    let mut cluster = log.members(directory).map_err(ExportError::Members)?.raft;
    let known = log.replay.as_ref().and_then(|replay| replay.entries.last());
    if let Some(last) = known.filter(|last| last.index > state.applied_index()) {
        discarded.push(say!(
            "entries {} to {}: not known to be committed, but the cluster may have acknowledged them",
            state.applied_index() + 1,
            last.index
        ));
    }
    let id = metadata.node_id;
    let term = log.last_term_at(index);
    if form == ExportAs::Snapshot {
        if cluster.v2().has_keys() || cluster.v2().not_applied() > 0 {
            discarded.push(say!("v2 keys: a snapshot file cannot contain them"));
        }
        // A snapshot keeps all members, because restoring it replaces them.
        let cluster_id = metadata.cluster_id;
        return Ok(Identity::lone(id, cluster_id, cluster, term, index));
    }
    if cluster.member(id).is_none() {
        discarded.push(say!("the old cluster, which removed member {id:x}: this is a new cluster"));
        return Ok(Identity { term, vote: (term, 0), ..restored(directory, index) });
    }
    let gone: Vec<u64> =
        cluster.members().map(|member| member.id).filter(|other| *other != id).collect();
    for other in gone {
        discarded.push(say!(
            "member {other:x}: the new directory is a single-member cluster. Isolate it from the old members, or \
             they will consider themselves removed"
        ));
        cluster.remove(other);
    }
    if !cluster.has_vote(id) {
        discarded.push(say!("the learner status of member {id:x}: it is now a voter"));
        let promoted = cluster.add(id, promote_context(id).as_bytes());
        promoted.map_err(|error| ExportError::Members(say!("{error}")))?;
    }
    let identity = Identity::lone(id, metadata.cluster_id, cluster, term, index);
    discarded.extend(identity.passed_over());
    Ok(identity)
}

/// Whether the entries begin with the first and have all that the database has applied, and so all membership changes.
/// If the database is unreadable, the newest snapshot tells how much it had applied at least.
fn has_all_applied(directory: &DataDir, entries: &Map<u64, raft::Entry>) -> bool {
    let in_snapshot = || snap::files(directory).filter_map(snap::name).map(|name| name.index).max();
    let in_database = directory.backend().and_then(|backend| backend.consistent_index());
    let applied = in_database.ok().or_else(in_snapshot).unwrap_or(0);
    (1..=applied.max(1)).all(|index| entries.contains_key(&index))
}

/// The members in the database, and its consistent index.
fn in_backend(directory: &DataDir) -> Option<(Cluster, u64)> {
    let backend = directory.backend().ok()?;
    let mut cluster = members::of_backend(&backend).ok().filter(Cluster::has_voters)?;
    // A server takes the names and client URLs from its snapshot, and the others publish theirs only when they start.
    let published = cluster.members().filter(|member| !member.client_urls.is_empty());
    for Member { id, name, client_urls, .. } in published.cloned().collect::<Vec<_>>() {
        let attributes = membership::attributes(&name, &client_urls);
        cluster.apply_v2_put(&membership::attributes_path(id), &attributes).ok()?;
    }
    Some((cluster, backend.consistent_index().ok()?))
}

/// The identity that `etcdctl snapshot restore` creates without flags.
pub(super) fn restored(directory: &DataDir, index: u64) -> Identity {
    let peer_urls = vec!["http://localhost:2380".to_string()];
    let id = membership::member_id(&peer_urls, "etcd-cluster");
    let member = Member { id, name: "default".into(), peer_urls, ..Member::default() };
    let mut cluster = Cluster::default();
    cluster.add(id, join_context(&member).as_bytes()).expect("the context names the member");
    let version =
        directory.backend().and_then(|backend| backend.value("cluster", "clusterVersion"));
    if let Ok(Some(version)) = version {
        let version = masked_text(&version);
        let set = cluster.apply_v2_put(membership::VERSION_PATH, &version);
        set.expect("a version is not parsed");
    }
    let cluster_id = membership::cluster_id(&[id]);
    Identity::lone(id, cluster_id, cluster, 1, index)
}

/// Finishes pending compactions, writes the files and reads them back. Revisions come from `past` if it is given.
pub(super) fn write(
    state: State,
    past: Option<State>,
    identity: &Identity,
    form: ExportAs,
    range: Written,
    store: impl PageStore + 'static,
) -> Result<Vec<DataFile>, ExportError> {
    let expected = Expected::of(&state, past.as_ref().unwrap_or(&state), identity, range);
    let (state, past) = (state.compacted(), past.map(State::compacted));
    let files = files(&state, past.as_ref().unwrap_or(&state), identity, form, range, store)?;
    drop((state, past));
    expected.check(&files, form)?;
    Ok(files)
}

/// Writes the files, with the database in `store`. Revisions come from `history`, and everything else from `state`.
fn files(
    state: &State,
    history: &State,
    identity: &Identity,
    form: ExportAs,
    range: Written,
    mut store: impl PageStore + 'static,
) -> Result<Vec<DataFile>, ExportError> {
    database::write(state, history, identity, range, &mut store)?;
    if form == ExportAs::Snapshot {
        add_digest(&mut store).map_err(BuildError::Write)?;
        return Ok(vec![DataFile::paged("snapshot.db", Paged::new(store))]);
    }
    let state = identity.raft_state();
    Ok(vec![state.snap_file(), DataFile::paged(DATABASE, Paged::new(store)), state.wal_file()])
}

/// Appends the SHA-256 of the file, as `etcdctl snapshot save` does.
fn add_digest(store: &mut impl PageStore) -> Result<(), Phrase> {
    let (mut hasher, mut at, len) = (Sha256::new(), 0, store.len());
    let mut piece = vec![0; usize::try_from(PIECE_BYTES).expect("a piece fits memory")];
    while at < len {
        let bytes = usize::try_from(len - at).map_or(piece.len(), |left| left.min(piece.len()));
        store.read_at(at, &mut piece[..bytes])?;
        hasher.update(&piece[..bytes]);
        at += bytes as u64;
    }
    store.write_at(len, &hasher.finalize())
}

impl Identity {
    fn lone(id: u64, cluster_id: u64, cluster: Cluster, term: u64, index: u64) -> Identity {
        Identity { id, cluster_id, cluster, term, index, vote: (term, id), tail: Vec::new() }
    }

    /// The identity of the WAL's member before its entries are applied: at the startup snapshot, or before entry 1.
    pub(super) fn of_member(
        directory: &DataDir,
        log: &Contents,
        entries: &Map<u64, raft::Entry>,
    ) -> Result<Identity, Phrase> {
        let metadata = directory.log().filter(|record| record.crc_ok).find_map(|record| {
            Some(Metadata { node_id: record.member_id?, cluster_id: record.cluster_id? })
        });
        let Metadata { node_id: id, cluster_id } =
            metadata.ok_or(text!("the WAL has no member ID"))?;
        let (cluster, index) = match &log.snapshot {
            Some(mark) => (members::of_snapshot(directory, mark.term, mark.index)?, mark.index),
            None if has_all_applied(directory, entries) => (Cluster::default(), 0),
            None => {
                let in_snapshot = members::newest(directory).map(|cluster| (cluster, 0));
                let listed = in_snapshot.or_else(|| in_backend(directory));
                // A database that does not list the member may belong to another cluster.
                match listed.filter(|(cluster, _)| {
                    cluster.member(id).is_some() || !entries.contains_key(&1)
                }) {
                    Some(listed) => listed,
                    None if entries.contains_key(&1) => (Cluster::default(), 0),
                    None => {
                        return Err(
                            text!("neither a snapshot nor the database lists the members").into()
                        );
                    }
                }
            }
        };
        let term = log.snapshot.as_ref().map_or(1, |mark| mark.term);
        let states = directory.log().filter(|record| record.crc_ok && record.vote.is_some());
        let vote = states.filter_map(|record| Some((record.term?, record.vote?))).max();
        let vote = vote.unwrap_or((term, 0));
        Ok(Identity { id, cluster_id, cluster, term, index, vote, tail: Vec::new() })
    }

    /// Whether the member is the only voter after all entries are applied.
    pub(super) fn is_lone(&self, entries: &Map<u64, raft::Entry>) -> bool {
        let mut last = self.clone();
        last.apply_from(entries, self.index, u64::MAX);
        last.cluster.is_lone_voter(self.id)
    }

    /// Advances the identity to `index`. `tail` holds the entries after that index.
    pub(super) fn at(
        mut self,
        index: u64,
        entries: &Map<u64, raft::Entry>,
        tail: Vec<raft::Entry>,
    ) -> Identity {
        self.apply_from(entries, self.index, index);
        if let Some((_, entry)) = entries.range(..=index).next_back() {
            self.term = self.term.max(entry.term);
        }
        let vote = if self.vote.0 < self.term { (self.term, 0) } else { self.vote };
        Identity { index: index.max(1), vote, tail, ..self }
    }

    /// Takes the position and the members from another member of the cluster.
    pub(super) fn caught_up(self, other: Identity) -> Identity {
        let vote = if self.vote.0 < other.term { (other.term, 0) } else { self.vote };
        Identity { id: self.id, vote, ..other }
    }

    /// Fails if the member knows no voter and has no further entries that could name one.
    pub(super) fn with_voters(self) -> Result<Identity, Phrase> {
        let is_usable = self.cluster.has_voters()
            || self.tail.iter().any(|entry| entry.entry_type != raft::EntryType::Normal);
        is_usable
            .then_some(self)
            .ok_or_else(|| text!("neither a snapshot nor the database lists the members").into())
    }

    fn apply_from(&mut self, entries: &Map<u64, raft::Entry>, from: u64, to: u64) {
        let later = entries.range(from.saturating_add(1)..);
        for (_, entry) in later.take_while(|(index, _)| **index <= to) {
            // An entry that cannot be applied does not change the members.
            let _ = members::apply(entry, &mut self.cluster);
        }
    }

    /// Names what must be configured before others can join the member.
    fn without_urls(&self) -> Phrase {
        say!(
            "the member's peer URL, which is now http://localhost:2380. Before you add members, run `etcdctl \
             member update {:x} --peer-urls=URL`",
            self.id
        )
    }

    /// Removes the v2 keys, because etcd 3.6 does not start with them.
    pub(super) fn without_v2_keys(mut self) -> Identity {
        self.cluster.remove_v2_keys();
        self
    }

    /// Describes the v2 requests under `/1` that were not applied.
    pub(super) fn passed_over(&self) -> Option<Phrase> {
        let count = self.cluster.v2().not_applied();
        let message = || say!("{count} v2 API requests and their changes");
        (count > 0).then(message)
    }

    fn raft_state(&self) -> RaftState<'_> {
        let version = self.cluster.version().unwrap_or("3.4.0");
        RaftState {
            ids: Metadata { node_id: self.id, cluster_id: self.cluster_id },
            cluster: &self.cluster,
            applied: raft::EntryId { index: self.index, term: self.term },
            vote: self.vote,
            tail: &self.tail,
            is_since_3_5: crate::Release::DEFAULT.is_below_cluster(version),
        }
    }
}
