//! The table of crash points for `crash … during`.
//!
//! A crash point is a disk operation or a milestone in a server's work. The machine loses power at that instant. Each
//! point also defines whether the current step's messages are still sent.

use crate::machine::Milestone;

/// A place in a server's work at which a crash can be triggered.
#[derive(Debug)]
pub struct Point {
    /// The name in the scenario language.
    pub name: &'static str,
    /// The fault name used in reports.
    pub fault: &'static str,
    /// Describes when the power is cut.
    pub help: &'static str,
    pub(crate) trigger: Trigger,
    /// When servers reach the point, so that a plan can arrange it.
    pub(super) occurs: Occurrence,
    /// The smallest cluster whose servers reach the point.
    pub(super) members_min: usize,
    /// The occurrences that a plan chooses from, with equal probability.
    pub(super) times: &'static [u32],
}

/// The conditions under which servers reach a crash point.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Occurrence {
    /// At least once per second under load.
    Often,
    /// Occasionally under load.
    Seldom,
    /// On a restart.
    Restarted,
    /// When the leader is gone.
    Leaderless,
    /// When a snapshot is taken.
    Snapshot,
    /// When a server has missed a snapshot that the others took.
    FallenBehind,
}

/// How a crash point is detected.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Trigger {
    /// Immediately after the disk operation that the [engine](crate::engine::Layout) specifies. The step's output is
    /// lost.
    Operation,
    /// At the end of a step. `lets_out` determines whether the step's output is sent or lost.
    Step { milestone: Milestone, lets_out: bool },
}

/// All crash points. Only append rows, because their indexes are serialized.
pub static POINTS: &[Point] = &[
    Point {
        name: "vote-granted",
        fault: "crash during vote-granted",
        help: "a server granted a vote and sent the response",
        trigger: Trigger::Step { milestone: Milestone::GrantedVote, lets_out: true },
        occurs: Occurrence::Leaderless,
        members_min: 2,
        times: &[1],
    },
    Point {
        name: "wal-append",
        fault: "crash during wal-append",
        help: "entries were written to the log but not synced",
        trigger: Trigger::Step { milestone: Milestone::Appended, lets_out: true },
        occurs: Occurrence::Often,
        members_min: 1,
        times: &[1, 1, 1, 21],
    },
    Point {
        name: "before-send",
        fault: "crash during before-send",
        help: "entries are durable but no message was sent yet",
        trigger: Trigger::Step { milestone: Milestone::Synced, lets_out: false },
        occurs: Occurrence::Often,
        members_min: 1,
        times: &[1, 1, 1, 21],
    },
    Point {
        name: "wal-rename",
        fault: "crash during wal-rename",
        help: "a WAL segment was renamed but the directory is not synced",
        trigger: Trigger::Operation,
        occurs: Occurrence::Seldom,
        members_min: 1,
        times: &[1],
    },
    Point {
        name: "wal-cut",
        fault: "crash during wal-cut",
        help: "a WAL segment is full and the next segment is not in place",
        trigger: Trigger::Operation,
        occurs: Occurrence::Seldom,
        members_min: 1,
        times: &[1],
    },
    Point {
        name: "recovery",
        fault: "crash during recovery",
        help: "a restarting server reads its log",
        trigger: Trigger::Step { milestone: Milestone::Restarted, lets_out: false },
        occurs: Occurrence::Restarted,
        members_min: 1,
        times: &[1],
    },
    Point {
        name: "apply",
        fault: "crash during apply",
        help: "an entry was applied but the client has no response yet",
        trigger: Trigger::Step { milestone: Milestone::Applied, lets_out: false },
        occurs: Occurrence::Often,
        members_min: 1,
        times: &[1, 1, 1, 21],
    },
    Point {
        name: "elected",
        fault: "crash during elected",
        help: "a server became leader and announced it",
        trigger: Trigger::Step { milestone: Milestone::Elected, lets_out: true },
        occurs: Occurrence::Leaderless,
        members_min: 1,
        times: &[1],
    },
    Point {
        name: "snapshot-receive",
        fault: "crash during snapshot-receive",
        help: "a received snapshot is written but its file name is not durable",
        trigger: Trigger::Operation,
        occurs: Occurrence::FallenBehind,
        members_min: 3,
        times: &[1],
    },
    Point {
        name: "snapshot-save",
        fault: "crash during snapshot-save",
        help: "a snapshot file is written but not synced",
        trigger: Trigger::Operation,
        occurs: Occurrence::Snapshot,
        members_min: 1,
        times: &[1],
    },
    Point {
        name: "compaction-batch",
        fault: "crash during compaction-batch",
        help: "a compaction batch other than the last is durable",
        trigger: Trigger::Step { milestone: Milestone::CompactedBatch, lets_out: false },
        occurs: Occurrence::Seldom,
        members_min: 1,
        times: &[1, 1, 2, 3],
    },
    Point {
        name: "replication",
        fault: "crash during replication",
        help: "a server sent an append, or a response that accepts an append",
        trigger: Trigger::Step { milestone: Milestone::Replicated, lets_out: true },
        occurs: Occurrence::Restarted,
        members_min: 2,
        times: &[1, 1, 4, 16],
    },
];
