//! Finds the objects among the keys of an etcd data directory or snapshot.
//!
//! A [`Catalog`] is one pass over the database. It has the name of every object and the size of each version, but no
//! values. Lists, the [`Summary`] and the findings start from it, and read the few values that they need.

mod catalog;
mod definition;
mod deleted;
mod exposure;
mod findings;
mod labels;
mod layout;
mod listing;
mod steps;
mod summary;
mod types;

pub use catalog::{Catalog, Checks, Content, Entry, Stamp};
pub use definition::{Definition, Definitions, Stranded};
pub use deleted::{Deleted, NamespaceDeletion};
pub use exposure::{Exposed, Exposure};
pub use findings::{Contested, Undecodable};
pub use labels::{LabelSelector, SelectorError};
pub use layout::{Id, Resource, cluster_prefix};
pub use listing::{Deletion, KindLabels, Listed, Source};
pub use steps::{Step, Steps};
pub use summary::{SecretGroup, Share, Summary};
pub use types::{Resolved, Types};
