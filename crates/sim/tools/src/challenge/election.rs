//! Explains an election in a challenge: why it cannot start, and why each voter refuses.

use phrase::{Phrase, say};
use sim::base::{Node, Role};
use sim::scenario::Move;

use super::turns::Table;

impl Table {
    /// Whether a server runs, and exchanges messages with another.
    fn hears(&self, one: Node, other: Node) -> bool {
        let (machine, network) = (self.world.machine(other), self.world.network());
        let is_linked =
            one == other || network.connected(one, other) && network.connected(other, one);
        machine.is_up() && !machine.is_paused() && is_linked
    }

    /// Returns the leader of a server, if that will still be its leader after a minute.
    fn working_leader(&self, node: Node) -> Option<Node> {
        let leader = self.world.status(node)?.leader?;
        let heard = self
            .servers()
            .filter(|other| self.hears(leader, *other) && !self.stalled.contains(other));
        let is_working = self.world.status(leader)?.role == Role::Leader
            && self.hears(node, leader)
            && !self.stalled.contains(&leader)
            && heard.count() > self.servers().count() / 2;
        is_working.then_some(leader)
    }

    /// Returns the term and the index of a server's last entry, which compare as Raft compares logs.
    fn log_end(&self, node: Node) -> Option<(u64, u64)> {
        let index = self.world.status(node)?.last_index;
        Some((self.world.checks().term_of(node, index)?, index))
    }
}

/// Says why a move would start no election.
pub(super) fn obstacle(table: &Table, one: &Move) -> Option<Phrase> {
    let Move::Campaign(node) = *one else { return None };
    Some(match table.working_leader(node)? {
        leader if leader == node => say!("{node} is the leader already."),
        leader => say!("{node} hears its leader {leader}, so its timer never expires."),
    })
}

/// Says of each other server why a candidate has not got its vote. A server that would grant it is left out.
pub(super) fn refusals(table: &Table, candidate: Node) -> impl Iterator<Item = Phrase> {
    let refusal = move |voter: Node| {
        let (own, other) = (table.log_end(candidate), table.log_end(voter));
        Some(match (table.working_leader(voter), own.zip(other)) {
            _ if !table.world.machine(voter).is_up() => say!("{voter} is down."),
            _ if !table.hears(candidate, voter) => say!("{voter} does not answer."),
            (Some(_), _) => say!("{voter} ignores it, because it has a leader."),
            (None, Some(((own, _), (term, _)))) if term > own => {
                say!(
                    "{voter} refuses: its log ends in term {term}, and {candidate}’s in term {own}."
                )
            }
            (None, Some((own, other))) if other > own => {
                say!("{voter} refuses: it has entry {}, and {candidate} does not.", other.1)
            }
            (None, _) => return None,
        })
    };
    table.servers().filter(move |voter| *voter != candidate).filter_map(refusal)
}
