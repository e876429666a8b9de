//! etcd's protobuf messages, as stored in its log and its database.
//!
//! `cargo xtask proto` generates the structs and their field tables from the `.proto` files in `crates/servers/etcd/proto`.
//! Those files differ from etcd's in two ways:
//!
//! * etcd's proto2 messages always encode their plain scalars, including zeros, so those fields are `required` here.
//!   Only fields that are pointers or `nil` slices in Go are `optional`.
//! * Keys, values, names and paths are `Bytes`, because etcd accepts any bytes in them.
//!
//! Decoding checks wire types strictly. etcd relies on that to tell v3 requests from v2 requests in its log. See
//! [`LoggedRequest::decode`].

mod generated;
pub mod go;
pub mod layout;
mod logged;
mod text;

pub use generated::{authpb, calls, etcdserverpb, leasepb, membership, rpc};
pub use logged::LoggedRequest;
pub use quorarium_core::proto::{mvccpb, raftpb, snappb, strict, usual, walpb};
pub use text::{Field, FieldValue};
