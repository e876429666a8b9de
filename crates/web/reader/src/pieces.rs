//! Splits non-log files into pieces: database pages with their key-value pairs, and the message of a `.snap` file.

use etcd_datadir::{DataDir, DataFile, Kind, PageKind, PageRole, Piece, PieceIndex};
use sim::view::{PageUse, PagesView};

use super::records::piece_of;
use web_protocol::reader::{PIECE_BYTES, PageMap, Pieces, ROWS_MAX};

/// Lists the files that have pieces, databases first. Includes files with a damaged header.
pub(super) fn files(directory: &DataDir) -> Vec<String> {
    let is_shown = |file: &&DataFile| {
        let name = file.path.rsplit('/').next().unwrap_or(&file.path);
        let is_snap = name.rsplit_once('.').is_some_and(|(_, end)| end == "snap");
        directory.kind() != Kind::Etcd || is_snap || etcd_datadir::is_database(&file.path)
    };
    let files = directory.files().iter();
    let mut paths: Vec<String> = files.filter(is_shown).map(|file| file.path.clone()).collect();
    ordered::sort_by_key(&mut paths, |path| !etcd_datadir::is_database(path));
    paths
}

/// A file under inspection, with its most recently drawn window.
#[derive(Debug)]
pub(super) struct OpenFile {
    pub(super) file: DataFile,
    index: PieceIndex,
    drawn: Option<(u64, Option<PageMap>)>,
}

impl OpenFile {
    pub(super) fn new(file: DataFile, index: PieceIndex) -> OpenFile {
        OpenFile { file, index, drawn: None }
    }

    /// A window of pieces, without their bytes and fields.
    pub(super) fn window(&mut self, first: u64, rows: u32) -> Pieces {
        let index = &self.index;
        let first = first.min(index.len());
        let end = first.saturating_add(rows.min(ROWS_MAX).into()).min(index.len());
        let rows = (first..end).filter_map(|number| index.get(number));
        let rows = rows.map(|piece| Piece { fields: Vec::new(), ..piece }).collect();
        let part = first / PAGES_DRAWN;
        let drawn = self.drawn.take().filter(|drawn| drawn.0 == part);
        let drawn = drawn.unwrap_or_else(|| (part, map(index, part)));
        let map = self.drawn.insert(drawn).1.clone();
        Pieces { file: self.file.path.clone(), first, rows, total: index.len(), map }
    }

    /// A piece with its first bytes and their fields.
    pub(super) fn piece(&self, number: u64) -> Option<Piece> {
        let mut piece = self.index.get(number)?;
        piece.bytes = piece_of(&self.file, piece.offset);
        piece.bytes.truncate(usize::try_from(piece.length).unwrap_or(usize::MAX));
        let end = piece.offset + u64::from(PIECE_BYTES);
        piece.fields.retain(|field| field.start < end);
        Some(piece)
    }
}

/// Maximum number of pages in the page map. Drawing a page requires reading its header.
const PAGES_DRAWN: u64 = 8_192;
/// Number of cells in the page map. For a larger range, each cell covers several pages.
const CELLS: u64 = 168;

/// Builds the page map for part of a database.
fn map(index: &PieceIndex, part: u64) -> Option<PageMap> {
    let first = part * PAGES_DRAWN;
    let last = index.len().min(first + PAGES_DRAWN);
    let roles: Vec<(u64, PageRole<'_>)> =
        (first..last).map_while(|number| Some((number, index.role(number)?))).collect();
    let total: u64 = roles.iter().map(|(_, role)| role.pages).sum();
    let per_cell = total.div_ceil(CELLS).max(1);
    let mut cells = vec![(PageUse::Free, first); usize::try_from(total.div_ceil(per_cell)).ok()?];
    let (mut counts, mut damaged, mut at) = ([0; 5], Vec::new(), 0);
    for (number, role) in &roles {
        let is_for = use_of(role);
        counts[is_for as usize] += role.pages;
        for cell in at / per_cell..(at + role.pages).div_ceil(per_cell) {
            let place = usize::try_from(cell).ok()?;
            // A cell takes the type of its first used page, and links to its first page.
            let begun = if cell * per_cell >= at { *number } else { cells[place].1 };
            cells[place] = (is_for.min(cells[place].0), begun);
            if role.is_damaged && damaged.last() != Some(&place) {
                damaged.push(place);
            }
        }
        at += role.pages;
    }
    let view = PagesView { total, per_cell, cells, counts };
    let is_part = first > 0 || index.role(last).is_some();
    (total > 0).then_some(PageMap { view, damaged, is_part })
}

fn use_of(role: &PageRole<'_>) -> PageUse {
    match (role.kind, role.bucket) {
        (PageKind::Meta | PageKind::Freelist, _) => PageUse::Meta,
        (PageKind::Free | PageKind::Unreached, _) => PageUse::Free,
        (PageKind::Branch, _) => PageUse::Branch,
        (PageKind::Leaf | PageKind::Damaged, Some("key")) => PageUse::Revisions,
        (PageKind::Leaf | PageKind::Damaged, _) => PageUse::Other,
    }
}
