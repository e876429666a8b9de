//! Builds the configuration that an etcd server starts with.

use ::etcd::server::ServerConfig;

use super::{DATA_DIR, PreVote};
use crate::base::Node;
use crate::scenario::ClusterSpec;

/// `--initial-cluster-token`.
const TOKEN: &str = "etcd-cluster";

/// The configuration of an initial member. Any other machine gets the configuration of a spare.
pub(crate) fn founder(spec: &ClusterSpec, node: Node) -> ServerConfig {
    let names: Vec<String> = (1..=spec.founders()).map(|number| Node(number).to_string()).collect();
    let names: Vec<&str> = names.iter().map(String::as_str).collect();
    let mut configs = ServerConfig::for_cluster(&names, TOKEN);
    let own = node.index();
    if own < configs.len() { flags(spec, configs.swap_remove(own)) } else { spare(spec, node) }
}

/// The configuration of a machine that is not a member yet: its own identity and no peers.
pub(super) fn spare(spec: &ClusterSpec, node: Node) -> ServerConfig {
    let name = node.to_string();
    let mut configs = ServerConfig::for_cluster(&[name.as_str()], TOKEN);
    ServerConfig { joins: true, ..flags(spec, configs.swap_remove(0)) }
}

fn flags(spec: &ClusterSpec, config: ServerConfig) -> ServerConfig {
    let own = spec.engine.etcd();
    ServerConfig {
        has_auth: own.has_auth,
        limits: own.limits,
        strict_reconfig_check: own.strict_reconfig_check,
        election_ticks: spec.election_ticks,
        tick_ns: spec.tick_ns,
        segment_bytes: own.segment_bytes.unwrap_or(::etcd::wal::SEGMENT_BYTES),
        max_wals: usize::try_from(own.max_wals).unwrap_or(usize::MAX),
        max_snapshots: usize::try_from(own.max_snapshots).unwrap_or(usize::MAX),
        snapshot_count: own.snapshot_count,
        catch_up_entries: own.catch_up_entries,
        data_dir: DATA_DIR.to_owned(),
        pre_vote: own.pre_vote != PreVote::Never,
        batch_interval_ns: own.batch_interval_ns,
        compaction_batch: own.compaction_batch as usize,
        quota_backend_bytes: own.quota_bytes,
        initial_corrupt_check: own.initial_corrupt_check,
        corrupt_check_ns: own.corrupt_check_ns,
        compact_hash_check_ns: own.compact_hash_check_ns,
        watch_progress_ns: own.watch_progress_ns,
        lease_checkpoint_ns: own.lease_checkpoint_ns,
        persists_lease_checkpoints: own.lease_checkpoint_ns.is_some(),
        always_confirms_leases: own.confirms_leases != Some(false),
        auto_compaction: own.auto_compaction,
        version: own.version,
        ..config
    }
}
