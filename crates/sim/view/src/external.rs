//! The parts of the cluster view that show external clients' connections and leases.

use serde::{Deserialize, Serialize};

use crate::base::Node;

/// An external client's connection.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExternalClientView {
    /// The client number in the recording.
    pub number: u32,
    /// The server that the client is connected to.
    pub node: Node,
    /// Whether the connection is a stream.
    pub is_stream: bool,
    /// The latest request, if it was recent.
    pub request: Option<String>,
}

/// A lease, as seen by the leader.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LeaseView {
    /// The lease ID.
    pub id: i64,
    /// The remaining time in milliseconds.
    pub left_ms: u64,
    /// The granted TTL in milliseconds.
    pub ttl_ms: u64,
    /// The first attached key, and the number of attached keys.
    pub keys: (String, u64),
}
