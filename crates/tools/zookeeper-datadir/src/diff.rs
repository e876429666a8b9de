//! Compares two trees, either from two directories or from one directory at two zxids.

use serde::Serialize;
use zookeeper::tree::{CONFIG, Node, Tree};

/// A node that differs between the trees.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Difference {
    /// The node's path.
    pub path: String,
    /// Which trees contain the node, and which fields differ.
    #[serde(flatten)]
    pub what: Differs,
}

/// How a node differs.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case", tag = "in")]
pub enum Differs {
    /// The node exists only in the first tree.
    First,
    /// The node exists only in the second tree.
    Second,
    /// The node exists in both trees, with different fields.
    Both {
        /// The names of the fields that differ.
        fields: Vec<&'static str>,
    },
}

/// Returns the nodes that differ, sorted by path. Ignores what each server writes locally: nodes below
/// `/zookeeper/quota`, and the `mtime` of `/zookeeper/config`, which is set at startup.
pub fn diff<'a>(first: &'a Tree, second: &'a Tree) -> impl Iterator<Item = Difference> + 'a {
    let (mut left, mut right) = (first.nodes().peekable(), second.nodes().peekable());
    let next = move || {
        loop {
            let order = match (left.peek(), right.peek()) {
                (None, None) => return None,
                (Some(_), None) => std::cmp::Ordering::Less,
                (None, Some(_)) => std::cmp::Ordering::Greater,
                (Some((a, _)), Some((b, _))) => a.cmp(b),
            };
            let one = if order.is_le() { left.next() } else { None };
            let other = if order.is_ge() { right.next() } else { None };
            let (path, what) = match (one, other) {
                (Some((path, _)), None) => (path, Differs::First),
                (None, Some((path, _))) => (path, Differs::Second),
                (Some((path, a)), Some((_, b))) => {
                    let mut fields = fields((first, a), (second, b));
                    fields.retain(|field| (path, *field) != (CONFIG, "mtime"));
                    if fields.is_empty() {
                        continue;
                    }
                    (path, Differs::Both { fields })
                }
                (None, None) => return None,
            };
            if !path.starts_with("/zookeeper/quota/") {
                let path = if path.is_empty() { "/" } else { path };
                return Some(Difference { path: path.into(), what });
            }
        }
    };
    std::iter::from_fn(next)
}

fn fields((first, a): (&Tree, &Node), (second, b): (&Tree, &Node)) -> Vec<&'static str> {
    let (x, y) = (&a.stat, &b.stat);
    let pairs = [
        ("data", a.data != b.data),
        ("acl", first.acl(a) != second.acl(b)),
        ("czxid", x.czxid != y.czxid),
        ("mzxid", x.mzxid != y.mzxid),
        ("pzxid", x.pzxid != y.pzxid),
        ("ctime", x.ctime != y.ctime),
        ("mtime", x.mtime != y.mtime),
        ("version", x.version != y.version),
        ("cversion", x.cversion != y.cversion),
        ("aversion", x.aversion != y.aversion),
        ("ephemeralOwner", x.ephemeral_owner != y.ephemeral_owner),
    ];
    pairs.into_iter().filter(|(_, differs)| *differs).map(|(name, _)| name).collect()
}
