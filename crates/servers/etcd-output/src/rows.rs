//! The columns of `member list`, `endpoint status` and `endpoint hashkv`.
//!
//! Source: `etcdctl/ctlv3/command/printer.go`.

use etcd::membership::Member;
use etcd::release::{Rule, Version};
use etcd::request::{HashKvReply, StatusReply};

use crate::readable_size;
use crate::table::Row;

/// Returns the version of the database's format, if the release reports it.
pub fn storage_version(version: Version) -> Option<String> {
    version.has(Rule::REPORTS_STORAGE).then(|| version.of_cluster().to_string())
}

/// Returns the errors in a status as the release words them.
pub fn status_errors(version: Version, status: &StatusReply) -> Vec<String> {
    let is_trimmed = version.has(Rule::TRIMS_STATUS_ERRORS);
    let errors = status.errors().into_iter();
    errors.map(|error| if is_trimmed { error.trim_end().to_owned() } else { error }).collect()
}

/// Returns the revision that a hash covers, if the release reports it. `asked` is 0 for the current revision.
pub fn hash_revision(version: Version, reply: &HashKvReply, asked: i64) -> Option<i64> {
    let revision = if asked == 0 { reply.hash_kv.revision } else { asked };
    version.has(Rule::REPORTS_STORAGE).then_some(revision)
}

/// Returns a row of `member list`.
pub fn member(Member { id, name, peer_urls, client_urls, is_learner }: &Member) -> Row {
    vec![
        ("ID", format!("{id:x}")),
        ("STATUS", if name.is_empty() { "unstarted" } else { "started" }.to_owned()),
        ("NAME", name.clone()),
        ("PEER ADDRS", peer_urls.join(",")),
        ("CLIENT ADDRS", client_urls.join(",")),
        ("IS LEARNER", is_learner.to_string()),
    ]
}

/// Returns a row of `endpoint status`.
pub fn status(version: Version, endpoint: &str, status: &StatusReply, quota_bytes: u64) -> Row {
    let storage = storage_version(version);
    let newer = |title, cell: String| storage.is_some().then_some((title, cell));
    let (size, in_use) = (status.db_size_bytes, status.db_size_in_use_bytes);
    let free_percent = 100 - (in_use * 100).checked_div(size).unwrap_or(100).min(100);
    let cells = [
        Some(("ENDPOINT", endpoint.to_owned())),
        Some(("ID", format!("{:x}", status.header.member_id))),
        Some(("VERSION", status.version.clone())),
        storage.clone().map(|storage| ("STORAGE VERSION", storage)),
        Some(("DB SIZE", readable_size(size))),
        newer("IN USE", readable_size(in_use)),
        newer("PERCENTAGE NOT IN USE", format!("{free_percent}%")),
        newer("QUOTA", readable_size(quota_bytes)),
        Some(("IS LEADER", (status.leader == status.header.member_id).to_string())),
        Some(("IS LEARNER", status.is_learner.to_string())),
        Some(("RAFT TERM", status.raft_term.to_string())),
        Some(("RAFT INDEX", status.raft_index.to_string())),
        Some(("RAFT APPLIED INDEX", status.raft_applied_index.to_string())),
        Some(("ERRORS", status_errors(version, status).join(", "))),
        // A simulated cluster cannot start a downgrade.
        newer("DOWNGRADE TARGET VERSION", String::new()),
        newer("DOWNGRADE ENABLED", false.to_string()),
    ];
    cells.into_iter().flatten().collect()
}

/// Returns a row of `endpoint hashkv`. See [`hash_revision`].
pub fn hash(endpoint: &str, hash: u32, revision: Option<i64>) -> Row {
    let mut row = vec![("ENDPOINT", endpoint.to_owned()), ("HASH", hash.to_string())];
    row.extend(revision.map(|revision| ("HASH REVISION", revision.to_string())));
    row
}
