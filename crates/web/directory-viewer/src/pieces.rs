//! Splits non-log files into pieces: database pages with their key-value pairs, and the message of a `.snap` file.

use etcd_datadir::{DataDir, DataFile, Kind, Piece, PieceIndex};
use sim_tools::viewer::etcd::tree_of_file;

use super::records::piece_of;
use web_protocol::directory::{PIECE_BYTES, PageMap, Pieces, ROWS_MAX};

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

/// A file under inspection.
#[derive(Debug)]
pub(super) struct OpenFile {
    pub(super) file: DataFile,
    index: PieceIndex,
    map: Option<Box<PageMap>>,
}

impl OpenFile {
    pub(super) fn new(file: DataFile, index: PieceIndex) -> OpenFile {
        OpenFile { file, map: map(&index).map(Box::new), index }
    }

    /// A window of pieces, without their bytes and fields.
    pub(super) fn window(&self, first: u64, rows: u32) -> Pieces {
        let index = &self.index;
        let first = first.min(index.len());
        let end = first.saturating_add(rows.min(ROWS_MAX).into()).min(index.len());
        let rows = (first..end).filter_map(|number| index.get(number));
        let rows = rows.map(|piece| Piece { fields: Vec::new(), ..piece }).collect();
        let map = self.map.clone();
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

fn map(index: &PieceIndex) -> Option<PageMap> {
    let tree = tree_of_file(index.database()?.clone());
    let cells = (0..tree.file.cells.len() as u64).map(|cell| cell * tree.file.per_cell);
    let drawn = tree.levels.iter().flat_map(|level| &level.pages).map(|page| page.id);
    let mut ids: Vec<u64> = cells.chain(drawn).chain([0, 1]).collect();
    ids.sort_unstable();
    let pieces = ids.into_iter().filter_map(|id| Some((id, index.number_of(id)?))).collect();
    Some(PageMap { tree, pieces })
}
