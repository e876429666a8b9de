//! Tests the Raft crate's conformance to etcd-io/raft.
#![allow(
    clippy::unwrap_used,
    reason = "a test stops where it cannot go on; the comparison is the claim"
)]

mod cases;
mod claims;
