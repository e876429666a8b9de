//! Disk faults that can justify a server's exit.

use super::{Blame, Fatal};

/// A disk fault that justifies a server's exit, if the exit reason matches.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Excuse {
    /// The disk is full until it is repaired.
    Full,
    /// I/O calls fail until the disk is repaired.
    Failing,
    /// The log has bit rot until the disk is repaired.
    Rotten,
    /// Data was lost permanently, which justifies any exit.
    Lost,
}

impl Excuse {
    /// Whether this fault explains the exit.
    pub fn explains(self, fatal: &Fatal) -> bool {
        match self {
            Excuse::Full => fatal.blames == Blame::NoSpace,
            Excuse::Failing => fatal.blames == Blame::Call,
            Excuse::Rotten => matches!(fatal.blames, Blame::Checksum | Blame::Snapshots),
            Excuse::Lost => true,
        }
    }
}
