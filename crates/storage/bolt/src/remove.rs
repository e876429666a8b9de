//! Deletes a bucket and frees its pages, including those of nested buckets.
//!
//! The walk uses an explicit stack because buckets can be nested to any depth. Source: bbolt 1.3.6 `bucket.go`
//! (`DeleteBucket`, `free`).

use super::node::NodeId;
use super::page::{Page, u64_at};
use super::page_or_node::PageOrNode;
use super::tx::{BucketId, Tx, sound};

/// A bucket to free.
enum Tree {
    Open(BucketId),
    /// The root page of a bucket that the transaction has not opened.
    Closed(u64),
}

/// A page to free.
enum Visit {
    Page(u64),
    Inline(Page),
    Node(NodeId),
}

impl Tx {
    /// Frees all pages of a bucket and its nested buckets.
    pub(super) fn free_bucket(&mut self, bucket: BucketId) {
        let mut trees = vec![Tree::Open(bucket)];
        while let Some(tree) = trees.pop() {
            let mut to_visit = Vec::new();
            match tree {
                Tree::Open(id) => {
                    to_visit.push(self.visit_root(id));
                    trees.extend(self.open(id).buckets.values().map(|id| Tree::Open(*id)));
                }
                Tree::Closed(root) => to_visit.push(Visit::Page(root)),
            }
            while let Some(visit) = to_visit.pop() {
                self.free_place(&tree, &visit, &mut to_visit, &mut trees);
            }
            if let Tree::Open(id) = tree {
                self.buckets[id.0].is_deleted = true;
            }
        }
    }

    /// Frees one page of a bucket and queues its children.
    fn free_place(
        &mut self,
        tree: &Tree,
        visit: &Visit,
        to_visit: &mut Vec<Visit>,
        trees: &mut Vec<Tree>,
    ) {
        let current = match visit {
            Visit::Page(id) => PageOrNode::Page(sound(self.file.page(*id))),
            Visit::Inline(page) => PageOrNode::Page(page.clone()),
            Visit::Node(node) => PageOrNode::Node(&self.nodes[node.0]),
        };
        let known = |child: u64| match tree {
            Tree::Open(id) => self.open(*id).nodes.get(&child).copied(),
            Tree::Closed(_) => None,
        };
        for position in 0..current.len() {
            if !current.is_leaf() {
                let child = current.child(position);
                to_visit.push(known(child).map_or(Visit::Page(child), Visit::Node));
                continue;
            }
            let element = current.element(position).expect("a position in the leaf");
            let is_open = matches!(tree, Tree::Open(id)
                if self.open(*id).buckets.contains_key(&element.key));
            if element.is_bucket && !is_open && u64_at(&element.value, 0) != 0 {
                trees.push(Tree::Closed(u64_at(&element.value, 0)));
            }
        }
        if let Some((first, pages)) = current.extent() {
            self.free.free(first, pages);
        }
    }

    fn visit_root(&self, bucket: BucketId) -> Visit {
        let open = self.open(bucket);
        match (open.root_node, &open.inline) {
            (Some(node), _) => Visit::Node(node),
            (None, Some(page)) => Visit::Inline(page.clone()),
            (None, None) => Visit::Page(open.root),
        }
    }
}
