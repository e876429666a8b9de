//! Builds the view of the clients: their operations, watches, workloads, connections and leases.

use files::report::excerpt;
use sim::base::{ClientId, MILLISECOND_NS};
use sim::client::Watcher;
use sim::machine::Leased;
use sim::view::{ClientsView, ExternalClientView, LeaseView, WatcherView};
use sim::world::World;

const WATCHERS_SHOWN: usize = 64;
const EVENTS_SHOWN: usize = 16;
/// The maximum number of connections shown, and of leases shown.
const SHOWN: usize = 8;

pub(super) fn clients(world: &World) -> ClientsView {
    let clients = world.clients();
    let operations = clients.operations();
    let mut watchers: Vec<WatcherView> =
        clients.watchers().rev().take(WATCHERS_SHOWN).map(watcher).collect();
    watchers.reverse();
    ClientsView {
        acknowledged: operations.acknowledged,
        failed: operations.failed,
        unknown: operations.unknown,
        external: external(world),
        leases: leases(world),
        has_load: clients.workloads().next().is_some(),
        watchers,
    }
}

fn watcher(watcher: &Watcher) -> WatcherView {
    let skipped = watcher.latest.len().saturating_sub(EVENTS_SHOWN);
    WatcherView {
        watcher: watcher.watcher,
        client: watcher.client.into(),
        node: watcher.node,
        connected: watcher.stream.is_some(),
        command: watcher.typed(),
        events: watcher.events,
        latest: watcher.latest.iter().skip(skipped).map(|event| event.print()).collect(),
        ended: watcher.ended.clone(),
    }
}

fn external(world: &World) -> Vec<ExternalClientView> {
    let clients = world.clients();
    let view = |(number, node, is_stream)| {
        let client = ClientId::External(number);
        let ended = clients.ended().rev().map(|ended| &ended.operation);
        let newest =
            clients.all_pending().chain(ended).find(|operation| operation.client == client);
        let request = newest.map(|operation| excerpt(operation.command.to_string().as_bytes()));
        ExternalClientView { number, node, is_stream, request }
    };
    clients.external().take(SHOWN).map(view).collect()
}

fn leases(world: &World) -> Vec<LeaseView> {
    let Some(machine) = world.leader().map(|leader| world.machine(leader)) else {
        return Vec::new();
    };
    let view = |Leased { id, ttl_s, expires_ns, keys: (first, count) }| {
        let left_ms = expires_ns.saturating_sub(machine.shown_ns()) / MILLISECOND_NS;
        LeaseView {
            id,
            left_ms,
            ttl_ms: ttl_s.saturating_mul(1_000),
            keys: (excerpt(&first), count),
        }
    };
    machine.server().map_or_default(|server| server.leases(SHOWN)).into_iter().map(view).collect()
}
