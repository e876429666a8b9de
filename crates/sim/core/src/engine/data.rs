//! The data that a server serves, in a form that is the same for all engines.

use bytes::Bytes;
use xxhash_rust::xxh3::xxh3_64_with_seed;

use crate::base::Node;

/// What clients can read from a server.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Data {
    /// The keys or nodes, sorted by key.
    pub items: Vec<Item>,
    /// The members, sorted, each with whether it votes.
    pub members: Vec<(Node, bool)>,
    /// The store's revision, if the engine has revisions.
    pub revision: Option<i64>,
    /// The revision up to which the history is compacted, or 0.
    pub compacted: i64,
}

/// A key or node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Item {
    /// The key or path.
    pub key: Bytes,
    /// The value.
    pub value: Bytes,
    /// The revision or zxid that wrote the value.
    pub modified: i64,
    /// A hash of the other attributes that clients can read, such as the version and the ACL.
    pub(crate) attributes: u64,
    /// Whether it can disappear without a request, because it belongs to a lease or a session, or has a TTL.
    pub is_transient: bool,
}

impl Data {
    /// Looks up an item by its key.
    pub fn item(&self, key: &[u8]) -> Option<&Item> {
        let at = self.items.binary_search_by(|item| item.key[..].cmp(key)).ok()?;
        self.items.get(at)
    }

    /// Returns the items that only a request removes.
    pub fn lasting(&self) -> impl Iterator<Item = &Item> {
        self.items.iter().filter(|item| !item.is_transient)
    }

    /// Hashes the lasting items, the members and the compact revision. Scenarios contain this hash, so it must not
    /// change between releases.
    pub fn hash(&self) -> u64 {
        let add = |hash, bytes: &[u8]| xxh3_64_with_seed(bytes, hash);
        let members =
            self.members.iter().fold(self.compacted.cast_unsigned(), |hash, (node, votes)| {
                add(add(hash, &node.0.to_be_bytes()), &[u8::from(*votes)])
            });
        self.lasting().fold(members, |hash, item| {
            add(add(add(hash, &item.key), &item.value), &item.attributes.to_be_bytes())
        })
    }
}

impl Item {
    /// Whether a client would read the same. The same request can get another revision or zxid in another run.
    pub fn reads_as(&self, other: &Item) -> bool {
        self.value == other.value && self.attributes == other.attributes
    }
}
