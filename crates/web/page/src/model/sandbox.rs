//! The model of the `MemoryStorage` playground: the type that the simulated servers use, called with any numbers.
//!
//! Where Go's runtime panics before that type would return an error, the result is Go's. A panic leaves `ents` unchanged.

use raft::{ConfState, Entry, HardState, MemoryStorage, Snapshot, Storage as _, StorageError};

/// The voters in the `ConfState` of every snapshot.
const VOTERS: [u64; 3] = [1, 2, 3];
/// Maximum array length. The playground draws every entry.
pub(crate) const ENTRIES_MAX: u64 = 64;

/// A `MemoryStorage` method. Each variant's comment lists its arguments.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Method {
    /// First index, number of entries, term.
    Append,
    /// Index.
    Compact,
    /// First index, the one after the last, bytes.
    Entries,
    /// Index.
    Term,
    /// Index.
    CreateSnapshot,
    /// Index, term.
    ApplySnapshot,
    /// Term, vote, commit index.
    SetHardState,
    /// No parameters.
    InitialState,
}

/// The local variables of Go's `Append`, which decide its branch.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct AppendLocals {
    /// The storage's first index.
    pub(crate) first: u64,
    /// The index of the last new entry.
    pub(crate) last: u64,
    /// How many new entries are below `first`.
    pub(crate) compacted: u64,
    /// The position in `ents` of the first new entry that is not below `first`.
    pub(crate) offset: u64,
    /// `len(ents)` before the call.
    pub(crate) len: u64,
}

/// A call and its effect.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Call {
    pub(crate) returned: Returned,
    /// Present if `Append` was called with at least one entry.
    pub(crate) locals: Option<AppendLocals>,
    /// Index and term of the entries that left the log.
    pub(crate) removed: Vec<(u64, u64)>,
    /// How many entries at the end of `ents` are new.
    pub(crate) added: usize,
}

/// What a call returned.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Returned {
    /// No error.
    Nil,
    /// Index and term of each entry.
    Entries(Vec<(u64, u64)>),
    /// A term.
    Term(u64),
    /// The `HardState`, and the voters of the `ConfState`.
    State(HardState, Vec<u64>),
    /// An error; [`StorageError::Broken`] is a panic.
    Error(StorageError),
    /// The call was not made: see [`ENTRIES_MAX`].
    TooLong,
}

/// The storage of the playground.
#[derive(Debug, Clone, Default)]
pub(crate) struct Sandbox(MemoryStorage);

impl Sandbox {
    /// Returns a storage with five entries in two terms.
    pub(crate) fn filled() -> Sandbox {
        let mut sandbox = Sandbox::default();
        sandbox.call(Method::Append, [1, 3, 1]);
        sandbox.call(Method::Append, [4, 2, 2]);
        sandbox
    }

    /// Returns the index and term of every element of `ents`, starting with the sentinel.
    pub(crate) fn ents(&self) -> Vec<(u64, u64)> {
        (self.0.sentinel().index..)
            .map_while(|index| Some((index, self.0.term(index).ok()?)))
            .collect()
    }

    /// Returns index and term of the snapshot.
    pub(crate) fn snapshot(&self) -> (u64, u64) {
        self.0
            .snapshot()
            .map_or((0, 0), |snapshot| (snapshot.metadata.index, snapshot.metadata.term))
    }

    /// Calls a method with as many of the numbers as it takes, and reports its effect.
    pub(crate) fn run(&mut self, method: Method, numbers: [u32; 3]) -> Call {
        let before = self.ents();
        let returned = self.call(method, numbers);
        let after = self.ents();
        let is_append = method == Method::Append && returned != Returned::TooLong;
        let locals = locals(&before, numbers).filter(|_| is_append);
        let written = locals.filter(|locals| locals.last >= locals.first);
        // An overwritten entry can equal its replacement, so a comparison would miss it.
        let (removed, added) = match written.and_then(|locals| usize::try_from(locals.offset).ok())
        {
            Some(offset) if offset <= before.len() => {
                (before[offset..].to_vec(), after.len() - offset)
            }
            _ => (before[1..].iter().filter(|old| !after[1..].contains(old)).copied().collect(), 0),
        };
        Call { returned, locals, removed, added }
    }

    fn call(&mut self, method: Method, numbers: [u32; 3]) -> Returned {
        let [index, second, third] = numbers.map(u64::from);
        let returned = match method {
            Method::Append => self.append(index, second, third),
            Method::Compact => self.0.compact(index).map(|()| Returned::Nil),
            Method::Entries => self.entries(index, second, third),
            Method::Term => self.0.term(index).map(Returned::Term),
            Method::CreateSnapshot => self.create_snapshot(index),
            Method::ApplySnapshot => {
                let mut snapshot = Snapshot::default();
                (snapshot.metadata.index, snapshot.metadata.term) = (index, second);
                snapshot.metadata.conf_state.voters = VOTERS.into();
                self.0.apply_snapshot(snapshot).map(|()| Returned::Nil)
            }
            Method::SetHardState => {
                self.0.set_hard_state(HardState { term: index, vote: second, commit: third });
                Ok(Returned::Nil)
            }
            Method::InitialState => self
                .0
                .initial_state()
                .map(|(state, members)| Returned::State(state, members.voters)),
        };
        returned.unwrap_or_else(Returned::Error)
    }

    fn append(&mut self, first: u64, count: u64, term: u64) -> Result<Returned, StorageError> {
        let outgrows = first <= self.0.last_index()? + 1
            && first + count > self.0.first_index()? + ENTRIES_MAX;
        if count > ENTRIES_MAX || outgrows {
            return Ok(Returned::TooLong);
        }
        let entries: Vec<Entry> =
            (first..first + count).map(|index| Entry { term, index, ..Entry::default() }).collect();
        self.0.append(entries).map(|()| Returned::Nil)
    }

    fn entries(&self, lo: u64, hi: u64, bytes: u64) -> Result<Returned, StorageError> {
        let (offset, last) = (self.0.sentinel().index, self.0.last_index()?);
        if lo > hi.max(offset) && hi <= last + 1 {
            return Err(if last == offset {
                StorageError::Unavailable
            } else {
                runtime("slice bounds")
            });
        }
        let entries = self.0.entries(lo, hi, bytes)?;
        Ok(Returned::Entries(entries.iter().map(|entry| (entry.index, entry.term)).collect()))
    }

    fn create_snapshot(&mut self, index: u64) -> Result<Returned, StorageError> {
        let members = ConfState { voters: VOTERS.into(), ..ConfState::default() };
        match self.0.create_snapshot(index, Some(members), Vec::new()) {
            Err(StorageError::Compacted) => Err(runtime("index")),
            made => made.map(|_| Returned::Nil),
        }
    }
}

/// Computes what Go's `Append` computes for `count` entries from `index`. It returns early for no entries.
fn locals(ents: &[(u64, u64)], [index, count, _]: [u32; 3]) -> Option<AppendLocals> {
    let (index, first) = (u64::from(index), ents[0].0 + 1);
    Some(AppendLocals {
        first,
        last: index + u64::from(count.checked_sub(1)?),
        compacted: first.saturating_sub(index),
        offset: index.max(first) - ents[0].0,
        len: ents.len() as u64,
    })
}

fn runtime(what: &str) -> StorageError {
    StorageError::Broken(format!("runtime error: {what} out of range"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_call_reports_the_entries_that_it_added_and_removed() {
        let effect = |method, numbers| {
            let mut sandbox = Sandbox::filled();
            sandbox.call(Method::Compact, [2, 0, 0]);
            let Call { removed, added, .. } = sandbox.run(method, numbers);
            (removed, added)
        };
        let all = vec![(3, 1), (4, 2), (5, 2)];
        assert_eq!(effect(Method::Append, [6, 2, 2]), (vec![], 2));
        assert_eq!(effect(Method::Append, [4, 1, 2]), (vec![(4, 2), (5, 2)], 1), "an equal entry");
        assert_eq!(effect(Method::Append, [1, 4, 3]), (all.clone(), 2));
        for unchanged in [[1, 2, 3], [7, 1, 3], [4, 0, 3], [4, 99, 3]] {
            assert_eq!(effect(Method::Append, unchanged), (vec![], 0), "{unchanged:?}");
        }
        assert_eq!(effect(Method::Compact, [4, 0, 0]), (vec![(3, 1), (4, 2)], 0));
        assert_eq!(effect(Method::ApplySnapshot, [4, 2, 0]), (all, 0));
    }

    #[test]
    fn calls_end_as_those_of_the_go_type() {
        use Returned::{Error, Nil};
        let panic = |message: &str| Error(StorageError::Broken(message.to_owned()));
        let state = HardState { term: 8, vote: 2, commit: 9 };
        let mut sandbox = Sandbox::filled();
        for (method, numbers, expected) in [
            (Method::Append, [7, 1, 2], panic("missing log entry [last: 5, append at: 7]")),
            (Method::Compact, [6, 0, 0], panic("compact 6 is out of bound lastindex(5)")),
            (Method::Compact, [3, 0, 0], Nil),
            (Method::Term, [3, 0, 0], Returned::Term(1)),
            (Method::Term, [2, 0, 0], Error(StorageError::Compacted)),
            (Method::Entries, [4, 6, 0], Returned::Entries(vec![(4, 2)])),
            (Method::Entries, [5, 4, 99], Error(runtime("slice bounds"))),
            (Method::CreateSnapshot, [2, 0, 0], Error(runtime("index"))),
            (Method::Append, [2, 3, 7], Nil),
            (Method::Entries, [4, 5, 99], Returned::Entries(vec![(4, 7)])),
            (Method::Append, [5, u32::MAX, 7], Returned::TooLong),
            (Method::InitialState, [0; 3], Returned::State(HardState::default(), Vec::new())),
            (Method::ApplySnapshot, [9, 8, 0], Nil),
            (Method::SetHardState, [8, 2, 9], Nil),
            (Method::InitialState, [0; 3], Returned::State(state, vec![1, 2, 3])),
            (Method::CreateSnapshot, [9, 0, 0], Error(StorageError::SnapOutOfDate)),
            (Method::Entries, [10, 10, 99], Error(StorageError::Unavailable)),
        ] {
            assert_eq!(sandbox.call(method, numbers), expected, "{method:?} {numbers:?}");
        }
        assert_eq!((sandbox.ents(), sandbox.snapshot()), (vec![(9, 8)], (9, 8)));
    }
}
