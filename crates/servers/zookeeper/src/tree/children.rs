//! Iterators over children and subtrees.

use std::ops::Bound;

use super::{Node, Tree, key, split};

impl Tree {
    /// The names of a node's children, in order.
    pub fn children(&self, path: &str) -> impl Iterator<Item = (&str, &Node)> {
        let below = format!("{}/", key(path));
        self.children_after(below.clone(), &below)
    }

    /// Like `children`, but takes a path with a trailing `/` and starts after a given path.
    fn children_after<'a>(
        &'a self,
        below: String,
        after: &str,
    ) -> impl Iterator<Item = (&'a str, &'a Node)> + use<'a> {
        let from = |bound: Bound<&str>| self.nodes.range::<str>((bound, Bound::Unbounded));
        let mut rows = from(Bound::Excluded(after));
        std::iter::from_fn(move || {
            loop {
                let (path, node) = rows.next()?;
                let name = path.strip_prefix(&below)?;
                let Some((child, _)) = name.split_once('/') else { return Some((name, node)) };
                // Skip the child's descendants: '0' follows '/'.
                rows = from(Bound::Included(&format!("{below}{child}0")));
            }
        })
    }

    /// Returns every node in depth-first order. This differs from table order, where `/a-b` sorts between `/a` and
    /// `/a/c`.
    pub fn walk(&self) -> impl Iterator<Item = (&str, &Node)> {
        let first = self.nodes.iter().next().map(|(path, node)| (&**path, node));
        std::iter::successors(first, |(path, _)| self.next_in_walk(path))
    }

    fn next_in_walk(&self, path: &str) -> Option<(&str, &Node)> {
        if let Some(child) = self.below(path).next() {
            return Some(child);
        }
        let mut done = path;
        loop {
            let (parent, _) = split(done)?;
            let below = format!("{parent}/");
            if let Some((name, _)) = self.children_after(below.clone(), done).next() {
                return self.nodes_from(Bound::Included(&format!("{below}{name}"))).next();
            }
            done = parent;
        }
    }

    /// Returns a node's descendants, excluding the node itself.
    pub fn below(&self, path: &str) -> impl DoubleEndedIterator<Item = (&str, &Node)> {
        let path = key(path);
        let (first, end) = (format!("{path}/"), format!("{path}0"));
        let range = self.nodes.range::<str>((Bound::Excluded(&*first), Bound::Excluded(&*end)));
        range.map(|(path, node)| (&**path, node))
    }
    /// Returns the nodes from a path onward, in table order.
    pub fn nodes_from(&self, from: Bound<&str>) -> impl Iterator<Item = (&str, &Node)> {
        let nodes = self.nodes.range::<str>((from, Bound::Unbounded));
        nodes.map(|(path, node)| (&**path, node))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tree::{AclId, Loader};

    #[test]
    fn a_drawn_tree_has_children_right_behind_their_parents() {
        let paths = ["", "/a", "/a-b", "/a/c", "/a/c-d", "/a/c/e", "/a0", "/b"];
        let mut loader = Loader::default();
        for path in paths {
            let node = Node::new(None, AclId::OPEN, crate::stat::Stat::default());
            loader.node(path.to_owned(), node).expect("parents come first");
        }
        let tree = loader.finish();
        let walked: Vec<&str> = tree.walk().map(|(path, _)| path).collect();
        assert_eq!(walked, ["", "/a", "/a/c", "/a/c/e", "/a/c-d", "/a-b", "/a0", "/b"]);
        assert_eq!(walked.len(), tree.len(), "each of them once");
    }
}
