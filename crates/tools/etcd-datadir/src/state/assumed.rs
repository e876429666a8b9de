//! Detects a replay that has assumed the wrong outcome of a request, where a compaction has removed the proof.
//!
//! Such a replay differs from an intact database. Its differences must be neither reported as damage nor repaired.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::ControlFlow;

use super::State;
use crate::read::differences::has_another_version;
use crate::read::request::v3_request;
use crate::read::rows::{compacted, digest, is_a_bit_away, main_of};
use crate::read::writes::Writes;
use etcd::mvcc::{Backend as _, Bucket, FileBackend, Revision, Row};

/// What a replay has assumed about requests that one server rejects and another server applies.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Assumed {
    /// The first revision that depends on such a request.
    pub(super) first_rejectable: Option<i64>,
    /// Whether only the numbering of later revisions gave an outcome. The numbering shows how many requests took effect,
    /// but not which.
    pub(super) has_inferred_outcome: bool,
}

/// Whether the database contradicts the assumptions in `made`, the replay of the complete WAL `entries`.
pub(crate) fn is_contradicted(
    made: &State,
    database: &FileBackend,
    entries: impl Iterator<Item = raft::Entry>,
) -> bool {
    let Assumed { first_rejectable, has_inferred_outcome } = made.assumed;
    first_rejectable.filter(|first| *first <= compacted(database)).is_some_and(|first| {
        (has_inferred_outcome && has_other_writes(made.store().backend(), database))
            || is_renumbered(made, database, first, entries)
    })
}

/// Whether the two sides differ in the version of a key, or in the puts that the compaction has left.
fn has_other_writes(replayed: &FileBackend, database: &FileBackend) -> bool {
    let (compact, mut differs) = (compacted(database), false);
    for (one, other) in [(replayed, database), (database, replayed)] {
        one.each(Bucket::Key, &mut |name, row| {
            differs |= match other.get(Bucket::Key, name) {
                Some(other) => other != row && has_another_version(row, &other),
                None => valid_put(name, row).is_some_and(|put| put.mod_revision <= compact),
            };
        });
    }
    differs
}

fn valid_put<'a>(name: &[u8], row: &'a [u8]) -> Option<Row<'a>> {
    Row::read(row).filter(|put| put.mod_revision == main_of(name))
}

/// Whether the database has a put at a revision that the replay gives to another entry. No damage moves a put, because
/// its row repeats the revision.
fn is_renumbered(
    made: &State,
    database: &FileBackend,
    first: i64,
    entries: impl Iterator<Item = raft::Entry>,
) -> bool {
    let mut unexplained = unexplained_puts(made, database, first);
    if unexplained.is_empty() {
        return false;
    }
    let mut requested = BTreeSet::new();
    for entry in entries {
        let Some(request) = v3_request(&entry) else { continue };
        for put in Writes::of(*request).puts() {
            let content = [digest(&put.key), digest(&put.value)];
            if let Some(authors) = unexplained.get_mut(&content) {
                authors.remove(&Some(entry.index));
                requested.insert(content);
            }
        }
    }
    requested.iter().any(|content| !unexplained[content].is_empty())
}

/// The valid puts since revision `first` that the replay lacks, by the digests of their key and value. Each has the entries
/// that write its revisions in the replay.
fn unexplained_puts(
    made: &State,
    database: &FileBackend,
    first: i64,
) -> BTreeMap<[u128; 2], BTreeSet<Option<u64>>> {
    let mut puts = BTreeMap::<_, BTreeSet<_>>::new();
    database.scan(Bucket::Key, &Revision::new(first, 0).to_bytes(), None, &mut |name, row| {
        let replayed = made.store().backend().get(Bucket::Key, name);
        if replayed.is_none_or(|replayed| replayed != row && !is_a_bit_away(&replayed, row))
            && let Some(put) = valid_put(name, row)
        {
            let authors = puts.entry([digest(put.key), digest(put.value)]).or_default();
            authors.insert(made.entry_of(put.mod_revision));
        }
        ControlFlow::Continue(())
    });
    puts
}
