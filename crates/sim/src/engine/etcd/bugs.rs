//! Known bugs of raft and etcd, and the rules that they break.

use ::etcd::bugs::{Bug as EtcdBug, Bugs};
use ordered::Set;
use phrase::text;
use raft::Bug as RaftBug;

use crate::bugs::{Toggle, ToggleInfo};
use crate::check::Promise;

/// Whose rule is broken: a condition in `raft::bugs` or in `etcd::bugs`.
#[derive(Clone, Copy, Debug)]
enum Rule {
    Core(RaftBug),
    Server(EtcdBug),
}

use Rule::{Core, Server};

macro_rules! toggles {
    ($($number:literal $id:literal $promise:ident [$($rule:expr),*] $title:expr;)*) => {
        /// All of them, by number.
        pub(super) const TOGGLES: &[ToggleInfo] = &[$(ToggleInfo {
            id: $id,
            number: $number,
            title: $title,
            promise: Promise::$promise,
        },)*];

        /// What each breaks, in the same order.
        const RULES: &[&[Rule]] = &[$(&[$($rule),*],)*];
    };
}

toggles! {
    1 "commit-prior-term" R10 [Core(RaftBug::CommitPriorTerm)]
        text!("a leader commits an entry of an earlier term by counting replicas (Raft paper, figure 8)");
    2 "vote-not-persisted" R8 [Core(RaftBug::VoteNotPersisted)]
        text!("the vote is not made durable");
    3 "vote-without-log-check" R11 [Core(RaftBug::VoteWithoutLogCheck)]
        text!("votes are granted to candidates whose log is behind");
    4 "acknowledge-before-fsync" R7 [Server(EtcdBug::AcknowledgeBeforeSync)]
        text!("a follower answers an append before its own fsync is done");
    5 "change-before-commit" C2 [Core(RaftBug::ChangeBeforeCommit)]
        text!("a new leader proposes a change of members at once (raft-dev, 2015)");
    7 "removed-server-campaigns" C6 [Core(RaftBug::VoteInLease), Server(EtcdBug::RemovedHeard)]
        text!("a removed server that missed the news deposes leaders (Raft thesis 4.2.3)");
    8 "pre-vote-unanswered" Liveness [Core(RaftBug::PreVoteUnanswered)]
        text!("a pre-vote of a lower term is dropped silently (etcd 8243, 8501)");
    10 "read-before-commit" Replay [Core(RaftBug::ReadBeforeCommit)]
        text!("a new leader serves reads before it committed in its term (etcd 7331)");
    12 "lease-read" Replay [Server(EtcdBug::ReadByLease)]
        text!("a leader serves reads by a lease that a slow clock outlives");
    13 "local-read" Replay [Core(RaftBug::ReadWithoutQuorum)]
        text!("a leader serves reads without asking a quorum, also when it hears of none any more");
    16 "snapshot-without-configuration" C5 [Core(RaftBug::SnapshotWithoutConfiguration)]
        text!("a snapshot's configuration is not taken over");
    17 "own-append-not-awaited" W1 [Core(RaftBug::OwnAppendNotAwaited)]
        text!("a leader commits before its own append is durable (etcd 14370)");
    18 "index-apart-from-data" M2 [Server(EtcdBug::IndexApartFromData)]
        text!("the consistent index is committed before the data that it counts (etcd 13766)");
    21 "cut-at-any-damage" W3 [Server(EtcdBug::CutAtAnyDamage)]
        text!("the log is cut at any checksum error, not only at a torn tail");
    23 "segment-name-not-synced" W6 [Server(EtcdBug::SegmentNameNotSynced)]
        text!("the log's directory is not synced after a segment was cut (etcd 6368)");
    24 "snapshot-name-not-synced" W7 [Server(EtcdBug::SnapshotNameNotSynced)]
        text!("the directory of snapshots is not synced after one was saved (etcd 22340)");
    25 "fsync-retried" W5 [Server(EtcdBug::SyncRetried)]
        text!("an fsync that failed is called again, and its success believed");
    27 "revision-goes-back" M1 [Server(EtcdBug::ScheduledRevisionForgotten)]
        text!("a crash during a compaction at a tombstone takes revisions back (etcd 17780)");
    28 "tombstone-removed" M4 [Server(EtcdBug::TombstoneRemoved)]
        text!("a compaction removes the tombstone at its revision (etcd 18089)");
    31 "slow-watcher-skips" WatchReliable [Server(EtcdBug::SlowWatcherSkips)]
        text!("a watch that fell below the compact revision goes on at the present (etcd 17529)");
    34 "former-leader-revokes" L2 [Server(EtcdBug::FormerLeaderRevokes)]
        text!("a leader that was replaced goes on to revoke leases (etcd 15247)");
    52 "replaced-keys-lost" M4 [Server(EtcdBug::ReplacedKeysLost)]
        text!("a compaction loses keys that were deleted and put again at its revision (etcd 22376)");
}

/// What servers are to break, of these toggles.
pub(super) fn of_servers(on: &Set<Toggle>) -> Bugs {
    let rows = TOGGLES.iter().zip(RULES).filter(|(info, _)| on.contains(&info.toggle()));
    rows.flat_map(|(_, rules)| *rules).fold(Bugs::default(), |bugs, rule| match *rule {
        Core(bug) => bugs.with_core(bug),
        Server(bug) => bugs.with(bug),
    })
}
