//! Four-letter words, as far as a simulated server has what they print: no latencies, and nothing of a JVM.
//!
//! Source: release-3.8, `server/command/`.

use std::fmt::Write as _;

use ::zookeeper::server::quorum::{LearnerView, PeerState, PeerView, ZabState};
use ::zookeeper::server::{Phase, View};

use super::command::Ask;
use super::ensemble::CLIENT_PORT;

/// What a member of an ensemble answers while it has no leader.
pub const NOT_SERVING: &str = "This ZooKeeper instance is not currently serving requests";
/// The default of `maxClientCnxns`.
const CONNECTIONS_MAX: usize = 60;

/// The answer, if the command is such a word.
#[expect(clippy::wildcard_enum_match_arm, reason = "the other commands are asked in a session")]
pub(super) fn answer(view: View<'_>, ask: &Ask) -> Option<String> {
    let text: fn(View<'_>) -> String = match ask {
        Ask::Monitor => monitor,
        Ask::Dump => dump,
        Ask::Summary => {
            |view| format!("Connections: {}\n{}", view.connections().count(), summary(view))
        }
        Ask::Settings => |view| settings(view, CLIENT_PORT, CONNECTIONS_MAX),
        _ => return None,
    };
    let is_joining = view.config().ensemble.is_some() && view.phase() != Phase::Serving;
    Some(if is_joining { NOT_SERVING.to_owned() } else { text(view) })
}

fn mode(view: View<'_>) -> &'static str {
    match view.peer().map(PeerView::state) {
        None => "standalone",
        Some(PeerState::Leading) => "leader",
        Some(PeerState::Following) => "follower",
        Some(PeerState::Observing) => "observer",
        Some(PeerState::Looking) => "leaderelection",
    }
}

/// The lines with which `srvr` and `stat` end, after those about connections.
pub fn summary(view: View<'_>) -> String {
    let found = view.monitor();
    let zxid = view.database().map_or(0, |database| database.last_processed.0);
    let (outstanding, mode, nodes) = (found.outstanding_requests, mode(view), found.znode_count);
    format!("Outstanding: {outstanding}\nZxid: {zxid:#x}\nMode: {mode}\nNode count: {nodes}")
}

/// What `conf` prints of a server with this port for clients.
pub fn settings(view: View<'_>, port: u16, connections_max: usize) -> String {
    let config = view.config();
    let mut text = format!(
        "clientPort={port}\nsecureClientPort=-1\ndataDir={}\ndataLogDir={}\ntickTime={}\n\
         maxClientCnxns={connections_max}\nminSessionTimeout={}\nmaxSessionTimeout={}\nserverId={}",
        config.snapshot_dir(),
        config.log_dir(),
        config.tick_ms,
        config.negotiate(0),
        config.negotiate(i32::MAX),
        config.server_id,
    );
    let (Some(ensemble), Some(peer)) = (&config.ensemble, view.peer()) else { return text };
    let (init, sync) = (ensemble.init_limit, ensemble.sync_limit);
    let _ = write!(text, "\ninitLimit={init}\nsyncLimit={sync}\nelectionAlg=3");
    if let Some(own) = peer.members().servers.get(&config.server_id.into()) {
        let (election, quorum, kind) =
            (own.election_port, own.quorum_port, u8::from(own.is_observer));
        let _ = write!(text, "\nelectionPort={election}\nquorumPort={quorum}\npeerType={kind}");
    }
    format!("{text}\nmembership: \n{}", peer.members())
}

/// What `mntr` prints.
pub fn monitor(view: View<'_>) -> String {
    let found = view.monitor();
    let mut rows = vec![("zk_server_state", mode(view).to_owned())];
    rows.extend(view.peer().map(|peer| {
        let state = peer.state().name().to_ascii_lowercase();
        ("zk_peer_state", format!("{state} - {}", peer.zab_state().name()))
    }));
    let mut figures = vec![
        ("zk_znode_count", found.znode_count),
        ("zk_watch_count", found.watch_count),
        ("zk_ephemerals_count", found.ephemerals_count),
        ("zk_approximate_data_size", found.approximate_data_size),
        ("zk_num_alive_connections", found.num_alive_connections),
        ("zk_outstanding_requests", found.outstanding_requests),
        ("zk_global_sessions", found.global_sessions),
        ("zk_fsync_threshold_exceed_count", found.fsync_threshold_exceed_count),
    ];
    figures.extend(view.peer().into_iter().flat_map(quorum_figures));
    rows.extend(figures.into_iter().map(|(name, figure)| (name, figure.to_string())));
    rows.iter().map(|(name, value)| format!("{name}\t{value}")).collect::<Vec<_>>().join("\n")
}

fn quorum_figures(peer: PeerView<'_>) -> Vec<(&'static str, usize)> {
    let mut figures = vec![("zk_quorum_size", peer.members().voters().count())];
    if peer.state() != PeerState::Leading {
        return figures;
    }
    let learners = peer.learners();
    let synced = |is_one: &dyn Fn(&LearnerView) -> bool| {
        learners
            .iter()
            .filter(|one| one.zab_state >= ZabState::Synchronization && is_one(one))
            .count()
    };
    let votes = |one: &LearnerView| peer.members().is_voter(one.id);
    figures.extend([
        ("zk_learners", learners.len()),
        ("zk_synced_followers", synced(&|one| !one.is_observer)),
        ("zk_synced_non_voting_followers", synced(&|one| !one.is_observer && !votes(one))),
        ("zk_synced_observers", synced(&|one| one.is_observer)),
        ("zk_pending_syncs", peer.pending_syncs()),
    ]);
    figures
}

/// What `dump` prints: the sessions with their ephemeral nodes.
pub fn dump(view: View<'_>) -> String {
    let mut text = format!("Global Sessions({}):", view.sessions().count());
    for (id, session) in view.sessions() {
        let _ = write!(text, "\n{id:#x}\t{}ms", session.timeout_ms);
    }
    let Some(database) = view.database() else { return text };
    let owners = database.tree.owners();
    let _ = write!(text, "\nSessions with Ephemerals ({}):", owners.len());
    for owner in owners {
        let _ = write!(text, "\n{owner:#x}:");
        for path in database.tree.ephemerals(owner) {
            let _ = write!(text, "\n\t{path}");
        }
    }
    text
}
