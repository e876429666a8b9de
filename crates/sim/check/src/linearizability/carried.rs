//! What one window of a long history leaves to the next: for each key, the writes that a later operation may still see.
//!
//! The *horizon* is a time before which no unfinished or future operation was invoked. A write is dropped once it is
//! certainly overwritten before the horizon, because a later write or a read of another value has returned by then.
//! The other writes open the next window that uses their key, at their own times and without their preconditions.
//!
//! Every order of the whole history is thus an order of each window, so a window that fails is a real violation. The
//! converse has one gap: concurrent operations may take one order in a window and another in the next, unless a read
//! before the horizon has told their writes apart.

use ordered::Map;

use super::{Branch, Key, Operation, Sees, Start, Value};

/// The past of one key.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Carried {
    writes: Vec<Write>,
    /// The deletions that may follow, each with its precondition and the write that caused it.
    expiries: Vec<(Sees, Write)>,
}

/// A value that a key had at some time within an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Write {
    id: u64,
    invoked: u64,
    returned: u64,
    hint: Option<u64>,
    value: Value,
}

impl Write {
    fn of(operation: &Operation, returned: u64, value: Value) -> Write {
        let Operation { id, invoked, hint, .. } = *operation;
        Write { id, invoked, returned, hint, value }
    }
}

impl Carried {
    /// Returns how many of the writes have this value.
    pub(crate) fn count(&self, value: Value) -> usize {
        self.writes.iter().filter(|write| write.value == value).count()
    }

    /// Whether the key is as it was before its first operation.
    pub(crate) fn is_empty(&self) -> bool {
        self.writes.is_empty() && self.expiries.is_empty()
    }

    /// Drops the writes that returned before another one began, if that one returned before `time`.
    fn drop_overwritten(&mut self, time: u64) {
        let finished = self.writes.iter().filter(|write| write.returned < time);
        let last = finished.map(|write| write.invoked).max().unwrap_or(0);
        self.writes.retain(|write| write.returned > last);
    }

    fn note_read(&mut self, start: Start, read: Write) {
        self.drop_overwritten(read.invoked);
        let is_first = self.writes.iter().all(|write| write.returned > read.invoked);
        self.writes.retain(|write| write.value == read.value || write.returned > read.invoked);
        let is_initial = is_first && start == Start::Empty && read.value == 0;
        // Otherwise the value came from an expiry, an unfinished operation or an unknown initial state.
        if self.count(read.value) == 0 && !is_initial {
            self.writes.push(read);
        }
    }

    fn prune(&mut self, start: Start, horizon: u64) {
        self.drop_overwritten(horizon);
        let has_value = self.writes.iter().any(|write| write.value != 0);
        if start == Start::Empty && !has_value && self.writes.iter().all(|it| it.returned < horizon)
        {
            self.writes.clear();
        }
        let mut kept: Vec<(Sees, Write)> = Vec::new();
        for (sees, cause) in std::mem::take(&mut self.expiries) {
            // An unfinished write may yet supply the value that a recent expiry deletes.
            let is_needed = cause.returned > horizon
                || match sees {
                    Sees::Is(value) => self.count(value) > 0,
                    Sees::Not(_) => true,
                } && kept.iter().all(|(other, _)| *other != sees);
            kept.extend(is_needed.then_some((sees, cause)));
        }
        self.expiries = kept;
        self.writes.shrink_to_fit();
    }
}

/// Returns the operations that open a window. `keys` has the past of each key, by its number.
pub(crate) fn opening(keys: &[Carried]) -> Vec<Operation> {
    let mut writes: Vec<(Key, &Write)> = Vec::new();
    let mut expiries = Vec::new();
    for (key, carried) in (0..).zip(keys) {
        writes.extend(carried.writes.iter().map(|write| (key, write)));
        for (sees, cause) in &carried.expiries {
            let branch = Branch { sees: vec![(key, *sees)], writes: vec![(key, 0)] };
            expiries.push(Operation::new(cause.id, cause.invoked, None, branch));
        }
    }
    // The writes of one operation stay together. Apart, the search would try each of their orders.
    ordered::sort_by_key(&mut writes, |(_, write)| write.id);
    let operation = |own: &[(Key, &Write)]| {
        let Write { id, invoked, returned, hint, .. } = *own[0].1;
        let writes = own.iter().map(|(key, write)| (*key, write.value)).collect();
        let branch = Branch { sees: Vec::new(), writes };
        Operation { hint, ..Operation::new(id, invoked, Some(returned), branch) }
    };
    writes.chunk_by(|one, next| one.1.id == next.1.id).map(operation).chain(expiries).collect()
}

/// Adds a window's finished operations to the past of their keys, and returns their IDs in the window's order.
///
/// An operation may be followed by others with its ID and without a return. Those with a precondition are its expiries.
/// `is_unknown` tells an operation that will never return from one that is in flight.
pub(crate) fn close(
    keys: &mut [Carried],
    window: &[Operation],
    (start, horizon): (Start, u64),
    is_unknown: &dyn Fn(u64) -> bool,
) -> Vec<u64> {
    let reads = reads(window, horizon);
    let witnessed = witnessed_writes(keys, window, &reads);
    let mut finished = Vec::new();
    for group in window.chunk_by(|one, next| one.id == next.id) {
        let operation = &group[0];
        let expiries = &group[1..];
        // A write that a read has seen is over. It must not explain a later read as well.
        let seen = only_write(group).and_then(|write| witnessed.get(&write));
        let seen =
            seen.filter(|read| operation.invoked < read.returned && is_unknown(operation.id));
        let Some(returned) = operation.returned.or(seen.map(|read| read.returned)) else {
            continue;
        };
        let hint = seen.map_or(operation.hint, |read| read.hint);
        let write = |value| Write { hint, ..Write::of(operation, returned, value) };
        // The branches of a finished operation differ only in their preconditions.
        for (key, value) in operation.branches.iter().take(1).flat_map(|branch| &branch.writes) {
            let writes = &mut keys[*key as usize].writes;
            writes.pop_if(|last| last.id == operation.id);
            writes.push(write(*value));
        }
        for (key, sees) in expiries.iter().flat_map(|it| &it.branches).flat_map(|it| &it.sees) {
            keys[*key as usize].expiries.push((*sees, write(0)));
        }
        finished.push(operation.id);
    }
    let mut last_reads: Vec<Option<Write>> = vec![None; keys.len()];
    for Read { key, seen, .. } in reads.into_iter().filter(|read| !read.is_overwritten) {
        last_reads[key as usize] = Some(seen);
    }
    for (carried, read) in keys.iter_mut().zip(last_reads) {
        if let Some(read) = read {
            carried.note_read(start, read);
        }
        carried.prune(start, horizon);
    }
    finished
}

struct Read {
    key: Key,
    seen: Write,
    /// Whether the same operation writes the key.
    is_overwritten: bool,
}

/// Returns the values that operations have certainly read before the horizon.
fn reads(window: &[Operation], horizon: u64) -> Vec<Read> {
    let mut reads = Vec::new();
    for operation in window {
        let returned = operation.returned.filter(|returned| *returned < horizon);
        let (Some(returned), [branch]) = (returned, &operation.branches[..]) else { continue };
        for &(key, sees) in &branch.sees {
            let Sees::Is(value) = sees else { continue };
            let is_overwritten = branch.writes.iter().any(|(written, _)| *written == key);
            reads.push(Read { key, seen: Write::of(operation, returned, value), is_overwritten });
        }
    }
    reads
}

/// Returns a read of each value that only one operation without a return can have written.
fn witnessed_writes(
    keys: &[Carried],
    window: &[Operation],
    reads: &[Read],
) -> Map<(Key, Value), Write> {
    let unfinished = window.iter().filter(|operation| operation.returned.is_none());
    let mut writers: Map<(Key, Value), usize> = Map::new();
    for write in unfinished.flat_map(|it| &it.branches).flat_map(|branch| &branch.writes) {
        writers.insert(*write, keys[write.0 as usize].count(write.1));
    }
    for write in window.iter().flat_map(|it| &it.branches).flat_map(|branch| &branch.writes) {
        if let Some(count) = writers.get_mut(write) {
            *count += 1;
        }
    }
    let mut witnessed = Map::new();
    // A key is also absent without any writer.
    for Read { key, seen, .. } in reads.iter().filter(|read| read.seen.value != 0) {
        if writers.get(&(*key, seen.value)) == Some(&1) {
            witnessed.get_or_insert_with((*key, seen.value), || *seen);
        }
    }
    witnessed
}

/// Returns the write of an operation without a return, if it can do nothing else.
fn only_write(group: &[Operation]) -> Option<(Key, Value)> {
    let (operation, expiries) = group.split_first()?;
    let ([branch], None) = (&operation.branches[..], operation.returned) else { return None };
    let mut others = expiries.iter().flat_map(|expiry| &expiry.branches);
    let [write] = branch.writes[..] else { return None };
    others.all(|branch| !branch.sees.is_empty()).then_some(write)
}
