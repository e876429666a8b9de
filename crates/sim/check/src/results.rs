//! The results of invariant checking: violations, and how often each invariant was exercised.

use phrase::{Phrase, say};
use sim_core::base::Node;
use sim_core::invariant::{DiskRange, INVARIANTS, Invariant, State, Violation};

use super::loss::Losses;

/// The number of violations stored per invariant. Later violations are only counted.
const KEPT_PER_INVARIANT: u64 = 4;

#[derive(Clone, Debug, Default)]
struct Tally {
    exercised: u64,
    broken: u64,
    inconclusive: Option<Phrase>,
    /// Why the run as a whole cannot count as proof, although checking goes on.
    caveat: Option<Phrase>,
}

/// All results of a checker so far.
#[derive(Clone, Debug)]
pub struct CheckResults {
    violations: Vec<Violation>,
    /// The number of violations whose details `explain` has filled in.
    explained: usize,
    tallies: Vec<Tally>,
    pub(super) losses: Losses,
    pub(crate) event: u64,
    pub(crate) now_ns: u64,
}

impl Default for CheckResults {
    fn default() -> CheckResults {
        CheckResults::new()
    }
}

impl CheckResults {
    /// Creates results in which no invariant has been exercised.
    pub fn new() -> CheckResults {
        let tallies = vec![Tally::default(); INVARIANTS.len()];
        let losses = Losses::default();
        CheckResults { violations: Vec::new(), explained: 0, tallies, losses, event: 0, now_ns: 0 }
    }

    /// Records that the invariant was exercised and held.
    pub(crate) fn exercised(&mut self, invariant: Invariant) {
        let tally = &mut self.tallies[invariant.place()];
        tally.exercised += u64::from(tally.inconclusive.is_none());
    }

    /// Records that the invariant was exercised. If it does not hold, records a violation with `detail`.
    pub(crate) fn check(
        &mut self,
        invariant: Invariant,
        holds: bool,
        nodes: &[Node],
        index: u64,
        detail: impl FnOnce() -> Phrase,
    ) {
        if holds {
            self.exercised(invariant);
        } else {
            self.violated(invariant, nodes, index, &[], detail());
        }
    }

    /// Records a violation. Cold, to keep message formatting out of the code that runs after every event.
    #[cold]
    pub(crate) fn violated(
        &mut self,
        invariant: Invariant,
        nodes: &[Node],
        index: u64,
        requests: &[u64],
        detail: Phrase,
    ) {
        self.violated_at((self.event, self.now_ns), invariant, nodes, index, requests, detail);
    }

    /// Records a violation that occurred at an earlier event.
    #[cold]
    pub(crate) fn violated_at(
        &mut self,
        (event, virtual_ns): (u64, u64),
        invariant: Invariant,
        nodes: &[Node],
        index: u64,
        requests: &[u64],
        detail: Phrase,
    ) {
        let tally = &mut self.tallies[invariant.place()];
        if tally.inconclusive.is_some() {
            return;
        }
        tally.broken += 1;
        if tally.broken > KEPT_PER_INVARIANT {
            return;
        }
        self.violations.push(Violation {
            invariant,
            event,
            virtual_ns,
            nodes: nodes.to_vec(),
            requests: requests.to_vec(),
            index,
            term: 0,
            revision: 0,
            records: Vec::new(),
            detail,
        });
    }

    /// Like `check`, and attaches a revision to the violation.
    pub(crate) fn check_with_revision(
        &mut self,
        invariant: Invariant,
        holds: bool,
        nodes: &[Node],
        revision: i64,
        detail: impl FnOnce() -> Phrase,
    ) {
        let before = self.violations.len();
        self.check(invariant, holds, nodes, 0, detail);
        for violation in &mut self.violations[before..] {
            violation.revision = revision;
        }
    }

    /// Like `check`, and attaches a WAL record that is not a log entry.
    pub(crate) fn check_with_record(
        &mut self,
        invariant: Invariant,
        holds: bool,
        nodes: &[Node],
        record: impl FnOnce() -> Option<DiskRange>,
        detail: impl FnOnce() -> Phrase,
    ) {
        let before = self.violations.len();
        self.check(invariant, holds, nodes, 0, detail);
        if let Some(violation) = self.violations.get_mut(before) {
            violation.records.extend(record());
        }
    }

    pub(crate) fn has_unexplained(&self) -> bool {
        self.explained < self.violations.len()
    }

    /// Fills in the details of new violations: the entry for a revision or request, the request for an entry, and the
    /// entry's location on disk.
    #[cold]
    pub(crate) fn explain(&mut self, explain: &dyn Fn(&mut Violation)) {
        for violation in &mut self.violations[self.explained..] {
            explain(violation);
        }
        self.explained = self.violations.len();
    }

    /// Marks an invariant as inconclusive for the rest of the run. Later results are ignored.
    pub(crate) fn inconclusive(&mut self, invariant: Invariant, why: Phrase) {
        self.tallies[invariant.place()].inconclusive.get_or_insert(why);
    }

    /// Like `inconclusive`, but replaces an earlier reason.
    pub(super) fn set_inconclusive(&mut self, invariant: Invariant, why: Phrase) {
        self.tallies[invariant.place()].inconclusive = Some(why);
    }

    /// Reports an invariant as inconclusive unless a later check finds a violation.
    pub(crate) fn set_caveat(&mut self, invariant: Invariant, why: Phrase) {
        self.tallies[invariant.place()].caveat = Some(why);
    }

    /// Returns the first few violations of each invariant, in the order in which they were found.
    pub fn violations(&self) -> &[Violation] {
        &self.violations
    }

    /// Whether the invariant was violated.
    pub fn is_broken(&self, invariant: Invariant) -> bool {
        self.tallies[invariant.place()].broken > 0
    }

    /// The status of an invariant.
    pub fn state(&self, invariant: Invariant) -> State {
        let Tally { exercised, broken, inconclusive, caveat } = &self.tallies[invariant.place()];
        match (broken, inconclusive.as_ref().or(caveat.as_ref()), exercised) {
            (0, Some(why), _) => State::Unknown { why: why.clone() },
            (0, None, 0) => State::Unknown { why: say!("not exercised yet") },
            (0, None, &exercised) => State::Holds { looked: exercised },
            (&times, ..) => State::Violated { times },
        }
    }

    /// Returns the invariants that were exercised, whether or not they held.
    pub fn exercised_invariants(&self) -> impl Iterator<Item = Invariant> {
        let is_exercised = |invariant: &Invariant| {
            let Tally { exercised, broken, .. } = &self.tallies[invariant.place()];
            exercised + broken > 0
        };
        INVARIANTS.iter().copied().filter(is_exercised)
    }

    /// Returns the inconclusive invariants, each with the reason.
    pub fn inconclusive_invariants(&self) -> impl Iterator<Item = (Invariant, &Phrase)> {
        let reason = |invariant: &Invariant| {
            let tally = &self.tallies[invariant.place()];
            let why =
                tally.inconclusive.as_ref().or(tally.caveat.as_ref()).filter(|_| tally.broken == 0);
            why.map(|why| (*invariant, why))
        };
        INVARIANTS.iter().filter_map(reason)
    }
}
