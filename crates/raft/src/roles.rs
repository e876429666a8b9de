//! Implements role transitions and the state that each transition resets (Raft 5.1).

use crate::bugs::Bug;
use crate::config::Randomness;
use crate::error::{Error, Result};
use crate::ids::IdMap;
use crate::logger::{Logger, log};
use crate::progress::Progress;
use crate::raft::Raft;
use crate::read_only::ReadOnly;
use crate::storage::Storage;
use crate::types::{Entry, NONE, NodeId, Role};

impl<S: Storage, R: Randomness, L: Logger> Raft<S, R, L> {
    pub(crate) fn become_follower(&mut self, term: u64, lead: NodeId) {
        self.reset(term);
        self.lead = lead;
        self.role = Role::Follower;
        log!(self.log.logger, Info, "{:x} became follower at term {}", self.id, self.term);
    }

    /// Becomes a pre-candidate. The term and the vote do not change.
    pub(crate) fn become_pre_candidate(&mut self) {
        assert!(self.role != Role::Leader, "invalid transition [leader -> pre-candidate]");
        self.tracker.reset_votes();
        self.lead = NONE;
        self.role = Role::PreCandidate;
        log!(self.log.logger, Info, "{:x} became pre-candidate at term {}", self.id, self.term);
    }

    pub(crate) fn become_candidate(&mut self) {
        assert!(self.role != Role::Leader, "invalid transition [leader -> candidate]");
        self.reset(self.term + 1);
        self.vote = self.id;
        self.role = Role::Candidate;
        log!(self.log.logger, Info, "{:x} became candidate at term {}", self.id, self.term);
    }

    pub(crate) fn become_leader(&mut self) -> Result<()> {
        assert!(self.role != Role::Follower, "invalid transition [follower -> leader]");
        self.reset(self.term);
        self.lead = self.id;
        self.role = Role::Leader;
        let own = self.tracker.progress.get_mut(self.id);
        let own = own.expect("a leader is a member of its configuration");
        own.become_replicate();
        own.recent_active = true;
        // The uncommitted entries may include a configuration change, so wait until all of them are applied.
        if !self.bugs.has(Bug::ChangeBeforeCommit) {
            self.pending_conf_index = self.log.last_index();
        }
        // Append an empty entry. Entries from earlier terms can only be committed with an entry from this term (Raft
        // 8).
        let (term, index) = (self.term, self.log.last_index() + 1);
        let entry = Entry { term, index, ..Entry::default() };
        let appended = self.append_entries(entry.into());
        assert!(
            appended != Err(Error::ProposalDropped),
            "an entry without payload is within every limit"
        );
        appended?;
        log!(self.log.logger, Info, "{:x} became leader at term {}", self.id, self.term);
        Ok(())
    }

    /// Resets the node's state for a new term, or for a new role in the same term.
    fn reset(&mut self, term: u64) {
        assert!(term >= self.term, "the term never goes back");
        if self.term != term {
            self.term = term;
            self.vote = NONE;
        }
        self.lead = NONE;
        self.election_elapsed = 0;
        self.heartbeat_elapsed = 0;
        self.randomized_election_timeout =
            self.election_timeout + self.randomness.below(self.election_timeout);
        self.abort_leader_transfer();
        self.tracker.reset_votes();
        self.reset_progress();
        self.pending_conf_index = 0;
        self.removed = IdMap::default();
        self.uncommitted_size = 0;
        self.appends_due = false;
        self.read_only = ReadOnly::new(self.read_only.option);
    }

    fn reset_progress(&mut self) {
        let last = self.log.last_index();
        let inflights = self.tracker.inflights();
        for (id, progress) in self.tracker.progress.iter_mut() {
            *progress = Progress::new(last + 1, inflights.clone(), progress.is_learner);
            if id == self.id {
                progress.match_index = last;
            }
        }
    }
}
