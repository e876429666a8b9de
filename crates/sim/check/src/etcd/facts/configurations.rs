//! Tracks the cluster configuration on each server and at each log index.

use etcd::server::View;
use ordered::Map;
use raft::ConfState;
use sim_core::base::Node;
use sim_core::machine::Machine;

use super::shadow::{Shadow, Shadows, view};

/// The configuration history, and each server's current configuration.
#[derive(Clone, Debug, Default)]
pub(crate) struct Configurations {
    /// The configuration in effect from each index on.
    in_force: Map<u64, ConfState>,
    /// Each server's boot count, applied index and configuration.
    of: Map<Node, (u32, u64, ConfState)>,
}

impl Configurations {
    /// A server's configuration; `None` until the server has applied one.
    pub(crate) fn of(&self, node: Node) -> Option<&ConfState> {
        self.of.get(&node).map(|(.., conf)| conf).filter(|conf| !conf.voters.is_empty())
    }

    /// Builds a history from configurations and the indexes at which they took effect.
    #[cfg(test)]
    pub(crate) fn of_history(history: impl IntoIterator<Item = (u64, ConfState)>) -> Self {
        Self { in_force: history.into_iter().collect(), ..Self::default() }
    }

    /// The configuration in effect at an index.
    pub(crate) fn at(&self, index: u64) -> Option<&ConfState> {
        self.change_at(index).map(|(_, conf)| conf)
    }

    /// The configuration in effect at an index, and the entry that introduced it.
    pub(crate) fn change_at(&self, index: u64) -> Option<(u64, &ConfState)> {
        self.in_force.range(..=index).next_back().map(|(entry, conf)| (*entry, conf))
    }

    /// The last entry that removed this member; 0 if there is none.
    pub(crate) fn removal_of(&self, id: u64) -> u64 {
        let had_it = |before: u64| self.at(before).is_some_and(|conf| is_member(conf, id));
        let without = self.in_force.iter().rev().filter(|(_, conf)| !is_member(conf, id));
        without.map(|(index, _)| *index).find(|index| had_it(index - 1)).unwrap_or(0)
    }

    /// Whether the newest configuration has this voter or learner.
    pub(crate) fn has_member(&self, id: u64) -> bool {
        self.in_force.values().next_back().is_some_and(|conf| is_member(conf, id))
    }

    /// Whether a configuration is known, and the newest one lacks this member.
    pub(crate) fn is_removed(&self, id: u64) -> bool {
        !self.in_force.is_empty() && !self.has_member(id)
    }

    /// Whether the servers that match `is` form a quorum that could commit the entry at `index`.
    ///
    /// Only one membership change is pending at a time. So the quorum can come from the configuration at `index`, the
    /// one before it, or a later one. Returns `None` while no configuration is known.
    pub(crate) fn quorum_could(
        &self,
        shadows: &Shadows,
        index: u64,
        is: impl Fn(&Shadow) -> bool,
    ) -> Option<bool> {
        let up_to_here = self.in_force.range(..=index).rev().take(2);
        let confs = up_to_here.chain(self.in_force.range(index + 1..));
        confs.map(|(_, conf)| has_quorum(shadows, conf, &is)).reduce(|one, other| one || other)
    }

    /// Records a server's configuration after a step. If this server is the first to apply the configuration, returns
    /// the entry that introduced it.
    ///
    /// In a resumed run, the configuration in the snapshots counts as in effect from the snapshot index on.
    pub(super) fn follow(
        &mut self,
        shadow: &Shadow,
        machine: &Machine,
        unseen: u64,
    ) -> Option<u64> {
        let (node, applied) = (shadow.node, shadow.now.applied);
        let known = self.of.get(&node).filter(|(boots, ..)| *boots == shadow.boots);
        let from = known.map_or(0, |(_, applied, _)| *applied);
        let is_change = |index| shadow.log.get(index).is_some_and(|entry| entry.is_change);
        let last_change = (from + 1..=applied).rev().find(|index| is_change(*index));
        let begins = unseen > 0 && applied >= unseen && self.in_force.is_empty();
        if known.is_some() && last_change.is_none() && !begins {
            if let Some((_, up_to, _)) = self.of.get_mut(&node) {
                *up_to = applied;
            }
            return None;
        }
        let conf = view(machine).and_then(View::conf_state)?;
        if begins && last_change.is_none() {
            self.in_force.insert(unseen, conf.clone());
        }
        let entered = last_change.filter(|index| !self.in_force.contains_key(index));
        if let Some(index) = entered {
            self.in_force.insert(index, conf.clone());
        }
        self.of.insert(node, (shadow.boots, applied, conf));
        entered
    }
}

/// Whether a configuration has this voter or learner.
pub(crate) fn is_member(conf: &ConfState, id: u64) -> bool {
    let lists = [&conf.voters, &conf.voters_outgoing, &conf.learners, &conf.learners_next];
    lists.iter().any(|ids| ids.contains(&id))
}

/// Whether the servers that match `is` are a quorum in both halves of a joint configuration.
pub(crate) fn has_quorum(
    shadows: &Shadows,
    conf: &ConfState,
    is: impl Fn(&Shadow) -> bool,
) -> bool {
    let won = |voters: &[u64]| {
        let yes = voters.iter().filter(|id| shadows.of_member(**id).is_some_and(&is)).count();
        voters.is_empty() || yes > voters.len() / 2
    };
    won(&conf.voters) && won(&conf.voters_outgoing)
}
