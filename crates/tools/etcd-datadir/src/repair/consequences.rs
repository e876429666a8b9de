//! Says what follows for clients from a repair that is not proved.

use std::collections::BTreeSet;

use bytes::Bytes;
use phrase::{Phrase, say};

use crate::DataDir;
use crate::read::key_writes::{KeyWrite, KeyWrites};
use crate::read::leaves::each_whole_row;
use crate::read::newest_rows::NewestRows;
use crate::read::request::v3_request;
use crate::read::writes::named;
use etcd::auth::is_enabled;
use etcd::mvcc::{Backend as _, Bucket, FileBackend, Row};

/// Whether authentication was on, and is off in the result. `None` if that is unknown. `entries` is the input's log.
pub(super) fn has_lost_authentication(
    input: &DataDir,
    entries: &[raft::Entry],
    result: &FileBackend,
) -> Option<bool> {
    // While authentication is on, a client's request has a user.
    let in_wal = entries.iter().rev().filter_map(v3_request).find_map(|request| {
        let has_user = request.header.as_ref().is_some_and(|it| !it.username.is_empty());
        if request.auth_disable.is_some() { Some(false) } else { has_user.then_some(true) }
    });
    let in_database = || {
        let file = input
            .backend()
            .ok()
            .filter(|file| file.consistent_index().is_ok_and(|index| index > 0))?;
        Some(
            file.value(Bucket::Auth.name(), "authEnabled")
                .ok()?
                .is_some_and(|flag| flag[..] != [0]),
        )
    };
    if is_enabled(result) { Some(false) } else { in_wal.or_else(in_database) }
}

pub(super) fn lost_leases(kept: &NewestRows, result: &FileBackend) -> Option<Phrase> {
    let is_lost =
        |lease: i64| lease != 0 && result.get(Bucket::Lease, &lease.to_be_bytes()).is_none();
    let keys = listed(kept.live().filter(|(_, row)| is_lost(row.lease)).map(|(key, _)| key))?;
    Some(say!("These keys have lost their lease and will never expire: {keys}"))
}

/// Names the keys that have a later tombstone in any page, or whose last request in the WAL deletes them.
pub(super) fn returned(
    kept: &NewestRows,
    in_pages: &NewestRows,
    writes: &KeyWrites,
    has_losses: bool,
) -> Option<Phrase> {
    let keys = kept.live().filter(|(key, row)| {
        let deletes = |write: &KeyWrite| {
            write.put.is_none()
                && write.revoked.is_none_or(|lease| lease == row.lease)
                && write.previous.is_none_or(|revision| revision >= row.revision.main)
        };
        in_pages.get(key).is_some_and(|last| last.value.is_none() && last.revision > row.revision)
            || (has_losses && writes.of_key(key).last().is_some_and(deletes))
    });
    let keys = listed(keys.map(|(key, _)| key))?;
    Some(say!("These keys may have been deleted, and are back: {keys}"))
}

/// Names the keys for which a page of the input has another row than the result, if another page has the result's.
pub(super) fn differing_copies(input: &DataDir, result: &FileBackend) -> Option<Phrase> {
    let (file, mut differing, mut keys) = (input.backend().ok()?, BTreeSet::new(), BTreeSet::new());
    let is_kept = |at: etcd::mvcc::Revision, row: &[u8]| {
        result.get(Bucket::Key, &at.to_bytes()).map(|kept| kept == row)
    };
    each_whole_row(&file, &mut |at, row| {
        differing.extend((is_kept(at.revision, row) == Some(false)).then_some(at.revision));
    });
    differing.first()?;
    each_whole_row(&file, &mut |at, row| {
        if differing.contains(&at.revision) && is_kept(at.revision, row) == Some(true) {
            keys.extend(Row::read(row).map(|row| Bytes::copy_from_slice(row.key)));
        }
    });
    Some(say!("These keys have copies that differ: {}", listed(keys.iter())?))
}

fn listed<'a>(keys: impl Iterator<Item = &'a Bytes>) -> Option<Phrase> {
    let keys: Vec<&Bytes> = keys.collect();
    (!keys.is_empty()).then(|| named(&keys))
}
