//! Checks every schedule within a bound on up to four real replicas.
//!
//! A schedule is a sequence of rounds, with wipes and restarts of any replicas between them. A round starts with an
//! election timeout, a heartbeat, a write, a change of members, or the messages that an earlier round has delayed. Its
//! messages reach any one set of replicas, in the order in which they were sent, and the round ends after any of them.
//!
//! In every state, all replicas have applied the same writes, and no term has two leaders. From every state, the cluster
//! also recovers, unless it has lost more logs than the docs allow. Power cuts within a `work`, damaged files, reads and
//! other orders of messages are left to the seeded tests.

mod hosts;
mod search;

use self::hosts::Input::{AddLearner, AddVoter, Remove};
use self::hosts::Rule;
use self::search::{Budget, Scenario, Search};

const fn budget(rounds: u8, wipes: u8, restarts: u8, delays: u8) -> Budget {
    Budget { rounds, wipes, restarts, delays }
}

const THREE: Scenario = Scenario {
    replicas: 3,
    founders: 3,
    is_founding: false,
    setup: &[],
    changes: &[],
    founds_again: false,
    budget: budget(1, 1, 0, 0),
};
const FOUR: Scenario = Scenario { replicas: 4, founders: 4, ..THREE };
const FOUNDING: Scenario = Scenario { is_founding: true, founds_again: true, ..THREE };
const PAIR: Scenario = Scenario { founders: 2, changes: &[AddVoter(3), Remove(2)], ..THREE };
/// The cluster of a single founder.
const GROWN: Scenario = Scenario { founders: 1, setup: &[AddVoter(2), AddVoter(3)], ..THREE };
const GROWING: Scenario = Scenario { founders: 1, changes: &[AddVoter(2), AddVoter(3)], ..THREE };
const FOURTH: Scenario = Scenario { replicas: 4, changes: &[AddVoter(4), Remove(4)], ..THREE };
const SHRINKING: Scenario = Scenario { changes: &[Remove(1), Remove(2), AddLearner(1)], ..FOUR };

fn check(scenarios: &[(&str, Scenario, Budget)]) {
    for &(name, scenario, budget) in scenarios {
        let found = Search::run(Scenario { budget, ..scenario }, None);
        let [states, steps] = found.unwrap_or_else(|violation| panic!("{name}: {violation}"));
        println!("{name}, {budget:?}: {states} states, {steps} steps of a replica");
    }
}

#[test]
#[ignore = "tuning"]
fn tune() {
    let all = [("three", THREE), ("four", FOUR), ("founding", FOUNDING), ("founding4", Scenario { replicas: 4, founders: 4, ..FOUNDING }), ("pair", PAIR), ("grown", GROWN), ("growing", GROWING), ("fourth", FOURTH), ("shrinking", SHRINKING)];
    let rules = [Rule::EmptyReplicaWaits, Rule::BarrierIsCommitted, Rule::VoterStartsAsLearner, Rule::VoteRequestHasCommitIndex, Rule::FoundingTakesNoRequests];
    let text = std::env::var("TUNE").unwrap();
    let words: Vec<&str> = text.split(',').collect();
    let scenario = all.iter().find(|it| it.0 == words[0]).unwrap().1;
    let n: Vec<u8> = words[1].bytes().map(|it| it - b'0').collect();
    let rule = words.get(2).map(|it| rules[it.parse::<usize>().unwrap()]);
    let budget = budget(n[0], n[1], n[2], n[3]);
    check(&[]);
    match Search::run(Scenario { budget, ..scenario }, rule) {
        Ok(it) => println!("RESULT {text} {it:?}"),
        Err(it) => println!("RESULT {text} {it}"),
    }
}
