//! Tracks cut links. Each kind of partition has its own layer, so that it can be healed independently.

use ordered::Map;

use serde::{Deserialize, Serialize};

use crate::base::Node;

/// The fault that cut a link.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum CutKind {
    /// The servers are split into groups.
    Partition,
    /// Two halves share one server.
    Bridge,
    /// Each server can reach a different majority.
    Ring,
    /// Individual links are cut, in one or both directions.
    OneWay,
    /// A server is disconnected from all others.
    Isolate,
}

impl CutKind {
    pub(crate) const ALL: [CutKind; 5] =
        [CutKind::Partition, CutKind::Bridge, CutKind::Ring, CutKind::OneWay, CutKind::Isolate];

    /// Returns the fault name.
    pub fn name(self) -> &'static str {
        match self {
            CutKind::Partition => "partition",
            CutKind::Bridge => "bridge",
            CutKind::Ring => "ring",
            CutKind::OneWay => "cut",
            CutKind::Isolate => "isolate",
        }
    }
}

/// For each sender, a bit mask of the receivers that it cannot reach. `NODES_MAX` is below 128.
type CutMasks = Vec<u128>;

/// The cut links. Every layer has one row per server and at least one cut.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Cuts {
    nodes: u32,
    layers: Map<CutKind, CutMasks>,
}

impl Cuts {
    pub(crate) fn new(nodes: u32) -> Cuts {
        Cuts { nodes, layers: Map::new() }
    }

    pub(crate) fn nodes(&self) -> usize {
        self.nodes as usize
    }

    /// Adds a machine to the largest group, so that it does not bridge a partition.
    pub(crate) fn add_machine(&mut self) {
        let largest = self.groups().into_iter().max_by_key(Vec::len);
        let (beside, new) = (largest.map_or(0, |group| group[0].index()), self.nodes());
        self.nodes += 1;
        for (kind, deaf) in self.layers.iter_mut() {
            // `cut` names single links, and none of them is the new machine's.
            let is_copied = u128::from(*kind != CutKind::OneWay);
            for row in &mut *deaf {
                *row |= (*row >> beside & is_copied) << new;
            }
            deaf.push(deaf[beside] * is_copied);
        }
    }

    /// Validates state that was loaded from storage.
    pub(crate) fn is_sound(&self) -> bool {
        self.layers.values().all(|deaf| deaf.len() == self.nodes())
    }

    /// Returns the fault that cuts the link from one server to another, if any.
    pub(crate) fn of(&self, from: Node, to: Node) -> Option<CutKind> {
        let cuts = |deaf: &CutMasks| deaf[from.index()] >> to.index() & 1 == 1;
        self.layers.iter().find(|(_, deaf)| cuts(deaf)).map(|(kind, _)| *kind)
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.layers.is_empty()
    }

    /// Cuts the matching links in one layer.
    pub(crate) fn cut(&mut self, kind: CutKind, is_cut: impl Fn(Node, Node) -> bool) {
        self.change(kind, |from, to, before| before || is_cut(from, to));
    }

    /// Restores the matching links in one layer.
    pub(crate) fn mend(&mut self, kind: CutKind, is_repaired: impl Fn(Node, Node) -> bool) {
        self.change(kind, |from, to, before| before && !is_repaired(from, to));
    }

    fn change(&mut self, kind: CutKind, rule: impl Fn(Node, Node, bool) -> bool) {
        let nodes = self.nodes();
        let deaf = self.layers.get_or_insert_with(kind, || vec![0; nodes]);
        for (from, row) in deaf.iter_mut().enumerate() {
            for to in (0..nodes).filter(|to| *to != from) {
                let before = *row >> to & 1 == 1;
                let after = rule(Node::at(from), Node::at(to), before);
                *row = *row & !(1 << to) | u128::from(after) << to;
            }
        }
        if deaf.iter().all(|row| *row == 0) {
            self.layers.remove(&kind);
        }
    }

    pub(crate) fn end(&mut self, kind: CutKind) {
        self.layers.remove(&kind);
    }

    pub(crate) fn clear(&mut self) {
        self.layers.clear();
    }

    /// Returns the connected components, ordered by their first member.
    pub(crate) fn groups(&self) -> Vec<Vec<Node>> {
        let mut group_of: Vec<usize> = (0..self.nodes()).collect();
        let hear = |one, other| self.of(one, other).is_none() && self.of(other, one).is_none();
        for one in 0..if self.is_empty() { 0 } else { self.nodes() } {
            for other in one + 1..self.nodes() {
                let (mine, theirs) = (group_of[one], group_of[other]);
                if mine != theirs && hear(Node::at(one), Node::at(other)) {
                    let (low, high) = (mine.min(theirs), mine.max(theirs));
                    group_of.iter_mut().filter(|group| **group == high).for_each(|g| *g = low);
                }
            }
        }
        if self.is_empty() {
            group_of.fill(0);
        }
        let mut groups: Map<usize, Vec<Node>> = Map::new();
        for (index, group) in group_of.into_iter().enumerate() {
            groups.get_or_default(group).push(Node::at(index));
        }
        groups.into_values().collect()
    }

    /// Returns the links that `cut` has cut.
    pub(crate) fn one_way(&self) -> impl Iterator<Item = (Node, Node)> {
        let rows = self.layers.get(&CutKind::OneWay).into_iter().flatten().enumerate();
        rows.flat_map(|(from, row)| {
            let to = (0..128).filter(move |to| row >> to & 1 == 1);
            to.map(move |to| (Node::at(from), Node::at(to)))
        })
    }
}
