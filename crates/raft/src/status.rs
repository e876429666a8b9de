//! Status reports for a node and its group.

use crate::progress::Progress;
use crate::tracker::Config;
use crate::types::{HardState, NodeId, SoftState};

/// A node's local state. Copying it does not allocate.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct BasicStatus {
    /// The ID of this node.
    pub id: NodeId,
    /// The term, vote and commit index.
    pub hard_state: HardState,
    /// The current leader and this node's role.
    pub soft_state: SoftState,
    /// The last index that was applied.
    pub applied: u64,
    /// The target of the leadership transfer in progress, or zero.
    pub lead_transferee: NodeId,
    /// Ticks since the node last heard from a leader. On a leader, ticks since the last quorum check.
    pub election_elapsed: u32,
    /// The value of `election_elapsed` at which the node starts an election.
    pub randomized_election_timeout: u32,
}

/// A node's local state, its configuration and, on a leader, each member's progress.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Status {
    /// The node's local state.
    pub basic: BasicStatus,
    /// The active configuration.
    pub config: Config,
    /// Each member's progress in ascending ID order. Empty unless the node is the leader.
    pub progress: Vec<(NodeId, Progress)>,
}
