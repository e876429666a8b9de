//! The last check of a repair. It compares the result with every key that the input has evidence of, and finds the
//! missing keys without the diagnosis: no matching, no choice of a source, and no list of damaged pages.
//!
//! The evidence is the rows in all leaf pages of every database file, whichever meta page leads to them, and the WAL's
//! requests. A key is *behind* if the result lacks it or has an older value, and no deletion is known. The evidence is
//! weak for a compacted row, whose deletion may be older than the WAL, and for a request that may have failed.
//!
//! This catches many wrong diagnoses, but proves nothing. It cannot find a key that left no trace in the files, and it
//! can miss a lost deletion or a wrong revision.

use std::collections::BTreeMap;

use bytes::Bytes;
use files::report::{Status, Through};
use phrase::{Phrase, say};

use super::rebuild::read_log;
use super::recovered_store::database_files;
use super::{LOST_ENTRIES, RepairError, Repaired, consequences};
use crate::read::key_writes::{KeyWrite, KeyWrites};
use crate::read::leaves::{each_row_of_any_commit, revision_of};
use crate::read::members;
use crate::read::newest_rows::NewestRows;
use crate::read::release::release_of;
use crate::read::rows::{Newest, compacted, digest, excerpt_up_to};
use crate::read::wal::log_outline;
use crate::read::writes::{may_have_refused, named};
use crate::verify::{self, Scan, sequence};
use crate::{DamageAt, DamageKind, DataDir, Release, State};
use etcd::mvcc::{Backend as _, Bucket, FileBackend};
use etcd::request::Range;

/// One line names this many keys.
const KEYS_PER_LINE: usize = 20;
/// Enough for the key of a Kubernetes object with a long name.
const KEY_BYTES_SHOWN: usize = 200;
/// The report names at most this many keys of each kind.
const NAMED_MAX: usize = 1000;

/// What the input shows about its keys.
struct Evidence {
    rows: NewestRows,
    writes: KeyWrites,
    /// The last revision whose row a compaction may have removed.
    compacted: i64,
    /// The last revision of the result.
    last_kept: i64,
    /// Whether the WAL has the last entry that the result has applied.
    has_last_entry: bool,
    /// Whether the result is known to lack rows.
    lacks_rows: bool,
    /// `None` if it is unknown.
    has_lost_authentication: Option<bool>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Behind {
    Perhaps,
    Certainly,
}

/// Counts the keys of a repair and names those that are behind. Fails if the result must not be used.
/// `corrected` is the input without the flipped bits that checksums identify.
pub(super) fn check(
    input: &DataDir,
    (corrected, scan): (&DataDir, &Scan),
    release: Option<Release>,
    repaired: &mut Repaired,
) -> Result<(), RepairError> {
    let output = DataDir::from_files(repaired.files.clone())?;
    // No key is empty, so the state indexes only what the WAL needs.
    let state = crate::state::compacted::reaching(&output, &Range::default())?;
    let kept = NewestRows::of(state.store().backend());
    repaired.keys = kept.live().count();
    // A torn record was never acknowledged.
    let is_lost =
        |it: &DamageAt| it.kind != DamageKind::Torn && it.index > Some(state.applied_index());
    if scan.damage.iter().any(is_lost) {
        repaired.loss.get_or_insert(LOST_ENTRIES.into());
    }
    if repaired.proof.is_confirmed() && repaired.loss.is_none() && repaired.chosen_history.is_none()
    {
        return Ok(());
    }
    let evidence = Evidence::of(corrected, scan, &state);
    let mut behind = evidence.behind(&kept);
    let has_losses = !repaired.discarded.is_empty();
    let is_certain = behind.values().any(|one| *one == Behind::Certainly);
    let has_flaws = sequence::has_known_flaws(state.store().backend());
    // Every healthy database has weak evidence, so it counts only beside another sign that rows are lost.
    if !is_certain && !has_flaws {
        let is_dropped = |write: &KeyWrite| has_losses && write.index > state.applied_index();
        behind.retain(|key, _| evidence.writes.of_key(key).last().is_some_and(is_dropped));
    }
    // Clients may have deleted all keys, so an empty result needs evidence of a loss.
    let has_lost_all = is_certain
        || (!behind.is_empty() && state.store().revision() <= 1)
        || (has_losses && sequence::has_repair_losses(state.store().backend()));
    if repaired.keys == 0 && has_lost_all && output.v2_keys().is_empty() {
        return Err(RepairError::Empty);
    }
    let is_mix = repaired.chosen_history.is_some() && may_be_restored(input, &evidence.writes);
    if !behind.is_empty() && !is_mix {
        let release = release.unwrap_or_else(|| release_of(input));
        compare_with_server(input, release, &evidence, &behind)?;
    }
    report(&behind, &kept, has_losses, repaired);
    conclude(corrected, &evidence, &kept, state.store().backend(), repaired);
    Ok(())
}

/// Puts a known loss and the consequences into the verdict.
fn conclude(
    input: &DataDir,
    evidence: &Evidence,
    kept: &NewestRows,
    result: &FileBackend,
    repaired: &mut Repaired,
) {
    let (reached, last_kept) = (evidence.rows.last_put(), evidence.last_kept);
    let loss = if repaired.chosen_history.is_some() {
        Some(say!("the database and the WAL have different histories, and one of them is left out"))
    } else if reached > last_kept {
        let loss = say!(
            "the database had reached revision {reached}, but the result ends at revision {last_kept}"
        );
        if repaired.discarded.is_empty() {
            repaired.discarded.push(loss.clone());
        }
        Some(loss)
    } else if sequence::has_repair_losses(result) {
        Some(say!("part of the database is gone, with an unknown number of keys"))
    } else {
        repaired.loss.take()
    };
    if let Status::Proved { through: Through::Entry(index), .. } = &repaired.proof.status {
        repaired
            .proof
            .notes
            .insert(0, say!("The result is what the server had at entry {}", index));
    }
    let is_estimate = !repaired.proof.is_confirmed() && repaired.source.is_none();
    let is_open = evidence.has_lost_authentication;
    let notes = [
        (!repaired.proof.is_confirmed() && is_open == Some(true))
            .then(|| say!("Authentication is now off, so anyone can read and write all keys")),
        consequences::lost_leases(kept, result),
        consequences::returned(kept, &evidence.rows, &evidence.writes, loss.is_some()),
        consequences::differing_copies(input, result),
        (is_estimate && is_open.is_none()).then(|| say!("If authentication was on, it is now off")),
    ];
    repaired.proof.notes.splice(..0, notes.into_iter().flatten());
    if let Some(loss) = loss {
        repaired.proof = std::mem::take(&mut repaired.proof).with_loss(loss);
    }
}

/// Whether the database may come from elsewhere. etcd then serves a mix of two histories, which has more keys than either
/// and is no better. A member's own database lists it, has applied some of a purged WAL, and ends with one of its writes.
fn may_be_restored(input: &DataDir, writes: &KeyWrites) -> bool {
    let index = input.backend().and_then(|file| file.consistent_index()).unwrap_or(0);
    let first = log_outline(input).first().map_or(0, |first| first.index);
    let is_logged = input.backend().ok().and_then(|file| Newest::of(&file)).is_some_and(
        |Newest { kv, .. }| {
            writes.of_key(&kv.key).iter().any(|write| write.value() == Some(&kv.value))
        },
    );
    !is_logged || !(2..=index).contains(&first) || !members::is_listed(input)
}

/// Fails if etcd starts from the input, and fewer of its keys are behind.
fn compare_with_server(
    input: &DataDir,
    release: Release,
    evidence: &Evidence,
    behind: &BTreeMap<&Bytes, Behind>,
) -> Result<(), RepairError> {
    let Some(served) = verify::served_state(input, release) else { return Ok(()) };
    let served = NewestRows::of(served.store().backend());
    let without_repair = evidence.behind(&served);
    // A write that may have been denied is certain too, if etcd serves it after the result's last row.
    let is_later = |key: &&Bytes| {
        !without_repair.contains_key(key)
            && served.get(key).is_some_and(|row| row.revision.main > evidence.last_kept)
    };
    let ours = behind.iter().filter(|(key, one)| **one == Behind::Certainly || is_later(key));
    if ours.count() <= without_repair.values().filter(|one| **one == Behind::Certainly).count() {
        return Ok(());
    }
    let is_worse = |key: &&Bytes| without_repair.get(key) < behind.get(key);
    let keys: Vec<&Bytes> = behind.keys().copied().filter(is_worse).collect();
    Err(RepairError::Worse(named(&keys)))
}

fn report(
    behind: &BTreeMap<&Bytes, Behind>,
    kept: &NewestRows,
    has_losses: bool,
    repaired: &mut Repaired,
) {
    let (mut missing, mut older, mut doubtful) = (Vec::new(), Vec::new(), Vec::new());
    for (key, behind) in behind {
        match behind {
            Behind::Certainly if has_losses && kept.value(key).is_none() => missing.push(*key),
            Behind::Certainly if has_losses => older.push(*key),
            // An intact database outranks this check: etcd may have skipped an entry, or a restore may have undone it.
            Behind::Certainly | Behind::Perhaps => doubtful.push(*key),
        }
    }
    if missing.len() + older.len() > 0 {
        repaired.loss.get_or_insert_with(|| say!("keys are missing or have old values"));
    }
    repaired.discarded.extend(lines(&missing).map(|keys| say!("these keys: {keys}")));
    repaired
        .discarded
        .extend(lines(&older).map(|keys| say!("the newest values of these keys: {keys}")));
    repaired.warnings.extend(lines(&doubtful).map(|keys| {
        say!("check these keys, for which the input has a write that the result lacks: {keys}")
    }));
}

fn lines<'a>(keys: &'a [&Bytes]) -> impl Iterator<Item = Phrase> + 'a {
    let (listed, rest) = keys.split_at(keys.len().min(NAMED_MAX - KEYS_PER_LINE));
    let lines = listed
        .chunks(KEYS_PER_LINE)
        .map(|line| Phrase::list(line.iter().map(|key| excerpt_up_to(key, KEY_BYTES_SHOWN))));
    lines.chain((!rest.is_empty()).then(|| named(rest)))
}

impl Evidence {
    fn of(input: &DataDir, scan: &Scan, result: &State) -> Evidence {
        let backend = result.store().backend();
        let (mut entries, _, is_lone) = read_log(input, scan);
        let applied = result.applied_index();
        let has_last_entry = entries.keys().next_back() >= Some(&applied);
        let mut last = i64::MAX;
        if !is_lone {
            let uncommitted = entries.split_off(&applied.max(scan.commit).saturating_add(1));
            // An interrupted commit can have rows of entries that the result keeps in its WAL.
            if !uncommitted.is_empty() {
                last = result.store().revision();
            }
        }
        let (rows, entries) =
            (rows_of(input, backend, last), entries.values().cloned().collect::<Vec<_>>());
        let may_refuse = may_have_refused(backend, &entries);
        let stored = rows.live().take_while(|_| !entries.is_empty());
        let writes = KeyWrites::of(entries.iter().cloned(), stored, may_refuse);
        Evidence {
            rows,
            writes,
            compacted: compacted(backend),
            last_kept: result.store().revision(),
            has_last_entry,
            lacks_rows: sequence::has_repair_losses(backend),
            has_lost_authentication: consequences::has_lost_authentication(
                input, &entries, backend,
            ),
        }
    }

    /// The keys that are behind in a store.
    fn behind(&self, store: &NewestRows) -> BTreeMap<&Bytes, Behind> {
        let in_pages = self
            .rows
            .live()
            .filter(|(key, row)| store.lacks(key, row.revision) && store.value(key) != row.value);
        let in_pages = in_pages.map(|(key, row)| {
            let is_certain = row.revision.main > self.compacted || store.value(key).is_some();
            (key, if is_certain { Behind::Certainly } else { Behind::Perhaps })
        });
        let in_log = self
            .writes
            .iter()
            .filter_map(|(key, writes)| Some((key, self.in_log(key, writes, store)?)));
        let mut found = BTreeMap::new();
        for (key, behind) in in_pages.chain(in_log) {
            let is_deleted = store.value(key).is_none() && self.writes.may_be_deleted(key);
            let behind = if is_deleted { self.after_deletion(key) } else { Some(behind) };
            found.extend(behind.max(found.get(key).copied()).map(|behind| (key, behind)));
        }
        found
    }

    /// Judges a missing key that the WAL may have deleted. Its last put may have come later, have another lease, or
    /// make the deletion's comparison fail.
    fn after_deletion(&self, key: &[u8]) -> Option<Behind> {
        let writes = self.writes.of_key(key);
        let (put, later) =
            writes[writes.iter().rposition(|write| write.put.is_some())?..].split_first()?;
        let deletes = |write: &KeyWrite| {
            write.revoked.is_none_or(|lease| put.may_attach(lease))
                && write.previous.is_none_or(|it| put.previous.is_some_and(|earlier| earlier < it))
        };
        (!later.iter().any(deletes)).then_some(Behind::Perhaps)
    }

    /// Looks for a put after the one that wrote the key's value in `store`.
    fn in_log(&self, key: &[u8], writes: &[KeyWrite], store: &NewestRows) -> Option<Behind> {
        let row = store.get(key).filter(|row| row.value.is_some());
        let (value, modified) = row.map_or((None, 0), |row| (row.value, row.revision.main));
        let is_stored =
            |write: &&KeyWrite| value.is_some() && write.value().map(|it| digest(it)) == value;
        let later = writes
            .iter()
            .rev()
            .take_while(|write| !is_stored(write))
            .filter(|write| write.put.is_some());
        // Among the writes that compare with the stored revision, only the first one succeeds.
        let next = writes.iter().find(|write| modified > 0 && write.previous == Some(modified));
        let judge = |write: &KeyWrite| {
            let is_last = self.has_last_entry && !self.writes.has_gap_after(write);
            match write.previous {
                Some(previous) if previous < modified => None,
                Some(previous)
                    if previous == modified && next.is_some_and(|it| it.index != write.index) =>
                {
                    None
                }
                Some(previous) if previous == modified && is_last => Some(Behind::Certainly),
                None if write.is_unconditional && is_last => Some(Behind::Certainly),
                // The stored row may come from an entry that the WAL has lost.
                Some(_) | None => (is_last || self.lacks_rows || store.get(key).is_none())
                    .then_some(Behind::Perhaps),
            }
        };
        let replaced = next.filter(|next| !is_stored(next)).map(|_| Behind::Perhaps);
        later.filter_map(judge).max().max(replaced)
    }
}

/// The valid rows up to revision `last` in all pages of the input.
fn rows_of(input: &DataDir, result: &FileBackend, last: i64) -> NewestRows {
    let mut rows = NewestRows::default();
    for file in database_files(input) {
        each_row_of_any_commit(&file, &mut |name, row| {
            if revision_of(name, row).is_some_and(|revision| revision <= last) {
                // Damage can change a row's key. That is no evidence of another key.
                let corrected =
                    result.get(Bucket::Key, name).filter(|kept| kept.len() == row.len());
                rows.take(name, corrected.as_deref().unwrap_or(row));
            }
        });
    }
    rows
}
