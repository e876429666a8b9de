//! Recovers compacted versions from a log whose first segments were purged.
//!
//! The log records requests, not results. It has transactions whose comparison failed, and it has no revisions. Without
//! the state at its start it cannot be replayed. Three kinds of evidence remain:
//!
//! 1. A record in the database with the same key and value gives the revision of a put.
//! 2. A comparison `mod_revision(key) == R` shows that an earlier put of that key created revision R. Kubernetes guards
//!    every write in this way. It also shows that later comparisons with R, or with less than R, failed.
//! 3. Each request that takes effect creates exactly one revision. If the revisions between two known ones are as many as
//!    the undecided requests between them, all of those requests took effect. If there are none, none did.
//!
//! A request that remains undecided is returned without a revision.

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use bytes::Bytes;

use super::{History, Origin, Version};
use crate::StateError;
use crate::matching::attempts::{self, Attempt, Outcome};
use crate::matching::numbering::{Numbering, Record};
use crate::matching::two_histories::ChosenHistory;
use crate::read::rows::digest;
use crate::read::wal::unloaded_log;
use crate::read::wal::until;
use crate::read::writes::may_have_refused;

/// Returns the versions of the wanted keys that the database no longer has, in the order of the log.
pub(super) fn versions(
    history: &History,
    is_wanted: &dyn Fn(&[u8]) -> bool,
) -> Result<Vec<Version>, StateError> {
    if history.directory.chosen_history() == Some(ChosenHistory::Database) {
        return Ok(Vec::new());
    }
    let (entries, unloaded) = unloaded_log(&history.directory);
    let applied = until(&entries, history.applied_index());
    let mut log = attempts::Log::read(unloaded.load_each(applied), is_wanted);
    log.reject_failed_comparisons(may_have_refused(history.state.store().backend(), applied));
    let mut records = Vec::new();
    history.each(&mut |stored| {
        let value = (!stored.at.tombstone).then(|| digest(stored.value));
        let revision = stored.at.revision.main;
        records.extend(log.key_id(stored.key).map(|key| Record { key, revision, value }));
    })?;
    // A damaged log may end before the database does.
    let is_complete = applied.last().is_some_and(|last| last.index == history.applied_index());
    let end = is_complete.then(|| history.revision());
    Ok(infer(log, &records, end, history.compact_revision()))
}

/// `records` are the database's versions of the keys in the log, oldest first. `end` is the revision after the log.
fn infer(
    mut log: attempts::Log,
    records: &[Record],
    end: Option<i64>,
    compacted: i64,
) -> Vec<Version> {
    let mut numbering = Numbering::new(&log, end);
    numbering.anchor_records(&mut log, records);
    numbering.anchor_comparisons(&mut log);
    log.add_indirect_deletions();
    numbering.fill_gaps(&mut log);
    let mut first_stored: BTreeMap<usize, &Record> = BTreeMap::new();
    for record in records {
        first_stored.entry(record.key).or_insert(record);
    }
    let mut versions = Vec::new();
    // The revision before the current attempt is at least this.
    let mut floor = 0;
    for attempt in log.attempts.iter().filter(|attempt| attempt.outcome != Outcome::Rejected) {
        if floor >= compacted {
            break;
        }
        versions.extend(compacted_writes(&log, attempt, floor, &first_stored));
        floor = attempt.outcome.revision().unwrap_or(floor);
    }
    versions.retain(|version| version.revision.is_none_or(|revision| revision <= compacted));
    versions
}

/// Returns the wanted writes of an attempt that come before the first stored version of their key.
fn compacted_writes(
    log: &attempts::Log,
    attempt: &Attempt,
    floor: i64,
    first_stored: &BTreeMap<usize, &Record>,
) -> Vec<Version> {
    let made = attempt.outcome.revision();
    let is_stored = |write: &attempts::Write| {
        first_stored.get(&write.key).is_some_and(|first| match made {
            Some(revision) => first.revision <= revision,
            None => first.revision <= floor + 1,
        })
    };
    let writes = attempt.writes.iter().filter(|write| !is_stored(write));
    let version = |write: &attempts::Write| {
        let key: &Bytes = log.wanted_key(write.key)?;
        let (revision, value) = (made.filter(|_| write.is_certain), write.value.clone());
        Some(Version { key: key.clone(), revision, value, origin: Origin::Log(attempt.index) })
    };
    writes.filter_map(version).collect()
}
