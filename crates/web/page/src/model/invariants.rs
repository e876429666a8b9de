//! Summarizes the status of the invariants.

use sim_view::InvariantView;
use sim_view::invariant::{State, Violation};

/// The number of invariants that hold, are violated, or are inconclusive.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Tally {
    pub(crate) kept: u64,
    pub(crate) broken: u64,
    pub(crate) unknown: u64,
}

impl Tally {
    pub(crate) fn of(promises: &[InvariantView]) -> Tally {
        let mut tally = Tally::default();
        for promise in promises {
            match promise.state {
                State::Holds { .. } => tally.kept += 1,
                State::Violated { .. } => tally.broken += 1,
                State::Unknown { .. } => tally.unknown += 1,
            }
        }
        tally
    }
}

/// Returns each invariant's first violation and its violation count.
pub(crate) fn firsts(violations: &[Violation]) -> impl Iterator<Item = (&Violation, u64)> {
    let is_of = |promise| move |one: &&Violation| one.invariant == promise;
    violations.iter().enumerate().filter_map(move |(place, one)| {
        let is_first = !violations[..place].iter().any(|before| before.invariant == one.invariant);
        is_first.then(|| (one, violations.iter().filter(is_of(one.invariant)).count() as u64))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_promise_counts_once() {
        let promise = |state| InvariantView { id: "R1".into(), says: "".into(), state };
        let promises = [
            promise(State::Holds { looked: 3 }),
            promise(State::Violated { times: 1 }),
            promise(State::Unknown { why: "nothing".into() }),
            promise(State::Holds { looked: 1 }),
        ];
        assert_eq!(Tally::of(&promises), Tally { kept: 2, broken: 1, unknown: 1 });
    }
}
