//! `get --write-out=fields`, in parts, so that a caller can stream the keys. No part ends with a line break.

use etcd::proto::go::quote;
use etcd::request::{KeyValue, ResponseHeader};

/// Returns the lines before the keys.
pub fn header(header: &ResponseHeader) -> String {
    let ResponseHeader { cluster_id, member_id, revision, raft_term } = header;
    format!(
        "\"ClusterID\" : {cluster_id}\n\"MemberID\" : {member_id}\n\"Revision\" : {revision}\n\"RaftTerm\" : {raft_term}"
    )
}

/// Returns the lines of one key.
pub fn pair(pair: &KeyValue) -> String {
    let KeyValue { key, create_revision, mod_revision, version, value, lease } = pair;
    format!(
        "\"Key\" : {}\n\"CreateRevision\" : {create_revision}\n\"ModRevision\" : {mod_revision}\n\
         \"Version\" : {version}\n\"Value\" : {}\n\"Lease\" : {lease}",
        quote(key),
        quote(value)
    )
}

/// Returns the lines after the keys.
pub fn footer(more: bool, count: i64) -> String {
    format!("\"More\" : {more}\n\"Count\" : {count}")
}
