//! The injected bugs for raft and etcd, and the rules that each bug disables.

use ::etcd::bugs::{Bug as EtcdBug, Bugs};
use ordered::Set;
use phrase::text;
use raft::Bug as RaftBug;

use crate::bugs::{BugId, BugInfo};
use crate::invariant::Invariant;

/// A rule that a bug disables: a condition in `raft::bugs` or in `etcd::bugs`.
#[derive(Clone, Copy, Debug)]
enum Rule {
    Core(RaftBug),
    Server(EtcdBug),
}

use Rule::{Core, Server};

macro_rules! bugs {
    ($($number:literal $id:literal $invariant:ident [$($rule:expr),*] $title:expr;)*) => {
        /// All injected bugs, ordered by number.
        pub(super) const BUGS: &[BugInfo] = &[$(BugInfo {
            id: $id,
            number: $number,
            title: $title,
            invariant: Invariant::$invariant,
        },)*];

        /// The rules that each bug disables, in the order of `BUGS`.
        const RULES: &[&[Rule]] = &[$(&[$($rule),*],)*];
    };
}

bugs! {
    1 "commit-prior-term" R10 [Core(RaftBug::CommitPriorTerm)]
        text!("a leader commits an earlier term's entry by counting replicas (Raft paper, figure 8)");
    2 "vote-not-persisted" R8 [Core(RaftBug::VoteNotPersisted)]
        text!("a server does not persist its vote");
    3 "vote-without-log-check" R11 [Core(RaftBug::VoteWithoutLogCheck)]
        text!("a server votes for a candidate whose log is behind");
    4 "acknowledge-before-fsync" R7 [Server(EtcdBug::AcknowledgeBeforeSync)]
        text!("a follower acknowledges an append before its fsync ends");
    5 "change-before-commit" C2 [Core(RaftBug::ChangeBeforeCommit)]
        text!("a new leader proposes a membership change before it commits an entry (raft-dev, 2015)");
    7 "removed-server-campaigns" C6 [Core(RaftBug::VoteInLease), Server(EtcdBug::AcceptsRemovedMember)]
        text!("a removed server keeps campaigning and deposes leaders (Raft thesis 4.2.3)");
    8 "pre-vote-unanswered" Liveness [Core(RaftBug::PreVoteUnanswered)]
        text!("a server ignores a pre-vote from a lower term (etcd 8243, 8501)");
    10 "read-before-commit" Replay [Core(RaftBug::ReadBeforeCommit)]
        text!("a new leader serves reads before it commits in its term (etcd 7331)");
    12 "lease-read" Replay [Server(EtcdBug::ReadByLease)]
        text!("a leader with a slow clock serves reads after its lease expires");
    13 "local-read" Replay [Core(RaftBug::ReadWithoutQuorum)]
        text!("a leader serves reads without a quorum check, even when it is isolated");
    16 "snapshot-without-configuration" C5 [Core(RaftBug::SnapshotWithoutConfiguration)]
        text!("a server ignores a snapshot's configuration");
    17 "own-append-not-awaited" W1 [Core(RaftBug::OwnAppendNotAwaited)]
        text!("a leader commits before its own append is durable (etcd 14370)");
    18 "index-apart-from-data" M2 [Server(EtcdBug::IndexApartFromData)]
        text!("the consistent index is committed before its data (etcd 13766)");
    21 "cut-at-any-damage" W3 [Server(EtcdBug::CutAtAnyDamage)]
        text!("the WAL is truncated at any CRC error, not only at a torn tail");
    23 "segment-name-not-synced" W6 [Server(EtcdBug::SegmentNameNotSynced)]
        text!("the WAL directory is not synced after a segment is cut (etcd 6368)");
    24 "snapshot-name-not-synced" W7 [Server(EtcdBug::SnapshotNameNotSynced)]
        text!("the snap directory is not synced after a snapshot is saved (etcd 22340)");
    25 "fsync-retried" W5 [Server(EtcdBug::SyncRetried)]
        text!("a server retries a failed fsync and trusts the result");
    27 "revision-goes-back" M1 [Server(EtcdBug::ScheduledRevisionForgotten)]
        text!("a crash while compacting at a tombstone lowers the revision (etcd 17780)");
    28 "tombstone-removed" M4 [Server(EtcdBug::TombstoneRemoved)]
        text!("a compaction removes the tombstone at its revision (etcd 18089)");
    31 "slow-watcher-skips" WatchReliable [Server(EtcdBug::SlowWatcherSkips)]
        text!("a watch behind the compact revision skips to the current one (etcd 17529)");
    34 "former-leader-revokes" L2 [Server(EtcdBug::FormerLeaderRevokes)]
        text!("a deposed leader keeps revoking leases (etcd 15247)");
    52 "replaced-keys-lost" M4 [Server(EtcdBug::ReplacedKeysLost)]
        text!("a compaction loses keys deleted and recreated at its revision (etcd 22376)");
    53 "promotion-not-saved" M9 [Server(EtcdBug::PromotionNotSaved)]
        text!("the database keeps a promoted member as a learner (etcd 19557)");
    54 "reads-checked-once" M1 [Server(EtcdBug::ReadsCheckedOnce)]
        text!("only the member that answers the client checks a transaction's reads (etcd 18667)");
    55 "nested-txn-unchecked" Permissions [Server(EtcdBug::NestedTxnUnchecked)]
        text!("permissions are not checked in nested transactions (CVE-2026-33343)");
}

/// Collects the server rules that the enabled bugs disable.
pub(super) fn of_servers(on: &Set<BugId>) -> Bugs {
    let rows = BUGS.iter().zip(RULES).filter(|(info, _)| on.contains(&info.bug()));
    rows.flat_map(|(_, rules)| *rules).fold(Bugs::default(), |bugs, rule| match *rule {
        Core(bug) => bugs.with_core(bug),
        Server(bug) => bugs.with(bug),
    })
}
