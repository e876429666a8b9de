//! Questions about a cluster that several parts of a crash test ask.

use sim::base::Node;
use sim::engine::data::Data;
use sim::world::World;

use crate::crash_test::durability::Durability;

pub(super) fn durability(world: &World) -> &'static Durability {
    Durability::of(world.spec())
}

/// Returns the leader, if it can commit a write.
pub(super) fn working_leader(world: &World) -> Option<Node> {
    world.leader().filter(|leader| world.is_serving(*leader) && world.votes_in_majority(*leader))
}

/// Whether a server serves clients, and has applied all that the leader has.
pub(super) fn is_calm(world: &World, node: Node, leader: Node) -> bool {
    let status = |node| world.machine(node).last_status();
    world.is_serving(node) && (durability(world).has_caught_up)(&status(node), &status(leader))
}

/// Returns the data of the serving server that has applied the most.
pub(super) fn best_data(world: &World) -> Option<Data> {
    let serving = world.up().filter(|node| world.is_serving(*node));
    data(world, serving.max_by_key(|node| world.machine(*node).last_status().applied)?)
}

/// Returns the data of a serving server. An automatic compaction may come at any time, so it is left out.
pub(super) fn data(world: &World, node: Node) -> Option<Data> {
    let (data, is_automatic) =
        (world.data(node)?, (durability(world).compacts_itself)(&world.spec().engine));
    Some(Data { compacted: if is_automatic { 0 } else { data.compacted }, ..data })
}
