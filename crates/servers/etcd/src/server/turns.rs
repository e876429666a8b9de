//! Records the most recent iterations (turns) of raft's `Ready` loop, only for display.

use std::ops::Range;

use raft::{Entry, HardState, MessageType, Ready};

/// The number of turns to keep.
const KEPT: usize = 3;

/// What one `Ready` contained.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Turn {
    /// The turn's sequence number since startup, starting at 1.
    pub number: u64,
    /// Whether the server was the leader. A leader sends its messages before it saves.
    pub is_leader: bool,
    /// Term, vote and commit index, if they changed.
    pub hard_state: Option<HardState>,
    /// Indices of the entries to save.
    pub entries: Range<u64>,
    /// Index of a snapshot from the leader.
    pub snapshot: Option<u64>,
    /// Indices of the entries to apply.
    pub committed: Range<u64>,
    /// Messages, each with its receiver.
    pub messages: Vec<(MessageType, u64)>,
    /// Whether the log must be synced before the turn ends.
    pub must_sync: bool,
}

/// The newest turn, preceded by the most recent turns that saved or applied something. Other turns are dropped, because
/// heartbeats would quickly displace the interesting turns.
#[derive(Debug, Clone, Default)]
pub(super) struct Turns([Turn; KEPT]);

impl Turns {
    /// Records the `Ready` that was just taken.
    pub(super) fn begin(&mut self, ready: &Ready, is_leader: bool) {
        let last = &self.0[KEPT - 1];
        let number = last.number + 1;
        if last.hard_state.is_some() || !last.entries.is_empty() || !last.committed.is_empty() {
            self.0.rotate_left(1);
        }
        let turn = &mut self.0[KEPT - 1];
        (turn.number, turn.is_leader, turn.must_sync) = (number, is_leader, ready.must_sync);
        turn.hard_state = ready.hard_state;
        (turn.entries, turn.committed) =
            (indices(&ready.entries), indices(&ready.committed_entries));
        turn.snapshot = ready.snapshot.as_ref().map(|snapshot| snapshot.metadata.index);
        turn.messages.clear();
        turn.messages.extend(ready.messages.iter().map(|message| (message.msg_type, message.to)));
    }

    /// The recorded turns, oldest first.
    pub(super) fn all(&self) -> &[Turn] {
        &self.0[self.0.partition_point(|turn| turn.number == 0)..]
    }
}

fn indices(entries: &[Entry]) -> Range<u64> {
    entries.first().map_or(0..0, |first| first.index..first.index + entries.len() as u64)
}
