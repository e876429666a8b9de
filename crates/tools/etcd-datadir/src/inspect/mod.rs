//! Implements `inspect`, which summarizes a directory without judging it.

mod auth;
mod backend;
mod overview;
pub(crate) mod space;
pub(crate) mod summary;

use self::summary::{
    FileSummary, HardStateSummary, Inspection, MemberSummary, NotRead, RaftRole, SnapshotId,
    SnapshotSummary, WalSummary,
};
use crate::read::kind::{SNAP_DIRECTORY, WAL_DIRECTORY};
use crate::read::release::release_of;
use crate::read::wal::Contents;
use crate::read::{snap, v2_keys};
use crate::{DataDir, DataFile, Kind, LogRecord};
use etcd::membership::{Cluster, Member};
use etcd::snap::SnapName;
use etcd::wal::{SegmentName, SnapshotMark};

pub(super) fn inspect(directory: &DataDir) -> Inspection {
    let files = directory.files.iter().map(|file| summarise_file(file, directory.kind)).collect();
    let mut inspection = Inspection {
        kind: directory.kind,
        versions: Vec::new(),
        files,
        cluster_id: None,
        member_id: None,
        members: None,
        wal: None,
        snapshots: None,
        revision: None,
        compact_revision: None,
        consistent_index: None,
        hash_kv: None,
        snapshot_hash: None,
        leases: None,
        alarms: None,
        auth: None,
        backend: None,
        damage: Vec::new(),
        not_read: Vec::new(),
        space: None,
        v2_keys: Vec::new(),
    };
    if directory.kind == Kind::Etcd {
        inspect_etcd(directory, &mut inspection);
    }
    backend::inspect(directory, &mut inspection);
    inspection
}

fn inspect_etcd(directory: &DataDir, inspection: &mut Inspection) {
    let snapshots: Vec<SnapshotSummary> =
        directory.files.iter().filter_map(summarise_snapshot).collect();
    let log = Contents::of(directory);
    if let Some(metadata) = log.metadata() {
        inspection.member_id = Some(metadata.node_id);
        inspection.cluster_id = Some(metadata.cluster_id);
    }
    let members = log.members(directory);
    // Listing the v2 keys reads the WAL again, so skip it when there are none.
    if members.as_ref().ok().is_none_or(|members| v2_keys::may_have_keys(&members.raft)) {
        inspection.v2_keys = directory.v2_keys();
    }
    match members {
        Ok(members) => {
            let listed = members.listed(release_of(directory));
            let member = |member| summarise_member(member, &members.raft);
            inspection.members = Some(listed.members().map(member).collect());
            inspection.versions.extend(listed.version().map(String::from));
        }
        Err(reason) => {
            inspection.not_read.push(NotRead { fields: vec!["members", "versions"], reason });
        }
    }
    inspection.snapshots = Some(snapshots);
    inspection.wal = Some(summarise_wal(&log, directory));
}

fn summarise_wal(log: &Contents, directory: &DataDir) -> WalSummary {
    let state =
        log.replay.as_ref().map_or_else(|| last_state(directory), |replay| replay.hard_state);
    let from = log.snapshot.as_ref().map_or((0, 0), |mark| (mark.index, mark.term));
    let last = log.entries.last().map(|entry| (entry.index, entry.term));
    let (last_index, last_term) = last.filter(|last| last.0 >= from.0).unwrap_or(from);
    let id = |mark: &SnapshotMark| SnapshotId { term: mark.term, index: mark.index };
    WalSummary {
        segments: directory.segments().len(),
        entries: log.entries.len() as u64,
        first_index: log.entries.first().map(|entry| entry.index),
        last_index,
        last_term,
        hard_state: HardStateSummary { term: state.term, vote: state.vote, commit: state.commit },
        snapshot: log.snapshot.as_ref().map(id),
        torn: log.torn,
        end: log.end.clone(),
    }
}

/// The last intact hard state, for a WAL that a server cannot read to its end.
fn last_state(directory: &DataDir) -> raft::HardState {
    let state = |record: LogRecord| {
        let (term, vote, commit) = (record.term?, record.vote?, record.commit?);
        record.crc_ok.then_some(raft::HardState { term, vote, commit })
    };
    directory.log().filter_map(state).last().unwrap_or_default()
}

/// Summarizes a listed member. `raft` determines whether it actually votes.
pub(super) fn summarise_member(member: &Member, raft: &Cluster) -> MemberSummary {
    let Member { id, name, peer_urls, client_urls, is_learner } = member.clone();
    let role = if raft.member(id).is_none() {
        RaftRole::None
    } else if raft.has_vote(id) {
        RaftRole::Voter
    } else {
        RaftRole::Learner
    };
    let listed = if is_learner { RaftRole::Learner } else { RaftRole::Voter };
    let in_raft = Some(role).filter(|role| *role != listed);
    MemberSummary { id, name, peer_urls, client_urls, is_learner, in_raft }
}

fn summarise_snapshot(file: &DataFile) -> Option<SnapshotSummary> {
    let SnapName { term, index } = snap::name(file)?;
    let reason = snap::read(file).err().map(|error| error.reason());
    let ok = reason.is_none();
    Some(SnapshotSummary { term, index, file: file.path.clone(), ok, reason })
}

fn summarise_file(file: &DataFile, kind: Kind) -> FileSummary {
    let role = match kind {
        Kind::Etcd => etcd_role(&file.path),
        Kind::EtcdSnapshot => "snapshot",
        Kind::Bbolt => "bbolt",
    };
    FileSummary { path: file.path.clone(), size: file.len(), role }
}

fn etcd_role(path: &str) -> &'static str {
    if let Some(name) = path.strip_prefix(WAL_DIRECTORY) {
        return match name {
            name if SegmentName::parse(name).is_some() => "wal",
            "0.tmp" | "1.tmp" => "wal-next",
            name if name.ends_with(".broken") => "broken",
            _ => "other",
        };
    }
    match path.strip_prefix(SNAP_DIRECTORY) {
        Some("db") => "backend",
        Some(name) if SnapName::parse(name).is_some() => "snap",
        Some(name) if name.ends_with(".snap.db") => "received-backend",
        Some(name) if name.ends_with(".broken") => "broken",
        Some(name) if name.starts_with("db.tmp") || name.starts_with("tmp") => "orphan",
        Some(_) | None => "other",
    }
}
