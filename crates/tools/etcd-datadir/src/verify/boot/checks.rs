//! The conditions that make a real etcd server exit after it has read its files.

use super::own_id;
use crate::DataDir;
use crate::read::kind::WAL_DIRECTORY;
use crate::read::members::Members;
use crate::read::request::{sets_cluster, v2_request};
use crate::verify::advice::Cause;
use crate::verify::backend::Opened;
use crate::verify::reading::Read;
use crate::verify::{FatalExit, Release, Rule};
use etcd::membership::Cluster;
use etcd::proto::{etcdserverpb, strict};
use etcd::wal::SnapshotMark;
use etcd_fields::masking::masked_text;

pub(super) fn check_raft(read: &Read, snapshot: &SnapshotMark) -> Result<(), FatalExit> {
    let metadata = read.metadata.clone().unwrap_or_default();
    if let Err(refused) = strict::check(&strict::METADATA, &metadata) {
        return Err(FatalExit::new(format!("unmarshal should never fail ({})", refused.message())));
    }
    let id = own_id(read);
    if id == 0 {
        return Err(FatalExit::new("cannot use none as id"));
    }
    let last = read.entries.last().map_or(snapshot.index, |entry| entry.index);
    let commit = read.hard_state.commit;
    if !read.hard_state.is_empty() && !(snapshot.index..=last).contains(&commit) {
        return Err(FatalExit::new(format!(
            "{id:x} state.commit {commit} is out of range [{}, {last}]",
            snapshot.index
        )));
    }
    Ok(())
}

/// Without a voter there is never a leader, and the server waits forever.
pub(super) fn check_voters(
    cluster: &Cluster,
    directory: &DataDir,
    is_new: bool,
) -> Result<(), FatalExit> {
    if cluster.has_voters() {
        return Ok(());
    }
    let message =
        "publish error: etcdserver: request timed out (no committed entry names a member)";
    let last = directory.segments().last().map(|last| format!("{WAL_DIRECTORY}{}", last.name));
    let exit = FatalExit::at(message, 0).in_file(&last.unwrap_or_default());
    Err(if is_new { exit.because(Cause::NothingStored) } else { exit })
}

/// A server that is missing from its own member list panics when it publishes its name.
pub(super) fn check_listed(members: &Members, own: u64, release: Release) -> Result<(), FatalExit> {
    let is_known = members.raft.is_removed(own) || members.listed(release).member(own).is_some();
    let message = "panic: failed to update; member unknown";
    if is_known { Ok(()) } else { Err(FatalExit::new(message).because(Cause::NotListed)) }
}

/// A server that is too old for its cluster does not start.
pub(super) fn check_version(release: Release, cluster: &Cluster) -> Result<(), FatalExit> {
    let Some(version) = cluster.version().filter(|version| release.is_below_cluster(version))
    else {
        return Ok(());
    };
    let line = version.rsplit_once('.').map_or(version, |(line, _)| line);
    let message = format!(
        "invalid downgrade; server version is lower than determined cluster version \
         (current-server-version: {release}, determined-cluster-version: {line})"
    );
    Err(FatalExit::new(message).because(Cause::TooOld(version.into())))
}

/// A server rejects a storage version that is newer than itself.
pub(super) fn check_storage_version(opened: &Opened, release: Release) -> Result<(), FatalExit> {
    if !release.has(Rule::CHECKS_STORAGE_VERSION) {
        return Ok(());
    }
    let version = opened.value("meta", "storageVersion")?;
    let version = version.map(|bytes| masked_text(&bytes));
    let Some(version) = version.filter(|version| release.is_below_cluster(version)) else {
        return Ok(());
    };
    let message = format!("discovery failed: version \"{version}\" is not supported");
    Err(FatalExit::new(message).because(Cause::TooOld(version)))
}

/// A cluster may have at most one learner.
pub(super) fn check_learners(
    listed: &Cluster,
    release: Release,
    opened: &Opened,
) -> Result<(), FatalExit> {
    let learners = listed.members().filter(|member| member.is_learner).count();
    if !release.has(Rule::LIMITS_LEARNERS) || learners <= 1 {
        return Ok(());
    }
    let message = "discovery failed: membership: too many learner members in cluster";
    Err(FatalExit::at(message, 0).in_file(&opened.path).because(Cause::TooManyLearners))
}

/// Rejects requests that are too new or too old for the release.
pub(super) fn check_entry(
    entry: &raft::Entry,
    applied: u64,
    release: Release,
) -> Result<(), FatalExit> {
    if !release.has(Rule::CLUSTER_REQUESTS) && entry.index > applied && sets_cluster(entry) {
        return Err(FatalExit::new("panic: not implemented").because(Cause::NewerRequest));
    }
    if release.has(Rule::PANICS_ON_V2_ENTRIES)
        && let Some(request) = v2_request(entry)
    {
        let message = match (release.has(Rule::DROPS_V2_METADATA), is_metadata(&request)) {
            (true, true) => return Ok(()),
            (true, false) => "panic: unexpected non-metadata legacy v2 request",
            (false, _) => {
                "panic: unmarshal should never fail (proto: cannot parse invalid wire-format data)"
            }
        };
        return Err(FatalExit::new(message).because(Cause::V2Entry));
    }
    let is_of_cluster = |request: &etcdserverpb::Request| request.path.starts_with(b"/0/");
    if release.has(Rule::REFUSES_API_2_IN_LOG)
        && v2_request(entry).is_some_and(|request| !is_of_cluster(&request))
    {
        let message = "detected disallowed v2 WAL for stage --v2-deprecation=write-only";
        return Err(FatalExit::new(message).because(Cause::Api2));
    }
    Ok(())
}

/// Whether etcd takes a v2 request for a member's attributes or the cluster version. It looks only at parts of the
/// path. Source: 3.7.4, `server/internal/legacyv2`.
fn is_metadata(request: &etcdserverpb::Request) -> bool {
    let path = String::from_utf8_lossy(&request.path);
    let ending = if path.contains("/members/") { "/attributes" } else { "/version" };
    request.method == "PUT" && path.ends_with(ending)
}
