//! Defines a node's state, its initialization and its outgoing message queues.
//!
//! Ticks are handled in `time`. Messages are handled in `election`, `leader`, `follower`, `reads`, `transfer` and
//! `membership`.

use crate::bugs::Bugs;
use crate::changer;
use crate::config::{Config, Randomness};
use crate::error::{Error, Result, fatal};
use crate::ids::IdMap;
use crate::log::RaftLog;
use crate::logger::{Logger, log};
use crate::message::{Message, MessageType, PROMISE};
use crate::read_only::{ReadOnly, ReadState};
use crate::storage::Storage;
use crate::tracker::Tracker;
use crate::types::{EntryId, HardState, NONE, NodeId, Role, SoftState};
use crate::validate::MAX_NUMBER;

/// The Raft state of one node.
///
/// Invariants: the term and commit index never decrease; the node votes at most once per term; a leader only appends to
/// its log; `lead_transferee` is set only on a leader.
#[derive(Clone, Debug)]
#[allow(clippy::struct_excessive_bools, reason = "each is an option of its own, named as upstream")]
pub(crate) struct Raft<S, R, L> {
    pub(crate) id: NodeId,
    pub(crate) term: u64,
    pub(crate) vote: NodeId,
    pub(crate) role: Role,
    pub(crate) lead: NodeId,
    pub(crate) is_learner: bool,
    pub(crate) log: RaftLog<S, L>,
    pub(crate) tracker: Tracker,

    /// With `coalesce_appends`, whether the next `Ready` must send updates to the followers.
    pub(crate) appends_due: bool,
    /// Messages that can be sent immediately.
    pub(crate) messages: Vec<Message>,
    /// Messages to send once the pending writes are durable. With asynchronous storage writes, this includes the node's
    /// messages to itself.
    pub(crate) messages_after_append: Vec<Message>,
    /// The node's messages to itself, when storage writes are synchronous.
    pub(crate) own_answers: Vec<Message>,
    pub(crate) read_states: Vec<ReadState>,

    pub(crate) read_only: ReadOnly,
    /// Reads that arrived before the first commit in the leader's term. As in upstream, they stay queued if the leader
    /// steps down. If the node is elected again, it serves them with the commit index of that later term.
    pub(crate) pending_reads: Vec<Message>,
    pub(crate) lead_transferee: NodeId,
    /// The leader rejects configuration changes until this index has been applied.
    pub(crate) pending_conf_index: u64,
    /// Members removed in this term, each with the last index that it could have acknowledged before its removal.
    pub(crate) removed: IdMap<u64>,
    pub(crate) uncommitted_size: u64,

    pub(crate) heartbeat_elapsed: u32,
    pub(crate) election_elapsed: u32,
    pub(crate) randomized_election_timeout: u32,
    pub(crate) randomness: R,

    pub(crate) heartbeat_timeout: u32,
    pub(crate) election_timeout: u32,
    pub(crate) max_message_size: u64,
    pub(crate) max_uncommitted_size: u64,
    pub(crate) async_storage_writes: bool,
    pub(crate) check_quorum: bool,
    pub(crate) pre_vote: bool,
    pub(crate) disable_proposal_forwarding: bool,
    pub(crate) disable_conf_change_validation: bool,
    pub(crate) step_down_on_removal: bool,
    pub(crate) coalesce_appends: bool,
    pub(crate) bugs: Bugs,
}

impl<S: Storage, R: Randomness, L: Logger> Raft<S, R, L> {
    /// Creates a follower from the state in `storage`.
    pub(crate) fn new(config: &Config, storage: S, randomness: R, logger: L) -> Result<Self> {
        let (hard_state, conf_state) = storage.initial_state()?;
        let log = RaftLog::new(storage, logger, config.max_committed_size_per_ready)?;
        let mut raft = Self::unconfigured(config, log, randomness);
        let last = raft.log.last_id();
        let members = changer::restore(raft.tracker.clone(), last.index, &conf_state)
            .map_err(|error| Error::Fatal(error.to_string().into()))?;
        raft.switch_to(members, &conf_state)?;
        if !hard_state.is_empty() {
            raft.load_state(hard_state)?;
        }
        if config.applied > 0 {
            raft.log.applied_to(config.applied, 0)?;
        }
        raft.become_follower(raft.term, NONE);
        raft.log_start(last);
        Ok(raft)
    }

    fn unconfigured(config: &Config, log: RaftLog<S, L>, randomness: R) -> Self {
        Self {
            id: config.id,
            term: 0,
            vote: NONE,
            role: Role::Follower,
            lead: NONE,
            is_learner: false,
            log,
            tracker: Tracker::new(config.max_inflight_msgs, config.max_inflight_bytes),
            appends_due: false,
            messages: Vec::new(),
            messages_after_append: Vec::new(),
            own_answers: Vec::new(),
            read_states: Vec::new(),
            read_only: ReadOnly::new(config.read_only_option),
            pending_reads: Vec::new(),
            lead_transferee: NONE,
            pending_conf_index: 0,
            removed: IdMap::default(),
            uncommitted_size: 0,
            heartbeat_elapsed: 0,
            election_elapsed: 0,
            randomized_election_timeout: 0,
            randomness,
            heartbeat_timeout: config.heartbeat_tick,
            election_timeout: config.election_tick,
            max_message_size: config.max_size_per_msg,
            max_uncommitted_size: config.max_uncommitted_entries_size,
            async_storage_writes: config.async_storage_writes,
            check_quorum: config.check_quorum,
            pre_vote: config.pre_vote,
            disable_proposal_forwarding: config.disable_proposal_forwarding,
            disable_conf_change_validation: config.disable_conf_change_validation,
            step_down_on_removal: config.step_down_on_removal,
            coalesce_appends: config.coalesce_appends,
            bugs: config.bugs,
        }
    }

    fn load_state(&mut self, state: HardState) -> Result<()> {
        let (committed, last) = (self.log.committed, self.log.last_index());
        if state.term > MAX_NUMBER {
            fatal!("{:x} state.term {} is out of range", self.id, state.term);
        }
        if state.commit < committed || state.commit > last {
            let (id, commit) = (self.id, state.commit);
            fatal!("{id:x} state.commit {commit} is out of range [{committed}, {last}]");
        }
        self.log.committed = state.commit;
        self.term = state.term;
        self.vote = state.vote;
        Ok(())
    }

    fn log_start(&self, last: EntryId) {
        log!(
            self.log.logger,
            Info,
            "newRaft {:x} [peers: [{}], term: {}, commit: {}, applied: {}, lastindex: {}, \
             lastterm: {}]",
            self.id,
            self.voters_in_hex(),
            self.term,
            self.log.committed,
            self.log.applied,
            last.index,
            last.term
        );
    }

    fn voters_in_hex(&self) -> String {
        let ids: Vec<_> =
            self.tracker.config.voters.ids().iter().map(|id| format!("{id:x}")).collect();
        ids.join(",")
    }

    pub(crate) fn hard_state(&self) -> HardState {
        HardState { term: self.term, vote: self.vote, commit: self.log.committed }
    }

    pub(crate) fn soft_state(&self) -> SoftState {
        SoftState { lead: self.lead, role: self.role }
    }

    /// Queues an append response that acknowledges `index`. The response is sent once the entries are durable.
    pub(crate) fn acknowledge(&mut self, to: NodeId, index: u64) {
        let (from, term) = (self.id, self.term);
        let response =
            move || Message { to, from, term, index, ..Message::new(MessageType::AppResp) };
        push_built(self.promises_to(to), response);
    }

    /// Returns the queue for messages to `to` that must wait for a durable write.
    #[inline]
    fn promises_to(&mut self, to: NodeId) -> &mut Vec<Message> {
        if to == self.id && !self.async_storage_writes {
            &mut self.own_answers
        } else {
            &mut self.messages_after_append
        }
    }

    /// Queues a message. A message that reports durable state is held until the pending writes complete.
    pub(crate) fn send(&mut self, mut message: Message) {
        if message.from == NONE {
            message.from = self.id;
        }
        let msg_type = message.msg_type;
        if matches!(
            msg_type,
            MessageType::Vote
                | MessageType::VoteResp
                | MessageType::PreVote
                | MessageType::PreVoteResp
        ) {
            // Vote messages carry an explicit term, because a pre-vote's term differs from the node's term.
            assert!(message.term != 0, "term should be set when sending {msg_type}");
        } else {
            assert!(message.term == 0, "term should not be set when sending {msg_type}");
            // Requests that are forwarded to the leader carry no term.
            if !matches!(msg_type, MessageType::Prop | MessageType::ReadIndex) {
                message.term = self.term;
            }
        }
        if msg_type.is(PROMISE) {
            self.promises_to(message.to).push(message);
        } else {
            assert!(message.to != self.id, "message should not be self-addressed: {msg_type}");
            self.messages.push(message);
        }
    }

    /// Whether the node may become leader: it must be a voter and have no pending snapshot.
    pub(crate) fn is_promotable(&self) -> bool {
        let own = self.tracker.progress.get(self.id);
        own.is_some_and(|progress| !progress.is_learner) && !self.log.has_snapshot()
    }

    pub(crate) fn abort_leader_transfer(&mut self) {
        self.lead_transferee = NONE;
    }
}

/// Builds a message directly in the vector. Building it elsewhere with narrow stores and then moving it with wide loads
/// would cause a store-forwarding stall.
#[inline]
pub(crate) fn push_built(
    messages: &mut Vec<Message>,
    build: impl FnOnce() -> Message,
) -> &mut Message {
    messages.extend(std::iter::once_with(build));
    messages.last_mut().expect("one was pushed")
}
