//! A write transaction, which holds changed buckets and nodes until they are written as pages.
//!
//! A transaction sees its own writes, and readers see them only after the commit. It does not write to the disk: it
//! loads the pages that it changes as nodes, and [`Tx::finish`] turns them into new pages. Dropping a transaction rolls
//! it back.
//!
//! Source: bbolt 1.3.6 `tx.go`, `bucket.go`. Where bbolt iterates over a map in random order, this code sorts by page
//! ID or name.

use ordered::Map;
use std::ops::Bound;

use bytes::Bytes;

use super::bucket::BUCKET_BYTES;
use super::free_pages::FreePages;
use super::node::{Inode, Node, NodeId};
use super::page::{Page, u64_at};
use super::page_or_node::PageOrNode;
use super::{File, Meta, Problem};

/// Maximum key length in bytes.
pub const KEY_BYTES_MAX: usize = 32_768;
/// Maximum value length in bytes.
pub const VALUE_BYTES_MAX: usize = (1 << 31) - 2;
/// The default page fill after a split, in percent.
pub const FILL_PERCENT: u32 = 50;

/// A handle to an open bucket, valid only in the transaction that opened it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct BucketId(pub(super) usize);

/// Why an operation was rejected. The transaction is unchanged.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum TxError {
    /// A bucket with this name already exists.
    #[error("bucket already exists")]
    BucketExists,
    /// No bucket has this name.
    #[error("bucket not found")]
    BucketNotFound,
    /// The key is a bucket where a plain value was expected, or the reverse.
    #[error("incompatible value")]
    IncompatibleValue,
    /// The key is empty.
    #[error("key required")]
    KeyRequired,
    /// The key is longer than [`KEY_BYTES_MAX`].
    #[error("key too large")]
    KeyTooLarge,
    /// The value is longer than [`VALUE_BYTES_MAX`].
    #[error("value too large")]
    ValueTooLarge,
}

/// A key-value pair as a transaction sees it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Element {
    /// The key.
    pub key: Bytes,
    /// The value. For a nested bucket, this is the raw value from before the transaction.
    pub value: Bytes,
    /// Whether the value is a bucket.
    pub is_bucket: bool,
}

/// A bucket that the transaction has opened.
#[derive(Debug, Clone)]
pub(super) struct OpenBucket {
    /// The root page, or 0 for an inline bucket.
    pub(super) root: u64,
    pub(super) sequence: u64,
    pub(super) inline: Option<Page>,
    pub(super) root_node: Option<NodeId>,
    /// Maps page IDs to their loaded nodes.
    pub(super) nodes: Map<u64, NodeId>,
    pub(super) buckets: Map<Bytes, BucketId>,
    pub(super) fill_percent: u32,
    pub(super) is_deleted: bool,
}

/// A write transaction.
#[derive(Debug, Clone)]
pub struct Tx {
    /// The state at the start of the transaction. All its pages were checked.
    pub(super) file: File,
    pub(super) meta: Meta,
    pub(super) free: FreePages,
    pub(super) buckets: Vec<OpenBucket>,
    pub(super) nodes: Vec<Node>,
    /// Pages to write.
    pub(super) written: Map<u64, Vec<u8>>,
}

/// Unwraps a page read. It cannot fail, because opening the database checked all pages.
pub fn sound<T>(result: Result<T, Problem>) -> T {
    result.expect("all pages of a database are checked when it is opened")
}

impl Tx {
    pub(super) fn new(file: File, mut free: FreePages) -> Tx {
        let mut meta = *file.meta();
        meta.transaction += 1;
        free.release();
        let root = OpenBucket::new(meta.root, meta.sequence, None);
        let buckets = vec![root];
        Tx { file, meta, free, buckets, nodes: Vec::new(), written: Map::new() }
    }

    /// The root bucket, which contains the top-level buckets.
    pub fn root(&self) -> BucketId {
        BucketId(0)
    }

    /// The transaction ID.
    pub fn id(&self) -> u64 {
        self.meta.transaction
    }

    /// Opens a nested bucket by name.
    pub fn bucket(&mut self, parent: BucketId, name: &[u8]) -> Option<BucketId> {
        if let Some(known) = self.open(parent).buckets.get(name) {
            return Some(*known);
        }
        let found = self.get(parent, name).filter(|found| found.is_bucket)?;
        let value = &found.value;
        let (root, sequence) = (u64_at(value, 0), u64_at(value, 8));
        let inline = (root == 0).then(|| sound(Page::new(0, 0, value.slice(BUCKET_BYTES..))));
        Some(self.add_bucket(parent, name, OpenBucket::new(root, sequence, inline)))
    }

    /// Creates a nested bucket.
    pub fn create_bucket(&mut self, parent: BucketId, name: &[u8]) -> Result<BucketId, TxError> {
        check_key(name)?;
        match self.get(parent, name) {
            Some(found) if found.is_bucket => return Err(TxError::BucketExists),
            Some(_) => return Err(TxError::IncompatibleValue),
            None => {}
        }
        let empty = Node::new(BucketId(0), true, None).to_inline();
        let mut value = vec![0; BUCKET_BYTES];
        value.extend_from_slice(&empty);
        let inline = Some(sound(Page::new(0, 0, empty.into())));
        let leaf = self.leaf_node(parent, name);
        self.put_in(leaf, name, value.into(), true);
        Ok(self.add_bucket(parent, name, OpenBucket::new(0, 0, inline)))
    }

    /// Creates a nested bucket, or opens it if it exists.
    pub fn create_bucket_if_missing(
        &mut self,
        parent: BucketId,
        name: &[u8],
    ) -> Result<BucketId, TxError> {
        match self.bucket(parent, name) {
            Some(found) => Ok(found),
            None => self.create_bucket(parent, name),
        }
    }

    /// Deletes a bucket and its contents.
    pub fn delete_bucket(&mut self, parent: BucketId, name: &[u8]) -> Result<(), TxError> {
        match self.get(parent, name) {
            None => return Err(TxError::BucketNotFound),
            Some(found) if !found.is_bucket => return Err(TxError::IncompatibleValue),
            Some(_) => {}
        }
        let bucket = self.bucket(parent, name).expect("it was just found");
        self.free_bucket(bucket);
        self.open_mut(parent).buckets.remove(name);
        let leaf = self.leaf_node(parent, name);
        self.nodes[leaf.0].delete(name);
        Ok(())
    }

    /// Returns a bucket's sequence number.
    pub fn sequence(&self, bucket: BucketId) -> u64 {
        self.open(bucket).sequence
    }

    /// Sets a bucket's sequence number.
    pub fn set_sequence(&mut self, bucket: BucketId, sequence: u64) {
        self.root_node(bucket);
        self.open_mut(bucket).sequence = sequence;
    }

    /// Sets the page fill after a split for this bucket and transaction, from 10 to 100 percent.
    pub fn set_fill_percent(&mut self, bucket: BucketId, percent: u32) {
        self.open_mut(bucket).fill_percent = percent;
    }

    /// Sets a key.
    pub fn put(&mut self, bucket: BucketId, key: &[u8], value: Bytes) -> Result<(), TxError> {
        self.put_bytes(bucket, &Bytes::copy_from_slice(key), value)
    }

    /// Like `put`, but shares the key instead of copying it.
    pub fn put_bytes(
        &mut self,
        bucket: BucketId,
        key: &Bytes,
        value: Bytes,
    ) -> Result<(), TxError> {
        check_element(key, &value)?;
        let leaf = self.leaf_node(bucket, key);
        let node = &mut self.nodes[leaf.0];
        let position = node.position(key);
        let inode = Inode { key: key.clone(), value, page: 0, is_bucket: false };
        match node.inodes.get_mut(position) {
            Some(found) if found.key == *key && found.is_bucket => {
                return Err(TxError::IncompatibleValue);
            }
            Some(found) if found.key == *key => *found = inode,
            Some(_) | None => node.inodes.insert(position, inode),
        }
        Ok(())
    }

    /// Deletes a key. A missing key is not an error.
    pub fn delete(&mut self, bucket: BucketId, key: &[u8]) -> Result<(), TxError> {
        match self.get(bucket, key) {
            None => return Ok(()),
            Some(found) if found.is_bucket => return Err(TxError::IncompatibleValue),
            Some(_) => {}
        }
        let leaf = self.leaf_node(bucket, key);
        self.nodes[leaf.0].delete(key);
        Ok(())
    }

    /// Looks up a key.
    pub fn get(&self, bucket: BucketId, key: &[u8]) -> Option<Element> {
        self.seek(bucket, Bound::Included(key)).filter(|found| found.key[..] == *key)
    }

    /// Returns the first element within the lower bound `from`.
    pub fn seek(&self, bucket: BucketId, from: Bound<&[u8]>) -> Option<Element> {
        let mut path: Vec<(PageOrNode<'_>, usize)> = Vec::new();
        let mut current = self.root_page_or_node(bucket);
        loop {
            let position = current.position(from);
            if current.is_leaf() {
                if let Some(found) = current.element(position) {
                    return Some(found);
                }
                break;
            }
            let child = current.child(position);
            path.push((current, position));
            current = self.page_or_node(bucket, child);
        }
        // This leaf has no match. Continue with the next leaf that is not empty.
        while let Some((branch, position)) = path.pop() {
            if position + 1 < branch.len() {
                let mut current = self.page_or_node(bucket, branch.child(position + 1));
                path.push((branch, position + 1));
                while !current.is_leaf() {
                    let child = self.page_or_node(bucket, current.child(0));
                    path.push((current, 0));
                    current = child;
                }
                if let Some(found) = current.element(0) {
                    return Some(found);
                }
            }
        }
        None
    }

    pub(super) fn page_bytes(&self) -> usize {
        usize::try_from(self.meta.page_bytes).expect("a page has at most 64 KiB")
    }

    pub(super) fn open(&self, bucket: BucketId) -> &OpenBucket {
        let open = &self.buckets[bucket.0];
        assert!(!open.is_deleted, "the bucket was deleted by this transaction");
        open
    }

    pub(super) fn open_mut(&mut self, bucket: BucketId) -> &mut OpenBucket {
        let open = &mut self.buckets[bucket.0];
        assert!(!open.is_deleted, "the bucket was deleted by this transaction");
        open
    }

    /// Loads a bucket's root page as a node.
    pub(super) fn root_node(&mut self, bucket: BucketId) -> NodeId {
        if let Some(node) = self.open(bucket).root_node {
            return node;
        }
        let OpenBucket { root, inline, .. } = self.open(bucket);
        let (root, inline) = (*root, inline.clone());
        let page = inline.unwrap_or_else(|| sound(self.file.page(root)));
        let node = self.add_node(sound(Node::read(bucket, None, root, &page)));
        let open = self.open_mut(bucket);
        open.root_node = Some(node);
        open.nodes.insert(root, node);
        node
    }

    /// Loads a child of a branch as a node.
    pub(super) fn child_node(&mut self, parent: NodeId, position: usize) -> NodeId {
        let Node { bucket, .. } = self.nodes[parent.0];
        let id = self.nodes[parent.0].inodes[position].page;
        if let Some(known) = self.open(bucket).nodes.get(&id) {
            return *known;
        }
        let page = sound(self.file.page(id));
        let mut node = sound(Node::read(bucket, Some(parent), id, &page));
        node.key = self.nodes[parent.0].inodes[position].key.clone();
        let node = self.add_node(node);
        self.nodes[parent.0].children.push(node);
        self.open_mut(bucket).nodes.insert(id, node);
        node
    }

    /// Loads all pages from the root to the leaf for `key` as nodes, and returns the leaf.
    pub(super) fn leaf_node(&mut self, bucket: BucketId, key: &[u8]) -> NodeId {
        let mut node = self.root_node(bucket);
        while !self.nodes[node.0].is_leaf {
            let position = self.nodes[node.0].child_position(key);
            node = self.child_node(node, position);
        }
        node
    }

    pub(super) fn put_in(&mut self, leaf: NodeId, key: &[u8], value: Bytes, is_bucket: bool) {
        let inode = Inode { key: Bytes::copy_from_slice(key), value, page: 0, is_bucket };
        self.nodes[leaf.0].put(inode);
    }

    pub(super) fn add_node(&mut self, node: Node) -> NodeId {
        self.nodes.push(node);
        NodeId(self.nodes.len() - 1)
    }

    fn add_bucket(&mut self, parent: BucketId, name: &[u8], open: OpenBucket) -> BucketId {
        self.buckets.push(open);
        let id = BucketId(self.buckets.len() - 1);
        self.open_mut(parent).buckets.insert(Bytes::copy_from_slice(name), id);
        id
    }

    pub(super) fn root_page_or_node(&self, bucket: BucketId) -> PageOrNode<'_> {
        let open = self.open(bucket);
        match (open.root_node, &open.inline) {
            (Some(node), _) => PageOrNode::Node(&self.nodes[node.0]),
            (None, Some(page)) => PageOrNode::Page(page.clone()),
            (None, None) => PageOrNode::Page(sound(self.file.page(open.root))),
        }
    }

    pub(super) fn page_or_node(&self, bucket: BucketId, page: u64) -> PageOrNode<'_> {
        match self.open(bucket).nodes.get(&page) {
            Some(node) => PageOrNode::Node(&self.nodes[node.0]),
            None => PageOrNode::Page(sound(self.file.page(page))),
        }
    }
}

impl OpenBucket {
    fn new(root: u64, sequence: u64, inline: Option<Page>) -> OpenBucket {
        OpenBucket {
            root,
            sequence,
            inline,
            root_node: None,
            nodes: Map::new(),
            buckets: Map::new(),
            fill_percent: FILL_PERCENT,
            is_deleted: false,
        }
    }
}

/// Checks a key and value against bbolt's size limits.
pub(super) fn check_element(key: &[u8], value: &[u8]) -> Result<(), TxError> {
    check_key(key)?;
    if value.len() > VALUE_BYTES_MAX { Err(TxError::ValueTooLarge) } else { Ok(()) }
}

fn check_key(key: &[u8]) -> Result<(), TxError> {
    match key.len() {
        0 => Err(TxError::KeyRequired),
        1..=KEY_BYTES_MAX => Ok(()),
        _ => Err(TxError::KeyTooLarge),
    }
}
