//! The `leasepb` message (proto3): a lease as stored in the backend.
#![allow(missing_docs, reason = "names and numbers are those of the .proto files")]

#[derive(Clone, Copy, PartialEq, Eq, prost::Message)]
pub struct Lease {
    #[prost(int64, tag = "1")]
    pub id: i64,
    #[prost(int64, tag = "2")]
    pub ttl: i64,
    #[prost(int64, tag = "3")]
    pub remaining_ttl: i64,
}
