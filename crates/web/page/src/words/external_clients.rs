//! UI text for a live cluster with external clients, and for the connection, session and lease tags.

use phrase::{Phrase, Text, say, text};
use sim_view::{ExternalClientView, LeaseView, SessionView};

pub(crate) const LIVE: Text = text!(
    "This is the live cluster on your ports. Your actions affect it immediately. Pausing and rewinding change only the view."
);
pub(crate) const NO_LAB: Text = text!("no quorarium lab --clients answers at this address");

/// Explains why the UI stopped following the live cluster.
pub(crate) fn not_followed(why: &Phrase) -> Phrase {
    say!(
        "The page is disconnected from the live cluster: {why}. Further actions affect only this tab."
    )
}

/// Names a connection as the recording does.
pub(crate) fn program(number: u32) -> String {
    said!("client {number}")
}

/// Describes what a connection is used for.
pub(crate) fn program_does(program: &ExternalClientView) -> Vec<String> {
    let request = program.request.as_deref().map(|request| shortened(request, 20));
    request
        .or_else(|| program.is_stream.then(|| said!("a connection" => "watches")))
        .into_iter()
        .collect()
}

/// Names a session or a lease by the end of its id.
pub(crate) fn id_end(id: i64) -> String {
    format!("…{:04x}", id & 0xffff)
}

/// Describes a lease's duration and the keys attached to it.
pub(crate) fn lease_holds(
    LeaseView { left_ms, keys: (key, total), .. }: &LeaseView,
) -> Vec<String> {
    let left = said!("lease, {} s left", left_ms.div_ceil(1_000));
    [left]
        .into_iter()
        .chain((*total > 0).then(|| said!("owns {}", first_of(key, *total))))
        .collect()
}

/// Describes a session's ephemeral nodes.
pub(crate) fn session_holds(session: &SessionView) -> Vec<String> {
    let owns = session
        .ephemerals
        .first()
        .map(|path| said!("owns {}", first_of(path, session.ephemerals_total)));
    let watches = session
        .watches
        .first()
        .map(|(path, _)| said!("watches {}", first_of(path, session.watches_total)));
    owns.into_iter().chain(watches).collect()
}

/// Names the first item and counts the rest: `/lock +2`.
fn first_of(first: &str, total: u64) -> String {
    let first = shortened(first, 12);
    if total > 1 { format!("{first} +{}", total - 1) } else { first }
}

/// Cuts a text to a number of characters.
pub(crate) fn shortened(text: &str, most: usize) -> String {
    text.char_indices()
        .nth(most)
        .map_or_else(|| text.to_owned(), |(end, _)| format!("{}…", &text[..end]))
}
