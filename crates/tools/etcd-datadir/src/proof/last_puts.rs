//! Ties a backup to a WAL. A backup has no cluster ID and no request IDs, so its last puts must be the last puts of the
//! entries up to its index.

use std::collections::VecDeque;

use bytes::Bytes;
use phrase::{Phrase, say};

use super::chain::Chain;
use crate::read::request::v3_request;
use crate::read::rows::digest;
use crate::read::writes::{Writes, guard, may_have_refused};
use etcd::mvcc::{Bucket, FileBackend, Row, Store};

/// The number of puts that are looked up in the WAL.
const LINKED_PUTS: usize = 32;

struct Put {
    key: Bytes,
    value: u128,
    revision: i64,
}

/// A transaction's only condition: the key has this `mod_revision`.
struct Guard {
    key: Bytes,
    revision: i64,
}

/// Whether the entries have the backup's last puts in order. Fails if they have other puts instead.
pub(super) fn are_in_wal(backup: &Store<FileBackend>, chain: &Chain) -> Result<bool, Phrase> {
    let mut puts = newest_first(backup);
    let (all, mut last_request, mut may_refuse) = (puts.len(), None, false);
    for entry in chain.back_from(backup.consistent_index()) {
        let (Some(request), index) = (v3_request(&entry), entry.index) else { continue };
        let Some(newest) = puts.front().map(|put| put.revision) else { break };
        let guard = request
            .txn
            .as_ref()
            .and_then(guard)
            .map(|(key, revision)| Guard { key: key.clone(), revision });
        let (writes, before) = (Writes::of(*request), puts.len());
        if guard.as_ref().is_none_or(|guard| guard.may_hold(backup, newest - 1)) {
            for put in writes.all().iter().rev().filter_map(|write| write.put()) {
                puts.pop_front_if(|it| {
                    it.key == put.key && (put.ignore_value || it.value == digest(&put.value))
                });
            }
        }
        last_request = last_request.or(writes.puts().next().map(|_| index));
        // A retry can match an earlier put, so the revisions around an entry are certain only after the last put.
        let must_write = writes.always_puts()
            || guard.is_some_and(|guard| {
                before == all && writes.has_plain_puts() && guard.shows_write_after(backup, newest)
            });
        may_refuse = may_refuse || may_have_refused(backup.backend(), &[entry]);
        if puts.len() == before && must_write && !may_refuse {
            return Err(say!("it lacks the write of entry {index}"));
        }
    }
    if let Some(index) = last_request.filter(|_| puts.len() == all) {
        return Err(say!("no entry up to {index} has its last put"));
    }
    Ok(puts.len() < all)
}

/// Whether a backup has the key and value of one of the WAL's last puts.
pub(super) fn has_any(backup: &Store<FileBackend>, chain: &Chain) -> bool {
    let (mut puts, mut has_one) = (Vec::new(), false);
    for request in chain.back_from(chain.last()).filter_map(|it| v3_request(&it)).take(LINKED_PUTS)
    {
        puts.extend(Writes::of(*request).puts().map(|put| (put.key.clone(), digest(&put.value))));
    }
    backup.backend().each(Bucket::Key, &mut |_, row| {
        has_one |= Row::read(row)
            .is_some_and(|row| puts.iter().any(|it| it.0 == row.key && it.1 == digest(row.value)));
    });
    has_one
}

fn newest_first(backup: &Store<FileBackend>) -> VecDeque<Put> {
    let mut puts = VecDeque::new();
    backup.backend().each(Bucket::Key, &mut |_, row| {
        if let Some(row) =
            Row::read(row).filter(|row| row.mod_revision >= backup.compact_revision().max(1))
        {
            puts.push_front(Put {
                key: Bytes::copy_from_slice(row.key),
                value: digest(row.value),
                revision: row.mod_revision,
            });
            puts.truncate(LINKED_PUTS);
        }
    });
    puts
}

impl Guard {
    fn may_hold(&self, backup: &Store<FileBackend>, at: i64) -> bool {
        if at < backup.compact_revision() {
            return self.revision <= at;
        }
        backup.index().get(&self.key, at).map_or(0, |key| key.modified.main) == self.revision
    }

    /// Whether the client has read a revision that the backup lacks, or the condition holds from its `last` put to its end.
    fn shows_write_after(&self, backup: &Store<FileBackend>, last: i64) -> bool {
        self.revision > backup.revision()
            || [last, backup.revision()].iter().all(|at| self.may_hold(backup, *at))
    }
}
