//! A run in outline, to be shown beside another one.

use serde::{Deserialize, Serialize};

use super::cluster::NodeView;
use super::logs::LogView;

/// One of two runs at the same virtual time.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SideView {
    /// Name of its branch; none for the run that leaves out the known bugs of the other.
    pub branch: Option<String>,
    /// Whether it is still on its way to that time.
    pub is_behind: bool,
    /// Its servers.
    pub nodes: Vec<NodeView>,
    /// Their logs.
    pub logs: Vec<LogView>,
    /// Operations that were acknowledged, that failed, and whose outcome is unknown.
    pub operations: [u64; 3],
    /// Ids of the promises that are broken.
    pub broken: Vec<String>,
}
