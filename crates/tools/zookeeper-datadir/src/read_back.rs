//! Checks that newly written files contain the intended state.
//!
//! Each tree is reduced to a checksum of its fields, independently of the snapshot writer, so only one tree is in
//! memory at a time.

use std::hash::Hash as _;

use phrase::{Phrase, say};
use zookeeper::Zxid;
use zookeeper::database::Database;
use zookeeper::tree::CONFIG;

/// A checksum of a database's contents.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Summary {
    last: Zxid,
    nodes: usize,
    /// Covers paths, data, access lists, stats and sessions.
    checksum: u32,
}

impl Summary {
    /// Ignores what a server sets at startup, as [`super::diff`] does.
    pub(super) fn of(Database { tree, sessions, last_processed }: &Database) -> Summary {
        let (mut sum, mut nodes) = (crc32fast::Hasher::new(), 0);
        for (path, node) in tree.nodes().filter(|(path, _)| !path.starts_with("/zookeeper/quota/"))
        {
            let stat = &node.stat;
            let mtime = if path == CONFIG { 0 } else { stat.mtime };
            (path, &node.data, stat.czxid.0, stat.mzxid.0, stat.pzxid.0, stat.ctime, mtime)
                .hash(&mut sum);
            (stat.version, stat.cversion, stat.aversion, stat.ephemeral_owner).hash(&mut sum);
            for acl in tree.acl(node).unwrap_or_default() {
                (acl.perms, &acl.scheme, &acl.id).hash(&mut sum);
            }
            nodes += 1;
        }
        sessions.iter().for_each(|session| session.hash(&mut sum));
        Summary { last: *last_processed, nodes, checksum: sum.finalize() }
    }

    /// Returns an error that describes any difference from the database that was read back.
    pub(super) fn compare(self, read: &Database) -> Result<(), Phrase> {
        let read = Summary::of(read);
        if read == self {
            return Ok(());
        }
        Err(say!(
            "znodes or sessions differ: expected {} znodes at transaction {}, found {} at {}",
            self.nodes,
            self.last,
            read.nodes,
            read.last
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn another_session_or_transaction_is_a_difference() {
        let expected = Summary::of(&Database::new());
        assert_eq!(expected.compare(&Database::new()), Ok(()));
        let mut with_session = Database::new();
        with_session.sessions.insert(7, 4000);
        assert!(expected.compare(&with_session).is_err(), "a session more");
        let later = Database { last_processed: Zxid(5), ..Database::new() };
        assert!(expected.compare(&later).is_err(), "a later transaction");
    }
}
