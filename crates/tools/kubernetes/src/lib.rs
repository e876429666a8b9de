//! Reads the objects that a Kubernetes API server stores in etcd.
//!
//! - [`decode`] turns one stored value into an [`Object`]. It accepts protobuf, JSON and CBOR, and decrypts values
//!   with a [`Keyring`]. It knows nothing about etcd.
//! - [`store`] finds the objects among the keys of a data directory or snapshot, under any key prefix. It reports what
//!   takes the space, what was deleted, and which values the API server cannot decode.
//! - [`recovery`] turns stored objects into manifests that work in a cluster.
//!
//! No input causes a panic. A value that cannot be decoded is an error for that value only.

mod changes;
pub mod decode;
mod masking;
mod metadata;
mod object;
pub mod recovery;
pub mod store;
mod yaml;

pub use changes::{Change, changes};
pub use decode::Keyring;
pub use etcd_fields::masking::HIDDEN;
pub use metadata::Writer;
pub use object::Object;
pub use yaml::to_yaml;
