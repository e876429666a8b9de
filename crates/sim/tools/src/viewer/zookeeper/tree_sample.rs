//! Picks the znodes that a picture draws: those that changed last, and their ancestors.

use std::ops::Bound;

use ::zookeeper::Owner;
use ::zookeeper::tree::Tree;
use files::report::excerpt;
use ordered::Map;
use sim::engine::zookeeper::sizes::OWN_NODES;
use sim::view::{Label, NodeSample, TreeSample};

use super::number;
use crate::viewer::readers::newest;

/// The most ancestors of one node. A path can have thousands.
const ANCESTORS: usize = 12;

pub(super) fn sample(tree: &Tree) -> TreeSample {
    let all = tree.nodes().filter(|(path, _)| !OWN_NODES.contains(path));
    let changed = newest(all.map(|(path, node)| (number(node.stat.mzxid), path)));
    let mut paths: Vec<&str> = changed.into_iter().flat_map(|(_, path)| lineage(path)).collect();
    ordered::sort_by(&mut paths, |one, other| one.split('/').cmp(other.split('/')));
    paths.dedup();
    let nodes = nested(tree, &paths, &positions(tree, &paths));
    let others = tree.len().saturating_sub(OWN_NODES.len() + nodes.len()) as u64;
    TreeSample { nodes, others }
}

/// Lists a path's first ancestors without the server's own nodes, and then the path.
fn lineage(path: &str) -> impl Iterator<Item = &str> {
    let ancestors = path.match_indices('/').map(|(end, _)| &path[..end]);
    ancestors.filter(|ancestor| !OWN_NODES.contains(ancestor)).take(ANCESTORS).chain([path])
}

/// Finds the position of each path in a walk of the tree, with one pass over its nodes.
fn positions<'a>(tree: &Tree, paths: &[&'a str]) -> Map<&'a str, u64> {
    let (mut wanted, mut positions) = (paths.to_vec(), Map::new());
    ordered::sort_by(&mut wanted, Ord::cmp);
    let mut nodes = (0..).zip(tree.nodes()).peekable();
    for path in wanted {
        while nodes.next_if(|(_, (own, _))| *own < path).is_some() {}
        if let Some((position, _)) = nodes.next_if(|(_, (own, _))| *own == path) {
            positions.insert(path, in_walk(tree, path, position));
        }
    }
    positions
}

/// Describes the nodes at these paths, of which each is followed by those below it.
fn nested<'a>(tree: &Tree, paths: &[&'a str], positions: &Map<&'a str, u64>) -> Vec<NodeSample> {
    let mut ancestors: Vec<&str> = Vec::new();
    let describe = |path: &&'a str| {
        let (node, position) = (tree.node(path)?, *positions.get(path)?);
        let is_above =
            |above: &str| path.strip_prefix(above).is_some_and(|rest| rest.starts_with('/'));
        while ancestors.pop_if(|last| !is_above(last)).is_some() {}
        let name = excerpt(&path.as_bytes()[ancestors.last().map_or(0, |last| last.len()) + 1..]);
        let label = Label::put(path.as_bytes(), node.data.as_deref().unwrap_or_default());
        let depth = ancestors.len();
        ancestors.push(*path);
        let is_ephemeral = matches!(tree.owner(node), Owner::Session(_));
        Some(NodeSample {
            label,
            name,
            depth,
            position,
            zxid: number(node.stat.mzxid),
            is_ephemeral,
        })
    };
    paths.iter().filter_map(describe).collect()
}

/// Converts a node's position in the table of paths to its position in [`Tree::walk`], which is too slow for every
/// frame. The two differ only in that a walk sorts `/` before all other characters.
fn in_walk(tree: &Tree, path: &str, in_table: u64) -> u64 {
    let mut position = in_table;
    for (at, character) in path.char_indices() {
        if character == '/' {
            let later = tree.nodes_from(Bound::Excluded(&path[..at]));
            position -= later.take_while(|(other, _)| **other < path[..=at]).count() as u64;
        } else if character < '/' && !path[..at].ends_with('/') {
            position += tree.below(&path[..at]).count() as u64;
        }
    }
    position
}
