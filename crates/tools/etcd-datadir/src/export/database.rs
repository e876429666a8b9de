//! Writes the backend of an export, page by page.

use std::ops::ControlFlow;

use bytes::Bytes;
use ordered::Map;
use prost::Message as _;

use super::{ExportError, Identity};
use crate::State;
use crate::read::backend::contents::REVISIONS_OF_META;
use bolt::{Build, BuildError, PageStore};
use etcd::mvcc::{Backend as _, Bucket, Revision};
use etcd::proto::authpb::User;

/// A bucket that fits in memory.
type Pairs = Map<Bytes, Bytes>;

/// Selects which parts of a state are written.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Written {
    /// The last revision to write.
    pub(crate) last: i64,
    /// The bumped revision. It is written as an empty row and marked as compacted, as `etcdutl snapshot restore` does.
    pub(crate) bumped: Option<i64>,
    /// Whether to write users, roles and the authentication flag.
    pub(crate) has_auth: bool,
}

/// Writes the whole file.
pub(super) fn write(
    state: &State,
    history: &State,
    identity: &Identity,
    range: Written,
    store: &mut dyn PageStore,
) -> Result<(), ExportError> {
    let mut build = Build::begin(store);
    for bucket in Bucket::ALL {
        build.bucket(bucket.name().as_bytes())?;
        match bucket {
            Bucket::Key => revisions(&mut build, history, range)?,
            Bucket::Meta => put(&mut build, meta(state, history, identity, range))?,
            Bucket::Members => {
                put(&mut build, identity.raft_state().member_rows().into_iter().collect())?;
            }
            Bucket::MembersRemoved => put(&mut build, removed(state, identity))?,
            Bucket::Cluster => put(&mut build, cluster(state, identity))?,
            // With these buckets empty, a server has no users and authentication is off.
            Bucket::Auth | Bucket::AuthUsers | Bucket::AuthRoles if !range.has_auth => {}
            Bucket::AuthUsers => put(&mut build, users(state))?,
            Bucket::Lease | Bucket::Alarm | Bucket::Auth | Bucket::AuthRoles => {
                put(&mut build, pairs(state, bucket))?;
            }
        }
    }
    build.finish()?;
    state.problem().map_or(Ok(()), |problem| Err(problem.into()))
}

fn put(build: &mut Build<'_>, pairs: Pairs) -> Result<(), BuildError> {
    pairs.into_iter().try_for_each(|(key, value)| build.put(&key, &value))
}

fn revisions(build: &mut Build<'_>, state: &State, range: Written) -> Result<(), BuildError> {
    let mut written = Ok(());
    state.store().backend().scan(Bucket::Key, &[], None, &mut |key, value| {
        let main = Revision::from_bytes(key).map_or(0, |stored| stored.revision.main);
        if main <= range.last {
            written = build.put(key, value);
        }
        if written.is_ok() { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
    });
    written?;
    range.bumped.map_or(Ok(()), |bumped| build.put(&etcd::restore::bump_row(bumped).0, &[]))
}

fn pairs(state: &State, bucket: Bucket) -> Pairs {
    state.store().backend().bucket(bucket).into_iter().collect()
}

/// Returns the users bucket, with the cleartext passwords from the WAL hashed.
pub(crate) fn users(state: &State) -> Pairs {
    let mut pairs = pairs(state, Bucket::AuthUsers);
    for (name, clear) in state.passwords() {
        let user = pairs.get_mut(name).map(|row| (User::decode(&row[..]), row));
        if let Some((Ok(user), row)) = user {
            *row = User { password: clear.hashed(name), ..user }.encode_to_vec().into();
        }
    }
    pairs
}

fn cluster(state: &State, identity: &Identity) -> Pairs {
    let mut pairs = pairs(state, Bucket::Cluster);
    if let Some(version) = identity.cluster.version() {
        let version = Bytes::copy_from_slice(version.as_bytes());
        pairs.insert(Bytes::from_static(b"clusterVersion"), version);
    }
    pairs
}

fn meta(state: &State, history: &State, identity: &Identity, range: Written) -> Pairs {
    let mut pairs = pairs(state, Bucket::Meta);
    // `history` may still have revisions that `state` has compacted, so use its markers.
    for name in REVISIONS_OF_META {
        pairs.remove(name);
        let value = history.store().backend().get(Bucket::Meta, name);
        pairs.extend(value.map(|value| (Bytes::from_static(name), value)));
    }
    pairs.extend(identity.raft_state().meta_rows(range.bumped));
    pairs
}

/// The IDs of previously removed members and of the members that the export drops.
fn removed(state: &State, identity: &Identity) -> Pairs {
    let mut removed = pairs(state, Bucket::MembersRemoved);
    for (key, _) in state.store().backend().bucket(Bucket::Members) {
        let id = std::str::from_utf8(&key).ok().and_then(|key| u64::from_str_radix(key, 16).ok());
        if id.is_some_and(|id| identity.cluster.is_removed(id)) {
            removed.insert(key, Bytes::from_static(b"removed"));
        }
    }
    removed
}
