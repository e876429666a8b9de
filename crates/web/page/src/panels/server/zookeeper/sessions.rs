//! The Sessions panel: each session's client, expiry, ephemeral nodes and watches.

use phrase::Text;
use sim_view::{SessionView, SessionsView};
use yew::prelude::*;

use crate::panels::text::{around, within};
use crate::words;
use web_protocol::quantity::span;

/// The most pings that get a dot.
const PINGS_MAX: u64 = 10;

/// Draws the sessions. Only a server that tracks their timeouts knows how much time is left. The
/// owner of the `pointed` node is highlighted.
pub(crate) fn draw(
    SessionsView { shown, clock, total }: &SessionsView,
    is_ensemble: bool,
    pointed: Option<&str>,
) -> Html {
    if shown.is_empty() {
        return within("p", "empty", words::NO_SESSIONS);
    }
    let item = |one: &SessionView| {
        let is_owner = one.ephemerals.iter().any(|path| Some(path.as_str()) == pointed);
        around(
            "li",
            if is_owner { "pointed" } else { "" },
            session(one, is_ensemble, clock.is_some()),
        )
    };
    let list: Html = shown.iter().map(item).collect();
    let class =
        if clock.is_some() { "tag clock-of-sessions" } else { "tag clock-of-sessions forecast" };
    html! {
        <>
            if is_ensemble {
                { within("p", class, words::session_clock(*clock)) }
            }
            { within("ul", "sessions", list) }
            { more(total.saturating_sub(shown.len() as u64)) }
        </>
    }
}

fn session(session: &SessionView, is_ensemble: bool, is_timed: bool) -> Vec<Html> {
    let SessionView { id, client, timeout_ms, left_ms, .. } = session;
    let ephemerals = session.ephemerals.iter().map(|path| (path, ""));
    let watches = session.watches.iter().map(|(path, kind)| (path, kind.as_str()));
    let place = match session.server.filter(|_| is_ensemble) {
        _ if !session.is_connected => within("span", "undecided", words::CLIENT_GONE),
        Some(server) => within("span", "agreed", words::session_at(server)),
        None => Html::default(),
    };
    let head = vec![
        client.as_ref().map_or_default(words::session_client).into(),
        place,
        within("span", "quiet mono", format!("{id:#x}")),
    ];
    vec![
        around("h3", "", head),
        if is_timed {
            time_left(*left_ms, *timeout_ms)
        } else {
            within("p", "left", words::untimed(&span(timeout_ms * 1_000_000)))
        },
        pings(session.pings),
        paths(words::EPHEMERALS, &ephemerals.collect::<Vec<_>>(), session.ephemerals_total),
        paths(words::WATCHED, &watches.collect::<Vec<_>>(), session.watches_total),
    ]
}

fn pings(count: u64) -> Html {
    html! {
        if count > 0 {
            <p class="pings">
                { words::pings(count) }
                { for (0..count.min(PINGS_MAX)).map(|_| html! { <i /> }) }
            </p>
        }
    }
}

fn time_left(left_ms: u64, timeout_ms: u64) -> Html {
    // Rounded, so that a timer that has just started shows its whole timeout.
    let tenths = (left_ms + 50) / 100;
    let said = words::session_left(&span(tenths * 100_000_000), &span(timeout_ms * 1_000_000));
    html! {
        <p class="left">
            <progress
                max={timeout_ms.to_string()}
                value={left_ms.to_string()}
                aria-label={said.clone()}
            />
            <span>{ said }</span>
        </p>
    }
}

/// Draws a titled list of paths, each with an optional annotation.
fn paths(title: Text, paths: &[(&String, &str)], total: u64) -> Html {
    if total == 0 {
        return Html::default();
    }
    let mut parts = vec![within("dt", "", title)];
    for (path, kind) in paths {
        parts.push(around(
            "dd",
            "",
            vec![within("span", "mono", *path), within("span", "quiet", *kind)],
        ));
    }
    if total > paths.len() as u64 {
        parts.push(within("dd", "", more(total - paths.len() as u64)));
    }
    around("dl", "", parts)
}

fn more(hidden: u64) -> Html {
    if hidden == 0 {
        return Html::default();
    }
    within("span", "quiet", words::more(hidden))
}
