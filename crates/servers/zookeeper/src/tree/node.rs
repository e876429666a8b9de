//! A node of the data tree.

use bytes::Bytes;

use super::AclId;
use crate::stat::{ClientStat, Stat};

/// A node, without its path.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Node {
    /// The data. `None` (null) differs from empty data.
    pub data: Option<Bytes>,
    /// The ID of the node's ACL.
    pub acl: AclId,
    /// The persistent metadata.
    pub stat: Stat,
    /// Number of direct children.
    pub children: i32,
    /// The node's contribution to the tree digest.
    pub(super) digest: u32,
}

impl Node {
    /// A node without children.
    pub fn new(data: Option<Bytes>, acl: AclId, stat: Stat) -> Node {
        Node { data, acl, stat, children: 0, digest: 0 }
    }

    /// Returns the stat that clients see.
    pub fn client_stat(&self) -> ClientStat {
        self.stat.for_client(self.data_len(), self.children)
    }

    /// Returns the data size in bytes.
    pub fn data_len(&self) -> usize {
        self.data.as_ref().map_or(0, Bytes::len)
    }
}
