//! Salvages the readable contents of a damaged backend into memory, and lists what was lost.

use std::collections::BTreeMap;
use std::ops::{ControlFlow, RangeInclusive};

use bytes::Bytes;
use phrase::{Phrase, say};
use prost::Message as _;

use super::{gaps, twin_rows};
use crate::read::backend::check_pair;
use crate::read::leaves::{each_row, revision_of};
use crate::read::rows::{is_a_bit_away, main_of, mark};
use crate::state::loss::{Loss, LostData};
use crate::{BackendError, BackendFile};
use bolt::{self, Fault, Problem, Salvaged};
use etcd::mvcc::store::FINISHED_COMPACT_REVISION;
use etcd::mvcc::{Backend as _, Bucket, FileBackend, Revision, Rules, Store};
use etcd::proto::mvccpb::KeyValue;

/// Maximum number of losses to list for each bucket.
pub(super) const SHOWN: usize = 100;

/// Builds a store from the readable data and returns it with the losses. Fails if the root bucket or the consistent
/// index is unreadable.
pub(super) fn salvage(
    file: &BackendFile,
    rules: Rules,
) -> Result<(Store<FileBackend>, Vec<Loss>), BackendError> {
    salvage_tree(file, rules, false)
}

/// Like `salvage`. A tree that `is_stale` may lack its first and last rows without a gap that shows it.
pub(super) fn salvage_tree(
    file: &BackendFile,
    rules: Rules,
    is_stale: bool,
) -> Result<(Store<FileBackend>, Vec<Loss>), BackendError> {
    // Without the consistent index, the next WAL entry to apply is unknown.
    file.consistent_index()?;
    let (mut backend, mut lost) = (FileBackend::default(), Vec::new());
    for bucket in Bucket::ALL {
        let found = named(&file.file().root(), bucket.name().as_bytes());
        let Some(found) = found.map_err(|problem| file.damage(problem))? else {
            // A server creates all buckets at startup.
            let held = if bucket == Bucket::Key {
                LostData::Revisions(2, None)
            } else {
                LostData::Keys(bucket)
            };
            lost.push((held, say!("the bucket is missing")));
            continue;
        };
        let mut losses = Losses { bucket, before: 0, open: Vec::new(), held: Vec::new(), more: 0 };
        found.salvage(&mut |next| match next {
            Salvaged::Lost(problem) => losses.note(described(&problem)),
            Salvaged::Pair(key, value) => take_pair(&mut backend, &mut losses, key, value),
        });
        losses.end_at(None);
        lost.append(&mut losses.held);
        lost.extend(
            (losses.more > 0).then(|| (LostData::More(losses.more, bucket), Phrase::new())),
        );
    }
    for twin in twin_rows::separate(file, &mut backend) {
        let is_near = |range: RangeInclusive<i64>| {
            twin.abs_diff(*range.start()).max(twin.abs_diff(*range.end())) <= 1
        };
        lost.retain(|(held, _)| !held.revisions().is_some_and(is_near));
    }
    regain(file, &mut backend, &mut lost);
    note_cut_revisions(&backend, &mut lost);
    let mut gaps = gaps::find(file, &backend, &lost, is_stale);
    regain(file, &mut backend, &mut gaps);
    lost.append(&mut gaps);
    lost.extend(impossible(&mut backend).into_iter().map(|revision| {
        (LostData::PartOfRevision(revision), say!("a deletion has the same revision as a put"))
    }));
    let path = || file.path().to_owned();
    let store = Store::restore(backend, rules);
    let store = store.map_err(|error| BackendError::Restore { path: path(), error })?;
    let placed = |(held, wrong)| Loss { path: path(), held, wrong };
    Ok((store, lost.into_iter().map(placed).collect()))
}

/// Stores a pair if it is valid, and otherwise notes its loss.
fn take_pair(backend: &mut FileBackend, losses: &mut Losses, key: &[u8], value: &[u8]) {
    let (bucket, value) = (losses.bucket, Bytes::copy_from_slice(value));
    // A row with a wrong revision must not bound a loss.
    if bucket == Bucket::Key && is_moved_tombstone(backend, key) {
        return losses.note(say!("a deletion has the same revision as a put"));
    }
    // A flipped bit has moved it before its predecessor, which then seemed to be out of order.
    if !losses.open.is_empty() && revision_but_for_a_bit(key, &value) > Some(main_of(key)) {
        return;
    }
    let Err(detail) = check_pair(bucket, key, &value) else {
        losses.end_at(Some(key));
        return backend.put(bucket, key, value);
    };
    match with_possible_version(key, &value).filter(|_| bucket == Bucket::Key) {
        Some(kept) => {
            losses.note(say!("{detail}; kept with a lower version"));
            backend.put(bucket, key, kept);
        }
        None => losses.note(detail),
    }
}

fn described(Problem { page, fault, .. }: &Problem) -> Phrase {
    let wrong = say!("page {page}: {fault}");
    if matches!(fault, Fault::ElementOutOfPage { .. }) {
        return say!("{wrong}; a damaged count may also list elements that never existed");
    }
    wrong
}

/// Adds that a loss may have begun within the revision before it, if the store has revisions with several rows.
fn note_cut_revisions(backend: &FileBackend, lost: &mut [(LostData, Phrase)]) {
    let mut has_several_rows = false;
    backend.each(Bucket::Key, &mut |key, _| {
        has_several_rows |= Revision::from_bytes(key).is_some_and(|stored| stored.revision.sub > 0);
    });
    for (held, wrong) in lost.iter_mut().filter(|_| has_several_rows) {
        if let LostData::Revisions(from @ 3.., _) = held {
            *wrong = say!("{wrong}; the end of revision {} may be lost too", *from - 1);
        }
    }
}

/// Finds a bucket by name, or by a name that differs in one bit.
fn named<'a>(root: &bolt::Bucket<'a>, name: &[u8]) -> Result<Option<bolt::Bucket<'a>>, Problem> {
    let found = root.bucket(name);
    if let Ok(Some(_)) = found {
        return found;
    }
    let mut cursor = root.cursor();
    while let Ok(Some(item)) = cursor.next() {
        if item.is_bucket && is_a_bit_away(&item.key, name) {
            return cursor.bucket();
        }
    }
    found
}

/// Builds a store from the revisions in all leaf pages, for a file whose tree is lost. Revisions never change, so
/// copies in free pages are valid too. Returns `None` if there are no revisions.
pub(super) fn scan_leaves(
    file: &BackendFile,
    rules: Rules,
) -> Option<(Store<FileBackend>, Vec<Loss>)> {
    let mut backend = FileBackend::default();
    each_row(file, &mut |key, value| {
        if revision_of(key, value).is_some() {
            backend.put(Bucket::Key, key, Bytes::copy_from_slice(value));
        }
    });
    impossible(&mut backend);
    let store = Store::restore(backend, rules).ok().filter(|store| !store.index().is_empty())?;
    let loss = Loss { path: file.path().to_owned(), held: LostData::Tree, wrong: Phrase::new() };
    Some((store, vec![loss]))
}

fn is_moved_tombstone(backend: &FileBackend, key: &[u8]) -> bool {
    let tombstone = Revision::from_bytes(key).filter(|stored| stored.tombstone);
    tombstone.is_some_and(|stored| backend.get(Bucket::Key, &stored.revision.to_bytes()).is_some())
}

/// Removes tombstones that have the same revision as a put. A tombstone's value does not contain its revision, so a
/// flipped bit in its key can move it anywhere.
fn impossible(backend: &mut FileBackend) -> Vec<i64> {
    let (mut found, mut before) = (Vec::new(), Vec::new());
    backend.each(Bucket::Key, &mut |key, _| {
        let is_moved = !before.is_empty() && key.starts_with(&before);
        found.extend(is_moved.then(|| key.to_vec()));
        before.clear();
        before.extend_from_slice(key);
    });
    for key in &found {
        backend.delete(Bucket::Key, key);
    }
    found.iter().map(|key| main_of(key)).collect()
}

/// Returns the revision in a row's value if the row's key differs from it in one bit.
fn revision_but_for_a_bit(key: &[u8], value: &[u8]) -> Option<i64> {
    let stored = Revision::from_bytes(key).filter(|stored| !stored.tombstone)?;
    let kv = KeyValue::decode(value).ok().filter(|kv| !kv.key.is_empty())?;
    let is_near = (kv.mod_revision ^ stored.revision.main).count_ones() == 1;
    is_near.then_some(kv.mod_revision)
}

/// Clears the highest bit of an impossible version, if that makes the row valid.
fn with_possible_version(key: &[u8], value: &Bytes) -> Option<Bytes> {
    let kv = KeyValue::decode(value.clone()).ok()?;
    let version = kv.version & !(1 << kv.version.checked_ilog2()?);
    let value = KeyValue { version: version.max(1), ..kv }.encode_to_vec().into();
    check_pair(Bucket::Key, key, &value).is_ok().then_some(value)
}

/// Replaces the main revision in a row's key.
fn renamed(key: &[u8], main: i64) -> Vec<u8> {
    [&main.to_be_bytes()[..], &key[8..]].concat()
}

/// Recovers revisions under a damaged branch by scanning all leaf pages. Free pages cannot be told apart and hold old
/// data, so compacted revisions may reappear.
fn regain(file: &BackendFile, backend: &mut FileBackend, lost: &mut [(LostData, Phrase)]) {
    let ranges: Vec<Option<RangeInclusive<i64>>> =
        lost.iter().map(|(held, _)| held.revisions()).collect();
    if ranges.iter().all(Option::is_none) {
        return;
    }
    let mut regained = BTreeMap::new();
    for key in replace_misplaced(file, backend) {
        let is_before = |range: &Option<RangeInclusive<i64>>| {
            range.as_ref().is_some_and(|it| *it.start() <= main_of(&key))
        };
        let place = ranges.iter().rposition(is_before);
        regained.extend(place.map(|place| (key, place)));
    }
    each_row(file, &mut |key, value| {
        // A row that is already in the backend was not moved.
        let is_moved = || backend.get(Bucket::Key, key).is_none();
        let moved = || revision_but_for_a_bit(key, value).filter(|_| is_moved());
        let named = revision_of(key, value).or_else(moved);
        let Some(main) = named else { return };
        // A loss can begin within the revision before its range.
        let is_later_row = Revision::from_bytes(key).is_some_and(|stored| stored.revision.sub > 0);
        let holds = |range: &Option<RangeInclusive<i64>>| {
            let begins_within = |range: &RangeInclusive<i64>| *range.start() - 1 == main;
            range
                .as_ref()
                .is_some_and(|it| it.contains(&main) || (is_later_row && begins_within(it)))
        };
        let Some(place) = ranges.iter().position(holds) else { return };
        let key = renamed(key, main);
        if backend.get(Bucket::Key, &key).is_none() {
            backend.put(Bucket::Key, &key, Bytes::copy_from_slice(value));
            regained.insert(key, place);
        }
    });
    remove_compacted(backend, &mut regained);
    let mut found = vec![0_u64; lost.len()];
    for place in regained.into_values() {
        found[place] += 1;
    }
    for ((_, wrong), count) in lost.iter_mut().zip(found).filter(|(_, count)| *count > 0) {
        *wrong = say!(
            "{wrong}; salvaged {count} revisions from other pages. Others may be missing, and deleted and \
             compacted keys may reappear"
        );
    }
}

/// Puts back each valid row whose place an invalid row has taken, and returns their keys. A flipped bit can give a row
/// the key of its neighbor, which then seems to be out of order.
fn replace_misplaced(file: &BackendFile, backend: &mut FileBackend) -> Vec<Vec<u8>> {
    let mut replaced = Vec::new();
    each_row(file, &mut |key, value| {
        let is_invalid = |stored: &Bytes| stored != value && revision_of(key, stored).is_none();
        let invalid = backend.get(Bucket::Key, key).filter(is_invalid);
        let Some(invalid) = invalid.filter(|_| revision_of(key, value).is_some()) else { return };
        backend.put(Bucket::Key, key, Bytes::copy_from_slice(value));
        replaced.push(key.to_vec());
        let own = revision_but_for_a_bit(key, &invalid).map(|main| renamed(key, main));
        if let Some(own) = own.filter(|own| backend.get(Bucket::Key, own).is_none()) {
            backend.put(Bucket::Key, &own, invalid);
        }
    });
    replaced
}

/// Removes the `regained` rows that a finished compaction had removed, because their key has a newer compacted row.
fn remove_compacted(backend: &mut FileBackend, regained: &mut BTreeMap<Vec<u8>, usize>) {
    let end =
        Revision::new(mark(backend, FINISHED_COMPACT_REVISION).saturating_add(1), 0).to_bytes();
    let (mut newest, mut superseded) = (BTreeMap::new(), Vec::new());
    backend.scan(Bucket::Key, &[], Some(&end), &mut |name, row| {
        let key = KeyValue::decode(row).unwrap_or_default().key;
        superseded.extend(newest.insert(key, name.to_vec()));
        ControlFlow::Continue(())
    });
    for name in superseded.iter().filter(|name| regained.remove(*name).is_some()) {
        backend.delete(Bucket::Key, name);
    }
}

/// The losses of a bucket. In the `key` bucket, the neighboring revisions bound each loss.
struct Losses {
    bucket: Bucket,
    /// The last revision that was read.
    before: i64,
    /// The damage found since that revision.
    open: Vec<Phrase>,
    held: Vec<(LostData, Phrase)>,
    /// The number of losses that are not listed.
    more: u64,
}

impl Losses {
    fn note(&mut self, wrong: Phrase) {
        // One range of revisions is one loss, however many damaged elements it has.
        if self.bucket == Bucket::Key && !self.open.is_empty() {
            return;
        }
        if self.held.len() + self.open.len() < SHOWN {
            self.open.push(wrong);
        } else {
            self.more += 1;
        }
    }

    /// Closes the open losses at the next readable key, or at the end of the bucket.
    fn end_at(&mut self, key: Option<&[u8]>) {
        let next = key.and_then(Revision::from_bytes).map(|stored| stored.revision);
        let revision = next.map(|next| next.main);
        // A next row that is not the first of its revision shows that the others are lost.
        let (from, to) = (self.before + 1, next.map(|next| next.main - i64::from(next.sub == 0)));
        for wrong in self.open.drain(..) {
            let held = match (self.bucket, to) {
                (Bucket::Key, Some(to)) if to < from => LostData::PartOfRevision(self.before),
                (Bucket::Key, Some(to)) if to == from && revision == Some(to) => {
                    LostData::PartOfRevision(to)
                }
                (Bucket::Key, to) => LostData::Revisions(from, to),
                _ => LostData::Keys(self.bucket),
            };
            self.held.push((held, wrong));
        }
        self.before = revision.unwrap_or(self.before);
    }
}
