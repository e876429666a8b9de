//! Draws sessions, external connections and leases in the cluster view, as many as fit.
//!
//! Each is a tag with its remaining time, a line to its server, and the keys or nodes it owns.

use sim_view::{
    Client, ClientName, ExternalClientView, LeaseView, Node, SessionClient, SessionView,
};
use yew::prelude::*;

use crate::model::view_model::ViewModel;
use crate::words;

use super::labels::lines;
use crate::model::cluster::geometry::{Area, Extent, Point, px};
use crate::model::cluster::ring::Ring;

/// The most tags in a column.
const ROWS: u32 = 12;

#[derive(Default)]
struct ExternalClient {
    name: String,
    holds: Vec<String>,
    server: Option<Node>,
    /// The remaining and the total time.
    time: (u64, u64),
    is_gone: bool,
}

/// Draws clients at the left edge and leases at the right edge. A session represents its client's connection. In an
/// ensemble, it is drawn next to its server if there is room. A client that has a card gets no second tag.
pub(super) fn guests(ring: &Ring, scene: &ViewModel, is_ensemble: bool) -> Html {
    let column = |is_right| {
        (0..ROWS).map(move |row| ring.guest(row, is_right)).filter(|at| ring.has_room(*at))
    };
    let (mut rows, mut seats, mut drawn) = (column(false), Vec::new(), Vec::new());
    if let Some(sessions) = scene.server.as_ref().and_then(|depth| depth.inside.sessions()) {
        let is_drawn = |one: &&SessionView| match one.client {
            Some(SessionClient::Load(_)) => false,
            // A story has a card for it, or hides it.
            Some(SessionClient::Console) => {
                scene.narration.is_none() || ring.card(Client::Console).is_some()
            }
            Some(SessionClient::Named(_)) | None => true,
        };
        for one in sessions.iter().filter(is_drawn) {
            let mut guest = session(one);
            if let Some(card) = client(one).and_then(|client| ring.card(client)) {
                drawn.push(under_card(card, &guest));
            } else if !is_ensemble {
                drawn.extend(rows.next().map(|at| tag(ring, at, &guest, true)));
            } else if let Some((at, runs_right)) = ring.seat(one.server.map(Node::index), &seats) {
                seats.push(at);
                guest.holds.truncate(1);
                drawn.push(tag(ring, at, &guest, runs_right));
            }
        }
    } else {
        let has_card =
            |one: &&ExternalClientView| ring.card(Client::External(one.number)).is_some();
        let programs = scene.clients.external.iter().filter(|one| !has_card(one));
        drawn.extend(rows.zip(programs).map(|(at, one)| tag(ring, at, &program(one), true)));
    }
    drawn.extend(
        column(true).zip(&scene.clients.leases).map(|(at, one)| tag(ring, at, &lease(one), false)),
    );
    drawn.into_iter().collect()
}

/// Returns the client whose card would show a session.
fn client(session: &SessionView) -> Option<Client> {
    match session.client.as_ref()? {
        SessionClient::Console => Some(Client::Console),
        SessionClient::Named(name) => Some(Client::Named(ClientName::new(name))),
        SessionClient::Load(_) => None,
    }
}

/// Adds a session's remaining time and what it owns to its client's card.
fn under_card(card: Area, guest: &ExternalClient) -> Html {
    let ((left, whole), Extent { width, height }) = (guest.time, card.extent);
    let share =
        f64::from(u32::try_from(1_000 * left.min(whole) / whole.max(1)).unwrap_or(0)) / 1_000.0;
    let corner = card.corner();
    html! {
        <g
            class={classes!("guest", guest.is_gone.then_some("gone"))}
            transform={format!("translate({:.1} {:.1})", corner.x, corner.y)}
        >
            if guest.is_gone {
                <rect class="over" width={px(width)} height={px(height)} rx="8" />
            }
            <path
                class="left"
                d={format!("M8 {}h{}", px(height), px((width - 16.0) * share))}
            />
            { lines("label", Point { x: 2.0, y: height + 13.0 }, &guest.holds) }
        </g>
    }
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
        <g
            class={if guest.is_gone { "client guest gone" } else { "client guest" }}
            transform={format!("translate({:.1} {:.1})", at.x, at.y)}
        >
            <path
                class="line"
                d={server.map(|server| format!("M0 0L{:.1} {:.1}", server.x - at.x, server.y - at.y))}
            />
            <rect x="-30" y="-11" width="60" height="22" rx="4" />
            <path class="left" d={format!("M-28 9h{}", 56 * left.min(whole) / whole.max(1))} />
            <text>{ words::shortened(&guest.name, 10) }</text>
            { lines(class, Point { x, y: 22.0 }, &guest.holds) }
        </g>
    }
}
