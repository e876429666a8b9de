//! The requests and responses of etcd's `Cluster` service, which manages members.

use serde::{Deserialize, Serialize};

use super::ResponseHeader;
use crate::membership::Member;

/// Adds a member. The new server is started afterwards, with the member list from the response.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MemberAdd {
    /// The URLs that other members will connect to. Must not be empty.
    pub peer_urls: Vec<String>,
    /// Whether to add the member as a non-voting learner.
    pub is_learner: bool,
}

/// Changes a member's peer URLs. The URLs are not validated first. If they are invalid, every other member exits when
/// it applies the change.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MemberUpdate {
    /// The member.
    pub id: u64,
    /// The URLs that other members will connect to. Must not be empty.
    pub peer_urls: Vec<String>,
}

/// The members of the cluster.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MemberListReply {
    /// Identifies the responding member. The revision is 0.
    pub header: ResponseHeader,
    /// The members, sorted by ID.
    pub members: Vec<Member>,
}

/// The response to a membership change, sent once the responding server has applied it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MemberChangeReply {
    /// Identifies the responding member. The revision is 0.
    pub header: ResponseHeader,
    /// The member that was added. `None` for other changes.
    pub member: Option<Member>,
    /// All members after the change, sorted by ID.
    pub members: Vec<Member>,
}
