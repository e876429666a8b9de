//! A `MemoryStorage` of its own, to call with any numbers. It is the type that the simulated servers use; where Go's
//! runtime panics before that type would refuse, the outcome is Go's. A panic leaves the array as it was.

use raft::{Entry, MemoryStorage, Snapshot, Storage as _, StorageError};

/// Entries that the array may have: all of them are drawn.
pub(crate) const ENTRIES_MAX: u64 = 64;

/// A method.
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
    /// An error; [`StorageError::Broken`] is a panic.
    Error(StorageError),
    /// The call was not made: see [`ENTRIES_MAX`].
    TooLong,
}

/// See the module.
#[derive(Debug, Clone, Default)]
pub(crate) struct Sandbox(MemoryStorage);

impl Sandbox {
    /// Returns one with five entries of two terms.
    pub(crate) fn filled() -> Sandbox {
        let mut sandbox = Sandbox::default();
        sandbox.call(Method::Append, [1, 3, 1]);
        sandbox.call(Method::Append, [4, 2, 2]);
        sandbox
    }

    /// Returns index and term of all that is in `ents`, the sentinel first.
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

    /// Calls a method with as many of the numbers as it takes.
    pub(crate) fn call(&mut self, method: Method, numbers: [u32; 3]) -> Returned {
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
                self.0.apply_snapshot(snapshot).map(|()| Returned::Nil)
            }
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
        match self.0.create_snapshot(index, None, Vec::new()) {
            Err(StorageError::Compacted) => Err(runtime("index")),
            made => made.map(|_| Returned::Nil),
        }
    }
}

fn runtime(what: &str) -> StorageError {
    StorageError::Broken(format!("runtime error: {what} out of range"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn calls_end_as_those_of_the_go_type() {
        use Returned::{Error, Nil};
        let panic = |message: &str| Error(StorageError::Broken(message.to_owned()));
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
            (Method::ApplySnapshot, [9, 8, 0], Nil),
            (Method::CreateSnapshot, [9, 0, 0], Error(StorageError::SnapOutOfDate)),
            (Method::Entries, [10, 10, 99], Error(StorageError::Unavailable)),
        ] {
            assert_eq!(sandbox.call(method, numbers), expected, "{method:?} {numbers:?}");
        }
        assert_eq!((sandbox.ents(), sandbox.snapshot()), (vec![(9, 8)], (9, 8)));
    }
}
