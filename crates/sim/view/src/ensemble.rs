//! The protocol state of a ZooKeeper ensemble, as a few tables.
//!
//! The tables are ready to draw. Every user downloads the web app, but only users of an ensemble download the worker
//! that fills the tables. Cells contain only names, numbers and protocol terms; the web app adds titles and sentences.

use phrase::Phrase;
use serde::{Deserialize, Serialize};

use crate::base::Tone;

/// The phases that an ensemble member goes through after each election, in order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ZabPhase {
    /// The member votes in a leader election.
    Election,
    /// Leader and learners agree on an epoch.
    Discovery,
    /// Learners get the leader's history.
    Synchronization,
    /// The member serves clients.
    Broadcast,
}

/// A table with explanatory remarks.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sheet {
    /// What the table shows.
    pub kind: SheetKind,
    /// The rows. The first cell of each row is its label.
    pub rows: Vec<Vec<(Tone, Phrase)>>,
    /// The remarks below the table, each with its arguments.
    pub remarks: Vec<(Remark, Vec<Phrase>)>,
    /// For [`SheetKind::Logs`], the zxid of each column after the first.
    pub zxids: Vec<u64>,
}

/// What a table shows, and its columns after the first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum SheetKind {
    /// One row per server and one column per phase: its vote, its epoch, how it was synchronized, and its last applied
    /// transaction. The current phase has the tone `Undecided`, and completed phases have `Agreed`.
    Phases,
    /// Shown while there is a leader. One row per voter that elected it, with the epoch, zxid and ID of its initial
    /// vote. The winner has the tone `Agreed`, and the field that made another vote lose has `Broken`.
    LastElection,
    /// Shown while there is no leader, with the same columns for each running voter. Only the remarks predict the
    /// winner.
    NextElection,
    /// One row per server, with the counters of the newest transactions in any log. The tone is `Agreed` if a
    /// transaction is committed, `Broken` if the leader's history lacks it, and `Undecided` otherwise.
    Logs,
    /// One row per learner of the leader: its phase, how it was synchronized, and its last `ACK`.
    Learners,
    /// A row for each proposal that waits for a quorum: what it does, and who has acknowledged it.
    Proposals,
    /// A row for each `server.N` line of the selected server: its role, and its role in a proposed configuration.
    Configuration,
}

/// A sentence that explains a table. Each variant lists its arguments in order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Remark {
    /// The server, the round, its vote, and the servers that cast the same vote.
    Votes,
    /// An observer that looks for the leader.
    Listens,
    /// Server, its `acceptedEpoch` and its `currentEpoch`.
    Discovers,
    /// A leader that waits for a quorum to synchronize.
    Synchronizes,
    /// A learner that was up to date, and its last zxid.
    DiffOfNothing,
    /// A learner, its last zxid, and the number of transactions sent from the leader's memory.
    DiffFromMemory,
    /// Like `DiffFromMemory`, but the transactions come from the leader's disk.
    DiffFromDisk,
    /// A learner and its last zxid, which is not in the leader's history.
    Trunc,
    /// Like `Trunc`, but the leader's next transaction has another epoch.
    SnapAcrossEpochs,
    /// A learner that was too far behind, and its last zxid.
    SnapIsSmaller,
    /// A learner and its last zxid, which is not in the leader's log.
    SnapOfUnknown,
    /// The winner and runner-up of the last election, which the epoch decided.
    WonByEpoch,
    /// Like `WonByEpoch`, but the zxid decided.
    WonByZxid,
    /// Like `WonByEpoch`, but the server ID decided.
    WonById,
    /// A leader that a reconfiguration designated.
    Designated,
    /// An injected bug leaves the epochs out of the comparison.
    IgnoresEpochs,
    /// The best and second-best votes for the next election, which the epoch decides.
    LaterEpoch,
    /// Like `LaterEpoch`, but the zxid decides.
    LaterZxid,
    /// Like `LaterEpoch`, but the server ID decides.
    HigherId,
    /// The number of running, connected voters, which is less than a quorum, and the total number of voters.
    NoQuorum,
    /// The voters that are not compared because they are unreachable.
    CutOff,
    /// The legend for the table of logs.
    Logs,
    /// The last zxid in any log that was committed, but is not in the leader's history.
    Lost,
    /// All logs are empty.
    NoTransaction,
    /// There is no leader.
    NoLeader,
    /// The leader, which has no learner.
    NoLearner,
    /// The leader, which has no outstanding proposal.
    NoProposal,
    /// The leader, and the number of its outstanding proposals.
    Outstanding,
    /// The server, its configuration version, the quorum size, and the number of voters.
    Quorum,
    /// The version of a proposed configuration.
    Reconfigures,
}
