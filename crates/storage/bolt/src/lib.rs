//! Reads and writes the bbolt file format, in which etcd stores its backend. It writes only to the simulated
//! [`disk::Disk`]. The API may change in any release.
//!
//! ```
//! use bolt::{Db, DbOptions, File};
//!
//! let mut disk = disk::Disk::new(1 << 30);
//! let id = disk.create("/db")?;
//! let (mut db, _) = Db::create(&mut disk, id, DbOptions::default())?;
//! let mut tx = db.begin();
//! let bucket = tx.create_bucket(tx.root(), b"fruit")?;
//! tx.put(bucket, b"apple", "red".into())?;
//! db.commit(tx, &mut disk)?.wait(&mut db, &mut disk)?;
//!
//! // Read the bytes as any bbolt file.
//! let bytes = bytes::Bytes::from(disk.read_range(id, 0..db.size_bytes())?);
//! let file = File::open(bytes, db.size_bytes())?;
//! let fruit = file.root().bucket(b"fruit")?.ok_or("no such bucket")?;
//! assert_eq!(fruit.value(b"apple")?, Some("red".into()));
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! A file is a sequence of equally sized pages (1 KiB to 64 KiB). All numbers are little endian. Pages 0 and 1 are meta
//! pages, and the parity of the transaction ID selects which one is written. The other pages form copy-on-write trees,
//! so the older meta page still describes the previous state.
//!
//! ```text
//! page     0  u64 id          8  u16 flags: 1 branch, 2 leaf, 4 meta, 16 freelist
//!         10  u16 count      12  u32 overflow: pages that follow and belong to this one
//! meta    16  u32 magic ED0CDAED   20 u32 version 2   24 u32 page size   28 u32 flags
//!         32  u64 root page  40 u64 root sequence  48 u64 freelist page, all ones for none
//!         56  u64 high water mark: pages in the file   64 u64 transaction
//!         72  u64 FNV-1a of bytes 16 to 72
//! branch  16 + 16·i   u32 pos  u32 key size  u64 child page
//! leaf    16 + 16·i   u32 flags (1: bucket)  u32 pos  u32 key size  u32 value size
//!                     `pos` counts from the element itself; the value follows the key
//! bucket  a value: u64 root page  u64 sequence; root 0 means inline: a leaf page follows, id 0
//! free    16 + 8·i    u64 page; a count of FFFF means that the first u64 is the count
//! ```
//!
//! Keys ascend bytewise within a page and across a tree. A branch key is at most the first key of its child. Only the
//! meta pages have checksums, so this module cannot detect a flipped bit in a value.
//!
//! [`File`] opens bytes or a file on the simulated disk and selects the meta page. [`Bucket`] and [`Cursor`] read it,
//! and [`File::check`] finds damage. No input causes a panic: every length is checked against its page, and every walk
//! terminates. A checksum of 0 is invalid, as in bbolt 1.3.7; older versions treated it as "not set".
//!
//! [`Db`] writes. A [`Tx`] changes nodes in memory, and a [`Commit`] writes them as pages in an order that leaves
//! either the old or the new state after a power failure:
//!
//! ```text
//! rebalance → spill → (longer file → sync) → data pages → sync → meta page → sync
//! ```
//!
//! There is one write transaction at a time. It never waits for readers, which hold their own references to pages.
//! [`Paged`] reads a file that is too large for memory on demand. [`Build`] writes a new file from sorted keys in a
//! single pass.

mod bucket;
mod build;
mod check;
mod commit;
mod compact;
mod cursor;
mod db;
mod fault;
mod file;
mod free_pages;
mod freelist;
mod image;
mod lookup;
mod meta;
mod node;
mod outline;
mod owners;
mod page;
mod page_or_node;
mod rebalance;
mod remove;
mod salvage;
mod shape;
mod spill;
mod stream;
#[cfg(test)]
mod tests;
mod tx;
mod unused;
mod walk;

pub use bucket::{Bucket, Tree, Value};
pub use build::{Build, BuildError};
pub use check::{BucketVisitor, Check, PROBLEMS_MAX, Statistics};
pub use commit::{Commit, Progress};
pub use compact::directory_of;
pub use compact::{Compact, CompactProgress, ITEMS_PER_TX};
pub use cursor::{Cursor, Item};
pub use db::{Db, DbError, DbOptions};
pub use fault::{Fault, OpenError, Problem};
pub use file::File;
pub use lookup::head;
pub use meta::checksum as meta_checksum;
pub use meta::{Meta, MetaFault, PAGE_BYTES_MAX, PAGE_BYTES_MIN};
pub use outline::Stored;
pub use owners::Owner;
pub use page::PageKind;
pub use paged::{CACHE_BYTES_MAX, PIECE_BYTES, PageSource, PageStore, Paged, ReadError};
pub use salvage::{Salvaged, Take};
pub use shape::{PageContents, Pair, Reached};
pub use stream::Stream;
pub use tx::sound;
pub use tx::{BucketId, Element, FILL_PERCENT, KEY_BYTES_MAX, Tx, TxError, VALUE_BYTES_MAX};
pub use unused::{FreedPair, Unused};
pub use walk::Visit;
