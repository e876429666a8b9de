//! Sessions on the stage: each client with its connection, the time that it has left, and what it owns and watches.

use sim::view::{SessionClient, SessionView};
use yew::prelude::*;

use crate::page::words;

use super::ring::{Extent, Point, Ring};
use super::welcome::lines;

/// Height of a client with what is written below it.
const PITCH: f64 = 60.0;

/// Draws as many as there is room for, below the console. Loads have their own tags.
pub(super) fn sessions(ring: &Ring, extent: Extent, sessions: &[SessionView]) -> Html {
    let console = ring.client(0);
    let places = (1..).map(|row| Point { y: console.y + PITCH * f64::from(row), ..console });
    let mut places = places.take_while(|place| place.y + PITCH / 2.0 < extent.height);
    let draw = |session: &SessionView| {
        let at = match session.client {
            Some(SessionClient::Console) => console,
            Some(SessionClient::Load(_)) => return None,
            Some(SessionClient::Named(_)) | None => places.next()?,
        };
        Some(client(session, at, ring.rim(0, at)?))
    };
    sessions.iter().filter_map(draw).collect()
}

fn client(session: &SessionView, at: Point, server: Point) -> Html {
    let name = session
        .client
        .as_ref()
        .map_or_else(|| format!("0x…{:04x}", session.id & 0xffff), words::session_client);
    let left = 56 * session.left_ms / session.timeout_ms.max(1);
    html! {
        <g class={if session.is_connected { "client session" } else { "client session gone" }} transform={format!("translate({:.1} {:.1})", at.x, at.y)}>
            <path class="line" d={format!("M30 0L{:.1} {:.1}", server.x - at.x, server.y - at.y)} />
            <rect x="-30" y="-11" width="60" height="22" rx="4" />
            <path class="left" d={format!("M-28 9h{left}")} />
            <text>{ words::shortened(&name, 8) }</text>
            { lines("label", Point { x: -30.0, y: 22.0 }, &words::session_holds(session)) }
        </g>
    }
}
