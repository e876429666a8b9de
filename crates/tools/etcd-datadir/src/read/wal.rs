//! Reads the WAL as a server does, and as far back as its entries have no gap.

use bytes::Bytes;
use phrase::{Phrase, text};
use prost::Message;
use serde::Serialize;

use super::kind::WAL_DIRECTORY;
use super::members::{self, Members};
use super::request::v3_request;
use super::snap;
use super::unloaded::{Unloaded, detach, is_write};
use crate::{DataDir, DataFile, Release};
use etcd::proto::{etcdserverpb, raftpb, walpb};
use etcd::release::Rule;
use etcd::snap::SnapName;
use etcd::wal::{
    Decoder, Position, ReadMode, RecordKind, Replay, ReplayedLog, Segment, SegmentName,
    SnapshotMark, WalError, replay_changed, select, valid_snapshots,
};

/// The first cluster version whose servers publish their attributes in a v3 request.
const FIRST_WITH_REQUESTS: &str = "3.6.0";

/// Where reading the log ended early.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct End {
    /// The segment's path, if the error has a location.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub file: Option<String>,
    /// File offset of the frame.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub offset: Option<u64>,
    /// The error message of real etcd.
    pub reason: Phrase,
}

/// The WAL, as far back as it goes without a gap.
pub(crate) struct Contents {
    /// The entries, without their data.
    pub(crate) entries: Vec<raft::Entry>,
    /// The newest snapshot that a server would start from.
    pub(crate) snapshot: Option<SnapshotMark>,
    /// What a server reads after that snapshot. Writes that the database already has are stored without their data.
    pub(crate) replay: Option<Replay>,
    /// Where reading ended early.
    pub(crate) end: Option<End>,
    pub(crate) torn: bool,
    /// Whether the directory is from a release that starts without `.snap` files.
    is_without_snap_file: bool,
}

impl Contents {
    /// Reads the WAL of a directory.
    pub(crate) fn of(directory: &DataDir) -> Contents {
        let is_without_snap_file = starts_without_snap_file(directory);
        let (snapshot, damage) = match valid_snapshots(directory.segments()) {
            Ok(marks) if is_without_snap_file => (
                marks.into_iter().filter(|mark| mark.index > 0).max_by_key(|mark| mark.index),
                None,
            ),
            Ok(marks) => (newest_usable(marks, directory), None),
            Err(error) => (None, Some(error)),
        };
        let applied = directory.backend().and_then(|backend| backend.consistent_index());
        let applied = applied.unwrap_or(0);
        let without_data = |entry: &mut raft::Entry| {
            if entry.index <= applied && is_write(entry) {
                entry.data = Bytes::new();
            } else {
                detach(entry);
            }
        };
        let replay = boot(directory, &snapshot.clone().unwrap_or_default(), &without_data);
        let (replay, damage) = match replay {
            Ok(replay) => (Some(replay), damage),
            Err(error) => (None, damage.or(Some(error))),
        };
        let torn = replay.as_ref().and_then(|replay| replay.torn.as_ref());
        let end = damage.as_ref().or(torn).map(End::of);
        let entries = log_of(directory, &mut |entry, _| entry.data = Bytes::new()).entries;
        let torn = torn.is_some();
        Contents { entries, snapshot, replay, end, torn, is_without_snap_file }
    }

    /// Whether the member is the only voter.
    pub(crate) fn is_lone(&self, directory: &DataDir) -> bool {
        let Ok(members) = self.members(directory) else { return false };
        let id = self.metadata().map(|metadata| metadata.node_id);
        id.is_some_and(|id| members.raft.is_lone_voter(id))
    }

    /// Whether the member has published its attributes in the 3.6 format. The cluster version may still be older.
    fn has_own_publish(&self) -> bool {
        let own = self.metadata().map(|metadata| metadata.node_id);
        let sets = |entry| Some(v3_request(entry)?.cluster_member_attr_set?.member_id);
        let mut entries = self.replay.iter().flat_map(|replay| &replay.entries);
        own.is_some() && entries.any(|entry| sets(entry) == own)
    }

    pub(crate) fn metadata(&self) -> Option<etcdserverpb::Metadata> {
        let bytes = self.replay.as_ref()?.metadata.clone()?;
        etcdserverpb::Metadata::decode(bytes).ok()
    }

    /// The term of an entry, or of the last one before it that is known; at least 1.
    pub(crate) fn last_term_at(&self, index: u64) -> u64 {
        let entries = self.replay.iter().flat_map(|replay| &replay.entries);
        let before =
            entries.take_while(|entry| entry.index <= index).last().map(|entry| entry.term);
        before.or(self.snapshot.as_ref().map(|mark| mark.term)).unwrap_or(1)
    }

    /// The entries after the snapshot that are known to be committed, by the hard state or the database.
    pub(crate) fn committed(&self, directory: &DataDir) -> &[raft::Entry] {
        let applied = directory.backend().and_then(|backend| backend.consistent_index());
        let Some(replay) = &self.replay else { return &[] };
        until(&replay.entries, replay.hard_state.commit.max(applied.unwrap_or(0)))
    }

    /// The members after the last entry that is known to be committed, by the hard state or the database.
    pub(crate) fn members(&self, directory: &DataDir) -> Result<Members, Phrase> {
        self.replay.as_ref().ok_or(text!("the WAL is damaged"))?;
        let backend = directory.backend().ok();
        let applied =
            backend.as_ref().and_then(|backend| backend.consistent_index().ok()).unwrap_or(0);
        let mut database = backend.and_then(|backend| members::of_backend(&backend).ok());
        let committed = self.committed(directory);
        for entry in committed.iter().filter(|entry| entry.index > applied) {
            database.iter_mut().try_for_each(|database| members::apply(entry, database))?;
        }
        let in_snapshot = self
            .snapshot
            .as_ref()
            .map(|mark| members::of_snapshot(directory, mark.term, mark.index));
        let mut raft = match in_snapshot.transpose() {
            Ok(cluster) => cluster.unwrap_or_default(),
            // Servers that need no `.snap` file read the members from the database.
            Err(_) if self.is_without_snap_file => {
                let raft = database.clone().unwrap_or_default();
                return Ok(Members { raft, database });
            }
            Err(reason) => return Err(reason),
        };
        for entry in committed {
            members::apply(entry, &mut raft)?;
        }
        Ok(Members { raft, database })
    }
}

/// Whether the database has a cluster version whose servers start without `.snap` files.
fn starts_without_snap_file(directory: &DataDir) -> bool {
    let versions = directory.backend().and_then(|backend| backend.versions());
    let releases = versions.unwrap_or_default();
    let mut releases = releases.iter().filter_map(|version| Release::of_cluster_version(version));
    releases.any(|release| release.has(Rule::STARTS_WITHOUT_SNAP_FILES))
}

/// The newest snapshot marker whose `.snap` file is intact.
fn newest_usable(marks: Vec<SnapshotMark>, directory: &DataDir) -> Option<SnapshotMark> {
    let is_usable = |mark: &SnapshotMark| {
        let name = SnapName { term: mark.term, index: mark.index };
        let is_of = |file: &DataFile| snap::name(file) == Some(name) && snap::read(file).is_ok();
        mark.index > 0 && snap::files(directory).any(is_of)
    };
    marks.into_iter().filter(is_usable).max_by_key(|mark| mark.index)
}

/// Reads the WAL as a server does. A torn tail is dropped, as the server's repair would do.
fn boot(
    directory: &DataDir,
    from: &SnapshotMark,
    change: &dyn Fn(&mut raft::Entry),
) -> Result<Replay, WalError> {
    let segments = directory.segments();
    let names: Vec<SegmentName> = segments.iter().map(|segment| segment.name).collect();
    let selected = select(WAL_DIRECTORY, &names, from.index)?.len();
    let segments = &segments[names.len() - selected..];
    match replay_changed(segments, from, ReadMode::Write, change) {
        Err(error) if error.is_torn() => replay_changed(segments, from, ReadMode::Read, change),
        other => other,
    }
}

/// The correct entries after a snapshot, without overwritten entries and without data.
pub(crate) fn entries_after(directory: &DataDir, from: &SnapshotMark) -> Option<Vec<raft::Entry>> {
    boot(directory, from, &|entry| entry.data = Bytes::new()).ok().map(|replay| replay.entries)
}

/// The cluster and server versions found in the WAL and the backend.
pub(crate) fn versions(directory: &DataDir) -> Vec<String> {
    let log = Contents::of(directory);
    let mut versions = cluster_versions(directory, &log);
    versions.extend(log.has_own_publish().then(|| FIRST_WITH_REQUESTS.to_owned()));
    versions
}

/// Only the cluster versions. A server must not be older than these.
pub(crate) fn cluster_versions(directory: &DataDir, log: &Contents) -> Vec<String> {
    let members = log.members(directory).ok();
    let mut versions: Vec<String> =
        members.iter().filter_map(|members| members.raft.version()).map(String::from).collect();
    if let Ok(backend) = directory.backend() {
        versions.extend(backend.versions().unwrap_or_default());
    }
    versions
}

/// The last gap-free run of entries in the WAL.
pub(crate) fn whole_log(directory: &DataDir) -> Vec<raft::Entry> {
    log_of(directory, &mut |_, _| {}).without_overwritten(directory)
}

/// Like `whole_log`, but the data of writes is loaded on demand through the returned `Unloaded`. It is read only once.
pub(crate) fn unloaded_log(directory: &DataDir) -> (&[raft::Entry], &Unloaded) {
    let (entries, unloaded) = directory.cache.outline.get_or_init(|| read_outline(directory));
    (entries, unloaded)
}

fn read_outline(directory: &DataDir) -> (Vec<raft::Entry>, Unloaded) {
    let is_paged = |file: &DataFile| {
        let name = file.path.strip_prefix(WAL_DIRECTORY);
        name.and_then(SegmentName::parse).is_some() && file.kept().is_none()
    };
    let mut unloaded =
        Unloaded::new(directory.segments()).copying(directory.files.iter().any(is_paged));
    let read = log_of(directory, &mut |entry, position| {
        if is_write(entry) {
            unloaded.unload(entry, position);
        } else {
            unloaded.keep(entry);
        }
    });
    let entries = read.without_overwritten(directory);
    (entries, unloaded)
}

/// Whether the entries are from more than one term with a leader. Members bootstrap in term 1.
pub(crate) fn has_later_term(entries: &[raft::Entry]) -> bool {
    let last = entries.last().map_or(0, |last| last.term);
    entries.iter().any(|entry| (2..last).contains(&entry.term))
}

/// Like `whole_log`, without the data of writes.
pub(crate) fn log_outline(directory: &DataDir) -> &[raft::Entry] {
    unloaded_log(directory).0
}

/// The last gap-free run of entries before the end or the first damage.
struct Run {
    entries: Vec<raft::Entry>,
    commit: u64,
    /// Where reading ended.
    end: Position,
}

impl Run {
    /// Drops the uncommitted entries if the unreadable rest of the WAL may overwrite them with those that the database
    /// has applied.
    fn without_overwritten(mut self, directory: &DataDir) -> Vec<raft::Entry> {
        let Ok(backend) = directory.backend() else { return self.entries };
        let applied = backend.consistent_index().unwrap_or(0);
        let is_read = |(number, segment): (usize, &Segment)| {
            (number, segment.used()) <= (self.end.segment, self.end.offset)
        };
        let is_whole = self.entries.last().is_none_or(|last| last.index >= applied)
            && directory.segments().iter().enumerate().all(is_read);
        let is_single = || members::of_backend(&backend).is_ok_and(|it| it.members().count() <= 1);
        if applied > self.commit && !is_whole && !is_single() {
            self.entries.truncate(until(&self.entries, self.commit).len());
        }
        self.entries
    }
}

/// Reads the entries, and calls `change` on each before storing it.
fn log_of(directory: &DataDir, change: &mut dyn FnMut(&mut raft::Entry, Position)) -> Run {
    let mut held = ReplayedLog::default();
    let (mut decoder, mut commit) = (Decoder::new(directory.segments()), 0);
    while let Ok(Some(record)) = decoder.next_record() {
        let data = record.data.unwrap_or_default();
        match record.kind {
            RecordKind::Entry => {
                let entry = raftpb::Entry::decode(data).map_err(|error| error.to_string());
                let Ok(mut entry) = entry.and_then(raft::Entry::try_from) else { break };
                change(&mut entry, record.position);
                held.take_entry(entry);
            }
            RecordKind::Snapshot => {
                let Ok(mark) = walpb::Snapshot::decode(data) else { break };
                held.take_snapshot(mark.index, mark.term);
            }
            RecordKind::State => {
                let Ok(state) = raftpb::HardState::decode(data) else { break };
                commit = commit.max(state.commit);
                held.take_commit(state.commit);
            }
            RecordKind::Metadata | RecordKind::Crc => {}
        }
    }
    Run { entries: held.into_entries(), commit, end: decoder.end() }
}

impl End {
    fn of(error: &WalError) -> End {
        let place = error.place();
        End {
            file: place.map(|(file, _)| format!("{WAL_DIRECTORY}{file}")),
            offset: place.map(|(_, offset)| offset),
            reason: error.reason().into(),
        }
    }
}

/// The entries up to an index.
pub(crate) fn until(entries: &[raft::Entry], end: u64) -> &[raft::Entry] {
    &entries[..entries.partition_point(|entry| entry.index <= end)]
}
