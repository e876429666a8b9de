//! Finds the objects among the keys of an etcd data directory or snapshot.
//!
//! A [`Catalog`] is one pass over the database. It has the name of every object and the size of each version, but no
//! values. Lists, the [`Summary`] and the findings start from it, and read the few values that they need.

mod catalog;
mod findings;
mod layout;
mod listing;
mod selector;
mod steps;
mod summary;

pub use catalog::{Catalog, Checks, Content, Entry, Stamp};
pub use findings::{Contested, Undecodable};
pub use layout::{Id, Resource};
pub use listing::{Deletion, Listed, Source};
pub use selector::Selector;
pub use steps::{Step, Steps};
pub use summary::{SecretGroup, Share, Summary};
