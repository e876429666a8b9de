//! Builds the view of a data directory apart from the WAL segments: `.snap` files, the preallocated next segment and
//! the database pages.

use std::sync::Arc;

use bolt::File;
use disk::{Disk, FileId};
use sim::engine::etcd::{DATA_DIR, LOG_DIR, layout};
use sim::view::{DirectoryView, PageUse, PagesView, SnapshotMark};

/// The number of cells in the page map. In a larger database, a cell covers several pages.
const CELLS: u64 = 168;
/// The largest database whose pages the view walks. For a larger one, only the server's own counts are shown.
const PAGES_MAX: u64 = 8_192;

/// The cached page map of a database.
#[derive(Clone, Debug)]
pub(super) struct Pages {
    /// The cache key: file, transaction ID and the disk's corruption count.
    state: (FileId, u64, u32),
    view: Arc<PagesView>,
}

pub(super) fn view(
    last: &mut Option<Pages>,
    disk: &Disk,
    snapshots: Vec<SnapshotMark>,
) -> DirectoryView {
    let files = disk.list(LOG_DIR).unwrap_or_default();
    let prepared = files.iter().find(|file| file.name.strip_suffix(".tmp").is_some());
    let path = format!("{DATA_DIR}/{}", layout::LAYOUT.database);
    let found = disk.open(&path).ok().and_then(|file| pages(last, disk, file));
    DirectoryView {
        snapshots,
        prepared_bytes: prepared.map(|file| file.len),
        pages: found.map(|pages| (*pages).clone()),
    }
}

/// Returns the page map. Walks the database again only after a new transaction.
fn pages(last: &mut Option<Pages>, disk: &Disk, id: FileId) -> Option<Arc<PagesView>> {
    let file = File::open_mapped(disk.map(id).ok()?).ok()?;
    let state = (id, file.meta().transaction, disk.corruptions());
    if let Some(known) = last.as_ref().filter(|known| known.state == state) {
        return Some(Arc::clone(&known.view));
    }
    let total = file.size_bytes() / u64::from(file.meta().page_bytes);
    let view = Arc::new(of_uses(&uses(disk, id, &file, total)?));
    *last = Some(Pages { state, view: Arc::clone(&view) });
    Some(view)
}

/// Returns each page's use, and whether it is a first page rather than an overflow page.
fn uses(disk: &Disk, id: FileId, file: &File, total: u64) -> Option<Vec<(PageUse, bool)>> {
    let mut uses =
        vec![(PageUse::Free, true); usize::try_from(total).ok().filter(|_| total <= PAGES_MAX)?];
    let mut set = |page: u64, length: u64, is_for: PageUse| {
        let pages = usize::try_from(page).unwrap_or(usize::MAX)..;
        let pages = uses.get_mut(pages).into_iter().flatten();
        pages.zip(0..length).for_each(|(page, at)| *page = (is_for, at == 0));
    };
    set(0, 1, PageUse::Meta);
    set(1, 1, PageUse::Meta);
    file.meta().freelist.into_iter().for_each(|page| set(page, 1, PageUse::Meta));
    for (page, owner) in &file.owners() {
        // The page ID is followed by the flags, the element count and the overflow count.
        let at = page * u64::from(file.meta().page_bytes) + 8;
        let header = disk.read_range(id, at..at + 8).ok()?;
        let [flags, _, _, _, more @ ..] = *header.first_chunk::<8>()?;
        let is_for = match &*owner.bucket {
            _ if flags == 1 => PageUse::Branch,
            "key" => PageUse::Revisions,
            _ => PageUse::Other,
        };
        set(*page, 1 + u64::from(u32::from_le_bytes([more[0], more[1], more[2], more[3]])), is_for);
    }
    Some(uses)
}

fn of_uses(uses: &[(PageUse, bool)]) -> PagesView {
    let total = uses.len() as u64;
    let per_cell = total.div_ceil(CELLS).max(1);
    let mut counts = [0; 5];
    for (one, _) in uses {
        counts[*one as usize] += 1;
    }
    let pages = usize::try_from(per_cell).expect("few");
    // A cell shows the kind of its first used page.
    let mut number = 0;
    let cell = |pages: &[(PageUse, bool)]| {
        let first = number;
        number += pages.iter().filter(|(_, begins)| *begins).count() as u64;
        (pages.iter().map(|(one, _)| *one).min().unwrap_or(PageUse::Free), first)
    };
    PagesView { total, per_cell, cells: uses.chunks(pages).map(cell).collect(), counts }
}
