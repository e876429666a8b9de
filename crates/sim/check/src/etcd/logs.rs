//! Checks the log and commit invariants: R2, R3, R5, R6, R7, R9 and R10.

use ordered::SharedMap;
use phrase::say;
use raft::ConfState;
use sim_core::base::Node;
use sim_core::invariant::Invariant;
use sim_core::machine::Excuse;

use super::facts::log::Log;
use super::facts::shadow::{Shadow, Shadows, list};
use super::facts::{Facts, StepChanges};
use super::{Check, Step};
use crate::CheckResults;

/// The term of the bootstrap entries, which every server of a new cluster writes on its own.
const FOUNDING_TERM: u64 = 1;

/// The state of the log checks, in addition to the shared facts.
#[derive(Clone, Debug, Default)]
pub(crate) struct Logs {
    /// The chain of every entry that was ever in a log, by index and term.
    written: SharedMap<(u64, u64), u64>,
}

impl Check for Logs {
    fn stepped(
        &mut self,
        facts: &Facts,
        step: &Step<'_>,
        changes: &StepChanges,
        results: &mut CheckResults,
    ) {
        let shadow = facts.shadows.of(step.node);
        self.matches(shadow, results);
        if changes.forgotten.is_some() {
            let kept = self.written.range((facts.shadows.unseen + 1, 0)..);
            self.written = kept.map(|(entry, chain)| (*entry, *chain)).collect();
        }
        only_appended(shadow, results);
        went_on(shadow, results);
        let (before, now) = (shadow.before, shadow.now);
        let commits = now.commit > before.commit;
        if commits {
            is_committed_prefix(
                shadow,
                &facts.shadows.committed,
                changes.committed_before,
                results,
            );
        }
        if commits && now.leads() {
            if before.leads() && now.term == before.term {
                commits_own_term(shadow, results);
            }
            commit_is_durable(facts, shadow, results);
        }
        let conf = facts.configurations.of(step.node);
        if let Some(conf) = conf.filter(|_| commits || shadow.cut_to.is_some()) {
            quorum_holds(&facts.shadows, step.node, conf, results);
        }
    }
}

impl Logs {
    /// Checks R3, log matching.
    fn matches(&mut self, shadow: &Shadow, results: &mut CheckResults) {
        let old = shadow.cut_to.unwrap_or(shadow.before.last_index);
        let from = if shadow.recovered.is_some() { shadow.now.sentinel } else { old };
        for index in from + 1..=shadow.log.last_index() {
            let Some(written) = shadow.log.get(index) else { continue };
            let key = (index, written.term);
            match self.written.get(&key) {
                None => {
                    self.written.insert(key, written.chain);
                }
                Some(&chain) => {
                    results.check(Invariant::R3, chain == written.chain, &[shadow.node], index, || {
                        say!(
                            "{} and another server both have entry {index} (term {}), but their logs differ up to it",
                            shadow.node,
                            written.term
                        )
                    });
                }
            }
        }
    }
}

/// Checks R2: a leader only appends.
fn only_appended(shadow: &Shadow, results: &mut CheckResults) {
    let (before, now, node) = (shadow.before, shadow.now, shadow.node);
    let leads_on = before.leads() && now.leads() && before.term == now.term;
    if leads_on && (shadow.cut_to.is_some() || now.last_index != before.last_index) {
        let holds = shadow.cut_to.is_none() && now.last_index >= before.last_index;
        results.check(Invariant::R2, holds, &[node], before.last_index, || {
            say!("{node} overwrote its own log as leader in term {}", now.term)
        });
    }
}

/// Checks R9: term and commit index never decrease.
fn went_on(shadow: &Shadow, results: &mut CheckResults) {
    let (before, now, node) = (shadow.before, shadow.now, shadow.node);
    if now == before {
        return;
    }
    let holds = now.term >= before.term
        && now.commit >= before.commit
        && now.applied <= now.commit
        && now.sentinel <= now.commit;
    results.check(Invariant::R9, holds, &[node], now.commit, || {
        say!(
            "{node} went from term {} commit {} to term {} commit {} applied {} snapshot {}",
            before.term,
            before.commit,
            now.term,
            now.commit,
            now.applied,
            now.sentinel
        )
    });
}

/// Checks R5 for the entries that were known to be committed before this step.
fn is_committed_prefix(shadow: &Shadow, committed: &Log, before: u64, results: &mut CheckResults) {
    let Shadow { node, now, log, .. } = shadow;
    let known = before.min(now.commit);
    if known == 0 {
        return;
    }
    results.check(Invariant::R5, log.agrees(committed, known), &[*node], known, || {
        let first = first_difference(log, committed, known);
        say!(
            "{node} has commit index {}, but its entry {first} has term {} and the committed entry has term {}",
            now.commit,
            log.term(first),
            committed.term(first)
        )
    });
}

fn first_difference(one: &Log, other: &Log, last: u64) -> u64 {
    (1..=last).find(|index| one.get(*index) != other.get(*index)).unwrap_or(last)
}

/// Checks R10, if entries from earlier terms were still uncommitted.
fn commits_own_term(shadow: &Shadow, results: &mut CheckResults) {
    let (before, now, node) = (shadow.before, shadow.now, shadow.node);
    let of = shadow.log.term(now.commit);
    if shadow.log.term(before.commit + 1) == now.term {
        return;
    }
    results.check(Invariant::R10, of == now.term, &[node], now.commit, || {
        say!("{node}, leader in term {}, committed entry {} from term {of}", now.term, now.commit)
    });
}

/// Checks R7: a committed entry is durable on a quorum.
fn commit_is_durable(facts: &Facts, leader: &Shadow, results: &mut CheckResults) {
    let Facts { shadows, configurations, .. } = facts;
    let (now, node) = (leader.now, leader.node);
    let index = now.commit;
    let is_durable = |shadow: &Shadow| shadow.is_durable(&leader.log, index);
    let Some(has_quorum) = configurations.quorum_could(shadows, index, is_durable) else { return };
    let holds = index <= now.last_index && has_quorum;
    results.check(Invariant::R7, holds, &[node], index, || {
        say!("{node} committed entry {index}, which is durable on {}", list(shadows, is_durable))
    });
}

/// Checks R6, but only for a server that has applied every membership change. A server that is replaying its log has
/// applied only some, and a joining server learns a commit index before it learns any.
fn quorum_holds(shadows: &Shadows, node: Node, conf: &ConfState, results: &mut CheckResults) {
    let index = shadows.committed.last_index();
    let is_change = |index| shadows.committed.get(index).is_some_and(|entry| entry.is_change);
    // Any entry before the snapshots of a resumed run may be a change.
    let applied = shadows.of(node).now.applied;
    let knows_all = applied >= shadows.unseen && !(applied + 1..=index).any(is_change);
    // If the run began without some members' data directories, those members are on no machine and may have any log.
    let are_all_here = conf.voters.len() <= shadows.iter().count();
    let is_founded = shadows.committed.term(index) > FOUNDING_TERM && !conf.voters.is_empty();
    if !(is_founded && knows_all && are_all_here) {
        return;
    }
    // After a reload, a removed member may start first. The logs that replaced its voters have not been read yet.
    if shadows.iter().any(|shadow| shadow.is_unknown)
        && conf.voters.iter().any(|id| shadows.of_member(*id).is_none())
    {
        return;
    }
    let holds_it =
        |shadow: &Shadow| shadow.is_unknown || shadow.holds().agrees(&shadows.committed, index);
    // A member that lost its data directory is in no quorum until it starts again, and an operator replaces it first.
    let is_gone = |shadow: &Shadow| {
        !shadow.is_up && shadow.excuses.contains(&Excuse::Lost) && shadow.holds().last_index() == 0
    };
    let holds = every_quorum_has_one(shadows, conf, |shadow| holds_it(shadow) || is_gone(shadow));
    results.check(Invariant::R6, holds, &[node], index, || {
        if !shadows.iter().any(holds_it) {
            return say!("entries up to {index} are committed, but no server stores all of them");
        }
        say!("entries up to {index} are committed but stored only on {}", list(shadows, holds_it))
    });
}

/// Whether every possible quorum includes a server that matches `is`.
fn every_quorum_has_one(shadows: &Shadows, conf: &ConfState, is: impl Fn(&Shadow) -> bool) -> bool {
    let blocks = |voters: &[u64]| {
        let mut yes = voters.iter().filter(|id| shadows.of_member(**id).is_some_and(&is));
        // Half of the voters leave no majority without them.
        !voters.is_empty() && yes.nth(voters.len().div_ceil(2) - 1).is_some()
    };
    blocks(&conf.voters) || blocks(&conf.voters_outgoing)
}

#[cfg(test)]
mod tests {
    use sim::world::World;
    use sim_core::base::Role;
    use sim_core::scenario::ClusterSpec;

    use super::*;
    use crate::etcd::facts::shadow::RaftState;

    /// A server that went from `before` to `now` without a restart.
    fn moved(before: RaftState, now: RaftState, cut_to: Option<u64>) -> Shadow {
        let world = World::new(ClusterSpec::default());
        let mut shadow = Shadows::new(world.machines()).of(Node(1)).clone();
        (shadow.before, shadow.now, shadow.cut_to) = (before, now, cut_to);
        shadow
    }

    fn violated(check: impl FnOnce(&mut CheckResults)) -> Vec<Invariant> {
        let mut results = CheckResults::new();
        check(&mut results);
        results.violations().iter().map(|one| one.invariant).collect()
    }

    #[test]
    fn a_leader_that_cuts_its_own_log_breaks_r2() {
        let leads = |last_index| RaftState {
            role: Role::Leader,
            term: 3,
            last_index,
            ..RaftState::default()
        };
        let appends = moved(leads(5), leads(6), None);
        assert_eq!(violated(|results| only_appended(&appends, results)), [], "it appends");
        let overwrites = moved(leads(5), leads(6), Some(4));
        assert_eq!(violated(|results| only_appended(&overwrites, results)), [Invariant::R2]);
    }

    #[test]
    fn a_term_or_a_commit_index_that_goes_back_breaks_r9() {
        let at =
            |term, commit, applied| RaftState { term, commit, applied, ..RaftState::default() };
        let onward = moved(at(3, 5, 4), at(3, 5, 5), None);
        assert_eq!(
            violated(|results| went_on(&onward, results)),
            [],
            "it applies what is committed"
        );
        for now in [at(2, 5, 4), at(3, 4, 4), at(3, 5, 6)] {
            let shadow = moved(at(3, 5, 4), now, None);
            assert_eq!(violated(|results| went_on(&shadow, results)), [Invariant::R9], "{now:?}");
        }
    }
}
