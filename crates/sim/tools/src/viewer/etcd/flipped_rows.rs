//! Finds the rows of a database that `flip` has damaged, in any bucket.
//!
//! bbolt has no checksum for a row, and a commit copies a damaged row to another page. So a row counts as damaged for
//! as long as it has the bytes that the flip has left.

use std::sync::Arc;

use ::etcd::mvcc::Bucket;
use bolt::{File, Pair};
use disk::Disk;
use sim::activity::Flipped;
use sim::view::{FileRole, PagePick};

use super::pages::tree::{Tree, live};
use super::revisions::value;
use super::storage::role;

/// A row with its bucket.
type Row = (Bucket, Pair);

/// For each flip: the disk just after it, which identifies it, and the row as it has left it.
#[derive(Clone, Default)]
pub(crate) struct Cache(Vec<(Arc<Disk>, Option<Row>)>);

impl std::fmt::Debug for Cache {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Cache").field("flips", &self.0.len()).finish()
    }
}

impl Cache {
    /// Returns the damaged rows in a file.
    pub(crate) fn rows(&mut self, flips: &[&Flipped], file: &File) -> Vec<Row> {
        let mut earlier = std::mem::take(&mut self.0);
        for flip in flips {
            let known = earlier.iter().position(|(disk, _)| Arc::ptr_eq(disk, &flip.disk));
            let find = || (Arc::clone(&flip.disk), row(flip));
            self.0.push(known.map_or_else(find, |at| earlier.swap_remove(at)));
        }
        let is_left =
            |(bucket, row): &&Row| value(file, *bucket, &row.key).as_ref() == Some(&row.value);
        self.0.iter().filter_map(|(_, row)| row.as_ref()).filter(is_left).cloned().collect()
    }
}

/// Returns the row that has the flipped byte, unless the flip has undone an earlier one.
fn row(flip: &Flipped) -> Option<Row> {
    let name = flip.path.rsplit('/').next()?;
    if role(name) != FileRole::Database || flip.after() == Some(flip.before) {
        return None;
    }
    let file = live(&flip.disk)?;
    let tree = Tree::of(file.clone());
    let page = tree.find(PagePick::Id(flip.offset / u64::from(file.meta().page_bytes)))?;
    let has_byte = |row: &Pair| {
        let end = row.offset + (row.key.len() + row.value.len()) as u64;
        (row.offset..end).contains(&flip.offset)
    };
    // A page of the list of buckets has the rows of every small bucket.
    let may_have = |bucket: &Bucket| page.bucket.is_empty() || *page.bucket == *bucket.name();
    Bucket::ALL.into_iter().filter(may_have).find_map(|bucket| {
        let contents = file.page_contents(page.id, bucket.name().as_bytes()).ok()?;
        Some((bucket, contents.pairs.into_iter().find(has_byte)?))
    })
}
