//! What a backend with damaged pages still holds, in memory, and what it held besides.

use std::ops::RangeInclusive;

use bytes::Bytes;
use phrase::{Phrase, Say, say};
use prost::Message as _;

use super::alignment::main_of;
use super::backend::check_pair;
use super::verify::is_a_bit_away;
use super::{BackendError, BackendFile};
use crate::bolt::{self, Problem, Salvaged};
use crate::mvcc::{Backend as _, Bucket, FileBackend, Revision, Rules, Store};
use crate::proto::mvccpb::KeyValue;

/// Losses of a bucket that are listed one by one.
const SHOWN: usize = 100;

/// Something that a backend contained and that cannot be read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Loss {
    path: String,
    held: Held,
    /// What is wrong where it was.
    wrong: Phrase,
}

#[derive(Debug, Clone, PartialEq, Eq)]
enum Held {
    /// The first and the last one; the last is unknown after the last revision that can be read.
    Revisions(i64, Option<i64>),
    PartOfRevision(i64),
    Keys(Bucket),
    More(u64, Bucket),
    /// What leads to the pages.
    Tree,
}

impl Held {
    /// The revisions of which some are lost.
    fn revisions(&self) -> Option<RangeInclusive<i64>> {
        match self {
            Held::Revisions(from, to) => Some(*from..=to.unwrap_or(i64::MAX)),
            Held::PartOfRevision(one) => Some(*one..=*one),
            Held::Keys(_) | Held::More(..) | Held::Tree => None,
        }
    }
}

impl Loss {
    /// Whether revisions are all that is lost.
    pub(super) fn is_of_revisions(&self) -> bool {
        matches!(
            self.held,
            Held::Revisions(..) | Held::PartOfRevision(_) | Held::More(_, Bucket::Key)
        )
    }

    /// Whether the keys up to a revision are as if nothing were lost.
    pub(super) fn is_behind(&self, revision: i64) -> bool {
        match self.held {
            Held::Revisions(from, _) => from > revision,
            Held::PartOfRevision(one) => one > revision,
            Held::Keys(_) => true,
            Held::More(_, bucket) => bucket != Bucket::Key,
            Held::Tree => false,
        }
    }

    /// What is still lost when all revisions up to `last` are there again; `is_end` if there are none
    /// behind that.
    pub(super) fn beyond(mut self, last: i64, is_end: bool) -> Option<Loss> {
        let is_gone = match &mut self.held {
            Held::Revisions(from, to) => {
                *from = (*from).max(last.saturating_add(1));
                to.map_or(is_end, |to| to <= last)
            }
            Held::PartOfRevision(one) => *one <= last,
            Held::More(_, Bucket::Key) => is_end,
            Held::Keys(_) | Held::More(..) | Held::Tree => false,
        };
        (!is_gone).then_some(self)
    }
}

impl Say for Loss {
    fn say(&self) -> Phrase {
        let Loss { path, held, wrong } = self;
        match held {
            Held::Revisions(from, Some(to)) => {
                say!("{path}: revisions {from} to {to}: {wrong}")
            }
            Held::Revisions(from, None) => say!("{path}: revisions {from} and later: {wrong}"),
            Held::PartOfRevision(one) => say!("{path}: part of revision {one}: {wrong}"),
            Held::Keys(bucket) => {
                say!("{path}: keys in bucket {}: {wrong}", bucket.name())
            }
            Held::Tree => say!(
                "{path}: the root page. Revisions were salvaged from all other pages, so deleted and compacted \
                 keys may reappear. Leases, alarms, users and roles are lost"
            ),
            Held::More(count, bucket) => {
                say!("{path}: {count} more losses in bucket {}", bucket.name())
            }
        }
    }
}

/// The store that can be made of what is readable, and what is lost. An error where the names of the
/// buckets are, or what tells the last entry that is in it.
pub(super) fn salvage(
    file: &BackendFile,
    rules: Rules,
) -> Result<(Store<FileBackend>, Vec<Loss>), BackendError> {
    // Without it the next entry of the log is unknown.
    file.consistent_index()?;
    let (mut backend, mut lost) = (FileBackend::default(), Vec::new());
    for bucket in Bucket::ALL {
        let found = named(&file.file().root(), bucket.name().as_bytes());
        let Some(found) = found.map_err(|problem| file.damage(problem))? else {
            // Servers make all of them when they start.
            lost.push((Held::Keys(bucket), say!("the bucket is missing")));
            continue;
        };
        let mut losses = Losses { bucket, before: 0, open: Vec::new(), held: Vec::new(), more: 0 };
        found.salvage(&mut |next| match next {
            Salvaged::Lost(problem) => {
                losses.note(say!("page {}: {}", problem.page, problem.fault));
            }
            Salvaged::Pair(key, value) => {
                let value = Bytes::copy_from_slice(value);
                match check_pair(bucket, key, &value) {
                    Ok(()) => {
                        losses.end_at(Some(key));
                        backend.put(bucket, key, value);
                    }
                    Err(detail) => {
                        let kept =
                            with_possible_version(key, &value).filter(|_| bucket == Bucket::Key);
                        losses.note(if kept.is_some() {
                            say!("{detail}; kept with a lower version")
                        } else {
                            detail
                        });
                        if let Some(value) = kept {
                            backend.put(bucket, key, value);
                        }
                    }
                }
            }
        });
        losses.end_at(None);
        lost.append(&mut losses.held);
        lost.extend((losses.more > 0).then(|| (Held::More(losses.more, bucket), Phrase::new())));
    }
    regain(file, &mut backend, &mut lost);
    lost.extend(impossible(&mut backend).into_iter().map(|revision| {
        (Held::PartOfRevision(revision), say!("it puts and deletes the same key"))
    }));
    let path = || file.path().to_owned();
    let store = Store::restore(backend, rules);
    let store = store.map_err(|error| BackendError::Restore { path: path(), error })?;
    let placed = |(held, wrong)| Loss { path: path(), held, wrong };
    Ok((store, lost.into_iter().map(placed).collect()))
}

/// The bucket of a name, or else of one that is a bit away.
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

/// The store that the revisions make that lie anywhere in a file whose tree is lost: none ever changes, so
/// that those of older pages are as good. Nothing if there are none.
pub(super) fn strewn(file: &BackendFile, rules: Rules) -> Option<(Store<FileBackend>, Vec<Loss>)> {
    let mut backend = FileBackend::default();
    file.file().each_strewn(&mut |key, value| {
        if revision_of(key, value).is_some() {
            backend.put(Bucket::Key, key, Bytes::copy_from_slice(value));
        }
    });
    impossible(&mut backend);
    let store = Store::restore(backend, rules).ok().filter(|store| !store.index().is_empty())?;
    let loss = Loss { path: file.path().to_owned(), held: Held::Tree, wrong: Phrase::new() };
    Some((store, vec![loss]))
}

/// Takes out deletions that stand where something was put: their rows do not say which revision they are of, so that
/// a flipped bit moves them anywhere.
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

/// The revision of a row that is one by all signs.
fn revision_of(key: &[u8], value: &[u8]) -> Option<i64> {
    let stored = Revision::from_bytes(key)?;
    let main = stored.revision.main;
    let names_itself =
        |kv: KeyValue| !kv.key.is_empty() && (stored.tombstone || kv.mod_revision == main);
    let is_sound = check_pair(Bucket::Key, key, &Bytes::copy_from_slice(value)).is_ok();
    (is_sound && KeyValue::decode(value).is_ok_and(names_itself)).then_some(main)
}

/// The revision that a row's value names, if its key is a bit away from that.
fn revision_but_for_a_bit(key: &[u8], value: &[u8]) -> Option<i64> {
    let stored = Revision::from_bytes(key).filter(|stored| !stored.tombstone)?;
    let kv = KeyValue::decode(value).ok().filter(|kv| !kv.key.is_empty())?;
    let is_near = (kv.mod_revision ^ stored.revision.main).count_ones() == 1;
    is_near.then_some(kv.mod_revision)
}

/// The row with a version that there can be, if its number has a bit too many.
fn with_possible_version(key: &[u8], value: &Bytes) -> Option<Bytes> {
    let kv = KeyValue::decode(value.clone()).ok()?;
    let version = kv.version & !(1 << kv.version.checked_ilog2()?);
    let value = KeyValue { version: version.max(1), ..kv }.encode_to_vec().into();
    check_pair(Bucket::Key, key, &value).is_ok().then_some(value)
}

/// A row's key with this for its main revision.
fn renamed(key: &[u8], main: i64) -> Vec<u8> {
    [&main.to_be_bytes()[..], &key[8..]].concat()
}

/// Takes revisions that were lost with the way to them from wherever they lie. Free pages hold what was
/// there before, and which are free is not told: a compaction may have removed it.
fn regain(file: &BackendFile, backend: &mut FileBackend, lost: &mut [(Held, Phrase)]) {
    let ranges: Vec<Option<RangeInclusive<i64>>> =
        lost.iter().map(|(held, _)| held.revisions()).collect();
    if ranges.iter().all(Option::is_none) {
        return;
    }
    let mut found = vec![0_u64; lost.len()];
    file.file().each_strewn(&mut |key, value| {
        // One that is in its place was not moved.
        let is_moved = || backend.get(Bucket::Key, key).is_none();
        let moved = || revision_but_for_a_bit(key, value).filter(|_| is_moved());
        let named = revision_of(key, value).or_else(moved);
        let Some(main) = named else { return };
        let holds = |range: &Option<RangeInclusive<i64>>| {
            range.as_ref().is_some_and(|range| range.contains(&main))
        };
        let Some(place) = ranges.iter().position(holds) else { return };
        let key = renamed(key, main);
        if backend.get(Bucket::Key, &key).is_none() {
            backend.put(Bucket::Key, &key, Bytes::copy_from_slice(value));
            found[place] += 1;
        }
    });
    for ((_, wrong), count) in lost.iter_mut().zip(found).filter(|(_, count)| *count > 0) {
        *wrong = say!(
            "{wrong}; salvaged {count} revisions from other pages. Others may be missing, and deleted and \
             compacted keys may reappear"
        );
    }
}

/// What a bucket has lost, told by the revisions around it where it has some.
struct Losses {
    bucket: Bucket,
    /// The last revision that was read.
    before: i64,
    /// What is wrong since.
    open: Vec<Phrase>,
    held: Vec<(Held, Phrase)>,
    /// Losses beyond those that are listed.
    more: u64,
}

impl Losses {
    fn note(&mut self, wrong: Phrase) {
        if self.held.len() + self.open.len() < SHOWN {
            self.open.push(wrong);
        } else {
            self.more += 1;
        }
    }

    /// Something can be read again, or it is the end.
    fn end_at(&mut self, key: Option<&[u8]>) {
        let revision = key.and_then(Revision::from_bytes).map(|stored| stored.revision.main);
        let (from, to) = (self.before + 1, revision.map(|next| next - 1));
        for wrong in self.open.drain(..) {
            let held = match (self.bucket, to) {
                (Bucket::Key, Some(to)) if to < from => Held::PartOfRevision(self.before),
                (Bucket::Key, to) => Held::Revisions(from, to),
                _ => Held::Keys(self.bucket),
            };
            self.held.push((held, wrong));
        }
        self.before = revision.unwrap_or(self.before);
    }
}
