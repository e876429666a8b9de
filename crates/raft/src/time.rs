//! Handles ticks (Raft 5.2, 5.6; thesis 6.2). A leader sends heartbeats and checks its quorum. Other nodes campaign
//! when their election timeout expires.

use crate::bugs::Bug;
use crate::config::Randomness;
use crate::error::Result;
use crate::logger::{Logger, log};
use crate::raft::Raft;
use crate::storage::Storage;
use crate::types::{NONE, Role};

impl<S: Storage, R: Randomness, L: Logger> Raft<S, R, L> {
    /// Advances the heartbeat and election timers by one tick.
    pub(crate) fn tick(&mut self) -> Result<()> {
        match self.role {
            Role::Leader => {
                self.tick_heartbeat();
                Ok(())
            }
            Role::Follower | Role::Candidate | Role::PreCandidate => self.tick_election(),
        }
    }

    fn tick_election(&mut self) -> Result<()> {
        self.election_elapsed = self.election_elapsed.saturating_add(1);
        if self.is_promotable() && self.election_elapsed >= self.randomized_election_timeout {
            self.election_elapsed = 0;
            self.start_election()?;
        }
        Ok(())
    }

    fn tick_heartbeat(&mut self) {
        self.heartbeat_elapsed += 1;
        self.election_elapsed = self.election_elapsed.saturating_add(1);
        if self.election_elapsed >= self.election_timeout {
            self.election_elapsed = 0;
            if self.check_quorum {
                self.check_quorum_is_active();
            }
            // Abort a leadership transfer that has not completed within an election timeout.
            if self.role == Role::Leader {
                self.abort_leader_transfer();
            }
        }
        if self.role == Role::Leader && self.heartbeat_elapsed >= self.heartbeat_timeout {
            self.heartbeat_elapsed = 0;
            self.broadcast_heartbeat(&self.read_only.last_context());
        }
    }

    /// Steps down if a quorum has not responded, because another leader may have been elected (thesis 6.2).
    pub(crate) fn check_quorum_is_active(&mut self) {
        if !self.tracker.is_quorum_active() && !self.bugs.has(Bug::ReadWithoutQuorum) {
            log!(
                self.log.logger,
                Warning,
                "{:x} stepped down to follower since quorum is not active",
                self.id
            );
            self.become_follower(self.term, NONE);
        }
        for (id, progress) in self.tracker.progress.iter_mut() {
            if id != self.id {
                progress.recent_active = false;
            }
        }
    }
}
