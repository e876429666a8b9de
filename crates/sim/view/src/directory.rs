//! An overview of a data directory: the records in each WAL segment, the snapshots that they refer to, and the
//! database.

use serde::{Deserialize, Serialize};

/// A record, drawn as a tick in its segment.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TickView {
    /// The offset in the segment.
    pub offset: u64,
    /// The record type.
    pub kind: TickKind,
    /// Whether the record would survive a power cut now.
    pub synced: bool,
}

/// The record types that are drawn differently.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TickKind {
    /// An entry.
    Entry,
    /// A hard state.
    State,
    /// Anything else.
    Other,
}

/// The files other than WAL segments.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DirectoryView {
    /// The snapshots that the WAL refers to.
    pub snapshots: Vec<SnapshotMark>,
    /// The size of the preallocated file that becomes the next segment.
    pub prepared_bytes: Option<u64>,
    /// The database pages.
    pub pages: Option<PagesView>,
}

/// A WAL record that refers to a snapshot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SnapshotMark {
    /// The sequence number of the record's segment.
    pub segment: u64,
    /// The offset in the segment.
    pub offset: u64,
    /// The last entry that the snapshot covers.
    pub index: u64,
    /// Whether the `.snap` file exists.
    pub has_file: bool,
}

/// The pages of a database, as a starting server would read them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PagesView {
    /// The number of pages.
    pub total: u64,
    /// The number of pages per cell.
    pub per_cell: u64,
    /// The cells in file order. Each has its use, and the ordinal of its first page, not counting overflow pages.
    pub cells: Vec<(PageUse, u64)>,
    /// The number of pages for each [`PageUse`], in declaration order.
    pub counts: [u64; 5],
}

/// What a page is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum PageUse {
    /// A meta page or a freelist page.
    Meta,
    /// A branch page.
    Branch,
    /// A leaf page with key revisions.
    Revisions,
    /// A leaf page with other data: leases, members or the consistent index.
    Other,
    /// An unreachable page.
    Free,
}
