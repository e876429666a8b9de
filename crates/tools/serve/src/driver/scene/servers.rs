//! Reads the state of the servers that scenes depend on.

use etcd::mvcc::{DiskBackend, Store};
use sim::World;
use sim::engine::Server;
use sim::scenario::Node;
use zookeeper::server::View;

/// Returns the members as a server that has started sees them, and whether each has a vote. The leader is asked first.
pub(super) fn members(world: &World) -> Vec<(Node, bool)> {
    let servers = world.leader().into_iter().chain(world.up());
    let mut lists = servers.filter_map(|node| Some(world.machine(node).server()?.members()));
    lists.find(|members| !members.is_empty()).unwrap_or_default()
}

/// Returns the members that have a vote.
pub(super) fn voters(world: &World) -> impl Iterator<Item = Node> {
    members(world).into_iter().filter_map(|(node, has_vote)| has_vote.then_some(node))
}

/// Whether the key exists on the leader. Returns `None` if there is no leader.
pub(super) fn exists(world: &World, key: &[u8]) -> Option<bool> {
    let leader = world.machine(world.leader()?).server().filter(|one| !one.is_booting())?;
    Some(leader.value(key).is_some())
}

/// Returns a running etcd server.
pub(super) fn etcd(world: &World, node: Node) -> Option<etcd::server::View<'_>> {
    let Server::Etcd(own) = world.machine(node).server()? else { return None };
    Some(own.server().view())
}

/// Returns the store of the etcd leader.
pub(super) fn store(world: &World) -> Option<&Store<DiskBackend>> {
    etcd(world, world.leader()?)?.store()
}

/// Returns the running ZooKeeper servers.
pub(super) fn ensemble(world: &World) -> impl Iterator<Item = (Node, View<'_>)> {
    world.up().filter_map(|node| {
        let Server::Zookeeper(own) = world.machine(node).server()? else { return None };
        Some((node, own.server().view()))
    })
}

/// Returns the server that a session is connected to.
pub(super) fn connected_at(world: &World, session: i64) -> Option<Node> {
    let has_it = |(_, view): &(_, View<'_>)| view.connections().any(|one| one.session == session);
    ensemble(world).find(has_it).map(|(node, _)| node)
}
