//! Detects a database next to a WAL that did not produce it, as when a restored `db` is copied into a live directory.
//!
//! A server applies the WAL entries after the consistent index to that database. The result is a store that never
//! existed: deleted keys reappear and writes happen twice. The commands use only one history and report the other.
//!
//! The test here is cheap enough for every command: an entry up to the consistent index must have written the
//! database's newest revision. `verify` and `repair` also compare all revisions.
//!
//! The test accepts a database that lists the member if the WAL may have been cut and continued. With an incomplete WAL,
//! it accepts a database that is ahead of the WAL, or whose last revision is a deletion, is compacted or matches an
//! applied put. It also accepts the database if puts may have been rejected.

use phrase::{Phrase, Text, text};
use prost::Message as _;

use crate::DataDir;
use crate::read::differences::is_filled;
use crate::read::members;
use crate::read::request::v3_request;
use crate::read::rows::{Newest, is_a_bit_away, scheduled};
use crate::read::unloaded::is_write;
use crate::read::wal::{Contents, has_later_term, unloaded_log, until};
use crate::read::whole_history::{self, OlderLog};
use crate::read::writes::{Writes, may_have_refused};
use etcd::mvcc::FileBackend;
use etcd::proto::mvccpb::KeyValue;
use etcd::proto::rpc::PutRequest;

/// If a purged WAL has this many conditional puts, assume that some of them took effect.
const CONDITIONAL_PUTS: usize = 64;

/// Which of two histories is used.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ChosenHistory {
    /// The WAL, because it covers its store's full history.
    Log,
    /// The database, because the WAL is incomplete.
    Database,
    /// Both, as a server does. The files do not show whether they have the same history.
    Both,
}

impl ChosenHistory {
    /// Describes the history that is not used, and how to read it.
    pub(crate) fn other(self) -> Text {
        match self {
            ChosenHistory::Log => text!(
                "the database and the WAL have different histories, as after a restore next to the old WAL. Only \
                 the WAL is used, because it is complete. To read the database instead, add member/snap/db to the \
                 path"
            ),
            ChosenHistory::Database => text!(
                "the WAL and the database have different histories. Only the database is used, because the WAL is \
                 incomplete. To read the WAL's keys, put its original database back; `quorarium log` prints its \
                 entries"
            ),
            ChosenHistory::Both => text!(
                "the database has none of the WAL's writes and may not belong to this WAL. The WAL is applied to \
                 it, which is correct if etcd was killed just after these writes. If the database is a backup that \
                 was copied here, add member/snap/db to the path to read only the database"
            ),
        }
    }
}

/// Selects a history if the WAL did not, or may not have, produced the database.
pub(crate) fn choose(directory: &DataDir) -> Option<ChosenHistory> {
    let file = directory.backend().ok().filter(|_| !directory.segments().is_empty())?;
    let (log, unloaded) = unloaded_log(directory);
    let first = log.first()?.index;
    let chosen = whole_history::check(directory, Some(first))
        .map_or(ChosenHistory::Database, |()| ChosenHistory::Log);
    if whole_history::older_log(directory) == Some(OlderLog::ToBeApplied) {
        return Some(chosen);
    }
    let index = file.consistent_index().ok()?;
    let (applied, later) = log.split_at(until(log, index).len());
    // A complete WAL may also have been truncated and continued. Only a comparison of all revisions shows that.
    let is_decisive = chosen == ChosenHistory::Database && log.last()?.index >= index;
    if !is_decisive && !unloaded.load_each(later).any(|entry| is_write(&entry)) {
        return None;
    }
    let (newest, backend) = (Newest::of(&file)?, FileBackend::new(file.file().clone()).ok()?);
    let (mut count, mut certain, mut conditional) = (0, 0, 0);
    for writes in unloaded.load_each(applied).rev().filter_map(|entry| with_puts(&entry)) {
        // The conditional puts after this one may all have failed.
        let is_damaged = |put| certain == 0 && newest.is_damaged_from(put);
        if writes.puts().any(|put| newest.may_come_from(put, count == 0) || is_damaged(put)) {
            return None;
        }
        count += 1;
        certain += usize::from(writes.has_plain_puts() && !writes.is_conditional());
        conditional += usize::from(writes.has_plain_puts() && writes.is_conditional());
    }
    let is_foreign = if chosen == ChosenHistory::Log {
        !may_be_continued(directory, applied, index, newest.revision)
    } else if count == 0 {
        let has_writes = |entries| unloaded.load_each(entries).any(|entry| is_write(&entry));
        let is_doubtful = has_writes(later) && !has_writes(applied) && !is_unused(directory, index);
        return is_doubtful.then_some(ChosenHistory::Both);
    } else {
        // The WAL's last put must be the last row, unless a deletion followed or the put was rejected.
        (certain > 0 || (first > 1 && conditional >= CONDITIONAL_PUTS))
            && !newest.is_tombstone
            && newest.revision > scheduled(&backend)
            && !may_have_refused(&backend, applied)
    };
    // `etcdctl migrate` writes revisions that have no entry.
    (is_foreign && !unloaded.has_failed() && directory.v2_keys().is_empty()).then_some(chosen)
}

/// Whether a complete WAL may have been truncated and continued in a new term. Its own database then lists its member, and
/// has fewer revisions than applied entries.
fn may_be_continued(directory: &DataDir, log: &[raft::Entry], index: u64, revision: i64) -> bool {
    has_later_term(log) && revision.unsigned_abs() < index && members::is_listed(directory)
}

/// Whether the WAL starts at `index` and has committed nothing since, as `repair` leaves it.
fn is_unused(directory: &DataDir, index: u64) -> bool {
    let Contents { snapshot, replay, .. } = Contents::of(directory);
    snapshot.is_some_and(|mark| mark.index == index)
        && replay.is_some_and(|replay| replay.hard_state.commit == index)
}

/// Says why the commands do not simply apply the WAL to the database, or why that may be wrong.
pub(crate) fn unused(directory: &DataDir) -> Option<Text> {
    let chosen = directory.chosen_history()?;
    // Every server and every restore writes the index with the first revision.
    let lacks_index =
        || directory.backend().and_then(|file| file.consistent_index()).is_ok_and(|it| it == 0);
    Some(if chosen == ChosenHistory::Log && lacks_index() {
        text!(
            "the database has lost its consistent index. Only the WAL is used, because it is complete"
        )
    } else {
        chosen.other()
    })
}

/// A warning if the database and the WAL are used together but may have different histories.
pub(crate) fn doubt(directory: &DataDir) -> Option<Phrase> {
    (directory.chosen_history() == Some(ChosenHistory::Both))
        .then(|| ChosenHistory::Both.other().into())
}

fn with_puts(entry: &raft::Entry) -> Option<Writes> {
    Some(Writes::of(*v3_request(entry)?)).filter(|writes| writes.puts().next().is_some())
}

impl Newest {
    /// Whether this row has the put's key and value, except for one bit or for bytes that are overwritten alike.
    fn is_damaged_from(&self, put: &PutRequest) -> bool {
        let KeyValue { key, value, .. } = &self.kv;
        let is_damaged =
            |found: &[u8], put: &[u8]| is_a_bit_away(found, put) || is_filled(found, put);
        // A flipped bit in the value's length can turn the lease into a part of the value.
        let written = KeyValue { value: put.value.clone(), lease: put.lease, ..self.kv.clone() };
        let has_other_length = is_a_bit_away(&self.kv.encode_to_vec(), &written.encode_to_vec());
        (put.key == key && (is_damaged(value, &put.value) || has_other_length))
            || (put.value == value && is_damaged(key, &put.key))
    }

    /// Whether a put may have written this row, or the key that it deletes. Pages have no checksums, so one flipped bit
    /// is tolerated. For the last put, any value of the same length is tolerated.
    fn may_come_from(&self, put: &PutRequest, is_last: bool) -> bool {
        let KeyValue { key, value, .. } = &self.kv;
        let is_any_value = self.is_tombstone || put.ignore_value;
        if put.key != key {
            return is_a_bit_away(&put.key, key)
                && (self.is_tombstone || (is_last && put.value == value));
        }
        is_any_value || put.value == value || (is_last && put.value.len() == value.len())
    }
}
