//! The settings of a replica, and what they mean for Raft.

use raft::NodeId;

use crate::Error;
use crate::api::error::require;

/// The settings of a [`Replica`](crate::Replica). A replica must have the same ID at each start.
///
/// ```
/// use quorarium_core::ReplicaConfig;
///
/// let mut first = ReplicaConfig::new(1, &[1, 2, 3]);
/// first.snapshot_bytes = 4096;
/// // This replica is not an initial member. It waits until the leader adds it.
/// let later = ReplicaConfig::new(4, &[]);
/// assert_eq!(later.election_ticks, 10);
/// ```
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct ReplicaConfig {
    /// A number above 0 that no other replica of the cluster has.
    pub id: NodeId,
    /// The voters of a new cluster, for [`Replica::found`](crate::Replica::found). The first of them founds it.
    ///
    /// For [`Replica::open`](crate::Replica::open), keep the list or leave it empty: the members come from the disk or
    /// from the leader. With the list, a replica on an empty disk rejects a cluster that was founded with other
    /// members. It is empty for a replica that joins later.
    pub initial_members: Vec<NodeId>,
    /// A follower campaigns after one to two times this many ticks without a leader. The default is 10, and the minimum 2.
    /// The leader sends a heartbeat at each tick.
    pub election_ticks: u32,
    /// The replica takes a snapshot when the log has grown by this many bytes, and by the size of the last snapshot. The
    /// default is 256 KiB.
    pub snapshot_bytes: u64,
    /// A number above 0 that no other start of any replica has had. It tells responses from old messages, and the first
    /// leader's nonce becomes the cluster ID. Set it to repeat a test byte for byte.
    ///
    /// With the default, `None`, each start draws a random nonce. WebAssembly without the feature `indexed-db` has no
    /// entropy, so set it there if a message can outlive the program.
    pub nonce: Option<u64>,
}

impl ReplicaConfig {
    /// Returns the default settings.
    pub fn new(id: NodeId, initial_members: &[NodeId]) -> ReplicaConfig {
        let initial_members = initial_members.to_vec();
        ReplicaConfig {
            id,
            initial_members,
            election_ticks: 10,
            snapshot_bytes: 256 << 10,
            nonce: None,
        }
    }

    pub(super) fn check(&self) -> Result<(), Error> {
        let members = &self.initial_members;
        require(members.len() <= MEMBERS_MAX, "a cluster has at most 100 members")?;
        members.iter().chain([&self.id]).try_for_each(|id| check_id(*id))?;
        let is_repeated = |(at, id)| members[..at].contains(id);
        require(!members.iter().enumerate().any(is_repeated), "the initial members repeat an ID")?;
        require(
            members.is_empty() || members.contains(&self.id),
            "the initial members must include this replica, or be empty if it joins later",
        )?;
        require(self.nonce != Some(0), "a nonce is above 0")?;
        require((2..=1 << 20).contains(&self.election_ticks), "election_ticks is from 2 to 2^20")
    }

    /// A repeated message would repeat a forwarded proposal, so only the leader proposes.
    pub(super) fn for_raft(&self, applied: u64) -> raft::Config {
        raft::Config {
            applied,
            election_tick: self.election_ticks,
            max_size_per_msg: 1 << 20,
            max_inflight_bytes: 16 << 20,
            max_uncommitted_entries_size: 64 << 20,
            check_quorum: true,
            pre_vote: true,
            disable_proposal_forwarding: true,
            step_down_on_removal: true,
            coalesce_appends: true,
            ..raft::Config::new(self.id)
        }
    }
}

pub(super) const MEMBERS_MAX: usize = 100;

pub(super) fn check_id(id: NodeId) -> Result<(), Error> {
    require((1..raft::APPLY_THREAD).contains(&id), format_args!("{id} is not allowed as an ID"))
}
