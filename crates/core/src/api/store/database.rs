//! A store's bbolt file with its key index.
//!
//! The file has etcd's rows, ordered by revision. Unlike etcd's index, this one also keeps each key's newest row, so a read
//! of the present needs one lookup and shares that row's bytes. A row gets there when it is written, or at its first read
//! after opening. It is a copy, because a slice of a page would keep each old version of that page alive.
//!
//! `batch.rs` writes, and `compaction.rs` removes history. A server's store ([`crate::mvcc::Store`]) writes the same rows,
//! but buffers them, and scans all keys for a compaction as etcd does.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::sync::OnceLock;

use bolt::{BucketId, BucketVisitor, Compact, Db, DbError, Stored, Tree, Tx};
use bytes::Bytes;

use super::check_revision;
use super::key_map::KeyMap;
use crate::mvcc::backend::FILL_PERCENT_OF_REVISIONS;
use crate::mvcc::key_index::KeyIndex;
use crate::mvcc::restore::{MetaValues, RowReader};
use crate::mvcc::revision_list::RevisionList;
use crate::mvcc::{Bucket, Revision, Row, Rules};
use crate::{Disk, Error};

/// What the index has for each key.
#[derive(Debug)]
pub(super) struct Entry {
    pub(super) history: KeyIndex,
    /// The row of the last change, if that is a put.
    pub(super) newest: OnceLock<Bytes>,
}

/// The numbers describe what is committed. After a failed commit, the index has changes above `revision`.
#[derive(Debug)]
pub(super) struct Database {
    db: Db,
    /// The bucket `key` of `db`, which would otherwise cost each read a lookup.
    rows: Option<Tree>,
    lacks_buckets: bool,
    pub(super) index: KeyMap<Entry>,
    pub(super) revision: i64,
    pub(super) applied_index: u64,
    /// −1 until the first compaction.
    pub(super) compact_revision: i64,
    /// Whether a crash has interrupted the compaction at `compact_revision`.
    pub(super) is_compacting: bool,
    /// Each key that has more than one put in its history, with the first revision at which a compaction can change that.
    pub(super) compactable: BinaryHeap<Reverse<(i64, Box<[u8]>)>>,
}

impl Database {
    /// Checks the file and builds the index in one pass, which reads no values.
    pub(super) fn load(disk: &Disk, path: &str) -> Result<Database, Error> {
        let mut revisions = RevisionList::default();
        let mut reader = RowReader::default();
        let mut read = Ok(());
        let visit = &mut |name: &[u8], value: &Stored<'_>| {
            let add = &mut |at, row: Row<'_>| revisions.add(at, &row);
            if read.is_ok() {
                read = match Row::read_start(value.start(), value.size()) {
                    Some(row) => reader.accept(name, row, add),
                    None => reader.read(name, &value.bytes(), add),
                };
            }
        };
        let visitor = Some(BucketVisitor { name: Bucket::Key.name().as_bytes(), visit });
        let file = disk.device.open(path)?;
        let db = Db::open_and_visit(&disk.device, file, crate::api::bolt::options(), visitor);
        let db = db.map_err(|error| Error::of_bolt(path, error))?;
        crate::api::bolt::check_meta_pages(&db, path)?;
        check_bucket_names(&db).map_err(|detail| Error::damaged(path, detail))?;
        let meta = MetaValues::read(&|name| meta_value(&db, name));
        let meta = meta.and_then(|meta| read.map(|()| meta));
        let meta = meta.map_err(|error| Error::damaged(path, error))?;
        let revision = meta.revision(reader.newest().max(1), Rules::CURRENT);
        check_revision(revision).map_err(|error| Error::damaged(path, error))?;

        let mut index = KeyMap::new();
        let mut compactable = Vec::new();
        revisions.each_key(|revisions| {
            // `etcdutl snapshot restore` raises the revision with an empty row, which no client can read.
            if revisions.key.is_empty() {
                return;
            }
            let Some(history) = revisions.added_to(None, Rules::CURRENT) else { return };
            if let Some(from) = history.compactable_from() {
                compactable.push(Reverse((from, revisions.key.into())));
            }
            index.push(revisions.key, Entry { history, newest: OnceLock::new() });
        });
        let compact_revision = meta.compact_revision(revision);
        Ok(Database {
            rows: bucket(&db, Bucket::Key).map(|rows| rows.tree()),
            lacks_buckets: Bucket::ALL.into_iter().any(|name| bucket(&db, name).is_none()),
            compactable: compactable.into(),
            index,
            revision,
            applied_index: meta.consistent_index,
            compact_revision,
            is_compacting: compact_revision > meta.finished.unwrap_or(-1),
            db,
        })
    }

    /// Adds the missing buckets, and finishes an interrupted compaction. Each write needs this first.
    pub(super) fn settle(&mut self, disk: &mut Disk) -> Result<(), DbError> {
        if self.lacks_buckets {
            let mut tx = self.db.begin();
            for name in Bucket::ALL {
                open_bucket(&mut tx, name);
            }
            self.commit(tx, disk)?;
            self.lacks_buckets = false;
        }
        if self.is_compacting { self.compact(disk, self.compact_revision) } else { Ok(()) }
    }

    pub(super) fn defragment(&mut self, disk: &mut Disk, path: &str) -> Result<(), DbError> {
        let device = &mut disk.device;
        let temporary = format!("{path}.tmp.{}", self.db.file().meta().transaction);
        let copy =
            Compact::begin(&self.db, device, path, &temporary).and_then(|it| it.wait(device));
        // If the removal fails too, the next opening removes the file.
        self.replace_db(copy.inspect_err(|_| _ = device.remove(&temporary))?);
        Ok(())
    }

    pub(super) fn db(&self) -> &Db {
        &self.db
    }

    pub(super) fn replace_db(&mut self, db: Db) {
        self.db = db;
        self.find_rows();
    }

    /// After an error, reads see the file as it was before.
    pub(super) fn commit(&mut self, tx: Tx, disk: &mut Disk) -> Result<(), DbError> {
        self.db.commit_and_wait(tx, &mut disk.device)?;
        self.find_rows();
        Ok(())
    }

    fn find_rows(&mut self) {
        self.rows = bucket(&self.db, Bucket::Key).map(|rows| rows.tree());
    }

    pub(super) fn rows(&self) -> Option<bolt::Bucket<'_>> {
        self.rows.as_ref().map(|tree| self.db.file().bucket_at(tree))
    }

    /// Copies the row of a committed put.
    pub(super) fn read_row(&self, revision: Revision) -> Bytes {
        let row = self.rows().and_then(|rows| bolt::sound(rows.value(&revision.to_bytes())));
        row.expect("the file has each revision of the index")
    }
}

pub(super) fn bucket(db: &Db, name: Bucket) -> Option<bolt::Bucket<'_>> {
    bolt::sound(db.file().root().bucket(name.name().as_bytes()))
}

pub(super) fn meta_value(db: &Db, name: &[u8]) -> Option<Bytes> {
    bolt::sound(bucket(db, Bucket::Meta)?.value(name))
}

/// Creates the bucket if it is missing.
pub(super) fn open_bucket(tx: &mut Tx, name: Bucket) -> BucketId {
    let opened = tx.create_bucket_if_missing(tx.root(), name.name().as_bytes());
    let id = opened.expect("loading has checked the names of the buckets");
    if name == Bucket::Key {
        tx.set_fill_percent(id, FILL_PERCENT_OF_REVISIONS);
    }
    id
}

pub(super) fn put_meta(tx: &mut Tx, name: &'static [u8], value: &[u8]) {
    let meta = open_bucket(tx, Bucket::Meta);
    let put = tx.put_bytes(meta, &Bytes::from_static(name), Bytes::copy_from_slice(value));
    put.expect("etcd's names in the bucket meta are not buckets");
}

/// A commit relies on etcd's names being buckets or free.
fn check_bucket_names(db: &Db) -> Result<(), String> {
    let mut tx = db.begin();
    Bucket::ALL.map(Bucket::name).into_iter().try_for_each(|name| {
        let opened = tx.create_bucket_if_missing(tx.root(), name.as_bytes());
        opened.map(drop).map_err(|error| format!("bucket {name}: {error}"))
    })
}
