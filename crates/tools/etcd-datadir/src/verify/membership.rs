//! Tracks the members at startup, and reports differences between raft, the member list and the database.
//!
//! Some releases do not write every membership change to the database. That has no effect up to 3.5, which lists the
//! members from the `.snap` file and the WAL. From 3.6, the database is authoritative.

use phrase::{Phrase, Text, say, text};

use super::backend::Opened;
use super::{FatalExit, Release, Rule, api_2};
use crate::DataDir;
use crate::read::members::{self, Members};
use crate::read::request::{changed_member, sets_cluster};
use crate::read::wal::Contents;
use etcd::membership::{Cluster, Member, promote_context};

/// For clusters that have not reached 3.6 yet.
const UPGRADE: Text = text!(
    "Upgrade all members to 3.5.26 or later and wait until they are healthy before you upgrade to 3.6"
);
/// For a member that its cluster has removed.
const LEFT: Text = text!(
    "the cluster has removed this member, so etcd exits a second after startup. To rejoin, run `etcdctl member \
     add` and start it with an empty data directory"
);
/// For clusters that have reached 3.6.
const RESTORE: Text = text!("To correct the list, restore a snapshot of the leader on all members");

impl Members {
    /// The members with which a server of a release starts.
    pub(super) fn at_start(
        release: Release,
        in_snapshot: Cluster,
        opened: &Opened,
    ) -> Result<Members, FatalExit> {
        let is_needed = release.has(Rule::MEMBERS_IN_DATABASE);
        let mut database = match opened.members() {
            Err(exit) if is_needed => return Err(exit),
            found => found.ok(),
        };
        if release.has(Rule::CORRECTS_LEARNERS)
            && let Some(database) = &mut database
        {
            correct_learners(database, &in_snapshot);
        }
        let raft = match &database {
            Some(database) if release.has(Rule::STARTS_WITHOUT_SNAP_FILES) => database.clone(),
            _ => in_snapshot,
        };
        Ok(Members { raft, database })
    }

    /// Applies a committed entry. `applied` is the database's consistent index.
    pub(super) fn apply(
        &mut self,
        entry: &raft::Entry,
        applied: u64,
        release: Release,
    ) -> Result<(), Phrase> {
        if !release.has(Rule::CLUSTER_REQUESTS) && sets_cluster(entry) {
            return Ok(());
        }
        // Before 3.7, the whole WAL is replayed on the in-memory lists.
        if release.has(Rule::STARTS_WITHOUT_SNAP_FILES)
            && entry.index <= applied
            && !sets_cluster(entry)
        {
            return Ok(());
        }
        apply(entry, &mut self.raft, release)?;
        self.database.as_mut().map_or(Ok(()), |database| apply(entry, database, release))
    }
}

/// Applies an entry as `release` does.
fn apply(entry: &raft::Entry, cluster: &mut Cluster, release: Release) -> Result<(), Phrase> {
    let is_learner = |id: &u64| cluster.member(*id).is_some_and(|member| member.is_learner);
    let learner = changed_member(entry).filter(is_learner);
    let moved = learner.filter(|_| release.has(Rule::KEEPS_LEARNERS));
    members::apply(entry, cluster)?;
    if let Some(id) = moved.filter(|id| !cluster.has_vote(*id)) {
        cluster.list_as_learner(id);
    }
    Ok(())
}

/// Promotes the listed learners that are voters in the snapshot.
fn correct_learners(database: &mut Cluster, in_snapshot: &Cluster) {
    let learners = database.members().filter(|member| member.is_learner);
    let wrong: Vec<u64> =
        learners.map(|member| member.id).filter(|id| in_snapshot.has_vote(*id)).collect();
    for id in wrong {
        database.add(id, promote_context(id).as_bytes()).expect("the context names the member");
    }
}

/// Warns about membership differences that are visible now or after an upgrade to 3.6, each with its remedy.
pub(super) fn warnings(directory: &DataDir, release: Release) -> Vec<Phrase> {
    let log = Contents::of(directory);
    let Ok(Members { raft, database }) = log.members(directory) else { return Vec::new() };
    let own = log.metadata().map_or(0, |metadata| metadata.node_id);
    if raft.is_removed(own) {
        return vec![LEFT.into()];
    }
    let in_snapshot = members::newest(directory).unwrap_or_default();
    // A release that keeps learners lists one as a voter only if an older release wrote it that way in a snapshot.
    let is_kept = |id: u64| {
        release.has(Rule::KEEPS_LEARNERS) && in_snapshot.member(id).is_none_or(|it| it.is_learner)
    };
    let listed = raft.members().filter(|member| !is_kept(member.id));
    let mut found: Vec<Phrase> = listed.filter_map(|member| without_vote(member, &raft)).collect();
    found.extend(api_2::warning(directory, release, &raft));
    if let Some(rows) = database.filter(|rows| rows.members().next().is_some()) {
        let database = Database { rows, in_snapshot, raft, own, release };
        found.extend(database.differences(log.committed(directory)));
    }
    found
}

/// The database's member list, with the snapshot and raft lists to compare it with.
struct Database {
    rows: Cluster,
    in_snapshot: Cluster,
    raft: Cluster,
    own: u64,
    release: Release,
}

impl Database {
    /// Describes what a server that reads the database lists wrongly, now or after the upgrade. Corrections made only
    /// in memory are lost once the WAL is purged, so the WAL settles only promotions, which the server also writes.
    fn differences(self, log: &[raft::Entry]) -> Vec<Phrase> {
        let is_now = self.release.has(Rule::MEMBERS_IN_DATABASE);
        let reader =
            if is_now { self.release } else { Release::newest_of("3.6").expect("a known line") };
        let remedy = if is_now { RESTORE } else { UPGRADE };
        let mut listed = self.rows.clone();
        if reader.has(Rule::CORRECTS_LEARNERS) {
            correct_learners(&mut listed, &self.in_snapshot);
        }
        let is_wrong = |member: &&Member| member.is_learner && self.raft.has_vote(member.id);
        let wrong: Vec<Phrase> =
            listed.members().filter(is_wrong).map(|it| self.name(it)).collect();
        let stops = wrong.len() > 1;
        if !reader.has(Rule::STARTS_WITHOUT_SNAP_FILES) {
            for entry in log {
                // The startup simulation reports entries that cannot be applied.
                let _ = apply(entry, &mut listed, reader);
            }
        }
        let mut found = Vec::new();
        if stops && !is_now {
            let who = Phrase::join(wrong, text!("list" => " and "));
            found.push(say!(
                "{who} are voters, but 3.6 will list them as learners because the database lacks their promotions. \
                 3.6 then refuses to start (`too many learner members in cluster`). {remedy}"
            ));
        }
        if !is_now && listed.member(self.own).is_none() {
            found.push(say!("the database does not list this member, so 3.6 will panic. {remedy}"));
        }
        for row in self.rows.members() {
            let is_learner = !stops && listed.member(row.id).is_some_and(|it| it.is_learner);
            let what = self.difference(row, is_learner, is_now);
            found.extend(what.map(|what| say!("{what}. {remedy}")));
        }
        found
    }

    /// Describes what is wrong with a member's row. `is_learner` says whether the server lists it as a learner.
    fn difference(&self, row: &Member, is_learner: bool, is_now: bool) -> Option<Phrase> {
        let who = self.name(row);
        let Some(known) = self.raft.member(row.id) else {
            return Some(if is_now {
                say!("{who} was removed, but is listed again because the database still has it")
            } else {
                say!(
                    "{who} was removed, but 3.6 will list it again because the database still has it"
                )
            });
        };
        if is_learner && self.raft.has_vote(row.id) {
            return Some(if is_now {
                say!(
                    "{who} is a voter, but is listed as a learner because the database lacks its promotion"
                )
            } else {
                say!(
                    "{who} is a voter, but 3.6 will list it as a learner because the database lacks its promotion"
                )
            });
        }
        let url = (row.peer_urls != known.peer_urls).then(|| row.peer_urls.join(","))?;
        Some(if is_now {
            say!("{who} is listed with its old peer URL, {url}, which the database still has")
        } else {
            say!("3.6 will list {who} with its old peer URL, {url}, which the database still has")
        })
    }

    /// A member's name, which the database may lack.
    fn name(&self, row: &Member) -> Phrase {
        name(self.raft.member(row.id).unwrap_or(row))
    }
}

/// Warns about a learner whose peer URL was changed, which makes etcd list it as a voter.
fn without_vote(listed: &Member, raft: &Cluster) -> Option<Phrase> {
    let is_learner = raft.member(listed.id).is_some() && !raft.has_vote(listed.id);
    (is_learner && !listed.is_learner).then(|| {
        say!(
            "{} is listed as a voter, but is a learner whose peer URL was changed. It cannot be promoted. Remove \
             it and add it again",
            name(listed)
        )
    })
}

fn name(member: &Member) -> Phrase {
    match member.name.as_str() {
        "" => say!("member {:x}", member.id),
        name => say!("member {name} ({:x})", member.id),
    }
}
