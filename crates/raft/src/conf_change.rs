//! Types that describe configuration (membership) changes.

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use crate::types::{EntryType, NodeId};

/// The operation that a configuration change performs on a node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum ConfChangeType {
    /// Adds the node as a voter, or promotes it if it is a learner.
    #[default]
    AddNode,
    /// Removes the node from the group.
    RemoveNode,
    /// Updates the application's metadata for the node. Has no effect on consensus.
    UpdateNode,
    /// Adds the node as a learner, or demotes it if it is a voter.
    AddLearnerNode,
}

/// A single-node configuration change. etcd servers propose changes in this form.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConfChange {
    /// The proposer's request ID.
    pub id: u64,
    /// The operation to perform.
    pub change_type: ConfChangeType,
    /// The node to change. A change with node ID zero has no effect.
    pub node_id: NodeId,
    /// Application data, opaque to Raft.
    pub context: Bytes,
}

/// Controls whether a change uses a joint configuration and how the group leaves it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum ConfChangeTransition {
    /// Uses a simple change if there is at most one operation. Otherwise behaves like `JointImplicit`.
    #[default]
    Auto,
    /// Always enters a joint configuration. The leader leaves it automatically.
    JointImplicit,
    /// Always enters a joint configuration. The application must propose an empty change to leave it.
    JointExplicit,
}

/// One operation in a [`ConfChangeV2`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConfChangeSingle {
    /// The operation to perform.
    pub change_type: ConfChangeType,
    /// The node to change. A change with node ID zero has no effect.
    pub node_id: NodeId,
}

/// A configuration change that can affect several nodes at once, using a joint configuration if necessary.
///
/// A value with no changes and the `Auto` transition leaves the current joint configuration.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ConfChangeV2 {
    /// Whether to use a joint configuration, and how to leave it.
    pub transition: ConfChangeTransition,
    /// The operations, applied in order.
    pub changes: Vec<ConfChangeSingle>,
    /// Application data, opaque to Raft.
    pub context: Bytes,
}

impl ConfChangeV2 {
    /// Returns `Some(auto_leave)` if this change enters a joint configuration, and `None` otherwise.
    pub fn enter_joint(&self) -> Option<bool> {
        match self.transition {
            ConfChangeTransition::Auto if self.changes.len() <= 1 => None,
            ConfChangeTransition::Auto | ConfChangeTransition::JointImplicit => Some(true),
            ConfChangeTransition::JointExplicit => Some(false),
        }
    }

    /// Whether this change leaves a joint configuration.
    pub fn leave_joint(&self) -> bool {
        self.changes.is_empty() && self.transition == ConfChangeTransition::Auto
    }
}

impl From<ConfChange> for ConfChangeV2 {
    fn from(change: ConfChange) -> Self {
        Self {
            transition: ConfChangeTransition::Auto,
            changes: vec![ConfChangeSingle {
                change_type: change.change_type,
                node_id: change.node_id,
            }],
            context: change.context,
        }
    }
}

/// A configuration change in either of its two wire formats.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum AnyConfChange {
    /// A single-node change.
    V1(ConfChange),
    /// A change that can affect several nodes.
    V2(ConfChangeV2),
}

impl AnyConfChange {
    /// Returns the type of the log entry that carries this change.
    pub fn entry_type(&self) -> EntryType {
        match self {
            Self::V1(_) => EntryType::ConfChange,
            Self::V2(_) => EntryType::ConfChangeV2,
        }
    }

    /// Encodes this change as the payload of a log entry.
    pub fn encode(&self) -> Bytes {
        match self {
            Self::V1(change) => change.encode(),
            Self::V2(change) => change.encode(),
        }
    }
}

impl From<ConfChange> for AnyConfChange {
    fn from(change: ConfChange) -> Self {
        Self::V1(change)
    }
}

impl From<ConfChangeV2> for AnyConfChange {
    fn from(change: ConfChangeV2) -> Self {
        Self::V2(change)
    }
}

impl From<AnyConfChange> for ConfChangeV2 {
    fn from(change: AnyConfChange) -> Self {
        match change {
            AnyConfChange::V1(change) => change.into(),
            AnyConfChange::V2(change) => change,
        }
    }
}

/// The immediate outcome of proposing a configuration change on this node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Proposed {
    /// The proposal was forwarded to the leader, which will accept or reject it.
    Forwarded,
    /// The leader appended the change to its log. The change is not yet committed.
    Appended,
    /// The leader rejected the change for the given reason and appended an empty entry instead.
    NoOp(String),
}
