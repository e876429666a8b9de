//! Compares the members of a cluster, and chooses the best one to restore from.
//!
//! Two members agree if they have the same keys at the lower of their two revisions. A member that is only behind
//! therefore agrees with the others. If that revision is compacted in one member, only the keys that this member still
//! has from then are compared. The [checker](crate::proof) compares the rest of their state, such as leases and users.

use std::cmp::Reverse;

use files::report::{Verdict, Verification};

use crate::read::release::release_of;
use crate::read::rows::compacted;
use crate::verdict::{has_repair_losses, rows_of};
use crate::verify::scan;
use crate::{DataDir, History, Release, StateError, objections};
use etcd::mvcc::Bucket;

/// What a set of members has in common.
#[derive(Debug, Clone)]
pub struct Agreement {
    /// In the order in which they were given.
    pub members: Vec<MemberReport>,
    /// Each pair of members with readable keys that does not agree.
    pub conflicts: Vec<Conflict>,
    /// The position of the best member. `None` if no member's keys can be read, or if the best members differ.
    pub best: Option<usize>,
}

/// One member.
#[derive(Debug, Clone)]
pub struct MemberReport {
    /// What `verify` reports for this member.
    pub verification: Verification,
    /// 0 if there is no log.
    pub cluster_id: u64,
    /// Whether a repair wrote its database, and may have lost keys.
    pub has_repair_losses: bool,
    /// Its keys, or why they cannot be read.
    pub history: Result<History, StateError>,
}

/// Two members that do not agree.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Conflict {
    /// Their positions, the lower first.
    pub members: [usize; 2],
    /// How they differ.
    pub kind: ConflictKind,
}

/// How two members differ.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ConflictKind {
    /// They have different cluster IDs.
    Cluster,
    /// Keys differ at a revision that both have reached.
    Keys {
        /// The lower of their revisions.
        revision: i64,
        /// How many keys differ.
        count: usize,
    },
    /// One member has applied at least as many log entries as the other, but has a lower revision.
    Revision,
    /// They have the same keys, but differ in other state that decides how later entries apply.
    State,
}

impl Agreement {
    /// Verifies each member for a release, and compares all pairs.
    pub fn of(directories: &[DataDir], release: Option<Release>) -> Result<Agreement, StateError> {
        let report = |directory: &DataDir| MemberReport {
            verification: directory.verify(release),
            cluster_id: directory.response_header().cluster_id,
            has_repair_losses: has_repair_losses(directory),
            history: directory.history(),
        };
        let members: Vec<MemberReport> = directories.iter().map(report).collect();
        let mut conflicts = Vec::new();
        for (first, one) in members.iter().enumerate() {
            for (second, other) in members.iter().enumerate().skip(first + 1) {
                let is_readable = one.history.is_ok() && other.history.is_ok();
                let kind = conflict(one, other)?.or_else(|| {
                    (is_readable && has_other_state(&directories[first], &directories[second]))
                        .then_some(ConflictKind::State)
                });
                conflicts.extend(kind.map(|kind| Conflict { members: [first, second], kind }));
            }
        }
        let best = best(&members, &conflicts);
        Ok(Agreement { members, conflicts, best })
    }

    /// Returns whether the members that start are fewer than a majority of the voters.
    pub fn lacks_quorum(&self) -> bool {
        let starting = self.members.iter().map(|member| &member.verification);
        let starting = starting.filter(|found| found.verdict != Verdict::Refuses);
        let quorums: Vec<_> = starting.map(|found| found.quorum).collect();
        let voters = quorums.iter().flatten().map(|quorum| quorum.voters).max().unwrap_or(1);
        let present =
            quorums.iter().filter(|quorum| quorum.is_none_or(|one| !one.is_learner)).count();
        present <= voters / 2
    }
}

fn conflict(one: &MemberReport, other: &MemberReport) -> Result<Option<ConflictKind>, StateError> {
    let (Ok(first), Ok(second)) = (&one.history, &other.history) else { return Ok(None) };
    if one.cluster_id != other.cluster_id && one.cluster_id != 0 && other.cluster_id != 0 {
        return Ok(Some(ConflictKind::Cluster));
    }
    let (behind, ahead) =
        if first.revision() <= second.revision() { (first, second) } else { (second, first) };
    let revision = behind.revision();
    let is_partial = revision < ahead.compact_revision();
    let (older, newer) = (behind.live_keys(revision)?, ahead.live_keys(revision)?);
    let count = older.differences(&newer).filter(|key| !is_partial || key.second.is_some()).count();
    let has_lost_revisions =
        revision < ahead.revision() && behind.applied_index() >= ahead.applied_index();
    Ok(if count > 0 {
        Some(ConflictKind::Keys { revision, count })
    } else {
        has_lost_revisions.then_some(ConflictKind::Revision)
    })
}

/// Whether two undamaged databases differ at a common index.
fn has_other_state(one: &DataDir, other: &DataDir) -> bool {
    let besides_keys = |directory| {
        let rows = rows_of(directory)?;
        let buckets =
            Bucket::ALL.into_iter().filter(|it| !matches!(it, Bucket::Key | Bucket::Meta));
        Some((compacted(&rows), buckets.map(|bucket| rows.bucket(bucket)).collect::<Vec<_>>()))
    };
    // This saves a replay of both members.
    if besides_keys(one) == besides_keys(other) {
        return false;
    }
    let release = release_of(one);
    let witnesses = [(String::new(), other.clone())];
    let checker = objections::checker(one, &scan(one.segments()), &witnesses, &release);
    checker.sources.iter().any(|it| it.witness.is_some() && checker.opponent(it).is_some())
}

/// Prefers a member that no repair has lost keys of, then the fewest conflicts, no damage and the highest revision. Among
/// repairs with losses, the one with the most keys has lost the fewest. Members that differ are never tied by position.
fn best(members: &[MemberReport], conflicts: &[Conflict]) -> Option<usize> {
    let rank = |(position, member): (usize, &MemberReport)| {
        let history = member.history.as_ref().ok()?;
        let conflicts = conflicts.iter().filter(|one| one.members.contains(&position)).count();
        let keys = if member.has_repair_losses { history.live_keys(0).ok()?.count() } else { 0 };
        let is_damaged = !member.verification.is_clean();
        Some((
            (member.has_repair_losses, conflicts, is_damaged, Reverse((history.revision(), keys))),
            position,
        ))
    };
    let ranks: Vec<_> = members.iter().enumerate().filter_map(rank).collect();
    let &(first, best) = ranks.iter().min()?;
    let is_tie =
        |conflict: &Conflict| conflict.members.iter().all(|one| ranks.contains(&(first, *one)));
    (!conflicts.iter().any(is_tie)).then_some(best)
}
