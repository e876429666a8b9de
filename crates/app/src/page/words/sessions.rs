//! Words of the card with the sessions of this browser.

use phrase::{Text, text};

use crate::page::model::engine::Welcome;
use crate::protocol::{Place, StoredSession};
use crate::store::sessions::Entry;

use super::EngineText;
use super::engine::TEXTS;
use super::quantity::size;

pub(crate) const SESSIONS: Text = text!("Sessions of this browser");
pub(crate) const SESSIONS_TEXT: Text = text!(
    "Each session is stored in this browser with the disks of its servers. Whatever you open or begin, the others stay as they are."
);
pub(crate) const NOT_STORED: Text = text!("The run on the stage is in memory only.");
pub(crate) const KEEP_IT: Text = text!("Keep it as a session");
pub(crate) const SESSION_NAME: Text = text!("Name of the session");
pub(crate) const SESSION_OPEN: Text = text!("Open");
pub(crate) const SESSION_SAVE: Text = text!("Save");
pub(crate) const SESSION_DELETE: Text = text!("Delete");
pub(crate) const SESSION_STAYS: Text = text!("Keep it");
pub(crate) const SESSION_GOES: Text = text!("Delete it for good");
pub(crate) const OTHER_CLUSTER: Text = text!("New cluster…");
pub(crate) const OTHER_SESSIONS: Text = text!("Other sessions");

/// What begins a session.
pub(crate) fn new_session(welcome: &Welcome) -> String {
    said!("New: {}", EngineText::of(welcome.engine).cluster(None, welcome.servers))
}

/// A session that has no name.
pub(crate) fn unnamed(number: u32) -> String {
    said!("Session {number}")
}

/// What a session is called.
pub(crate) fn name(entry: &Entry) -> String {
    if entry.name.is_empty() { unnamed(entry.number) } else { entry.name.clone() }
}

/// What is known of a session, at a time in milliseconds.
pub(crate) fn session(one: &StoredSession, now_ms: f64) -> String {
    let entry = &one.entry;
    let engine =
        TEXTS.iter().find(|engine| engine.facts.name == entry.engine).map(|engine| engine.name);
    let used = match one.place {
        Place::Here => Some(said!("on the stage")),
        Place::OtherTab => Some(said!("open in another tab")),
        Place::Closed => ago(entry.opened_ms, now_ms).map(|when| said!("used {when}")),
    };
    let facts = [engine.map(str::to_owned), (entry.bytes > 0).then(|| size(entry.bytes)), used];
    let begun = ago(entry.created_ms, now_ms).map(|when| said!("begun {when}"));
    facts.into_iter().chain([begun]).flatten().collect::<Vec<_>>().join(" · ")
}

/// `5 minutes ago`; nothing if the time is unknown.
fn ago(then_ms: u64, now_ms: f64) -> Option<String> {
    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "it is after 1970")]
    let minutes = (now_ms as u64).saturating_sub(then_ms) / 60_000;
    (then_ms > 0).then(|| match minutes {
        0 => said!("just now"),
        1 => said!("1 minute ago"),
        2..60 => said!("{minutes} minutes ago"),
        60..120 => said!("1 hour ago"),
        120..1440 => said!("{} hours ago", minutes / 60),
        1440..2880 => said!("1 day ago"),
        _ => said!("{} days ago", minutes / 1440),
    })
}

/// What goes with a session.
pub(crate) fn doomed(one: &StoredSession) -> String {
    let (name, size) = (name(&one.entry), size(one.entry.bytes));
    said!(
        "Delete “{name}”, {size} on the disks of its servers, with all its branches? Nothing brings it back but a file that you saved.",
    )
}

/// Names the button that says where the session is kept.
pub(crate) fn sessions_chip(state: &str) -> String {
    said!("Sessions: {state}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_session_is_described_by_what_is_known_of_it() {
        let day = 86_400_000;
        let entry = Entry {
            number: 2,
            engine: "etcd".to_owned(),
            created_ms: day,
            opened_ms: 3 * day,
            bytes: 1_200_000,
            ..Entry::default()
        };
        let mut one = StoredSession { entry, place: Place::Closed };
        let said = |one: &StoredSession| session(one, 259_200_000.0 + 3_600_000.0);
        assert_eq!(said(&one), "etcd · 1.2 MB · used 1 hour ago · begun 2 days ago");
        (one.place, one.entry.created_ms) = (Place::Here, 0);
        assert_eq!(said(&one), "etcd · 1.2 MB · on the stage");
        assert!(doomed(&one).contains("“Session 2”, 1.2 MB"));
    }
}
