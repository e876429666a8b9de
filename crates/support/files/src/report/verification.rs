//! The structured result of `verify`.

use phrase::{Phrase, Say, say};
use serde::{Deserialize, Serialize};

use super::{DamageAt, Lost, Proof, Zxid};

/// What a given release of the real server does with a directory, and all damage, whether or not that server detects
/// it.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Verification {
    /// Whether the server starts.
    pub verdict: Verdict,
    /// The message that the server logs.
    pub reason: Phrase,
    /// The release of the server.
    #[serde(rename = "as")]
    pub release: String,
    /// Everything that differs from what a server wrote.
    pub damage: Vec<DamageAt>,
    /// Data that was stored, and perhaps acknowledged, but is dropped silently at startup.
    pub lost: Vec<Lost>,
    /// What the server serves after startup. `None` if it does not start.
    pub served: Option<Served>,
    /// The quorum that the member needs. `None` if it does not start or is the only voter.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub quorum: Option<Quorum>,
    /// The cause and the remedy.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub advice: Option<Advice>,
    /// Conditions that are not damage but need attention.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<Phrase>,
    /// Checks that were not possible, and why.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub not_checked: Vec<Phrase>,
    /// Whether a backup or another member has other data, and these files may be the wrong ones.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_disputed: bool,
    /// The verdict on the data, if it was asked for.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub proof: Option<Proof>,
}

impl Verification {
    /// Creates a result with the verdict `Boots` and no findings.
    pub fn new(release: String) -> Verification {
        Verification {
            verdict: Verdict::Boots,
            reason: Phrase::new(),
            release,
            damage: Vec::new(),
            lost: Vec::new(),
            served: None,
            quorum: None,
            advice: None,
            warnings: Vec::new(),
            not_checked: Vec::new(),
            is_disputed: false,
            proof: None,
        }
    }

    /// The revision that an etcd server has after startup.
    pub fn revision(&self) -> Option<i64> {
        match self.served {
            Some(Served::Revision(revision)) => Some(revision),
            Some(Served::Transaction(_)) | None => None,
        }
    }

    /// Whether the server starts and nothing is damaged, lost or disputed.
    pub fn is_clean(&self) -> bool {
        self.verdict != Verdict::Refuses
            && self.damage.is_empty()
            && self.lost.is_empty()
            && !self.is_disputed
    }
}

/// The last change that a server serves.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Say)]
#[serde(untagged)]
pub enum Served {
    /// An etcd revision.
    #[say("served" => "revision {0}")]
    Revision(i64),
    /// A ZooKeeper transaction.
    #[say("served" => "transaction {0}")]
    Transaction(Zxid),
}

/// What a server does with a directory.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, Say)]
#[serde(rename_all = "lowercase")]
pub enum Verdict {
    /// The server starts without repairing anything.
    #[default]
    #[say("verdict" => "boots")]
    Boots,
    /// The server truncates the end of the log and starts.
    #[say("verdict" => "repairs the log and boots")]
    Repairs,
    /// The server does not start.
    #[say("verdict" => "refuses to start")]
    Refuses,
}

/// The cause of a verdict or a warning, and the next step.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Advice {
    /// The cause.
    pub cause: Phrase,
    /// The remedy.
    #[serde(rename = "cure")]
    pub remedy: Phrase,
    /// What the remedy asks for.
    #[serde(skip)]
    pub kind: RemedyKind,
}

impl Advice {
    /// A remedy that is only a text has the kind [`RemedyKind::Other`].
    pub fn new(cause: impl Into<Phrase>, remedy: impl Into<Remedy>) -> Advice {
        let Remedy(kind, remedy) = remedy.into();
        Advice { cause: cause.into(), remedy, kind }
    }
}

/// The kind and the text of a remedy.
#[derive(Debug, Clone)]
pub struct Remedy(pub RemedyKind, pub Phrase);

impl<T: Into<Phrase>> From<T> for Remedy {
    fn from(text: T) -> Remedy {
        RemedyKind::Other.with(text)
    }
}

/// What a remedy asks for, so that no caller has to search its text.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum RemedyKind {
    /// Run `repair`, and nothing else.
    RepairOnly,
    /// Run `repair`, with a further step, a condition or an alternative.
    RepairAndMore,
    /// Replace the etcd member, and repair it only if the quorum is lost.
    ReplaceMember,
    /// Any other remedy.
    #[default]
    Other,
}

impl RemedyKind {
    /// Returns a remedy of this kind.
    pub fn with(self, text: impl Into<Phrase>) -> Remedy {
        Remedy(self, text.into())
    }
}

/// The quorum that a member needs to serve clients.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct Quorum {
    /// The number of voting members.
    pub voters: usize,
    /// Whether this member is a learner.
    #[serde(rename = "learner", skip_serializing_if = "std::ops::Not::not")]
    pub is_learner: bool,
    /// Entries that the member may also serve, if the cluster has committed them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub uncommitted: Option<Uncommitted>,
}

impl Say for Quorum {
    fn say(&self) -> Phrase {
        let majority = if self.is_learner {
            say!("as a learner, if a quorum of the cluster's {} voters is up", self.voters)
        } else {
            say!("if a quorum of the cluster's {} voters is up", self.voters)
        };
        match self.uncommitted {
            Some(entries) => say!("{majority}; {entries}"),
            None => majority,
        }
    }
}

/// Log entries that the member does not know to be committed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Say)]
#[say(
    "{} (not known to be committed, but possibly acknowledged)",
    self.left_out()
)]
pub struct Uncommitted {
    /// Index of the first entry.
    pub first: u64,
    /// Index of the last entry.
    pub last: u64,
}

impl Uncommitted {
    fn left_out(self) -> Phrase {
        let Uncommitted { first, last } = self;
        if first == last {
            say!("WAL entry {first} is not included")
        } else {
            say!("WAL entries {first} to {last} are not included")
        }
    }
}
