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
    /// Consequences of a loss, and limits of a proof, most important first. Each is a sentence without its period.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub notes: Vec<Phrase>,
    /// What to do next, in one sentence.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub advice: Option<Phrase>,
    /// Whether the reason names sources that disagree.
    #[serde(skip)]
    is_disputed: bool,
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
        /// The files that are taken on trust.
        assumes: Vec<String>,
    },
    /// Something is known to be missing.
    Lost {
        /// What is missing.
        reason: Phrase,
    },
    /// The data may be right or wrong.
    Unproved {
        /// Why there is no proof.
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
    fn new(status: Status) -> Proof {
        Proof { status, notes: Vec::new(), advice: None, is_disputed: false }
    }

    /// See [`Status::Proved`].
    pub fn proved(by: Basis, through: Through) -> Proof {
        Proof::new(Status::Proved { by, through, assumes: Vec::new() })
    }

    /// A proof that holds only if `file` is right.
    pub fn trusting(file: &str, by: Basis, through: Through) -> Proof {
        Proof::new(Status::Proved { by, through, assumes: vec![file.into()] })
    }

    /// See [`Status::Lost`].
    pub fn lost(reason: impl Into<Phrase>) -> Proof {
        Proof::new(Status::Lost { reason: reason.into() })
    }

    /// See [`Status::Unproved`].
    pub fn unproved(reason: impl Into<Phrase>) -> Proof {
        Proof::new(Status::Unproved { reason: reason.into() })
    }

    /// No proof, because two sources disagree.
    pub fn disputed(difference: Phrase) -> Proof {
        Proof { is_disputed: true, ..Proof::unproved(difference) }
            .advising(say!("Check which is right, and leave out a wrong `--with`"))
    }

    /// Changes the verdict to lost. The notes stay, and a disagreement becomes the last of them.
    #[must_use]
    pub fn with_loss(self, reason: Phrase) -> Proof {
        let dispute = match self.status {
            Status::Unproved { reason } if self.is_disputed => Some(say!("Also, {reason}")),
            Status::Proved { .. } | Status::Lost { .. } | Status::Unproved { .. } => None,
        };
        Proof::lost(reason).noting(self.notes).noting(dispute)
    }

    /// Sets the advice.
    #[must_use]
    pub fn advising(self, advice: Phrase) -> Proof {
        Proof { advice: Some(advice), ..self }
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

    /// The last line of a report: the verdict, and the first note or else the advice.
    pub fn line(&self) -> Note {
        let (kind, first) = match &self.status {
            Status::Proved { by, through, assumes } => {
                (NoteKind::Proved, confirmation(*by, *through, assumes))
            }
            Status::Lost { reason } => (
                NoteKind::Lost,
                say!("{reason}; more may be missing or wrong than this report names"),
            ),
            Status::Unproved { reason } => (NoteKind::Unproved, reason.clone()),
        };
        let second = self.notes.first().or(self.advice.as_ref());
        Note { kind, text: second.into_iter().fold(first, |text, note| say!("{text}. {note}")) }
    }

    /// What the last line has no room for. A report prints it with its warnings.
    pub(crate) fn warnings(&self) -> impl Iterator<Item = &Phrase> {
        self.notes.iter().chain(&self.advice).skip(1)
    }
}

impl Default for Proof {
    fn default() -> Proof {
        Proof::unproved(say!("the data was not checked"))
    }
}

fn confirmation(by: Basis, through: Through, assumes: &[String]) -> Phrase {
    let last = match through {
        Through::Entry(index) => say!("entry {index}"),
        Through::Transaction(zxid) => say!("transaction {zxid}"),
    };
    let text = match by {
        Basis::CompleteWal => say!("the complete WAL confirms all data through {last}"),
        Basis::Backup => say!("the backup and the WAL confirm all data through {last}"),
        Basis::Member => say!("another member confirms all data through {last}"),
        Basis::Digest => say!("checksums confirm that all data through {last} is as it was saved"),
    };
    let names = Phrase::list(assumes.iter().map(Phrase::from));
    match by {
        _ if assumes.is_empty() => text,
        Basis::Digest => say!("{text}; this assumes that {names} was right then"),
        Basis::CompleteWal | Basis::Backup | Basis::Member => say!(
            "{text}; this assumes that {names} was right when it was saved, and is not from a similar cluster or another restore"
        ),
    }
}
