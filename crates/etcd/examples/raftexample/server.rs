//! One server: a Raft node, its WAL and snapshot files, and a map of keys.
//!
//! The map lives only in memory. A start loads it from the newest snapshot, and Raft delivers the committed entries after
//! that snapshot again. Every call returns only after its fsyncs, as in a program with blocking I/O.

use std::collections::BTreeMap;

use disk::Disk;
use etcd::bugs::Bugs;
use etcd::server::ElectionTimeouts;
use etcd::snap::{self, SaveFile};
use etcd::wal::{self, Replay, SegmentName, SnapshotMark, Wal, WalError, WalOptions};
use raft::{ConfState, Config, Entry, MemoryStorage, Message, NodeId, RawNode, Snapshot};

/// The members. They never change; `quorarium-raft` has an example in which they do.
pub(crate) const MEMBERS: [NodeId; 3] = [1, 2, 3];

const WAL_DIR: &str = "/wal";
const SNAP_DIR: &str = "/snap";
/// The number of applied entries between two snapshots.
const SNAPSHOT_COUNT: u64 = 5;
/// The entries that compaction keeps, so that a slightly slow follower needs no snapshot.
const CATCH_UP_ENTRIES: u64 = 2;

/// An error that stops the server.
pub(crate) type Failure = Box<dyn std::error::Error>;

/// A running server.
pub(crate) struct Server {
    pub(crate) node: RawNode<MemoryStorage, ElectionTimeouts>,
    wal: Wal,
    pub(crate) keys: BTreeMap<String, String>,
    applied: u64,
    snapshot_index: u64,
    /// What has happened since the caller last looked.
    pub(crate) events: Vec<String>,
}

impl Server {
    /// Starts from whatever the disk has.
    pub(crate) fn start(id: NodeId, disk: &mut Disk) -> Result<Server, Failure> {
        let mut events = Vec::new();
        if !disk.exists(WAL_DIR) {
            Wal::create(disk, WAL_DIR, b"raftexample", options())?.wait(disk)?;
        }
        let (wal, snapshot, replay) = match read(disk) {
            Err(error) if error.is_torn() => {
                // A power loss has cut a record short. It was never synced, so nobody relies on it.
                let repair = wal::repair(disk, WAL_DIR, Bugs::NONE)?;
                events.push(format!("cuts a torn record off {}", repair.segment));
                read(disk)?
            }
            other => other?,
        };
        let (index, count) = (snapshot.metadata.index, replay.entries.len());
        events.push(format!("starts from snapshot {index} and {count} entries in the WAL"));

        let keys = decode(&snapshot)?;
        let mut storage = MemoryStorage::with_conf_state(ConfState::of_voters(MEMBERS));
        if !snapshot.is_empty() {
            storage.apply_snapshot(snapshot)?;
        }
        storage.set_hard_state(replay.hard_state);
        storage.append(replay.entries)?;
        let config = Config { applied: index, pre_vote: true, ..Config::new(id) };
        // The ID seeds the random timeouts, so that they differ between the servers.
        let node = RawNode::new(config, storage, ElectionTimeouts::new(id))?;
        Ok(Server { node, wal, keys, applied: index, snapshot_index: index, events })
    }

    /// Runs the Ready loop, and returns the messages to send. They may acknowledge entries, so the WAL comes first.
    pub(crate) fn work(&mut self, disk: &mut Disk) -> Result<Vec<Message>, Failure> {
        let mut messages = Vec::new();
        while self.node.has_ready() {
            let ready = self.node.ready()?;
            if let Some(snapshot) = ready.snapshot {
                self.install(snapshot, disk)?;
            }
            self.wal.save(disk, &ready.entries, ready.hard_state.as_ref())?;
            self.wal.wait(disk)?;
            // Raft reads the hard state only at a start, which takes it from the WAL.
            self.node.storage_mut().append(&ready.entries)?;
            messages.extend(ready.messages);
            ready.committed_entries.iter().for_each(|entry| self.apply(entry));
            self.node.advance()?;
            if self.applied >= self.snapshot_index + SNAPSHOT_COUNT {
                self.take_snapshot(disk)?;
            }
        }
        Ok(messages)
    }

    /// Applies `KEY=VALUE`. A new leader's first entry is empty.
    fn apply(&mut self, entry: &Entry) {
        if let Some((key, value)) = String::from_utf8_lossy(&entry.data).split_once('=') {
            self.keys.insert(key.to_owned(), value.to_owned());
        }
        self.applied = entry.index;
    }

    /// Replaces the log and the keys by the leader's snapshot.
    fn install(&mut self, snapshot: Snapshot, disk: &mut Disk) -> Result<(), Failure> {
        self.save_snapshot(&snapshot, disk)?;
        (self.keys, self.applied) = (decode(&snapshot)?, snapshot.metadata.index);
        self.events.push(format!("receives snapshot {}", self.applied));
        Ok(self.node.storage_mut().apply_snapshot(snapshot)?)
    }

    /// Saves the keys, and then drops the entries and the WAL segments that the snapshot replaces.
    fn take_snapshot(&mut self, disk: &mut Disk) -> Result<(), Failure> {
        let (index, data) = (self.applied, serde_json::to_vec(&self.keys)?);
        let snapshot = self.node.storage_mut().create_snapshot(index, None, data)?.clone();
        self.save_snapshot(&snapshot, disk)?;
        self.node.storage_mut().compact(index - CATCH_UP_ENTRIES)?;
        self.events.push(format!("takes snapshot {index}, and compacts its log"));

        // A start from this snapshot reads only the segments that the WAL still holds.
        self.wal.release_to(index);
        for file in disk.list(WAL_DIR)? {
            if SegmentName::parse(&file.name).is_some_and(|name| name < self.wal.first_held()) {
                // A gap between segments would break the checksum chain, so each removal is synced before the next.
                disk.remove(&format!("{WAL_DIR}/{}", file.name))?;
                disk.sync_dir(WAL_DIR)?;
                self.wal.wait(disk)?;
                self.events.push(format!("purges {}", file.name));
            }
        }
        Ok(())
    }

    /// The file comes first, so that a record in the WAL never names a missing snapshot.
    fn save_snapshot(&mut self, snapshot: &Snapshot, disk: &mut Disk) -> Result<(), Failure> {
        SaveFile::snap(disk, SNAP_DIR, snapshot)?.wait(disk)?;
        self.wal.save_snapshot(disk, &SnapshotMark::of(snapshot))?;
        self.snapshot_index = snapshot.metadata.index;
        Ok(self.wal.wait(disk)?)
    }
}

/// Real segments have 64 MB. Small ones let a few writes fill them.
fn options() -> WalOptions {
    WalOptions { segment_bytes: 4096, ..WalOptions::default() }
}

/// Loads the newest snapshot that the WAL names, and reads the WAL from there.
fn read(disk: &mut Disk) -> Result<(Wal, Snapshot, Replay), WalError> {
    // Opening the WAL syncs `/`, which makes this directory durable too.
    disk.create_dir_all(SNAP_DIR)?;
    let marks = Wal::snapshots(disk, WAL_DIR)?;
    let newest = snap::load_newest(disk, SNAP_DIR, &marks)?.snapshot;
    let snapshot = newest.map(|(_, snapshot)| snapshot).unwrap_or_default();
    let from = SnapshotMark::of(&snapshot);
    let (mut wal, replay) = Wal::open(disk, WAL_DIR, &from, options(), &mut |_| {})?;
    wal.wait(disk)?;
    Ok((wal, snapshot, replay))
}

fn decode(snapshot: &Snapshot) -> Result<BTreeMap<String, String>, Failure> {
    Ok(if snapshot.is_empty() { BTreeMap::new() } else { serde_json::from_slice(&snapshot.data)? })
}
