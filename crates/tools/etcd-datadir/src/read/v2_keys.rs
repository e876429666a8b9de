//! Lists the v2 keys, which are in the `.snap` file and the WAL instead of the database.

use ordered::SharedSet;

use super::request::v2_request;
use super::wal::log_outline;
use super::{members, snap};
use crate::DataDir;
use etcd::membership::Cluster;
use etcd::v2store::{KEYS_PREFIX, Node};

/// Whether the snapshot has v2 keys, or the WAL after it has requests for them.
pub(crate) fn may_have_keys(cluster: &Cluster) -> bool {
    cluster.v2().has_keys() || cluster.v2().not_applied() > 0
}

/// The paths of all v2 keys: the newest snapshot with the WAL's changes applied.
pub(crate) fn keys(directory: &DataDir) -> SharedSet<String> {
    let cluster = members::newest(directory).unwrap_or_default();
    let mut keys = SharedSet::new();
    if let Some(top) = cluster.v2().get(KEYS_PREFIX) {
        top.children().for_each(|(_, node)| add(node, &mut keys));
    }
    for request in log_outline(directory).iter().filter_map(v2_request) {
        let path = String::from_utf8_lossy(&request.path);
        let Some(path) = path.strip_prefix(KEYS_PREFIX).filter(|path| path.starts_with('/')) else {
            continue;
        };
        match &request.method[..] {
            b"PUT" | b"POST" => _ = keys.insert(path.to_owned()),
            b"DELETE" => remove(path, &mut keys),
            _ => {}
        }
    }
    keys
}

/// Whether the WAL writes or deletes a v2 key after the newest snapshot.
pub(crate) fn has_logged_writes(directory: &DataDir) -> bool {
    let newest = snap::files(directory).rev().find_map(|file| snap::read(file).ok());
    let covered = newest.map_or(0, |snapshot| snapshot.metadata.index);
    let log = log_outline(directory);
    log.iter().filter(|entry| entry.index > covered).filter_map(v2_request).any(|request| {
        request.path.starts_with(KEYS_PREFIX.as_bytes())
            && matches!(&request.method[..], b"PUT" | b"POST" | b"DELETE")
    })
}

/// Adds the keys at and below a node.
fn add(node: &Node, keys: &mut SharedSet<String>) {
    let mut children = node.children().peekable();
    if children.peek().is_none() {
        keys.insert(node.path().trim_start_matches(KEYS_PREFIX).to_owned());
    }
    children.for_each(|(_, child)| add(child, keys));
}

/// Removes a key, or a directory with all keys below it.
fn remove(path: &str, keys: &mut SharedSet<String>) {
    keys.remove(path);
    let directory = format!("{path}/");
    let below = keys.range(directory.clone()..).take_while(|key| key.starts_with(&directory));
    let below: Vec<String> = below.cloned().collect();
    for key in below {
        keys.remove(&key);
    }
}
