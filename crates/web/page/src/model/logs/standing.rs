//! What a row says about its server apart from the log: its role, its value, its faults and its part in an election.

use sim_view::{LogView, Node, NodeView, Value, ZabPhase};

use crate::model::view_model::{Part, ViewModel};

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Standing {
    pub(crate) part: Part,
    /// The term of a running server.
    pub(crate) term: Option<u64>,
    /// Its value of the followed key.
    pub(crate) value: Option<Value>,
    pub(crate) badges: Vec<Badge>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Badge {
    /// Its side of a partition has no majority.
    CutOff,
    /// Its messages do not reach this server, and this many others.
    CannotReach(Node, usize),
    Slowed,
    Removed,
    /// It is a candidate with this many votes, of this many voters.
    Votes {
        granted: usize,
        voters: usize,
        is_pre_vote: bool,
    },
    VotesFor(Node),
    Refuses(Node),
    /// Whether its log can get it a majority among the voters that it reaches.
    CanWin(bool),
}

impl Standing {
    pub(super) fn of(scene: &ViewModel, view: &NodeView) -> Standing {
        let part = Part::of(view);
        let node = view.node;
        let mut unreached = scene.cuts.iter().filter(|(from, _)| *from == node);
        let faults = [
            is_cut_off(scene, node).then_some(Badge::CutOff),
            unreached.next().map(|(_, to)| Badge::CannotReach(*to, unreached.count())),
            scene.slowed.contains(&node).then_some(Badge::Slowed),
            scene.annotations.removed.contains(&node).then_some(Badge::Removed),
        ];
        let is_started = part.is_up() && part != Part::Booting;
        let election =
            is_started.then(|| [vote(scene, view), can_win(scene, view).map(Badge::CanWin)]);
        Standing {
            part,
            term: is_started.then_some(view.term),
            value: scene.annotations.values.get(node.index()).cloned().flatten(),
            badges: faults.into_iter().chain(election.into_iter().flatten()).flatten().collect(),
        }
    }
}

fn is_connected(scene: &ViewModel, one: Node, other: Node) -> bool {
    scene.groups.len() < 2 || scene.groups.iter().any(|it| it.contains(&one) && it.contains(&other))
}

/// The leader itself may be the one that is cut off, so only the majority counts.
fn is_cut_off(scene: &ViewModel, node: Node) -> bool {
    let reached = scene.voters.iter().filter(|voter| is_connected(scene, node, **voter));
    scene.groups.len() > 1 && reached.count() <= scene.voters.len() / 2
}

fn vote(scene: &ViewModel, view: &NodeView) -> Option<Badge> {
    let tallies = &scene.annotations.tallies;
    if let Some(tally) = tallies.iter().find(|tally| tally.candidate == view.node) {
        let granted = tally.granted();
        let voters = tally.votes.len();
        return Some(Badge::Votes { granted, voters, is_pre_vote: tally.is_pre_vote });
    }
    if let Some(phase) = view.phase {
        return view.vote.filter(|_| phase == ZabPhase::Election).map(Badge::VotesFor);
    }
    // A server keeps its vote for the whole term, but it is news only while the votes are counted.
    let is_counted = |candidate: &Node| {
        tallies.iter().any(|tally| tally.candidate == *candidate && !tally.is_pre_vote)
            && scene.node(*candidate).is_some_and(|it| it.term == view.term)
    };
    let refused = tallies.iter().find(|tally| tally.votes.contains(&(view.node, Some(false))));
    let refusal = refused.map(|tally| Badge::Refuses(tally.candidate));
    view.vote.filter(is_counted).map(Badge::VotesFor).or(refusal)
}

/// Predicts an election, if the server's side has a quorum and no leader, and the logs decide anything.
fn can_win(scene: &ViewModel, view: &NodeView) -> Option<bool> {
    let own = scene.logs.get(view.node.index()).filter(|log| log.is_voter)?;
    let is_new = scene.logs.iter().all(|log| log.decided == 0);
    let is_reached = |it: &NodeView| {
        let ways = [(view.node, it.node), (it.node, view.node)];
        let is_cut = ways.iter().any(|way| scene.cuts.contains(way));
        Part::of(it).is_up() && is_connected(scene, view.node, it.node) && !is_cut
    };
    let has_leader = scene.nodes.iter().any(|it| is_reached(it) && Part::of(it) == Part::Leader);
    // An injected bug can change the rules.
    if has_leader || !scene.bugs.is_empty() || is_new {
        return None;
    }
    let voters = scene.nodes.iter().zip(scene.logs.iter()).filter(|(_, log)| log.is_voter);
    let quorum = voters.clone().count() / 2 + 1;
    let ranks: Vec<_> =
        voters.filter(|(it, _)| is_reached(it)).map(|(it, log)| rank(it, log)).collect();
    let granted = ranks.iter().filter(|other| **other <= rank(view, own)).count();
    let is_uneven = ranks.iter().any(|other| *other != ranks[0]);
    (ranks.len() >= quorum && is_uneven).then_some(granted >= quorum)
}

/// A server votes for one whose rank is not lower than its own.
fn rank(view: &NodeView, log: &LogView) -> (u64, u64, u32) {
    let (index, term) = log.last();
    if view.phase.is_some() { (view.term, view.last_index, view.node.0) } else { (term, index, 0) }
}
