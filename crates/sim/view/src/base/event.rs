//! How events are classified.

use serde::{Deserialize, Serialize};

/// What an event means for the cluster. It selects the mark next to the event's description.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Tone {
    /// A routine event.
    #[default]
    Plain,
    /// Something is settled, such as a new leader, a recovery or a healed network.
    Agreed,
    /// Something is pending, such as an election or a lost response.
    Undecided,
    /// Something failed, such as a crash, a partition or corruption.
    Broken,
}

/// The kinds of notable events.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum MarkKind {
    /// An action by the user, a scenario line or a fault plan.
    Act,
    /// A server became leader, or a standalone server began serving.
    Leader,
    /// A server lost power or exited.
    Crash,
    /// A server restarted.
    Start,
    /// The network was cut.
    Cut,
    /// History was compacted.
    Compaction,
    /// A snapshot was taken or installed.
    Snapshot,
    /// An invariant was violated.
    Violation,
    /// A server deleted old snapshots or log files.
    Purge,
    /// A lease, a session or a container expired.
    Expiry,
}

impl MarkKind {
    /// Returns the name that scripts see.
    pub fn name(self) -> &'static str {
        match self {
            MarkKind::Act => "act",
            MarkKind::Leader => "leader",
            MarkKind::Crash => "crash",
            MarkKind::Start => "start",
            MarkKind::Cut => "cut",
            MarkKind::Compaction => "compaction",
            MarkKind::Snapshot => "snapshot",
            MarkKind::Violation => "violation",
            MarkKind::Purge => "purge",
            MarkKind::Expiry => "expiry",
        }
    }
}
