//! Leader election. Each server adopts the best vote it receives until a quorum agrees.
//!
//! Votes are ordered by epoch, then zxid, then server ID. A server that is not `LOOKING` only replies with its current
//! leader, so a lone `LOOKING` server joins that leader without disrupting it. The election only picks a candidate; the
//! discovery phase provides safety.
//!
//! Source: release-3.8, `FastLeaderElection.java`.

use std::sync::Arc;

use ordered::{Map, Set};

use super::{
    Bug, Decision, Io, Notification, Peer, PeerState, QuorumEvent, Role, ServerId, Vote, VoteField,
};
use crate::Zxid;

/// `finalizeWait`: how long to wait for a better vote after a quorum agrees.
const FINALIZE_MS: i64 = 200;
/// `fastleader.minNotificationInterval` and `maxNotificationInterval`: a server resends its vote after this much
/// silence.
const SILENCE_MS_MIN: i64 = 200;
const SILENCE_MS_MAX: i64 = 60_000;

/// A vote as it was cast.
#[derive(Debug, Clone, Copy)]
pub(super) struct Ballot {
    pub(super) vote: Vote,
    pub(super) round: i64,
    pub(super) state: PeerState,
}

type Ballots = Map<ServerId, Ballot>;

/// One call of `lookForLeader`.
#[derive(Debug, Clone)]
pub(super) struct Election {
    pub(super) proposal: Vote,
    /// The ballots of this round.
    pub(super) received: Ballots,
    /// Ballots from servers that are not `LOOKING`, from any round.
    settled: Ballots,
    /// Whether the server's vote to itself is still waiting to be counted.
    has_own_vote: bool,
    is_finalizing: bool,
    silence_ms: i64,
    pub(super) deadline_ms: i64,
    began_ms: i64,
}

impl Peer {
    /// Begins an election.
    pub(super) fn start_election(&mut self, io: &mut Io<'_>) {
        self.metrics.elections += 1;
        self.round = self.round.saturating_add(1);
        let (vote, now_ms) = (self.first_vote(), self.now_ms());
        self.role = Role::Looking(Election {
            proposal: vote,
            received: Map::new(),
            settled: Map::new(),
            has_own_vote: false,
            is_finalizing: false,
            silence_ms: SILENCE_MS_MIN,
            deadline_ms: now_ms + SILENCE_MS_MIN,
            began_ms: now_ms,
        });
        self.report(QuorumEvent::Looking { round: self.round, vote }, io);
        self.send_to_voters(io);
    }

    pub(super) fn first_vote(&self) -> Vote {
        if self.members.is_observer(self.id) {
            return Vote { epoch: i64::MIN, zxid: Zxid(i64::MIN), leader: Vote::NOBODY };
        }
        let leader = if self.members.is_voter(self.id) { self.id } else { Vote::NOBODY };
        Vote { epoch: self.epochs.current, zxid: self.last_logged(), leader }
    }

    fn election(&mut self) -> &mut Election {
        let Role::Looking(election) = &mut self.role else { unreachable!("it is looking") };
        election
    }

    /// Whether a server is a voter in the active or the last proposed configuration.
    fn may_vote(&self, id: ServerId) -> bool {
        self.members.is_voter(id) || self.last_seen.is_voter(id)
    }

    /// Returns the field by which a vote is better than another, if it is.
    fn better_by(&self, vote: Vote, than: Vote) -> Option<VoteField> {
        if vote.epoch != than.epoch && !self.has(Bug::VotesIgnoreEpoch) {
            (vote.epoch > than.epoch).then_some(VoteField::Epoch)
        } else if vote.zxid != than.zxid {
            (vote.zxid > than.zxid).then_some(VoteField::Zxid)
        } else {
            (vote.leader > than.leader).then_some(VoteField::Id)
        }
    }

    fn send_ballot(&mut self, to: ServerId, ballot: Ballot, io: &mut Io<'_>) {
        let Ballot { vote, round, state } = ballot;
        self.notify(
            to,
            Notification { state, vote, round, members: Arc::clone(&self.members) },
            io,
        );
    }

    fn own_ballot(&mut self) -> Ballot {
        Ballot { vote: self.election().proposal, round: self.round, state: PeerState::Looking }
    }

    fn send_to_voters(&mut self, io: &mut Io<'_>) {
        let ballot = self.own_ballot();
        let voters: Set<ServerId> = self.members.voters().chain(self.last_seen.voters()).collect();
        self.election().has_own_vote = voters.contains(&self.id);
        let own = self.id;
        for voter in voters.iter().filter(|voter| **voter != own) {
            self.send_ballot(*voter, ballot, io);
        }
    }

    pub(super) fn count_own_vote(&mut self, io: &mut Io<'_>) -> bool {
        let has_own_vote = std::mem::take(&mut self.election().has_own_vote);
        if has_own_vote {
            let ballot = self.own_ballot();
            self.on_ballot(self.id, ballot, io);
        }
        has_own_vote
    }

    /// Like `WorkerReceiver`, replies to any server that is behind, regardless of this server's state.
    pub(super) fn on_notification(
        &mut self,
        from: ServerId,
        notification: &Notification,
        io: &mut Io<'_>,
    ) {
        let is_looking = matches!(self.role, Role::Looking(_));
        if is_looking && self.activate(&notification.members, io) {
            return self.start_election(io);
        }
        let ballot = Ballot {
            vote: notification.vote,
            round: notification.round,
            state: notification.state,
        };
        let elected = Ballot { state: self.state(), ..self.elected };
        // Replying to a server that does not count this vote would cause an endless exchange.
        let wants_reply =
            notification.state == PeerState::Looking && notification.members.is_voter(self.id);
        if !self.may_vote(from) {
            if wants_reply {
                self.send_ballot(from, Ballot { round: self.round, ..elected }, io);
            }
        } else if is_looking {
            if wants_reply && ballot.round < self.round {
                let own = self.own_ballot();
                self.send_ballot(from, own, io);
            }
            self.on_ballot(from, ballot, io);
        } else if ballot.state == PeerState::Looking && elected.state != PeerState::Looking {
            self.send_ballot(from, elected, io);
        }
    }

    fn on_ballot(&mut self, from: ServerId, ballot: Ballot, io: &mut Io<'_>) {
        let (now_ms, proposal) = (self.now_ms(), self.election().proposal);
        let is_better = self.better_by(ballot.vote, proposal).is_some();
        let election = self.election();
        election.is_finalizing &= !is_better;
        if election.is_finalizing {
            election.deadline_ms = now_ms + FINALIZE_MS;
            return;
        }
        election.deadline_ms = now_ms + election.silence_ms;
        if !self.may_vote(ballot.vote.leader) {
            // An observer whose vote the next configuration needs has no candidate, and ignores earlier rounds.
            if ballot.state == PeerState::Looking && ballot.round > self.round {
                self.round = ballot.round - 1;
                self.start_election(io);
            }
            return;
        }
        match ballot.state {
            PeerState::Looking if ballot.round >= self.round => self.on_looking(from, ballot, io),
            PeerState::Following | PeerState::Leading => self.on_settled(from, ballot, io),
            PeerState::Looking | PeerState::Observing => {}
        }
    }

    fn on_looking(&mut self, from: ServerId, ballot: Ballot, io: &mut Io<'_>) {
        let (is_newer, had) = (ballot.round > self.round, self.election().proposal);
        let own = if is_newer { self.first_vote() } else { had };
        let better_by = self.better_by(ballot.vote, own);
        let vote = if better_by.is_some() { ballot.vote } else { own };
        self.round = ballot.round;
        if is_newer {
            self.election().received.clear();
        }
        if vote != had {
            self.election().proposal = vote;
            self.report(QuorumEvent::Voted { round: self.round, vote, instead_of: had }, io);
            if let Some(by) = better_by {
                self.decide(Decision::BetterVote { vote, than: own, by }, io);
            }
        }
        if is_newer || vote != had {
            self.send_to_voters(io);
        }
        self.election().received.insert(from, ballot);
        let (own, received) = (self.own_ballot(), self.election().received.clone());
        if self.agree(&received, own) {
            let deadline_ms = self.now_ms() + FINALIZE_MS;
            let election = self.election();
            (election.is_finalizing, election.deadline_ms) = (true, deadline_ms);
        }
    }

    /// Joins a leader that a quorum follows and that itself reports `LEADING`.
    fn on_settled(&mut self, from: ServerId, ballot: Ballot, io: &mut Io<'_>) {
        let is_of_round = ballot.round == self.round;
        let election = self.election();
        if is_of_round {
            election.received.insert(from, ballot);
        }
        election.settled.insert(from, ballot);
        let (received, settled) = (election.received.clone(), election.settled.clone());
        let is_led = |ballots: &Ballots| match ballots.get(&ballot.vote.leader) {
            _ if ballot.vote.leader == self.id => is_of_round,
            leader => leader.is_some_and(|leader| leader.state == PeerState::Leading),
        };
        let stands = |ballots: &Ballots| self.agree(ballots, ballot) && is_led(ballots);
        let stands_without_proposal = self.is_proposal_old
            && ballot.vote.leader != self.id
            && self.members.is_quorum(&|id| self.has_cast(&settled, id, ballot))
            && is_led(&settled);
        if is_of_round && stands(&received) || stands(&settled) || stands_without_proposal {
            self.round = ballot.round;
            self.decide(Decision::LeaderFound(ballot.vote.leader), io);
            self.conclude(ballot, io);
        }
    }

    /// Whether every required quorum has cast this ballot.
    fn agree(&self, ballots: &Ballots, ballot: Ballot) -> bool {
        self.has_all_quorums(&|id| self.has_cast(ballots, id, ballot))
    }

    fn has_cast(&self, ballots: &Ballots, id: ServerId, ballot: Ballot) -> bool {
        let is_same = |other: &Ballot| {
            let is_exact = [other.state, ballot.state].contains(&PeerState::Looking);
            if is_exact || self.has(Bug::VotesDifferByRound) {
                (other.vote, other.round) == (ballot.vote, ballot.round)
            } else {
                (other.vote.leader, other.vote.epoch) == (ballot.vote.leader, ballot.vote.epoch)
            }
        };
        ballots.get(&id).is_some_and(is_same)
    }

    pub(super) fn election_timed_out(&mut self, io: &mut Io<'_>) {
        if self.election().is_finalizing {
            let ballot = self.own_ballot();
            return self.conclude(ballot, io);
        }
        let now_ms = self.now_ms();
        let election = self.election();
        election.silence_ms = (2 * election.silence_ms).min(SILENCE_MS_MAX);
        election.deadline_ms = now_ms + election.silence_ms;
        self.send_to_voters(io);
    }

    fn conclude(&mut self, ballot: Ballot, io: &mut Io<'_>) {
        let took_ms = self.now_ms() - self.election().began_ms;
        self.elected = ballot;
        self.take_role(Some(took_ms), io);
    }
}
