//! Engine-independent milestones in a server's work, at which a crash can be triggered.

use super::Effects;

/// What a server has just done.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Milestone {
    /// It restarted.
    Restarted,
    /// It wrote entries to its log.
    Appended,
    /// It made entries durable.
    Synced,
    /// It applied an entry.
    Applied,
    /// It granted a vote.
    GrantedVote,
    /// It became leader.
    Elected,
    /// It made a compaction batch durable, and more batches follow.
    CompactedBatch,
    /// It sent or accepted an append.
    Replicated,
}

impl Effects {
    /// Whether a step with these effects passed the milestone. Effects never show a restart.
    pub(crate) fn pass(&self, milestone: Milestone) -> bool {
        self.trace.iter().any(|event| event.shows(milestone))
            || self.messages.iter().any(|(_, message)| message.shows(milestone))
    }
}
