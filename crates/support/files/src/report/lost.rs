//! Describes data that a server drops silently at startup.

use std::fmt;

use phrase::{Phrase, Say, say, text};
use serde::Serialize;

use super::Zxid;

/// Data that was stored, and perhaps acknowledged, but that a server drops silently.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Lost {
    /// The kind of data.
    pub what: LostKind,
    /// Path of the file that contains the data or refers to it.
    pub file: String,
    /// File offset of the data.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub offset: Option<u64>,
    /// Index of the first lost entry.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub index: Option<u64>,
    /// Index of the last lost entry, for a range.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_index: Option<u64>,
    /// Term of the entry.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub term: Option<u64>,
    /// The first lost revision.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub revision: Option<i64>,
    /// The last lost revision, for a range.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_revision: Option<i64>,
    /// The first lost transaction.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub zxid: Option<Zxid>,
    /// The last lost transaction, for a range.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_zxid: Option<Zxid>,
    /// What the data was, and how the loss was detected.
    pub detail: Phrase,
}

/// The kind of lost data.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum LostKind {
    /// One log entry.
    Entry,
    /// Several entries.
    Entries,
    /// One revision of the store.
    Revision,
    /// Several revisions.
    Revisions,
    /// Live keys that a compaction removes.
    Keys,
    /// One transaction.
    Transaction,
    /// Several transactions.
    Transactions,
    /// Znodes that the server deletes.
    Nodes,
    /// A snapshot that is newer than the log.
    Snapshot,
    /// An overwritten entry that reappears instead of the entry that the cluster agreed on.
    Resurrected,
}

impl Say for LostKind {
    fn say(&self) -> Phrase {
        let name = match self {
            LostKind::Entry => text!("loss" => "entry"),
            LostKind::Entries => text!("loss" => "entries"),
            LostKind::Revision => text!("loss" => "revision"),
            LostKind::Revisions => text!("loss" => "revisions"),
            LostKind::Keys => text!("loss" => "keys"),
            LostKind::Transaction => text!("loss" => "transaction"),
            LostKind::Transactions => text!("loss" => "transactions"),
            LostKind::Nodes => text!("loss" => "nodes"),
            LostKind::Snapshot => text!("loss" => "snapshot"),
            LostKind::Resurrected => text!("loss" => "resurrected"),
        };
        name.into()
    }
}

impl Lost {
    /// Creates a loss with all optional fields unset.
    pub fn new(what: LostKind, file: &str, detail: impl Into<Phrase>) -> Lost {
        Lost {
            what,
            file: file.into(),
            offset: None,
            index: None,
            last_index: None,
            term: None,
            revision: None,
            last_revision: None,
            zxid: None,
            last_zxid: None,
            detail: detail.into(),
        }
    }

    /// Returns a title such as `entries 5 to 8`.
    pub fn title(&self) -> Phrase {
        let what = self.what;
        match self.numbers() {
            (None, _) => what.say(),
            (Some(first), Some(last)) if last != first => {
                say!("loss" => "{what} {first} to {last}")
            }
            (Some(first), _) if what == LostKind::Entries => say!("loss" => "entry {first}"),
            (Some(first), _) => say!("loss" => "{what} {first}"),
        }
    }

    /// The first and last index, revision or zxid, if they are set.
    fn numbers(&self) -> (Option<String>, Option<String>) {
        let text = |number: &dyn fmt::Display| number.to_string();
        let index = self.index.map(|first| (text(&first), self.last_index.map(|last| text(&last))));
        let revision = || {
            let first = self.revision?;
            Some((text(&first), self.last_revision.map(|last| text(&last))))
        };
        let zxid = || Some((text(&self.zxid?), self.last_zxid.map(|last| text(&last))));
        match index.or_else(revision).or_else(zxid) {
            Some((first, last)) => (Some(first), last),
            None => (None, None),
        }
    }
}
