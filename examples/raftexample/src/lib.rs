//! A map of keys as a state machine. It lives only in memory: a [`Replica`] keeps its log and its snapshots.

use std::collections::BTreeMap;

use quorarium_core::{Disk, Error, Replica, ReplicaConfig, StateMachine};

/// Where a replica keeps its files.
pub const DIRECTORY: &str = "/member";

/// The applied writes.
#[derive(Default)]
pub struct Map(pub BTreeMap<String, String>);

impl StateMachine for Map {
    /// The key that was written.
    type Response = String;

    fn apply(&mut self, _: &mut Disk, _: u64, command: &[u8]) -> Result<String, Error> {
        let (key, value): (String, String) = serde_json::from_slice(command).map_err(damaged)?;
        self.0.insert(key.clone(), value);
        Ok(key)
    }

    fn snapshot(&self) -> Vec<u8> {
        serde_json::to_vec(&self.0).expect("strings are valid JSON")
    }

    fn restore(&mut self, _: &mut Disk, snapshot: &[u8]) -> Result<(), Error> {
        self.0 = serde_json::from_slice(snapshot).map_err(damaged)?;
        Ok(())
    }
}

/// Creates a cluster on the disk of its first member. Call it once, and never because a disk is empty: a wiped disk is
/// too.
pub fn found(initial_members: &[u64], disk: &mut Disk) -> Result<(), Error> {
    let config = ReplicaConfig::new(initial_members[0], initial_members);
    Replica::found(disk, DIRECTORY, &config, &Map::default())
}

/// Starts a replica from whatever its disk has. On an empty disk, it waits for a leader.
pub fn start(id: u64, initial_members: &[u64], disk: &mut Disk) -> Result<Replica<Map>, Error> {
    let mut config = ReplicaConfig::new(id, initial_members);
    // A few writes are enough for a snapshot.
    config.snapshot_bytes = 2000;
    Replica::open(disk, DIRECTORY, &config, Map::default())
}

/// Returns the command that writes a key.
pub fn put(key: &str, value: &str) -> Vec<u8> {
    serde_json::to_vec(&(key, value)).expect("strings are valid JSON")
}

fn damaged(error: impl std::fmt::Display) -> Error {
    Error::Damaged(format!("invalid JSON: {error}"))
}
