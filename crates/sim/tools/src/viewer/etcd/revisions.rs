//! Describes where an etcd server keeps its revisions: in the [`key_index`], the open batch and the database file.
//!
//! The database is read from the disk's durable image, so it looks the same whether or not the server runs. The
//! index and the batch are read from the server, which has its own copy of the file's pages.

use std::ops::ControlFlow;
use std::sync::Arc;

use ::etcd::mvcc::backend::Busy;
use ::etcd::mvcc::{self, Backend, Bucket, DiskBackend, Revision, Store};
use ::etcd::request::AlarmKind;
use ::etcd::server::View;
use bolt::{File, Pair};
use bytes::Bytes;
use disk::{Disk, FileId, Stamp};
use sim::base::Node;
use sim::engine::etcd::sizes::{durable, file_id};
use sim::view::{
    DatabaseView, KeyIndexView, Label, Opened, Quota, Revisions, Stage, Tile, TileState,
};

use super::storage::shown_disk;
use super::{key_index, lifelines, pages, watches};
use crate::viewer::readers::{Row, Subject};

/// The revisions in the database that was read last.
#[derive(Clone, Debug, Default)]
pub(super) struct Cache(Option<Arc<Stored>>);

/// What the rows of a database depend on.
#[derive(Clone, Copy, Debug, PartialEq)]
struct Identity {
    /// The server, the file, and whether the disk is reliable. Only on a reliable disk does a meta page identify rows.
    file: (Node, FileId, bool),
    meta: bolt::Meta,
    consistent_index: u64,
    /// The revisions of the finished and of the scheduled compaction.
    compactions: [u64; 2],
}

impl Identity {
    /// Whether the commits since an earlier state have only added rows.
    fn extends(&self, earlier: &Identity) -> bool {
        (self.file, self.compactions) == (earlier.file, earlier.compactions)
            && self.compactions[0] == self.compactions[1]
            && self.consistent_index > earlier.consistent_index
    }
}

#[derive(Clone, Debug)]
struct Stored {
    identity: Identity,
    /// The contents of the file, if the disk is not reliable.
    stamp: Option<Stamp>,
    /// The revision of each row, ascending.
    revisions: Vec<Revision>,
}

impl Cache {
    fn read(&mut self, disk: &Disk, file: &File, identity: Identity) -> Option<&Stored> {
        let stamp = (!disk.is_reliable()).then(|| disk.durable_stamp(identity.file.1));
        if self.0.as_ref().is_none_or(|known| known.identity != identity || known.stamp != stamp) {
            let earlier = self
                .0
                .take()
                .filter(|known| disk.is_reliable() && identity.extends(&known.identity));
            let mut revisions =
                earlier.map_or_default(|known| Arc::unwrap_or_clone(known).revisions);
            revisions.extend(revisions_after(
                file,
                revisions.last().map_or(0, |last| number(last.main)),
            )?);
            self.0 = Some(Arc::new(Stored { identity, stamp, revisions }));
        }
        self.0.as_deref()
    }
}

pub(super) fn view(
    cache: &mut super::Cache,
    subject: &Subject<'_>,
    server: Option<View<'_>>,
) -> Revisions {
    let (stage, store) = (subject.stage(), server.and_then(View::store));
    let disk = shown_disk(subject);
    let flipped = durable(disk).map(|file| cache.flipped_rows.rows(subject.flips, &file));
    let flipped = flipped.unwrap_or_default();
    let database = database(&mut cache.rows, subject, disk, server, &flipped);
    let indexed = store.filter(|_| stage.is_none_or(|stage| stage >= Stage::Rebuild));
    // A starting server has already applied the entries that the next stage is about.
    let rebuilt = store.filter(|_| stage == Some(Stage::Rebuild));
    let limit = rebuilt.map_or(u64::MAX, |store| last_committed(store.backend()));
    let applying = store.filter(|_| stage.is_none_or(|stage| stage == Stage::Apply));
    let written = only_in_cache(disk, database.as_ref()).unwrap_or_default();
    let (batch, unsynced) = match applying.map(Store::backend) {
        None => (None, written),
        Some(backend) if stage.is_none() && backend.busy() == Some(Busy::Commit) => {
            // An earlier commit may have had no fsync.
            let earlier = written.first().map_or(u64::MAX, |tile| tile.first.saturating_sub(1));
            let saved = last_committed(backend).min(earlier);
            (Some(Vec::new()), newer(backend, saved, TileState::Unsynced))
        }
        Some(backend) => (Some(newer(backend, last_committed(backend), TileState::Plain)), written),
    };
    let index = indexed.map(|store| key_index::view(subject, store, limit));
    let opened_index = indexed.zip(index.as_ref()).and_then(|(store, index)| {
        let Opened::KeyIndex(key) = subject.query.opened? else { return None };
        let key = key.unwrap_or_else(|| lifelines::default_key(index));
        Some(Box::new(KeyIndexView {
            watches: watches::cursors(subject),
            ..lifelines::view(store, subject.query, key, limit)
        }))
    });
    let batch_interval_ns = server.map_or(0, |server| server.config().batch_interval_ns);
    let tree = cache.pages.tree(subject, disk, database.as_ref(), flipped.first().map(|row| row.0));
    let (next_file, quota) = (pages::next_file(disk), server.and_then(quota));
    let unsynced_pages = file_id(disk).map_or(0, |file| disk.unsynced_pages(file).len() as u64);
    Revisions {
        index,
        opened_index,
        batch,
        batch_interval_ns,
        unsynced,
        unsynced_pages,
        database,
        tree,
        next_file,
        quota,
    }
}

fn quota(server: View<'_>) -> Option<Quota> {
    let has_alarm =
        server.status_reply()?.alarms.iter().any(|alarm| alarm.kind == AlarmKind::NoSpace);
    Some(Quota { bytes: server.config().quota_backend_bytes, has_alarm })
}

pub(super) fn number(revision: i64) -> u64 {
    u64::try_from(revision).unwrap_or(0)
}

pub(super) fn value(file: &File, bucket: Bucket, name: &[u8]) -> Option<Bytes> {
    let value = file.root().bucket(bucket.name().as_bytes()).ok()??.value(name).ok()??;
    Some(Bytes::copy_from_slice(&value))
}

/// Reads a number in the meta bucket.
pub(crate) fn meta_number(file: &File, key: &str) -> Option<u64> {
    Some(u64::from_be_bytes(*value(file, Bucket::Meta, key.as_bytes())?.first_chunk()?))
}

/// Reads the durable image of the database.
fn database(
    cache: &mut Cache,
    subject: &Subject<'_>,
    disk: &Disk,
    server: Option<View<'_>>,
    flipped: &[(Bucket, Pair)],
) -> Option<DatabaseView> {
    let (id, file) = (file_id(disk)?, durable(disk)?);
    let keys = ["consistent_index", "finishedCompactRev", "scheduledCompactRev"];
    let [consistent_index, compactions @ ..] = keys.map(|key| meta_number(&file, key).unwrap_or(0));
    let identity = Identity {
        file: (subject.node, id, disk.is_reliable()),
        meta: *file.meta(),
        consistent_index,
        compactions,
    };
    let stored = cache.read(disk, &file, identity)?;
    let flipped = flipped.iter().filter(|(bucket, _)| *bucket == Bucket::Key);
    Some(DatabaseView {
        rows: saved_rows(&file, &stored.revisions, server),
        flipped: flipped.filter_map(|(_, row)| pages::tree::row_id(row)).collect(),
        compactions: (compactions[1], compactions[0]),
        consistent_index,
        gauge: subject.gauge(subject.levels.database, file.size_bytes()),
    })
}

/// Builds the tiles of a file, and marks the rows that are no longer in the index. A compaction deletes them next.
fn saved_rows(file: &File, revisions: &[Revision], server: Option<View<'_>>) -> Vec<Tile> {
    let compacting = server.and_then(|server| {
        server.store().filter(|store| server.durable_compactions().1 < store.compact_revision())
    });
    let read = |revision| label(revision, &|name| value(file, Bucket::Key, name));
    let Some(indexed) = compacting.map(key_index::revisions) else {
        return tiles(revisions, TileState::Plain, &read);
    };
    let mut row = Row::default();
    for &revision in revisions.iter().rev() {
        let is_kept = indexed.binary_search(&revision).is_ok();
        let state = if is_kept { TileState::Plain } else { TileState::Compacted };
        row.prepend(number(revision.main), state, || read(revision));
    }
    with_subs(row.tiles(), revisions)
}

/// Sorts ascending revisions into tiles.
pub(super) fn tiles(
    revisions: &[Revision],
    state: TileState,
    read: &dyn Fn(Revision) -> Option<Label>,
) -> Vec<Tile> {
    let mut row = Row::default();
    let position = |at: usize| number(revisions[at].main);
    row.prepend_all(0..revisions.len(), state, &position, &|at| read(revisions[at]));
    with_subs(row.tiles(), revisions)
}

/// Tells apart the tiles of one transaction. The tiles have exactly these revisions.
fn with_subs(mut tiles: Vec<Tile>, revisions: &[Revision]) -> Vec<Tile> {
    let mut rows = 0;
    for tile in &mut tiles {
        rows += usize::try_from(tile.count).expect("the revisions are in memory");
        tile.sub = number(revisions[rows - 1].sub);
    }
    tiles
}

/// Labels the row of a revision. `get` looks up a name in the key bucket.
pub(super) fn label(revision: Revision, get: &dyn Fn(&[u8]) -> Option<Bytes>) -> Option<Label> {
    match get(&revision.to_bytes()) {
        Some(bytes) => mvcc::Row::read(&bytes).map(|row| Label::put(row.key, row.value)),
        None => mvcc::Row::read(&get(&revision.to_tombstone_bytes())?)
            .map(|row| Label::of_key("del", row.key)),
    }
}

/// The name of the first row after a revision.
fn name_after(revision: u64) -> impl AsRef<[u8]> {
    Revision::new(revision.saturating_add(1).cast_signed(), 0).to_bytes()
}

pub(super) fn key_of(backend: &DiskBackend, revision: u64) -> Option<Vec<u8>> {
    let (mut key, from, to) = (None, name_after(revision.checked_sub(1)?), name_after(revision));
    backend.scan(Bucket::Key, from.as_ref(), Some(to.as_ref()), &mut |_, value| {
        key = mvcc::Row::read(value).map(|row| row.key.to_vec());
        ControlFlow::Break(())
    });
    key
}

fn collect(revisions: &mut Vec<Revision>, name: &[u8]) -> ControlFlow<()> {
    revisions.extend(Revision::from_bytes(name).map(|stored| stored.revision));
    ControlFlow::Continue(())
}

/// Lists the revisions in a file. Returns `None` if the file is damaged.
fn revisions_after(file: &File, after: u64) -> Option<Vec<Revision>> {
    let mut revisions = Vec::new();
    if let Some(bucket) = file.root().bucket(Bucket::Key.name().as_bytes()).ok()? {
        bucket
            .walk(name_after(after).as_ref(), &mut |name, _| collect(&mut revisions, name))
            .ok()?;
    }
    Some(revisions)
}

/// Returns a server's own copy of its database, as its last completed commit has left it.
pub(super) fn committed(backend: &DiskBackend) -> File {
    let before = backend.previous().filter(|_| backend.busy() == Some(Busy::Commit));
    before.unwrap_or_else(|| backend.db().file().clone())
}

/// Returns the newest revision in that copy, or 0 if it has none.
fn last_committed(backend: &DiskBackend) -> u64 {
    last_revision(&committed(backend)).unwrap_or(0)
}

fn last_revision(file: &File) -> Option<u64> {
    let bucket = file.root().bucket(Bucket::Key.name().as_bytes()).ok()??;
    Some(number(Revision::from_bytes(&bucket.cursor().last().ok()??.key)?.revision.main))
}

/// Returns the rows that a running server has after a revision.
fn newer(backend: &DiskBackend, saved: u64, state: TileState) -> Vec<Tile> {
    let mut revisions = Vec::new();
    backend.scan(Bucket::Key, name_after(saved).as_ref(), None, &mut |name, _| {
        collect(&mut revisions, name)
    });
    tiles(&revisions, state, &|revision| label(revision, &|name| backend.get(Bucket::Key, name)))
}

/// Returns the rows of the commits whose meta page is only in the page cache. `saved` describes the durable image.
fn only_in_cache(disk: &Disk, saved: Option<&DatabaseView>) -> Option<Vec<Tile>> {
    let file = pages::tree::live(disk)?;
    let last = match durable(disk) {
        Some(synced) if synced.meta() == file.meta() => return None,
        // If the durable rows are unreadable, it is not known which rows are new.
        Some(_) => saved?.rows.last().map_or(0, |tile| tile.last),
        None => 0,
    };
    let read = |revision| label(revision, &|name| value(&file, Bucket::Key, name));
    Some(tiles(&revisions_after(&file, last)?, TileState::Unsynced, &read))
}
