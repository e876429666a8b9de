//! The last step of startup: builds the raft node and the running server from the files that were created or read.

use std::sync::Arc;

use bytes::Bytes;
use raft::{MemoryStorage, ReadOnlyOption};

use super::{Progress, Recovered, ids};
use crate::apply::Applier;
use crate::bugs::Bug;
use crate::membership::join_context;
use crate::mvcc::{DiskBackend, Store};
use crate::proto::etcdserverpb::Metadata;
use crate::server::ElectionTimeouts;
use crate::server::decision::RaftDecision;
use crate::server::new_cluster;
use crate::server::running::{Node, Running};
use crate::server::{BootStep, Effects, Fatal, Replayed, ServerConfig, ServerEvent};
use crate::wal::Wal;

/// Starts a server for the first time. The log is bootstrapped with the initial members, unless the server joins an
/// existing cluster and gets them from the leader.
pub(super) fn start(
    config: &Arc<ServerConfig>,
    seed: u64,
    now_ns: u64,
    wal: Wal,
    store: Store<DiskBackend>,
    effects: &mut Effects,
) -> Result<Progress, Fatal> {
    let mut node = new_node(config, config.id, seed, MemoryStorage::new())?;
    let mut peers = config.peers.clone();
    ordered::sort_by_key(&mut peers, |peer| peer.id);
    let peers = peers.iter().map(|peer| raft::Peer {
        id: peer.id,
        context: Bytes::from(join_context(&peer.as_member())),
    });
    if !config.joins {
        node.bootstrap(&peers.collect::<Vec<_>>())?;
    }
    effects.report(ServerEvent::Booted {
        replayed_entries: 0,
        replayed_bytes: 0,
        last_index: 0,
        term: 0,
        commit: 0,
    });
    let ids = Metadata { node_id: config.id, cluster_id: config.cluster_id };
    effects.report_restored(&store);
    let mut applier = Applier::new(store);
    configure(&mut applier, config);
    let snapshot = raft::SnapshotMetadata::default();
    let mut running = Running::new(config, ids, now_ns, node, wal, applier, &snapshot);
    running.starting.is_single_member = config.peers.len() == 1;
    Ok(Progress::Running(Box::new(running)))
}

/// Restarts a server from its recovered state.
pub(super) fn restart(
    config: &Arc<ServerConfig>,
    seed: u64,
    now_ns: u64,
    recovered: Recovered,
    effects: &mut Effects,
) -> Result<Progress, Fatal> {
    let Recovered { snapshot, cluster, store, wal, replay } = recovered;
    let (metadata, id) = (snapshot.metadata.clone(), snapshot.id());
    if snapshot.is_empty() && replay.entries.is_empty() && replay.hard_state.is_empty() {
        return start(config, seed, now_ns, wal, store, effects);
    }
    let ids = ids(&replay)?;
    if config.forces_new_cluster {
        new_cluster::check_gap(ids.node_id, id.index, &replay)?;
    }
    let mut storage = MemoryStorage::new();
    if !snapshot.is_empty() {
        storage.apply_snapshot(snapshot).map_err(raft::Error::from)?;
    }
    storage.set_hard_state(replay.hard_state);
    let replayed = Replayed {
        entries: replay.entries.len() as u64,
        bytes: replay.entries.iter().map(raft::Entry::payload_size).sum(),
    };
    effects.report(ServerEvent::Booted {
        replayed_entries: replayed.entries,
        replayed_bytes: replayed.bytes,
        last_index: replay.entries.last().map_or(id.index, |entry| entry.index),
        term: replay.hard_state.term,
        commit: replay.hard_state.commit,
    });
    effects.note(|| BootStep::InitialState(metadata.conf_state.clone()));
    storage.append(replay.entries).map_err(raft::Error::from)?;
    let node = new_node(config, ids.node_id, seed, storage)?;
    effects.report_restored(&store);
    let mut applier = Applier::restored(store, cluster, id);
    configure(&mut applier, config);
    let mut running = Running::new(config, ids, now_ns, node, wal, applier, &metadata);
    running.replayed = replayed;
    Ok(Progress::Running(Box::new(running)))
}

fn new_node(
    config: &ServerConfig,
    id: u64,
    seed: u64,
    storage: MemoryStorage,
) -> Result<Node, Fatal> {
    let raft_config = raft::Config {
        election_tick: config.election_ticks,
        heartbeat_tick: config.heartbeat_ticks,
        max_size_per_msg: MAX_SIZE_PER_MESSAGE,
        max_inflight_msgs: MAX_INFLIGHT_MESSAGES,
        check_quorum: true,
        pre_vote: config.pre_vote,
        read_only_option: read_only_option(config),
        // Real etcd lets a removed leader keep leading for the second before it exits. In a two-member cluster, it can
        // serve reads without a quorum check while the other member is already the leader.
        step_down_on_removal: true,
        bugs: config.bugs.core,
        ..raft::Config::new(id)
    };
    Ok(Node::with_logger(
        raft_config,
        storage,
        ElectionTimeouts::new(seed),
        RaftDecision::default(),
    )?)
}

fn read_only_option(config: &ServerConfig) -> ReadOnlyOption {
    if config.bugs.has(Bug::ReadByLease) {
        ReadOnlyOption::LeaseBased
    } else {
        ReadOnlyOption::Safe
    }
}

/// etcd's limits on message size and on in-flight messages per member.
const MAX_SIZE_PER_MESSAGE: u64 = 512 * 1024;
const MAX_INFLIGHT_MESSAGES: usize = 4096 / 8;

/// Applies the server's configuration to the state machine.
fn configure(applier: &mut Applier<DiskBackend>, config: &ServerConfig) {
    (applier.version, applier.bugs) = (config.version, config.bugs);
    applier.set_lease_rules(config.lease_rules());
    applier.set_quota(config.quota_backend_bytes);
    applier.watches_mut().set_progress_interval(config.watch_progress_ns);
    applier.watches_mut().set_message_bytes(config.limits.message_bytes());
    applier.watches_mut().set_faults(config.watch_faults());
    if config.bugs.has(Bug::SlowWatcherSkips) {
        applier.watches_mut().skip_compacted();
    }
}
