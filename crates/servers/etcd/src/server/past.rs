//! Writes a data directory with a given raft log, for a server that has not started yet.
//!
//! The directory looks as if the member had received a snapshot from its leader, stored further entries without
//! learning that they were committed, and then lost power with everything durable:
//!
//! ```text
//! member/snap/1-3e8.snap, db    members and version of the cluster, no keys
//! member/wal/0…0-0…0.wal        crc · metadata · snapshot 0/0 · snapshot 1000/1 · entries ·
//!                               state{term, no vote, 1000}
//! ```
//!
//! The real file names have zero-padded numbers. The server then starts as in any other restart.

use bytes::Bytes;
use disk::Disk;
use prost::Message as _;
use raft::{
    ConfChange, ConfState, Entry, EntryId, EntryType, HardState, Snapshot, SnapshotMetadata,
};

use super::install::restore;
use super::running::{begin_auth, save_failed};
use super::snapshot::{mark_of, not_saved};
use super::{Fatal, Peer, ServerConfig, boot, meta};
use crate::apply::Applier;
use crate::membership::{VERSION_PATH, attributes, attributes_path, join_context};
use crate::mvcc::DiskBackend;
use crate::mvcc::backend::{BackendError, Opening};
use crate::proto::etcdserverpb::Request;
use crate::snap::SaveFile;

/// The last entry that the snapshot covers. It is the same for clusters of any size.
pub const FOUNDATION: EntryId = EntryId { term: 1, index: 1000 };

/// Writes the data directory of an initial member. `entries` must follow [`FOUNDATION`] without a gap, and `term` is
/// the server's current term. The disk must have no pending fsyncs.
pub fn write_past(
    config: &ServerConfig,
    disk: &mut Disk,
    entries: &[Entry],
    term: u64,
) -> Result<(), Fatal> {
    let mut peers = config.peers.clone();
    ordered::sort_by_key(&mut peers, |peer| peer.id);
    let snap_dir = config.snap_dir();
    disk.create_dir_all(&snap_dir).map_err(|error| not_saved(&error))?;
    let voters: Vec<u64> = peers.iter().map(|peer| peer.id).collect();
    let conf_state = ConfState::of_voters(voters);
    let snapshot = Snapshot {
        data: write_database(config, &peers, &conf_state, disk)?,
        metadata: SnapshotMetadata { conf_state, index: FOUNDATION.index, term: FOUNDATION.term },
    };
    SaveFile::snap(disk, &snap_dir, &snapshot).map_err(|error| not_saved(&error))?;
    let mut wal = boot::create(config, disk)?;
    let state = HardState { term, vote: 0, commit: FOUNDATION.index };
    let written = wal.save_snapshot(disk, &mark_of(config, &snapshot));
    written
        .and_then(|_| wal.save(disk, entries, Some(&state)))
        .map_err(|error| save_failed(&error))?;
    wal.wait(disk).map_err(|error| save_failed(&error))?;
    // Simulate a power loss in which all unsynced writes reach the disk.
    disk.crash(&mut |_| true);
    Ok(())
}

/// Applies the bootstrap entries to a new database, and returns the resulting v2 store for the snapshot.
fn write_database(
    config: &ServerConfig,
    peers: &[Peer],
    conf_state: &ConfState,
    disk: &mut Disk,
) -> Result<Bytes, Fatal> {
    let path = config.db_path();
    let failed = |error: BackendError| Fatal {
        reason: format!("failed to save snapshot: {error}"),
        cause: (&error).into(),
    };
    Opening::begin(disk, &path, config.backend_options()).map_err(failed)?;
    let backend = Opening::of_durable(disk, &path, config.backend_options()).map_err(failed)?;
    let mut applier = Applier::new(restore(config, backend)?);
    for entry in founding_entries(config, peers) {
        applier.apply(&entry)?;
    }
    begin_auth(applier.backend_mut());
    applier.flush();
    meta::save(config, &mut applier, conf_state);
    commit(applier.backend_mut(), disk).map_err(failed)?;
    Ok(applier.cluster().v2().to_json().into())
}

fn commit(backend: &mut DiskBackend, disk: &mut Disk) -> Result<(), BackendError> {
    backend.begin_commit(disk)?;
    while backend.busy().is_some() {
        for ticket in disk.take_issued() {
            disk.complete(ticket);
            backend.on_synced(ticket, disk)?;
        }
    }
    Ok(())
}

/// The bootstrap entries, which end at [`FOUNDATION`]: the members, their attributes, and the cluster version.
fn founding_entries(config: &ServerConfig, peers: &[Peer]) -> Vec<Entry> {
    let joins = peers.iter().map(|peer| {
        let context = join_context(&peer.as_member()).into();
        let change = ConfChange { node_id: peer.id, context, ..ConfChange::default() };
        (EntryType::ConfChange, change.encode())
    });
    let published = peers
        .iter()
        .map(|peer| put_v2(attributes_path(peer.id), attributes(&peer.name, &[peer.client_url()])));
    let version = put_v2(VERSION_PATH.to_owned(), config.version.of_cluster().to_string());
    let all: Vec<(EntryType, Bytes)> = joins.chain(published).chain([version]).collect();
    let first = FOUNDATION.index + 1 - all.len() as u64;
    let numbered = (first..).zip(all);
    let entry =
        |(index, (entry_type, data))| Entry { data, term: FOUNDATION.term, index, entry_type };
    numbered.map(entry).collect()
}

fn put_v2(path: String, val: String) -> (EntryType, Bytes) {
    let method = Bytes::from_static(b"PUT");
    let request = Request { method, path: path.into(), val: val.into(), ..Request::default() };
    (EntryType::Normal, request.encode_to_vec().into())
}
