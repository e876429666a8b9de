//! Recovers compacted versions from a log whose first segments were purged.
//!
//! The [`Matching`] gives their revisions. A request that remains undecided is returned without a revision.

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use bytes::Bytes;

use super::{History, Origin, Version};
use crate::StateError;
use crate::matching::attempts::{self, Attempt, Outcome};
use crate::matching::two_histories::ChosenHistory;
use crate::matching::{Applied, Matching};
use crate::read::wal::unloaded_log;

/// Returns the versions of the wanted keys that the database no longer has, in the order of the log.
pub(super) fn versions(
    history: &History,
    is_wanted: &dyn Fn(&[u8]) -> bool,
) -> Result<Vec<Version>, StateError> {
    if history.directory.chosen_history() == Some(ChosenHistory::Database) {
        return Ok(Vec::new());
    }
    let (entries, unloaded) = unloaded_log(&history.directory);
    let applied = Applied { entries, unloaded, index: history.applied_index(), is_end_known: true };
    let matching = Matching::with_values(applied, history.state.store().backend(), is_wanted);
    let mut first_stored = BTreeMap::new();
    history.each(&mut |stored| {
        if let Some(key) = matching.log().key_id(stored.key) {
            first_stored.entry(key).or_insert(stored.at.revision.main);
        }
    })?;
    Ok(compacted_versions(matching.log(), &first_stored, history.compact_revision()))
}

/// `first_stored` has the oldest revision in the database of each key in the log.
fn compacted_versions(
    log: &attempts::Log,
    first_stored: &BTreeMap<usize, i64>,
    compacted: i64,
) -> Vec<Version> {
    let mut versions = Vec::new();
    // The revision before the current attempt is at least this.
    let mut floor = 0;
    for attempt in log.attempts.iter().filter(|attempt| attempt.outcome != Outcome::Rejected) {
        if floor >= compacted {
            break;
        }
        versions.extend(compacted_writes(log, attempt, floor, first_stored));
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
    first_stored: &BTreeMap<usize, i64>,
) -> Vec<Version> {
    let made = attempt.outcome.revision();
    let is_stored = |write: &attempts::Write| {
        first_stored.get(&write.key).is_some_and(|first| match made {
            Some(revision) => *first <= revision,
            None => *first <= floor + 1,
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
