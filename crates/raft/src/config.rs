//! Node options, and the source of randomness for election timeouts.

use crate::bugs::Bugs;
use crate::error::{Error, Result};
use crate::message::is_local_thread;
use crate::read_only::ReadOnlyOption;
use crate::types::{NONE, NodeId};

/// Disables a size limit that is given in bytes.
pub const NO_LIMIT: u64 = u64::MAX;

/// A source of random numbers. The node uses it only to randomize election timeouts.
pub trait Randomness {
    /// Returns a uniformly distributed number in `0..bound`. `bound` is always at least 1.
    fn below(&mut self, bound: u32) -> u32;
}

/// Options for a node. The defaults follow upstream's examples: an election timeout of 10 ticks, a heartbeat on every
/// tick, and no size limits.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(clippy::struct_excessive_bools, reason = "each is an option of its own, named as upstream")]
pub struct Config {
    /// The ID of this node. Must not be zero or the ID of a storage thread.
    pub id: NodeId,
    /// The election timeout in ticks. Must be greater than `heartbeat_tick`. The node picks each actual timeout at
    /// random from `election_tick..2 * election_tick`.
    pub election_tick: u32,
    /// Ticks between heartbeats. Must be at least 1.
    pub heartbeat_tick: u32,
    /// The last index that the application applied before a restart.
    pub applied: u64,
    /// Maximum encoded size of the entries in one append message, in bytes. A larger entry is still sent, in a message
    /// of its own.
    pub max_size_per_msg: u64,
    /// Maximum encoded size of the committed entries that are being applied at any time, in bytes. Zero means
    /// `max_size_per_msg`.
    pub max_committed_size_per_ready: u64,
    /// Maximum total payload size of a leader's uncommitted entries, in bytes. The leader drops proposals that would
    /// exceed it. Zero means no limit.
    pub max_uncommitted_entries_size: u64,
    /// Maximum number of unacknowledged append messages per follower. Must be at least 1.
    pub max_inflight_msgs: usize,
    /// Maximum unacknowledged payload bytes per follower. Zero means no limit. Any other value must be at least
    /// `max_size_per_msg`.
    pub max_inflight_bytes: u64,
    /// Makes a leader step down if a quorum has not responded within an election timeout. Also makes a node ignore vote
    /// requests if it has heard from a leader within that timeout.
    pub check_quorum: bool,
    /// Enables pre-vote: a node checks that it could win an election before it increments its term.
    pub pre_vote: bool,
    /// How the leader confirms its leadership for linearizable reads.
    pub read_only_option: ReadOnlyOption,
    /// Makes followers drop proposals instead of forwarding them to the leader.
    pub disable_proposal_forwarding: bool,
    /// Disables the leader's checks that a proposed configuration change is valid and that no other change is pending.
    pub disable_conf_change_validation: bool,
    /// Makes a leader step down when it applies a change that removes or demotes it.
    pub step_down_on_removal: bool,
    /// Delivers log writes and committed entries as messages to local storage threads; see [`Ready`](crate::Ready).
    pub async_storage_writes: bool,
    /// Makes the leader batch new entries and commit index updates until the next [`Ready`](crate::Ready).
    ///
    /// Off by default, because etcd sends a message for each update. When enabled, several proposals made before one
    /// `Ready` cost each follower only one write and one response. Nothing changes if there is only one proposal per
    /// `Ready`.
    pub coalesce_appends: bool,
    /// Bugs to inject. Has no effect without the cargo feature `bugs`.
    pub bugs: Bugs,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            id: NONE,
            election_tick: 10,
            heartbeat_tick: 1,
            applied: 0,
            max_size_per_msg: NO_LIMIT,
            max_committed_size_per_ready: 0,
            max_uncommitted_entries_size: 0,
            max_inflight_msgs: 256,
            max_inflight_bytes: 0,
            check_quorum: false,
            pre_vote: false,
            read_only_option: ReadOnlyOption::Safe,
            disable_proposal_forwarding: false,
            disable_conf_change_validation: false,
            step_down_on_removal: false,
            async_storage_writes: false,
            coalesce_appends: false,
            bugs: Bugs::default(),
        }
    }
}

impl Config {
    /// Returns the default options for node `id`.
    pub fn new(id: NodeId) -> Self {
        Self { id, ..Self::default() }
    }

    /// Validates the options and replaces zero values with their effective limits.
    pub(crate) fn validated(mut self) -> Result<Self> {
        let refuse = |message: &str| Err(Error::Config(message.into()));
        if self.id == NONE {
            return refuse("cannot use none as id");
        }
        if is_local_thread(self.id) {
            return refuse("cannot use local target as id");
        }
        if self.heartbeat_tick == 0 {
            return refuse("heartbeat tick must be greater than 0");
        }
        if self.election_tick <= self.heartbeat_tick {
            return refuse("election tick must be greater than heartbeat tick");
        }
        if self.election_tick > u32::MAX / 2 {
            return refuse("election tick must not be greater than half of its range");
        }
        if self.max_uncommitted_entries_size == 0 {
            self.max_uncommitted_entries_size = NO_LIMIT;
        }
        if self.max_committed_size_per_ready == 0 {
            self.max_committed_size_per_ready = self.max_size_per_msg;
        }
        // A limit of zero would prevent any entry from being applied.
        self.max_committed_size_per_ready = self.max_committed_size_per_ready.max(1);
        if self.max_inflight_msgs == 0 {
            return refuse("max inflight messages must be greater than 0");
        }
        if self.max_inflight_bytes == 0 {
            self.max_inflight_bytes = NO_LIMIT;
        } else if self.max_inflight_bytes < self.max_size_per_msg {
            return refuse("max inflight bytes must be >= max message size");
        }
        if self.read_only_option == ReadOnlyOption::LeaseBased && !self.check_quorum {
            return refuse("CheckQuorum must be enabled when ReadOnlyOption is ReadOnlyLeaseBased");
        }
        Ok(self)
    }
}
