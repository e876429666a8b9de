//! The injected bugs for ZooKeeper, and the server settings that enable them.

use ::zookeeper::server::ServerConfig;
use ::zookeeper::server::quorum::Bug;
use ordered::Set;
use phrase::text;

use crate::bugs::{BugId, BugInfo};
use crate::invariant::Invariant;

/// The component that a bug is injected into.
#[derive(Clone, Copy, Debug)]
enum Mistake {
    ForgetsAcls,
    CountsHalfMulti,
    /// A bug in an ensemble member.
    Member(Bug),
}

use Mistake::{CountsHalfMulti, ForgetsAcls, Member};

macro_rules! bugs {
    ($($number:literal $id:literal $invariant:ident [$mistake:expr] $title:expr;)*) => {
        /// All injected bugs, ordered by number.
        pub(super) const BUGS: &[BugInfo] = &[$(BugInfo {
            id: $id,
            number: $number,
            title: $title,
            invariant: Invariant::$invariant,
        },)*];

        /// The implementation of each bug, in the order of `BUGS`.
        const MISTAKES: &[Mistake] = &[$($mistake,)*];
    };
}

bugs! {
    37 "epoch-before-transactions" W1 [Member(Bug::EpochBeforeTransactions)]
        text!("a follower writes currentEpoch before a DIFF's transactions (ZOOKEEPER-4643)");
    39 "snap-not-saved" Z1 [Member(Bug::SnapNotSaved)]
        text!("a learner does not save a SNAP if the leader fails before NEWLEADER (ZOOKEEPER-3642)");
    40 "fuzzy-snapshot-forgets-acls" Z1 [ForgetsAcls]
        text!("replay over a fuzzy snapshot loses newer ACLs (ZOOKEEPER-4846)");
    41 "snapshot-with-half-a-multi" Z4 [CountsHalfMulti]
        text!("a snapshot started during a `multi` claims to contain all of it (ZOOKEEPER-3127)");
    42 "votes-ignore-epoch" Z7 [Member(Bug::VotesIgnoreEpoch)]
        text!("the election compares zxids but not epochs (ZOOKEEPER-1154)");
    43 "votes-differ-by-round" Liveness [Member(Bug::VotesDifferByRound)]
        text!("votes for an established leader do not match across rounds (ZOOKEEPER-1732)");
    44 "dial-holds-up-votes" Liveness [Member(Bug::DialHoldsUpVotes)]
        text!("connecting to an unresponsive server blocks all votes (ZOOKEEPER-2164)");
    45 "epoch-in-memory-first" Z8 [Member(Bug::EpochInMemoryFirst)]
        text!("an epoch is updated in memory before it is on disk (ZOOKEEPER-2307)");
    46 "diff-moves-last-zxid" Z7 [Member(Bug::DiffMovesLastZxid)]
        text!("a learner advances its last zxid on DIFF, before the transactions arrive (ZOOKEEPER-2355)");
    47 "diff-across-gap" Z7 [Member(Bug::DiffAcrossGap)]
        text!("the leader sends a DIFF across a gap in its log (ZOOKEEPER-2418)");
    48 "check-is-proposed" Liveness [Member(Bug::CheckIsProposed)]
        text!("the leader proposes a `check` outside a `multi`, which followers cannot parse (ZOOKEEPER-2623)");
    49 "commit-before-uptodate" Liveness [Member(Bug::CommitBeforeUpToDate)]
        text!("a follower fails on a COMMIT between NEWLEADER and UPTODATE (ZOOKEEPER-4394)");
    50 "ack-before-transactions" R7 [Member(Bug::AckBeforeTransactions)]
        text!("a follower acknowledges NEWLEADER before a DIFF's transactions are durable (up to 3.8.4)");
    51 "leaves-while-logging" Z8 [Member(Bug::LeavesWhileLogging)]
        text!("a server leaving its role reads its log while writes are still pending (ZOOKEEPER-4712)");
}

/// Enables these bugs in a server's configuration.
pub(super) fn switch_on(on: &Set<BugId>, config: &mut ServerConfig) {
    for (_, mistake) in BUGS.iter().zip(MISTAKES).filter(|(row, _)| on.contains(&row.bug())) {
        match (mistake, &mut config.ensemble) {
            (ForgetsAcls, _) => config.forgets_acls = true,
            (CountsHalfMulti, _) => config.counts_half_multi = true,
            (Member(bug), Some(ensemble)) => ensemble.bugs.push(*bug),
            (Member(_), None) => {}
        }
    }
}
