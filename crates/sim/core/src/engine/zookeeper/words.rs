//! Implements the four-letter words. The output omits latencies and JVM data, which a simulated server does not have.
//!
//! Source: release-3.8, `server/command/`.

use std::fmt::Write as _;

use ::zookeeper::server::quorum::{LearnerView, PeerState, PeerView, ZabState};
use ::zookeeper::server::{Phase, View};
use files::report::JavaDate;

use super::command::Ask;
use super::ensemble::CLIENT_PORT;

/// What a member of an ensemble answers while it has no leader.
pub const NOT_SERVING: &str = "This ZooKeeper instance is not currently serving requests";
/// The default of `maxClientCnxns`.
const CONNECTIONS_MAX: usize = 60;

/// The response, if the command is a four-letter word.
#[expect(clippy::wildcard_enum_match_arm, reason = "the other commands are asked in a session")]
pub(super) fn answer(view: View<'_>, now_ns: u64, ask: &Ask) -> Option<String> {
    let text = match ask {
        Ask::Monitor => monitor(view, now_ns),
        Ask::Dump => dump(view),
        Ask::Summary => format!("Connections: {}\n{}", view.connections().count(), summary(view)),
        Ask::Settings => settings(view, CLIENT_PORT, CONNECTIONS_MAX),
        _ => return None,
    };
    let is_joining = view.config().ensemble.is_some() && view.phase() != Phase::Serving;
    Some(if is_joining { NOT_SERVING.to_owned() } else { text })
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
    let mut text =
        format!("Outstanding: {outstanding}\nZxid: {zxid:#x}\nMode: {mode}\nNode count: {nodes}");
    if let Some([last, min, max]) = proposal_sizes(view) {
        let _ = write!(text, "\nProposal sizes last/min/max: {last}/{min}/{max}");
    }
    text
}

/// A leader's last, smallest and largest proposal; -1 before its first proposal.
fn proposal_sizes(view: View<'_>) -> Option<[String; 3]> {
    let sizes =
        view.peer().filter(|peer| peer.state() == PeerState::Leading)?.metrics().proposal_bytes;
    Some([0, 1, 2].map(|at| sizes.map_or_else(|| "-1".to_owned(), |sizes| sizes[at].to_string())))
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

/// What `mntr` prints at this time of the server's clock.
pub fn monitor(view: View<'_>, now_ns: u64) -> String {
    let found = view.monitor();
    let metrics = view.peer().map_or_default(PeerView::metrics);
    let mut rows = vec![("zk_server_state", mode(view).to_owned())];
    rows.extend(view.peer().map(|peer| {
        let state = peer.state().name().to_ascii_lowercase();
        ("zk_peer_state", format!("{state} - {}", peer.zab_state().name()))
    }));
    rows.push(("zk_uptime", view.uptime_ms(now_ns).to_string()));
    let mut figures = vec![
        ("zk_znode_count", found.znode_count),
        ("zk_watch_count", found.watch_count),
        ("zk_ephemerals_count", found.ephemerals_count),
        ("zk_approximate_data_size", found.approximate_data_size),
        ("zk_num_alive_connections", found.num_alive_connections),
        ("zk_outstanding_requests", found.outstanding_requests),
        ("zk_global_sessions", found.global_sessions),
        ("zk_fsync_threshold_exceed_count", found.fsync_threshold_exceed_count),
        ("zk_looking_count", metrics.elections),
        ("zk_diff_count", metrics.diffs),
        ("zk_snap_count", metrics.snaps),
    ];
    figures.extend(view.peer().into_iter().flat_map(quorum_figures));
    rows.extend(figures.into_iter().map(|(name, figure)| (name, figure.to_string())));
    if let Some([last, min, max]) = proposal_sizes(view) {
        rows.push(("zk_last_proposal_size", last));
        rows.push(("zk_min_proposal_size", min));
        rows.push(("zk_max_proposal_size", max));
    }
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

/// What `dump` prints: the sessions and their ephemeral nodes.
pub fn dump(view: View<'_>) -> String {
    let mut text = "SessionTracker dump:".to_owned();
    let Some(database) = view.database() else { return text };
    if view.peer().is_some_and(|peer| peer.state() != PeerState::Leading) {
        let _ = write!(text, "\nGlobal Sessions({}):", database.sessions.len());
        for (id, timeout_ms) in &database.sessions {
            let _ = write!(text, "\n{id:#x}\t{timeout_ms}ms");
        }
    } else {
        write_expiries(view, &mut text);
    }
    text.push_str("\nephemeral nodes dump:");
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

/// The sessions by the tick at which they expire. Only a leader or a standalone server tracks that.
fn write_expiries(view: View<'_>, text: &mut String) {
    let mut sessions: Vec<(i64, i64)> =
        view.sessions().map(|(id, session)| (session.expires_ms, id)).collect();
    ordered::sort_by_key(&mut sessions, |session| *session);
    let sets = sessions.chunk_by(|one, next| one.0 == next.0);
    let _ = write!(text, "\nSession Sets ({})/({}):", sets.clone().count(), sessions.len());
    for set in sets {
        let date = JavaDate(view.config().started_at_ms + set[0].0);
        let _ = write!(text, "\n{} expire at {date}:", set.len());
        for (_, id) in set {
            let _ = write!(text, "\n\t{id:#x}");
        }
    }
}
