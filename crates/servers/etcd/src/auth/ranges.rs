//! Decides whether a user's granted key ranges allow a request, with the results of etcd's interval tree.
//!
//! - A key or a range is allowed if the grants together cover it.
//! - A grant with an empty key, an empty range or a reversed range covers nothing.
//! - A request for an empty or reversed range touches no key, but its denial fails the whole transaction. It is allowed
//!   if etcd's search finds a grant that contains its key. That search can miss a grant, depending on the shape of the
//!   red-black tree, and so on the order of all grants.
//!
//! Source: etcd release-3.4, `pkg/adt/interval_tree.go`, `auth/range_perm_cache.go`.

#![allow(clippy::unnecessary_box_returns, reason = "a node stays in its box when it moves")]

use bytes::Bytes;

/// One end of a range.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Bound {
    Key(Bytes),
    /// After all keys. etcd encodes this as the empty key, also at the start of a range.
    Last,
}

impl Bound {
    fn of(key: &[u8]) -> Bound {
        if key.is_empty() { Bound::Last } else { Bound::Key(Bytes::copy_from_slice(key)) }
    }
}

/// A half-open key range.
#[derive(Debug, Clone)]
struct Interval {
    start: Bound,
    end: Bound,
}

impl Interval {
    fn new(key: &[u8], range_end: &[u8]) -> Interval {
        let end = match range_end {
            [] => Bound::Key([key, &[0]].concat().into()),
            [0] => Bound::Last,
            end => Bound::of(end),
        };
        Interval { start: Bound::of(key), end }
    }
}

/// The ranges that a user may read, or those that a user may write.
#[derive(Debug, Default)]
pub struct Ranges(Tree);

impl Ranges {
    /// Adds a grant. Call it in the order of the user's roles, and of each role's permissions.
    pub fn grant(&mut self, key: &[u8], range_end: &[u8]) {
        let mut root = inserted(self.0.take(), Interval::new(key, range_end));
        root.is_red = false;
        self.0 = Some(root);
    }

    /// Whether the grants allow a request for this key or range.
    pub fn allow(&self, key: &[u8], range_end: &[u8]) -> bool {
        let (root, asked) = (self.0.as_deref(), Interval::new(key, range_end));
        if asked.start < asked.end {
            *first_uncovered(root, &asked.start) >= asked.end
        } else {
            finds_start(root, &asked)
        }
    }
}

/// A red-black tree, ordered by the start of each grant. A grant follows the earlier grants with the same start.
type Tree = Option<Box<Node>>;

#[derive(Debug)]
struct Node {
    grant: Interval,
    is_red: bool,
    /// Left, then right.
    children: [Tree; 2],
}

impl Node {
    fn child(&self, side: usize) -> Option<&Node> {
        self.children[side].as_deref()
    }

    fn red_child(&self, side: usize) -> Option<&Node> {
        self.child(side).filter(|child| child.is_red)
    }
}

/// The lowest key, starting at `from`, that no grant contains.
fn first_uncovered<'a>(node: Option<&'a Node>, from: &'a Bound) -> &'a Bound {
    let Some(node) = node else { return from };
    let reached = first_uncovered(node.child(0), from);
    if node.grant.start > *reached {
        return reached;
    }
    first_uncovered(node.child(1), reached.max(&node.grant.end))
}

/// Whether etcd finds a grant that contains the start of an empty or reversed range. It does not search below a grant that
/// lies between the two ends.
fn finds_start(node: Option<&Node>, asked: &Interval) -> bool {
    let Some(node) = node else { return false };
    let is_below = |side| finds_start(node.child(side), asked);
    if asked.start < node.grant.start {
        return is_below(0);
    }
    asked.start < node.grant.end || (node.grant.start < asked.end && (is_below(0) || is_below(1)))
}

/// Gives the shape of the insertion in Cormen et al., *Introduction to Algorithms*, chapter 13, which etcd uses.
fn inserted(tree: Tree, grant: Interval) -> Box<Node> {
    let Some(mut node) = tree else {
        return Box::new(Node { grant, is_red: true, children: [None, None] });
    };
    let side = usize::from(grant.start >= node.grant.start);
    node.children[side] = Some(inserted(node.children[side].take(), grant));
    balanced(node, side)
}

/// Resolves a red child on `side` that has a red child itself.
fn balanced(mut node: Box<Node>, side: usize) -> Box<Node> {
    let red_side = |child: &Node| (0..2).find(|below| child.red_child(*below).is_some());
    let Some(below) = node.red_child(side).and_then(red_side) else { return node };
    node.is_red = true;
    if node.red_child(1 - side).is_some() {
        for child in node.children.iter_mut().flatten() {
            child.is_red = false;
        }
        return node;
    }
    if below != side {
        node.children[side] = node.children[side].take().map(|child| rotated(child, below));
    }
    let mut top = rotated(node, side);
    top.is_red = false;
    top
}

/// Moves the child on `side` into the node's place.
fn rotated(mut node: Box<Node>, side: usize) -> Box<Node> {
    let mut child = node.children[side].take().expect("a red child");
    node.children[side] = child.children[1 - side].take();
    child.children[1 - side] = Some(node);
    child
}
