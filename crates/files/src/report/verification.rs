//! What a real server makes of a directory.

use phrase::{Phrase, Say, say};
use serde::{Deserialize, Serialize};

use super::{DamageAt, Lost, Zxid};

/// What a server of a release does with a directory, and what is wrong with it whether or not that
/// server notices.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Verification {
    /// What the server does.
    pub verdict: Verdict,
    /// The message that the server gives.
    pub reason: Phrase,
    /// The release of the server.
    #[serde(rename = "as")]
    pub release: String,
    /// Everything that is not as a server wrote it.
    pub damage: Vec<DamageAt>,
    /// What was stored, and perhaps acknowledged, and is dropped silently at the start.
    pub lost: Vec<Lost>,
    /// What the server has after the start; nothing if it does not start.
    pub served: Option<Served>,
    /// What the member needs others for; nothing if it does not start, or is the only one with a vote.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub quorum: Option<Quorum>,
    /// Why it is so, and what to do about it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub advice: Option<Advice>,
    /// What is intact and still needs care.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<Phrase>,
    /// Checks that were not possible, and why.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub not_checked: Vec<Phrase>,
}

impl Verification {
    /// A server of `release` that starts, with nothing else known yet.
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
        }
    }

    /// The revision that a server of etcd has after the start.
    pub fn revision(&self) -> Option<i64> {
        match self.served {
            Some(Served::Revision(revision)) => Some(revision),
            Some(Served::Transaction(_)) | None => None,
        }
    }

    /// Whether nothing is wrong: a server starts, and everything is there.
    pub fn is_clean(&self) -> bool {
        self.verdict != Verdict::Refuses && self.damage.is_empty() && self.lost.is_empty()
    }
}

/// The last change that a server has.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Say)]
#[serde(untagged)]
pub enum Served {
    /// A revision of etcd.
    #[say("served" => "revision {0}")]
    Revision(i64),
    /// A transaction of ZooKeeper.
    #[say("served" => "transaction {0}")]
    Transaction(Zxid),
}

/// What a server does with a directory.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, Say)]
#[serde(rename_all = "lowercase")]
pub enum Verdict {
    /// It starts as if nothing were wrong.
    #[default]
    #[say("verdict" => "boots")]
    Boots,
    /// It cuts the end of the log off and starts.
    #[say("verdict" => "repairs the log and boots")]
    Repairs,
    /// It does not start.
    #[say("verdict" => "refuses to start")]
    Refuses,
}

/// The cause of a verdict or a warning, and the next step.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Advice {
    /// Why.
    pub cause: Phrase,
    /// What to do.
    pub cure: Phrase,
}

/// A member that serves clients only together with a majority.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
pub struct Quorum {
    /// Members with a vote.
    pub voters: usize,
    /// Whether the member is none of them.
    #[serde(rename = "learner", skip_serializing_if = "std::ops::Not::not")]
    pub is_learner: bool,
    /// What may be served beyond that revision.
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

/// Entries in the log of a member that does not know whether its cluster has committed them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Say)]
#[say(
    "{} (not known to be committed, but possibly acknowledged)",
    self.left_out()
)]
pub struct Uncommitted {
    /// Index of the first one.
    pub first: u64,
    /// Index of the last one.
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
