//! Finds znodes whose children no client can list with the default `jute.maxbuffer`.

use phrase::{Phrase, say};
use zookeeper::request::LENGTH_MAX;
use zookeeper::tree::Tree;

/// Size of the length of a vector or a string.
const LENGTH_BYTES: usize = 4;
/// Size of a response header: xid, zxid and error.
const HEADER_BYTES: usize = 4 + 8 + 4;
/// Size of the stat that `getChildren2` appends.
const STAT_BYTES: usize = 68;

/// Returns a warning for each such znode. The client's own error does not name it.
pub(in super::super) fn unlistable(tree: &Tree) -> impl Iterator<Item = Phrase> {
    let parents = tree.nodes().filter(|(_, node)| node.children > 0);
    parents.filter_map(|(path, node)| {
        let names: usize = tree.children(path).map(|(name, _)| LENGTH_BYTES + name.len()).sum();
        let response = HEADER_BYTES + LENGTH_BYTES + names;
        let (path, with_stat) = (if path.is_empty() { "/" } else { path }, response + STAT_BYTES);
        (with_stat > LENGTH_MAX).then(|| {
            say!(
                "{path}: listing its {} children takes {response} bytes, or {with_stat} with the stat, so clients \
                 fail with \"Packet len … is out of range!\". Delete children, or set -Djute.maxbuffer={} on the \
                 clients",
                node.children,
                with_stat + 1
            )
        })
    })
}
