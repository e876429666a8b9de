//! The traits that each Raft implementation provides for the benchmarks: an in-memory group and an in-memory log.

/// The initial configuration of a group.
#[derive(Clone, Copy, Debug)]
pub struct Setup {
    /// The number of members. All are voters, with IDs starting at 1.
    pub nodes: u64,
    /// Whether pre-vote is enabled.
    pub pre_vote: bool,
    /// Maximum size of the entries in one message, in bytes.
    pub max_message_bytes: u64,
    /// Whether the implementation may batch appends into fewer messages than etcd would send.
    pub may_batch: bool,
    /// Whether to slice payloads from shared buffers, if the implementation supports that.
    pub shared_chunks: bool,
}

impl Setup {
    /// Returns the default setup: messages of up to 1 MiB, one allocation per payload, and no optional features.
    pub const fn of(nodes: u64) -> Self {
        Self {
            nodes,
            pre_vote: false,
            max_message_bytes: 1 << 20,
            may_batch: false,
            shared_chunks: false,
        }
    }
}

/// An in-memory Raft group. Messages pass through a queue and are lost only if a member is partitioned.
///
/// Each node writes to in-memory storage as its implementation's documentation requires.
pub trait Cluster: Sized {
    /// Creates a group without a leader. Call [`campaign`](Self::campaign) to elect node 1.
    fn start(setup: Setup) -> Self;

    /// Starts an election on `node`. Call [`settle`](Self::settle) to complete it.
    fn campaign(&mut self, node: u64);

    /// Proposes one entry with a copy of `payload` to node 1.
    fn propose(&mut self, payload: &[u8]);

    /// Proposes `count` entries to node 1 in one message, each with a copy of `payload`.
    fn propose_together(&mut self, payload: &[u8], count: usize);

    /// Ticks node 1, the leader, so that it sends heartbeats.
    fn tick(&mut self);

    /// Processes pending work and delivers messages until the group is idle.
    fn settle(&mut self);

    /// Drops all messages to and from `node`. `None` heals the partition.
    fn cut(&mut self, node: Option<u64>);

    /// How many entries the node has applied.
    fn applied(&self, node: u64) -> u64;

    /// Whether the node is leader.
    fn is_leader(&self, node: u64) -> bool;

    /// Compacts each node's log, keeping only a few applied entries.
    fn compact(&mut self);
}

/// An implementation's in-memory log storage, without a node.
pub trait Log: Sized {
    /// A batch of entries, built before the measurement starts.
    type Batch;

    /// A log without entries.
    fn new() -> Self;

    /// Builds `count` entries starting at index `first`. See [`Setup`] for `shared_chunks`.
    fn batch(first: u64, count: u64, payload: &[u8], shared_chunks: bool) -> Self::Batch;

    /// Appends a prepared batch.
    fn append(&mut self, batch: &Self::Batch);

    /// Discards the entries up to and including `index`.
    fn compact(&mut self, index: u64);

    /// The last index.
    fn last(&self) -> u64;
}
