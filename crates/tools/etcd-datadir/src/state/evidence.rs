//! Compares a replayed revision with the database, and lets the database overrule the permission checks.
//!
//! A server may have decided otherwise than our checks, for example because of a bug in its release. The database proves
//! the outcome if its next revision has exactly the rows of one entry:
//!
//! - The rows of a later entry prove that an allowed request had no effect.
//! - The rows of a denied request prove that it took effect, unless the next allowed write has the same rows.
//!
//! A missing revision proves nothing, because a compaction or a lost page leaves the same gap. A differing revision is
//! damage if the revisions after it match the replay.

use std::ops::ControlFlow;

use bytes::Bytes;

use super::replay::{self, DECISIVE, LOOKAHEAD, Remaining, Witness};
use super::users::{Trial, Users};
use crate::read::request::v3_request;
use crate::read::writes::{Write, Writes};
use etcd::mvcc::{Backend as _, Bucket, FileBackend, KeyRange, Revision, Row};

/// What the database has in place of the rows that an entry writes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Evidence {
    /// The entry writes no rows.
    NoWrite,
    Missing,
    /// Some rows match, and the others are missing.
    Partial,
    Same,
    Different,
}

impl Evidence {
    /// Applies an entry, and compares its rows with the database.
    pub(super) fn of(
        trial: &mut Trial,
        entry: &raft::Entry,
        takes_effect: bool,
        witness: &Witness<'_>,
    ) -> Evidence {
        let next = trial.log.store().revision() + 1;
        let mut users = trial.users();
        // The replay itself reports an entry that cannot be applied.
        if replay::apply(&mut users, entry, v3_request(entry), takes_effect).is_err() {
            _ = replay::apply(&mut users, entry, None, false);
        }
        Evidence::at(trial.log.store().backend(), next, witness)
    }

    /// Compares revision `main`, after which the replay has no rows.
    fn at(replayed: &FileBackend, main: i64, witness: &Witness<'_>) -> Evidence {
        let (mut rows, mut found, mut same) = (0, 0, 0);
        replayed.scan(Bucket::Key, &Revision::new(main, 0).to_bytes(), None, &mut |name, row| {
            let is_same = witness(name).is_some_and(|stored| stored == row);
            found += i64::from(is_same || stored(witness, Revision::new(main, rows)).is_some());
            same += i64::from(is_same);
            rows += 1;
            ControlFlow::Continue(())
        });
        if rows == 0 {
            Evidence::NoWrite
        } else if same < found || stored(witness, Revision::new(main, rows)).is_some() {
            Evidence::Different
        } else if same == rows {
            Evidence::Same
        } else if same == 0 {
            Evidence::Missing
        } else {
            Evidence::Partial
        }
    }

    /// 1 if the database supports the replay, -1 if it contradicts the replay, and otherwise 0.
    pub(super) fn score(self) -> i32 {
        match self {
            Evidence::Same | Evidence::Partial => 1,
            Evidence::NoWrite | Evidence::Missing => 0,
            Evidence::Different => -1,
        }
    }
}

/// The database's put or tombstone at a revision.
fn stored(witness: &Witness<'_>, revision: Revision) -> Option<Bytes> {
    witness(&revision.to_bytes()).or_else(|| witness(&revision.to_tombstone_bytes()))
}

/// Whether the database proves the opposite of `is_allowed`, the result of our checks for an entry.
pub(super) fn overrules(
    users: &Users<'_>,
    entry: &raft::Entry,
    is_allowed: bool,
    witness: &Witness<'_>,
    later: &mut Remaining<'_>,
) -> bool {
    let next = Revision::new(users.log.store().revision() + 1, 0);
    if stored(witness, next).is_none() || (is_allowed && is_requested(entry, next.main, witness)) {
        return false;
    }
    let mut applied = users.trial();
    let refused = || {
        let mut refused = users.trial();
        Evidence::of(&mut refused, entry, false, witness);
        refused
    };
    match (is_allowed, Evidence::of(&mut applied, entry, true, witness)) {
        (true, Evidence::Different | Evidence::Partial) => {
            !agrees_from(0, applied, witness, later) && has_later_author(refused(), witness, later)
        }
        (false, Evidence::Same) => lacks_other_author(refused(), witness, later),
        _ => false,
    }
}

/// Whether the database has exactly the puts and single-key deletions of an entry at revision `main`. This spares most
/// entries a trial, whose first write takes longer as the store grows.
fn is_requested(entry: &raft::Entry, main: i64, witness: &Witness<'_>) -> bool {
    let Some(request) = v3_request(entry) else { return false };
    let (writes, mut revisions) = (Writes::of(*request), (0..).map(|sub| Revision::new(main, sub)));
    writes.all().iter().zip(&mut revisions).all(|(write, at)| is_stored(write, at, witness))
        && revisions.next().is_some_and(|further| stored(witness, further).is_none())
}

fn is_stored(write: &Write, at: Revision, witness: &Witness<'_>) -> bool {
    match write {
        Write::Put(put) => {
            witness(&at.to_bytes()).as_deref().and_then(Row::read).is_some_and(|row| {
                put.key == row.key && put.value == row.value && put.lease == row.lease
            })
        }
        Write::Delete(KeyRange::One(key), _) => {
            let tombstone = witness(&at.to_tombstone_bytes());
            tombstone.as_deref().and_then(Row::read).is_some_and(|row| *key == row.key)
        }
        Write::Delete(..) => false,
    }
}

/// Whether the database mostly matches a replay that continues with the later entries, starting at `first`.
fn agrees_from(
    first: usize,
    mut trial: Trial,
    witness: &Witness<'_>,
    later: &mut Remaining<'_>,
) -> bool {
    let mut score = 0_i32;
    for place in first..first + LOOKAHEAD {
        let Some(next) = later.peek(place).filter(|_| score.abs() < DECISIVE) else { break };
        score += replay::continued(&mut trial, next, witness).score();
    }
    score > 0
}

/// Whether a later entry writes the database's next revision, if the writes before that entry had no effect either.
fn has_later_author(mut trial: Trial, witness: &Witness<'_>, later: &mut Remaining<'_>) -> bool {
    for place in 0..LOOKAHEAD {
        let Some(next) = later.peek(place) else { break };
        let mut applied = trial.clone();
        match replay::continued(&mut applied, next, witness) {
            Evidence::Same => return true,
            Evidence::NoWrite => trial = applied,
            Evidence::Missing | Evidence::Partial | Evidence::Different => {
                if !trial.users().is_auth_on() {
                    break;
                }
                Evidence::of(&mut trial, next, false, witness);
            }
        }
    }
    false
}

/// Whether the next allowed write certainly did not create the database's next revision.
fn lacks_other_author(mut trial: Trial, witness: &Witness<'_>, later: &mut Remaining<'_>) -> bool {
    for place in 0..LOOKAHEAD {
        let Some(next) = later.peek(place) else { return true };
        let evidence = replay::continued(&mut trial, next, witness);
        if evidence != Evidence::NoWrite {
            // If both entries took effect, the database has a further revision.
            let further = Revision::new(trial.log.store().revision() + 1, 0);
            return evidence == Evidence::Different
                && stored(witness, further).is_some()
                && !agrees_from(place + 1, trial, witness, later);
        }
    }
    false
}
