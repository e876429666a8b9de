//! A read-only view of an ensemble member, for the UI and the invariant checks.

use super::leader::HandlerPhase;
use super::learner::LearnerPhase;
use super::{Bug, Members, Metrics, Peer, PeerState, Role, ServerId, SyncKind, SyncReason, Vote};
use crate::Zxid;
use crate::txn::Logged;

/// The phases of Zab.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum ZabState {
    /// The servers choose a leader.
    Election,
    /// The servers agree on an epoch.
    Discovery,
    /// Learners get the leader's history.
    Synchronization,
    /// Clients are served.
    Broadcast,
}

impl ZabState {
    /// Returns the name that `mntr` prints.
    pub fn name(self) -> &'static str {
        match self {
            ZabState::Election => "election",
            ZabState::Discovery => "discovery",
            ZabState::Synchronization => "synchronization",
            ZabState::Broadcast => "broadcast",
        }
    }
}

/// How the leader decided to synchronize a learner.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Synchronization {
    /// The learner's last zxid when it connected.
    pub last: Zxid,
    /// The synchronization method and its reason.
    pub reason: SyncReason,
    /// Number of committed transactions sent.
    pub transactions: usize,
}

/// The leader's view of a learner.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LearnerView {
    /// The server ID.
    pub id: ServerId,
    /// Whether the learner connected as an observer.
    pub is_observer: bool,
    /// The learner's phase.
    pub zab_state: ZabState,
    /// The synchronization method.
    pub sync: Option<SyncKind>,
    /// The details of the synchronization.
    pub synchronization: Option<Synchronization>,
    /// The last transaction that the learner acknowledged.
    pub acknowledged: Zxid,
}

/// The state of a member of an ensemble.
#[derive(Debug, Clone, Copy)]
pub struct PeerView<'a>(pub(in crate::server) &'a Peer);

impl<'a> PeerView<'a> {
    /// Returns the member's state, which is `LOOKING` between roles.
    pub fn state(self) -> PeerState {
        self.0.state()
    }

    /// Returns the Zab phase.
    pub fn zab_state(self) -> ZabState {
        match &self.0.role {
            Role::Transition(_) | Role::Looking(_) => ZabState::Election,
            Role::Leading(leader) => leader.zab_state(),
            Role::Learning(learner) => learner.zab_state(),
        }
    }

    /// Returns the in-memory `acceptedEpoch`.
    pub fn accepted_epoch(self) -> i64 {
        self.0.epochs.accepted
    }

    /// Returns the in-memory `currentEpoch`.
    pub fn current_epoch(self) -> i64 {
        self.0.epochs.current
    }

    /// The election round.
    pub fn round(self) -> i64 {
        self.0.round
    }

    /// Returns the current vote, or the result of the last election.
    pub fn vote(self) -> Vote {
        match &self.0.role {
            Role::Looking(election) => election.proposal,
            Role::Transition(_) | Role::Leading(_) | Role::Learning(_) => self.0.elected.vote,
        }
    }

    /// Returns the vote that the member would start an election with now.
    pub fn own_vote(self) -> Vote {
        self.0.first_vote()
    }

    /// Whether an injected bug makes the member ignore epochs when it compares votes.
    pub fn ignores_epochs(self) -> bool {
        self.0.has(Bug::VotesIgnoreEpoch)
    }

    /// Returns the votes counted in this round, by voter.
    pub fn votes(self) -> Vec<(ServerId, Vote)> {
        let Role::Looking(election) = &self.0.role else { return Vec::new() };
        election.received.iter().map(|(id, ballot)| (*id, ballot.vote)).collect()
    }

    /// Returns the leader's ID, which may be the member's own ID.
    pub fn leader(self) -> Option<ServerId> {
        (self.state() != PeerState::Looking).then_some(self.0.elected.vote.leader)
    }

    /// Returns the last synchronization method since the member last started or led.
    pub fn last_sync(self) -> Option<SyncKind> {
        self.0.last_sync
    }

    /// Returns the method by which the member is being synchronized with its leader now.
    pub fn current_sync(self) -> Option<SyncKind> {
        let Role::Learning(learner) = &self.0.role else { return None };
        let LearnerPhase::CatchingUp(catch_up) = &learner.phase else { return None };
        Some(catch_up.kind)
    }

    /// Returns when a learner times out its leader, in milliseconds of uptime.
    pub fn gives_up_ms(self) -> Option<i64> {
        let Role::Learning(learner) = &self.0.role else { return None };
        Some(learner.deadline_ms)
    }

    /// Returns the active configuration.
    pub fn members(self) -> &'a Members {
        &self.0.members
    }

    /// Returns the proposed configuration while its quorum is also required.
    pub fn next_members(self) -> Option<&'a Members> {
        self.0.next_members().map(|next| &**next)
    }

    /// Returns the last logged zxid, or the tree's zxid if the log has nothing newer.
    pub fn last_logged(self) -> Zxid {
        self.0.last_logged()
    }

    /// Returns the logged but unapplied transactions, oldest first.
    pub fn uncommitted(self) -> impl DoubleEndedIterator<Item = &'a Logged> {
        self.0.uncommitted.iter().map(|proposal| &*proposal.0)
    }

    /// Returns the most recently applied transactions (`committedLog`), oldest first.
    pub fn recent(self) -> impl DoubleEndedIterator<Item = &'a Logged> {
        self.0.recent.iter().map(|proposal| &*proposal.0)
    }

    /// Finds a transaction in [`PeerView::uncommitted`] or [`PeerView::recent`].
    pub fn transaction(self, zxid: Zxid) -> Option<&'a Logged> {
        [&self.0.uncommitted, &self.0.recent].into_iter().find_map(|proposals| {
            let place = proposals.binary_search_by_key(&zxid, super::Proposal::zxid).ok()?;
            Some(&*proposals[place].0)
        })
    }

    /// Returns the learners that have identified themselves to this leader.
    pub fn learners(self) -> Vec<LearnerView> {
        let Role::Leading(leader) = &self.0.role else { return Vec::new() };
        let known = leader.handlers.values().filter(|one| one.phase != HandlerPhase::Connected);
        let view = |one: &super::leader::Handler| LearnerView {
            id: one.id,
            is_observer: one.is_observer,
            zab_state: one.phase.zab_state(),
            sync: one.sync.map(|how| how.reason.kind()),
            synchronization: one.sync,
            acknowledged: one.acknowledged,
        };
        known.map(view).collect()
    }

    /// Returns the proposals that await a quorum, each with the servers that acknowledged it.
    pub fn outstanding(self) -> Vec<(Zxid, Vec<ServerId>)> {
        let Role::Leading(leader) = &self.0.role else { return Vec::new() };
        leader.outstanding.iter().map(|one| (one.zxid, one.acks.clone())).collect()
    }

    /// Whether a received segment still waits, because the member waits for its disk.
    pub fn has_unread(self) -> bool {
        !self.0.inbox.is_empty()
    }

    /// Returns the member's counters.
    pub fn metrics(self) -> Metrics {
        self.0.metrics
    }

    /// `sync` requests of learners that wait at the leader.
    pub fn pending_syncs(self) -> usize {
        if let Role::Leading(leader) = &self.0.role { leader.syncs.len() } else { 0 }
    }

    /// Returns the server that owns a session, according to the leader.
    pub fn owner(self, session: i64) -> Option<ServerId> {
        let Role::Leading(leader) = &self.0.role else { return None };
        leader.owners.get(&session).copied()
    }
}
