//! Builds the view of a cluster's sessions. A session's data comes from the server that tracks its timeout, which is
//! the leader in an ensemble, and from the server that its client is connected to.

use ::zookeeper::server::quorum::ServerId;
use ::zookeeper::server::{ConnectionId, Phase, View};
use ordered::Map;
use sim::base::{MILLISECOND_NS, Node};
use sim::machine::Machine;
use sim::view::{SessionClient, SessionView, SessionsView};

use super::ensemble::{id, leader};
use crate::viewer::engine::ClusterState;

/// The maximum number of sessions shown.
const SESSIONS_SHOWN: usize = 64;
/// The maximum number of znodes and watches shown per session.
const PATHS_SHOWN: usize = 32;

/// Where a client is connected.
type Connected<'a> = (Node, View<'a>, ConnectionId);

/// Shows the sessions of the server that tracks timeouts. If there is none, uses the server that has applied the most.
pub(super) fn view(cluster: &ClusterState<'_>) -> SessionsView {
    let running = || cluster.machines.iter().filter_map(|one| Some((one, server_of(one)?)));
    let counts = |(machine, view): &(&Machine, View<'_>)| {
        let leads = leader(cluster).is_some_and(|(node, _)| node == machine.node());
        view.phase() == Phase::Serving && (leads || cluster.machines.len() == 1)
    };
    let clock = running().find(counts);
    let applied = |(_, view): &(&Machine, View<'_>)| view.database().map(|one| one.last_processed);
    let Some((machine, view)) = clock.or_else(|| running().max_by_key(applied)) else {
        return SessionsView::default();
    };
    let Some(database) = view.database() else { return SessionsView::default() };
    // The server reads its clock only in its own steps, and the last one may be a tick ago.
    let now_ms = machine.shown_ns().max(machine.clock_ns(cluster.now_ns)) / MILLISECOND_NS;
    let ends: Map<i64, i64> = view
        .sessions()
        .take(SESSIONS_SHOWN)
        .map(|(id, session)| (id, session.expires_ms))
        .collect();
    let connected = connections(cluster, view);
    let shown = database.sessions.iter().take(SESSIONS_SHOWN).map(|(id, timeout_ms)| {
        let timeout_ms = u64::from(timeout_ms.unsigned_abs());
        let left_ms = |ends_ms: &i64| u64::try_from(*ends_ms).unwrap_or(0).saturating_sub(now_ms);
        let left_ms = ends.get(id).filter(|_| clock.is_some()).map_or(timeout_ms, left_ms);
        let session = session(cluster, view, *id, connected.get(id).copied());
        SessionView { timeout_ms, left_ms: left_ms.min(timeout_ms), ..session }
    });
    SessionsView {
        shown: shown.collect(),
        clock: clock.map(|(machine, _)| machine.node()),
        total: database.sessions.len() as u64,
    }
}

fn server_of(machine: &Machine) -> Option<View<'_>> {
    Some(machine.server()?.zookeeper().server().view())
}

fn owner(view: View<'_>, session: i64) -> Option<ServerId> {
    view.peer()?.owner(session)
}

/// Finds the connection of each session. The server that a client has left may not have noticed, but the leader knows.
fn connections<'a>(cluster: &ClusterState<'a>, witness: View<'_>) -> Map<i64, Connected<'a>> {
    let mut found = Map::new();
    for machine in cluster.machines {
        let (node, Some(view)) = (machine.node(), server_of(machine)) else { continue };
        for one in view.connections() {
            if !found.contains_key(&one.session) || owner(witness, one.session) == Some(id(node)) {
                found.insert(one.session, (node, view, one.id));
            }
        }
    }
    found
}

/// Describes a session, except for its remaining time.
fn session(
    cluster: &ClusterState<'_>,
    witness: View<'_>,
    id: i64,
    at: Option<Connected<'_>>,
) -> SessionView {
    let ephemerals = || witness.database().into_iter().flat_map(move |it| it.tree.ephemerals(id));
    let watches = || at.into_iter().flat_map(|(_, view, connection)| view.watches(connection));
    let watch = |(path, kind): (&str, &str)| (path.to_owned(), kind.to_owned());
    let last = match witness.peer() {
        Some(peer) => peer.owner(id).and_then(|owner| u32::try_from(owner).ok()).map(Node),
        None => Some(Node(1)),
    };
    let console_client = || {
        let own = cluster
            .sessions
            .iter()
            .find_map(|sim::engine::Session::Zookeeper(own)| (own.id == id).then_some(own))?;
        Some(own.client.clone().map_or(SessionClient::Console, SessionClient::Named))
    };
    let mut servers = cluster.machines.iter().filter_map(Machine::server);
    SessionView {
        id,
        client: servers.find_map(|server| server.zookeeper().client_of(id)).or_else(console_client),
        is_connected: at.is_some(),
        pings: at
            .and_then(|(node, ..)| cluster.machines[node.index()].server())
            .map_or(0, |server| server.zookeeper().pings_of(id)),
        server: at.map(|(node, ..)| node).or(last),
        timeout_ms: 0,
        left_ms: 0,
        ephemerals: ephemerals().take(PATHS_SHOWN).map(str::to_owned).collect(),
        ephemerals_total: ephemerals().count() as u64,
        watches: watches().take(PATHS_SHOWN).map(watch).collect(),
        watches_total: watches().count() as u64,
    }
}
