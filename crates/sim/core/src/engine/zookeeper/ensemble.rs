//! Adapts a ZooKeeper ensemble to the simulator: its configuration, member status and scenario expectations.

use ::zookeeper::server::quorum::{Member, PeerState, PeerView, ServerId, ZabState, epoch_start};
use ::zookeeper::server::{Phase, View};
use ::zookeeper::{Zxid, txnlog};
use phrase::{Phrase, say, text};

use super::difference::difference;
use super::layout::LOG_DIR;
use crate::base::{Node, Role};
use crate::machine::{Machine, ServerStatus};
use crate::scenario::Expected;

/// The address of a machine's server. It omits the client address, because Curator would connect there instead of to
/// the ports of `serve`.
pub(super) fn member(node: Node, is_observer: bool) -> Member {
    Member {
        host: node.to_string(),
        quorum_port: 2888,
        election_port: 3888,
        is_observer,
        client_address: None,
    }
}

/// The client port of every server.
pub(super) const CLIENT_PORT: u16 = 2181;

/// The machine that runs a server. A reconfiguration may name a server that has no machine.
pub(super) fn machine_of(id: ServerId, nodes: u32) -> Option<Node> {
    u32::try_from(id).ok().filter(|number| (1..=nodes).contains(number)).map(Node)
}

/// Builds a member's status. An election winner counts as a candidate until a quorum has its history. Before that it
/// commits nothing, and it may never get that far.
pub(super) fn status(peer: PeerView<'_>, nodes: u32, own: Node) -> ServerStatus {
    let role = match peer.state() {
        PeerState::Leading if peer.zab_state() == ZabState::Broadcast => Role::Leader,
        PeerState::Looking | PeerState::Leading => Role::Candidate,
        PeerState::Following | PeerState::Observing => Role::Follower,
    };
    ServerStatus {
        role,
        is_learner: !peer.members().is_voter(own.0.into()),
        term: u64::try_from(peer.current_epoch()).unwrap_or(0),
        leader: peer.leader().and_then(|id| machine_of(id, nodes)),
        vote: machine_of(peer.vote().leader, nodes),
        last_index: u64::try_from(peer.last_logged().0).unwrap_or(0),
        ..ServerStatus::default()
    }
}

/// Evaluates an ensemble-specific expectation. The error describes the actual state.
#[expect(clippy::wildcard_enum_match_arm, reason = "the world finds out the rest")]
pub(super) fn find(machines: &[Machine], expected: &Expected) -> Result<(), Phrase> {
    let running = || machines.iter().filter_map(|one| Some((one.node(), view(one)?)));
    match expected {
        Expected::Synced { node, by } => find_synced(*node, view(&machines[node.index()]), by),
        Expected::Log { node, index, term } => find_logged(&machines[node.index()], *index, *term),
        Expected::Committed { node, index } => {
            // Before a server serves, its tree may have uncommitted transactions.
            let view = view(&machines[node.index()]).filter(|view| serving(*view).is_some());
            let database = view.and_then(View::database);
            match database.ok_or_else(|| say!("{node} is not serving clients"))?.last_processed {
                last if last.0 >= index.cast_signed() => Ok(()),
                last => Err(say!("{node} has committed up to {last}")),
            }
        }
        Expected::Epoch(wanted) => {
            let peers = running().filter_map(|(_, view)| serving(view));
            let leaders = peers.filter(|peer| peer.state() == PeerState::Leading);
            match leaders.map(PeerView::current_epoch).max() {
                Some(found) if found == wanted.cast_signed() => Ok(()),
                Some(found) => Err(say!("the epoch is {found}")),
                None => Err(say!("there is no leader")),
            }
        }
        _ => find_same_tree(&running().collect::<Vec<_>>()),
    }
}

fn view(machine: &Machine) -> Option<View<'_>> {
    Some(machine.server()?.zookeeper().server().view())
}

fn serving(view: View<'_>) -> Option<PeerView<'_>> {
    view.peer().filter(|_| view.phase() == Phase::Serving)
}

fn find_synced(node: Node, view: Option<View<'_>>, by: &str) -> Result<(), Phrase> {
    let view = view.ok_or_else(|| say!("{node} is not running"))?;
    let peer = serving(view).ok_or_else(|| say!("{node} is not serving clients"))?;
    match peer.last_sync() {
        Some(kind) if kind.name().eq_ignore_ascii_case(by) => Ok(()),
        Some(kind) => Err(say!("{node} was synchronized by {}", kind.name())),
        None => Err(say!("{node} is leader")),
    }
}

/// Reads the log files, so this also works for a server that is down.
fn find_logged(machine: &Machine, zxid: u64, epoch: u64) -> Result<(), Phrase> {
    let (node, zxid) = (machine.node(), Zxid(zxid.cast_signed()));
    if zxid.epoch() != epoch.cast_signed() {
        return Err(say!("{zxid} is in epoch {}", zxid.epoch()));
    }
    match txnlog::contains(&machine.disk, LOG_DIR, zxid) {
        Ok(true) => Ok(()),
        Ok(false) => Err(say!("{node}'s log has no transaction {zxid}")),
        Err(error) => Err(say!("cannot read {node}'s log: {error}")),
    }
}

fn find_same_tree(running: &[(Node, View<'_>)]) -> Result<(), Phrase> {
    let states = running.iter().map(|(node, view)| {
        let database = view.database().ok_or_else(|| say!("{node} is still loading"))?;
        // In an epoch without transactions, the leader is at the epoch's start and a learner at the previous epoch's
        // end. Both are the same state.
        let start = epoch_start(serving(*view).map_or(0, PeerView::current_epoch));
        Ok((*node, database.last_processed.max(start), database))
    });
    let states = states.collect::<Result<Vec<_>, Phrase>>()?;
    let (first, at, database) = *states.first().ok_or(text!("no server is up"))?;
    if let Some((node, other, _)) = states.iter().find(|(_, other, _)| *other != at) {
        return Err(say!("{first} is at {at}, {node} at {other}"));
    }
    states[1..].iter().try_for_each(|(node, _, other)| match difference(database, other) {
        Some(found) => Err(say!("{node} differs from {first} at {at}: {}", found.what)),
        None => Ok(()),
    })
}
