//! Server startup, from a data directory to a running server.
//!
//! ```text
//! Boot ─ load snapshot, replay log ─ delete orphaned ephemeral nodes ─ write snapshot ─ running
//! ```
//!
//! The server accepts no clients until the new snapshot is written. That snapshot includes what a killed process left
//! in the page cache, so with synced snapshots, no replayed transaction can be lost afterward.
//!
//! Source: release-3.8, `ZooKeeperServer.loadData`, `FileTxnSnapLog.java`.

use std::sync::Arc;

use disk::{Disk, DiskError, Purpose, Ticket};

use super::backlog::Replayed;
use super::running::Running;
use super::saving::Saving;
use super::{Cause, Effects, Fatal, ServerConfig, ServerEvent, State};
use crate::database::{Database, Files, RestoreObserver, Restored};
use crate::on_disk;
use crate::snapshot::ZxidDigest;
use crate::txn::{Header, Txn};
use crate::txnlog::{HEADER_BYTES, LogFile};

/// A server that is waiting for its startup snapshot.
#[derive(Debug, Clone)]
pub(super) struct Booting {
    config: Arc<ServerConfig>,
    seed: u64,
    database: Database,
    digest: Option<ZxidDigest>,
    replayed: Replayed,
    saving: Saving,
    /// Pending syncs of the parents of newly created directories.
    names: Vec<Ticket>,
}

/// Restores the database and starts the snapshot. `observer` receives each recovery step.
pub(super) fn begin(
    config: &Arc<ServerConfig>,
    seed: u64,
    disk: &mut Disk,
    effects: &mut Effects,
    observer: &mut dyn FnMut(&Restored),
) -> Result<Box<Booting>, Fatal> {
    let (_, restored) = restore(config, disk, effects, &mut |restored, _| observer(restored))?;
    let replayed = Replayed::by(&restored);
    let (digest, mut database) = (digest(&restored), restored.database);
    let zxid = database.last_processed;
    end_dead_sessions(&mut database);
    let mut saving = Saving::begin(config, &database, zxid, config.syncs_snapshots, disk)?;
    while saving.is_writing() {
        saving.advance(&database, digest, disk)?;
    }
    let mut names = Vec::new();
    for directory in [config.snapshot_dir(), config.log_dir()] {
        names.extend(sync_names(&directory, disk).map_err(|error| unusable(&error))?);
    }
    let config = Arc::clone(config);
    Ok(Box::new(Booting { config, seed, database, digest, replayed, saving, names }))
}

/// Reads snapshot and log.
pub(super) fn restore(
    config: &ServerConfig,
    disk: &mut Disk,
    effects: &mut Effects,
    observer: &mut RestoreObserver<'_>,
) -> Result<(Files, Restored), Fatal> {
    let mut files = files(config, disk)?;
    remove_empty_logs(&mut files, disk, effects).map_err(|error| unusable(&error))?;
    let restored = files.restore_with(config.forgets_acls, observer);
    let restored = restored
        .map_err(|error| Fatal { reason: error.message(""), cause: Cause::Files(error) })?;
    report(&restored, effects);
    Ok((files, restored))
}

/// Returns the digest at the last applied transaction, unless replay has not reached the snapshot's digest.
pub(super) fn digest(Restored { database, replayed, digest, .. }: &Restored) -> Option<ZxidDigest> {
    let is_known = *replayed > 0 && digest.is_none();
    is_known.then(|| ZxidDigest { zxid: database.last_processed, digest: database.tree.digest() })
}

/// Syncs what a killed process left in the page cache, because a member's vote relies on that data.
pub(super) fn sync_what_was_read(
    config: &ServerConfig,
    files: &Files,
    disk: &mut Disk,
) -> Result<Vec<Ticket>, Fatal> {
    let mut sync = || {
        let mut tickets = Vec::new();
        for (place, log) in files.logs.iter().enumerate() {
            let file = disk.open(&log.file.path)?;
            // The newest log may have been truncated.
            if place + 1 == files.logs.len() || !disk.is_durable(file, 0..disk.data_end(file)) {
                tickets.push(disk.sync_file_for(file, Purpose::Log)?);
            }
        }
        let mut directories =
            vec![config.data_dir.clone(), config.snapshot_dir(), config.log_dir()];
        directories.dedup();
        for directory in &directories {
            tickets.push(disk.sync_dir(directory)?);
        }
        for directory in &directories[1..] {
            tickets.extend(sync_names(directory, disk)?);
        }
        Ok(tickets)
    };
    sync().map_err(|error| unusable(&error))
}

impl Booting {
    pub(super) fn synced(&mut self, ticket: Ticket, disk: &mut Disk) -> Result<(), Fatal> {
        self.names.retain(|waited| *waited != ticket);
        self.saving.synced(ticket, disk)
    }

    /// Starts serving, or keeps waiting for the snapshot.
    pub(super) fn next(self: Box<Self>, now_ns: u64, effects: &mut Effects) -> State {
        if !self.saving.is_done() || !self.names.is_empty() {
            return State::Booting(self);
        }
        let (zxid, file) = (self.saving.zxid, self.saving.name());
        effects.trace.extend([ServerEvent::SnapshotTaken { zxid, file }, ServerEvent::Ready]);
        let Booting { config, seed, database, digest, replayed, .. } = *self;
        let mut running = Running::new(config, seed, now_ns, database, digest);
        running.replayed = replayed;
        State::Running(Box::new(running))
    }
}

pub(super) fn unusable(error: &DiskError) -> Fatal {
    Fatal { reason: format!("java.io.IOException: {error}"), cause: Cause::Disk(error.clone()) }
}

/// Syncs the directory entries of a new directory and its ancestors.
fn sync_names(directory: &str, disk: &mut Disk) -> Result<Vec<Ticket>, DiskError> {
    let parents = directory.match_indices('/').map(|(at, _)| &directory[..at.max(1)]);
    let is_new = !disk.is_name_durable(directory);
    parents.filter(|_| is_new).map(|parent| disk.sync_dir(parent)).collect()
}

pub(super) fn files(config: &ServerConfig, disk: &mut Disk) -> Result<Files, Fatal> {
    let (snapshot_dir, log_dir) = (config.snapshot_dir(), config.log_dir());
    let mut read = |directory: &str| {
        disk.create_dir_all(directory)?;
        Ok(Files::of(&on_disk::files(disk, directory)?))
    };
    let files = read(&snapshot_dir).map_err(|error| unusable(&error))?;
    if snapshot_dir == log_dir {
        return Ok(files);
    }
    let log_files = read(&log_dir).map_err(|error| unusable(&error))?;
    let misplaced = if !log_files.snapshots.is_empty() {
        "Log directory has snapshot files."
    } else if !files.logs.is_empty() {
        "Snapshot directory has log files."
    } else {
        return Ok(Files { snapshots: files.snapshots, logs: log_files.logs });
    };
    let reason = format!("{misplaced} Check if dataLogDir and dataDir configuration is correct.");
    Err(Fatal { reason, cause: Cause::Settings })
}

/// Removes the newest log files if they lack a header, which means that power failed before their first sync. ZooKeeper
/// 3.9.3 and later do this for zero-length files; 3.8 fails to start (ZOOKEEPER-2332).
fn remove_empty_logs(
    files: &mut Files,
    disk: &mut Disk,
    effects: &mut Effects,
) -> Result<(), DiskError> {
    let is_empty = |log: &mut LogFile| {
        let header = log.file.range(0, HEADER_BYTES);
        header.map_or(log.file.len() < HEADER_BYTES, |header| header.iter().all(|byte| *byte == 0))
    };
    while let Some(LogFile { file, .. }) = files.logs.pop_if(is_empty) {
        disk.remove(&file.path)?;
        effects.trace.push(ServerEvent::EmptyLogRemoved { file: file.path });
    }
    Ok(())
}

fn report(restored: &Restored, effects: &mut Effects) {
    let unreadable = restored.skipped.iter().map(|snapshot| ServerEvent::SnapshotUnreadable {
        file: snapshot.file.clone(),
        reason: snapshot.error.message(),
    });
    effects.trace.extend(unreadable);
    let mismatches = restored.mismatches.iter();
    effects.trace.extend(mismatches.map(|zxid| ServerEvent::DigestMismatch { zxid: *zxid }));
    effects.trace.push(ServerEvent::Restored {
        snapshot: restored.snapshot,
        replayed: restored.replayed,
        replayed_bytes: restored.replayed_bytes,
        last: restored.database.last_processed,
    });
}

/// Deletes ephemeral nodes whose session is not in the database. No transaction records this, so every startup repeats
/// it.
pub(super) fn end_dead_sessions(database: &mut Database) {
    for session in database.tree.owners() {
        if !database.sessions.contains_key(&session) {
            let header = Header { session, zxid: database.last_processed, ..Header::default() };
            let txn = Txn::CloseSession { paths: None };
            database.tree.apply(&header, &txn, &mut |_, _| {});
        }
    }
}
