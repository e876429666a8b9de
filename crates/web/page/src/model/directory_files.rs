//! Turns what the directory viewer says of a data directory into the view that a server's pictures draw.

use files::report::Piece;
use sim_view::{
    DiskFile, DiskLog, FileRole, Label, Mark, OpenedPage, OpenedRecord, RecordSlice, Revisions,
    StorageView, TickKind, TileState, WalRow,
};
use web_protocol::directory::{PageMap, Records};

/// The most records on each side of the selected record.
const NEIGHBORS: usize = 4;

/// Describes the log files around a window of records, and the selected record if the window has it.
pub(crate) fn log(window: &Records, selected: Option<&(u64, WalRow)>) -> StorageView {
    let listed = window.files.iter().map(|log| file(&log.name, log.bytes, FileRole::Log));
    let opened = selected.and_then(|(number, row)| {
        let at = usize::try_from(number.checked_sub(window.first)?).ok()?;
        let around = window
            .rows
            .get(at.saturating_sub(NEIGHBORS)..window.rows.len().min(at + NEIGHBORS + 1))?;
        let address =
            |at: Option<usize>| window.rows.get(at?).map(|it| (it.segment, it.piece.offset));
        Some(Box::new(OpenedRecord {
            row: row.clone(),
            kind: TickKind::Other,
            nearby: around.iter().filter(|other| other.segment == row.segment).map(slice).collect(),
            neighbors: [at.checked_sub(1), Some(at + 1)].map(address),
            flipped: Vec::new(),
        }))
    });
    let wal = DiskLog { files: window.files.clone(), opened, ..DiskLog::default() };
    StorageView::of_files(listed.collect(), wal, Revisions::default())
}

fn slice(row: &WalRow) -> RecordSlice {
    let Piece { offset, length, kind, summary, .. } = &row.piece;
    let index = row.index.filter(|_| kind != "snapshot");
    RecordSlice {
        offset: *offset,
        length: *length,
        kind: kind.clone(),
        index,
        label: index.filter(|_| row.crc_ok).map(|_| Label::Other(summary.to_string())),
        state: if row.crc_ok { TileState::Plain } else { TileState::Corrupt },
        chained: row.chain.map(|_| row.crc),
    }
}

/// Describes a database, with the page that has the selected piece.
pub(crate) fn database(path: &str, map: &PageMap, selected: Option<&Piece>) -> StorageView {
    let mut tree = Box::new(map.tree.clone());
    let (pages, page_bytes) = (tree.file.pages, tree.file.page_bytes);
    let id = selected.and_then(|piece| piece.offset.checked_div(page_bytes));
    tree.opened = id.map(|id| OpenedPage {
        id,
        rows: Vec::new(),
        piece: Piece::default(),
        flipped: Vec::new(),
    });
    let listed = vec![file(path, pages.saturating_mul(page_bytes), FileRole::Database)];
    StorageView::of_files(
        listed,
        DiskLog::default(),
        Revisions { tree: Some(tree), ..Revisions::default() },
    )
}

fn file(path: &str, bytes: u64, role: FileRole) -> DiskFile {
    DiskFile { path: path.to_owned(), bytes, role, mark: Mark::Durable, is_name_synced: true }
}
