//! Derives Welcome's caption and playback speed from the frames.

use sim_view::{Ending, Node, NodeView};

use web_protocol::Speed;

use super::view_model::{Part, ViewModel};

/// What Welcome remembers of earlier frames.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Tour {
    /// Whether a write was acknowledged before the last crash.
    has_written: bool,
    /// The server that crashed last.
    crashed: Option<Node>,
}

/// What is happening in the cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Phase {
    FirstElection,
    /// This server is the leader, and nothing was written yet.
    Idle(Node),
    Writing(Node),
    Committed,
    /// This server is down, and there is no leader.
    Down(Node),
    Campaign(Node),
    /// Only this server is up.
    NoQuorum(Node),
    /// The new leader, and whether a write was acknowledged before the crash.
    NewLeader(Node, bool),
    Rejoining(Node),
    CaughtUp(Node),
}

impl Tour {
    pub(super) fn follow(&mut self, scene: &ViewModel) {
        let trail = scene.trail.as_deref();
        match down(scene).next() {
            Some(node) => self.crashed = Some(node),
            None => {
                self.has_written |=
                    trail.is_some_and(|one| one.ending() == Some(Ending::Acknowledged));
            }
        }
    }

    pub(crate) fn phase(self, scene: &ViewModel) -> Phase {
        if let (Some(_), Some(last)) =
            (down(scene).nth(1), scene.nodes.iter().find(|node| !Part::of(node).is_gone()))
        {
            return Phase::NoQuorum(last.node);
        }
        let Some(leader) = scene.leader.and_then(|leader| scene.node(leader)) else {
            // After one tick the campaign has failed. The wait for the next one must not play at its slow speed.
            let is_candidate = |node: &&NodeView| {
                Part::of(node).class() == Part::Candidate.class() && node.election.elapsed == 0
            };
            return match (self.crashed, scene.nodes.iter().find(is_candidate), down(scene).next()) {
                (None, ..) => Phase::FirstElection,
                (_, Some(candidate), _) => Phase::Campaign(candidate.node),
                (_, _, Some(node)) => Phase::Down(node),
                (Some(node), ..) => Phase::Rejoining(node),
            };
        };
        let ending = scene.trail.as_ref().map(|trail| (trail.ending(), trail.term));
        match (self.crashed.and_then(|node| scene.node(node)), ending) {
            (_, Some((None, term))) if term.is_none_or(|term| term == leader.term) => {
                Phase::Writing(leader.node)
            }
            (None, None) => Phase::Idle(leader.node),
            (None, _) if self.has_written => Phase::Committed,
            (None, _) => Phase::Idle(leader.node),
            (Some(old), _) if Part::of(old).is_gone() => {
                Phase::NewLeader(leader.node, self.has_written)
            }
            (Some(old), _) if Part::of(old) == Part::Booting || old.commit < leader.commit => {
                Phase::Rejoining(old.node)
            }
            (Some(old), _) => Phase::CaughtUp(old.node),
        }
    }
}

impl Phase {
    /// Returns a speed at which the phase lasts a few seconds.
    pub(crate) fn speed(self) -> Speed {
        let den = match self {
            Phase::FirstElection | Phase::NoQuorum(_) => 2,
            Phase::Down(_) => 5,
            Phase::Writing(_) | Phase::Campaign(_) => 50,
            Phase::Rejoining(_) => 30,
            Phase::Idle(_) | Phase::Committed | Phase::NewLeader(..) | Phase::CaughtUp(_) => 20,
        };
        Speed { num: 1, den }
    }
}

/// Lists the servers that have run and are down.
pub(crate) fn down(scene: &ViewModel) -> impl Iterator<Item = Node> {
    scene.nodes.iter().filter(|node| Part::of(node).is_gone()).map(|node| node.node)
}
