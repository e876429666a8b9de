//! The members that a starting server knows, and those on which raft, the server's list and the database do not agree.
//!
//! Some releases do not write every change of the members to the database. Up to 3.5 no server minds, since it lists
//! what the `.snap` file and the log contain; from 3.6 on the database is what it lists.

use phrase::{Phrase, Text, say, text};

use super::backend::Opened;
use super::{Dies, Release, Rule, api_2};
use crate::datadir::DataDir;
use crate::datadir::inspect::Contents;
use crate::datadir::members::{self, Members};
use crate::datadir::request::{changed_member, sets_cluster};
use crate::membership::{Cluster, Member, promote_context};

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
    ) -> Result<Members, Dies> {
        let is_needed = release.has(Rule::MembersInDatabase);
        let mut database = match opened.members() {
            Err(dies) if is_needed => return Err(dies),
            found => found.ok(),
        };
        if release.has(Rule::CorrectsLearners)
            && let Some(database) = &mut database
        {
            correct_learners(database, &in_snapshot);
        }
        let raft = match &database {
            Some(database) if release.has(Rule::StartsWithoutSnapFiles) => database.clone(),
            _ => in_snapshot,
        };
        Ok(Members { raft, database })
    }

    /// Takes a committed entry; the database has those up to `applied`.
    pub(super) fn apply(
        &mut self,
        entry: &raft::Entry,
        applied: u64,
        release: Release,
    ) -> Result<(), Phrase> {
        if !release.has(Rule::ClusterRequests) && sets_cluster(entry) {
            return Ok(());
        }
        // Before 3.7 the lists in memory follow the whole log again.
        if release.has(Rule::StartsWithoutSnapFiles)
            && entry.index <= applied
            && !sets_cluster(entry)
        {
            return Ok(());
        }
        apply(entry, &mut self.raft, release)?;
        self.database.as_mut().map_or(Ok(()), |database| apply(entry, database, release))
    }
}

/// Takes an entry as a release does.
fn apply(entry: &raft::Entry, cluster: &mut Cluster, release: Release) -> Result<(), Phrase> {
    let is_learner = |id: &u64| cluster.member(*id).is_some_and(|member| member.is_learner);
    let learner = changed_member(entry).filter(is_learner);
    let moved = learner.filter(|_| release.has(Rule::KeepsLearners));
    members::apply(entry, cluster)?;
    if let Some(id) = moved.filter(|id| !cluster.has_vote(*id)) {
        cluster.list_as_learner(id);
    }
    Ok(())
}

/// Gives those a vote in the list that have one in the snapshot.
fn correct_learners(database: &mut Cluster, in_snapshot: &Cluster) {
    let learners = database.members().filter(|member| member.is_learner);
    let wrong: Vec<u64> =
        learners.map(|member| member.id).filter(|id| in_snapshot.has_vote(*id)).collect();
    for id in wrong {
        database.add(id, promote_context(id).as_bytes()).expect("the context names the member");
    }
}

/// What needs care, each with the next step: differences that show already, or with the upgrade to 3.6.
pub(super) fn warnings(directory: &DataDir, release: Release) -> Vec<Phrase> {
    let log = Contents::of(directory);
    let Ok(Members { raft, database }) = log.members(directory) else { return Vec::new() };
    let own = log.metadata().map_or(0, |metadata| metadata.node_id);
    if raft.is_removed(own) {
        return vec![LEFT.into()];
    }
    let in_snapshot = members::newest(directory).unwrap_or_default();
    // A release that keeps learners lists as voters only those whom an older one has put into a snapshot so.
    let is_kept = |id: u64| {
        release.has(Rule::KeepsLearners) && in_snapshot.member(id).is_none_or(|it| it.is_learner)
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

/// The list of members in the database against that of snapshot and log.
struct Database {
    rows: Cluster,
    in_snapshot: Cluster,
    raft: Cluster,
    own: u64,
    release: Release,
}

impl Database {
    /// What a server lists wrongly that reads the database, now or after the upgrade. What it corrects in memory alone
    /// comes back once the log no longer has it, so that only promotions, which it also writes, are settled by the log.
    fn differences(self, log: &[raft::Entry]) -> Vec<Phrase> {
        let is_now = self.release.has(Rule::MembersInDatabase);
        let reader =
            if is_now { self.release } else { Release::newest_of("3.6").expect("a known line") };
        let cure = if is_now { RESTORE } else { UPGRADE };
        let mut listed = self.rows.clone();
        if reader.has(Rule::CorrectsLearners) {
            correct_learners(&mut listed, &self.in_snapshot);
        }
        let is_wrong = |member: &&Member| member.is_learner && self.raft.has_vote(member.id);
        let wrong: Vec<Phrase> =
            listed.members().filter(is_wrong).map(|it| self.name(it)).collect();
        let stops = wrong.len() > 1;
        if !reader.has(Rule::StartsWithoutSnapFiles) {
            for entry in log {
                // What cannot be applied is reported where the server starts.
                let _ = apply(entry, &mut listed, reader);
            }
        }
        let mut found = Vec::new();
        if stops && !is_now {
            let who = Phrase::join(wrong, text!("list" => " and "));
            found.push(say!(
                "{who} are voters, but 3.6 will list them as learners because the database lacks their promotions. \
                 3.6 then refuses to start (`too many learner members in cluster`). {cure}"
            ));
        }
        if !is_now && listed.member(self.own).is_none() {
            found.push(say!("the database does not list this member, so 3.6 will panic. {cure}"));
        }
        for row in self.rows.members() {
            let is_learner = !stops && listed.member(row.id).is_some_and(|it| it.is_learner);
            let what = self.difference(row, is_learner, is_now);
            found.extend(what.map(|what| say!("{what}. {cure}")));
        }
        found
    }

    /// What is wrong with a member in the list, on which it is a learner or not.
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

/// A learner whose peer URL was changed: the list calls it a voter from then on.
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
