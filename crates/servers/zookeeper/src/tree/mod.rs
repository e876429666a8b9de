//! The data tree, and how transactions change it.
//!
//! Nodes are stored in one table, sorted bytewise by path. A parent precedes its children, and a subtree is one range
//! (`/a/` to `/a0`), so listings, sizes and snapshots are range scans. The root's path is empty, as in snapshots;
//! callers may also pass `/`.
//!
//! Clones share all unchanged nodes.

mod acl_cache;
mod apply;
mod children;
mod digest;
mod load;
mod missing_acl;
mod node;
mod quota;

use std::sync::Arc;

use bytes::Bytes;
use ordered::{Set, SharedMap, SharedSet};

pub use acl_cache::AclId;
pub use apply::{Applied, Change, ChangeKind, Outcome};
pub use load::{LoadError, Loader};
pub use node::Node;
pub use quota::{Quota, Usage};

use crate::acl::Acl;
use crate::stat::{ClientStat, Owner, Stat};
use acl_cache::AclCache;

/// The root of the server's reserved nodes.
pub const ZOOKEEPER: &str = "/zookeeper";
/// The root of the quota nodes.
pub const QUOTA: &str = "/zookeeper/quota";
/// The node that stores the ensemble configuration.
pub const CONFIG: &str = "/zookeeper/config";

/// The data tree.
#[derive(Debug, Clone, Default)]
pub struct Tree {
    nodes: SharedMap<Arc<str>, Node>,
    acls: AclCache,
    /// Ephemeral nodes, by session.
    ephemerals: SharedSet<(i64, Arc<str>)>,
    /// Containers and TTL nodes.
    transient: SharedSet<Arc<str>>,
    /// Sessions whose ID also encodes a TTL, which happens on server 255. Their nodes are in `transient`.
    ttl_like_sessions: Set<i64>,
    /// The paths that have a quota.
    quotas: Set<Arc<str>>,
    /// The sum of the nodes' digests.
    digest: i64,
    /// The size of the nodes' paths and data.
    bytes: usize,
    /// See [`ServerConfig::forgets_acls`](crate::server::ServerConfig::forgets_acls).
    pub(crate) forgets_acls: bool,
}

impl Tree {
    /// Returns the tree of a server that starts with an empty directory.
    pub fn new() -> Tree {
        let mut tree = Tree::default();
        for path in ["", ZOOKEEPER, QUOTA] {
            let node = Node::new(Some(Bytes::new()), AclId::OPEN, Stat::default());
            tree.count_child(path, 1);
            tree.insert(path.into(), node);
        }
        // Upstream sets this ACL with version -1.
        let stat = Stat { aversion: -1, ..Stat::default() };
        let acl = tree.acls.id_of(Some(&[Acl::world(Acl::READ)]));
        tree.count_child(CONFIG, 1);
        tree.insert(CONFIG.into(), Node::new(Some(Bytes::new()), acl, stat));
        tree
    }

    /// Returns the number of nodes, including the root and the reserved nodes.
    pub fn len(&self) -> usize {
        self.nodes.len()
    }

    /// Returns the size of all paths and data. The root counts twice, as in `zk_approximate_data_size`.
    pub fn approximate_bytes(&self) -> usize {
        // The root has the first key. A lookup would compare keys, and this runs after every write.
        let root = self.nodes.first_key_value().filter(|(path, _)| path.is_empty());
        self.bytes + root.map_or(0, |(_, root)| "/".len() + root.data_len())
    }

    /// Whether the tree lacks even a root.
    pub fn is_empty(&self) -> bool {
        self.nodes.is_empty()
    }

    /// The node at a path.
    pub fn node(&self, path: &str) -> Option<&Node> {
        self.nodes.get(key(path))
    }

    /// Every node with its path, parents before their children; the root's path is empty.
    pub fn nodes(&self) -> impl DoubleEndedIterator<Item = (&str, &Node)> {
        self.nodes.iter().map(|(path, node)| (&**path, node))
    }

    /// Returns a node's ACL, or `None` if a damaged or fuzzy snapshot lacks it.
    pub fn acl(&self, node: &Node) -> Option<&[Acl]> {
        self.acls.get(node.acl)
    }

    /// Returns the ACLs in use, sorted by ID.
    pub fn acls(&self) -> impl Iterator<Item = (AclId, &[Acl])> {
        self.acls.iter()
    }

    /// The digest of the whole tree, as transactions contain it.
    pub fn digest(&self) -> i64 {
        self.digest
    }

    /// Returns the paths of a session's ephemeral nodes.
    pub fn ephemerals(&self, session: i64) -> impl Iterator<Item = &str> {
        let of_session = self.ephemerals.range((session, Arc::from(""))..);
        let indexed = of_session.take_while(move |(owner, _)| *owner == session);
        let is_ttl_like = self.ttl_like_sessions.contains(&session);
        let ttl_like = is_ttl_like.then(|| self.transient()).into_iter().flatten();
        let ttl_like = ttl_like.filter(move |(_, node)| node.stat.ephemeral_owner == session);
        indexed.map(|(_, path)| &**path).chain(ttl_like.map(|(path, _)| path))
    }

    /// Returns a node's lifetime. Unlike [`Stat::owner`], this recognizes a session whose ID looks like a TTL.
    pub fn owner(&self, node: &Node) -> Owner {
        let field = node.stat.ephemeral_owner;
        if self.ttl_like_sessions.contains(&field) {
            Owner::Session(field)
        } else {
            node.stat.owner()
        }
    }

    /// Like [`Node::client_stat`], with the owner from [`Tree::owner`].
    pub fn client_stat(&self, node: &Node) -> ClientStat {
        let stat = node.client_stat();
        let Owner::Session(ephemeral_owner) = self.owner(node) else { return stat };
        ClientStat { ephemeral_owner, ..stat }
    }

    /// Records that an ID belongs to a session.
    pub(crate) fn note_session(&mut self, session: i64) {
        if let Owner::Ttl(_) = Owner::decode(session) {
            self.ttl_like_sessions.insert(session);
        }
    }

    /// Containers and nodes with a TTL.
    pub fn transient(&self) -> impl Iterator<Item = (&str, &Node)> {
        self.transient.iter().filter_map(|path| Some((&**path, self.node(path)?)))
    }

    /// Sessions that own nodes.
    pub fn owners(&self) -> Vec<i64> {
        let mut owners: Vec<i64> = self.ephemerals.iter().map(|(owner, _)| *owner).collect();
        owners.dedup();
        owners
    }
}

/// Converts a path to its table key.
fn key(path: &str) -> &str {
    if path == "/" { "" } else { path }
}

/// Splits a path into parent and name. Returns `None` for the root or an invalid path.
pub fn split(path: &str) -> Option<(&str, &str)> {
    let (parent, name) = path.rsplit_once('/')?;
    (!name.is_empty()).then_some((parent, name))
}
