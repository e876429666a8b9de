//! Checks Z2.

use ::zookeeper::database::Database;
use phrase::say;
use sim_core::base::Node;
use sim_core::invariant::Invariant;

use super::number;
use crate::CheckResults;

/// Checks Z2: no ephemeral znode outlives its session.
pub(super) fn check_ephemerals(node: Node, database: &Database, results: &mut CheckResults) {
    let owners = database.tree.owners();
    let left = owners.iter().find(|owner| !database.sessions.contains_key(owner));
    results.check(Invariant::Z2, left.is_none(), &[node], number(database.last_processed), || {
        let owner = left.copied().unwrap_or_default();
        let path = database.tree.ephemerals(owner).next().unwrap_or_default();
        say!("{node}: session {owner:#x} has ended, but {path} still exists")
    });
}

#[cfg(test)]
mod tests {
    use ::zookeeper::Zxid;
    use ::zookeeper::txn::{Create, CreateKind, Header, Logged, Txn};

    use super::*;

    #[test]
    fn a_node_that_outlives_its_session_is_found() {
        let create = Create {
            path: "/left".into(),
            data: None,
            acl: None,
            kind: CreateKind::Node { is_ephemeral: true },
            parent_cversion: 1,
        };
        let header = Header { session: 7, zxid: Zxid(1), ..Header::default() };
        let mut database = Database::new();
        database.apply(&Logged { header, txn: Txn::Create(create), digest: None }, &mut |_, _| {});
        let results = &mut CheckResults::new();
        database.sessions.insert(7, 4000);
        check_ephemerals(Node(1), &database, results);
        assert!(!results.is_broken(Invariant::Z2), "its session is there");
        database.sessions.clear();
        check_ephemerals(Node(1), &database, results);
        assert_eq!(
            results.violations()[0].detail,
            "n1: session 0x7 has ended, but /left still exists"
        );
    }
}
