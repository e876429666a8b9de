//! Reads the data that a ZooKeeper server serves.

use ::zookeeper::tree::{Node as Znode, Tree};
use bytes::Bytes;
use xxhash_rust::xxh3::xxh3_64_with_seed;

use crate::engine::Server;
use crate::engine::data::{Data, Item};

pub(super) fn data(server: &Server) -> Option<Data> {
    let tree = &server.zookeeper().server().view().database().filter(|_| server.is_serving())?.tree;
    // Each server maintains its own copy of these nodes.
    let is_own = |path: &str| {
        path == "/zookeeper/config"
            || path.starts_with("/zookeeper/quota/") && path.ends_with("/zookeeper_stats")
    };
    let nodes = tree.nodes().filter(|(path, _)| !is_own(path));
    let mut items: Vec<Item> = nodes.map(|(path, node)| item(tree, path, node)).collect();
    ordered::sort_by(&mut items, |one, other| one.key.cmp(&other.key));
    let mut members = server.members();
    ordered::sort_by_key(&mut members, |(node, _)| *node);
    Some(Data { items, members, revision: None, compacted: 0 })
}

fn item(tree: &Tree, path: &str, node: &Znode) -> Item {
    let add = |hash, bytes: &[u8]| xxh3_64_with_seed(bytes, hash);
    let acl = tree.acl(node).unwrap_or_default().iter();
    Item {
        key: Bytes::copy_from_slice(path.as_bytes()),
        value: node.data.clone().unwrap_or_default(),
        modified: node.stat.mzxid.0,
        attributes: acl.fold(node.stat.version.cast_unsigned().into(), |hash, acl| {
            add(hash, acl.to_string().as_bytes())
        }),
        is_transient: node.stat.ephemeral_owner != 0,
    }
}
