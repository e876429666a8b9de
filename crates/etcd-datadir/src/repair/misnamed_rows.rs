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
