//! Settings that apply only to ensemble members.

use std::sync::Arc;

use super::Members;

/// The settings of `zoo.cfg` that only an ensemble has.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EnsembleConfig {
    /// The `server.N` lines. A dynamic configuration written by the server takes precedence.
    pub members: Arc<Members>,
    /// `initLimit`: the timeout in ticks for each step of discovery and synchronization.
    pub init_limit: i32,
    /// `syncLimit`: the ticks of silence after which leader and learner disconnect.
    pub sync_limit: i32,
    /// `cnxTimeout` in milliseconds: the connect timeout for election ports.
    pub dial_timeout_ms: i64,
    /// `reconfigEnabled`.
    pub is_reconfig_enabled: bool,
    /// Whether `reconfig` stores the client addresses from a request, as upstream does.
    pub stores_client_addresses: bool,
    /// `commitLogCount`. The server keeps one more committed transaction than this in memory for learners.
    pub commit_log_count: usize,
    /// Whether the operator has pointed `zoo.cfg` back at `members`, so that a removed server can join again.
    pub rejoins: bool,
    /// Injected bugs.
    pub bugs: Vec<Bug>,
}

impl EnsembleConfig {
    /// Uses the limits from ZooKeeper's sample configuration, and its defaults otherwise.
    pub fn new(members: Members) -> EnsembleConfig {
        EnsembleConfig {
            members: Arc::new(members),
            init_limit: 10,
            sync_limit: 5,
            dial_timeout_ms: 5000,
            is_reconfig_enabled: false,
            stores_client_addresses: true,
            commit_log_count: 500,
            rejoins: false,
            bugs: Vec::new(),
        }
    }
}

/// A bug from a ZooKeeper release that can be injected.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Bug {
    /// ZOOKEEPER-1154: the election compares zxids without comparing epochs first.
    VotesIgnoreEpoch,
    /// ZOOKEEPER-1732: votes for an established leader match only if their rounds and zxids also match.
    VotesDifferByRound,
    /// ZOOKEEPER-2164: one pending dial blocks votes to all peers.
    DialHoldsUpVotes,
    /// ZOOKEEPER-2307: an epoch is updated in memory before it is written to disk.
    EpochInMemoryFirst,
    /// ZOOKEEPER-2355: a learner advances its last zxid on the `DIFF` packet, before it has the transactions.
    DiffMovesLastZxid,
    /// ZOOKEEPER-2418: the leader sends a `DIFF` from its log on disk across a gap in it.
    DiffAcrossGap,
    /// ZOOKEEPER-2623: `check` outside of a `multi` is proposed, and no follower can read it.
    CheckIsProposed,
    /// ZOOKEEPER-3642: the tree of a `SNAP` stays in memory, unsaved, if the leader is gone before `NEWLEADER`.
    SnapNotSaved,
    /// ZOOKEEPER-4394: a follower fails on a `COMMIT` for an earlier proposal between `NEWLEADER` and `UPTODATE`.
    CommitBeforeUpToDate,
    /// ZOOKEEPER-4643: a follower writes `currentEpoch` before the transactions of a `DIFF`.
    EpochBeforeTransactions,
    /// Up to 3.8.4: a follower acknowledges `NEWLEADER` before the transactions of a `DIFF` are durable.
    AckBeforeTransactions,
    /// ZOOKEEPER-4712: a server that leaves its role reads its last zxid while the log is still being written.
    LeavesWhileLogging,
}
