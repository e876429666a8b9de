//! The protobuf messages that only `serve` needs: responses, and the lock, election and health services.
//!
//! `cargo xtask proto` generates them from `crates/servers/etcd/proto`.

mod generated;

pub(crate) use generated::response_op::Response;
pub(crate) use generated::*;
