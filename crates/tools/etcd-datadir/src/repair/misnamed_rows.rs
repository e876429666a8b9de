//! Settles a lease, user or role whose key and value have different names, when no WAL entry shows the right one.
//!
//! The row keeps the name under which clients use it.

use std::collections::BTreeSet;

use bytes::Bytes;
use prost::Message as _;

use crate::verify::InvalidRow;
use etcd::mvcc::{Backend as _, Bucket, FileBackend, Row};
use etcd::proto::authpb::{Role, User};
use etcd::proto::leasepb::Lease;

/// Gives the key and the value of each such row the same name, and returns those rows' findings.
pub(super) fn settle(backend: &mut FileBackend) -> Vec<InvalidRow> {
    let mut settled = Vec::new();
    for bucket in [Bucket::AuthUsers, Bucket::AuthRoles, Bucket::Lease] {
        for (key, value) in backend.bucket(bucket) {
            let Some(invalid) = InvalidRow::of(bucket.name(), &key, &value) else { continue };
            let Some((name, row)) = renamed(backend, bucket, &key, value) else { continue };
            backend.delete(bucket, &key);
            if backend.get(bucket, &name).is_none() {
                backend.put(bucket, &name, row.into());
            }
            settled.push(invalid);
        }
    }
    settled
}

/// etcd finds users and roles by their key, and leases by the ID in their value.
fn renamed(
    backend: &FileBackend,
    bucket: Bucket,
    key: &Bytes,
    value: Bytes,
) -> Option<(Bytes, Vec<u8>)> {
    let name = key.clone();
    if bucket == Bucket::AuthUsers {
        return Some((key.clone(), User { name, ..User::decode(value).ok()? }.encode_to_vec()));
    }
    if bucket == Bucket::AuthRoles {
        return Some((key.clone(), Role { name, ..Role::decode(value).ok()? }.encode_to_vec()));
    }
    let (lease, mut attached) = (Lease::decode(value).ok()?, BTreeSet::new());
    backend.each(Bucket::Key, &mut |_, row| attached.extend(Row::read(row).map(|row| row.lease)));
    let of_key = key[..].try_into().ok().map(i64::from_be_bytes);
    let id = of_key.filter(|id| *id != 0 && attached.contains(id)).unwrap_or(lease.id);
    Some((id.to_be_bytes().to_vec().into(), Lease { id, ..lease }.encode_to_vec()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn misnamed_users_and_roles_get_the_name_in_their_key() {
        let user = |name: &'static str| {
            User { name: name.into(), roles: vec!["app".into()], ..User::default() }.encode_to_vec()
        };
        let role =
            |name: &'static str| Role { name: name.into(), ..Role::default() }.encode_to_vec();
        let mut backend = FileBackend::default();
        backend.put(Bucket::AuthUsers, b"alice", user("amice").into());
        backend.put(Bucket::AuthUsers, b"bob", user("bob").into());
        backend.put(Bucket::AuthRoles, b"app", role("apq").into());
        assert_eq!(settle(&mut backend).len(), 2);
        let row = |name: &'static str, value: Vec<u8>| (Bytes::from(name), Bytes::from(value));
        assert_eq!(
            backend.bucket(Bucket::AuthUsers),
            [row("alice", user("alice")), row("bob", user("bob"))]
        );
        assert_eq!(backend.bucket(Bucket::AuthRoles), [row("app", role("app"))]);
    }
}
