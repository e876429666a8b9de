//! The state that ZooKeeper retains from a snapshot that it failed to read.
//!
//! Before it tries the next older snapshot, ZooKeeper clears the nodes, but not the sessions or the list of ephemeral
//! nodes. A node that only the damaged snapshot marks as ephemeral is therefore deleted when its supposed session ends.
//! A session that never existed ends at startup.

use ordered::Map;

use crate::tree::Tree;

/// The sessions and ephemeral owners read from a snapshot before the error.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Remains {
    /// The session IDs.
    pub sessions: Vec<i64>,
    /// The `ephemeralOwner` and path of each node that has an owner.
    pub owned: Vec<(i64, String)>,
}

impl Remains {
    pub(super) fn of(sessions: &Map<i64, i32>, tree: &Tree) -> Remains {
        let owners = tree.nodes().map(|(path, node)| (node.stat.ephemeral_owner, path));
        let owned = owners.filter(|(owner, path)| *owner != 0 && !path.is_empty());
        Remains {
            sessions: sessions.iter().map(|(id, _)| *id).collect(),
            owned: owned.map(|(owner, path)| (owner, path.to_owned())).collect(),
        }
    }
}
