//! The verdict on the data: proved, lost or not proved.
//!
//! Only a log from the first entry with unbroken checksums proves. A backup, a snapshot or another member's database
//! can have the same damage as the data, so it only confirms it.

use phrase::{Phrase, say};
use serde::Serialize;

use super::{Note, NoteKind, Zxid};

/// How far the data can be trusted, and what follows from that.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Proof {
    /// The verdict.
    #[serde(flatten)]
    pub status: Status,
    /// The names of the backups and other members that have the same data, in order.
    pub matches: Vec<String>,
    /// Consequences of a loss, and limits of a proof, most important first. Each is a sentence without its period.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub notes: Vec<Phrase>,
    /// What to do next, in one sentence.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub advice: Option<Phrase>,
    #[serde(skip)]
    support: Support,
}

/// What speaks for or against the data.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Support {
    /// A log, a checksum or another copy confirms it, and no source disagrees.
    Confirmed,
    Unknown,
    Disputed,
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
        /// Why there is no proof.
        reason: Phrase,
    },
}

/// The complete log that gives a proof.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Basis {
    /// The WAL of an etcd directory.
    CompleteWal,
    /// The log of another member.
    Member,
    /// The transaction log of a ZooKeeper directory, with its digests.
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
    fn new(status: Status, support: Support) -> Proof {
        Proof { status, matches: Vec::new(), notes: Vec::new(), advice: None, support }
    }

    /// See [`Status::Proved`].
    pub fn proved(by: Basis, through: Through) -> Proof {
        Proof::new(Status::Proved { by, through }, Support::Confirmed)
    }

    /// No proof, but these witnesses confirm the data. Without any, the checksum of a snapshot confirms it.
    pub fn confirmed(matches: Vec<String>) -> Proof {
        let holds = match &matches[..] {
            [] => say!("Intact since it was saved"),
            [only] => say!("Matches {only}"),
            [others @ .., last] => say!("Matches {} and {last}", Phrase::list(others)),
        };
        let reason = say!("{holds}. Not proved: that takes a complete log");
        Proof::new(Status::Unproved { reason }, Support::Confirmed).matching(matches)
    }

    /// See [`Status::Lost`].
    pub fn lost(reason: impl Into<Phrase>) -> Proof {
        Proof::new(Status::Lost { reason: reason.into() }, Support::Unknown)
    }

    /// See [`Status::Unproved`].
    pub fn unproved(reason: impl Into<Phrase>) -> Proof {
        Proof::new(Status::Unproved { reason: reason.into() }, Support::Unknown)
    }

    /// No proof, because two sources disagree.
    pub fn disputed(reason: Phrase) -> Proof {
        Proof::new(Status::Unproved { reason }, Support::Disputed)
            .advising(say!("Check which is right, and leave out a wrong `--with`"))
    }

    /// Changes the verdict to lost. The notes stay, and a disagreement becomes the last of them.
    #[must_use]
    pub fn with_loss(self, reason: Phrase) -> Proof {
        let dispute = match (self.status, self.support) {
            (Status::Unproved { reason }, Support::Disputed) => Some(say!("Also, {reason}")),
            _ => None,
        };
        Proof::lost(reason).matching(self.matches).noting(self.notes).noting(dispute)
    }

    /// Sets [`Proof::matches`].
    #[must_use]
    pub fn matching(self, matches: Vec<String>) -> Proof {
        Proof { matches, ..self }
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

    /// Whether the data is proved, or is as [`Proof::confirmed`] says.
    pub fn is_confirmed(&self) -> bool {
        self.support == Support::Confirmed
    }

    /// Whether the reason names sources that disagree.
    pub fn is_disputed(&self) -> bool {
        self.support == Support::Disputed
    }

    /// The last line of a report: the verdict, and the first note or else the advice.
    pub fn line(&self) -> Note {
        let (kind, first) = match &self.status {
            Status::Proved { by, through } => (NoteKind::Proved, confirmation(*by, *through)),
            Status::Lost { reason } => (
                NoteKind::Lost,
                say!("{reason}; more may be missing or wrong than this report names"),
            ),
            Status::Unproved { reason } if self.is_confirmed() => {
                (NoteKind::Confirmed, reason.clone())
            }
            Status::Unproved { reason } => (NoteKind::Unproved, reason.clone()),
        };
        let second = self.notes.first().or(self.advice.as_ref()).filter(|_| self.has_room());
        Note { kind, text: second.into_iter().fold(first, |text, note| say!("{text}. {note}")) }
    }

    /// What the last line has no room for. A report prints it with its warnings.
    pub(crate) fn warnings(&self) -> impl Iterator<Item = &Phrase> {
        self.notes.iter().chain(&self.advice).skip(self.has_room().into())
    }

    /// The last line has at most two sentences, and the reason of [`Proof::confirmed`] takes both.
    fn has_room(&self) -> bool {
        self.is_proved() || !self.is_confirmed()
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
        Basis::Member => say!("another member's complete log confirms all data through {last}"),
        Basis::Digest => say!("the complete log confirms all data through {last}"),
    }
}
