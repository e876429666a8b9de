//! What a member of an ensemble is told at its start, besides what every server is.

use std::sync::Arc;

use super::Members;

/// The settings of `zoo.cfg` that only an ensemble has.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EnsembleConfig {
    /// The `server.N` lines. Once the server has written a dynamic configuration, that one counts.
    pub members: Arc<Members>,
    /// `initLimit`: ticks for each wait of discovery and synchronisation.
    pub init_limit: i32,
    /// `syncLimit`: ticks of silence after which leader and learner give each other up.
    pub sync_limit: i32,
    /// `cnxTimeout` in milliseconds: how long a dial to an election port may take.
    pub dial_timeout_ms: i64,
    /// `reconfigEnabled`.
    pub is_reconfig_enabled: bool,
    /// Whether `reconfig` stores the client addresses that a request contains, as upstream ZooKeeper does.
    pub stores_client_addresses: bool,
    /// `commitLogCount`: the committed transactions that stay in memory for learners, less one.
    pub commit_log_count: usize,
    /// Whether the operator has pointed `zoo.cfg` back at `members`, so that a removed server can join again.
    pub rejoins: bool,
    /// Mistakes that the server makes on purpose.
    pub bugs: Vec<Bug>,
}

impl EnsembleConfig {
    /// The limits of ZooKeeper's example file, and its defaults.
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

/// A mistake that a release of ZooKeeper has made.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Bug {
    /// ZOOKEEPER-1154: the election compares transactions, not epochs first.
    VotesIgnoreEpoch,
    /// ZOOKEEPER-1732: votes for an established leader are equal only if their rounds and transactions are too.
    VotesDifferByRound,
    /// ZOOKEEPER-2164: while one dial waits for its answer, no vote is sent to anybody.
    DialHoldsUpVotes,
    /// ZOOKEEPER-2307: an epoch is in memory before it is in its file.
    EpochInMemoryFirst,
    /// ZOOKEEPER-2355: a learner's last transaction moves with the packet `DIFF`, not with the transactions.
    DiffMovesLastZxid,
    /// ZOOKEEPER-2418: the leader sends a `DIFF` from its log on disk across a gap in it.
    DiffAcrossGap,
    /// ZOOKEEPER-2623: `check` outside of a `multi` is proposed, and no follower can read it.
    CheckIsProposed,
    /// ZOOKEEPER-3642: the tree of a `SNAP` stays in memory, unsaved, if the leader is gone before `NEWLEADER`.
    SnapNotSaved,
    /// ZOOKEEPER-4394: a follower cannot take a `COMMIT` between `NEWLEADER` and `UPTODATE` for an earlier proposal.
    CommitBeforeUpToDate,
    /// ZOOKEEPER-4643: a follower writes `currentEpoch` before the transactions of a `DIFF`.
    EpochBeforeTransactions,
    /// Up to 3.8.4: a follower acknowledges `NEWLEADER` before the transactions of a `DIFF` are durable.
    AckBeforeTransactions,
    /// ZOOKEEPER-4712: a server that leaves its role reads the end of its log while that is still being written.
    LeavesWhileLogging,
}
