//! Describes where an etcd server keeps its revisions: in the key index, the open batch and the database file.
//!
//! The database is read from the disk's durable image, so it looks the same whether or not the server runs.

use std::ops::ControlFlow;
use std::sync::Arc;

use ::etcd::mvcc::backend::Busy;
use ::etcd::mvcc::{Backend, Bucket, DiskBackend, Revision, Store};
use ::etcd::server::View;
use bolt::{Db, DbOptions, File};
use disk::{Disk, FileId};
use files::report::excerpt;

use crate::base::Node;
use crate::engine::etcd::{DATA_DIR, layout};
use crate::engine::storage::{Row, Subject, unsynced_after};
use crate::view::{DatabaseView, IndexRow, Revisions, Stage, Tile, TileState};

/// The revisions in the database that was read last.
#[derive(Clone, Debug, Default)]
pub(super) struct Cache(Option<Arc<Stored>>);

#[derive(Debug)]
struct Stored {
    /// The server, the file and its meta page, the number of corruptions, and the numbers in the meta bucket. Those tell
    /// the branches of a timeline apart.
    state: (Node, FileId, bolt::Meta, u32, [u64; 3]),
    /// The revision of each row, ascending.
    revisions: Vec<u64>,
    /// The size of the free pages, once a stopped server has needed it.
    free_bytes: std::sync::OnceLock<u64>,
}

pub(super) fn view(
    cache: &mut Cache,
    subject: &Subject<'_>,
    server: Option<View<'_>>,
) -> Revisions {
    let stage = subject.startup.map(|(stage, _)| stage);
    let disk = subject
        .startup
        .filter(|_| stage == Some(Stage::Load))
        .map_or(subject.disk, |(_, before)| before);
    let store = server.and_then(View::store);
    let id = disk.open(&format!("{DATA_DIR}/{}", layout::LAYOUT.database)).ok();
    let found =
        id.and_then(|id| database(cache, disk, (subject.node, id), store.map(Store::backend)));
    let saved =
        found.as_ref().and_then(|(_, stored)| stored.revisions.last().copied()).unwrap_or(0);
    let compacted = store.map_or(0, |store| number(store.compact_revision()));
    let followed = subject.writes.iter().filter_map(|write| write.view.revision);
    let is_compacting =
        server.is_some_and(|server| number(server.durable_compactions().1) < compacted);
    let row =
        Row::new(followed, &[saved, if is_compacting { compacted.saturating_sub(1) } else { 0 }]);
    let named = |tiles| name_revisions(subject, tiles);

    let indexed = store.filter(|_| stage.is_none_or(|stage| stage >= Stage::Rebuild));
    let limit = if stage == Some(Stage::Rebuild) { saved } else { u64::MAX };
    let index = indexed.map(|store| index(subject, store, &row, limit));
    let backend =
        store.filter(|_| stage.is_none_or(|stage| stage == Stage::Apply)).map(Store::backend);
    let newer = backend.map_or_else(
        || id.map(|id| only_in_cache(disk, id, saved)).unwrap_or_default(),
        |backend| newer(backend, saved),
    );
    let newer = named(row.clone().with(newer));
    let is_writing =
        backend.is_none_or(|backend| stage.is_none() && backend.busy() == Some(Busy::Commit));
    let (unsynced, batch) =
        if is_writing { (unsynced_after(0, newer), Vec::new()) } else { (Vec::new(), newer) };
    let database = found.map(|(view, stored)| {
        let mut rows = named(row.with(stored.revisions.iter().copied()));
        mark_compacted(&mut rows, index.as_deref());
        DatabaseView { rows, ..view }
    });
    let batch_interval_ns = server.map_or(0, |server| server.config().batch_interval_ns);
    Revisions { index, batch: backend.map(|_| batch), batch_interval_ns, unsynced, database }
}

fn number(revision: i64) -> u64 {
    u64::try_from(revision).unwrap_or(0)
}

/// Reads the durable image of the database. The result has no rows yet.
fn database(
    cache: &mut Cache,
    disk: &Disk,
    (node, id): (Node, FileId),
    backend: Option<&DiskBackend>,
) -> Option<(DatabaseView, Arc<Stored>)> {
    let file = File::open_mapped(disk.map_durable(id).ok()?).ok()?;
    let meta = |key: &[u8]| {
        let value = file.root().bucket(Bucket::Meta.name().as_bytes()).ok()??.value(key).ok()??;
        Some(u64::from_be_bytes(*value.first_chunk()?))
    };
    let keys = ["consistent_index", "finishedCompactRev", "scheduledCompactRev"];
    let numbers @ [consistent_index, compact_revision, _] =
        keys.map(|key| meta(key.as_bytes()).unwrap_or(0));
    let state = (node, id, *file.meta(), disk.corruptions(), numbers);
    let stored = match cache.0.take().filter(|known| known.state == state) {
        Some(known) => known,
        None => Arc::new(Stored {
            state,
            revisions: revisions_after(&file, 0)?,
            free_bytes: std::sync::OnceLock::new(),
        }),
    };
    cache.0 = Some(Arc::clone(&stored));
    let free = |db: &Db| db.size_bytes() - db.in_use_bytes();
    let free_bytes = match backend {
        Some(backend) => free(backend.db()),
        None => *stored
            .free_bytes
            .get_or_init(|| Db::open(disk, id, DbOptions::default()).map_or(0, |db| free(&db))),
    };
    let bytes = file.size_bytes();
    Some((
        DatabaseView {
            rows: Vec::new(),
            consistent_index,
            compact_revision,
            bytes,
            free_bytes: free_bytes.min(bytes),
        },
        stored,
    ))
}

/// The name of the first row after a revision.
fn name_after(revision: u64) -> impl AsRef<[u8]> {
    Revision::new(revision.saturating_add(1).cast_signed(), 0).to_bytes()
}

fn collect(revisions: &mut Vec<u64>, name: &[u8]) -> ControlFlow<()> {
    revisions.extend(Revision::from_bytes(name).map(|stored| number(stored.revision.main)));
    ControlFlow::Continue(())
}

/// Lists the revisions in a file. Returns `None` if the file is damaged.
fn revisions_after(file: &File, after: u64) -> Option<Vec<u64>> {
    let mut revisions = Vec::new();
    if let Some(bucket) = file.root().bucket(Bucket::Key.name().as_bytes()).ok()? {
        bucket
            .walk(name_after(after).as_ref(), &mut |name, _| collect(&mut revisions, name))
            .ok()?;
    }
    Some(revisions)
}

/// Lists the revisions that a running server has beyond those on its disk.
fn newer(backend: &DiskBackend, saved: u64) -> Vec<u64> {
    let mut revisions = Vec::new();
    backend.scan(Bucket::Key, name_after(saved).as_ref(), None, &mut |name, _| {
        collect(&mut revisions, name)
    });
    revisions
}

/// Lists the revisions that a killed process has left in the page cache.
fn only_in_cache(disk: &Disk, id: FileId, saved: u64) -> Vec<u64> {
    let file = disk.map(id).ok().and_then(|mapping| File::open_mapped(mapping).ok());
    file.and_then(|file| revisions_after(&file, saved)).unwrap_or_default()
}

/// Builds a row for each followed key and one for the others, without the revisions above `limit`.
fn index(
    subject: &Subject<'_>,
    store: &Store<DiskBackend>,
    empty: &Row,
    limit: u64,
) -> Vec<IndexRow> {
    let keys = subject.keys();
    let names = keys.iter().map(|key| Some(excerpt(key.as_bytes()))).chain([None]);
    let start =
        |key| (IndexRow { key, position: 0, keys: 0, revisions: Vec::new() }, empty.clone());
    let mut rows: Vec<(IndexRow, Row)> = names.map(start).collect();
    for (position, (key, history)) in (0..).zip(store.index().iter()) {
        let place = keys.iter().position(|followed| followed.as_bytes() == &key[..]);
        let ((view, row), mut is_there) = (&mut rows[place.unwrap_or(keys.len())], false);
        history.each_revision(|revision| {
            if number(revision.main) <= limit {
                row.add(number(revision.main));
                is_there = true;
            }
        });
        (view.position, view.keys) = (position, view.keys + u64::from(is_there));
    }
    let rows = rows.into_iter().filter(|(view, _)| view.keys > 0);
    rows.map(|(view, row)| IndexRow { revisions: name_revisions(subject, row.with([])), ..view })
        .collect()
}

/// Names the followed write of each tile that has one.
fn name_revisions(subject: &Subject<'_>, mut tiles: Vec<Tile>) -> Vec<Tile> {
    for tile in tiles.iter_mut().filter(|tile| tile.first == tile.last) {
        let write = subject.writes.iter().rfind(|write| write.view.revision == Some(tile.last));
        tile.write = write.map(|write| write.view.request);
    }
    tiles
}

/// Marks the rows that are no longer in the index. A compaction deletes them next.
fn mark_compacted(rows: &mut [Tile], index: Option<&[IndexRow]>) {
    let Some(index) = index else { return };
    for row in rows {
        let mut indexed = index.iter().flat_map(|keys| &keys.revisions);
        if !indexed.any(|tile| tile.first <= row.last && row.first <= tile.last) {
            row.state = TileState::Compacted;
        }
    }
}
