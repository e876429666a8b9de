//! Starts a new cluster. A founder's empty disk looks like a disk that was wiped, so the founder asks the others.
//!
//! In each round, it sends `Hello` to the other founders. A founder that has seen no election responds with `Welcome`,
//! which repeats the round and the sender's nonce, so an old response counts for nothing. If all respond in two rounds
//! without a restart, there was a moment at which no founder had a trace of an election. One round is too few, because
//! the others could be wiped in turn. Only then does the founder store its initial state and vote. A founder that gets
//! too few responses has missed the founding, and waits for a leader (`rejoin.rs`).

use paged::checksum::{crc32c, crc32c_append};
use raft::{Message, MessageType, NodeId, RawNode, Snapshot};

use super::start::{new_node, storage_of};
use super::state::Standing;
use super::wire::Body;
use super::{Replica, broken};
use crate::{Error, StateMachine};

/// The term of the initial snapshot. An election has a higher term.
pub(super) const FOUNDING_TERM: u64 = 1;

/// A founder's part, until the first election.
pub(super) struct Founding {
    initial: Snapshot,
    checksum: u32,
    round: u64,
    /// The ID and nonce of each founder that has responded in this round, and in the round before.
    welcomes: Vec<(NodeId, u64)>,
    earlier_welcomes: Vec<(NodeId, u64)>,
    is_hello_due: bool,
    /// The ticks and the last pre-vote request that arrived too early. Raft gets them afterward, so that the founding
    /// does not delay the first election.
    ticks: u32,
    pre_vote: Option<Message>,
}

impl Founding {
    pub(super) fn of(initial: Snapshot) -> Founding {
        let checksum = crc32c_append(crc32c(&initial.data), &initial.metadata.index.to_le_bytes());
        Founding {
            initial,
            checksum,
            round: 0,
            welcomes: Vec::new(),
            earlier_welcomes: Vec::new(),
            is_hello_due: false,
            ticks: 0,
            pre_vote: None,
        }
    }

    pub(super) fn tick(&mut self) {
        self.ticks = self.ticks.saturating_add(1);
        self.is_hello_due = true;
    }

    pub(super) fn hold(&mut self, request: Message) {
        if request.msg_type == MessageType::PreVote {
            self.pre_vote = Some(request);
        }
    }

    /// The founders that have not responded.
    fn missing(&self, own: NodeId) -> Vec<NodeId> {
        let founders = self.initial.metadata.conf_state.voters.iter().copied();
        let has_responded = |id| self.welcomes.iter().any(|(from, _)| *from == id);
        founders.filter(|id| *id != own && !has_responded(*id)).collect()
    }

    /// Returns whether two complete rounds agree. After any other complete round, starts the next round.
    fn end_round(&mut self, own: NodeId) -> bool {
        if !self.missing(own).is_empty() {
            return false;
        }
        if self.welcomes.iter().all(|welcome| self.earlier_welcomes.contains(welcome)) {
            return true;
        }
        self.earlier_welcomes = std::mem::take(&mut self.welcomes);
        self.round += 1;
        self.is_hello_due = true;
        false
    }
}

impl<M: StateMachine> Replica<M> {
    /// Returns `None` once this replica has seen a trace of an election.
    pub(super) fn founding(&mut self) -> Option<&mut Founding> {
        if self.term() > FOUNDING_TERM || self.state.identity.is_final {
            self.founding = None;
        }
        self.founding.as_mut()
    }

    pub(super) fn on_hello(
        &mut self,
        from: NodeId,
        nonce: u64,
        round: u64,
        checksum: u32,
    ) -> Result<(), Error> {
        let Some(founding) = self.founding() else { return Ok(()) };
        if checksum != founding.checksum {
            return Err(Error::Malformed(format!("replica {from} has another initial state")));
        }
        // One founder's clock is enough to start the cluster.
        founding.is_hello_due = true;
        self.send_body(from, Body::Welcome { nonce, round });
        Ok(())
    }

    pub(super) fn on_welcome(&mut self, from: NodeId, nonce: u64, round: u64) -> Result<(), Error> {
        let id = self.id();
        let is_awaited = |it: &&mut Founding| it.round == round && it.missing(id).contains(&from);
        if let Some(founding) = self.founding().filter(is_awaited) {
            founding.welcomes.push((from, nonce));
        }
        self.found_if_welcomed()
    }

    pub(super) fn send_due_hellos(&mut self) {
        let id = self.id();
        let is_lost = self.state.standing == Standing::Lost;
        let Some(founding) = self.founding().filter(|_| is_lost) else { return };
        if std::mem::take(&mut founding.is_hello_due) {
            let Founding { round, checksum, .. } = *founding;
            for founder in founding.missing(id) {
                self.send_body(founder, Body::Hello { round, checksum });
            }
        }
    }

    /// Starts Raft from the initial snapshot. The next `work` saves that snapshot first.
    pub(super) fn found_if_welcomed(&mut self) -> Result<(), Error> {
        let id = self.id();
        let is_lost = self.state.standing == Standing::Lost;
        let Some(founding) = self.founding().filter(|_| is_lost) else { return Ok(()) };
        if !founding.end_round(id) {
            return Ok(());
        }
        let initial = founding.initial.clone();
        let ticks = founding.ticks;
        let pre_vote = founding.pre_vote.take();

        self.applied = initial.metadata.index;
        self.snapshots.note(&initial);
        let state = raft::HardState { term: FOUNDING_TERM, vote: raft::NONE, commit: self.applied };
        let storage = storage_of(initial.clone(), state).map_err(broken)?;
        self.node = new_node(&self.config, storage)?;
        self.unsaved_snapshot = (self.wal.last_index() == 0).then_some(initial);
        self.state.standing = Standing::Current;

        // A founder that has a request to answer leaves the first election to that candidate.
        if let Some(request) = pre_vote {
            return self.step(request);
        }
        let timeout = self.node.basic_status().randomized_election_timeout;
        (0..ticks.min(timeout)).try_for_each(|_| self.input(RawNode::tick))
    }
}
