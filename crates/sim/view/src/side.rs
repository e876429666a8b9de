//! A summary of a run, for a story that shows it with and without its injected bugs.

use serde::{Deserialize, Serialize};

use super::cluster::NodeView;
use super::logs::LogView;

/// One of two runs at the same virtual time.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SideView {
    /// Whether the run is still catching up to that time.
    pub is_behind: bool,
    /// The run's servers.
    pub nodes: Vec<NodeView>,
    /// The values, clients and votes.
    pub annotations: crate::Annotations,
    /// The servers' logs.
    pub logs: Vec<LogView>,
    /// The numbers of acknowledged, failed and unknown operations.
    pub operations: [u64; 3],
    /// The IDs of the violated invariants.
    pub broken: Vec<String>,
}
