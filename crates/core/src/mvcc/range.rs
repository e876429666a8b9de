//! Reads a range of keys at a revision.

use bytes::Bytes;

use super::{Backend, KeyValues, MvccError, Store};

/// The keys that a request selects with `key` and `range_end`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum KeyRange {
    /// `range_end` is empty: only this key.
    One(Bytes),
    /// `range_end` is `"\0"`: this key and all above.
    From(Bytes),
    /// From the first key (inclusive) to the second key (exclusive).
    Until(Bytes, Bytes),
}

/// The `range_end` that selects all keys with a prefix. Returns `"\0"` if no key sorts after all of them.
pub fn prefix_end(prefix: &[u8]) -> Bytes {
    let Some(last) = prefix.iter().rposition(|byte| *byte < u8::MAX) else {
        return Bytes::from_static(b"\0");
    };
    let mut end = prefix[..=last].to_vec();
    end[last] += 1;
    end.into()
}

impl KeyRange {
    /// Interprets a request's `key` and `range_end`.
    pub fn new(key: &Bytes, range_end: &Bytes) -> Self {
        match &range_end[..] {
            b"" => Self::One(key.clone()),
            b"\0" => Self::From(key.clone()),
            _ => Self::Until(key.clone(), range_end.clone()),
        }
    }

    /// All keys.
    pub fn all() -> Self {
        Self::From(Bytes::new())
    }

    /// Whether the range contains `key`.
    pub fn contains(&self, key: &[u8]) -> bool {
        match self {
            Self::One(one) => key == one,
            Self::From(from) => key >= &from[..],
            Self::Until(from, to) => key >= &from[..] && key < &to[..],
        }
    }
}

/// How to read a range.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct RangeOptions {
    /// The revision to read at; 0 or less means the current one.
    pub revision: i64,
    /// The maximum number of keys to return, or 0 for no limit. It does not affect the count.
    pub limit: usize,
    /// Return only the count.
    pub count_only: bool,
}

/// The result of a range read.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct RangeResult {
    /// In key order.
    pub kvs: KeyValues,
    /// The number of keys in the range, ignoring the limit.
    pub count: usize,
    /// The current revision of the store.
    pub revision: i64,
}

impl<B: Backend> Store<B> {
    /// Reads a range at the current or an older revision.
    pub fn range(&self, range: &KeyRange, options: RangeOptions) -> Result<RangeResult, MvccError> {
        self.range_as_of(self.revision(), range, options)
    }

    fn read_one(&self, key: &Bytes, at: i64, limit: usize) -> (KeyValues, usize) {
        let found = self.index().get(key, at).map(|found| found.modified);
        let shown = found.filter(|_| limit > 0);
        (self.stored(shown.as_slice()), found.iter().count())
    }

    fn read_range(&self, range: &KeyRange, at: i64, limit: usize) -> (KeyValues, usize) {
        let (mut shown, mut count) = (Vec::new(), 0);
        for (_, found) in self.index().range(range, at) {
            if shown.len() < limit {
                shown.push(found.modified);
            }
            count += 1;
        }
        (self.stored(&shown), count)
    }

    /// Reads a range when `current` is the newest revision that the reader may see.
    pub(super) fn range_as_of(
        &self,
        current: i64,
        range: &KeyRange,
        options: RangeOptions,
    ) -> Result<RangeResult, MvccError> {
        let at = match options.revision {
            future if future > current => return Err(MvccError::FutureRevision),
            past if past > 0 => past,
            _ => current,
        };
        if at < self.compact_revision() {
            return Err(MvccError::Compacted);
        }
        let limit = match options.limit {
            _ if options.count_only => 0,
            0 => usize::MAX,
            limit => limit,
        };
        let (kvs, count) = match range {
            KeyRange::One(key) => self.read_one(key, at, limit),
            KeyRange::From(_) | KeyRange::Until(..) => self.read_range(range, at, limit),
        };
        Ok(RangeResult { kvs, count, revision: current })
    }
}
