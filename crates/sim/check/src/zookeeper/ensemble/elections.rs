//! The votes that decided each leader's election, for the panels.
//!
//! A server keeps only the best vote that it has received, so no server can report afterwards whom the winner beat. This
//! module follows the events of all servers. It checks no invariant.

use ::zookeeper::server::quorum::{PeerState, PeerView, QuorumEvent, Vote};
use ordered::Map;
use sim_core::base::Node;

/// The votes that an election compares.
#[derive(Clone, Debug)]
pub struct Election {
    /// The initial vote of each voter that takes part.
    pub votes: Vec<Vote>,
    /// An injected bug leaves the epochs out of the comparison.
    pub ignores_epochs: bool,
}

/// The current votes of an ensemble, and the election that each server won last.
#[derive(Clone, Debug, Default)]
pub(crate) struct Elections {
    /// The initial and the current vote of each running server in its last election.
    ballots: Map<Node, (Vote, Vote)>,
    won: Map<Node, Election>,
}

impl Elections {
    #[expect(clippy::wildcard_enum_match_arm, reason = "the other events change no vote")]
    pub(super) fn observe(&mut self, node: Node, peer: PeerView<'_>, event: &QuorumEvent) {
        match *event {
            QuorumEvent::Looking { vote, .. } => {
                self.ballots.insert(node, (vote, vote));
            }
            QuorumEvent::Voted { vote, .. } => {
                if let Some((_, current)) = self.ballots.get_mut(&node) {
                    *current = vote;
                }
            }
            QuorumEvent::Elected { state: PeerState::Leading, took_ms: Some(_), .. } => {
                let winning = self.ballots.get(&node).map(|(_, current)| *current);
                let beaten = self.ballots.values().filter(|(_, current)| Some(*current) == winning);
                let votes = beaten.map(|(own, _)| *own).filter(|own| own.leader != Vote::NOBODY);
                let ignores_epochs = peer.ignores_epochs();
                self.won.insert(node, Election { votes: votes.collect(), ignores_epochs });
            }
            QuorumEvent::Left { .. } => self.stopped(node),
            _ => {}
        }
    }

    /// A server has left its role, or its process has ended.
    pub(super) fn stopped(&mut self, node: Node) {
        self.ballots.remove(&node);
        self.won.remove(&node);
    }

    /// The election that made a server the leader; `None` if a reconfiguration named it.
    pub(crate) fn won_by(&self, leader: Node) -> Option<&Election> {
        self.won.get(&leader)
    }
}
