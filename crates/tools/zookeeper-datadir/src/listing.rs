//! Node listings and subtree sizes for the CLI and the web app.

use serde::Serialize;
use zookeeper::tree::{Node, Tree};
use zookeeper::{Acl, Owner, Zxid};

use super::log_record::Base64;

/// A node with its data, stat and ACL, as clients see it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct NodeSummary {
    /// The node's path.
    pub path: String,
    /// The node's data; `None` is null.
    pub data: Base64,
    /// The transaction that created the node.
    pub czxid: Zxid,
    /// The last transaction that set the node's data.
    pub mzxid: Zxid,
    /// The last transaction that created or deleted a child.
    pub pzxid: Zxid,
    /// Creation time, in milliseconds since the Unix epoch.
    pub ctime: i64,
    /// Time of the last data change, in milliseconds since the Unix epoch.
    pub mtime: i64,
    /// Number of data changes.
    pub version: i32,
    /// Number of child creations and deletions.
    pub cversion: i32,
    /// Number of ACL changes.
    pub aversion: i32,
    /// The session ID that owns an ephemeral node, in hexadecimal.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ephemeral_owner: Option<String>,
    /// Whether the node is a container.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_container: bool,
    /// The TTL, if the node has one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ttl_ms: Option<i64>,
    /// Data size in bytes.
    pub data_length: usize,
    /// Number of direct children.
    pub num_children: i32,
    /// The ACL, or `None` if a damaged snapshot lacks it.
    pub acl: Option<Vec<Acl>>,
}

impl NodeSummary {
    /// Summarizes a node of `tree`.
    pub fn of(tree: &Tree, path: &str, node: &Node) -> NodeSummary {
        let (stat, owner) = (&node.stat, tree.owner(node));
        NodeSummary {
            path: if path.is_empty() { "/".into() } else { path.into() },
            data: Base64(node.data.clone()),
            czxid: stat.czxid,
            mzxid: stat.mzxid,
            pzxid: stat.pzxid,
            ctime: stat.ctime,
            mtime: stat.mtime,
            version: stat.version,
            cversion: stat.shown_cversion(node.children),
            aversion: stat.aversion,
            ephemeral_owner: match owner {
                Owner::Session(session) => Some(format!("{session:#x}")),
                Owner::Nobody | Owner::Container | Owner::Ttl(_) => None,
            },
            is_container: owner == Owner::Container,
            ttl_ms: match owner {
                Owner::Ttl(ms) => Some(ms),
                Owner::Nobody | Owner::Container | Owner::Session(_) => None,
            },
            data_length: node.data_len(),
            num_children: node.children,
            acl: tree.acl(node).map(<[Acl]>::to_vec),
        }
    }
}

/// The size of a node and all its descendants.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Subtree {
    /// The node's path.
    pub path: String,
    /// Number of nodes, including the subtree's root.
    pub nodes: u64,
    /// Bytes of data and paths, as the server counts them.
    pub bytes: u64,
}

/// Returns the subtrees under `path`, down to `depth_max`, largest first.
pub fn largest(tree: &Tree, path: &str, depth_max: usize) -> Vec<Subtree> {
    let top = path.trim_end_matches('/');
    let depth = |path: &str| path[top.len()..].matches('/').count();
    let mut found = ordered::Map::<&str, (u64, u64)>::new();
    let own = tree.node(path).map(|node| (top, node));
    for (path, node) in own.into_iter().chain(tree.below(path)) {
        let bytes = (path.len() + node.data_len()) as u64;
        let mut ancestor = Some(path);
        while let Some(path) = ancestor {
            if depth(path) <= depth_max {
                let (nodes, sum) = found.get_or_default(path);
                *nodes += 1;
                *sum += bytes;
            }
            ancestor = if path == top { None } else { path.rfind('/').map(|slash| &path[..slash]) };
        }
    }
    let subtree = |(path, (nodes, bytes)): (&str, (u64, u64))| {
        let path = if path.is_empty() { "/" } else { path };
        Subtree { path: path.into(), nodes, bytes }
    };
    let mut subtrees: Vec<Subtree> = found.into_iter().map(subtree).collect();
    ordered::sort_by(&mut subtrees, |a, b| b.bytes.cmp(&a.bytes).then(a.path.cmp(&b.path)));
    subtrees
}
