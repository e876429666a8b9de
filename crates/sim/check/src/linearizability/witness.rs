//! A fast path that tries the order suggested by the responses before any search.
//!
//! Responses contain revisions, which suggest an order. If that order explains the history, the history is
//! linearizable. An operation with an unknown outcome takes effect just before the first operation that reads its
//! write. If the suggested order fails, nothing is proven and the full search decides.

use ordered::Map;

use super::{Branch, Key, Operation, Sees, Start, Value};

/// The longest chain of unknown-outcome operations that one read may need, such as a put and its deletion by a lease.
const CHAIN_MAX: u32 = 3;

/// Whether the suggested order explains the history. False if a completed operation has no position in the order.
pub(super) fn explains(start: Start, operations: &[&Operation]) -> bool {
    let mut order: Vec<&Operation> = Vec::new();
    let mut lost: Vec<(&Operation, bool)> = Vec::new();
    for &operation in operations {
        match (operation.returned, operation.hint) {
            (Some(_), Some(_)) => order.push(operation),
            (Some(_), None) => return false,
            (None, _) => lost.push((operation, false)),
        }
    }
    ordered::sort_by_key(&mut order, |operation| (operation.hint, operation.invoked));
    let (state, by_effect) = (Map::new(), Map::new());
    let mut witness = Witness { start, state, latest: 0, lost, by_effect };
    witness.index_lost();
    order.into_iter().all(|operation| witness.takes_effect(operation))
}

struct Witness<'a> {
    start: Start,
    /// The known values of keys that were read or written.
    state: Map<Key, Value>,
    /// The latest invocation time among applied operations. An operation that returned before it cannot come next.
    latest: u64,
    /// Operations of unknown outcome, and whether they have taken effect.
    lost: Vec<(&'a Operation, bool)>,
    by_effect: Map<(Key, Value), Vec<usize>>,
}

impl Witness<'_> {
    fn index_lost(&mut self) {
        for (place, (operation, _)) in self.lost.iter().enumerate() {
            for write in operation.branches.iter().flat_map(|branch| &branch.writes) {
                self.by_effect.get_or_default(*write).push(place);
            }
        }
    }

    fn holds(&self, (key, sees): (Key, Sees)) -> bool {
        let known = self.state.get(&key).copied();
        let Some(now) = known.or((self.start == Start::Empty).then_some(0)) else { return true };
        match sees {
            Sees::Is(value) => now == value,
            Sees::Not(value) => now != value,
        }
    }

    fn takes_effect(&mut self, operation: &Operation) -> bool {
        self.latest = self.latest.max(operation.invoked);
        let goes = operation.branches.iter().any(|branch| self.goes(branch, CHAIN_MAX));
        goes && operation.returned.is_none_or(|returned| returned >= self.latest)
    }

    /// Applies the branch if its preconditions hold or can be made to hold.
    fn goes(&mut self, branch: &Branch, chain: u32) -> bool {
        for &(key, sees) in &branch.sees {
            if !self.holds((key, sees)) && !self.make(key, sees, chain) {
                return false;
            }
        }
        if !branch.sees.iter().all(|one| self.holds(*one)) {
            return false;
        }
        for (key, sees) in &branch.sees {
            if let Sees::Is(value) = sees {
                self.state.insert(*key, *value);
            }
        }
        self.state.extend(branch.writes.iter().copied());
        true
    }

    /// Applies an unknown-outcome operation so that `sees` holds for `key`.
    fn make(&mut self, key: Key, sees: Sees, chain: u32) -> bool {
        let (Sees::Is(value), Some(chain)) = (sees, chain.checked_sub(1)) else { return false };
        let candidates = self.by_effect.get(&(key, value)).cloned().unwrap_or_default();
        for place in candidates {
            let (operation, is_used) = self.lost[place];
            if is_used {
                continue;
            }
            self.lost[place].1 = true;
            let writes = |branch: &&Branch| branch.writes.contains(&(key, value));
            if operation.branches.iter().filter(writes).any(|branch| self.goes(branch, chain)) {
                self.latest = self.latest.max(operation.invoked);
                return true;
            }
            self.lost[place].1 = false;
        }
        false
    }
}
