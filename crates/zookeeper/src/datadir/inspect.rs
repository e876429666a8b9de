//! A summary of a directory.

use phrase::{Phrase, Say, say};
use serde::Serialize;

use super::export::snapshot_bytes;
use super::survey::{self, LogSummary, Run, SnapshotSummary};
use super::verify::membership;
use super::{DataDir, StateError, purge};
use crate::database::{Database, Files, Restored};
use crate::{FileKind, Owner, Zxid};

/// What a data directory contains.
#[derive(Debug, Clone, Serialize)]
pub struct Inspection {
    /// Always `zookeeper`.
    pub kind: &'static str,
    /// The transactions of the log, without a gap each.
    pub transactions: Vec<Run>,
    /// Whether a server can restore a tree.
    pub is_restorable: bool,
    /// Why it cannot.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<Phrase>,
    /// The last transaction of the restored tree.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub restored_zxid: Option<Zxid>,
    /// The snapshot from which it is restored.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub snapshot_used: Option<Zxid>,
    /// Transactions of the log that are applied to it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub txns_replayed: Option<u64>,
    /// The digest of the tree, as the log contains it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub tree_digest: Option<i64>,
    /// The nodes of the tree.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub nodes: Option<NodeCounts>,
    /// Bytes of a snapshot of that tree without compression. A server writes one at each start, before it does anything
    /// else: without so much room on its disk it exits.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub snapshot_bytes: Option<u64>,
    /// Sessions that a server waits for.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub sessions: Option<Vec<SessionSummary>>,
    /// The number of the server in its ensemble (`myid`).
    #[serde(skip_serializing_if = "Option::is_none")]
    pub server_id: Option<i64>,
    /// The transaction with which the ensemble removed the server.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub removed_zxid: Option<Zxid>,
    /// The epoch in which the server last took part.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub current_epoch: Option<i64>,
    /// The epoch that it last accepted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub accepted_epoch: Option<i64>,
    /// The files of the log.
    pub logs: Vec<LogSummary>,
    /// The snapshots.
    pub snapshots: Vec<SnapshotSummary>,
    /// What may be deleted: no server needs it, unless to go back further than three snapshots.
    pub purgeable: Vec<String>,
    /// What autopurge would delete although the tree is restored from it: it keeps damaged snapshots instead.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub purge_breaks: Vec<String>,
    /// Releases that the files name: none does.
    pub versions: [String; 0],
    /// All files.
    pub files: Vec<FileSummary>,
}

/// How many nodes of each kind there are.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
pub struct NodeCounts {
    /// All of them, the server's own and the root included.
    pub total: usize,
    /// Those that end with a session.
    pub ephemeral: usize,
    /// Containers.
    pub containers: usize,
    /// Those with a time to live.
    pub ttl: usize,
    /// Bytes of data.
    pub data_bytes: u64,
}

/// A session of a client.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct SessionSummary {
    /// Its number in hexadecimal digits, as zkCli and the log have it.
    pub id: String,
    /// The same in decimal digits, as messages of clients have it.
    pub decimal: String,
    /// When it ends without a sign of its client.
    pub timeout_ms: i32,
    /// Nodes that end with it.
    pub ephemerals: usize,
}

/// One file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct FileSummary {
    /// Its path.
    pub path: String,
    /// Its length.
    pub size: u64,
    /// What it is for.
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
        snapshots: snapshots(directory, &state),
        purgeable: purge::purgeable(directory, restored),
        purge_breaks: restored.map_or_else(Vec::new, |one| purge::endangered(directory, one)),
        versions: [],
        files: directory.files.iter().map(FileSummary::of).collect(),
    }
}

impl DataDir {
    /// The path of a file of the server, such as `version-2/currentEpoch`; of one that does not exist its path next to the
    /// snapshots, or next to the log if there are none.
    pub(super) fn path_of(&self, path: &str) -> String {
        if let Some(file) = self.small_file(path) {
            return file.path.clone();
        }
        let Files { snapshots, logs } = &self.database;
        let snapshot = snapshots.last().map(|file| &file.file.path);
        let beside = snapshot.or(logs.last().map(|log| &log.file.path));
        let folder =
            beside.map_or("version-2/", |path| &path[..path.rfind('/').map_or(0, |at| at + 1)]);
        let name = path.rsplit('/').next().unwrap_or(path);
        format!("{folder}{name}")
    }

    /// A file of the server by its usual path.
    pub(super) fn small_file(&self, path: &str) -> Option<&files::DataFile> {
        let is_it =
            |file: &&files::DataFile| file.path == path || file.path.ends_with(&format!("/{path}"));
        self.files.iter().find(is_it)
    }

    /// The number that a small file consists of.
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
            match node.stat.owner() {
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
    use crate::database::RestoreError::NoValidSnapshot;
    let unread = matches!(state, Err(StateError::NoSnapshot(_)))
        .then(|| directory.database.newest_snapshot(i32::MAX).err())
        .flatten();
    let (used, skipped) = match (state, &unread) {
        (Ok(restored), _) => (restored.snapshot, restored.skipped.as_slice()),
        (Err(StateError::Restore(NoValidSnapshot(skipped))), _)
        | (_, Some(NoValidSnapshot(skipped))) => (None, skipped.as_slice()),
        _ => (None, &[][..]),
    };
    let summary = |file: &crate::snapshot::SnapshotFile| {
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
