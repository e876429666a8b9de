//! The protobuf messages of the WAL, the snapshot files and the MVCC store. `cargo xtask proto` generates their structs.

mod convert;
mod generated;
pub mod strict;
pub mod usual;

pub use generated::{metadata, mvccpb, raftpb, snappb, walpb};
