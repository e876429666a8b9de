//! Words of the `MemoryStorage` to play with.

use phrase::{Text, text};
use raft::StorageError;

use crate::page::model::sandbox::{ENTRIES_MAX, Method, Returned};

pub(crate) const SANDBOX: Text = text!("MemoryStorage");
pub(crate) const TO_SANDBOX: Text = text!("Play with a MemoryStorage");
pub(crate) const SANDBOX_TEXT: Text = text!(
    "An array `ents` of its own, apart from the cluster. Try what no server does: append behind a gap, compact beyond the end, ask for an entry that is gone."
);
pub(crate) const SANDBOX_NEW: &str = "NewMemoryStorage";

/// A method, its name, and its parameters, each with a number to begin with.
pub(crate) type Signature = (Method, &'static str, &'static [(&'static str, &'static str)]);

pub(crate) const METHODS: [Signature; 6] = [
    (Method::Append, "Append", &[("index", "5"), ("entries", "3"), ("term", "3")]),
    (Method::Compact, "Compact", &[("index", "2")]),
    (Method::Entries, "Entries", &[("lo", "2"), ("hi", "5"), ("maxSize", "100")]),
    (Method::Term, "Term", &[("index", "2")]),
    (Method::CreateSnapshot, "CreateSnapshot", &[("index", "4")]),
    (Method::ApplySnapshot, "ApplySnapshot", &[("index", "20"), ("term", "4")]),
];

/// Says where the array begins and ends.
pub(crate) fn sandbox_facts(ents: &[(u64, u64)], (index, term): (u64, u64)) -> String {
    let (first, last) = (ents[0].0 + 1, ents[ents.len() - 1].0);
    said!("FirstIndex {first} · LastIndex {last} · snapshot at {index}, term {term}")
}

/// Says how a call ended.
pub(crate) fn returned(method: &str, returned: &Returned) -> String {
    let result = match returned {
        Returned::Nil => said!("no error"),
        Returned::Term(term) => term.to_string(),
        Returned::Entries(entries) => {
            let entries: Vec<String> =
                entries.iter().map(|(index, term)| format!("{index}/t{term}")).collect();
            format!("[{}]", entries.join(" "))
        }
        Returned::Error(error) => said!("{}: {error}", error_name(error)),
        Returned::TooLong => said!("not called: this picture has room for {ENTRIES_MAX} entries"),
    };
    format!("{method} → {result}")
}

fn error_name(error: &StorageError) -> &'static str {
    match error {
        StorageError::Compacted => "ErrCompacted",
        StorageError::Unavailable => "ErrUnavailable",
        StorageError::SnapOutOfDate => "ErrSnapOutOfDate",
        StorageError::SnapshotTemporarilyUnavailable => "ErrSnapshotTemporarilyUnavailable",
        StorageError::Broken(_) => "panic",
    }
}
