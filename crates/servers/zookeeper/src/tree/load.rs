//! Builds a tree node by node, and maintains its indexes.

use std::sync::Arc;

use super::{AclId, Node, Tree, digest, split};
use crate::acl::Acl;
use crate::stat::Owner;

/// A node that appears before its parent.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("Invalid Datatree, unable to find parent {parent} of path {path}")]
pub struct LoadError {
    /// The node's path.
    pub path: String,
    /// The missing parent's path.
    pub parent: String,
}

/// Collects what a snapshot contains.
#[derive(Debug, Default)]
pub struct Loader {
    tree: Tree,
    /// The parent of the latest nodes, and the number of its children not yet counted. Siblings usually arrive
    /// together.
    parent: Option<(String, i32)>,
}

impl Loader {
    /// Adds an ACL. Call this before adding nodes that use it.
    pub fn acl(&mut self, id: AclId, acl: Vec<Acl>) {
        self.tree.acls.define(id, acl.into());
    }

    /// Adds a node. Its parent must have been added.
    pub fn node(&mut self, path: String, node: Node) -> Result<(), LoadError> {
        let parent = split(&path).map(|(parent, _)| parent);
        match (parent, &mut self.parent) {
            (None, _) if path.is_empty() => {}
            (Some(parent), Some((last, children))) if last == parent => *children += 1,
            (Some(parent), _) if self.tree.nodes.contains_key(parent) => {
                self.count_children();
                self.parent = Some((parent.to_owned(), 1));
            }
            _ => {
                let parent = parent.unwrap_or_default().to_owned();
                return Err(LoadError { path, parent });
            }
        }
        self.tree.acls.add(node.acl);
        self.tree.insert(path.into(), node);
        Ok(())
    }

    fn count_children(&mut self) {
        if let Some((parent, children)) = self.parent.take()
            && let Some(parent) = self.tree.nodes.get_mut(&*parent)
        {
            parent.children += children;
        }
    }

    /// Returns the tree, after dropping unused ACLs and recomputing quota usage.
    pub fn finish(mut self) -> Tree {
        self.count_children();
        self.tree.acls.purge();
        self.tree.find_quotas();
        self.tree
    }
}

impl Tree {
    /// Inserts a node that its parent has already counted.
    pub(super) fn insert(&mut self, path: Arc<str>, node: Node) {
        let (path, node) = self.counted(path, node);
        if let Some(replaced) = self.nodes.insert(path.clone(), node) {
            // Only a damaged snapshot contains a path twice.
            self.forget(&path, &replaced);
            let owner = self.nodes.get(&*path).map_or(Owner::Nobody, |node| node.stat.owner());
            self.note_owner(owner, &path);
        }
    }

    /// Updates the digest and the indexes for a node that is about to be inserted.
    pub(super) fn counted(&mut self, path: Arc<str>, mut node: Node) -> (Arc<str>, Node) {
        node.digest = digest::of(&path, &node);
        self.digest = self.digest.wrapping_add(node.digest.into());
        self.bytes += path.len() + node.data_len();
        self.note_owner(node.stat.owner(), &path);
        (path, node)
    }

    fn note_owner(&mut self, owner: Owner, path: &Arc<str>) {
        match owner {
            Owner::Nobody => {}
            Owner::Session(session) => {
                self.ephemerals.insert((session, path.clone()));
            }
            Owner::Container | Owner::Ttl(_) => {
                self.transient.insert(path.clone());
            }
        }
    }

    /// Removes a node.
    pub(super) fn remove(&mut self, path: &str) {
        if let Some(node) = self.nodes.remove(path) {
            self.forget(path, &node);
        }
    }

    /// Updates the digest and the indexes for a removed node.
    fn forget(&mut self, path: &str, node: &Node) {
        self.digest = self.digest.wrapping_sub(node.digest.into());
        self.bytes -= path.len() + node.data_len();
        match node.stat.owner() {
            Owner::Nobody => {}
            Owner::Session(session) => {
                self.ephemerals.remove(&(session, path.into()));
            }
            Owner::Container | Owner::Ttl(_) => {
                self.transient.remove(path);
            }
        }
        self.acls.release(node.acl);
        self.count_child(path, -1);
    }

    /// Adjusts the parent's child count. Returns whether the parent exists.
    pub(super) fn count_child(&mut self, path: &str, change: i32) -> bool {
        let parent = split(path).and_then(|(parent, _)| self.nodes.get_mut(parent));
        parent.map(|parent| parent.children += change).is_some()
    }
}
