//! A range of keys, and its conversions from Rust's ranges.

use std::ops::{Bound, Range, RangeFrom, RangeFull, RangeInclusive, RangeTo, RangeToInclusive};

use bytes::Bytes;

use crate::api::change::copy;
use crate::mvcc::prefix_end;

/// A range of keys: a prefix, any Rust range of strings or bytes, or a pair of [`Bound`]s. A range that ends before its
/// start is empty.
///
/// ```
/// # let mut disk = quorarium_core::Disk::new();
/// # let mut store = quorarium_core::Store::open(&mut disk, "/db")?;
/// use quorarium_core::Keys;
///
/// for key in ["a/1", "a/2", "a/3", "b/1"] {
///     store.put(&mut disk, key, "")?;
/// }
/// // The pages on each side of the key `a/2`.
/// assert_eq!(store.range(Keys::prefix("a/").after("a/2")).count(), 1);
/// assert_eq!(store.range(Keys::prefix("a/").before("a/2")).next_back().unwrap().key, "a/1");
/// assert_eq!(store.range("a/2"..="b/1").count(), 3);
/// # Ok::<(), quorarium_core::Error>(())
/// ```
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Keys {
    pub(super) from: Bytes,
    /// Exclusive.
    pub(super) until: Option<Bytes>,
}

impl Keys {
    /// The keys that start with `prefix`.
    pub fn prefix(prefix: impl AsRef<[u8]>) -> Keys {
        let until = Some(prefix_end(prefix.as_ref())).filter(|end| end[..] != [0]);
        Keys { from: copy(prefix), until }
    }

    /// The part of this range above a key.
    #[must_use]
    pub fn after(self, key: impl AsRef<[u8]>) -> Keys {
        Keys { from: self.from.max(successor(key)), ..self }
    }

    /// The part of this range below a key.
    #[must_use]
    pub fn before(self, key: impl AsRef<[u8]>) -> Keys {
        Keys { until: self.until.into_iter().chain([copy(key)]).min(), ..self }
    }

    pub(super) fn bounds(&self) -> (Bound<Bytes>, Bound<Bytes>) {
        let end = self.until.as_ref().map(|until| until.max(&self.from).clone());
        (Bound::Included(self.from.clone()), end.map_or(Bound::Unbounded, Bound::Excluded))
    }
}

/// The least key above `key`.
fn successor(key: impl AsRef<[u8]>) -> Bytes {
    [key.as_ref(), &[0]].concat().into()
}

impl<K: AsRef<[u8]>> From<(Bound<K>, Bound<K>)> for Keys {
    fn from((start, end): (Bound<K>, Bound<K>)) -> Keys {
        let from = match start {
            Bound::Included(key) => copy(key),
            Bound::Excluded(key) => successor(key),
            Bound::Unbounded => Bytes::new(),
        };
        let until = match end {
            Bound::Included(key) => Some(successor(key)),
            Bound::Excluded(key) => Some(copy(key)),
            Bound::Unbounded => None,
        };
        Keys { from, until }
    }
}

impl<K: AsRef<[u8]>> From<Range<K>> for Keys {
    fn from(range: Range<K>) -> Keys {
        (Bound::Included(range.start), Bound::Excluded(range.end)).into()
    }
}

impl<K: AsRef<[u8]>> From<RangeInclusive<K>> for Keys {
    fn from(range: RangeInclusive<K>) -> Keys {
        (Bound::Included(range.start()), Bound::Included(range.end())).into()
    }
}

impl<K: AsRef<[u8]>> From<RangeFrom<K>> for Keys {
    fn from(range: RangeFrom<K>) -> Keys {
        (Bound::Included(range.start), Bound::Unbounded).into()
    }
}

impl<K: AsRef<[u8]>> From<RangeTo<K>> for Keys {
    fn from(range: RangeTo<K>) -> Keys {
        (Bound::Unbounded, Bound::Excluded(range.end)).into()
    }
}

impl<K: AsRef<[u8]>> From<RangeToInclusive<K>> for Keys {
    fn from(range: RangeToInclusive<K>) -> Keys {
        (Bound::Unbounded, Bound::Included(range.end)).into()
    }
}

impl From<RangeFull> for Keys {
    fn from(RangeFull: RangeFull) -> Keys {
        Keys { from: Bytes::new(), until: None }
    }
}
