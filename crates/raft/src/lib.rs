//! A Rust reimplementation of etcd's Raft library (etcd-io/raft) as a pure state machine.
//!
//! A [`RawNode`] is one member of a Raft group. It has no clock, threads, network or disk. The application passes
//! inputs to the node, and the node returns a [`Ready`] that lists what to write, send and apply. Time advances only
//! through [`RawNode::tick`], and election timeouts come from a caller-supplied [`Randomness`], so every run is
//! reproducible. See `examples/kv` for a complete three-node key-value store.
//!
//! # Inputs
//!
//! - Call [`tick`](RawNode::tick) at a fixed interval. [`Config::election_tick`] and [`Config::heartbeat_tick`] are
//!   measured in ticks.
//! - Call [`step`](RawNode::step) with each message from another member. The node validates the message.
//! - Call [`propose`](RawNode::propose) or [`propose_conf_change`](RawNode::propose_conf_change) on any member. `Ok`
//!   does not mean that the proposal is committed. A proposal can be lost, and it can be committed even though the
//!   proposer saw a network error. Include whatever the application needs to detect duplicates in the entry.
//! - Call [`read_index`](RawNode::read_index) to start a linearizable read, and
//!   [`transfer_leader`](RawNode::transfer_leader) to transfer leadership.
//! - Report transport results with [`report_unreachable`](RawNode::report_unreachable) and
//!   [`report_snapshot`](RawNode::report_snapshot). If a snapshot is lost and the loss is not reported, the leader
//!   never resumes replication to that member.
//!
//! # The Ready loop
//!
//! After each input, repeat these steps while [`RawNode::has_ready`] returns true:
//!
//! 1. Call [`RawNode::ready`], or [`RawNode::ready_into`] to reuse the buffers of an earlier `Ready`.
//! 2. Write to the on-disk log and to the node's [`Storage`]. If there is a `snapshot`, it replaces the stored log.
//!    Then append `entries`, overwriting stored entries from the first new index on, and save `hard_state`. If
//!    `must_sync` is set or there is a snapshot, wait until the write is durable.
//! 3. Send `messages`, preserving their order for each recipient. Messages can acknowledge the data from step 2, so do
//!    not send them before that data is durable. A leader is the exception: it may send while it writes, so that its
//!    followers write in parallel.
//! 4. Apply `snapshot`, then `committed_entries` in order. Call [`RawNode::apply_conf_change`] for each configuration
//!    change. Serve each read in `read_states` once its index has been applied.
//! 5. Call [`RawNode::advance`] before the next call to `ready`. The node then counts its own write toward the quorum
//!    and prepares the next `Ready`.
//!
//! This order ensures that a crash cannot lose anything that the node has acknowledged. The commit index need not be
//! durable, and committed entries can be delivered again after a restart. The application either persists its applied
//! index or restarts from its snapshot, and passes that index in [`Config::applied`].
//!
//! # Asynchronous storage writes
//!
//! With [`Config::async_storage_writes`], steps 2 and 4 become messages to [`APPEND_THREAD`] and [`APPLY_THREAD`]. The
//! two threads run concurrently, and the application does not call `advance`. See [`Ready`] for details.
//!
//! This mode adds one rule: do not send a [`MessageType::Vote`] until the [`MessageType::StorageAppend`] from the same
//! [`Ready`] is durable. Treat the vote request as one of that message's responses. Like upstream, the node emits the
//! request immediately. If the application also sent it immediately, a candidate could win, replicate entries, and then
//! lose its new term in a crash. It could be elected again in the same term and write different entries at the same
//! indexes.
//!
//! # Starting and restarting
//!
//! There are two ways to start a new group with empty logs:
//!
//! - Call [`RawNode::bootstrap`]. It records the initial members in the first log entries, so members that join later
//!   learn about them from the log.
//! - Put the same configuration in every member's storage.
//!
//! A member that joins an existing group starts with empty storage and no configuration. To restart a member, call
//! [`RawNode::new`] with its persisted storage.
//!
//! Never restart a node ID with an empty disk, even if the ID was removed from the group in the meantime. The node
//! could vote twice in one term, and the group relies on the entries that it acknowledged. If a server loses its disk,
//! remove it and add it again under a new ID.
//!
//! # Errors and panics
//!
//! - Input from other members never causes a panic. The node rejects a malformed message without changing its state;
//!   see [`RawNode::step`].
//! - Conditions that would crash real etcd return [`Error::Fatal`] with the message that etcd would print. Examples are
//!   a log that conflicts with committed entries, and storage that fails or returns the wrong entries. Drop the node
//!   after a fatal error.
//! - Misusing the API panics with a message that names the violated rule. This includes calling `ready` twice without
//!   `advance`, calling `advance` with asynchronous storage writes, and appending a batch of non-consecutive entries to
//!   [`MemoryStorage`].
//!
//! # Compatibility with upstream
//!
//! Behavior, messages and log lines match etcd-io/raft. Deliberate differences are documented in the affected module;
//! for example, each round of read heartbeats has its own context. This crate does not encode messages or entries. It
//! follows etcd's protobuf format in only two places: the payload of configuration change entries
//! (`conf_change_codec.rs`), and the entry sizes that count toward limits.
//!
//! # Source layout
//!
//! Section numbers refer to the Raft paper ("Raft") and to Diego Ongaro's dissertation ("thesis").
//!
//! | Topic | Files |
//! |---|---|
//! | Inputs and outputs | `raw_node.rs`, `output.rs`, `ready.rs` |
//! | Terms, elections and votes (Raft 5.1, 5.2; thesis 4.2.3, 9.6) | `election.rs`, `roles.rs` |
//! | Election restriction (Raft 5.4.1) | `log.rs` |
//! | Timers (Raft 5.2, 5.6) and the quorum check (thesis 6.2) | `time.rs` |
//! | Log replication (Raft 5.3) | `proposals.rs`, `sending.rs`, `follower.rs`, `log.rs`, `leader.rs` |
//! | Commit rule (Raft 5.3, 5.4.2) | `tracker.rs` (quorum), `commit.rs` (term check) |
//! | Fast path for steady-state messages | `routine.rs` |
//! | Entries that are not yet durable | `unstable.rs` |
//! | In-memory storage | `memory.rs`, `chunks.rs`, `payloads.rs` |
//! | Follower progress and flow control (thesis 10.2.1) | `progress.rs`, `inflights.rs` |
//! | Joint quorums (Raft 6) | `quorum.rs` |
//! | Configuration changes (Raft 6; thesis 4) | `changer.rs`, `membership.rs` |
//! | Snapshots (Raft 7) | `sending.rs`, `follower.rs` |
//! | A new leader's empty entry (Raft 8) | `roles.rs` |
//! | Linearizable reads (thesis 6.4) | `reads.rs`, `read_only.rs` |
//! | Leadership transfer (thesis 3.10) | `transfer.rs` |
//!
//! # Example
//!
//! A single-node group elects itself and commits its first entry:
//!
//! ```
//! use raft::{Config, ConfState, MemoryStorage, Randomness, RawNode, Role};
//!
//! struct Fixed;
//! impl Randomness for Fixed {
//!     fn below(&mut self, _bound: u32) -> u32 {
//!         0
//!     }
//! }
//!
//! let storage = MemoryStorage::with_conf_state(ConfState::of_voters([1]));
//! let mut node = RawNode::new(Config::new(1), storage, Fixed)?;
//! node.campaign()?;
//! let mut applied = Vec::new();
//! while node.has_ready() {
//!     let ready = node.ready()?;
//!     node.storage_mut().append(ready.entries)?;
//!     if let Some(state) = ready.hard_state {
//!         node.storage_mut().set_hard_state(state);
//!     }
//!     applied.extend(ready.committed_entries);
//!     node.advance()?;
//! }
//! assert_eq!(node.basic_status().soft_state.role, Role::Leader);
//! assert_eq!(applied.len(), 1, "the entry that begins the leader's term");
//! # Ok::<(), raft::Error>(())
//! ```

/// Runs the README's code as a doc test.
#[cfg(doctest)]
#[doc = include_str!("../README.md")]
struct Readme;

mod bugs;
mod changer;
mod chunks;
mod commit;
mod conf_change;
mod conf_change_codec;
mod config;
mod decision;
mod describe;
mod election;
mod entries;
mod error;
mod follower;
mod ids;
mod inflights;
mod leader;
mod log;
mod log_view;
mod logger;
mod membership;
mod memory;
mod message;
mod message_serde;
mod output;
mod payloads;
mod progress;
mod proposals;
mod quorum;
mod raft;
mod raw_node;
mod read_only;
mod reads;
mod ready;
mod roles;
mod routine;
mod sending;
mod status;
mod storage;
mod time;
mod tracker;
mod transfer;
mod types;
mod unstable;
mod validate;

pub use bugs::{Bug, Bugs};
pub use changer::{ChangeError, Changer};
pub use conf_change::{
    AnyConfChange, ConfChange, ConfChangeSingle, ConfChangeTransition, ConfChangeType,
    ConfChangeV2, Proposed,
};
pub use conf_change_codec::DecodeError;
pub use config::{Config, NO_LIMIT, Randomness};
pub use decision::{Decision, VoteRejection};
pub use entries::Entries;
pub use error::{Error, Result, Text};
pub use ids::{IdMap, IdSet};
pub use inflights::Inflights;
pub use log_view::LogView;
pub use logger::{Level, Logger, Silent};
pub use memory::MemoryStorage;
pub use message::{APPEND_THREAD, APPLY_THREAD, Attachment, Message, MessageType};
pub use progress::{Progress, ProgressState};
pub use quorum::{JointConfig, VoteResult};
pub use raw_node::{Peer, RawNode, SnapshotStatus};
pub use read_only::{ReadOnlyOption, ReadState};
pub use ready::Ready;
pub use status::{BasicStatus, Status};
pub use storage::{Storage, StorageError};
pub use tracker::{Config as GroupConfig, Tracker};
pub use types::{
    ConfState, Entry, EntryId, EntryType, HardState, NONE, NodeId, Role, Snapshot,
    SnapshotMetadata, SoftState,
};
