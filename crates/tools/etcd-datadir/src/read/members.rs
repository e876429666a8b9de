//! Reads the cluster membership from a member's data directory.
//!
//! There are two member lists. The first is in the `.snap` file and the WAL after it, as the v2 store and the raft
//! configuration. The second is in the database. The release determines which list a server uses. The lists can differ,
//! because some releases do not write every change to the database.

use bytes::Bytes;
use phrase::{Phrase, say, text};
use raft::{ConfChange, ConfChangeType};

use super::backend::contents;
use super::snap;
use super::wal::Contents;
use crate::{BackendError, BackendFile, DataDir, DataFile, Release};
use etcd::membership::{Cluster, Member, VERSION_PATH};
use etcd::mvcc::Bucket;
use etcd::proto::LoggedRequest;
use etcd::proto::etcdserverpb::Request as V2Request;
use etcd::release::Rule;
use etcd::snap::SnapName;
use etcd::v2store::V2Store;
use etcd_fields::masking::masked_text;

/// Both lists, after the last committed entry.
#[derive(Debug, Clone)]
pub(crate) struct Members {
    /// The raft membership, from the snapshot and the WAL.
    pub(crate) raft: Cluster,
    /// The members in the database, or `None` if they are unreadable.
    pub(crate) database: Option<Cluster>,
}

impl Members {
    /// The list that a server of this release reports.
    pub(crate) fn listed(&self, release: Release) -> &Cluster {
        let database = self.database.as_ref().filter(|_| release.has(Rule::MEMBERS_IN_DATABASE));
        database.unwrap_or(&self.raft)
    }
}

/// Whether two servers have the same raft membership, but their databases have other peer URLs, removed members or
/// cluster versions. Healthy databases can lack a member or a promotion, so `verify` only warns about that.
pub(crate) fn differ(one: &DataDir, other: &DataDir) -> bool {
    let [Ok(one), Ok(other)] = [one, other].map(|it| Contents::of(it).members(it)) else {
        return false;
    };
    let databases = one.database.zip(other.database);
    !conflict(&one.raft, &other.raft)
        && databases.is_some_and(|(one, other)| conflict(&one, &other))
}

/// Whether a server's database differs from its own raft membership in the same way.
pub(crate) fn is_altered(directory: &DataDir) -> bool {
    let members = Contents::of(directory).members(directory);
    members.is_ok_and(|it| it.database.is_some_and(|database| conflict(&it.raft, &database)))
}

fn conflict(one: &Cluster, other: &Cluster) -> bool {
    let has_moved =
        |own: &Member| other.member(own.id).is_some_and(|it| it.peer_urls != own.peer_urls);
    let versions = one.version().zip(other.version());
    one.members().any(has_moved)
        || one.removed().ne(other.removed())
        || versions.is_some_and(|(own, theirs)| own != theirs)
}

/// The cluster in a snapshot of this term and index.
pub(crate) fn of_snapshot(directory: &DataDir, term: u64, index: u64) -> Result<Cluster, Phrase> {
    let name = SnapName { term, index };
    let is_it = |file: &&DataFile| snap::name(file) == Some(name);
    let file = directory.files().iter().find(is_it).ok_or(text!("the .snap file is missing"))?;
    let snapshot = snap::read(file).map_err(|error| say!("{error}"))?;
    let in_file = |error: Phrase| say!("{}: {error}", file.path);
    cluster_of(&snapshot).map_err(in_file)
}

/// The cluster in the newest snapshot that can be read.
pub(crate) fn newest(directory: &DataDir) -> Option<Cluster> {
    let mut files = snap::files(directory).rev();
    files.find_map(|file| cluster_of(&snap::read(file).ok()?).ok())
}

/// The cluster in a database.
pub(crate) fn of_backend(backend: &BackendFile) -> Result<Cluster, BackendError> {
    let mut rows = Rows::default();
    for bucket in Rows::BUCKETS {
        contents::each(backend, bucket.name(), &mut |item| {
            rows.take(bucket, &item.key, &item.value)
        })?;
    }
    Ok(rows.cluster)
}

/// Builds a cluster from database rows. Buckets must be added in the order of [`Rows::BUCKETS`], because servers list a
/// removed member as long as its row exists.
#[derive(Debug, Default)]
pub(crate) struct Rows {
    pub(crate) cluster: Cluster,
}

impl Rows {
    pub(crate) const BUCKETS: [Bucket; 3] =
        [Bucket::MembersRemoved, Bucket::Members, Bucket::Cluster];

    /// Adds a row, or returns what is wrong with it.
    pub(crate) fn take(&mut self, bucket: Bucket, key: &[u8], value: &[u8]) -> Result<(), Phrase> {
        let name = masked_text(key);
        if bucket == Bucket::Cluster {
            let version = masked_text(value);
            let put = (key == b"clusterVersion")
                .then(|| self.cluster.apply_v2_put(VERSION_PATH, &version));
            return put.unwrap_or(Ok(())).map_err(|error| say!("{error}"));
        }
        let id = u64::from_str_radix(&name, 16).map_err(|_| say!("{name} is not an ID"))?;
        if bucket == Bucket::MembersRemoved {
            self.cluster.remove(id);
            return Ok(());
        }
        self.cluster.add(id, value).map_err(|error| say!("{error}"))
    }
}

/// The cluster in a snapshot, from its v2 store and raft configuration.
pub(crate) fn cluster_of(snapshot: &raft::Snapshot) -> Result<Cluster, Phrase> {
    let store = V2Store::from_json(&snapshot.data).map_err(|error| say!("v2 store: {error}"))?;
    let mut cluster = Cluster::try_from(store).map_err(|error| say!("{error}"))?;
    cluster.set_learners(&snapshot.metadata.conf_state.learners);
    Ok(cluster)
}

/// Applies the membership changes of one committed entry.
pub(crate) fn apply(entry: &raft::Entry, cluster: &mut Cluster) -> Result<(), Phrase> {
    let at = |error: Phrase| say!("entry {}: {error}", entry.index);
    match entry.entry_type {
        raft::EntryType::Normal => match LoggedRequest::decode(&entry.data) {
            Ok(LoggedRequest::V2(request)) => apply_v2(&request, cluster).map_err(at),
            Ok(LoggedRequest::V3(request)) => {
                let taken = match &request.v2 {
                    Some(request) => apply_v2(request, cluster),
                    None => cluster.apply_v3(&request).map_err(|error| say!("{error}")),
                };
                taken.map_err(at)
            }
            Ok(LoggedRequest::Empty) | Err(_) => Ok(()),
        },
        raft::EntryType::ConfChange => apply_conf_change(&entry.data, cluster).map_err(at),
        raft::EntryType::ConfChangeV2 => Ok(()),
    }
}

/// Applies a v2 request. Requests for user keys are only counted.
fn apply_v2(request: &V2Request, cluster: &mut Cluster) -> Result<(), Phrase> {
    let path = String::from_utf8_lossy(&request.path);
    let value = String::from_utf8_lossy(&request.val);
    cluster.apply_v2(&request.method, &path, &value).map_err(|error| say!("{error}"))
}

/// Applies a configuration change, unless the cluster rejects it.
fn apply_conf_change(data: &Bytes, cluster: &mut Cluster) -> Result<(), Phrase> {
    let change = ConfChange::decode(data).map_err(|error| say!("{error}"))?;
    if cluster.judge(&change).map_err(|error| say!("{error}"))?.is_some() {
        return Ok(());
    }
    let result = match change.change_type {
        ConfChangeType::AddNode | ConfChangeType::AddLearnerNode => {
            cluster.add(change.node_id, &change.context)
        }
        ConfChangeType::UpdateNode => cluster.update(change.node_id, &change.context),
        ConfChangeType::RemoveNode => {
            cluster.remove(change.node_id);
            Ok(())
        }
    };
    result.map_err(|error| say!("{error}"))
}

/// Whether the database lists the WAL's member.
pub(crate) fn is_listed(directory: &DataDir) -> bool {
    let (Some(id), Ok(file)) =
        (directory.log().find_map(|record| record.member_id), directory.backend())
    else {
        return false;
    };
    file.value("members", &format!("{id:x}")).is_ok_and(|member| member.is_some())
}

#[cfg(test)]
mod tests {
    use super::*;
    use etcd::membership::join_context;

    fn change(change_type: ConfChangeType, id: u64, url: &str, is_learner: bool) -> raft::Entry {
        let peer_urls = vec![url.to_owned()];
        let context = join_context(&Member { id, peer_urls, is_learner, ..Member::default() });
        let context = context.into();
        let change = ConfChange { change_type, node_id: id, context, id: 0 };
        raft::Entry {
            entry_type: raft::EntryType::ConfChange,
            ..raft::Entry::normal(change.encode())
        }
    }

    #[test]
    fn a_refused_change_is_none_and_an_updated_learner_has_no_vote() {
        let mut cluster = Cluster::default();
        let (add, learner) = (ConfChangeType::AddNode, ConfChangeType::AddLearnerNode);
        for entry in [
            change(add, 1, "http://one", false),
            change(add, 2, "http://one", false),
            change(learner, 3, "http://three", true),
            change(learner, 4, "http://four", true),
            change(ConfChangeType::UpdateNode, 3, "http://five", false),
        ] {
            apply(&entry, &mut cluster).unwrap();
        }
        let ids: Vec<u64> = cluster.members().map(|member| member.id).collect();
        assert_eq!(ids, [1, 3], "the URL is taken, and there is a learner");
        assert!(!cluster.member(3).unwrap().is_learner, "as etcd has it");
        assert!(cluster.is_lone_voter(1), "as raft has it");
    }
}
