//! Compares all that a proof covers: keys with their history, leases, alarms, users and roles.

use bytes::Bytes;
use prost::Message;
use xxhash_rust::xxh3::Xxh3;

use super::Replay;
use etcd::auth::is_enabled;
use etcd::mvcc::{Backend as _, Bucket, FileBackend, Revision, Store};
use etcd::proto::authpb::{Role, User};
use etcd::proto::leasepb::Lease;

/// At most this many passwords are hashed, which takes about 50 ms each. With more, the states count as different.
const HASHED_MAX: usize = 100;

pub(super) fn states(one: &Replay, other: &Replay) -> bool {
    let [first, second] = [one, other].map(|it| it.store().backend());
    history(one.store()) == history(other.store())
        && small_buckets(first, second)
        && passwords(one, other)
        && first.problem().or(second.problem()).is_none()
}

/// Whether a compaction leaves a tombstone depends on the release, and no client can read it.
fn history(store: &Store<FileBackend>) -> (i64, i64, u128) {
    let (compacted, mut hash) = (store.compact_revision().max(0), Xxh3::new());
    store.backend().each(Bucket::Key, &mut |name, row| {
        if !Revision::from_bytes(name)
            .is_some_and(|at| at.tombstone && at.revision.main <= compacted)
        {
            hash.update(name);
            hash.update(row);
        }
    });
    (store.revision(), compacted, hash.digest128())
}

/// Ignores passwords, the remaining TTL of leases, and the order of permissions, which differ between members.
pub(super) fn small_buckets(one: &FileBackend, other: &FileBackend) -> bool {
    let contents = |backend: &FileBackend| {
        let leases = decoded(backend, Bucket::Lease, |it: Lease| (it.id, it.ttl));
        let users = decoded(backend, Bucket::AuthUsers, |it: User| {
            (it.name, it.roles, it.options.unwrap_or_default())
        });
        let roles = decoded(backend, Bucket::AuthRoles, |mut it: Role| {
            ordered::sort_by_key(&mut it.key_permission, Message::encode_to_vec);
            it
        });
        (leases, users, roles, backend.bucket(Bucket::Alarm), is_enabled(backend))
    };
    contents(one) == contents(other)
}

/// Compares the password hashes, except where the replay has only the clear text.
pub(super) fn hashes(stored: &FileBackend, replay: &Replay) -> bool {
    let users = |backend| {
        decoded(backend, Bucket::AuthUsers, |it: User| it.password)
            .into_iter()
            .filter(|(name, _)| !replay.passwords.contains_key(name))
    };
    users(stored).eq(users(replay.store().backend()))
}

fn decoded<M: Message + Default, T>(
    backend: &FileBackend,
    bucket: Bucket,
    part: fn(M) -> T,
) -> Vec<(Bytes, Option<T>)> {
    let rows = backend.bucket(bucket).into_iter();
    rows.map(|(name, row)| (name, M::decode(row).ok().map(part))).collect()
}

fn passwords(one: &Replay, other: &Replay) -> bool {
    let mut hashed = 0;
    one.store().backend().bucket(Bucket::AuthUsers).iter().all(|(name, _)| {
        let hash = |state: &Replay| {
            let row = state.store().backend().get(Bucket::AuthUsers, name)?;
            Some(User::decode(row).ok()?.password)
        };
        let (clear, stored) = match (one.passwords.get(name), other.passwords.get(name)) {
            (None, None) => return hash(one) == hash(other),
            (Some(first), Some(second)) => return first == second,
            (Some(clear), None) => (clear, hash(other)),
            (None, Some(clear)) => (clear, hash(one)),
        };
        hashed += 1;
        hashed <= HASHED_MAX && stored.and_then(|hash| clear.is_hashed_as(&hash)) == Some(true)
    })
}
