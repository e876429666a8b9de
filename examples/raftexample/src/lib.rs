//! One server: a Raft node, its WAL and snapshot files, and a map of keys.
//!
//! The map lives only in memory. A start loads it from the newest snapshot, and Raft delivers the committed entries after
//! that snapshot again. Every call returns only after its fsyncs, as in a program with blocking I/O.

use std::collections::BTreeMap;

use quorarium_core::raft::{
    ConfState, Config, Entry, MemoryStorage, Message, NodeId, RawNode, Snapshot,
};
use quorarium_core::{Disk, ElectionTimeouts, Wal};

/// Where a server keeps its files.
pub const DIRECTORY: &str = "/member";
/// Small segments let a few writes fill them.
const SEGMENT_BYTES: u64 = 4096;
/// The number of applied entries between two snapshots.
const SNAPSHOT_COUNT: u64 = 5;
/// The entries that compaction keeps, so that a slightly slow follower needs no snapshot.
const CATCH_UP_ENTRIES: u64 = 2;

/// An error that stops the server.
pub type Failure = Box<dyn std::error::Error>;

/// A running server.
pub struct Server {
    /// The caller passes ticks and messages to it.
    pub node: RawNode<MemoryStorage, ElectionTimeouts>,
    wal: Wal,
    /// The applied writes.
    pub keys: BTreeMap<String, String>,
    applied: u64,
    snapshot_index: u64,
    has_failed: bool,
    /// What has happened since the caller last looked.
    pub events: Vec<String>,
}

impl Server {
    /// Starts from whatever the disk has. The members never change; `quorarium-raft` has an example in which they do.
    pub fn start(id: NodeId, members: &[NodeId], disk: &mut Disk) -> Result<Server, Failure> {
        let (wal, recovered) = Wal::open_with_segment_bytes(disk, DIRECTORY, SEGMENT_BYTES)?;
        let mut events: Vec<_> =
            recovered.repairs.iter().map(|it| format!("finds damage: {it}")).collect();
        let snapshot = recovered.snapshot.unwrap_or_default();
        let (index, last) = (snapshot.metadata.index, wal.last_index());
        events.push(format!("starts from snapshot {index}, and reads the WAL up to entry {last}"));

        let keys = decode(&snapshot)?;
        let mut storage = MemoryStorage::with_conf_state(ConfState::of_voters(members.to_vec()));
        if !snapshot.is_empty() {
            storage.apply_snapshot(snapshot)?;
        }
        storage.set_hard_state(recovered.hard_state);
        storage.append(recovered.entries)?;
        let config = Config { applied: index, pre_vote: true, ..Config::new(id) };
        // The ID seeds the random timeouts, so that they differ between the servers.
        let node = RawNode::new(config, storage, ElectionTimeouts::new(id))?;
        Ok(Server {
            node,
            wal,
            keys,
            applied: index,
            snapshot_index: index,
            has_failed: false,
            events,
        })
    }

    /// Proposes a write. It appears in `keys` once it is committed.
    pub fn propose(&mut self, key: &str, value: &str) -> Result<(), Failure> {
        let data = serde_json::to_vec(&(key, value))?;
        if data.len() > Wal::ENTRY_BYTES_MAX {
            return Err("the write is too large for the WAL".into());
        }
        Ok(self.node.propose(data)?)
    }

    /// Runs the Ready loop, and returns the messages to send. They may acknowledge entries, so the WAL comes first.
    pub fn work(&mut self, disk: &mut Disk) -> Result<Vec<Message>, Failure> {
        // An error leaves its Ready unfinished, and Raft cannot continue without it.
        if self.has_failed {
            return Err("the server has failed: start it again".into());
        }
        self.handle_ready(disk).inspect_err(|_| self.has_failed = true)
    }

    fn handle_ready(&mut self, disk: &mut Disk) -> Result<Vec<Message>, Failure> {
        let mut messages = Vec::new();
        while self.node.has_ready() {
            let ready = self.node.ready()?;
            if let Some(snapshot) = ready.snapshot {
                self.install(snapshot, disk)?;
            }
            self.wal.save(disk, &ready.entries, ready.hard_state)?;
            // Raft reads the hard state only at a start, which takes it from the WAL.
            self.node.storage_mut().append(&ready.entries)?;
            messages.extend(ready.messages);
            ready.committed_entries.iter().try_for_each(|entry| self.apply(entry))?;
            self.node.advance()?;
            if self.applied >= self.snapshot_index + SNAPSHOT_COUNT {
                self.take_snapshot(disk)?;
            }
        }
        Ok(messages)
    }

    /// Applies a write. A new leader's first entry is empty.
    fn apply(&mut self, entry: &Entry) -> Result<(), Failure> {
        if !entry.data.is_empty() {
            let (key, value) = serde_json::from_slice(&entry.data)?;
            self.keys.insert(key, value);
        }
        self.applied = entry.index;
        Ok(())
    }

    /// Replaces the log and the keys by the leader's snapshot.
    fn install(&mut self, snapshot: Snapshot, disk: &mut Disk) -> Result<(), Failure> {
        self.events.push(format!("receives snapshot {}", snapshot.metadata.index));
        self.save_snapshot(&snapshot, disk)?;
        (self.keys, self.applied) = (decode(&snapshot)?, snapshot.metadata.index);
        Ok(self.node.storage_mut().apply_snapshot(snapshot)?)
    }

    /// Saves the keys, and then drops the entries and the WAL segments that the snapshot replaces.
    fn take_snapshot(&mut self, disk: &mut Disk) -> Result<(), Failure> {
        let (index, data) = (self.applied, serde_json::to_vec(&self.keys)?);
        let snapshot = self.node.storage_mut().create_snapshot(index, None, data)?.clone();
        self.events.push(format!("takes snapshot {index}, and compacts its log"));
        self.save_snapshot(&snapshot, disk)?;
        self.node.storage_mut().compact(index - CATCH_UP_ENTRIES)?;
        Ok(())
    }

    fn save_snapshot(&mut self, snapshot: &Snapshot, disk: &mut Disk) -> Result<(), Failure> {
        let folder = format!("{DIRECTORY}/wal");
        let before = disk.list(&folder)?;
        self.wal.save_snapshot(disk, snapshot)?;
        self.snapshot_index = snapshot.metadata.index;
        let is_purged =
            |name: &&String| name.contains(".wal") && !disk.exists(&format!("{folder}/{name}"));
        self.events.extend(before.iter().filter(is_purged).map(|name| format!("purges {name}")));
        Ok(())
    }
}

fn decode(snapshot: &Snapshot) -> Result<BTreeMap<String, String>, Failure> {
    Ok(if snapshot.is_empty() { BTreeMap::new() } else { serde_json::from_slice(&snapshot.data)? })
}
