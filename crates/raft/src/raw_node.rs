//! The public interface of a node: inputs and state accessors. The output methods are in `output.rs`.

use std::borrow::BorrowMut;

use bytes::Bytes;

use crate::conf_change::{AnyConfChange, ConfChange, ConfChangeType, ConfChangeV2, Proposed};
use crate::config::{Config, Randomness};
use crate::entries::Entries;
use crate::error::{Error, Result};
use crate::log_view::LogView;
use crate::logger::{Logger, Silent};
use crate::message::{Message, MessageType, is_local_thread};
use crate::progress::Progress;
use crate::raft::Raft;
use crate::ready::{Applied, Stored};
use crate::status::{BasicStatus, Status};
use crate::storage::Storage;
use crate::tracker::Config as GroupConfig;
use crate::types::{
    ConfState, Entry, EntryId, EntryType, HardState, NONE, NodeId, Role, SoftState,
};
use crate::validate;

/// An initial member of a new group.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Peer {
    /// The member's node ID.
    pub id: NodeId,
    /// Application data to store in the log entry that adds the member.
    pub context: Bytes,
}

/// The result of sending a snapshot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SnapshotStatus {
    /// The snapshot was sent successfully.
    Finish,
    /// The snapshot could not be sent.
    Failure,
}

/// A Raft node, driven by a single caller.
///
/// Unless asynchronous storage writes are enabled, the caller must call `advance` for each [`Ready`](crate::Ready)
/// before it takes the next.
#[derive(Clone, Debug)]
pub struct RawNode<S, R, L = Silent> {
    pub(crate) raft: Raft<S, R, L>,
    /// The soft and hard state most recently reported in a [`Ready`](crate::Ready).
    pub(crate) told_soft_state: SoftState,
    pub(crate) told_hard_state: HardState,
    /// The node's responses to itself, to be processed once the current [`Ready`](crate::Ready) is complete.
    pub(crate) own_answers: Vec<Message>,
    /// The write that `advance` marks as durable.
    pub(crate) stored: Stored,
    /// The entries that `advance` marks as applied.
    pub(crate) applied: Applied,
    /// Whether a [`Ready`](crate::Ready) was accepted and not yet advanced.
    pub(crate) in_advance: bool,
}

impl<S: Storage, R: Randomness> RawNode<S, R> {
    /// Creates a node from the state in `storage`, with logging disabled. The node starts as a follower.
    pub fn new(config: Config, storage: S, randomness: R) -> Result<Self> {
        Self::with_logger(config, storage, randomness, Silent)
    }
}

impl<S: Storage, R: Randomness, L: Logger> RawNode<S, R, L> {
    /// Like [`RawNode::new`], but sends log lines to `logger`.
    pub fn with_logger(config: Config, storage: S, randomness: R, logger: L) -> Result<Self> {
        let config = config.validated()?;
        let raft = Raft::new(&config, storage, randomness, logger)?;
        Ok(Self {
            told_soft_state: raft.soft_state(),
            told_hard_state: raft.hard_state(),
            raft,
            own_answers: Vec::new(),
            stored: Stored::default(),
            applied: Applied::default(),
            in_advance: false,
        })
    }

    /// Initializes a new group by appending one committed configuration change per peer in term 1.
    ///
    /// The storage must be empty. Every initial member must pass the same peers in the same order.
    pub fn bootstrap(&mut self, peers: &[Peer]) -> Result<()> {
        if peers.is_empty() {
            return Err(Error::Config("must provide at least one peer to Bootstrap".into()));
        }
        if self.storage().last_index()? != 0 {
            return Err(Error::Config("can't bootstrap a nonempty Storage".into()));
        }
        // Make sure that the first Ready includes the hard state.
        self.told_hard_state = HardState::default();
        self.raft.become_follower(1, NONE);
        let changes: Vec<_> = peers.iter().map(addition).collect();
        let entries: Entries =
            changes.iter().zip(1..).map(|(change, index)| entry_of(change, index)).collect();
        self.raft.log.append(entries.clone())?;
        self.raft.log.committed = entries.len() as u64;
        // Apply the changes now, so that the node has its configuration from the start. The application applies them
        // again, which has no effect. The node cannot campaign until then.
        for change in changes {
            self.raft.apply_conf_change(&change.into())?;
        }
        Ok(())
    }

    /// Advances the node's logical clock by one tick.
    pub fn tick(&mut self) -> Result<()> {
        self.raft.tick()
    }

    /// Starts an election without waiting for the election timeout.
    pub fn campaign(&mut self) -> Result<()> {
        self.raft.start_election()
    }

    /// Processes a message from another member or, with asynchronous storage writes, a response from a local storage
    /// thread.
    ///
    /// The transport must verify that `from` is the real sender, because the node trusts responses that appear to come
    /// from its storage threads or from itself. No other validation is needed. An invalid message returns
    /// [`Error::InvalidMessage`], [`Error::StepLocalMsg`] or [`Error::StepPeerNotFound`] and leaves the node unchanged.
    /// A message that conflicts with the node's committed log returns [`Error::Fatal`]; it would also crash real etcd.
    ///
    /// The message can be passed by value or by mutable reference. The node moves the data that it keeps out of the
    /// message.
    pub fn step(&mut self, mut message: impl BorrowMut<Message>) -> Result<()> {
        let message = message.borrow_mut();
        if message.from != self.raft.id
            && let Some(result) = self.raft.step_routine(message)
        {
            return result;
        }
        self.step_checked(message)
    }

    /// Validates and processes a message of any type.
    #[inline(never)]
    fn step_checked(&mut self, message: &mut Message) -> Result<()> {
        let from_thread = is_local_thread(message.from);
        if message.msg_type.is_local() || from_thread {
            let is_answer = matches!(
                message.msg_type,
                MessageType::StorageAppendResp | MessageType::StorageApplyResp
            );
            if !(from_thread && is_answer && self.raft.async_storage_writes) {
                return Err(Error::StepLocalMsg);
            }
        }
        if message.msg_type.is_response()
            && !from_thread
            && !self.raft.tracker.progress.contains(message.from)
        {
            return Err(Error::StepPeerNotFound);
        }
        validate::check(message)?;
        validate::check_sender(message, self.raft.id, self.raft.async_storage_writes)?;
        self.raft.step(message)
    }

    /// Proposes a log entry. A follower forwards the proposal to the leader. `Ok` does not mean that the entry will be
    /// committed.
    pub fn propose(&mut self, data: impl Into<Bytes>) -> Result<()> {
        self.propose_entry(Entry::normal(data))
    }

    /// Proposes a configuration change.
    ///
    /// The leader appends an empty entry instead if the change is not allowed now: for example, if another change is
    /// pending, the group must first leave a joint configuration, or no voters would remain. The result reports this
    /// only when this node is the leader.
    pub fn propose_conf_change(&mut self, change: impl Into<AnyConfChange>) -> Result<Proposed> {
        let change = change.into();
        let (entry_type, data) = (change.entry_type(), change.encode());
        let is_leader = self.raft.role == Role::Leader;
        let refusal = self.raft.refusal(&change.into());
        self.propose_entry(Entry { entry_type, ..Entry::normal(data) })?;
        Ok(match refusal {
            _ if !is_leader => Proposed::Forwarded,
            None => Proposed::Appended,
            Some(reason) => Proposed::NoOp(reason),
        })
    }

    fn propose_entry(&mut self, entry: Entry) -> Result<()> {
        if self.raft.role == Role::Leader {
            return self.raft.handle_proposal(entry.into());
        }
        let from = self.raft.id;
        let proposal = Message::new(MessageType::Prop);
        self.raft.step(&mut Message { from, entries: entry.into(), ..proposal })
    }

    /// Applies a committed configuration change and returns the new configuration.
    ///
    /// Call this for every configuration change entry when applying it. If the application rejects the change, set its
    /// node IDs to zero and still call this method.
    pub fn apply_conf_change(&mut self, change: impl Into<ConfChangeV2>) -> Result<ConfState> {
        self.raft.apply_conf_change(&change.into())
    }

    /// Requests the index that must be applied before a linearizable read can be served.
    ///
    /// The result arrives in a later `Ready` as a [`ReadState`](crate::ReadState) with the same `context`, which must
    /// be unique. Like any message, the request can be lost without an error. Returns [`Error::ReadDropped`] if no
    /// leader is known.
    pub fn read_index(&mut self, context: impl Into<Bytes>) -> Result<()> {
        let entries = Entry::normal(context).into();
        self.raft.step(&mut Message { entries, ..Message::new(MessageType::ReadIndex) })?;
        if self.raft.lead == NONE { Err(Error::ReadDropped) } else { Ok(()) }
    }

    /// Asks the leader to transfer leadership to node `to`.
    ///
    /// The request can be lost or ignored without an error, and is always dropped if no leader is known. Watch for a
    /// leader change to find out whether it succeeded.
    pub fn transfer_leader(&mut self, to: NodeId) -> Result<()> {
        self.raft.step(&mut Message { from: to, ..Message::new(MessageType::TransferLeader) })
    }

    /// Makes a follower forget its leader, so that it can vote for another candidate immediately.
    pub fn forget_leader(&mut self) -> Result<()> {
        self.raft.step(&mut Message::new(MessageType::ForgetLeader))
    }

    /// Reports that the last message to member `id` could not be delivered.
    pub fn report_unreachable(&mut self, id: NodeId) -> Result<()> {
        self.raft.step(&mut Message { from: id, ..Message::new(MessageType::Unreachable) })
    }

    /// Reports the result of sending a snapshot to member `id`.
    pub fn report_snapshot(&mut self, id: NodeId, status: SnapshotStatus) -> Result<()> {
        let reject = status == SnapshotStatus::Failure;
        self.raft.step(&mut Message { from: id, reject, ..Message::new(MessageType::SnapStatus) })
    }

    /// Makes the leader forget what member `id` has acknowledged, and probe its log again. Use it for a member that may
    /// have lost entries. Raft stays safe only if the application keeps that member from voting until it has them again.
    pub fn reset_progress(&mut self, id: NodeId) {
        let last = self.raft.log.last_index();
        if let Some(progress) =
            self.raft.tracker.progress.get_mut(id).filter(|_| id != self.raft.id)
        {
            progress.forget_match(last);
        }
    }

    /// Reports an entry that another member has committed. If the log has that entry, it is committed here too, and a
    /// campaign ends, because the entry may change the voters. A leader ignores the report.
    pub fn report_committed(&mut self, entry: EntryId) -> Result<()> {
        let raft = &mut self.raft;
        let is_news = raft.role != Role::Leader && entry.index > raft.log.committed;
        if is_news && raft.log.matches(entry)? {
            raft.log.commit_to(entry.index)?;
            if raft.role != Role::Follower {
                raft.become_follower(raft.term, NONE);
            }
        }
        Ok(())
    }

    /// Returns the storage that holds the stable part of the log.
    pub fn storage(&self) -> &S {
        &self.raft.log.storage
    }

    /// Returns the storage, so that the caller can write a `Ready` to it.
    pub fn storage_mut(&mut self) -> &mut S {
        &mut self.raft.log.storage
    }

    /// Returns the node's state without allocating.
    pub fn basic_status(&self) -> BasicStatus {
        BasicStatus {
            id: self.raft.id,
            hard_state: self.raft.hard_state(),
            soft_state: self.raft.soft_state(),
            applied: self.raft.log.applied,
            lead_transferee: self.raft.lead_transferee,
            election_elapsed: self.raft.election_elapsed,
            randomized_election_timeout: self.raft.randomized_election_timeout,
        }
    }

    /// Returns a copy of the node's state, its configuration and, on a leader, each member's progress. For frequent
    /// polling, use `basic_status`, `config` and `members`, which do not allocate.
    pub fn status(&self) -> Status {
        let is_leader = self.raft.role == Role::Leader;
        let progress = self.members().filter(|_| is_leader);
        Status {
            basic: self.basic_status(),
            config: self.config().clone(),
            progress: progress.map(|(id, progress)| (id, progress.clone())).collect(),
        }
    }

    /// Returns the active configuration.
    pub fn config(&self) -> &GroupConfig {
        &self.raft.tracker.config
    }

    /// Returns each member's progress in ascending ID order. Progress is meaningful only on the leader.
    pub fn members(&self) -> impl Iterator<Item = (NodeId, &Progress)> {
        self.raft.tracker.progress.iter()
    }

    /// Returns the progress of member `id`. Progress is meaningful only on the leader.
    pub fn progress(&self, id: NodeId) -> Option<&Progress> {
        self.raft.tracker.progress.get(id)
    }

    /// Returns the active configuration in the form that snapshots store.
    pub fn conf_state(&self) -> ConfState {
        self.config().conf_state()
    }

    /// Returns a read-only view of the log.
    pub fn log(&self) -> LogView<'_, S, L> {
        LogView { log: &self.raft.log }
    }

    /// Returns the logger that the node was created with.
    pub fn logger(&self) -> &L {
        &self.raft.log.logger
    }

    /// Returns the logger mutably, for example to take the decisions that it has collected.
    pub fn logger_mut(&mut self) -> &mut L {
        &mut self.raft.log.logger
    }

    /// Replaces the source of randomness. The current election timeout is not affected.
    pub fn set_randomness(&mut self, randomness: R) {
        self.raft.randomness = randomness;
    }

    /// Overrides the current randomized election timeout, in ticks. Use this to control which member campaigns first.
    pub fn set_randomized_election_timeout(&mut self, ticks: u32) {
        self.raft.randomized_election_timeout = ticks;
    }
}

fn addition(peer: &Peer) -> ConfChange {
    ConfChange {
        id: 0,
        change_type: ConfChangeType::AddNode,
        node_id: peer.id,
        context: peer.context.clone(),
    }
}

fn entry_of(change: &ConfChange, index: u64) -> Entry {
    Entry { entry_type: EntryType::ConfChange, term: 1, index, data: change.encode() }
}
