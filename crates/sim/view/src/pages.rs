//! A database file as its tree and its pages. The size of this view does not depend on the size of the file.

use files::report::Piece;
use phrase::Phrase;
use serde::{Deserialize, Serialize};

use crate::{Label, Mark};

/// The tree that a power cut would leave, and the commit that is replacing it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PageTree {
    /// The meta page of the durable tree, and then the other one.
    pub metas: [MetaPage; 2],
    /// The durable tree, from its root down.
    pub levels: Vec<TreeLevel>,
    /// The pages of a commit that is under way, or that was interrupted.
    pub copies: Vec<TreeLevel>,
    /// All pages in file order.
    pub file: PageStrip,
    /// The first problem in the durable tree, or else the place of a flipped bit.
    pub damage: Option<Phrase>,
    /// The selected page.
    pub opened: Option<OpenedPage>,
}

/// One of the two meta pages.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MetaPage {
    /// The page ID.
    pub id: u64,
    /// Its transaction, unless the page is damaged.
    pub transaction: Option<u64>,
    /// Its state.
    pub mark: Mark,
}

/// The pages at one depth.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct TreeLevel {
    /// The pages that matter most, in key order.
    pub pages: Vec<TreePage>,
    /// The number of all pages.
    pub total: usize,
    /// For copies: the number of pages at this depth that the new tree shares with the durable tree.
    pub shared: usize,
}

/// A branch or a leaf.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TreePage {
    /// The page ID.
    pub id: u64,
    /// Its position in its level.
    pub position: usize,
    /// The position of its parent in the level above.
    pub parent: usize,
    /// Its place in the order of importance within its level, from 0.
    pub rank: usize,
    /// Its bucket; empty for the list of buckets.
    pub bucket: String,
    /// Whether it refers to other pages of its bucket.
    pub is_branch: bool,
    /// The number of its elements.
    pub count: u64,
    /// How full it is, in percent.
    pub fill: u64,
    /// The number of key revisions in it.
    pub rows: u64,
    /// The first and last of those revisions.
    pub revisions: Option<(u64, u64)>,
    /// The recent writes by hand among those rows.
    pub writes: Vec<PageRow>,
    /// Its state.
    pub mark: Mark,
    /// Whether the commit in `copies` replaces it.
    pub is_replaced: bool,
}

/// A revision in a leaf.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PageRow {
    /// Its position among the leaf's revisions.
    pub position: u64,
    /// The main revision.
    pub revision: u64,
    /// Its position within that revision.
    pub sub: u64,
    /// Its key and value.
    pub label: Label,
}

/// The pages of a file up to its high-water mark.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PageStrip {
    /// The page size.
    pub page_bytes: u64,
    /// The number of pages.
    pub pages: u64,
    /// The number of free pages.
    pub free: u64,
    /// The number of pages in a cell.
    pub per_cell: u64,
    /// The cells in file order.
    pub cells: Vec<Mark>,
}

/// Selects a page.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum PagePick {
    /// The page with this ID.
    Id(u64),
    /// The leaf that has the row with this revision and [sub-revision](PageRow::sub), wherever commits move it.
    Revision(u64, u64),
}

/// A page with its contents.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OpenedPage {
    /// The page ID.
    pub id: u64,
    /// Its revisions.
    pub rows: Vec<PageRow>,
    /// The first 4 KiB of the selected revision's row, or else of the page, with named fields.
    pub piece: Piece,
    /// The offsets of those bytes that `flip` has changed.
    pub flipped: Vec<u64>,
}
