//! Writes a new bbolt file in a single pass.
//!
//! Buckets and keys must arrive in ascending order, so each leaf or branch page is written as soon as it is full, and a
//! bucket's root is written when the bucket ends. The builder keeps one page per tree level in memory, whatever the
//! file size. The meta pages are written last, so an unfinished file is not a valid database.
//!
//! ```text
//! meta · meta · leaf leaf … branch leaf … branch root │ next bucket … │ root of all buckets
//! ```
//!
//! The file has no free pages and no freelist. Pages are as full as [`super::Compact`] makes them.

use bytes::Bytes;
use phrase::{Phrase, Say};

use super::bucket::BUCKET_BYTES;
use super::node::{Inode, Node};
use super::tx::{BucketId, TxError, check_element};
use super::{Meta, PageStore};

/// The page size that etcd uses on Linux.
const PAGE_BYTES: u32 = 4096;
const PAGE_SIZE: usize = PAGE_BYTES as usize;
/// Pages are filled to at most 90%, as etcd fills the pages of the `key` bucket.
const FULL_BYTES: usize = PAGE_SIZE * 90 / 100;
/// Minimum number of keys in a page, except for the last page of a level.
const KEYS_MIN: usize = 2;
/// Buffered pages are written to the store when they reach this size.
const BUFFER_BYTES: usize = 256 << 10;

/// An error while building a file.
#[derive(Debug, Clone, PartialEq, Eq, Say, thiserror::Error)]
pub enum BuildError {
    /// The key or value exceeds bbolt's limits.
    #[say("{0}")]
    Element(#[from] TxError),
    /// A key or bucket name is not greater than the previous one.
    #[say("keys out of order")]
    Order,
    /// The store returned an error.
    #[say("write failed: {0}")]
    Write(Phrase),
}

/// A file under construction.
pub struct Build<'a> {
    pages: Pages<'a>,
    root: Levels,
    /// The bucket that receives new keys.
    open: Option<(Bytes, Levels)>,
}

impl<'a> Build<'a> {
    /// Starts a file. The store must be empty.
    pub fn begin(store: &'a mut dyn PageStore) -> Build<'a> {
        assert!(store.is_empty(), "a new file begins empty");
        // Reserve space for the meta pages.
        let pages = Pages { store, next: 2, buffer: vec![0; 2 * PAGE_SIZE] };
        Build { pages, root: Levels::new(), open: None }
    }

    /// Starts a bucket. Bucket names must ascend.
    pub fn bucket(&mut self, name: &[u8]) -> Result<(), BuildError> {
        self.close()?;
        check_element(name, &[])?;
        self.open = Some((Bytes::copy_from_slice(name), Levels::new()));
        Ok(())
    }

    /// Adds a key to the current bucket. Keys must ascend.
    pub fn put(&mut self, key: &[u8], value: &[u8]) -> Result<(), BuildError> {
        check_element(key, value)?;
        let (key, value) = (Bytes::copy_from_slice(key), Bytes::copy_from_slice(value));
        let (_, levels) = self.open.as_mut().expect("keys are put into a bucket");
        levels.push(0, Inode { key, value, page: 0, is_bucket: false }, &mut self.pages)
    }

    /// Writes the remaining pages and returns the file length.
    pub fn finish(mut self) -> Result<u64, BuildError> {
        self.close()?;
        let root = self.root.finish(&mut self.pages)?;
        self.pages.finish(root)
    }

    /// Ends the current bucket. A small bucket is stored inline.
    fn close(&mut self) -> Result<(), BuildError> {
        let Some((key, levels)) = self.open.take() else { return Ok(()) };
        let mut value = vec![0; BUCKET_BYTES];
        match levels.inline() {
            Some(node) => value.extend_from_slice(&node.to_inline()),
            None => value[..8].copy_from_slice(&levels.finish(&mut self.pages)?.to_le_bytes()),
        }
        let inode = Inode { key, value: value.into(), page: 0, is_bucket: true };
        self.root.push(0, inode, &mut self.pages)
    }
}

/// The open page of each level of a tree, leaves first.
struct Levels(Vec<Level>);

struct Level {
    node: Node,
    bytes: usize,
}

impl Level {
    fn new(is_leaf: bool) -> Level {
        let node = Node::new(BucketId(0), is_leaf, None);
        Level { bytes: node.bytes(), node }
    }
}

impl Levels {
    fn new() -> Levels {
        Levels(vec![Level::new(true)])
    }

    /// Returns the only page if it is small enough to be stored inline.
    fn inline(&self) -> Option<&Node> {
        let [only] = &self.0[..] else { return None };
        (only.bytes <= PAGE_SIZE / 4).then_some(&only.node)
    }

    fn push(&mut self, at: usize, inode: Inode, pages: &mut Pages<'_>) -> Result<(), BuildError> {
        if at == self.0.len() {
            self.0.push(Level::new(false));
        }
        let Level { node, bytes } = &self.0[at];
        let before = node.inodes.last();
        if before.is_some_and(|before| before.key >= inode.key) {
            return Err(BuildError::Order);
        }
        if node.inodes.len() >= KEYS_MIN && bytes + inode.bytes() > FULL_BYTES {
            self.flush(at, pages)?;
        }
        let level = &mut self.0[at];
        level.bytes += inode.bytes();
        level.node.inodes.push(inode);
        Ok(())
    }

    /// Writes the open page of a level and adds it to the parent level.
    fn flush(&mut self, at: usize, pages: &mut Pages<'_>) -> Result<(), BuildError> {
        let Level { node, .. } = std::mem::replace(&mut self.0[at], Level::new(at == 0));
        let page = pages.write(&node)?;
        let key = node.inodes.into_iter().next().expect("a full page has keys").key;
        self.push(at + 1, Inode { key, value: Bytes::new(), page, is_bucket: false }, pages)
    }

    /// Writes the open pages bottom up and returns the root page ID.
    fn finish(mut self, pages: &mut Pages<'_>) -> Result<u64, BuildError> {
        let mut at = 0;
        while at + 1 < self.0.len() {
            self.flush(at, pages)?;
            at += 1;
        }
        pages.write(&self.0[at].node)
    }
}

/// Buffers pages and writes them to the store.
struct Pages<'a> {
    store: &'a mut dyn PageStore,
    /// The ID of the next page.
    next: u64,
    /// Pages that are not written to the store yet.
    buffer: Vec<u8>,
}

impl Pages<'_> {
    fn write(&mut self, node: &Node) -> Result<u64, BuildError> {
        let id = self.next;
        let bytes = node.to_page(id, PAGE_SIZE);
        self.next += (bytes.len() / PAGE_SIZE) as u64;
        self.buffer.extend_from_slice(&bytes);
        if self.buffer.len() >= BUFFER_BYTES {
            self.flush()?;
        }
        Ok(id)
    }

    fn flush(&mut self) -> Result<(), BuildError> {
        let at = self.next * u64::from(PAGE_BYTES) - self.buffer.len() as u64;
        self.store.write_at(at, &self.buffer).map_err(BuildError::Write)?;
        self.buffer.clear();
        Ok(())
    }

    /// Writes both meta pages. They have consecutive transaction IDs and the same root.
    fn finish(&mut self, root: u64) -> Result<u64, BuildError> {
        self.flush()?;
        let mut metas = vec![0; 2 * PAGE_SIZE];
        for (page, transaction) in [(0, 2), (1, 1)] {
            let meta = Meta {
                page_bytes: PAGE_BYTES,
                root,
                sequence: 0,
                freelist: None,
                high_water: self.next,
                transaction,
            };
            let head = meta.to_bytes(page);
            let at = if page == 0 { 0 } else { PAGE_SIZE };
            metas[at..at + head.len()].copy_from_slice(&head);
        }
        self.store.write_at(0, &metas).map_err(BuildError::Write)?;
        Ok(self.next * u64::from(PAGE_BYTES))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{File, Value};

    type Pairs = Vec<(Vec<u8>, Vec<u8>)>;

    /// Generates `keys` pairs with values of the given length.
    fn pairs(keys: u32, value_bytes: usize) -> Pairs {
        let value = |key: u32| vec![key.to_le_bytes()[0]; value_bytes];
        (0..keys).map(|key| (key.to_be_bytes().to_vec(), value(key))).collect()
    }

    fn built(buckets: &[(&str, Pairs)]) -> File {
        let mut store = Vec::new();
        let mut build = Build::begin(&mut store);
        for (name, pairs) in buckets {
            build.bucket(name.as_bytes()).unwrap();
            for (key, value) in pairs {
                build.put(key, value).unwrap();
            }
        }
        let len = build.finish().unwrap();
        assert_eq!(len, store.len() as u64, "all of it is written");
        File::open(store.into(), len).unwrap()
    }

    #[test]
    fn a_built_file_is_whole_and_holds_what_was_put() {
        for (keys, value_bytes) in
            [(0, 0), (1, 10), (40, 10), (41, 100), (3, 5000), (5000, 100), (300, 4000), (20_000, 1)]
        {
            let buckets = [
                ("a small one", pairs(2, 8)),
                ("b", pairs(keys, value_bytes)),
                ("c empty", Vec::new()),
                ("d", pairs(keys / 2, value_bytes)),
            ];
            let file = built(&buckets);
            let check = file.check();
            assert_eq!(check.problems, [], "{keys} keys with {value_bytes} bytes");
            assert_eq!(check.statistics.free_pages, 0, "nothing is free");
            for (name, pairs) in &buckets {
                let bucket = file.root().bucket(name.as_bytes()).unwrap().unwrap();
                let mut cursor = bucket.cursor();
                for (key, value) in pairs {
                    let item = cursor.next().unwrap().expect("another one");
                    assert_eq!((&item.key[..], &item.value[..]), (&key[..], &value[..]), "{name}");
                    let found = bucket.get(key).unwrap();
                    assert!(
                        matches!(found, Some(Value::Bytes(found)) if found == *value),
                        "{name}"
                    );
                }
                assert!(cursor.next().unwrap().is_none(), "{name} has no more");
            }
        }
    }

    #[test]
    fn a_built_file_can_be_written_to() {
        let file = built(&[("b", pairs(3000, 50))]);
        let mut disk = disk::Disk::new(1 << 24);
        let id = disk.create("/db").unwrap();
        disk.write(id, 0, &file.raw(0, file.len())).unwrap();
        let mut db = crate::Db::open(&disk, id, crate::DbOptions::default()).unwrap();
        let mut tx = db.begin();
        let root = tx.root();
        let bucket = tx.bucket(root, b"b").unwrap();
        for key in (0..3000_u32).step_by(2) {
            tx.delete(bucket, &key.to_be_bytes()).unwrap();
        }
        tx.put(bucket, b"behind all", Bytes::from_static(b"1")).unwrap();
        crate::tests::commit_all(&mut db, &mut disk, tx).unwrap();
        let check = db.file().check();
        assert_eq!((check.problems, check.statistics.keys), (Vec::new(), 1501), "after a change");
    }

    #[test]
    fn memory_holds_a_page_a_level() {
        let mut store = Vec::new();
        let mut build = Build::begin(&mut store);
        build.bucket(b"b").unwrap();
        for key in 0..100_000_u32 {
            build.put(&key.to_be_bytes(), &[7; 200]).unwrap();
            let (_, levels) = build.open.as_ref().unwrap();
            let held: usize = levels.0.iter().map(|level| level.bytes).sum();
            assert!(held <= levels.0.len() * PAGE_SIZE && levels.0.len() <= 4, "{held} bytes");
            assert!(build.pages.buffer.len() < BUFFER_BYTES + PAGE_SIZE, "the rest is written");
        }
    }

    #[test]
    fn what_no_file_can_hold_and_a_store_that_refuses_are_errors() {
        struct Full;
        impl crate::PageSource for Full {
            fn len(&self) -> u64 {
                0
            }
            fn read_at(&mut self, _: u64, _: &mut [u8]) -> Result<(), String> {
                Err("there is nothing".into())
            }
        }
        impl PageStore for Full {
            fn write_at(&mut self, _: u64, _: &[u8]) -> Result<(), Phrase> {
                Err("no space left on device".into())
            }
        }
        let mut store = Full;
        let mut build = Build::begin(&mut store);
        build.bucket(b"b").unwrap();
        assert_eq!(build.put(b"", b"1"), Err(TxError::KeyRequired.into()));
        build.put(b"a", b"1").unwrap();
        assert_eq!(build.put(b"a", b"2"), Err(BuildError::Order));
        let message = build.finish().unwrap_err().to_string();
        assert_eq!(message, "write failed: no space left on device");
    }
}
