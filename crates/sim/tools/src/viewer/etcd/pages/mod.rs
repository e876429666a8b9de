//! Describes a database as its tree and its pages, from the disk alone.
//!
//! The tree is read from the durable image. A commit that is under way shows in the live image, and one that a power cut
//! has interrupted shows in the live image just before that cut.

mod levels;
mod opened;
pub(crate) mod tree;

use ::etcd::mvcc::Bucket;
use bolt::{File, Problem};
use disk::{Disk, PAGE_BYTES, Stamp};
use phrase::{Phrase, Say as _, say};
use sim::engine::etcd::SNAP_DIR;
use sim::engine::etcd::sizes::{durable, file_id};
use sim::view::{
    DatabaseView, FileRole, Mark, MetaPage, Opened, PagePick, PageStrip, PageTree, Stage,
};

use self::levels::Levels;
use self::tree::{Tree, live, unfinished};
use super::storage::role;
use crate::viewer::readers::{Subject, is_by_hand};

/// The most cells in a file's strip.
const CELLS: u64 = 96;

/// The tree that was built last.
#[derive(Clone, Debug, Default)]
pub(super) struct Cache(Option<(Key, Box<PageTree>)>);

/// Everything that a tree depends on.
#[derive(Clone, Debug, PartialEq)]
struct Key {
    /// The durable image, the live image, and the live image that has the unfinished commit.
    images: [Stamp; 3],
    /// The pages that the next fsync of that last image would write.
    dirty: Vec<u64>,
    database: Option<DatabaseView>,
    marks: Marks,
}

/// What a tree's marks depend on, apart from its file.
#[derive(Clone, Debug, Default, PartialEq)]
struct Marks {
    unsynced: Vec<u64>,
    is_running: bool,
    is_cut: bool,
    /// The revisions that stand out.
    revisions: Vec<u64>,
    pick: Option<PagePick>,
    masks_secrets: bool,
    /// The offsets of the flipped bytes.
    flipped: Vec<u64>,
    /// The bucket of a damaged row, which a commit may have moved away from those offsets.
    damaged_bucket: Option<Bucket>,
}

impl Cache {
    pub(super) fn tree(
        &mut self,
        subject: &Subject<'_>,
        disk: &Disk,
        database: Option<&DatabaseView>,
        damaged_bucket: Option<Bucket>,
    ) -> Option<Box<PageTree>> {
        let (id, file) = (file_id(disk)?, durable(disk)?);
        let is_running = subject.server.is_some() && subject.stage() != Some(Stage::Load);
        let is_current =
            |after: &Disk| durable(after).is_some_and(|left| left.meta() == file.meta());
        let cut = subject.power_cut.filter(|cut| {
            !is_running && file_id(&cut.before) == Some(id) && is_current(&cut.after)
        });
        let written = cut.map_or(disk, |cut| &cut.before);
        let rows = database.iter().flat_map(|database| &database.rows);
        let newest =
            rows.filter(|tile| tile.label.as_ref().is_some_and(is_by_hand)).map(|tile| tile.last);
        let key = Key {
            images: [disk.durable_stamp(id), disk.stamp(id), written.stamp(id)],
            dirty: written.dirty_pages(id),
            database: database.cloned(),
            marks: Marks {
                unsynced: written.unsynced_pages(id),
                is_running,
                is_cut: cut.is_some(),
                revisions: newest
                    .chain(subject.writes.iter().filter_map(|write| write.revision))
                    .collect(),
                pick: if let Some(Opened::Database(pick)) = subject.query.opened {
                    pick
                } else {
                    None
                },
                masks_secrets: subject.query.masks_secrets,
                flipped: subject.flips_in(disk, id),
                damaged_bucket,
            },
        };
        if self.0.as_ref().is_none_or(|(known, _)| *known != key) {
            let next = unfinished(written, file.meta());
            let trees = Trees::read(&key.marks, file, next);
            // Damage inside a leaf shows only when its rows are read.
            let hidden = || trees.durable.file.check().problems.into_iter().next();
            let damage = trees.durable.problem().or_else(|| database.is_none().then(hidden)?);
            let mut tree = trees.view(live(disk), damage.as_slice());
            if let Some(opened) = &mut tree.opened {
                opened.flipped = subject.flipped(disk, id, &opened.piece);
            }
            self.0 = Some((key, Box::new(tree)));
        }
        self.0.as_ref().map(|(_, tree)| tree.clone())
    }
}

/// Describes a database that no server has open, with all its damage.
pub fn tree_of_file(file: File) -> PageTree {
    let problems = file.check().problems;
    Trees::read(&Marks::default(), file, None).view(None, &problems)
}

/// The trees in one file.
struct Trees<'a> {
    key: &'a Marks,
    durable: Tree,
    /// The tree of an unfinished commit.
    next: Option<Tree>,
    /// The tree before the last commit, while no later commit can have overwritten its pages.
    previous: Option<Tree>,
    /// The pages of the durable tree that have a flipped bit, also in an overflow page.
    flipped: Vec<u64>,
}

impl<'a> Trees<'a> {
    fn read(key: &'a Marks, file: File, next: Option<File>) -> Trees<'a> {
        let next = next.map(Tree::of);
        let older = file.metas().into_iter().flatten().find(|meta| meta != file.meta());
        let previous = older
            .filter(|_| key.is_running && next.is_none())
            .map(|meta| Tree::of(file.with_meta(meta)));
        let page_bytes = u64::from(file.meta().page_bytes);
        let durable = Tree::of(file);
        let pages = key.flipped.iter().filter_map(|at| durable.find(PagePick::Id(at / page_bytes)));
        let flipped = pages.map(|page| page.id).collect();
        Trees { key, durable, next, previous, flipped }
    }

    /// `now` is the file with its unsynced writes.
    fn view(&self, now: Option<File>, damage: &[Problem]) -> PageTree {
        let (next, Marks { revisions, pick, .. }) = (self.next.as_ref(), self.key);
        let levels = Levels {
            tree: &self.durable,
            mark: &|id| Some(self.mark(id)),
            is_replaced: &|id| next.is_some_and(|next| !next.has(id) || self.is_unsynced(id)),
            revisions,
            pick: *pick,
        };
        let copies = next.map(|tree| {
            Levels { tree, mark: &|id| self.copy_mark(id), is_replaced: &|_| false, ..levels }
                .build()
        });
        let kept = next.filter(|_| !self.key.is_cut);
        let metas = self.metas(now.as_ref().unwrap_or(&self.durable.file));
        PageTree {
            metas,
            levels: levels.build(),
            copies: copies.unwrap_or_default(),
            file: self.strip(metas, damage),
            damage: damage.first().map(Problem::say).or_else(|| self.flip()),
            opened: pick.zip(now).and_then(|(pick, now)| {
                opened::page(pick, &now, [kept, Some(&self.durable)], self.key.masks_secrets)
            }),
        }
    }

    /// Says where a flipped bit is that leaves the tree readable.
    fn flip(&self) -> Option<Phrase> {
        if let Some(bucket) = self.key.damaged_bucket {
            return Some(say!("A row of the bucket “{}” has a flipped bit.", bucket.name()));
        }
        Some(say!("Page {} has a flipped bit.", self.flipped_pages().next()?))
    }

    fn flipped_pages(&self) -> impl Iterator<Item = u64> {
        self.key.flipped.iter().map(|offset| offset / self.page_bytes())
    }

    fn page_bytes(&self) -> u64 {
        self.durable.file.meta().page_bytes.into()
    }

    fn is_unsynced(&self, id: u64) -> bool {
        self.key.unsynced.binary_search(&id.saturating_mul(self.page_bytes())).is_ok()
    }

    /// Returns the mark of a page in the durable tree.
    fn mark(&self, id: u64) -> Mark {
        if self.flipped.contains(&id) {
            Mark::Damaged
        } else if self.previous.as_ref().is_some_and(|previous| !previous.has(id)) {
            Mark::Changed
        } else {
            Mark::Durable
        }
    }

    /// Returns the mark of a page in the next tree, unless both trees share it.
    fn copy_mark(&self, id: u64) -> Option<Mark> {
        match self.is_unsynced(id) {
            false if self.durable.has(id) => None,
            _ if self.key.is_cut => Some(Mark::Lost),
            true => Some(Mark::Unsynced),
            false => Some(Mark::Changed),
        }
    }

    fn metas(&self, now: &File) -> [MetaPage; 2] {
        let current = *self.durable.file.meta();
        let [first, second] = now.metas();
        let (id, other) =
            if self.durable.file.metas()[0] == Ok(current) { (0, second) } else { (1, first) };
        let transaction = other.ok().map(|meta| meta.transaction);
        let mark = match transaction {
            None => Mark::Damaged,
            Some(newer) if newer > current.transaction => Mark::Unsynced,
            Some(_) => Mark::Removed,
        };
        let own = if self.previous.is_some() { Mark::Changed } else { Mark::Durable };
        [
            MetaPage { id, transaction: Some(current.transaction), mark: own },
            MetaPage { id: 1 - id, transaction, mark },
        ]
    }

    fn strip(&self, metas: [MetaPage; 2], damage: &[Problem]) -> PageStrip {
        let meta = self.durable.file.meta();
        let mut used: Vec<(u64, u64, Mark)> =
            metas.map(|meta| (meta.id, 1, meta.mark.max(Mark::Durable))).into();
        used.extend(
            self.durable.freelist().map(|ids| (ids.start, ids.end - ids.start, Mark::Durable)),
        );
        used.extend(self.durable.sound().map(|page| (page.id, page.pages, self.mark(page.id))));
        let copies = self.next.iter().flat_map(Tree::sound);
        used.extend(
            copies.filter_map(|page| Some((page.id, page.pages, self.copy_mark(page.id)?))),
        );
        let pages = used.iter().map(|(id, pages, _)| id + pages).fold(meta.high_water, u64::max);
        // The pages below a damaged page are not known to be free.
        used.extend(damage.first().map(|_| (0, pages, Mark::Durable)));
        used.extend(damage.iter().map(|problem| (problem.page, 1, Mark::Damaged)));
        let mut strip = strip(self.page_bytes(), pages, &used);
        // A flipped bit does not change whether its page is free.
        for page in self.flipped_pages() {
            let cell = usize::try_from(page / strip.per_cell).unwrap_or(usize::MAX);
            strip.cells.get_mut(cell).into_iter().for_each(|mark| *mark = Mark::Damaged);
        }
        strip
    }
}

/// Builds a strip from the runs of used pages: the first page, their number and their mark.
fn strip(page_bytes: u64, pages: u64, used: &[(u64, u64, Mark)]) -> PageStrip {
    let per_cell = pages.div_ceil(CELLS).max(1);
    let cell = |page: u64| usize::try_from(page / per_cell).unwrap_or(usize::MAX);
    let mut cells = vec![Mark::Free; cell(pages.saturating_add(per_cell - 1))];
    let mut free = pages;
    for &(first, count, mark) in used {
        // No tree refers to the copies of a lost commit. The first two pages are the meta pages.
        if mark != Mark::Lost || first < 2 {
            free = free.saturating_sub(count);
        }
        for own in
            cells.get_mut(cell(first)..=cell(first.saturating_add(count - 1))).into_iter().flatten()
        {
            *own = mark.max(*own);
        }
    }
    PageStrip { page_bytes, pages, free, per_cell, cells }
}

/// Describes the written pages of a defragmentation's copy, or of a database from the leader.
pub(crate) fn next_file(disk: &Disk) -> Option<(String, PageStrip)> {
    let files = disk.list(SNAP_DIR).ok()?;
    let entry = files.into_iter().rfind(|entry| role(&entry.name) == FileRole::NextDatabase)?;
    let page_bytes = PAGE_BYTES as u64;
    let pages = Some(disk.data_end(entry.file).div_ceil(page_bytes)).filter(|pages| *pages > 0)?;
    let mut used = vec![(0, pages, Mark::Durable)];
    used.extend(
        disk.unsynced_pages(entry.file)
            .iter()
            .map(|offset| (offset / page_bytes, 1, Mark::Unsynced)),
    );
    Some((entry.name, strip(page_bytes, pages, &used)))
}
