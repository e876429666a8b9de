//! The linearizability search over one independent part of a history. The parent module describes the algorithm.

use ordered::Map;
use phrase::{Phrase, say};
use std::collections::VecDeque;

use super::{Branch, Key, Operation, Sees, Value};

/// The state before the first operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Start {
    /// The store is empty.
    Empty,
    /// The state is unknown.
    Any,
}

/// Why a search ended early.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Stop {
    /// No order explains the return of this operation.
    Broken(u64),
    /// The search exceeded its bounds.
    OutOfBounds(Phrase),
}

/// Marks an unknown value.
const ANY: Value = Value::MAX;

/// Open operations that have taken effect, by slot.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Slots(Vec<u64>);

impl Slots {
    fn has(&self, slot: usize) -> bool {
        self.0.get(slot / 64).is_some_and(|word| word >> (slot % 64) & 1 == 1)
    }

    fn with(&self, slot: usize) -> Slots {
        let mut slots = self.clone();
        if slots.0.len() <= slot / 64 {
            slots.0.resize(slot / 64 + 1, 0);
        }
        slots.0[slot / 64] |= 1 << (slot % 64);
        slots
    }

    fn without(&self, slot: usize) -> Slots {
        let mut slots = self.clone();
        slots.0[slot / 64] &= !(1 << (slot % 64));
        while slots.0.last() == Some(&0) {
            slots.0.pop();
        }
        slots
    }

    fn is_subset(&self, other: &Slots) -> bool {
        self.0.len() <= other.0.len()
            && self.0.iter().zip(&other.0).all(|(own, other)| own & !other == 0)
    }
}

/// The state, and the open operations with a return that have taken effect.
type SearchState = (Vec<Value>, Slots);

/// For each place, the sets of unknown-outcome operations that were consumed to reach it. A set makes its supersets
/// redundant.
#[derive(Default)]
struct Configurations {
    places: Map<SearchState, Vec<Slots>>,
    count: usize,
}

impl Configurations {
    /// Returns false if the configuration is already present or is redundant.
    fn insert(&mut self, place: SearchState, used: Slots) -> bool {
        let all = self.places.get_or_default(place);
        if all.iter().any(|one| one.is_subset(&used)) {
            return false;
        }
        let before = all.len();
        all.retain(|one| !used.is_subset(one));
        all.push(used);
        self.count = self.count + all.len() - before;
        true
    }

    fn iter(&self) -> impl Iterator<Item = (&SearchState, &Slots)> {
        self.places.iter().flat_map(|(place, all)| all.iter().map(move |used| (place, used)))
    }
}

/// The configurations reached so far, and the queue of configurations still to expand.
#[derive(Default)]
struct Reached {
    seen: Configurations,
    to_visit: VecDeque<(SearchState, Slots)>,
}

impl Reached {
    fn insert(&mut self, place: SearchState, used: Slots) {
        if self.seen.insert(place.clone(), used.clone()) {
            self.to_visit.push_back((place, used));
        }
    }

    fn count(&self) -> usize {
        self.seen.count + self.to_visit.len()
    }
}

/// The overhead per configuration: its vectors, and its slot in a table with spare capacity.
const CONFIGURATION_BYTES: usize = 384;

/// The state of one search.
pub(super) struct Search<'a> {
    operations: &'a [&'a Operation],
    /// Invocations and returns, in time order.
    moments: Vec<(u64, HistoryEvent)>,
    keys: Map<Key, usize>,
    start: Start,
    bytes_max: usize,
    steps_left: &'a mut u64,
    /// Open operations that will return, by slot. Slots are reused.
    open: Vec<Option<usize>>,
    /// Invoked operations whose outcome is unknown.
    unknown: Vec<usize>,
}

#[derive(Clone, Copy, Debug)]
enum HistoryEvent {
    Invoked(usize),
    Returned(usize),
}

impl<'a> Search<'a> {
    pub(super) fn new(
        operations: &'a [&'a Operation],
        start: Start,
        bytes_max: usize,
        steps_left: &'a mut u64,
    ) -> Search<'a> {
        let mut moments = Vec::new();
        let mut keys = Map::new();
        for (place, operation) in operations.iter().enumerate() {
            if operation.returned.is_none() && !operation.has_effect() {
                continue;
            }
            moments.push((operation.invoked, HistoryEvent::Invoked(place)));
            if let Some(returned) = operation.returned {
                assert!(operation.invoked < returned, "an operation returns after it was invoked");
                moments.push((returned, HistoryEvent::Returned(place)));
            }
            for key in operation.keys() {
                let next = keys.len();
                keys.get_or_insert_with(key, || next);
            }
        }
        ordered::sort_by_key(&mut moments, |(at, _)| *at);
        let (open, unknown) = (Vec::new(), Vec::new());
        Search { operations, moments, keys, start, bytes_max, steps_left, open, unknown }
    }

    pub(super) fn run(mut self) -> Result<(), Stop> {
        let first = if self.start == Start::Any { ANY } else { 0 };
        let mut now = Configurations::default();
        now.insert((vec![first; self.keys.len()], Slots::default()), Slots::default());
        for (_, moment) in std::mem::take(&mut self.moments) {
            match moment {
                HistoryEvent::Invoked(place) => self.invoked(place),
                HistoryEvent::Returned(place) => now = self.returned(place, &now)?,
            }
        }
        Ok(())
    }

    fn invoked(&mut self, place: usize) {
        if self.operations[place].returned.is_none() {
            self.unknown.push(place);
        } else if let Some(free) = self.open.iter_mut().find(|slot| slot.is_none()) {
            *free = Some(place);
        } else {
            self.open.push(Some(place));
        }
    }

    /// Returns the configurations in which the operation has taken effect by now.
    fn returned(&mut self, place: usize, now: &Configurations) -> Result<Configurations, Stop> {
        let slot = self.open.iter().position(|open| *open == Some(place));
        let slot = slot.expect("what returns was invoked");
        let (mut done, mut reached) = (Configurations::default(), Reached::default());
        for ((state, taken), used) in now.iter() {
            self.has_capacity(now.count + done.count + reached.count())?;
            if taken.has(slot) {
                done.insert((state.clone(), taken.without(slot)), used.clone());
            } else {
                reached.insert((state.clone(), taken.clone()), used.clone());
            }
        }
        while let Some(((state, taken), used)) = reached.to_visit.pop_front() {
            for state in self.after(&state, place)? {
                done.insert((state, taken.clone()), used.clone());
            }
            for other in 0..self.open.len() {
                let Some(open) = self.open[other].filter(|_| other != slot && !taken.has(other))
                else {
                    continue;
                };
                for state in self.after(&state, open)? {
                    reached.insert((state, taken.with(other)), used.clone());
                }
                self.has_capacity(now.count + done.count + reached.count())?;
            }
            for number in (0..self.unknown.len()).filter(|number| !used.has(*number)) {
                for state in self.after(&state, self.unknown[number])? {
                    reached.insert((state, taken.clone()), used.with(number));
                }
                self.has_capacity(now.count + done.count + reached.count())?;
            }
        }
        self.open[slot] = None;
        if done.count == 0 { Err(Stop::Broken(self.operations[place].id)) } else { Ok(done) }
    }

    /// Fails if this many configurations exceed the memory bound.
    fn has_capacity(&self, configurations: usize) -> Result<(), Stop> {
        let words = (self.open.len() + self.unknown.len()) / 64 + 2;
        let bytes = CONFIGURATION_BYTES + size_of::<Value>() * self.keys.len() + 8 * words;
        if configurations <= self.bytes_max / bytes {
            return Ok(());
        }
        Err(Stop::OutOfBounds(say!("the search state exceeds {} bytes", self.bytes_max)))
    }

    /// Returns the states that can result from an operation.
    fn after(&mut self, state: &[Value], place: usize) -> Result<Vec<Vec<Value>>, Stop> {
        let Some(left) = self.steps_left.checked_sub(1) else {
            return Err(Stop::OutOfBounds(say!("too many search steps")));
        };
        *self.steps_left = left;
        let branches = &self.operations[place].branches;
        Ok(branches.iter().filter_map(|branch| self.take(state, branch)).collect())
    }

    fn take(&self, state: &[Value], branch: &Branch) -> Option<Vec<Value>> {
        let mut after = state.to_vec();
        for (key, sees) in &branch.sees {
            let value = &mut after[self.keys[key]];
            match sees {
                // The read fixes a previously unknown value.
                Sees::Is(seen) if *value == ANY => *value = *seen,
                Sees::Is(seen) if value == seen => {}
                Sees::Not(other) if *value == ANY || value != other => {}
                Sees::Is(_) | Sees::Not(_) => return None,
            }
        }
        for (key, value) in &branch.writes {
            after[self.keys[key]] = *value;
        }
        Some(after)
    }
}
