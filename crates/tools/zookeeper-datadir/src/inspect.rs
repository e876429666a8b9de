//! Builds the directory summary that `inspect` prints.

use phrase::{Phrase, Say, say};
use serde::Serialize;
use zookeeper::database::{Database, Files, Restored};
use zookeeper::{FileKind, Owner, Zxid};

use super::export::snapshot_bytes;
use super::survey::{self, LogSummary, Run, SnapshotSummary};
use super::verify::{children, membership};
use super::{DataDir, StateError, purge};

/// What a data directory contains.
#[derive(Debug, Clone, Serialize)]
pub struct Inspection {
    /// Always `zookeeper`.
    pub kind: &'static str,
    /// The gap-free ranges of transactions in the log.
    pub transactions: Vec<Run>,
    /// Whether a server can restore a tree.
    pub is_restorable: bool,
    /// Why the tree cannot be restored.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<Phrase>,
    /// The last transaction of the restored tree.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub restored_zxid: Option<Zxid>,
    /// The snapshot that recovery loads.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub snapshot_used: Option<Zxid>,
    /// Number of logged transactions replayed over the snapshot.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub txns_replayed: Option<u64>,
    /// The digest of the tree, as the log contains it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tree_digest: Option<i64>,
    /// Node counts of the restored tree.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub nodes: Option<NodeCounts>,
    /// Size of an uncompressed snapshot of the restored tree. ZooKeeper writes a snapshot first thing at startup, and
    /// exits if the disk lacks this much space.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub snapshot_bytes: Option<u64>,
    /// Sessions that are still open after recovery.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sessions: Option<Vec<SessionSummary>>,
    /// The server ID from `myid`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub server_id: Option<i64>,
    /// The transaction that removed this server from the ensemble.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub removed_zxid: Option<Zxid>,
    /// The contents of `currentEpoch`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub current_epoch: Option<i64>,
    /// The contents of `acceptedEpoch`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub accepted_epoch: Option<i64>,
    /// Log files, oldest first.
    pub logs: Vec<LogSummary>,
    /// Snapshots, oldest first.
    pub snapshots: Vec<SnapshotSummary>,
    /// Files that are safe to delete, because they predate the third-newest readable snapshot.
    pub purgeable: Vec<String>,
    /// Files that recovery needs, but that autopurge would delete in favor of damaged snapshots.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub purge_breaks: Vec<String>,
    /// Stray files, and znodes whose children cannot be listed.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<Phrase>,
    /// Always empty, because ZooKeeper's files do not record a release.
    pub versions: [String; 0],
    /// All files.
    pub files: Vec<FileSummary>,
}

/// Node counts by kind.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
pub struct NodeCounts {
    /// All nodes, including the root and `/zookeeper`.
    pub total: usize,
    /// Ephemeral nodes.
    pub ephemeral: usize,
    /// Containers.
    pub containers: usize,
    /// Nodes with a TTL.
    pub ttl: usize,
    /// Total size of the nodes' data.
    pub data_bytes: u64,
}

/// A client session.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct SessionSummary {
    /// The session ID in hexadecimal, as zkCli and the server log print it.
    pub id: String,
    /// The session ID in decimal, as client messages print it.
    pub decimal: String,
    /// The session timeout.
    pub timeout_ms: i32,
    /// Number of ephemeral nodes that the session owns.
    pub ephemerals: usize,
}

/// A file in the directory.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct FileSummary {
    /// The path relative to the directory.
    pub path: String,
    /// Size in bytes.
    pub size: u64,
    /// `txnlog`, `snapshot`, `id`, `epoch`, `marker` or `other`.
    pub role: &'static str,
}

pub(super) fn inspect(directory: &DataDir) -> Inspection {
    let (logs, transactions) = survey::logs(directory);
    let state = directory.state();
    let epoch = |name| directory.number_in(&format!("version-2/{name}"));
    let restored = state.as_ref().ok();
    Inspection {
        kind: "zookeeper",
        transactions,
        is_restorable: restored.is_some(),
        reason: state.as_ref().err().map(Say::say),
        restored_zxid: restored.map(|restored| restored.database.last_processed),
        snapshot_used: restored.and_then(|restored| restored.snapshot),
        txns_replayed: restored.map(|restored| restored.replayed),
        tree_digest: restored.map(|restored| restored.database.tree.digest()),
        nodes: restored.map(|restored| NodeCounts::of(&restored.database)),
        snapshot_bytes: restored.map(|restored| snapshot_bytes(&restored.database)),
        sessions: restored.map(|restored| sessions(&restored.database)),
        server_id: directory.number_in("myid"),
        removed_zxid: restored.and_then(|one| Some(membership::removed(directory, one)?.since)),
        current_epoch: epoch("currentEpoch"),
        accepted_epoch: epoch("acceptedEpoch"),
        logs,
        snapshots: snapshots(directory.plain(), &state),
        purgeable: purge::purgeable(directory, restored),
        purge_breaks: restored.map_or_else(Vec::new, |one| purge::endangered(directory, one)),
        warnings: warnings(directory, restored),
        versions: [],
        files: directory.files.iter().map(FileSummary::of).collect(),
    }
}

fn warnings(directory: &DataDir, restored: Option<&Restored>) -> Vec<Phrase> {
    let strays = directory.strays.iter().flat_map(|strays| strays.descriptions());
    let trees = restored.into_iter().map(|restored| &restored.database.tree);
    strays.chain(trees.flat_map(children::unlistable)).collect()
}

impl DataDir {
    /// Resolves a standard path such as `version-2/currentEpoch`. A missing file is placed next to the snapshots, or
    /// next to the log if there are no snapshots.
    pub(super) fn path_of(&self, path: &str) -> String {
        if let Some(file) = self.small_file(path) {
            return file.path.clone();
        }
        let Files { snapshots, logs } = &self.database;
        let snapshot = snapshots.last().map(|file| &file.file.path);
        let beside =
            snapshot.or(self.emptied_folder.as_ref()).or(logs.last().map(|log| &log.file.path));
        let folder =
            beside.map_or("version-2/", |path| &path[..path.rfind('/').map_or(0, |at| at + 1)]);
        let name = path.rsplit('/').next().unwrap_or(path);
        format!("{folder}{name}")
    }

    /// Finds a file by its standard path.
    pub(super) fn small_file(&self, path: &str) -> Option<&files::DataFile> {
        let is_it =
            |file: &&files::DataFile| file.path == path || file.path.ends_with(&format!("/{path}"));
        self.files.iter().find(is_it)
    }

    /// Parses a file that contains one number.
    pub(super) fn number_in(&self, path: &str) -> Option<i64> {
        const DIGITS_MAX: u64 = 32;
        let file = self.small_file(path)?;
        let bytes = file.range(0, file.len().min(DIGITS_MAX)).ok()?;
        std::str::from_utf8(&bytes).ok()?.trim().parse().ok()
    }
}

impl NodeCounts {
    fn of(database: &Database) -> NodeCounts {
        let mut counts = NodeCounts { total: database.tree.len(), ..NodeCounts::default() };
        for (_, node) in database.tree.nodes() {
            counts.data_bytes += node.data_len() as u64;
            match database.tree.owner(node) {
                Owner::Nobody => {}
                Owner::Session(_) => counts.ephemeral += 1,
                Owner::Container => counts.containers += 1,
                Owner::Ttl(_) => counts.ttl += 1,
            }
        }
        counts
    }
}

fn sessions(database: &Database) -> Vec<SessionSummary> {
    let sessions = database.sessions.iter();
    sessions
        .map(|(id, timeout_ms)| SessionSummary {
            id: format!("{id:#x}"),
            decimal: id.to_string(),
            timeout_ms: *timeout_ms,
            ephemerals: database.tree.ephemerals(*id).count(),
        })
        .collect()
}

fn snapshots(directory: &DataDir, state: &Result<Restored, StateError>) -> Vec<SnapshotSummary> {
    use zookeeper::database::RestoreError::NoValidSnapshot;
    let unread = matches!(state, Err(StateError::NoSnapshot(_)))
        .then(|| directory.database.newest_snapshot(i32::MAX).err())
        .flatten();
    let (used, skipped) = match (state, &unread) {
        (Ok(restored), _) => (restored.snapshot, restored.skipped.as_slice()),
        (Err(StateError::Restore(NoValidSnapshot(skipped))), _)
        | (_, Some(NoValidSnapshot(skipped))) => (None, skipped.as_slice()),
        _ => (None, &[][..]),
    };
    let summary = |file: &zookeeper::snapshot::SnapshotFile| {
        let path = &file.file.path;
        let error = skipped.iter().find(|one| one.file == *path).map(|one| one.error.say());
        let incomplete = || say!("the end marker is missing");
        SnapshotSummary {
            file: path.clone(),
            zxid: file.zxid,
            is_used: used == Some(file.zxid),
            damage: error.or_else(|| (!file.is_candidate()).then(incomplete)),
        }
    };
    directory.database.snapshots.iter().map(summary).collect()
}

impl FileSummary {
    fn of(file: &files::DataFile) -> FileSummary {
        FileSummary { path: file.path.clone(), size: file.len(), role: role(&file.path) }
    }
}

fn role(path: &str) -> &'static str {
    let name = path.rsplit('/').next().unwrap_or(path);
    match name {
        "myid" => "id",
        "currentEpoch" | "acceptedEpoch" | "currentEpoch.tmp" | "acceptedEpoch.tmp" => "epoch",
        "initialize" => "marker",
        _ if FileKind::Log.zxid(name).is_some() => "txnlog",
        _ if FileKind::Snapshot.zxid(name).is_some() => "snapshot",
        _ => "other",
    }
}
