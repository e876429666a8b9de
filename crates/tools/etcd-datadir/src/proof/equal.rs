//! Compares the state that decides how later entries apply: keys with their history, the compact revision, leases,
//! alarms and authentication.

use std::collections::BTreeSet;

use bytes::Bytes;
use phrase::{Phrase, say, text};
use prost::Message;

use super::Replay;
use crate::read::writes::named;
use etcd::auth::is_enabled;
use etcd::mvcc::backend::AUTH_REVISION;
use etcd::mvcc::{Backend as _, Bucket, FileBackend, Revision, Row};
use etcd::proto::authpb::{Role, User};
use etcd::proto::leasepb::Lease;
use etcd_fields::masking::key_of_row;

/// At most this many passwords are hashed, which takes about 50 ms each. With more, the states count as different.
const HASHED_MAX: usize = 100;

pub(super) fn states(one: &Replay, other: &Replay) -> bool {
    let [first, second] = [one, other].map(|it| it.store().backend());
    difference(one, other).is_none()
        && passwords(one, other)
        && first.problem().or(second.problem()).is_none()
}

/// Names what differs between two states at the same index.
pub(super) fn difference(one: &Replay, other: &Replay) -> Option<Phrase> {
    let [first, second] =
        [one, other].map(|it| (it.store().revision(), it.store().compact_revision().max(0)));
    differing_keys(one, other)
        .or_else(|| (first != second).then(|| say!("their revision or their compaction")))
        .or_else(|| other_bucket(one.store().backend(), other.store().backend()))
        .or_else(|| has_altered_hash(one, other).then(|| say!("their passwords")))
}

fn has_altered_hash(one: &Replay, other: &Replay) -> bool {
    let [first, second] = [one, other]
        .map(|it| decoded(it.store().backend(), Bucket::AuthUsers, |it: User| it.password));
    first.into_iter().zip(second).any(|((name, own), (_, theirs))| {
        let is_hashed = [one, other].iter().all(|it| !it.passwords.contains_key(&name));
        is_hashed && own.zip(theirs).is_some_and(|(own, theirs)| is_altered(&own, &theirs))
    })
}

/// Before 3.5, each member hashes a password with its own salt. Such hashes differ in both the salt and the digest.
fn is_altered(one: &[u8], other: &[u8]) -> bool {
    one != other && [7..29, 29..60].into_iter().any(|part| one.get(part.clone()) == other.get(part))
}

/// Names the keys that differ in the revisions that both states have reached.
pub(crate) fn differing_keys(one: &Replay, other: &Replay) -> Option<Phrase> {
    let mut keys = BTreeSet::new();
    for (own, theirs) in [(one.store(), other.store()), (other.store(), one.store())] {
        let [compacted, removed] = [own, theirs].map(|store| store.compact_revision().max(0));
        own.backend().each(Bucket::Key, &mut |name, row| {
            // Whether a compaction leaves a tombstone depends on the release, and no client can read it.
            let may_lack = Revision::from_bytes(name).is_some_and(|at| {
                let revision = at.revision.main;
                revision > theirs.revision()
                    || (revision <= removed && (at.tombstone || compacted < removed))
            });
            if theirs.backend().get(Bucket::Key, name).map_or(!may_lack, |other| other != row) {
                keys.insert(Bytes::copy_from_slice(
                    Row::read(row).map_or(name, |it| key_of_row(row, it.key)),
                ));
            }
        });
    }
    (!keys.is_empty()).then(|| named(&Vec::from_iter(&keys)))
}

/// Names what differs besides keys. It ignores passwords, the remaining TTL of leases, and the order of permissions,
/// which differ between members.
pub(super) fn other_bucket(one: &FileBackend, other: &FileBackend) -> Option<Phrase> {
    let leases = |backend| decoded(backend, Bucket::Lease, |it: Lease| (it.id, it.ttl));
    let user = |it: User| (it.name, it.roles, it.options.unwrap_or_default());
    let users = |backend| decoded(backend, Bucket::AuthUsers, user);
    let roles = |backend| {
        decoded(backend, Bucket::AuthRoles, |mut it: Role| {
            ordered::sort_by_key(&mut it.key_permission, Message::encode_to_vec);
            it
        })
    };
    let parts = [
        (leases(one) != leases(other), text!("their leases")),
        (one.bucket(Bucket::Alarm) != other.bucket(Bucket::Alarm), text!("their alarms")),
        (users(one) != users(other) || roles(one) != roles(other), text!("their users or roles")),
        (is_enabled(one) != is_enabled(other), text!("whether authentication is on")),
        (auth_revision(one) != auth_revision(other), text!("their auth revision")),
    ];
    parts.into_iter().find(|(differs, _)| *differs).map(|(_, part)| part.into())
}

/// A server skips a write whose token has a lower auth revision. It stores 1 at its first startup, without an entry.
fn auth_revision(backend: &FileBackend) -> Option<Bytes> {
    backend.get(Bucket::Auth, AUTH_REVISION).filter(|value| value[..] != 1_u64.to_be_bytes())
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

#[cfg(test)]
mod tests {
    #[test]
    fn a_changed_byte_alters_a_hash_and_another_salt_does_not() {
        let [hash, salted] = ["a", "b"].map(|it| format!("$2a$10${}", it.repeat(53)).into_bytes());
        assert!(
            !super::is_altered(&hash, &hash) && !super::is_altered(&hash, &salted),
            "both are healthy"
        );
        for at in 0..hash.len() {
            let mut flipped = hash.clone();
            flipped[at] ^= 1;
            assert!(super::is_altered(&hash, &flipped), "byte {at}");
        }
    }
}
