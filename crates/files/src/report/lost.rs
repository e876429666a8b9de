//! What a server drops without a message when it starts.

use std::fmt;

use phrase::{Phrase, Say, say, text};
use serde::Serialize;

use super::Zxid;

/// Something that was stored, and perhaps acknowledged, and that a server drops silently.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Lost {
    /// What it is.
    pub what: LostKind,
    /// Path of the file that contains it, or that refers to it.
    pub file: String,
    /// Where it is.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub offset: Option<u64>,
    /// Index of the entry, or of the first one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub index: Option<u64>,
    /// Index of the last entry of several.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_index: Option<u64>,
    /// Term of the entry.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub term: Option<u64>,
    /// The revision, or the first one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub revision: Option<i64>,
    /// The last revision of several.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_revision: Option<i64>,
    /// The transaction, or the first one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub zxid: Option<Zxid>,
    /// The last transaction of several.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_zxid: Option<Zxid>,
    /// What it requested or contained, and how it is known.
    pub detail: Phrase,
}

/// What is lost.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum LostKind {
    /// One entry of the log.
    Entry,
    /// Several entries.
    Entries,
    /// One revision of the store.
    Revision,
    /// Several revisions.
    Revisions,
    /// Keys that a compaction removes although they exist.
    Keys,
    /// One transaction.
    Transaction,
    /// Several transactions.
    Transactions,
    /// Nodes of a tree that the server deletes.
    Nodes,
    /// A snapshot that is newer than the log.
    Snapshot,
    /// What the cluster agreed on, in place of which an entry comes back that was overwritten.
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
    /// A loss of which nothing else is known yet.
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

    /// What is lost, with its numbers: `entries 5 to 8`.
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

    /// The first and the last number of what is lost, as far as it has any.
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
