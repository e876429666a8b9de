//! The stage of a log compaction without a snapshot file, which etcd runs every 100 entries from 3.6.

use ::etcd::server::ServerEvent;
use phrase::say;
use sim::base::Node;
use sim::view::{Claim, Place, Saved, StageName, StageView};
use sim::world::World;

use super::view;

pub(super) fn compacted(event: &ServerEvent, world: &World, node: Node) -> Option<StageView> {
    let &ServerEvent::LogCompacted { index, memory_snapshot: Some(snapshot) } = event else {
        return None;
    };
    let kept = view(world.machine(node).server()?).config().catch_up_entries;
    let sentence = say!(
        "Every 100 entries, {node} compacts its log without a snapshot file. It drops entries up to {index} from memory."
    );
    let branch =
        say!("the snapshot at {snapshot} is only in memory; keep up to {kept} entries before it");
    let claims =
        [Claim::Dropped(node, index), Claim::Keeps(node, Saved::Snapshot(snapshot), false)];
    let stage = StageView::inside(node, StageName::LogCompacted, sentence).at(&[Place::Log]);
    Some(stage.calling("MemoryStorage.Compact", index.to_string(), branch).claiming(claims))
}
