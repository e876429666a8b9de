//! Validates a single user, role, lease, alarm or member row, without using the WAL.

use bytes::Bytes;
use files::report::DamageKind;
use phrase::{Phrase, say};
use prost::Message as _;

use crate::read::rows::excerpt;
use etcd::hex::hex;
use etcd::membership::Cluster;
use etcd::proto::leasepb::Lease;
use etcd::proto::strict::{self, Shape};
use etcd::proto::usual::lent;

/// An invalid row.
pub(crate) struct InvalidRow {
    /// The kind of damage.
    pub(crate) kind: DamageKind,
    pub(crate) key: Vec<u8>,
    /// The row's type and name.
    pub(crate) record: Phrase,
    pub(super) detail: Phrase,
    /// Whether the row cannot be decoded, which may stop a server. Otherwise its value does not match its key.
    pub(crate) is_unreadable: bool,
}

enum Fault {
    Unreadable(Phrase),
    Misnamed(Phrase),
}

impl InvalidRow {
    /// Validates a row. Returns `None` if the row is valid or the bucket is not checked here.
    pub(crate) fn of(bucket: &str, key: &[u8], value: &Bytes) -> Option<InvalidRow> {
        let (kind, found) = match bucket {
            "alarm" => (DamageKind::Alarm, strictly(&strict::ALARM_MEMBER, key)),
            "authRoles" => (DamageKind::Role, named(&strict::ROLE, key, value)),
            "authUsers" => (DamageKind::User, named(&strict::USER, key, value)),
            "lease" => (DamageKind::Lease, lease(key, value)),
            "members" => (DamageKind::Member, member(key, value)),
            _ => return None,
        };
        let fault = found.err()?;
        let name = if kind == DamageKind::Lease { hex(key) } else { excerpt(key) };
        let (detail, is_unreadable) = match fault {
            Fault::Unreadable(message) => (message, true),
            Fault::Misnamed(name) => (say!("the value belongs to {name}"), false),
        };
        let key = key.to_vec();
        Some(InvalidRow {
            kind,
            key,
            record: say!("damage" => "{} {name}", kind.label()),
            detail,
            is_unreadable,
        })
    }
}

fn strictly(shape: &Shape, bytes: &[u8]) -> Result<(), Fault> {
    strict::check(shape, bytes).map_err(|refused| Fault::Unreadable(refused.message().into()))
}

/// Validates a user or role, whose first field must equal its key.
fn named(shape: &Shape, key: &[u8], value: &Bytes) -> Result<(), Fault> {
    strictly(shape, value)?;
    match lent(value, 0x0a) {
        Some((name, _)) if name != key => Err(Fault::Misnamed(excerpt(name).into())),
        _ => Ok(()),
    }
}

fn lease(key: &[u8], value: &Bytes) -> Result<(), Fault> {
    strictly(&strict::LEASE, value)?;
    let lease = Lease::decode(value.clone());
    let id = lease.map_err(|error| Fault::Unreadable(say!("{error}")))?.id;
    if id.to_be_bytes() == key { Ok(()) } else { Err(Fault::Misnamed(say!("lease {id:x}"))) }
}

fn member(key: &[u8], value: &Bytes) -> Result<(), Fault> {
    let id = std::str::from_utf8(key).ok().and_then(|key| u64::from_str_radix(key, 16).ok());
    let id = id.ok_or_else(|| Fault::Unreadable(say!("the key is not an ID")))?;
    let added = Cluster::default().add(id, value);
    added.map_err(|error| Fault::Unreadable(say!("{error}")))
}
