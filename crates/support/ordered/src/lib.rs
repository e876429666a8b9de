//! Ordered collections that compile to little code.
//!
//! The web app's worker uses about a hundred different map and set types, and users download the code for each. A
//! B-tree costs 4 to 6 KiB of WebAssembly per type. A sorted vector costs a tenth of that.
//!
//! | Type | Representation | Use for |
//! |---|---|---|
//! | [`Map`], [`Set`] | One sorted `Vec` | Up to a few hundred entries, or keys inserted in ascending order |
//! | [`SharedMap`], [`SharedSet`] | Sorted blocks behind `Arc`s | Large collections that must be cheap to clone |
//! | [`SharedList`] | Blocks behind `Arc`s | Long lists that grow at the end and must be cheap to clone |
//!
//! Maps and sets iterate in key order, and all types serialize like their standard library counterparts. Lookups take
//! logarithmic time. Inserting or removing an entry shifts the entries after it. A [`Map`] shifts all of them. A
//! [`SharedMap`] shifts at most one block's entries and one pointer per block.

mod flat;
mod list;
mod shared;
mod sort;

pub use flat::{Iter, Map, Set};
pub use list::SharedList;
pub use shared::{Iter as SharedIter, SharedMap, SharedSet, Vacancy};
pub use sort::{sort_by, sort_by_key};

use std::ops::{Bound, RangeBounds};

/// Converts key bounds to a half-open range of positions in `len` sorted keys. `below` counts the keys that are less
/// than a given key, and `up_to` counts the keys that are less than or equal to it.
fn places<Q: ?Sized>(
    bounds: &impl RangeBounds<Q>,
    len: usize,
    below: impl Fn(&Q) -> usize,
    up_to: impl Fn(&Q) -> usize,
) -> (usize, usize) {
    let from = match bounds.start_bound() {
        Bound::Included(key) => below(key),
        Bound::Excluded(key) => up_to(key),
        Bound::Unbounded => 0,
    };
    let to = match bounds.end_bound() {
        Bound::Included(key) => up_to(key),
        Bound::Excluded(key) => below(key),
        Bound::Unbounded => len,
    };
    (from, to.max(from))
}
