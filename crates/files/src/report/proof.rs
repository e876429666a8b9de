//! The verdict on the data: proved, lost or not proved. No evidence of a loss is not a proof.

use phrase::{Phrase, say};
use serde::Serialize;

use super::{Note, NoteKind, Zxid};

/// How far the data can be trusted, and what follows from that.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Proof {
    /// The verdict.
    #[serde(flatten)]
    pub status: Status,
    /// Consequences of a loss, and limits of a proof. Each is a sentence without its period.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub notes: Vec<Phrase>,
}

/// The verdict of a [`Proof`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(tag = "status", rename_all = "lowercase")]
pub enum Status {
    /// The data is what the server had at a position in its log.
    Proved {
        /// The evidence.
        by: Basis,
        /// The position. Nothing proves that the log had no later writes.
        through: Through,
    },
    /// Something is known to be missing.
    Lost {
        /// What is missing.
        reason: Phrase,
    },
    /// The data may be right or wrong.
    Unproved {
        /// Why there is no proof, and what would give one.
        reason: Phrase,
    },
}

/// The evidence for a proof.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Basis {
    /// A replay of the WAL from its first entry.
    CompleteWal,
    /// A replay of the WAL from a backup.
    Backup,
    /// Another member of the cluster.
    Member,
    /// The checksums and digests of the files themselves.
    Digest,
}

/// The last change that a proof covers.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(untagged)]
pub enum Through {
    /// A raft index.
    Entry(u64),
    /// A ZooKeeper transaction.
    Transaction(Zxid),
}

impl Proof {
    /// See [`Status::Proved`].
    pub fn proved(by: Basis, through: Through) -> Proof {
        Proof { status: Status::Proved { by, through }, notes: Vec::new() }
    }

    /// See [`Status::Lost`].
    pub fn lost(reason: impl Into<Phrase>) -> Proof {
        Proof { status: Status::Lost { reason: reason.into() }, notes: Vec::new() }
    }

    /// See [`Status::Unproved`].
    pub fn unproved(reason: impl Into<Phrase>) -> Proof {
        Proof { status: Status::Unproved { reason: reason.into() }, notes: Vec::new() }
    }

    /// Adds notes.
    #[must_use]
    pub fn noting(mut self, notes: impl IntoIterator<Item = Phrase>) -> Proof {
        self.notes.extend(notes);
        self
    }

    /// Whether the status is [`Status::Proved`].
    pub fn is_proved(&self) -> bool {
        matches!(self.status, Status::Proved { .. })
    }

    /// The last line of a report.
    pub fn line(&self) -> Note {
        let (kind, first) = match &self.status {
            Status::Proved { by, through } => (NoteKind::Proved, confirmation(*by, *through)),
            Status::Lost { reason } => (
                NoteKind::Lost,
                say!("{reason}. More may be missing or wrong than this report names"),
            ),
            Status::Unproved { reason } => (NoteKind::Unproved, reason.clone()),
        };
        let text = self.notes.iter().fold(first, |text, note| say!("{text}. {note}"));
        Note { kind, text }
    }
}

impl Default for Proof {
    fn default() -> Proof {
        Proof::unproved(say!("the data was not checked"))
    }
}

fn confirmation(by: Basis, through: Through) -> Phrase {
    let last = match through {
        Through::Entry(index) => say!("entry {index}"),
        Through::Transaction(zxid) => say!("transaction {zxid}"),
    };
    match by {
        Basis::CompleteWal => say!("the complete WAL confirms all data through {last}"),
        Basis::Backup => say!("the backup and the WAL confirm all data through {last}"),
        Basis::Member => say!("another member confirms all data through {last}"),
        Basis::Digest => say!("checksums confirm that all data through {last} is as it was saved"),
    }
}
