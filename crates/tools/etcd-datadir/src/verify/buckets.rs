//! Compares leases, alarms, users, roles and members with a WAL that covers the full history.
//!
//! These buckets can be ahead of the consistent index, because releases before 3.5 save that index only with revisions.
//! A bucket that a later entry may have changed is therefore skipped. If the WAL may have been truncated, extra or
//! missing rows prove nothing, so only differing values and names with a flipped bit count as damage.

use bytes::Bytes;
use files::report::{DamageAt, DamageKind};
use phrase::{Phrase, say, text};
use prost::Message as _;

use super::FatalExit;
use super::bucket_pair::InvalidRow;
use super::mapped::Pair;
use super::pages::Contents;
use crate::State;
use crate::read::request::v3_request;
use crate::read::rows::{excerpt, is_a_bit_away};
use etcd::membership::Cluster;
use etcd::mvcc::Bucket;
use etcd::proto::authpb::{Role, User};
use etcd::proto::leasepb::Lease;

/// Maximum number of passwords to compare. Hashing takes about 50 ms each.
const HASHED: usize = 8;

/// The highest minimum lease TTL that a server can have, in seconds. `--election-timeout` is at most 50 s.
const LEAST_TTL_MAX: i64 = 75;
/// Maximum number of findings of each kind.
const SHOWN: usize = 100;

/// Whether a stored value matches the replay in all parts that are identical on every member.
type IsSame = fn(&Bytes, &Bytes) -> bool;

/// The buckets that are compared, with the kind of damage in each.
const COMPARED: [(Bucket, DamageKind, IsSame); 6] = [
    (Bucket::Alarm, DamageKind::Alarm, Bytes::eq),
    (Bucket::Auth, DamageKind::Auth, Bytes::eq),
    (Bucket::AuthRoles, DamageKind::Role, is_same_role),
    (Bucket::AuthUsers, DamageKind::User, is_same_user),
    (Bucket::Lease, DamageKind::Lease, is_same_lease),
    (Bucket::Members, DamageKind::Member, is_same_member),
];

/// Compares the buckets with `made`, the replay of the applied entries. `later` holds the unapplied entries.
pub(super) fn check(
    path: &str,
    contents: &Contents,
    made: &State,
    later: &[raft::Entry],
    not_checked: &mut Vec<Phrase>,
) -> Result<Vec<DamageAt>, FatalExit> {
    let mut found = Vec::new();
    // If all revisions were written in one term, the WAL was never truncated.
    let is_never_cut = made.term_of(i64::MAX).1 <= 1;
    let is_settled = |bucket: Bucket| !later.iter().any(|entry| changes(entry, bucket));
    let is_guessed = |bucket| {
        let is_of_roles = matches!(bucket, Bucket::Auth | Bucket::AuthRoles);
        (made.has_guessed_grant() && is_of_roles)
            || (made.has_guessed_users() && (is_of_roles || bucket == Bucket::AuthUsers))
    };
    not_checked.extend(made.has_guessed_users().then(|| {
        say!("the users and roles: the WAL changes them during an alarm, which only some releases allow")
    }));
    not_checked
        .extend(made.has_guessed_grant().then(|| {
            say!("the roles: the WAL grants a permission that only some releases accept")
        }));
    let compared = COMPARED.into_iter().filter(|it| is_settled(it.0) && !is_guessed(it.0));
    for (bucket, kind, is_same) in compared {
        let shown = found.len() + SHOWN;
        let mut differs = |pair: &Pair, detail: Phrase| {
            if found.len() >= shown {
                return;
            }
            let place = (pair.value_offset, pair.value.len() as u64);
            let record = say!("damage" => "{} {}", kind.label(), excerpt(&pair.key));
            found.push(DamageAt::new(path, place, kind, record, detail));
        };
        let (mut missing, mut others) = (Vec::new(), Vec::new());
        let expected = made.store().backend().bucket(bucket);
        beside(contents, bucket, expected, &mut |key, stored, made| match (stored, made) {
            (Some(stored), _) if is_flawed(bucket, stored) => {}
            (Some(stored), Some(made)) if !is_same(&stored.value, made) => {
                differs(stored, say!("the WAL has a different value; etcd cannot detect this"));
            }
            (Some(_), Some(_)) => {}
            (Some(stored), None) => others.push(stored.clone()),
            (None, _) => missing.push(Bytes::copy_from_slice(key)),
        })?;
        for other in others.into_iter().take(SHOWN) {
            if let Some(name) = missing.iter().find(|name| is_a_bit_away(name, &other.key)) {
                differs(&other, say!("its name in the WAL is {}", excerpt(name)));
            }
        }
        if is_never_cut {
            found.extend(missing.into_iter().take(SHOWN).map(|name| {
                let detail = text!("in the WAL, but not in the database");
                DamageAt::new(
                    path,
                    (0, 0),
                    kind,
                    say!("damage" => "{} {}", kind.label(), excerpt(&name)),
                    detail,
                )
            }));
        }
    }
    if is_settled(Bucket::AuthUsers) {
        passwords(path, contents, made, &mut found, not_checked)?;
    }
    Ok(found)
}

/// A callback with a key, its stored pair and its expected value.
type Compare<'a> = dyn FnMut(&[u8], Option<&Pair>, Option<&Bytes>) + 'a;

/// Merges a bucket with the expected pairs and visits each key in order.
pub(super) fn beside(
    contents: &Contents,
    bucket: Bucket,
    expected: Vec<(Bytes, Bytes)>,
    visit: &mut Compare<'_>,
) -> Result<(), FatalExit> {
    let mut expected = expected.into_iter().peekable();
    contents.each(bucket.name(), &mut |pair| {
        while let Some((key, value)) = expected.next_if(|(key, _)| key[..] < pair.key[..]) {
            visit(&key, None, Some(&value));
        }
        let same = expected.next_if(|(key, _)| *key == pair.key);
        visit(&pair.key, Some(pair), same.as_ref().map(|(_, value)| value));
        Ok(())
    })?;
    expected.for_each(|(key, value)| visit(&key, None, Some(&value)));
    Ok(())
}

/// Whether a pair is invalid on its own, which is reported elsewhere.
fn is_flawed(bucket: Bucket, pair: &Pair) -> bool {
    InvalidRow::of(bucket.name(), &pair.key, &pair.value).is_some()
}

/// Whether an entry may change a bucket.
fn changes(entry: &raft::Entry, bucket: Bucket) -> bool {
    let Some(request) = v3_request(entry) else { return bucket == Bucket::Members };
    let is_of_lease = request.lease_grant.is_some()
        || request.lease_revoke.is_some()
        || request.lease_checkpoint.is_some();
    let is_of_keys = request.put.is_some()
        || request.delete_range.is_some()
        || request.txn.is_some()
        || request.compaction.is_some();
    if bucket == Bucket::Lease {
        is_of_lease
    } else if bucket == Bucket::Alarm {
        request.alarm.is_some()
    } else {
        !is_of_lease && !is_of_keys && request.alarm.is_none()
    }
}

/// The order of permissions with equal keys depends on the Go version of the server.
fn is_same_role(stored: &Bytes, made: &Bytes) -> bool {
    let role = |value: &Bytes| {
        let mut role = Role::decode(value.clone()).ok()?;
        ordered::sort_by_key(&mut role.key_permission, prost::Message::encode_to_vec);
        Some(role)
    };
    role(made).is_none_or(|made| role(stored) == Some(made))
}

/// Each member hashes a cleartext password itself, so such hashes are not compared here.
fn is_same_user(stored: &Bytes, made: &Bytes) -> bool {
    let user = |value: &Bytes| User::decode(value.clone()).ok();
    user(made).is_none_or(|made| {
        let Some(stored) = user(stored) else { return false };
        let has_none = |user: &User| user.options.is_some_and(|options| options.no_password);
        let options =
            if has_none(&stored) == has_none(&made) { made.options } else { stored.options };
        let password = if made.password.is_empty() { Bytes::new() } else { stored.password };
        User { password, options, ..stored } == made
    })
}

/// Compares the granted TTL, not the remaining TTL. Servers raise a TTL to at least 1.5 times `--election-timeout`.
fn is_same_lease(stored: &Bytes, made: &Bytes) -> bool {
    let lease = |value: &Bytes| Lease::decode(value.clone()).ok();
    lease(made).is_none_or(|made| {
        let Some(stored) = lease(stored) else { return false };
        let is_least = (made.ttl..=LEAST_TTL_MAX).contains(&stored.ttl);
        stored.id == made.id && (stored.ttl == made.ttl || is_least)
    })
}

fn is_same_member(stored: &Bytes, made: &Bytes) -> bool {
    let cluster = |value: &Bytes| {
        let mut cluster = Cluster::default();
        cluster.add(0, value).ok().map(|()| cluster)
    };
    cluster(made).is_none_or(|made| {
        cluster(stored).is_some_and(|stored| stored.members().eq(made.members()))
    })
}

/// Compares the stored hashes with the cleartext passwords in the WAL.
fn passwords(
    path: &str,
    contents: &Contents,
    made: &State,
    found: &mut Vec<DamageAt>,
    not_checked: &mut Vec<Phrase>,
) -> Result<(), FatalExit> {
    let (mut hashed, mut left) = (0, 0);
    contents.each(Bucket::AuthUsers.name(), &mut |pair| {
        let Some(clear) = made.passwords().get(&pair.key) else { return Ok(()) };
        let Ok(stored) = User::decode(pair.value.clone()) else { return Ok(()) };
        if is_flawed(Bucket::AuthUsers, pair) {
            return Ok(());
        }
        hashed += 1;
        let is_same = (hashed <= HASHED).then(|| clear.is_hashed_as(&stored.password)).flatten();
        left += usize::from(is_same.is_none());
        if is_same == Some(false) {
            let place = (pair.value_offset, pair.value.len() as u64);
            let detail = text!("it does not match the password in the WAL, which no longer works");
            let record = say!("the password of user {}", excerpt(&pair.key));
            found.push(DamageAt::new(path, place, DamageKind::User, record, detail));
        }
        Ok(())
    })?;
    not_checked.extend(
        (left > 0).then(|| say!("the passwords of {left} users: hashing them is too slow")),
    );
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lease_may_be_as_long_as_the_shortest_one_that_a_server_grants() {
        let lease = |ttl| Bytes::from(Lease { id: 7, ttl, remaining_ttl: 0 }.encode_to_vec());
        let is_same = |stored, made| is_same_lease(&lease(stored), &lease(made));
        assert!(is_same(8, 5) && is_same(3600, 3600), "with --election-timeout=5000");
        assert!(!is_same(4, 5) && !is_same(3632, 3600) && !is_same(133, 5), "flipped bits");
    }
}
