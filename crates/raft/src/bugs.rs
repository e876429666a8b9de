//! Injected bugs: known Raft implementation mistakes that can be enabled on purpose.
//!
//! The simulator enables them to verify that its invariant checks detect them. Each bug is a condition in the code that
//! enforces the affected rule. Without the cargo feature `bugs`, no bug is ever active and the compiler removes the
//! conditions.

use serde::{Deserialize, Serialize};

/// A bug that can be injected into a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Bug {
    /// The leader commits an entry from an earlier term as soon as a quorum has it (Raft paper, figure 8).
    CommitPriorTerm,
    /// The node omits its vote from the hard state that it persists.
    VoteNotPersisted,
    /// The node grants votes without checking that the candidate's log is up to date (Raft 5.4.1).
    VoteWithoutLogCheck,
    /// A new leader accepts configuration changes before it has committed an entry in its term (raft-dev, 2015).
    ChangeBeforeCommit,
    /// The node votes even though it has recently heard from a leader (thesis 4.2.3).
    VoteInLease,
    /// The node does not respond to a pre-vote request with a lower term (etcd 8243, 8501).
    PreVoteUnanswered,
    /// A new leader serves reads before it has committed an entry in its term (etcd 7331).
    ReadBeforeCommit,
    /// The leader serves reads without confirming its leadership with a quorum.
    ReadWithoutQuorum,
    /// The node ignores the configuration in a snapshot that it restores.
    SnapshotWithoutConfiguration,
    /// The leader counts its own entries toward the quorum before they are durable (etcd 14370).
    OwnAppendNotAwaited,
}

/// A set of [`Bug`]s. The default is the empty set.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Bugs(u32);

impl Bugs {
    /// The empty set.
    pub const NONE: Bugs = Bugs(0);

    /// Returns this set with `bug` added.
    #[must_use]
    pub const fn with(self, bug: Bug) -> Self {
        Self(self.0 | 1 << bug as u32)
    }

    /// Whether `bug` is active. Always false without the cargo feature `bugs`.
    pub(crate) const fn has(self, bug: Bug) -> bool {
        cfg!(feature = "bugs") && self.0 & 1 << bug as u32 != 0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rule_is_broken_only_by_its_own_bug_and_only_with_the_feature() {
        let bugs = Bugs::default().with(Bug::VoteInLease);
        assert_eq!(bugs.has(Bug::VoteInLease), cfg!(feature = "bugs"), "it was put in");
        assert!(!bugs.has(Bug::CommitPriorTerm), "another one was not");
        assert!(!Bugs::default().has(Bug::VoteInLease), "nothing is broken unasked");
    }
}
