//! Joins Raft, the WAL and a state machine. This file has the inputs, which change only memory. `ready.rs` has the disk
//! work, and `start.rs` the recovery.
//!
//! Raft assumes that a log is never lost. `directory.rs` notices a loss, and `rejoin.rs` makes it harmless.

pub(crate) mod config;
mod directory;
mod founding;
mod identity;
pub(crate) mod machine;
mod members;
mod messages;
pub(crate) mod output;
mod peers;
mod ready;
mod rejoin;
mod requests;
mod start;
mod state;
#[cfg(test)]
mod tests;
mod transfer;
mod wire;

use raft::{ConfState, MemoryStorage, NodeId, RawNode, Role};

use self::peers::Peers;
use self::requests::Requests;
use self::state::{Standing, State, StateFile};
use self::transfer::Transfer;
use super::VALUE_BYTES_MAX;
use super::change::copy;
use super::error::require;
use crate::{ElectionTimeouts, Error, Event, Output, ReplicaConfig, StateMachine, Wal};

type Node = RawNode<MemoryStorage, ElectionTimeouts>;

/// One member of a Raft cluster, with its log, its snapshots and a [`StateMachine`].
///
/// It has no threads, clock or sockets. Pass it [ticks](Replica::tick), [messages](Replica::receive) and
/// [requests](Replica::propose), and then call [`work`](Replica::work). That call writes the disk, and only then returns
/// the messages to send and the requests that have ended. The [crate's front page](crate#replicate-your-state) has a
/// cluster of three. [`found`](Replica::found) creates a cluster once, and [`open`](Replica::open) starts each replica.
///
/// Only the leader takes requests. Each request gets a number, which its [`Event`] repeats. The numbers ascend, and start
/// again after each [`open`](Replica::open).
///
/// ```
/// use quorarium_core::{Change, Disk, Error, Replica, ReplicaConfig, Store, Unsynced};
///
/// fn start(disk: &mut Disk) -> Result<Replica<Store>, Error> {
///     let store = Store::open(disk, "/db")?;
///     Replica::open(disk, "/log", &ReplicaConfig::new(1, &[1]), store)
/// }
///
/// let mut disk = Disk::new();
/// let initial = Store::open(&mut disk, "/db")?;
/// Replica::found(&mut disk, "/log", &ReplicaConfig::new(1, &[1]), &initial)?;
///
/// let mut replica = start(&mut disk)?;
/// replica.propose(Store::write_command(&[Change::put("greeting", "hello")]))?;
/// assert_eq!(replica.work(&mut disk)?.events.len(), 1);
///
/// disk.crash(Unsynced::Lost);
/// assert_eq!(start(&mut disk)?.machine().get("greeting").unwrap().value, "hello");
/// # Ok::<(), Error>(())
/// ```
pub struct Replica<M: StateMachine> {
    node: Node,
    config: ReplicaConfig,
    /// Identifies this start of the replica.
    nonce: u64,
    wal: Wal,
    /// What the next `work` saves in `state_file`.
    state: State,
    state_file: StateFile,
    machine: M,
    peers: Peers,
    requests: Requests,
    transfer: Option<Transfer>,
    /// What the next successful `work` returns.
    output: Output<M::Response>,
    applied: u64,
    /// The log's last index when the replica applied the last change of members.
    last_index_at_change: u64,
    snapshots: ready::Snapshots,
    repairs: Vec<String>,
    /// An error has left a `Ready` unfinished, or Raft unusable.
    has_failed: bool,
    #[cfg(test)]
    bug: Option<tests::bugs::Bug>,
}

impl<M: StateMachine> Replica<M> {
    /// Advances the clock. Call it at a steady pace, such as every 100 ms.
    pub fn tick(&mut self) -> Result<(), Error> {
        self.check_running()?;
        // Without ticks, Raft never campaigns.
        if self.is_catching_up() {
            return Ok(());
        }
        self.input(RawNode::tick)?;
        self.peers.tick(self.config.election_ticks);
        self.tick_transfer();
        self.tick_snapshots()
    }

    /// Takes a message from the [`Output`] of another replica.
    ///
    /// These are [`Error::Malformed`] and change nothing: damaged bytes, and a message for another replica or from
    /// another cluster. Until a leader has admitted this replica, only the list of initial members tells clusters
    /// apart. The network must keep out forged messages.
    pub fn receive(&mut self, message: &[u8]) -> Result<(), Error> {
        let packet = wire::decode(message)?;
        if packet.to != self.id() {
            return Err(Error::Malformed(format!("it is for replica {}", packet.to)));
        }
        self.check_running()?;
        self.on_packet(packet)
    }

    /// Proposes a command of 1 byte to 8 MiB. It ends with [`Event::Applied`] or [`Event::Interrupted`].
    pub fn propose(&mut self, command: impl AsRef<[u8]>) -> Result<u64, Error> {
        let bytes = command.as_ref().len();
        // Raft's own entries are empty.
        require(bytes > 0, "a command must not be empty")?;
        if bytes > VALUE_BYTES_MAX {
            return Err(Error::TooLarge(bytes));
        }
        let request = self.admit()?;
        self.input(|node| node.propose(copy(command)))?;
        self.requests.add_proposal(request, self.node.log().last_index());
        Ok(request)
    }

    /// Starts a linearizable read. It ends with [`Event::Readable`] or [`Event::Interrupted`].
    pub fn read(&mut self) -> Result<u64, Error> {
        let request = self.admit()?;
        self.input(|node| node.read_index(copy(request.to_be_bytes())))?;
        self.requests.add_read(request);
        Ok(request)
    }

    /// Makes the next [`work`](Replica::work) take a snapshot, and drop all applied entries. A follower that lacks one of
    /// them then receives the snapshot. An automatic snapshot keeps the entries since the snapshot before it.
    pub fn compact(&mut self) {
        self.snapshots.drops_all = true;
    }

    /// The state after the applied commands. It can be stale, unless a [`read`](Replica::read) has just ended.
    pub fn machine(&self) -> &M {
        &self.machine
    }

    /// The ID of this replica.
    pub fn id(&self) -> NodeId {
        self.config.id
    }

    /// The leader, as far as this replica knows. A new cluster has none until all initial members have joined.
    pub fn leader(&self) -> Option<NodeId> {
        let leader = self.node.basic_status().soft_state.lead;
        (leader != raft::NONE && !self.state.identity.is_founding).then_some(leader)
    }

    /// Whether this replica neither votes nor campaigns, because its log is new, was gone or was damaged.
    ///
    /// That ends, also across restarts, only when it has caught up with a leader that a majority of the voters confirms
    /// without it.
    pub fn is_catching_up(&self) -> bool {
        self.state.standing != Standing::Current
    }

    /// The members after the applied changes, in the fields `voters` and `learners`.
    pub fn members(&self) -> ConfState {
        self.node.conf_state()
    }

    /// The index of the last applied log entry.
    pub fn applied_index(&self) -> u64 {
        self.applied
    }

    /// The last entry that a member has saved. Only the leader knows it.
    pub fn replicated_index(&self, id: NodeId) -> Option<u64> {
        self.leading_term().and(self.node.progress(id)).map(|progress| progress.match_index)
    }

    /// The index of the last snapshot.
    pub fn snapshot_index(&self) -> u64 {
        self.snapshots.index
    }

    /// What [`open`](Replica::open) has cut off the log, or has found missing. See
    /// [`Recovered::repairs`](crate::Recovered::repairs).
    pub fn repairs(&self) -> &[String] {
        &self.repairs
    }

    fn admit(&mut self) -> Result<u64, Error> {
        self.check_running()?;
        // The replica may have lost and won an election since its last `work`.
        self.interrupt_requests();
        let term = self.leading_term().filter(|_| !self.state.identity.is_founding);
        self.requests.admit(term.ok_or_else(|| Error::NotLeader(self.leader()))?)
    }

    fn interrupt_requests(&mut self) {
        let interrupted = self.requests.take_interrupted(self.leading_term());
        self.output.events.extend(interrupted.into_iter().map(Event::Interrupted));
    }

    fn term(&self) -> u64 {
        self.node.basic_status().hard_state.term
    }

    /// Whether this replica leads, and has committed an entry of its term.
    fn has_own_commit(&self) -> bool {
        let log = self.node.log();
        self.leading_term().is_some_and(|term| log.term(log.committed()) == Ok(term))
    }

    fn leading_term(&self) -> Option<u64> {
        let status = self.node.basic_status();
        (status.soft_state.role == Role::Leader).then_some(status.hard_state.term)
    }

    /// Whether this replica is the only voter, and may vote.
    fn is_alone(&self) -> bool {
        let voters = &self.node.config().voters.incoming;
        voters.len() == 1 && voters.contains(self.id()) && !self.is_catching_up()
    }

    fn check_running(&self) -> Result<(), Error> {
        if self.has_failed { Err(Error::Closed(self.wal.path().to_owned())) } else { Ok(()) }
    }

    fn input<T>(&mut self, call: impl FnOnce(&mut Node) -> raft::Result<T>) -> Result<T, Error> {
        self.check_running()?;
        call(&mut self.node).map_err(|error| match error {
            raft::Error::ProposalDropped => Error::Busy,
            raft::Error::InvalidMessage(text) => Error::Malformed(text.to_string()),
            raft::Error::ReadDropped
            | raft::Error::StepLocalMsg
            | raft::Error::StepPeerNotFound
            | raft::Error::Config(_)
            | raft::Error::Storage(_)
            | raft::Error::Fatal(_) => {
                self.has_failed = true;
                broken(error)
            }
        })
    }
}

impl<M: StateMachine> std::fmt::Debug for Replica<M> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_tuple("Replica").field(&self.wal.path()).field(&self.node.basic_status()).finish()
    }
}

/// Raft fails only if a log contradicts the cluster.
fn broken(error: impl std::fmt::Display) -> Error {
    Error::damaged("the Raft log", error)
}
