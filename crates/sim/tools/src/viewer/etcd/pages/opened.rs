//! Reads the selected page: its revisions, and its bytes with their fields.
//!
//! The whole page is masked before a part of it is chosen, because only the page shows where a damaged row ends.

use std::ops::Range;

use bolt::{File, Reached};
use etcd_fields::masking::mask_page;
use etcd_fields::page_piece;
use files::report::{Piece, overlap};
use phrase::{Say as _, say};
use sim::view::{OpenedPage, PagePick};

use super::tree::{Tree, row, row_id};

/// The most bytes that are shown.
const BYTES_MAX: u64 = 4_096;
/// More rows than a page of the usual size can hold.
const ROWS_MAX: usize = 128;

/// Opens a page of the first tree that has it, or else a meta page or a free page of `file`.
pub(super) fn page(
    pick: PagePick,
    file: &File,
    trees: [Option<&Tree>; 2],
    masks_secrets: bool,
) -> Option<OpenedPage> {
    if let Some((tree, page)) =
        trees.into_iter().flatten().find_map(|tree| Some((tree, tree.find(pick)?)))
    {
        return in_tree(pick, tree, page, masks_secrets);
    }
    let PagePick::Id(id) = pick else { return None };
    let range = range(file, id, 1)?;
    let bytes = file.bytes(range.clone()).ok()?;
    let piece = if id < 2 {
        page_piece(&bytes, range.start, None)
    } else {
        let summary = if trees.into_iter().flatten().all(|tree| tree.is_free(id)) {
            say!("No tree reaches this page. It keeps its old bytes until a commit reuses it.")
        } else {
            say!("This page belongs to the list of free pages, or may be below a damaged page.")
        };
        Piece { summary, offset: range.start, length: range.end - range.start, ..Piece::default() }
    };
    let piece = part(with_bytes(piece, &bytes, masks_secrets), range);
    Some(OpenedPage { id, rows: Vec::new(), piece, flipped: Vec::new() })
}

fn in_tree(pick: PagePick, tree: &Tree, page: &Reached, masks_secrets: bool) -> Option<OpenedPage> {
    let whole = range(&tree.file, page.id, page.pages)?;
    let bytes = tree.file.bytes(whole.clone()).ok()?;
    let piece = page_piece(&bytes, whole.start, Some(&page.bucket));
    let mut piece = with_bytes(piece, &bytes, masks_secrets);
    piece.damage = page.kind.as_ref().err().map(|problem| problem.fault.say());
    let pairs = tree.contents(page).unwrap_or_default().pairs;
    let picked = pairs
        .iter()
        .find(|pair| row_id(pair).map(|(main, sub)| PagePick::Revision(main, sub)) == Some(pick));
    let shown = picked.map_or(whole, |pair| {
        pair.offset..pair.offset + (pair.key.len() + pair.value.len()) as u64
    });
    if picked.is_some() {
        // One row has room for the fields inside its `key 3` and `value 3`.
        piece.fields.retain(|field| !field.name.ends_with(|last: char| last.is_ascii_digit()));
    }
    let rows = (0..).zip(&pairs).filter_map(row).take(ROWS_MAX).collect();
    Some(OpenedPage { id: page.id, rows, piece: part(piece, shown), flipped: Vec::new() })
}

fn range(file: &File, id: u64, pages: u64) -> Option<Range<u64>> {
    let page_bytes = u64::from(file.meta().page_bytes);
    Some(id.checked_mul(page_bytes)?..id.checked_add(pages)?.checked_mul(page_bytes)?)
}

fn with_bytes(mut piece: Piece, bytes: &[u8], masks_secrets: bool) -> Piece {
    piece.bytes = bytes.to_vec();
    if masks_secrets {
        mask_page(&mut piece, bytes);
    }
    piece
}

/// Narrows a piece to a range within it.
fn part(mut piece: Piece, range: Range<u64>) -> Piece {
    let shown = range.start..range.end.min(range.start.saturating_add(BYTES_MAX));
    for field in &mut piece.fields {
        // After a wrong length, a mask can cover several rows.
        if field.masks(field.start) && overlap(&range, &(field.start..field.end)) {
            field.start = field.start.max(range.start);
            field.end = field.end.min(range.end);
        }
    }
    piece.fields.retain(|field| shown.contains(&field.start) && field.end <= range.end);
    let bytes = (piece.offset..).zip(&piece.bytes).filter(|(offset, _)| shown.contains(offset));
    let bytes = bytes.map(|(_, byte)| *byte).collect();
    Piece { offset: range.start, length: range.end - range.start, bytes, ..piece }
}
