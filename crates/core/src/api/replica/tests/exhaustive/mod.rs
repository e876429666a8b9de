//! Checks every schedule within a bound on up to four real replicas.
//!
//! A schedule is a sequence of rounds, with wipes and restarts of any replicas between them. A round starts with an
//! election timeout, a heartbeat, a write, a change of members, or the messages that an earlier round has delayed. Its
//! messages reach any one set of replicas, in the order in which they were sent, and the round ends after any of them.
//!
//! In every state, all replicas have applied the same writes, and no term has two leaders. From every state, the
//! cluster also recovers, unless it has lost more logs than the docs allow. Power cuts within a `work`, damaged files,
//! reads and other orders of messages are left to the seeded tests.

mod hosts;
mod search;

use self::hosts::Input::{AddLearner, AddVoter, Remove};
use self::hosts::Rule;
use self::search::{Budget, Scenario, Search};

const ONE_WIPE: Budget = Budget { rounds: 2, wipes: 1, restarts: 0, delays: 0 };
const WITH_RESTART: Budget = Budget { restarts: 1, ..ONE_WIPE };

const THREE: Scenario = Scenario {
    replicas: 3,
    founders: 3,
    is_founding: false,
    setup: &[],
    changes: &[],
    founds_again: false,
    budget: ONE_WIPE,
};
const FOUNDING: Scenario = Scenario { is_founding: true, founds_again: true, ..THREE };
const PAIR: Scenario = Scenario { founders: 2, changes: &[AddVoter(3), Remove(2)], ..THREE };
/// The cluster of a single founder.
const GROWN: Scenario = Scenario { founders: 1, setup: &[AddVoter(2), AddVoter(3)], ..THREE };
const GROWING: Scenario = Scenario { founders: 1, changes: &[AddVoter(2), AddVoter(3)], ..THREE };
const FOURTH: Scenario = Scenario { replicas: 4, changes: &[AddVoter(4), Remove(4)], ..THREE };
const SHRINKING: Scenario =
    Scenario { replicas: 4, founders: 4, changes: &[Remove(1), AddLearner(2)], ..THREE };

fn check(scenario: Scenario) {
    let found = Search::run(scenario, None);
    let [states, steps] = found.unwrap_or_else(|violation| panic!("{scenario:?}: {violation}"));
    println!("{scenario:?}: {states} states, {steps} steps of a replica");
}

#[test]
fn no_round_of_three_replicas_with_a_wipe_loses_a_write_or_stops_them() {
    check(Scenario { budget: Budget { rounds: 1, ..ONE_WIPE }, ..GROWN });
}

#[test]
#[ignore = "long tier: exhaustive"]
fn no_schedule_of_three_replicas_loses_a_write_or_stops_them() {
    check(Scenario { budget: Budget { delays: 1, ..ONE_WIPE }, ..THREE });
    check(Scenario { budget: Budget { wipes: 2, ..ONE_WIPE }, ..GROWN });
    check(Scenario { budget: WITH_RESTART, ..PAIR });
    check(Scenario { budget: WITH_RESTART, ..FOUNDING });
    check(Scenario { budget: Budget { rounds: 3, ..ONE_WIPE }, ..GROWING });
}

#[test]
#[ignore = "long tier: exhaustive"]
fn no_schedule_of_four_replicas_loses_a_write_or_stops_them() {
    check(FOURTH);
    check(SHRINKING);
    let budget = Budget { rounds: 1, ..WITH_RESTART };
    check(Scenario { replicas: 4, founders: 4, budget, ..FOUNDING });
}

#[test]
#[ignore = "long tier: exhaustive"]
fn each_rule_is_needed() {
    for (rule, scenario, expected) in [
        (Rule::EmptyReplicaWaits, THREE, "has lost a write"),
        (Rule::BarrierIsCommitted, THREE, "has lost a write"),
        (Rule::VoterStartsAsLearner, FOURTH, "never recovers"),
        (
            Rule::FoundingTakesNoRequests,
            Scenario { founds_again: true, ..THREE },
            "has applied other writes",
        ),
    ] {
        let violation = Search::run(scenario, Some(rule)).unwrap_err();
        assert!(violation.contains(expected), "{rule:?}: {violation}");
        println!("{rule:?}: {violation}");
    }
}
