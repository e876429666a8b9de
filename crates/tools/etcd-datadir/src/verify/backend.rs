//! Reads a backend as a real server does at startup, including the order in which it encounters revisions.
//!
//! If the pages are consistent, values stay in the file and only the keys that the caller selects are indexed. If pages
//! are out of order but the server would still start, the store is built in memory from the revisions that it would
//! read.

use std::ops::Range;

use bytes::Bytes;
use ordered::SharedMap;
use phrase::{say, text};
use prost::Message as _;

use super::mapped::{MappedFile, Pair, Root};
use super::walk::{self, Position, Tree, Trees, Visit};
use super::{FatalExit, Release, Rule};
use crate::read::backend::contents::{REVISION_END, check_row};
use crate::read::members::Rows;
use crate::{BackendFile, DataDir, DataFile};
use etcd::membership::Cluster;
use etcd::mvcc::{Backend as _, Bucket, FileBackend, MvccError, Revision, Store};
use etcd::proto::authpb::User;
use etcd::proto::mvccpb::KeyValue;
use etcd::proto::strict;

/// The number of revisions that a restore reads at a time.
const CHUNK: u64 = 10_000;
/// Maximum number of revisions of each kind to list.
const LISTED: usize = 1000;

/// A backend that bbolt has opened.
#[derive(Debug, Clone)]
pub(super) struct Opened {
    pub(super) path: String,
    /// `None` if the file is missing or empty, in which case bbolt creates a new database.
    pub(super) mapped: Option<(MappedFile, Tree)>,
    /// Whether there was a file.
    pub(super) exists: bool,
    /// The trees that were walked while opening the file.
    trees: Trees,
    /// Whether all pages are consistent, if that is known. Servers do not check this.
    is_whole: Option<bool>,
}

/// The result of a restore.
pub(super) struct Restored {
    pub(super) store: Store<FileBackend>,
    /// The server's current revision. It can exceed the bounds that `store` allows.
    pub(super) revision: i64,
    /// Revisions in the file that the server does not read.
    pub(super) hidden: RevisionSample,
    /// Revisions that the server indexes but cannot find by search. Reading one crashes the server.
    pub(super) deadly: RevisionSample,
}

/// A count of revisions, with the first few.
#[derive(Debug, Default)]
pub(super) struct RevisionSample {
    /// The first [`LISTED`] revisions.
    pub(super) shown: Vec<Pair>,
    /// The total number.
    pub(super) count: usize,
}

impl RevisionSample {
    fn take(&mut self, pair: &Pair) {
        self.count += 1;
        if self.shown.len() < LISTED {
            self.shown.push(pair.detached());
        }
    }

    /// Whether `shown` contains a key.
    pub(super) fn has(&self, key: &[u8]) -> bool {
        self.shown.iter().any(|pair| pair.key[..] == *key)
    }
}

impl Opened {
    /// Records the result of an earlier page check.
    pub(super) fn known(self, is_whole: Option<bool>) -> Opened {
        Opened { is_whole, ..self }
    }

    /// Whether opening the file has already read all pairs.
    pub(super) fn is_walked(&self) -> bool {
        !self.trees.is_empty()
    }

    /// Opens the file at `path`.
    pub(super) fn open(
        directory: &DataDir,
        path: &str,
        release: Release,
    ) -> Result<Opened, FatalExit> {
        let file = directory.files().iter().find(|file| file.path == path);
        Opened::open_file(path, file, release).map_err(|exit| exit.in_file(path))
    }

    fn open_file(
        path: &str,
        file: Option<&DataFile>,
        release: Release,
    ) -> Result<Opened, FatalExit> {
        let exists = file.is_some();
        let mapped = match file {
            Some(file) => MappedFile::open(file, release)?,
            None => None,
        };
        let mut trees = Trees::new();
        let mapped = mapped
            .map(|mapped| {
                // With a stored freelist, bbolt skips the walk.
                if mapped.meta().freelist.is_none() {
                    trees = walk::free_pages(&mapped)?;
                } else {
                    free_list(&mapped)?;
                }
                let top = match trees.get(&mapped.meta().root) {
                    Some(top) => top.clone(),
                    None => Tree::top(&mapped)?,
                };
                Ok::<_, FatalExit>((mapped, top))
            })
            .transpose()?;
        Ok(Opened { path: path.into(), mapped, exists, trees, is_whole: None })
    }

    /// Opens one of etcd's buckets. A server creates missing buckets, which fails if a plain value has that name.
    fn tree(&self, name: &str) -> Result<Option<(&MappedFile, Tree)>, FatalExit> {
        let Some((mapped, top)) = &self.mapped else { return Ok(None) };
        let Some(pair) = top.pair(mapped, name.as_bytes())? else { return Ok(None) };
        if !pair.is_bucket {
            let message = format!("cannot create bucket {name} (incompatible value)");
            return Err(FatalExit::at(message, pair.offset).in_file(&self.path));
        }
        Ok(Some((mapped, self.tree_at(mapped, mapped.bucket(&pair)?)?)))
    }

    /// The tree that begins at a root.
    pub(super) fn tree_at(&self, mapped: &MappedFile, root: Root) -> Result<Tree, FatalExit> {
        let known = match root {
            Root::Page(page) => self.trees.get(&page),
            Root::Inline(_) => None,
        };
        known.map_or_else(|| Tree::of(mapped, root), |tree| Ok(tree.clone()))
    }

    /// Looks up a key as bbolt's search does.
    pub(super) fn value(&self, bucket: &str, key: &str) -> Result<Option<Bytes>, FatalExit> {
        let Some((mapped, tree)) = self.tree(bucket)? else { return Ok(None) };
        let mut end = key.as_bytes().to_vec();
        end.push(0);
        let mut value = None;
        tree.range(mapped, (key.as_bytes(), &end), 1, &mut |pair| {
            value = Some(pair.value.clone());
            Ok(())
        })?;
        Ok(value)
    }

    /// The members in the database.
    pub(super) fn members(&self) -> Result<Cluster, FatalExit> {
        let mut rows = Rows::default();
        for bucket in Rows::BUCKETS {
            self.each(bucket.name(), &mut |pair| {
                let taken = rows.take(bucket, &pair.key, &pair.value);
                taken.map_err(|message| {
                    FatalExit::at(message, pair.value_offset).in_file(&self.path)
                })
            })?;
        }
        Ok(rows.cluster)
    }

    /// File offset of the consistent index.
    pub(super) fn place_of_index(&self) -> Option<u64> {
        let (mapped, tree) = self.tree("meta").ok()??;
        Some(tree.pair(mapped, b"consistent_index").ok()??.value_offset)
    }

    /// The index of the last applied entry.
    pub(super) fn consistent_index(&self) -> Result<u64, FatalExit> {
        let Some(value) = self.value("meta", "consistent_index")? else { return Ok(0) };
        let bytes = value.get(..8).and_then(|bytes| <[u8; 8]>::try_from(bytes).ok());
        let short = || {
            let message =
                format!("runtime error: index out of range [7] with length {}", value.len());
            FatalExit::new(message)
        };
        bytes.map(u64::from_be_bytes).ok_or_else(short)
    }

    /// Visits all pairs of a bucket in page order.
    fn each(&self, bucket: &str, visit: &mut Visit<'_>) -> Result<(), FatalExit> {
        self.tree(bucket)?.map_or(Ok(()), |(mapped, tree)| tree.each(mapped, visit))
    }

    /// Restores the store as `release` does. The index contains at least the keys that `is_selected` selects.
    pub(super) fn restore(
        &self,
        release: Release,
        is_selected: &dyn Fn(&[u8]) -> bool,
    ) -> Result<Restored, FatalExit> {
        self.each_other(&mut |bucket, pair| self.check_other(bucket, pair))?;
        if release.has(Rule::READS_USERS) {
            self.check_users(release)?;
        }
        let compact = self.revision_in_meta("finishedCompactRev")?;
        let scheduled = self.revision_in_meta("scheduledCompactRev")?;
        let mut ascending = Ascending { newest: 1, ..Ascending::default() };
        let met = self.meet(&mut |pair| ascending.take(pair))?;
        let mut revision = ascending.newest.max(compact.unwrap_or(-1));
        if release.rules().scheduled_revision_is_floor {
            revision = revision.max(scheduled.unwrap_or(0));
        }
        let is_sound = !ascending.is_broken && self.is_all(&met)?;
        let is_usual = is_sound && !ascending.is_unusual;
        let in_file = is_usual.then(|| self.store_in_file(release, is_selected)).flatten();
        let (store, deadly) = match in_file {
            Some(store) => (store, RevisionSample::default()),
            None => (self.store_in_memory(release, compact, scheduled)?, self.deadly()?),
        };
        let hidden = if is_sound { RevisionSample::default() } else { self.hidden(&met)? };
        Ok(Restored { store, revision, hidden, deadly })
    }

    /// Restores the store directly from the file. Returns `None` if the file fails the stricter checks here.
    fn store_in_file(
        &self,
        release: Release,
        is_selected: &dyn Fn(&[u8]) -> bool,
    ) -> Option<Store<FileBackend>> {
        let (mapped, _) = self.mapped.as_ref()?;
        let backend = BackendFile::open(self.path.clone(), mapped.file()).ok()?;
        // With a damaged branch, a scan can read ordered keys that a search does not find.
        let is_whole = self.is_whole.unwrap_or_else(|| backend.file().check().problems.is_empty());
        is_whole.then(|| backend.store_of_read_keys(release.rules(), is_selected).ok()).flatten()
    }

    /// Builds the store in memory from the revisions in the order that the server reads them.
    fn store_in_memory(
        &self,
        release: Release,
        compact: Option<i64>,
        scheduled: Option<i64>,
    ) -> Result<Store<FileBackend>, FatalExit> {
        let mut memory = FileBackend::default();
        self.each_other(&mut |bucket, pair| {
            memory.put(bucket, &pair.key, Bytes::copy_from_slice(&pair.value));
            Ok(())
        })?;
        let mut keys = KeyIndexModel::default();
        self.meet(&mut |pair| keys.take(pair, &mut memory))?;
        for (name, revision) in
            [("finishedCompactRev", compact), ("scheduledCompactRev", scheduled)]
        {
            let Some(main) = revision.filter(|main| (0..REVISION_END).contains(main)) else {
                continue;
            };
            let bytes = Bytes::copy_from_slice(&Revision::new(main, 0).to_bytes());
            memory.put(Bucket::Meta, name.as_bytes(), bytes);
        }
        let index = self.consistent_index()?.to_be_bytes();
        memory.put(Bucket::Meta, b"consistent_index", Bytes::copy_from_slice(&index));
        memory.commit();
        Store::restore(memory, release.rules())
            .map_err(|error| FatalExit::new(say!("failed to recover store from backend: {error}")))
    }

    /// Visits the revisions that the server reads, chunk by chunk until a chunk is not full. Returns the ranges of
    /// positions visited.
    fn meet(&self, visit: &mut Visit<'_>) -> Result<Vec<Range<Position>>, FatalExit> {
        let mut runs: Vec<Range<Position>> = Vec::new();
        let Some((mapped, tree)) = self.tree("key")? else { return Ok(runs) };
        let mut from = Revision::new(1, 0).to_bytes();
        let to = Revision::new(i64::MAX, i64::MAX).to_bytes();
        let mut left = mapped.elements_max();
        loop {
            let (mut met, mut last) = (0, None);
            let run = tree.range(mapped, (&from, &to), CHUNK, &mut |pair| {
                met += 1;
                last = Some(main_and_sub(&pair.key)?);
                visit(pair)
            })?;
            match runs.last_mut().filter(|before| before.end == run.start) {
                Some(before) => before.end = run.end,
                None => runs.push(run),
            }
            let Some((main, sub)) = last.filter(|_| met == CHUNK) else { return Ok(runs) };
            // With keys out of order, a search can jump back, and the server then reads forever.
            left = left.checked_sub(met).ok_or_else(|| {
                FatalExit::new(text!("the restore never ends: keys are out of order"))
            })?;
            from = Revision::new(main, sub.wrapping_add(1)).to_bytes();
        }
    }

    /// Whether the server read all revisions in the file.
    fn is_all(&self, met: &[Range<Position>]) -> Result<bool, FatalExit> {
        let Some((_, tree)) = self.tree("key")? else { return Ok(true) };
        Ok(met == [tree.positions()])
    }

    fn hidden(&self, met: &[Range<Position>]) -> Result<RevisionSample, FatalExit> {
        let mut hidden = RevisionSample::default();
        let Some((mapped, tree)) = self.tree("key")? else { return Ok(hidden) };
        tree.each_at(mapped, &mut |position, pair| {
            if !met.iter().any(|run| run.contains(&position)) {
                hidden.take(pair);
            }
            Ok(())
        })?;
        Ok(hidden)
    }

    /// Finds indexed revisions that a search misses. A read searches for the revision in the index. Source:
    /// `mvcc/kvstore_txn.go`, `rangeKeys`; tested with 3.4.23.
    fn deadly(&self) -> Result<RevisionSample, FatalExit> {
        let mut deadly = RevisionSample::default();
        let Some((mapped, tree)) = self.tree("key")? else { return Ok(deadly) };
        self.meet(&mut |pair| {
            let (main, sub) = main_and_sub(&pair.key)?;
            let sought = Revision::new(main, sub).to_bytes();
            if !is_tombstone(&pair.key) && tree.pair(mapped, &sought)?.is_none() {
                deadly.take(pair);
            }
            Ok(())
        })?;
        Ok(deadly)
    }

    fn revision_in_meta(&self, name: &str) -> Result<Option<i64>, FatalExit> {
        let value = self.value("meta", name)?;
        value.map(|value| main_and_sub(&value).map(|(main, _)| main)).transpose()
    }

    /// Visits all pairs of every bucket except `key` and `meta`.
    fn each_other(
        &self,
        visit: &mut dyn FnMut(Bucket, &Pair) -> Result<(), FatalExit>,
    ) -> Result<(), FatalExit> {
        let is_other = |bucket: &Bucket| !matches!(bucket, Bucket::Key | Bucket::Meta);
        for bucket in Bucket::ALL.into_iter().filter(is_other) {
            self.each(bucket.name(), &mut |pair| visit(bucket, pair))?;
        }
        Ok(())
    }

    /// Decodes leases and alarms, as a server does at startup.
    fn check_other(&self, bucket: Bucket, pair: &Pair) -> Result<(), FatalExit> {
        let at =
            |message: String| Err(FatalExit::at(message, pair.value_offset).in_file(&self.path));
        if bucket == Bucket::Lease && strict::check(&strict::LEASE, &pair.value).is_err() {
            return at("failed to unmarshal lease proto item".into());
        }
        if bucket == Bucket::Alarm
            && let Err(refused) = strict::check(&strict::ALARM_MEMBER, &pair.key)
        {
            return at(format!("discovery failed: {}", refused.message()));
        }
        Ok(())
    }

    /// Decodes all roles, as a server does to list them. Tested with 3.4.23.
    pub(super) fn check_roles(&self) -> Result<(), FatalExit> {
        self.each(Bucket::AuthRoles.name(), &mut |pair| {
            strict::check(&strict::ROLE, &pair.value).map_err(|_| {
                let message = "failed to unmarshal 'authpb.Role'";
                FatalExit::at(message, pair.value_offset).in_file(&self.path)
            })
        })
    }

    /// Decodes all users and their roles. A server reads other roles only on request. Source: etcd release-3.4,
    /// `auth/store.go`, `refreshRangePermCache`.
    fn check_users(&self, release: Release) -> Result<(), FatalExit> {
        let exit = |message: String, pair: &Pair| {
            Err(FatalExit::at(message, pair.value_offset).in_file(&self.path))
        };
        let mut roles = Vec::new();
        self.each(Bucket::AuthUsers.name(), &mut |pair| {
            if strict::check(&strict::USER, &pair.value).is_err() {
                return exit("failed to unmarshal 'authpb.User'".into(), pair);
            }
            roles.extend(User::decode(pair.value.clone()).unwrap_or_default().roles);
            Ok(())
        })?;
        self.each(Bucket::AuthRoles.name(), &mut |pair| {
            let role = roles.iter().find(|role| role.as_bytes() == pair.key);
            match (strict::check(&strict::ROLE, &pair.value), role) {
                (Err(_), Some(_)) if release.has(Rule::LOGS_ONLY_WITH_ZAP) => {
                    exit("failed to unmarshal 'authpb.Role'".into(), pair)
                }
                (Err(refused), Some(role)) => {
                    let message = refused.message();
                    exit(format!("failed to unmarshal role struct (name: {role}): {message}"), pair)
                }
                _ => Ok(()),
            }
        })
    }
}

/// bbolt's name for the type of a page.
fn page_type(flags: u16) -> String {
    match flags {
        flags if flags & 1 != 0 => "branch".into(),
        flags if flags & 2 != 0 => "leaf".into(),
        flags if flags & 4 != 0 => "meta".into(),
        flags => format!("unknown<{flags:02x}>"),
    }
}

/// Checks the type of the freelist page, if the file has one.
fn free_list(mapped: &MappedFile) -> Result<(), FatalExit> {
    let Some(id) = mapped.meta().freelist else { return Ok(()) };
    let page = mapped.unchecked_page(id)?;
    if page.header.flags & 16 == 0 {
        let page_type = page_type(page.header.flags);
        let message =
            format!("invalid freelist page: {}, page type is {page_type}", page.header.id);
        return Err(FatalExit::at(message, page.offset));
    }
    Ok(())
}

/// etcd's `bytesToRev`, which panics on a short key.
fn main_and_sub(key: &[u8]) -> Result<(i64, i64), FatalExit> {
    let number = |from: usize| -> Option<i64> {
        Some(i64::from_be_bytes(key.get(from..from + 8)?.try_into().ok()?))
    };
    number(0).zip(number(9)).ok_or_else(|| {
        FatalExit::new(format!(
            "runtime error: slice bounds out of range with length {}",
            key.len()
        ))
    })
}

/// etcd's `isTombstone`.
fn is_tombstone(key: &[u8]) -> bool {
    key.len() == 18 && key[17] == b't'
}

/// The value of a revision as a server decodes it.
fn key_value(pair: &Pair) -> Result<KeyValue, FatalExit> {
    let fails = |message: &str| {
        let message = format!("failed to unmarshal mvccpb.KeyValue: {message}");
        FatalExit::at(message, pair.value_offset)
    };
    let value = stored_value(pair);
    strict::check(&strict::KEY_VALUE, &value).map_err(|refused| fails(refused.message()))?;
    KeyValue::decode(value).map_err(|error| fails(&error.to_string()))
}

fn stored_value(pair: &Pair) -> Bytes {
    if pair.is_bucket { Bytes::new() } else { pair.value.clone() }
}

/// Tracks whether revisions ascend. While they do, no per-key state is needed.
#[derive(Default)]
struct Ascending {
    newest: i64,
    last: Option<(i64, i64)>,
    is_broken: bool,
    /// A revision has numbers that a real server accepts but `Store` rejects.
    is_unusual: bool,
}

impl Ascending {
    fn take(&mut self, pair: &Pair) -> Result<(), FatalExit> {
        let at = main_and_sub(&pair.key)?;
        // Once the order is broken, the server's behavior depends on the keys. See [`KeyIndexModel`].
        self.is_broken |= self.last.is_some_and(|last| last >= at);
        if !self.is_broken {
            let kv = key_value(pair)?;
            self.is_unusual |= pair.is_bucket || check_row(&pair.key, &kv).is_err();
        }
        (self.last, self.newest) = (Some(at), at.0);
        Ok(())
    }
}

/// The server's key index while revisions are read.
#[derive(Default)]
struct KeyIndexModel {
    /// The last revision of each key.
    modified: SharedMap<Bytes, (i64, i64)>,
}

impl KeyIndexModel {
    /// Adds the next revision. Values that a real server tolerates are normalized so that `Store` accepts them.
    fn take(&mut self, pair: &Pair, memory: &mut FileBackend) -> Result<(), FatalExit> {
        let (main, sub) = main_and_sub(&pair.key)?;
        let mut kv = key_value(pair)?;
        let is_tombstone = is_tombstone(&pair.key);
        let known = self.modified.get(&kv.key);
        if known.is_some_and(|known| *known >= (main, sub)) {
            let message = "'put' with an unexpected smaller revision".to_string();
            return Err(FatalExit::at(message, pair.offset));
        }
        if known.is_some() || !is_tombstone {
            self.modified.insert(Bytes::copy_from_slice(&kv.key), (main, sub));
        }
        let is_bounded = (0..REVISION_END).contains(&main) && sub >= 0;
        if is_bounded {
            let stored = if (0..=main).contains(&kv.version) {
                Bytes::copy_from_slice(&stored_value(pair))
            } else {
                kv.version = kv.version.clamp(0, main);
                kv.encode_to_vec().into()
            };
            let revision = Revision::new(main, sub);
            let key: &[u8] =
                if is_tombstone { &revision.to_tombstone_bytes() } else { &revision.to_bytes() };
            memory.put(Bucket::Key, key, stored);
        }
        Ok(())
    }
}

/// Reports a store error as a startup failure.
impl From<MvccError> for FatalExit {
    fn from(error: MvccError) -> FatalExit {
        FatalExit::new(error.to_string())
    }
}
