//! Bugs and faults that the test harness injects around the node to prove that the invariant checks work. Several are
//! modeled on bugs in real systems.
#![allow(clippy::wildcard_enum_match_arm, reason = "a bug changes one thing and nothing else")]

use raft::{ConfChangeSingle, ConfChangeType, Config};

use super::promises::Promise;

/// A bug to inject into a schedule. Numbers refer to the project's list of bugs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Bug {
    /// 1: the leader reports an entry as committed once a majority has it, regardless of its term.
    CommitByCounting,
    /// 2: the vote is not written.
    VoteNotPersisted,
    /// 3: voters believe that every candidate's log is newer.
    NoUpToDateCheck,
    /// 4: messages leave before the disk is synced.
    AcknowledgeBeforeSync,
    /// 5: a change is proposed whatever is pending, and in force once written (raft-dev 2015).
    ChangeBeforeCommit,
    /// 7: members do not protect their leader from a removed member that campaigns.
    RemovedCampaigns,
    /// 16: snapshots carry the initial configuration instead of the current configuration.
    SnapshotWithoutConfiguration,
    /// Heartbeats carry the leader's commit index even if the follower's log does not match. If the follower's log is
    /// too short, the follower crashes instead, which violates no invariant.
    HeartbeatCommit,
    /// The log on disk loses its last entry under a running node.
    TailLost,
    /// The last entry on disk changes its payload under a running node.
    TailRots,
    /// Entries are reported as applied while they are still queued.
    AppliedTooEarly,
    /// Several changes are made at once, without the joint configuration between.
    JointSkipped,
    /// Nodes that are added as learners become voters.
    LearnersVote,
}

impl Bug {
    pub(crate) const ALL: [Self; 13] = [
        Self::CommitByCounting,
        Self::VoteNotPersisted,
        Self::NoUpToDateCheck,
        Self::AcknowledgeBeforeSync,
        Self::ChangeBeforeCommit,
        Self::RemovedCampaigns,
        Self::SnapshotWithoutConfiguration,
        Self::HeartbeatCommit,
        Self::TailLost,
        Self::TailRots,
        Self::AppliedTooEarly,
        Self::JointSkipped,
        Self::LearnersVote,
    ];

    /// Returns the invariants that this bug must violate in at least one schedule.
    pub(crate) fn trips(self) -> &'static [Promise] {
        use Promise::{C1, C2, C3, C4, C5, C6, R1, R2, R3, R4, R5, R6, R7, R8, R9, R10, R11};
        match self {
            Self::CommitByCounting => &[R5, R10],
            Self::VoteNotPersisted => &[R1, R8],
            Self::NoUpToDateCheck => &[R4, R11],
            Self::AcknowledgeBeforeSync => &[R6, R7, R9],
            Self::ChangeBeforeCommit => &[C1, C2],
            Self::RemovedCampaigns => &[C6],
            Self::SnapshotWithoutConfiguration => &[C5],
            Self::HeartbeatCommit => &[R5],
            Self::TailLost => &[R2],
            Self::TailRots => &[R3],
            Self::AppliedTooEarly => &[C3],
            Self::JointSkipped => &[C1],
            Self::LearnersVote => &[C4],
        }
    }

    /// Whether the bug shows only after crashes, so that its schedules should crash nodes more often.
    pub(crate) fn needs_crashes(self) -> bool {
        matches!(self, Self::VoteNotPersisted | Self::AcknowledgeBeforeSync)
    }

    /// Whether the bug shows only after several leader changes.
    pub(crate) fn needs_elections(self) -> bool {
        matches!(self, Self::CommitByCounting | Self::VoteNotPersisted | Self::HeartbeatCommit)
    }

    /// Whether the bug shows only after configuration changes.
    pub(crate) fn needs_changes(self) -> bool {
        matches!(
            self,
            Self::ChangeBeforeCommit
                | Self::RemovedCampaigns
                | Self::AppliedTooEarly
                | Self::JointSkipped
                | Self::LearnersVote
        )
    }

    /// Adjusts a node's options for this bug.
    pub(crate) fn configure(self, config: &mut Config) {
        config.async_storage_writes = false;
        match self {
            // Figure 8 requires one entry per message, and no options that stabilize the leader.
            Self::CommitByCounting => {
                (config.max_size_per_msg, config.check_quorum, config.pre_vote) = (0, false, false);
            }
            Self::RemovedCampaigns => (config.check_quorum, config.pre_vote) = (false, false),
            Self::ChangeBeforeCommit => config.disable_conf_change_validation = true,
            _ => {}
        }
    }

    /// Applies this bug to a configuration change before the node sees it.
    pub(crate) fn distort(self, change: ConfChangeSingle) -> ConfChangeSingle {
        if self == Self::LearnersVote && change.change_type == ConfChangeType::AddLearnerNode {
            ConfChangeSingle { change_type: ConfChangeType::AddNode, ..change }
        } else {
            change
        }
    }
}
