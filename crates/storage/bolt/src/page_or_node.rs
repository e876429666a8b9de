//! A transaction's view of a page, which is either unchanged in the file or loaded as a node.

use std::ops::Bound;

use super::PageKind;
use super::node::{Inode, Node};
use super::page::Page;
use super::tx::{Element, sound};

/// An unchanged page or a node.
#[derive(Clone)]
pub(super) enum PageOrNode<'a> {
    Page(Page),
    Node(&'a Node),
}

impl PageOrNode<'_> {
    pub(super) fn len(&self) -> usize {
        match self {
            PageOrNode::Page(page) => page.len(),
            PageOrNode::Node(node) => node.inodes.len(),
        }
    }

    pub(super) fn is_leaf(&self) -> bool {
        match self {
            PageOrNode::Page(page) => page.kind == PageKind::Leaf,
            PageOrNode::Node(node) => node.is_leaf,
        }
    }

    /// In a leaf, the first element at or after `from`. In a branch, the child to descend into.
    pub(super) fn position(&self, from: Bound<&[u8]>) -> usize {
        let is_below = |key: &[u8]| match from {
            Bound::Included(from) if self.is_leaf() => key < from,
            Bound::Included(from) | Bound::Excluded(from) => key <= from,
            Bound::Unbounded => false,
        };
        let below = match self {
            PageOrNode::Page(page) => sound(page.partition(is_below)),
            PageOrNode::Node(node) => node.inodes.partition_point(|inode| is_below(&inode.key)),
        };
        if self.is_leaf() { below } else { below.saturating_sub(1) }
    }

    pub(super) fn child(&self, position: usize) -> u64 {
        match self {
            PageOrNode::Page(page) => sound(page.branch(position)).child,
            PageOrNode::Node(node) => node.inodes[position].page,
        }
    }

    pub(super) fn element(&self, position: usize) -> Option<Element> {
        match self {
            PageOrNode::Page(page) if position < page.len() => {
                let element = sound(page.leaf(position));
                let (key, value) = (element.key, element.value);
                Some(Element { key, value, is_bucket: element.is_bucket })
            }
            PageOrNode::Page(_) => None,
            PageOrNode::Node(node) => {
                let Inode { key, value, is_bucket, .. } = node.inodes.get(position)?.clone();
                Some(Element { key, value, is_bucket })
            }
        }
    }

    /// The first page ID and the number of pages in the file.
    pub(super) fn extent(&self) -> Option<(u64, u64)> {
        let (first, pages) = match self {
            PageOrNode::Page(page) => (page.id, u64::from(page.overflow) + 1),
            PageOrNode::Node(node) => (node.page, node.pages),
        };
        (first != 0).then_some((first, pages))
    }
}
