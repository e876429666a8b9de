//! The stage of ZooKeeper's purge.

use phrase::say;
use sim::base::Node;
use sim::view::{Claim, Place, StageName, StageView};

/// Describes a purge that has deleted these files. Autopurge has the number of snapshots that it `retains`.
pub(super) fn stage(node: Node, files: &[String], retains: Option<u32>) -> StageView {
    let newest = files.iter().max();
    let sentence = match (newest, retains) {
        (None, _) => {
            say!("{node} deletes nothing: it keeps three snapshots, and the logs that they need.")
        }
        (Some(name), Some(count)) => say!(
            "Autopurge deletes {name}. {node} keeps its {count} newest snapshots and the logs that they need."
        ),
        (Some(_), None) => say!(
            "{node} keeps its three newest snapshots and the logs that they need. Older files are deleted."
        ),
    };
    let stage =
        StageView::inside(node, StageName::Purged, sentence).at(&[Place::Wal, Place::Snapshots]);
    stage.claiming(newest.map(|name| Claim::HasFile(node, name.clone(), false)))
}
