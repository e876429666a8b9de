//! Chooses the keys and the znodes that the picture of a server has room for.

use sim_view::{IndexRow, NodeSample, TreeSample};

/// Returns the keys that changed last. They are in key order, so that a write does not move their rows.
pub(crate) fn newest_keys(rows: &[IndexRow], count: usize) -> Vec<&IndexRow> {
    let mut newest: Vec<&IndexRow> = rows.iter().rev().take(count).collect();
    ordered::sort_by_key(&mut newest, |row| row.position);
    newest
}

/// A line of a tree, with the lines below it.
#[derive(Debug, PartialEq)]
pub(crate) struct Branch<'a> {
    pub(crate) node: &'a NodeSample,
    /// The path below the parent's line. It has several names if ancestors have no line of their own.
    pub(crate) name: String,
    pub(crate) children: Vec<Branch<'a>>,
}

/// Nests the znodes that changed last in at most this many lines. Returns the lines below the root.
pub(crate) fn newest_znodes(tree: &TreeSample, lines: usize) -> Vec<Branch<'_>> {
    let nodes = &tree.nodes[..];
    let mut by_age: Vec<usize> = (0..nodes.len()).collect();
    ordered::sort_by_key(&mut by_age, |at| nodes[*at].zxid);
    let mut shown: Vec<usize> = Vec::new();
    for at in by_age.into_iter().rev() {
        let mut missing = lineage(nodes, at);
        missing.retain(|node| !shown.contains(node));
        // The newest znode has a line however deep it is. Its first ancestors then share one.
        if shown.is_empty() {
            missing.truncate(lines);
        }
        if shown.len() + missing.len() <= lines {
            shown.extend(missing);
        }
    }
    nest(nodes, 0..nodes.len(), &shown, "")
}

/// Lists a node and its ancestors, from the node up.
fn lineage(nodes: &[NodeSample], at: usize) -> Vec<usize> {
    let parent = |at: &usize| nodes[..*at].iter().rposition(|node| node.depth < nodes[*at].depth);
    std::iter::successors(Some(at), parent).collect()
}

/// Builds the lines of neighboring subtrees. `above` has the names of the ancestors without a line.
fn nest<'a>(
    nodes: &'a [NodeSample],
    mut range: std::ops::Range<usize>,
    shown: &[usize],
    above: &str,
) -> Vec<Branch<'a>> {
    let mut branches = Vec::new();
    while let Some(at) = range.next() {
        let node = &nodes[at];
        let end = range.clone().find(|next| nodes[*next].depth <= node.depth).unwrap_or(range.end);
        let (below, name) = (at + 1..end, format!("{above}{}", node.name));
        if shown.contains(&at) {
            branches.push(Branch { node, name, children: nest(nodes, below, shown, "") });
        } else {
            branches.extend(nest(nodes, below, shown, &(name + "/")));
        }
        range.start = end;
    }
    branches
}

/// Counts the lines of these subtrees.
pub(crate) fn lines(branches: &[Branch<'_>]) -> usize {
    branches.iter().map(|branch| 1 + lines(&branch.children)).sum()
}

#[cfg(test)]
mod tests {
    use sim_view::Label;

    use super::*;

    /// Draws nodes that each have a depth, a name and a zxid.
    fn drawn(nodes: &[(usize, &str, u64)], lines: usize) -> String {
        fn text(branches: &[Branch<'_>]) -> String {
            let one = |branch: &Branch<'_>| match text(&branch.children) {
                below if below.is_empty() => branch.name.clone(),
                below => format!("{}({below})", branch.name),
            };
            branches.iter().map(one).collect::<Vec<_>>().join(" ")
        }
        let sample = |&(depth, name, zxid): &(usize, &str, u64)| NodeSample {
            label: Label::put(b"", b""),
            name: name.into(),
            depth,
            position: 0,
            zxid,
            is_ephemeral: false,
        };
        let tree = TreeSample { nodes: nodes.iter().map(sample).collect(), others: 0 };
        text(&newest_znodes(&tree, lines))
    }

    const APP: [(usize, &str, u64); 5] =
        [(0, "app", 1), (1, "db", 2), (2, "host", 5), (2, "port", 3), (0, "pet", 4)];

    #[test]
    fn znodes_are_nested_below_their_parents() {
        assert_eq!(drawn(&APP, 9), "app(db(host port)) pet");
    }

    #[test]
    fn the_oldest_znodes_give_way() {
        assert_eq!(drawn(&APP, 4), "app(db(host)) pet");
    }

    #[test]
    fn the_first_ancestors_of_a_deep_znode_share_a_line() {
        assert_eq!(drawn(&APP, 2), "app/db(host)");
    }
}
