//! Lets the timer expire that sends a member into an election. Upstream has no such command; the member does what it
//! would do after that timeout.

use super::{ExitReason, Io, Peer, Role};

impl Peer {
    /// Handles a requested timeout. Like any timer, it waits until the member no longer blocks on its disk.
    pub(super) fn campaign(&mut self, io: &mut Io<'_>) {
        match self.role {
            Role::Transition(_) => self.start_election(io),
            Role::Looking(_) => self.election_timed_out(io),
            Role::Leading(_) => self.leave(ExitReason::QuorumLost(vec![self.id]), io),
            Role::Learning(_) => self.leave(ExitReason::ReadTimedOut, io),
        }
    }
}
