//! UI text for the sessions dialog.

use phrase::{Text, text};

use web_protocol::Entry;
use web_protocol::{SessionLocation, StoredSession};

use super::EngineText;
use super::quantity::size;

pub(crate) const SESSIONS: Text = text!("Saved clusters");
pub(crate) const SESSIONS_TEXT: Text = text!(
    "Clusters are saved in this browser, with the disks of their servers. Browsers may delete site data, so save important clusters to a file."
);
pub(crate) const NOT_STORED: Text = text!("The open cluster is not saved.");
pub(crate) const KEEP_IT: Text = text!("Save a copy");
pub(crate) const SESSION_NAME: Text = text!("Cluster name");
pub(crate) const SESSION_OPEN: Text = text!("Open");
pub(crate) const SESSION_SAVE: Text = text!("Save to a file");
pub(crate) const SESSION_DELETE: Text = text!("Delete");
pub(crate) const SESSION_STAYS: Text = text!("Keep it");
pub(crate) const SESSION_GOES: Text = text!("Delete permanently");
pub(crate) const OTHER_CLUSTER: Text = text!("New cluster…");
pub(crate) const OTHER_SESSIONS: Text = text!("Saved clusters");

/// A session that has no name.
pub(crate) fn unnamed(number: u32) -> String {
    if number == 1 { super::MINE.to_string() } else { said!("Cluster {number}") }
}

/// Returns a session's display name.
pub(crate) fn name(entry: &Entry) -> String {
    if entry.name.is_empty() { unnamed(entry.number) } else { sim_view::escape_bidi(&entry.name) }
}

/// Summarizes a session. The current time is in milliseconds.
pub(crate) fn session(one: &StoredSession, now_ms: f64) -> String {
    let entry = &one.entry;
    let engine = Some(EngineText::name_of(&entry.engine)).filter(|name| !name.is_empty());
    let used = match one.place {
        SessionLocation::Here => Some(said!("open now")),
        SessionLocation::OtherTab => Some(said!("open in another tab")),
        SessionLocation::Closed => ago(entry.opened_ms, now_ms).map(|when| said!("used {when}")),
    };
    let facts = [engine.map(str::to_owned), (entry.bytes > 0).then(|| size(entry.bytes)), used];
    let begun = ago(entry.created_ms, now_ms).map(|when| said!("created {when}"));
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

/// Warns what deleting a session removes.
pub(crate) fn doomed(one: &StoredSession) -> String {
    let (name, size) = (name(&one.entry), size(one.entry.bytes));
    said!("Delete “{name}” ({size}) and all its branches? This cannot be undone.",)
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
        let mut one = StoredSession { entry, place: SessionLocation::Closed };
        let said = |one: &StoredSession| session(one, 259_200_000.0 + 3_600_000.0);
        assert_eq!(said(&one), "etcd · 1.2 MB · used 1 hour ago · created 2 days ago");
        (one.place, one.entry.created_ms) = (SessionLocation::Here, 0);
        assert_eq!(said(&one), "etcd · 1.2 MB · open now");
        assert!(doomed(&one).contains("“Cluster 2” (1.2 MB)"));
    }
}
