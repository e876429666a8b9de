//! Draws sessions, external connections and leases in the cluster view, as many as fit.
//!
//! Each is a tag with its remaining time, a line to its server, and the keys or nodes it owns.

use sim_view::{ExternalClientView, LeaseView, Node, SessionClient, SessionView};
use yew::prelude::*;

use crate::model::view_model::ViewModel;
use crate::words;

use super::geometry::Point;
use super::labels::lines;
use super::ring::{GUEST, Ring};

#[derive(Default)]
struct ExternalClient {
    name: String,
    holds: Vec<String>,
    server: Option<Node>,
    /// The remaining and the total time.
    time: (u64, u64),
    is_gone: bool,
}

/// Draws clients below the console and leases below the loads. A session represents its client's connection. In an
/// ensemble, it is drawn next to its server if there is room.
pub(super) fn guests(ring: &Ring, scene: &ViewModel, is_ensemble: bool) -> Html {
    let (mut all, mut rows) = (Vec::new(), (0..).map(|row| ring.guest(row)));
    let (mut seats, mut drawn) = (Vec::new(), Vec::new());
    if let Some(sessions) = scene.server.as_ref().and_then(|depth| depth.inside.sessions()) {
        for one in sessions.iter().filter(|one| !matches!(one.client, Some(SessionClient::Load(_))))
        {
            let mut guest = session(one);
            if one.client == Some(SessionClient::Console) {
                let at = ring.client(0);
                guest.holds.retain(|_| ring.has_room(at));
                drawn.push(tag(ring, at, &guest, true));
            } else if !is_ensemble {
                all.extend(rows.next().map(|at| (at, guest)));
            } else if let Some((at, runs_right)) = ring.seat(one.server.map(Node::index), &seats) {
                seats.push(at);
                guest.holds.truncate(1);
                drawn.push(tag(ring, at, &guest, runs_right));
            }
        }
    } else {
        all.extend(rows.zip(scene.clients.external.iter().map(program)));
    }
    let first =
        ring.client(scene.clients.loads.iter().map(|load| load.client).max().unwrap_or(0) + 1);
    let rows = (0..).map(|row| Point { y: first.y + GUEST.height * f64::from(row), ..first });
    all.extend(rows.zip(scene.clients.leases.iter().map(lease)));
    let shown = all.iter().filter(|(at, _)| ring.has_room(*at));
    drawn.extend(shown.map(|(at, guest)| tag(ring, *at, guest, guest.server.is_some())));
    drawn.into_iter().collect()
}

fn session(session: &SessionView) -> ExternalClient {
    ExternalClient {
        name: session
            .client
            .as_ref()
            .map_or_else(|| words::id_end(session.id), words::session_client),
        holds: words::session_holds(session),
        server: session.server,
        time: (session.left_ms, session.timeout_ms),
        is_gone: !session.is_connected,
    }
}

fn program(program: &ExternalClientView) -> ExternalClient {
    ExternalClient {
        name: words::program(program.number),
        holds: words::program_does(program),
        server: Some(program.node),
        ..ExternalClient::default()
    }
}

fn lease(lease: &LeaseView) -> ExternalClient {
    ExternalClient {
        name: words::id_end(lease.id),
        holds: words::lease_holds(lease),
        time: (lease.left_ms, lease.ttl_ms),
        ..ExternalClient::default()
    }
}

/// Draws one tag. Its text extends to the right or to the left.
fn tag(ring: &Ring, at: Point, guest: &ExternalClient, runs_right: bool) -> Html {
    let (left, whole) = guest.time;
    let server = guest.server.and_then(|node| ring.rim(node.index(), at));
    let (class, x) = if runs_right { ("label", -30.0) } else { ("label end", 30.0) };
    html! {
        <g class={if guest.is_gone { "client guest gone" } else { "client guest" }} transform={format!("translate({:.1} {:.1})", at.x, at.y)}>
            <path class="line" d={server.map(|server| format!("M0 0L{:.1} {:.1}", server.x - at.x, server.y - at.y))} />
            <rect x="-30" y="-11" width="60" height="22" rx="4" />
            <path class="left" d={format!("M-28 9h{}", 56 * left.min(whole) / whole.max(1))} />
            <text>{ words::shortened(&guest.name, 10) }</text>
            { lines(class, Point { x, y: 22.0 }, &guest.holds) }
        </g>
    }
}
