//! Checks the `fatal` invariant: a server exits only for a known reason.

use phrase::say;
use sim_core::base::Node;
use sim_core::invariant::Invariant;
use sim_core::machine::{Blame, Excuse, Fatal};

use super::facts::{Facts, StepChanges};
use super::{Check, Step};
use crate::CheckResults;

/// The stateless `fatal` check.
#[derive(Clone, Debug, Default)]
pub(crate) struct Deaths;

impl Check for Deaths {
    /// Accepts an exit caused by a fault, a signal or the member's removal.
    fn died(&mut self, facts: &Facts, node: Node, fatal: &Fatal, results: &mut CheckResults) {
        let shadow = facts.shadows.of(node);
        let by_disk = shadow.excuses.iter().any(|excuse| excuse.explains(fatal))
            || shadow.sync_failed && Excuse::Failing.explains(fatal);
        let is_removed =
            fatal.blames == Blame::Removed && !facts.configurations.has_member(shadow.member_id);
        if by_disk || is_removed || fatal.blames == Blame::Signal {
            return;
        }
        let detail = say!("{node}: {}; preceded by: {}", fatal.reason, facts.past.of(node));
        results.violated(Invariant::Fatal, &[node], 0, &[], detail);
    }

    /// A successful restart exercises the invariant, since the server could have exited on what it read from disk.
    fn stepped(
        &mut self,
        facts: &Facts,
        step: &Step<'_>,
        _: &StepChanges,
        results: &mut CheckResults,
    ) {
        let shadow = facts.shadows.of(step.node);
        if shadow.recovered.is_some() && shadow.boots > 1 {
            results.exercised(Invariant::Fatal);
        }
    }
}

#[cfg(test)]
mod tests {
    use disk::DiskError;
    use etcd::server::{Cause, REMOVED, TERMINATED};
    use sim::world::World;
    use sim_core::base::SECOND_NS;
    use sim_core::engine::etcd::process::fatal;
    use sim_core::machine::{Effects, KILLED};
    use sim_core::scenario::ClusterSpec;

    use super::*;
    use crate::Checker as _;
    use crate::etcd::Checks;

    /// The world's own checks are from another build of this crate.
    fn checks_of(world: &World) -> Checks {
        let mut checks = Checks::new(world.machines());
        for machine in world.machines() {
            checks.booted(machine);
            checks.after_step(machine, &Effects::default());
        }
        // They have not seen the earlier fsyncs, so they doubt the committed entries.
        *checks.results_mut() = CheckResults::new();
        checks
    }

    #[test]
    fn a_fault_of_a_disk_excuses_the_death_that_it_brings_and_no_other() {
        let mut world = World::new(ClusterSpec::default());
        world.run_until(3 * SECOND_NS);
        let is_alarm = |excuse, cause: &Cause| {
            let mut checks = checks_of(&world);
            checks.excuse(Node(1), excuse);
            // The message must not matter.
            checks.died(world.machine(Node(1)), &fatal("crc mismatch".to_owned(), cause));
            checks.results().is_broken(Invariant::Fatal)
        };
        let full = &Cause::Disk(DiskError::NoSpace);
        let failing = &Cause::Disk(DiskError::Io { detail: String::new() });
        assert!(!is_alarm(Excuse::Full, full) && is_alarm(Excuse::Full, failing));
        assert!(!is_alarm(Excuse::Failing, failing) && is_alarm(Excuse::Failing, full));
        assert!(!is_alarm(Excuse::Rotten, &Cause::Checksum), "it read what rots");
        assert!(is_alarm(Excuse::Rotten, &Cause::Invalid), "of something else");
        assert!(!is_alarm(Excuse::Lost, &Cause::Invalid), "of what is lost");
    }

    #[test]
    fn a_member_that_takes_itself_for_removed_or_is_refused_dies_without_reason() {
        let mut world = World::new(ClusterSpec::default());
        world.run_until(3 * SECOND_NS);
        let machine = world.machine(Node(1));
        let terminated = fatal(TERMINATED.to_owned(), &Cause::Terminated);
        let removed = fatal(REMOVED.to_owned(), &Cause::Removed);
        for (fatal, is_alarm) in
            [(Fatal::signal(KILLED), false), (terminated, false), (removed, true)]
        {
            let mut checks = checks_of(&world);
            checks.died(machine, &fatal);
            assert_eq!(checks.results().is_broken(Invariant::Fatal), is_alarm, "{}", fatal.reason);
        }
        let mut checks = checks_of(&world);
        checks.refused(machine, &Fatal::of("member 1 has already been bootstrapped"));
        let detail = &checks.results().violations()[0].detail;
        let error = "n1: member 1 has already been bootstrapped; preceded by: boot 1 of n1 at 0s";
        assert_eq!(detail, error, "it has lost its disk");
    }
}
