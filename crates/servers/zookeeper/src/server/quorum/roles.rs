//! Transitions between roles.
//!
//! Source: release-3.8, `QuorumPeer.run`, `ZooKeeperServer.shutdown`, `ZKDatabase.fastForwardDataBase`.

use super::commit::Waiting;
use super::pending_io::IoTask;
use super::{Bug, ExitReason, Io, Peer, PeerState, QuorumEvent, Role};

/// `observer.election.DelayMs`: the maximum time that an observer waits so that voters can elect undisturbed.
const OBSERVER_DELAY_MS: u64 = 200;

/// A server without a role.
#[derive(Debug, Clone, Copy)]
pub(super) enum Transition {
    /// The server has read its files.
    Booting,
    /// The server has left a role and is waiting for its log to become durable.
    Leaving {
        /// Whether a reconfiguration has designated the next leader.
        is_designated: bool,
    },
    /// The server starts an election at this time.
    Pausing { until_ms: i64 },
}

impl Transition {
    pub(super) fn due_ms(self) -> i64 {
        if let Transition::Pausing { until_ms } = self { until_ms } else { i64::MAX }
    }
}

impl Peer {
    /// Leaves the current role.
    pub(super) fn leave(&mut self, reason: ExitReason, io: &mut Io<'_>) {
        self.leave_for(Transition::Leaving { is_designated: false }, reason, io);
    }

    pub(super) fn leave_for(&mut self, next: Transition, reason: ExitReason, io: &mut Io<'_>) {
        let state = self.state();
        match std::mem::replace(&mut self.role, Role::Transition(next)) {
            Role::Leading(leader) => self.hang_up_on_learners(&leader, io),
            Role::Learning(learner) => self.hang_up_on_leader(&learner, io),
            Role::Transition(_) | Role::Looking(_) => {}
        }
        self.report(QuorumEvent::Left { state, reason }, io);
        self.running.stop_serving(io.effects);
        self.waiting = Waiting::default();
        if self.has(Bug::LeavesWhileLogging) {
            let unwritten = self.running.syncing.queued();
            self.uncommitted.truncate(self.uncommitted.len().saturating_sub(unwritten));
        } else {
            self.pending_io.push(IoTask::Drain);
        }
    }

    pub(super) fn advance_transition(&mut self, transition: Transition, io: &mut Io<'_>) -> bool {
        match transition {
            Transition::Pausing { .. } => return false,
            Transition::Booting => self.start_election(io),
            Transition::Leaving { is_designated } => {
                self.fast_forward(io);
                if is_designated {
                    self.take_role(None, io);
                } else if self.members.is_observer(self.id) {
                    let pause_ms = self.random.below(OBSERVER_DELAY_MS).cast_signed();
                    let until_ms = self.now_ms() + pause_ms;
                    self.role = Role::Transition(Transition::Pausing { until_ms });
                } else {
                    self.start_election(io);
                }
            }
        }
        true
    }

    /// Applies the rest of the log to the tree. The next leader decides which of those transactions survive.
    fn fast_forward(&mut self, io: &mut Io<'_>) {
        let transactions = self.uncommitted.len();
        while let Some(proposal) = self.uncommitted.pop_front() {
            self.apply_silently(proposal);
        }
        if transactions > 0 {
            self.report(QuorumEvent::FastForwarded { transactions, last: self.last_applied() }, io);
        }
    }

    /// Takes the role that `elected` implies.
    pub(super) fn take_role(&mut self, took_ms: Option<i64>, io: &mut Io<'_>) {
        let leader = self.elected.vote.leader;
        let state = match (leader == self.id, self.members.is_observer(self.id)) {
            (true, _) => PeerState::Leading,
            (false, false) => PeerState::Following,
            (false, true) => PeerState::Observing,
        };
        // Upstream creates a new `ZooKeeperServer` for each role.
        (self.running.started_ms, self.metrics.proposal_bytes) = (self.now_ms(), None);
        self.report(QuorumEvent::Elected { state, leader, took_ms }, io);
        if state == PeerState::Leading {
            self.lead();
        } else {
            self.follow(state == PeerState::Observing, io);
        }
    }
}
