//! `/version`, and the figures of `/metrics` that follow from a server's status.

use etcd::release::Version;
use etcd::request::StatusReply;

use crate::rows::storage_version;

/// Returns the body of `/version`.
pub fn version(version: Version) -> String {
    let storage = storage_version(version).map(|storage| format!(r#","storage":"{storage}""#));
    let (cluster, storage) = (version.of_cluster(), storage.unwrap_or_default());
    format!(r#"{{"etcdserver":"{version}","etcdcluster":"{cluster}"{storage}}}"#)
}

/// Returns gauges by name.
pub fn gauges(status: &StatusReply) -> [(&'static str, u64); 8] {
    [
        ("etcd_server_has_leader", (status.leader != 0).into()),
        ("etcd_server_is_leader", (status.leader == status.header.member_id).into()),
        ("etcd_server_is_learner", status.is_learner.into()),
        ("etcd_server_proposals_committed_total", status.raft_index),
        ("etcd_server_proposals_applied_total", status.raft_applied_index),
        ("etcd_mvcc_db_total_size_in_bytes", status.db_size_bytes),
        ("etcd_mvcc_db_total_size_in_use_in_bytes", status.db_size_in_use_bytes),
        ("etcd_debugging_mvcc_current_revision", status.header.revision.unsigned_abs()),
    ]
}
