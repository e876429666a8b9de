//! A writable bbolt database in a file on the simulated disk.
//!
//! Source: bbolt 1.3.6 `db.go`, with the options that etcd sets.

use disk::{Disk, DiskError, FileId, Purpose, Ticket};
use phrase::Say;

use super::commit::Commit;
use super::free_pages::FreePages;
use super::meta::Meta;
use super::node::Node;
use super::tx::{BucketId, Tx};
use super::{BucketVisitor, File, OpenError, Problem, Stream, check, freelist};

/// Options that control the file layout.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct DbOptions {
    /// Page size of a new file: a power of two from 1 KiB to 64 KiB.
    pub page_bytes: u32,
    /// Whether the file stores a freelist. etcd stores none and finds free pages by walking the file.
    pub has_freelist: bool,
    /// Extra bytes to allocate when the file grows.
    pub grow_bytes: u64,
    /// Whether a file without a freelist also grows by `grow_bytes`, as in bbolt 1.3.7 and later. In older versions,
    /// such a file ends with its last page.
    pub grows_ahead: bool,
    /// Whether an unknown page flag counts as damage, as in bbolt 1.3.7 and later.
    pub minds_stray_flags: bool,
}

impl Default for DbOptions {
    /// The options of etcd on Linux.
    fn default() -> Self {
        Self {
            page_bytes: 4096,
            has_freelist: false,
            grow_bytes: 16 << 20,
            grows_ahead: true,
            minds_stray_flags: true,
        }
    }
}

/// An error while opening or writing a database.
#[derive(Debug, Clone, PartialEq, Eq, Say, thiserror::Error)]
pub enum DbError {
    /// The disk returned an error.
    #[say("{0}")]
    Disk(#[from] DiskError),
    /// Neither meta page is valid.
    #[say("{0}")]
    Open(#[from] OpenError),
    /// At least one page is damaged.
    #[say("{problem} ({count} in all)")]
    Damaged {
        /// The first problem.
        problem: Problem,
        /// The number of problems, up to [`super::PROBLEMS_MAX`].
        count: usize,
    },
}

/// An open database. Cloning is cheap because the pages stay on the disk.
///
/// * Every page reachable from `file` was either checked or written by this database.
/// * `free` contains every page below the high water mark that is not reachable from `file`.
#[derive(Debug, Clone)]
pub struct Db {
    pub(super) id: FileId,
    pub(super) file: File,
    pub(super) free: FreePages,
    pub(super) options: DbOptions,
    /// The length to which this process has grown the file, or 0 if it has not.
    pub(super) grown_bytes: u64,
    /// Whether bbolt's memory map is no larger than needed. etcd maps 10 GB, except for a defragmentation's copy.
    pub(super) has_small_map: bool,
}

impl Db {
    /// Creates a database in an empty file. The contents are durable when the ticket completes. The caller must sync
    /// the directory.
    pub fn create(
        disk: &mut Disk,
        id: FileId,
        options: DbOptions,
    ) -> Result<(Db, Ticket), DbError> {
        assert!(
            options.page_bytes.is_power_of_two()
                && (1 << 10..=64 << 10).contains(&options.page_bytes),
            "{} is no page size",
            options.page_bytes
        );
        disk.write(id, 0, &first_pages(options.page_bytes))?;
        let ticket = disk.sync_file_for(id, Purpose::Pages)?;
        Ok((Db::open(disk, id, options)?, ticket))
    }

    /// Opens a database, checks every page and finds the free pages. The page size in the file overrides the options.
    ///
    /// bbolt checks less: it accepts elements that extend past their page and, before 1.3.7, keys that are out of
    /// order.
    pub fn open(disk: &Disk, id: FileId, options: DbOptions) -> Result<Db, DbError> {
        Db::open_and_visit(disk, id, options, None)
    }

    /// Like [`Db::open`], and reads one bucket in the same pass.
    pub fn open_and_visit(
        disk: &Disk,
        id: FileId,
        options: DbOptions,
        visitor: Option<BucketVisitor<'_>>,
    ) -> Result<Db, DbError> {
        let file = File::open_mapped(disk.map(id)?)?;
        let (check, runs) = check::check_and_free(&file, visitor);
        // bbolt does not notice uncounted elements.
        let is_harmful = |problem: &&Problem| {
            !problem.fault.is_uncounted()
                && (options.minds_stray_flags || !problem.fault.is_stray_flag())
        };
        let mut harmful = check.problems.iter().filter(is_harmful);
        if let Some(problem) = harmful.next() {
            return Err(DbError::Damaged { problem: problem.clone(), count: 1 + harmful.count() });
        }
        let mut free = FreePages::default();
        for (first, pages) in runs {
            free.add(first, pages);
        }
        Ok(Db { id, file, free, options, grown_bytes: 0, has_small_map: false })
    }

    /// The state that readers see: the last commit whose data is written.
    pub fn file(&self) -> &File {
        &self.file
    }

    /// The ID of the file on the disk.
    pub fn id(&self) -> FileId {
        self.id
    }

    /// Starts a transaction on the current state. Only one of several concurrent transactions may be committed.
    pub fn begin(&self) -> Tx {
        Tx::new(self.file.clone(), self.free.clone())
    }

    /// Starts committing a transaction. No other commit may start until this commit is done.
    pub fn commit(&mut self, tx: Tx, disk: &mut Disk) -> Result<Commit, DbError> {
        let is_next = tx.id() == self.file.meta().transaction + 1;
        assert!(is_next, "transaction {} is not the next one", tx.id());
        Commit::begin(self, tx.finish(self.options.has_freelist), disk)
    }

    /// Commits a transaction, and blocks until it is durable. After an error, readers see the state before it, and the
    /// database must be opened again before the next commit.
    pub fn commit_and_wait(&mut self, tx: Tx, disk: &mut Disk) -> Result<(), DbError> {
        let before = *self.file.meta();
        let committed = self.commit(tx, disk).and_then(|commit| commit.wait(self, disk));
        // A commit overwrites no page of the state before it.
        committed.inspect_err(|_| self.file = self.file.with_meta(before))
    }

    /// The size of all pages below the high water mark, which etcd reports as the database size.
    pub fn size_bytes(&self) -> u64 {
        self.file.size_bytes()
    }

    /// The database size without free pages.
    pub fn in_use_bytes(&self) -> u64 {
        let free = self.free.count().saturating_mul(self.file.page_bytes());
        self.size_bytes().saturating_sub(free)
    }

    /// Streams the whole file, as for a snapshot.
    pub fn stream(&self) -> Stream {
        Stream::new(self.file.clone())
    }
}

/// Two meta pages, an empty freelist, an empty root.
fn first_pages(page_bytes: u32) -> Vec<u8> {
    let size = usize::try_from(page_bytes).expect("a page has at most 64 KiB");
    let mut bytes = vec![0; 4 * size];
    for page in 0..2 {
        let (freelist, transaction) = (Some(2), page);
        let meta = Meta { page_bytes, root: 3, sequence: 0, freelist, high_water: 4, transaction };
        let head = meta.to_bytes(page);
        let at = if page == 0 { 0 } else { size };
        bytes[at..at + head.len()].copy_from_slice(&head);
    }
    bytes[2 * size..3 * size].copy_from_slice(&freelist::write(2, &[], size, size));
    bytes[3 * size..].copy_from_slice(&Node::new(BucketId(0), true, None).to_page(3, size));
    bytes
}
