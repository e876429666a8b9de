//! Server startup: creates or recovers the data directory and starts raft.
//!
//! ```text
//! Boot ─ directories, orphans removed ─→ backend opened, or created ─ synced ─┐
//!      ┌──────────────────────────────────────────────────────────────────────┘
//!      ├ no log ─→ created ─ synced ─→ bootstrap: one ConfChange per peer ────────────────┐
//!      └ log ─→ newest .snap that it marks ─→ its backend ─→ log from its record on ─┬────┴→ running
//!                                                  torn: repaired once, then read again
//! ```
//!
//! If a WAL exists, the member and cluster IDs come from the WAL, regardless of the configuration. Raft starts from the
//! snapshot, which becomes the sentinel of the in-memory log, and from the entries after it. Committed entries are
//! applied again, but only those above the consistent index change the store. The server does not serve requests during
//! startup.
//!
//! Unlike etcd, the server bootstraps a WAL that has no entries as if it were new. A power loss during the first
//! startup can leave such a WAL, and the member has sent nothing at that point. Real etcd would start without members
//! and wait for a leader that may never contact it.
//!
//! Source: etcd release-3.4, `etcdserver/{server,raft,storage,backend}.go`.

mod launch;

use std::sync::Arc;

use disk::{Disk, DiskError, Ticket};
use prost::Message as _;

use self::launch::{restart, start};
use super::install::{cluster_of, received_database, restore};
use super::new_cluster::Forced;
use super::running::{Running, save_failed};
use super::snapshot::mark_of;
use super::{BootStep, Effects, Fatal, ServerConfig, ServerEvent};
use crate::membership::Cluster;
use crate::mvcc::backend::{BackendError, Opened, Opening};
use crate::mvcc::{DiskBackend, Store};
use crate::proto::etcdserverpb::Metadata;
use crate::snap;
use crate::wal::{self, Replay, SegmentName, SnapshotMark, Wal, WalError, WalOptions};

/// A startup that is waiting for the disk.
#[derive(Debug, Clone)]
pub(super) struct Waiting {
    booting: Booting,
    waits_for: WaitsFor,
}

/// The inputs to a startup.
#[derive(Debug, Clone)]
struct Booting {
    config: Arc<ServerConfig>,
    seed: u64,
}

#[derive(Debug, Clone)]
enum WaitsFor {
    Backend(Box<Opening>),
    NewLog(Box<Wal>, Box<DiskBackend>),
    Repair(Ticket, Box<DiskBackend>),
    /// The WAL was read and is being synced, because a crashed process may have left it only in the page cache.
    Log(Box<Recovered>),
}

/// The state of a startup.
pub(super) enum Progress {
    Booting(Waiting),
    Running(Box<Running>),
}

/// Begins startup.
pub(super) fn begin(
    config: &Arc<ServerConfig>,
    seed: u64,
    disk: &mut Disk,
    effects: &mut Effects,
) -> Result<Progress, Fatal> {
    prepare_snap_dir(config, disk, effects)?;
    if !has_log(disk, &config.wal_dir()) {
        discard_backend(config, disk)?;
    }
    let opened = Opening::begin(disk, &config.db_path(), config.backend_options());
    let booting = Booting { config: Arc::clone(config), seed };
    booting.backend_opened(opened.map_err(|error| not_opened(&error))?, disk, effects)
}

impl Booting {
    fn waiting(self, waits_for: WaitsFor) -> Progress {
        Progress::Booting(Waiting { booting: self, waits_for })
    }

    /// Continues startup if the backend is ready, and otherwise waits for it.
    fn backend_opened(
        self,
        opened: Opened,
        disk: &mut Disk,
        effects: &mut Effects,
    ) -> Result<Progress, Fatal> {
        let mut backend = match opened {
            Opened::Waiting(opening) => return Ok(self.waiting(WaitsFor::Backend(opening))),
            Opened::Ready(backend) => backend,
        };
        effects.note(|| BootStep::DatabaseOpened { bytes: length(disk, backend.path()) });
        if !has_log(disk, &self.config.wal_dir()) {
            let wal = create(&self.config, disk)?;
            return Ok(self.waiting(WaitsFor::NewLog(Box::new(wal), backend)));
        }
        match open(&self.config, &mut backend, disk, effects)? {
            Ok(recovered) => Ok(self.waiting(WaitsFor::Log(Box::new(recovered)))),
            Err(error) if wal::is_repairable(&error, self.config.bugs) => {
                let ticket = repair(&self.config, disk, &error, effects)?;
                Ok(self.waiting(WaitsFor::Repair(ticket, backend)))
            }
            Err(error) => Err(unreadable(&error, effects)),
        }
    }
}

impl Waiting {
    pub(super) fn reseed(&mut self, seed: u64) {
        self.booting.seed = seed;
    }

    /// Handles a completed fsync.
    pub(super) fn on_synced(
        self,
        ticket: Ticket,
        now_ns: u64,
        disk: &mut Disk,
        effects: &mut Effects,
    ) -> Result<Progress, Fatal> {
        let Self { booting, waits_for } = self;
        let (config, seed) = (&booting.config, booting.seed);
        match waits_for {
            WaitsFor::Backend(opening) => {
                booting.backend_opened(opening.on_synced(ticket), disk, effects)
            }
            WaitsFor::NewLog(mut wal, backend) => {
                wal.on_synced(disk, ticket).map_err(|error| not_created(&error))?;
                if wal.is_idle() {
                    let store = restore(config, *backend)?;
                    return start(config, seed, now_ns, *wal, store, effects);
                }
                Ok(booting.waiting(WaitsFor::NewLog(wal, backend)))
            }
            WaitsFor::Repair(repaired, mut backend) if repaired == ticket => {
                // Read the directory again, without recording the startup steps a second time.
                let steps = effects.boot_steps.take();
                let recovered = open(config, &mut backend, disk, effects);
                effects.boot_steps = steps;
                let recovered = recovered?;
                let recovered = recovered.map_err(|error| unreadable(&error, effects))?;
                Ok(booting.waiting(WaitsFor::Log(Box::new(recovered))))
            }
            WaitsFor::Log(mut recovered) => {
                recovered.wal.on_synced(disk, ticket).map_err(|error| not_created(&error))?;
                if recovered.wal.is_idle() {
                    return restart(config, seed, now_ns, *recovered, effects);
                }
                Ok(booting.waiting(WaitsFor::Log(recovered)))
            }
            waits_for @ WaitsFor::Repair(..) => Ok(booting.waiting(waits_for)),
        }
    }
}

/// The fatal error for an fsync that failed during startup.
pub(super) fn sync_failed(error: &DiskError) -> Fatal {
    Fatal::of_disk("failed to create WAL", error)
}

/// The end of the written data in a file.
fn length(disk: &Disk, path: &str) -> u64 {
    disk.open(path).map_or(0, |file| disk.data_end(file))
}

fn has_log(disk: &Disk, wal_dir: &str) -> bool {
    let entries = disk.list(wal_dir).unwrap_or_default();
    entries.iter().any(|entry| SegmentName::parse(&entry.name).is_some())
}

/// Creates a new WAL.
pub(super) fn create(config: &ServerConfig, disk: &mut Disk) -> Result<Wal, Fatal> {
    let metadata = Metadata { node_id: config.id, cluster_id: config.cluster_id };
    Wal::create(disk, &config.wal_dir(), &metadata.encode_to_vec(), options(config))
        .map_err(|error| not_created(&error))
}

/// The state recovered from a directory with a WAL.
#[derive(Debug, Clone)]
struct Recovered {
    snapshot: raft::Snapshot,
    cluster: Cluster,
    store: Store<DiskBackend>,
    wal: Wal,
    replay: Replay,
}

/// Reads a directory that has a WAL. The inner error is a WAL error, which may be repairable. In that case, continue
/// with `backend`, which may have been replaced by a snapshot's database.
fn open(
    config: &ServerConfig,
    backend: &mut DiskBackend,
    disk: &mut Disk,
    effects: &mut Effects,
) -> Result<Result<Recovered, WalError>, Fatal> {
    let marks = match read_marks(config, disk, effects) {
        Ok(marks) => marks,
        Err(error) => return Ok(Err(error)),
    };
    effects.note(|| BootStep::MarksRead(marks.clone()));
    let snapshot = load_snapshot(config, disk, &marks, effects)?.unwrap_or_default();
    let mut cluster = Cluster::default();
    if !snapshot.is_empty() {
        cluster = cluster_of(&snapshot.data)?;
        check_version(config, &cluster)?;
        recover_backend(config, snapshot.metadata.index, backend, disk, effects)?;
    }
    let (directory, from) = (config.wal_dir(), mark_of(config, &snapshot));
    let opened = Wal::open(disk, &directory, &from, options(config), &mut |read| {
        effects.note_record(BootStep::RecordRead(read));
    });
    let (mut wal, mut replay) = match opened {
        Ok(opened) => opened,
        Err(error) => return Ok(Err(error)),
    };
    let store = restore(config, backend.clone())?;
    if config.forces_new_cluster {
        let own_id = ids(&replay)?.node_id;
        let forced = Forced { own_id, version: config.version, snapshot: &snapshot.metadata };
        forced.keep_applied(store.consistent_index(), &mut replay)?;
        forced.leave_others(&mut replay, &mut wal, disk).map_err(|error| save_failed(&error))?;
    }
    check_consistent_index(config, &store, snapshot.metadata.index)?;
    Ok(Ok(Recovered { snapshot, cluster, store, wal, replay }))
}

/// Scans the whole log for snapshot records. If damage ends the scan, each record before the damage is a boot step.
fn read_marks(
    config: &ServerConfig,
    disk: &Disk,
    effects: &mut Effects,
) -> Result<Vec<SnapshotMark>, WalError> {
    let before = effects.boot_steps.as_ref().map_or(0, Vec::len);
    let marks = wal::valid_snapshots_on(disk, &config.wal_dir(), &mut |segment, offset| {
        effects.note_record(BootStep::RecordChecked { segment, offset });
    })?;
    if let Some(steps) = &mut effects.boot_steps {
        steps.truncate(before);
    }
    Ok(marks)
}

fn prepare_snap_dir(
    config: &ServerConfig,
    disk: &mut Disk,
    effects: &mut Effects,
) -> Result<(), Fatal> {
    let directory = config.snap_dir();
    disk.create_dir_all(&directory)
        .map_err(|error| Fatal::of_disk("failed to create snapshot directory", &error))?;
    let removed = snap::remove_orphans(disk, &directory).map_err(|error| {
        Fatal::of_disk("discovery failed: failed to remove orphaned .snap.db file", &error)
    })?;
    for file in removed {
        effects.report(ServerEvent::OrphanRemoved { file });
    }
    Ok(())
}

fn load_snapshot(
    config: &ServerConfig,
    disk: &mut Disk,
    marks: &[SnapshotMark],
    effects: &mut Effects,
) -> Result<Option<raft::Snapshot>, Fatal> {
    let loaded = snap::load_newest(disk, &config.snap_dir(), marks)
        .map_err(|error| Fatal::of_disk("discovery failed", &error))?;
    for error in loaded.broken {
        let (file, reason) = (error.file().to_owned(), error.reason());
        effects.report(ServerEvent::SnapshotBroken { file, reason });
    }
    let Some((file, snapshot)) = loaded.snapshot else { return Ok(None) };
    let (index, term) = (snapshot.metadata.index, snapshot.metadata.term);
    effects.report(ServerEvent::SnapshotLoaded { file, index, term });
    Ok(Some(snapshot))
}

/// Replaces a backend that is behind the snapshot with the database that came with the snapshot. This state occurs if
/// the server crashed while installing the snapshot.
fn recover_backend(
    config: &ServerConfig,
    index: u64,
    backend: &mut DiskBackend,
    disk: &mut Disk,
    effects: &mut Effects,
) -> Result<(), Fatal> {
    if restore(config, backend.clone())?.consistent_index() < index {
        *backend = received_database(config, index, disk)
            .map_err(|error| error.during("failed to recover v3 backend from snapshot"))?;
        effects.note(|| BootStep::DatabaseReplaced);
    }
    Ok(())
}

/// Returns a fatal error if the server's version is lower than the cluster version.
pub(super) fn check_version(config: &ServerConfig, cluster: &Cluster) -> Result<(), Fatal> {
    let known = cluster.version().unwrap_or_default();
    let mut numbers = known.split('.').map(|number| number.parse().unwrap_or(0_u16));
    let (major, minor) = (numbers.next().unwrap_or(0), numbers.next().unwrap_or(0));
    let own = config.version;
    if (major, minor) <= (own.major, own.minor) {
        return Ok(());
    }
    let reason = format!(
        "invalid downgrade; server version is lower than determined cluster version \
         (current-server-version: {own}, determined-cluster-version: {major}.{minor})"
    );
    Err(Fatal::invalid(reason))
}

fn check_consistent_index(
    config: &ServerConfig,
    store: &Store<DiskBackend>,
    index: u64,
) -> Result<(), Fatal> {
    let consistent_index = store.consistent_index();
    if consistent_index == 0 || consistent_index >= index {
        return Ok(());
    }
    let reason = format!(
        "discovery failed: database file ({} index {consistent_index}) does not match with \
         snapshot (index {index})",
        config.db_path()
    );
    Err(Fatal::invalid(reason))
}

fn repair(
    config: &ServerConfig,
    disk: &mut Disk,
    torn: &WalError,
    effects: &mut Effects,
) -> Result<Ticket, Fatal> {
    effects.note(|| BootStep::Unreadable(torn.clone()));
    let repaired = wal::repair(disk, &config.wal_dir(), config.bugs);
    // etcd's message names the torn record even if the disk has failed the repair.
    let cause = if let Err(error @ WalError::Disk(_)) = &repaired { error } else { torn }.into();
    let cut = repaired.ok().and_then(|repair| {
        Some((repair.segment, repair.good_bytes, repair.broken?, repair.ticket?))
    });
    let (segment, offset, broken, ticket) = cut.ok_or_else(|| Fatal {
        reason: format!("failed to repair WAL: {}{}", torn.reason(), place(torn)),
        cause,
    })?;
    effects.note(|| {
        let bytes = length(disk, &broken).saturating_sub(offset);
        BootStep::TornEndCut { segment, offset, bytes }
    });
    effects.trace.push(ServerEvent::Repaired { segment: segment.to_string() });
    Ok(ticket)
}

fn options(config: &ServerConfig) -> WalOptions {
    WalOptions {
        segment_bytes: config.segment_bytes,
        is_buffered: true,
        skips_overwrites: config.skips_overwrites(),
        bugs: config.bugs,
    }
}

fn ids(replay: &Replay) -> Result<Metadata, Fatal> {
    Metadata::decode(replay.metadata.clone().unwrap_or_default())
        .map_err(|error| Fatal::invalid(format!("unmarshal should never fail ({error})")))
}

/// Deletes the backend if there is no WAL. Such a server has never acknowledged anything, and a power loss during its
/// first startup may have left an invalid database file. Real etcd would never start with that file.
fn discard_backend(config: &ServerConfig, disk: &mut Disk) -> Result<(), Fatal> {
    if disk.exists(&config.db_path()) {
        disk.remove(&config.db_path())
            .map_err(|error| not_opened(&BackendError::of_disk(&config.db_path(), error)))?;
    }
    Ok(())
}

fn not_opened(error: &BackendError) -> Fatal {
    Fatal { reason: format!("failed to open database: {error}"), cause: error.into() }
}

fn not_created(error: &WalError) -> Fatal {
    Fatal::of_wal("failed to create WAL", error)
}

/// The fatal error for an unreadable WAL. Real etcd reads the WAL twice, first for snapshot records and then for
/// entries. A bad checksum or length fails the first pass, which has a different message.
fn unreadable(error: &WalError, effects: &mut Effects) -> Fatal {
    effects.note(|| BootStep::Unreadable(error.clone()));
    let step = match error {
        WalError::RecordCrc { .. }
        | WalError::ChainCrc { .. }
        | WalError::RecordTooLarge { .. }
        | WalError::Malformed { what: "walpb.Record", .. } => "discovery failed",
        WalError::FileNotFound { .. } | WalError::Disk(_) => "failed to open WAL",
        WalError::UnexpectedEof { .. }
        | WalError::Malformed { .. }
        | WalError::UnexpectedBlockType { .. }
        | WalError::ConflictingMetadata { .. }
        | WalError::SnapshotMismatch { .. }
        | WalError::Hole { .. }
        | WalError::SnapshotNotFound { .. } => "failed to read WAL, cannot be repaired",
    };
    Fatal { reason: format!("{step}: {}{}", error.reason(), place(error)), cause: error.into() }
}

fn place(error: &WalError) -> String {
    error.place().map_or_else(String::new, |(file, offset)| format!(" ({file} at offset {offset})"))
}
