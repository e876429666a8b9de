//! Handles nodes whose ACL is missing from a damaged or fuzzy snapshot.
//!
//! ZooKeeper loads such nodes, and fails whenever it needs their ACL. Since 3.8.4 and 3.9.2, it also needs the ACL to
//! notify watchers when it applies a transaction, so replaying such a transaction prevents startup.

use super::{AclId, Tree, split};
use crate::acl::Acl;
use crate::txn::{Create, Txn};

impl Tree {
    /// The paths of all nodes without an access list.
    pub fn without_acl(&self) -> impl Iterator<Item = &str> {
        self.nodes().filter(|(_, node)| self.acl(node).is_none()).map(|(path, _)| path)
    }

    /// Returns the ID of a missing ACL that the transaction needs.
    pub fn missing_acl(&self, session: i64, txn: &Txn) -> Option<AclId> {
        let of_parent = |path: &str| self.missing_at(split(path)?.0);
        let of_deleted = |path: &str| of_parent(path).or_else(|| self.missing_at(path));
        match txn {
            Txn::Create(Create { path, .. }) => of_parent(path),
            Txn::Delete { path, .. } => of_deleted(path),
            Txn::SetData { path, .. } => self.missing_at(path),
            Txn::CloseSession { paths } => {
                let listed = paths.iter().flatten().map(String::as_str);
                listed.chain(self.ephemerals(session)).find_map(of_deleted)
            }
            Txn::Multi(operations) => {
                operations.iter().find_map(|one| self.missing_acl(session, one))
            }
            Txn::CreateSession { .. }
            | Txn::Error { .. }
            | Txn::SetAcl { .. }
            | Txn::Check { .. }
            | Txn::Undone { .. } => None,
        }
    }

    fn missing_at(&self, path: &str) -> Option<AclId> {
        let node = self.node(path)?;
        self.acl(node).is_none().then_some(node.acl)
    }

    /// Takes the missing ACLs from another version of the tree. Takes none unless it has them all, because a new ACL
    /// may get the ID that a remaining node refers to.
    pub(crate) fn adopt_acls(&mut self, other: &Tree) {
        let known = |path: &str| {
            let (ours, theirs) = (self.node(path)?.stat, other.node(path)?);
            let is_same = (ours.czxid, ours.aversion) == (theirs.stat.czxid, theirs.stat.aversion);
            Some((path.to_owned(), other.acl(theirs).filter(|_| is_same)?))
        };
        let acls: Option<Vec<(String, &[Acl])>> = self.without_acl().map(known).collect();
        for (path, acl) in acls.unwrap_or_default() {
            let acl = self.acls.id_of(Some(acl));
            // The node was just found.
            let _ = self.change(&path, |node| node.acl = acl);
        }
    }

    /// Gives each node without an ACL a superuser-only ACL, and returns the paths of these nodes.
    pub fn close_without_acl(&mut self) -> Vec<String> {
        let paths: Vec<String> = self.without_acl().map(str::to_owned).collect();
        for path in &paths {
            let acl = self.acls.id_of(Some(&[Acl::world(0)]));
            // The node was just found.
            let _ = self.change(path, |node| node.acl = acl);
        }
        paths
    }
}
