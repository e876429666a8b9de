//! Simulates the startup of a real etcd server, step by step, without modifying the directory.
//!
//! Source: etcd 3.4.23, 3.5.12 and 3.5.16, `etcdserver/server.go` (`NewServer`), `etcdserver/raft.go` (`restartNode`),
//! `etcdserver/backend.go`, `snap/snapshotter.go`; 3.6 and 3.7, `server/etcdserver/bootstrap.go`. Each difference
//! between releases is a [`Rule`].

mod checks;
mod wal_errors;

use phrase::{Phrase, Say, say, text};

use self::checks::{
    check_entry, check_learners, check_listed, check_raft, check_storage_version, check_version,
    check_voters,
};
use self::wal_errors::{DISCOVERY, OPEN, READ, REPAIR, death, message};
use super::advice::Cause;
use super::backend::{Opened, Restored, RevisionSample};
use super::reading::{self, Read, Stop};
use super::{FatalExit, Release, Rule};
use crate::read::kind::{SNAP_DIRECTORY, WAL_DIRECTORY};
use crate::read::members::{self, Members};
use crate::read::request::{removed_member, v3_request};
use crate::read::snap;
use crate::read::wal::until;
use crate::state::listing::Touched;
use crate::state::replay::Booting;
use crate::state::uncommitted;
use crate::{DataDir, Quorum, State, Verdict};
use etcd::membership::{self, Cluster};
use etcd::proto::etcdserverpb;
use etcd::request::check_urls;
use etcd::server::{BAD_URLS, REMOVED};
use etcd::snap::SnapName;
use etcd::wal::{Segment, SegmentName, SnapshotMark, select};

/// The outcome of a simulated startup.
#[derive(Default)]
pub(super) struct Boot {
    /// The fatal error, or `None` if the server starts.
    pub(super) died: Option<FatalExit>,
    pub(super) served: Option<i64>,
    pub(super) quorum: Option<Quorum>,
    /// The snapshot that the server starts from.
    pub(super) snapshot: SnapshotMark,
    /// The WAL after that snapshot.
    pub(super) read: Option<Read>,
    /// The length to which the server truncates the last segment.
    pub(super) cut: Option<u64>,
    /// The backend's consistent index and path.
    pub(super) backend: Option<(u64, String)>,
    /// Revisions in the file that the server does not find.
    pub(super) hidden: RevisionSample,
    /// Revisions that make the server panic when a client reads them.
    pub(super) deadly: RevisionSample,
    /// `member/snap/db` as it was opened.
    pub(super) opened: Option<Opened>,
    /// The store after startup, for comparisons. Its index has the keys that the WAL touches.
    pub(super) state: Option<State>,
    /// What the server logs during startup.
    pub(super) notes: Vec<Note>,
}

/// A nonfatal condition at startup.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Note {
    /// The end of the WAL was torn.
    LogRepaired,
    /// There is no WAL.
    NoLog,
    /// A `.snap` file is damaged.
    SnapshotUnreadable(String),
    /// The cluster has removed this member.
    Removed,
    /// The member has joined a cluster but has no cluster data yet.
    Joining,
    /// The server cannot publish itself, and serves no clients, for this many seconds.
    Unpublished(u64),
}

impl Say for Note {
    fn say(&self) -> Phrase {
        match self {
            Note::LogRepaired => "repaired WAL: unexpected EOF".into(),
            Note::NoLog => say!("no WAL: etcd starts a new WAL on top of this database"),
            Note::SnapshotUnreadable(reason) => {
                format!("failed to read a snap file: {reason}").into()
            }
            Note::Removed => REMOVED.into(),
            Note::Joining => {
                say!("ready to serve client requests, once the leader has reached it")
            }
            Note::Unpublished(seconds) => say!(
                "failed to publish local member to cluster through raft: etcdserver: request timed out. Clients \
                 get no response for about {}",
                duration(*seconds)
            ),
        }
    }
}

/// Simulates a startup with a member's directory. `is_whole` says whether the database pages are intact, if that is
/// known.
pub(super) fn boot(directory: &DataDir, release: Release, is_whole: Option<bool>) -> Boot {
    let mut boot = Boot::default();
    if let Err(exit) = boot.run(directory, release, is_whole) {
        (boot.served, boot.quorum) = (None, None);
        boot.died = Some(exit);
    } else if boot.cut.is_some() {
        boot.notes.insert(0, Note::LogRepaired);
    }
    boot
}

impl Boot {
    pub(super) fn verdict(&self) -> Verdict {
        match (&self.died, self.cut) {
            (Some(_), _) => Verdict::Refuses,
            (None, Some(_)) => Verdict::Repairs,
            (None, None) => Verdict::Boots,
        }
    }

    /// The message that the server logs.
    pub(super) fn reason(&self) -> Phrase {
        if let Some(exit) = &self.died {
            return exit.reason.clone();
        }
        if self.notes.is_empty() {
            return "ready to serve client requests".into();
        }
        Phrase::join(&self.notes, text!("; "))
    }

    fn run(
        &mut self,
        directory: &DataDir,
        release: Release,
        is_whole: Option<bool>,
    ) -> Result<(), FatalExit> {
        let opened = Opened::open(directory, &format!("{SNAP_DIRECTORY}db"), release);
        let opened = opened.map_err(|exit| {
            if has_only_begun(directory) { exit.because(Cause::NothingStored) } else { exit }
        });
        let opened = opened?.known(is_whole);
        self.opened = Some(opened.clone());
        if directory.segments().is_empty() {
            self.notes.push(Note::NoLog);
            self.serve(directory, &opened, release, &Cluster::default())?;
            self.publish(release);
            return Ok(());
        }
        let in_snapshot = self.snapshot(directory, release)?;
        let opened = self.backend_at(directory, opened, release)?;
        check_storage_version(&opened, release)?;
        let read = self.log(directory, release)?;
        check_raft(&read, &self.snapshot)?;
        let mut members = Members::at_start(release, in_snapshot, &opened)?;
        let named = members.listed(release).clone();
        if named.version().is_some() && !opened.exists {
            return Err(FatalExit::new(format!(
                "discovery failed: database file ({SNAP_DIRECTORY}db) of the backend is missing"
            )));
        }
        check_learners(&named, release, &opened)?;
        let applied = opened.consistent_index()?;
        for entry in until(&read.entries, read.hard_state.commit) {
            check_entry(entry, applied, release).map_err(|exit| exit.at_entry(directory, entry))?;
            members.apply(entry, applied, release).map_err(FatalExit::new)?;
        }
        check_version(release, members.listed(release))?;
        let end = committed_end(&members.raft, &read);
        let is_new = read.entries.is_empty() && self.snapshot.index == 0;
        let is_joining = is_new && !is_single_member(&read);
        if !is_joining {
            check_voters(&members.raft, directory, is_new)?;
            check_listed(&members, own_id(&read), release)?;
        }
        self.read = Some(read);
        self.serve(directory, &opened, release, &members.raft)?;
        if is_joining {
            self.served = None;
            self.notes.push(Note::Joining);
        } else {
            self.quorum = self.needed(&members.raft);
            self.publish(release);
        }
        self.dial(directory, named, end, release)
    }

    /// Notes how long a single-member server takes to publish itself. It ignores its own publish requests until their
    /// index passes the consistent index, and it sends one request per timeout.
    fn publish(&mut self, release: Release) {
        const TIMEOUT_SECONDS: u64 = 7;
        let applied = self.backend.as_ref().map_or(0, |backend| backend.0);
        let last = self.read.as_ref().and_then(|read| read.entries.last());
        // A new WAL starts with the entry that adds the member, and every new leader appends an entry.
        let leads_at = last.map_or(self.snapshot.index, |last| last.index).max(1) + 1;
        if release.has(Rule::PUBLISHES_TO_DATABASE) && self.quorum.is_none() && applied > leads_at {
            let seconds = (applied - leads_at).saturating_mul(TIMEOUT_SECONDS);
            self.notes.push(Note::Unpublished(seconds));
        }
    }

    /// Finds the startup snapshot and returns its members.
    fn snapshot(&mut self, directory: &DataDir, release: Release) -> Result<Cluster, FatalExit> {
        let segments = directory.segments();
        let marks = if release.has(Rule::READS_ALL_MARKS) {
            let marks = reading::marks(segments, release.record_limit());
            Some(marks.map_err(|stop| death(DISCOVERY, release, &stop, segments))?)
        } else {
            None
        };
        if release.has(Rule::STARTS_WITHOUT_SNAP_FILES) {
            let last = marks.unwrap_or_default().pop().unwrap_or_default();
            self.snapshot = SnapshotMark::new(last.index, last.term);
            return Ok(Cluster::default());
        }
        self.snap_file(directory, release, marks.as_deref())
    }

    /// Uses the newest `.snap` file that is intact and has a marker in the WAL.
    fn snap_file(
        &mut self,
        directory: &DataDir,
        release: Release,
        marks: Option<&[SnapshotMark]>,
    ) -> Result<Cluster, FatalExit> {
        for file in snap::files(directory).rev() {
            let snapshot = match snap::read(file) {
                Ok(snapshot) => snapshot,
                Err(error) => {
                    self.notes.push(Note::SnapshotUnreadable(error.reason()));
                    continue;
                }
            };
            let (index, term) = (snapshot.metadata.index, snapshot.metadata.term);
            let is_of = |mark: &SnapshotMark| (mark.index, mark.term) == (index, term);
            if marks.is_none_or(|marks| marks.iter().any(is_of)) {
                let cluster = members::cluster_of(&snapshot).map_err(|error| {
                    FatalExit::at(say!("failed to recover from snapshot: {error}"), 0)
                        .in_file(&file.path)
                })?;
                if release.has(Rule::REFUSES_API_2) && cluster.v2().has_keys() {
                    let message = "detected disallowed custom content in v2store for stage \
                                 --v2-deprecation=write-only";
                    return Err(FatalExit::at(message, 0).in_file(&file.path).because(Cause::Api2));
                }
                self.snapshot = SnapshotMark::new(index, term);
                return Ok(cluster);
            }
        }
        Ok(Cluster::default())
    }

    /// Selects the backend. If `db` is behind the snapshot, the database received with the snapshot is used.
    fn backend_at(
        &mut self,
        directory: &DataDir,
        opened: Opened,
        release: Release,
    ) -> Result<Opened, FatalExit> {
        let consistent = opened.consistent_index()?;
        self.backend = Some((consistent, opened.path.clone()));
        let from = self.snapshot.index;
        if from <= consistent {
            return Ok(opened);
        }
        let behind = Cause::DatabaseBehind { database: consistent, snapshot: from };
        let path = format!("{SNAP_DIRECTORY}{from:016x}.snap.db");
        if !directory.files().iter().any(|file| file.path == path) {
            let message = "failed to recover v3 backend from snapshot: failed to find database \
                         snapshot file (snap: snapshot file doesn't exist)";
            let exit = FatalExit::new(message).because(behind);
            return Err(match opened.place_of_index() {
                Some(offset) => exit.placed(&opened.path, offset),
                None => exit.placed(&opened.path, 0),
            });
        }
        let existed = opened.exists;
        let mut received = Opened::open(directory, &path, release)?;
        received.exists = existed;
        let consistent = received.consistent_index()?;
        if consistent != 0 && consistent < from {
            let message = format!(
                "discovery failed: database file ({SNAP_DIRECTORY}db index {consistent}) does \
                 not match with snapshot (index {from})"
            );
            return Err(FatalExit::at(message, 0).in_file(&path).because(behind));
        }
        self.backend = Some((consistent, path));
        Ok(received)
    }

    /// Opens and reads the WAL, with one repair of a torn tail if needed.
    fn log(&mut self, directory: &DataDir, release: Release) -> Result<Read, FatalExit> {
        let names: Vec<SegmentName> =
            directory.segments().iter().map(|segment| segment.name).collect();
        let selected = select(WAL_DIRECTORY.trim_end_matches('/'), &names, self.snapshot.index);
        let selected = selected.map_err(|error| {
            let exit = FatalExit::new(message(OPEN, release, &error));
            let is_later =
                self.snapshot.index == 0 && names.first().is_some_and(|it| it.sequence > 0);
            if is_later { exit.because(Cause::NoSnapshot) } else { exit }
        })?;
        let mut segments = directory.segments()[names.len() - selected.len()..].to_vec();
        let limit = release.record_limit();
        let applied = self.backend.as_ref().map_or(0, |backend| backend.0);
        let first = reading::read_all(&segments, &self.snapshot, applied, limit);
        let unreadable = |stop: &Stop, segments: &[Segment]| death(READ, release, stop, segments);
        match first {
            Err(Stop::Error(error)) if error.is_torn() => {
                let Some(len) = reading::repaired_len(&segments, limit) else {
                    return Err(death(REPAIR, release, &error.into(), &segments));
                };
                let last = segments.last_mut().expect("a log has a segment");
                *last = last.until(len);
                self.cut = Some(len);
                reading::read_all(&segments, &self.snapshot, applied, limit)
                    .map_err(|stop| unreadable(&stop, &segments))
            }
            other => other.map_err(|stop| unreadable(&stop, &segments)),
        }
    }

    /// Simulates connecting to peers: first the listed members, then those that entries add or update. An unparsable
    /// peer URL stops the server at every startup. In one release, so does the removal of an unknown peer. Source:
    /// `rafthttp/transport.go`, `AddPeer`, `UpdatePeer` and `RemovePeer`; tested with 3.4.23.
    fn dial(
        &mut self,
        directory: &DataDir,
        mut named: Cluster,
        end: u64,
        release: Release,
    ) -> Result<(), FatalExit> {
        let Some(read) = &self.read else { return Ok(()) };
        let own = own_id(read);
        let is_fatal = |members: &Cluster| {
            let mut others = members.members().filter(|member| member.id != own);
            others.any(|member| check_urls(&member.peer_urls).is_err())
        };
        if is_fatal(&named) {
            let SnapshotMark { term, index, .. } = self.snapshot;
            let file = format!("{SNAP_DIRECTORY}{}", SnapName { term, index });
            return Err(FatalExit::new(BAD_URLS).placed(&file, 0));
        }
        for entry in until(&read.entries, end) {
            let removed = removed_member(entry).filter(|_| release.has(Rule::PANICS_ON_REMOVAL));
            if removed.is_some_and(|id| id != own && named.member(id).is_none()) {
                let exit = FatalExit::new("panic: unexpected removal of unknown remote peer");
                return Err(exit.at_entry(directory, entry).because(Cause::RemovedTwice));
            }
            members::apply(entry, &mut named).map_err(FatalExit::new)?;
            if entry.entry_type == raft::EntryType::ConfChange && is_fatal(&named) {
                return Err(FatalExit::new(BAD_URLS).at_entry(directory, entry));
            }
        }
        if named.is_removed(own) {
            // A removed member exits before it is ready.
            (self.served, self.quorum) = (None, None);
            self.notes.push(Note::Removed);
        }
        Ok(())
    }

    /// The quorum that the member needs, unless it is the only voter or was removed.
    fn needed(&self, cluster: &Cluster) -> Option<Quorum> {
        let read = self.read.as_ref()?;
        let own = own_id(read);
        if cluster.is_lone_voter(own) || cluster.is_removed(own) {
            return None;
        }
        let applied = self.backend.as_ref().map_or(0, |backend| backend.0);
        let uncommitted = uncommitted(&read.entries, read.hard_state.commit.max(applied));
        let voters = cluster.members().filter(|member| cluster.has_vote(member.id)).count();
        let is_learner = cluster.member(own).is_some() && !cluster.has_vote(own);
        Some(Quorum { voters, is_learner, uncommitted })
    }

    /// Restores the store and applies the remaining WAL entries.
    fn serve(
        &mut self,
        directory: &DataDir,
        opened: &Opened,
        release: Release,
        cluster: &Cluster,
    ) -> Result<(), FatalExit> {
        let in_file = |exit: FatalExit| exit.in_file(&opened.path);
        let consistent = opened.consistent_index().map_err(in_file)?;
        self.backend.get_or_insert((consistent, opened.path.clone()));
        let read = self.read.take().unwrap_or_default();
        let committed = until(&read.entries, committed_end(cluster, &read));
        let first = committed.partition_point(|entry| entry.index <= consistent);
        let touched = Touched::by(&committed[first..]);
        let restored = opened.restore(release, &|key| touched.contains(key));
        let Restored { store, revision, hidden, deadly } = restored.map_err(in_file)?;
        if committed[first..].iter().any(lists_roles) {
            opened.check_roles()?;
        }
        (self.hidden, self.deadly) = (hidden, deadly);
        let beyond = revision - store.revision();
        let state = State::booted(store, committed, Booting::of(release, true))
            .and_then(|state| state.of_file(&opened.path));
        self.read = Some(read);
        match state {
            Ok(state) => {
                self.served = state.store().revision().checked_add(beyond);
                self.state = Some(state);
                Ok(())
            }
            Err(error) => {
                let exit = FatalExit::new(&error);
                Err(match error.entry().and_then(|index| directory.place_of_entry(index)) {
                    Some((file, offset)) => exit.placed(&file, offset),
                    None => exit,
                })
            }
        }
    }
}

/// Whether the directory has at most the initial pages of a database, which a server writes before its WAL.
fn has_only_begun(directory: &DataDir) -> bool {
    const FIRST_PAGES_BYTES: u64 = 4 * 4096;
    directory.segments().is_empty()
        && directory.files().iter().all(|file| file.len() <= FIRST_PAGES_BYTES)
}

/// The last index that the server treats as committed. For the only voter, every stored entry is committed.
fn committed_end(cluster: &Cluster, read: &Read) -> u64 {
    if cluster.is_lone_voter(own_id(read)) { u64::MAX } else { read.hard_state.commit }
}

fn metadata(read: &Read) -> etcdserverpb::Metadata {
    let metadata = read.metadata.clone().unwrap_or_default();
    <etcdserverpb::Metadata as prost::Message>::decode(metadata).unwrap_or_default()
}

/// The WAL's member ID, or 0 if the metadata has none.
fn own_id(read: &Read) -> u64 {
    metadata(read).node_id
}

/// Whether the cluster started with only this member. The cluster ID is derived from the initial member IDs.
fn is_single_member(read: &Read) -> bool {
    let etcdserverpb::Metadata { node_id, cluster_id } = metadata(read);
    membership::cluster_id(&[node_id]) == cluster_id
}

/// Whether an entry lists all roles, which makes the server decode them.
fn lists_roles(entry: &raft::Entry) -> bool {
    v3_request(entry).is_some_and(|request| request.auth_role_list.is_some())
}

/// Formats a duration in the largest unit that gives a count of at least 2.
fn duration(seconds: u64) -> Phrase {
    match seconds {
        172_800.. => say!("{} days", seconds / 86_400),
        7200.. => say!("{} hours", seconds / 3600),
        120.. => say!("{} minutes", seconds / 60),
        _ => say!("{seconds} seconds"),
    }
}
