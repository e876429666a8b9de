//! A linearizability checker for histories of concurrent operations.
//!
//! The checker is independent of any server. Its input is each operation's invocation time, return time, reads and
//! writes. An order explains the history if every operation reads what the operations before it wrote, and no operation
//! precedes one that returned before it was invoked (Herlihy and Wing 1990). An operation with an unknown outcome never
//! returns: it takes effect at most once, at any later time.
//!
//! The algorithm is Wing and Gong's (1993) in Lowe's form (2017, *just-in-time linearization*). It makes one pass over
//! the history and keeps every configuration that explains the history so far. A configuration is a state plus the set
//! of open operations that have already taken effect. An operation takes effect only when some return requires it.
//! Independent keys are searched separately, and redundant configurations are dropped. Memory and steps are bounded. A
//! history that exceeds the bounds is *unknown*, never *ok*.
//!
//! ```
//! use sim_check::linearizability::{Bounds, Branch, Operation, Verdict, decide};
//!
//! let put = Operation::new(1, 0, Some(2), Branch::write(7, 1));
//! let stale = Operation::new(2, 3, Some(4), Branch::read(7, 0));
//! let Verdict::Broken(window) = decide(&[put, stale], Bounds::default()) else { panic!() };
//! assert_eq!(window.operations, [1, 2]);
//! ```

pub(crate) mod carried;
mod search;
mod witness;

use ordered::{Map, Set};
use phrase::Phrase;

pub(super) use search::Start;
use search::{Search, Stop};

/// A key, represented by a number.
pub type Key = u32;

/// A value, represented by a number. 0 means that the key is absent.
pub type Value = u64;

/// What an operation observed about a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sees {
    /// The key had this value.
    Is(Value),
    /// The key had any value but this.
    Not(Value),
}

/// One possible execution of an operation.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Branch {
    /// The preconditions.
    pub sees: Vec<(Key, Sees)>,
    /// The values that the operation writes.
    pub writes: Vec<(Key, Value)>,
}

impl Branch {
    /// Creates a branch that reads one key.
    pub fn read(key: Key, value: Value) -> Branch {
        Branch { sees: vec![(key, Sees::Is(value))], writes: Vec::new() }
    }

    /// Creates a branch that writes one key unconditionally.
    pub fn write(key: Key, value: Value) -> Branch {
        Branch { sees: Vec::new(), writes: vec![(key, value)] }
    }

    fn keys(&self) -> impl Iterator<Item = Key> {
        let sees = self.sees.iter().map(|(key, _)| *key);
        sees.chain(self.writes.iter().map(|(key, _)| *key))
    }
}

/// An operation in a history. Times are distinct numbers that order all invocations and returns.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Operation {
    /// An ID chosen by the caller.
    pub id: u64,
    /// The invocation time.
    pub invoked: u64,
    /// The return time, or `None` if the outcome is unknown.
    pub returned: Option<u64>,
    /// The possible executions. One of them happened.
    pub branches: Vec<Branch>,
    /// The position in the order that the response suggests, if any. Ties are unordered. A hint is never trusted.
    pub hint: Option<u64>,
}

impl Operation {
    /// Creates an operation with a single branch.
    pub fn new(id: u64, invoked: u64, returned: Option<u64>, branch: Branch) -> Operation {
        Operation { id, invoked, returned, branches: vec![branch], hint: None }
    }

    fn keys(&self) -> impl Iterator<Item = Key> {
        self.branches.iter().flat_map(Branch::keys)
    }

    /// Whether the operation reads or writes more than one key.
    pub(crate) fn has_several_keys(&self) -> bool {
        self.keys().min() != self.keys().max()
    }

    fn has_effect(&self) -> bool {
        self.branches.iter().any(|branch| !branch.writes.is_empty())
    }
}

/// Resource limits for a search.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Bounds {
    /// Memory for configurations, including queued configurations.
    pub bytes: usize,
    /// The number of attempts to apply an operation.
    pub steps: u64,
}

impl Default for Bounds {
    fn default() -> Bounds {
        Bounds { bytes: 64 << 20, steps: 5_000_000 }
    }
}

/// A part of the history that is not linearizable from any initial state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Window {
    /// The operation IDs, ordered by return time.
    pub operations: Vec<u64>,
    /// The operation whose return cannot be explained.
    pub last: u64,
}

/// The result of a search.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// The history is linearizable.
    Ok,
    /// The history is not linearizable.
    Broken(Window),
    /// The search exceeded its bounds.
    Unknown(Phrase),
}

/// Checks a history that starts from an empty store.
pub fn decide(operations: &[Operation], bounds: Bounds) -> Verdict {
    decide_from(Start::Empty, operations, bounds)
}

/// Checks a history from the given initial state.
pub(super) fn decide_from(start: Start, operations: &[Operation], bounds: Bounds) -> Verdict {
    let mut unknown = None;
    for part in parts(operations) {
        if witness::explains(start, &part) {
            continue;
        }
        let mut steps = bounds.steps;
        match Search::new(&part, start, bounds.bytes, &mut steps).run() {
            Ok(()) => {}
            Err(Stop::Broken(last)) => return Verdict::Broken(shortest(&part, last, bounds)),
            Err(Stop::OutOfBounds(why)) => unknown = Some(why),
        }
    }
    unknown.map_or(Verdict::Ok, Verdict::Unknown)
}

/// Splits the operations into groups with disjoint keys. Omits operations with no known or observed effect.
fn parts(operations: &[Operation]) -> Vec<Vec<&Operation>> {
    let mut joined = Joined::default();
    for operation in operations {
        let mut keys = operation.keys();
        if let Some(first) = keys.next() {
            keys.for_each(|key| joined.join(first, key));
        }
    }
    let mut parts: Map<Key, Vec<&Operation>> = Map::new();
    for operation in operations {
        if let Some(key) = operation.keys().next() {
            parts.get_or_default(joined.root(key)).push(operation);
        }
    }
    parts.into_values().map(without_useless).collect()
}

/// Drops operations that never returned, unless another operation may have read their writes.
fn without_useless(mut part: Vec<&Operation>) -> Vec<&Operation> {
    let mut seen: Set<(Key, Option<Value>)> = Set::new();
    for (key, sees) in part.iter().flat_map(|one| &one.branches).flat_map(|branch| &branch.sees) {
        seen.insert((*key, if let Sees::Is(value) = sees { Some(*value) } else { None }));
    }
    let may_be_seen = |(key, value): &(Key, Value)| {
        seen.contains(&(*key, Some(*value))) || seen.contains(&(*key, None))
    };
    part.retain(|operation| {
        operation.returned.is_some()
            || operation.branches.iter().flat_map(|branch| &branch.writes).any(may_be_seen)
    });
    part
}

/// Finds the shortest sequence of operations, ending at `last`, that no initial state explains.
fn shortest(part: &[&Operation], last: u64, bounds: Bounds) -> Window {
    let end = part.iter().find(|one| one.id == last).and_then(|one| one.returned);
    let end = end.expect("an operation that cannot be explained has returned");
    let mut returned: Vec<&Operation> =
        part.iter().copied().filter(|one| one.returned.is_some_and(|at| at <= end)).collect();
    ordered::sort_by_key(&mut returned, |one| one.returned);
    let is_broken = |from: usize| {
        let since = returned[from].returned;
        let in_window = |one: &&&Operation| {
            one.invoked < end && (one.returned.is_none() || one.returned >= since)
        };
        let window: Vec<&Operation> = part.iter().filter(in_window).copied().collect();
        let mut steps = bounds.steps;
        let search = Search::new(&window, Start::Any, bounds.bytes, &mut steps);
        matches!(search.run(), Err(Stop::Broken(_)))
    };
    let (mut good, mut bad) = (0, returned.len());
    // Binary search works because a failing window still fails when it starts earlier.
    while good + 1 < bad {
        let middle = usize::midpoint(good, bad);
        if is_broken(middle) {
            good = middle;
        } else {
            bad = middle;
        }
    }
    Window { operations: returned[good..].iter().map(|one| one.id).collect(), last }
}

/// A union-find structure over keys.
#[derive(Default)]
struct Joined(Map<Key, Key>);

impl Joined {
    fn root(&self, key: Key) -> Key {
        let mut at = key;
        while let Some(&next) = self.0.get(&at) {
            at = next;
        }
        at
    }

    fn join(&mut self, one: Key, other: Key) {
        let (one, other) = (self.root(one), self.root(other));
        if one != other {
            self.0.insert(one.max(other), one.min(other));
        }
    }
}

#[cfg(test)]
mod tests;
