//! Names every field of a file with its byte range.
//!
//! A file is split into [`Piece`]s: WAL records, database pages, or the single message of a `.snap` file. A piece that
//! cannot be decoded has no fields, and bytes without a meaning are named `unused`.

mod page;

use etcd_fields::masking::{mask_page, mask_record, mask_snap};
use etcd_fields::{PageKind, snap_piece};
use files::report::Piece;
use phrase::{Phrase, Say};

use crate::read::kind::{SNAP_DIRECTORY, WAL_DIRECTORY};
use crate::{BackendError, BackendFile, DataDir, DataFile, Kind, LogRecord};
use etcd::wal::{RecordLimit, Segment, frame_within, record_fields};

/// A summary of a database page, without its fields.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PageRole<'a> {
    /// The number of pages, including overflow pages.
    pub pages: u64,
    /// The page's role.
    pub kind: PageKind,
    /// See [`Piece::bucket`].
    pub bucket: Option<&'a str>,
    /// Whether the page is damaged.
    pub is_damaged: bool,
}

/// Why a file's fields cannot be listed.
#[derive(Debug, Clone, PartialEq, Eq, Say, thiserror::Error)]
pub enum FieldsError {
    /// There is no such file.
    #[say("{0}: not found")]
    Missing(String),
    /// The file format is unknown.
    #[say("{0}: not a WAL segment, a .snap file or a database")]
    Unknown(String),
    /// The database cannot be opened.
    #[say("{0}")]
    Backend(#[from] BackendError),
}

/// The pieces of a file, in order.
pub type Pieces<'a> = Box<dyn Iterator<Item = Piece> + 'a>;

/// Returns the pieces of the file at `path`.
pub(super) fn pieces<'a>(directory: &'a DataDir, path: &str) -> Result<Pieces<'a>, FieldsError> {
    let segment = path.strip_prefix(WAL_DIRECTORY).and_then(|name| directory.segment(name));
    if let Some(segment) = segment {
        let path = path.to_owned();
        // The checksum chain spans segments, so read the WAL from the start.
        let records = directory.log().filter(move |record| record.file == path);
        return Ok(Box::new(records.map(|record| piece_of(segment, record))));
    }
    let index = PieceIndex::of(directory, path)?;
    Ok(Box::new((0..index.len()).filter_map(move |number| index.get(number))))
}

/// Masks a piece of the file at `path`. If its bytes cannot be read again, all its text is masked.
pub(super) fn mask(directory: &DataDir, path: &str, piece: &mut Piece) {
    if let Some(segment) = path.strip_prefix(WAL_DIRECTORY).and_then(|name| directory.segment(name))
    {
        let Ok(Some(frame)) = frame_within(segment, piece.offset, RecordLimit::RestOfFile) else {
            piece.summary = Phrase::new();
            return piece.mask_unparsed(0);
        };
        let is_intact = piece.damage.is_none();
        if let Some(request) = mask_record(piece, &frame, is_intact) {
            piece.summary = request.to_string().into();
        }
        return;
    }
    let file = directory.files().iter().find(|file| file.path == path);
    let is_snap = file.and_then(crate::read::snap::name).is_some();
    match file.and_then(|file| file.range(piece.offset, piece.length).ok()) {
        Some(bytes) if is_snap => mask_snap(piece, &bytes),
        Some(bytes) => mask_page(piece, &bytes),
        None => piece.mask_unparsed(0),
    }
}

/// Random access to the pieces of a database or `.snap` file. Each piece is parsed on demand.
#[derive(Debug, Clone)]
pub struct PieceIndex(PieceSource);

#[derive(Debug, Clone)]
enum PieceSource {
    Snap(DataFile),
    Pages(Box<page::Pages>),
}

impl PieceIndex {
    /// Indexes the file at `path`.
    pub(super) fn of(directory: &DataDir, path: &str) -> Result<PieceIndex, FieldsError> {
        let file = directory.files().iter().find(|file| file.path == path);
        let file = file.ok_or_else(|| FieldsError::Missing(path.into()))?;
        if crate::read::snap::name(file).is_some() {
            return Ok(PieceIndex(PieceSource::Snap(file.clone())));
        }
        let name = path.strip_prefix(SNAP_DIRECTORY).unwrap_or(path);
        let is_named = name == "db" || name.ends_with(".snap.db");
        let is_database = directory.kind() != Kind::Etcd || is_named;
        if !is_database {
            return Err(FieldsError::Unknown(path.into()));
        }
        let backend = BackendFile::received(directory, path)?;
        let backend = backend.ok_or_else(|| FieldsError::Missing(path.into()))?;
        Ok(PieceIndex(PieceSource::Pages(Box::new(page::Pages::of(file, backend.file())))))
    }

    /// The number of pieces.
    pub fn len(&self) -> u64 {
        match &self.0 {
            PieceSource::Snap(_) => 1,
            PieceSource::Pages(pages) => pages.len(),
        }
    }

    /// Whether the file has no pieces.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Returns the database, unless the file is a `.snap` file.
    pub fn database(&self) -> Option<&bolt::File> {
        match &self.0 {
            PieceSource::Snap(_) => None,
            PieceSource::Pages(pages) => Some(&pages.file),
        }
    }

    /// Returns the number of the piece that has a database page.
    pub fn number_of(&self, page: u64) -> Option<u64> {
        match &self.0 {
            PieceSource::Snap(_) => None,
            PieceSource::Pages(pages) => pages.number_of(page),
        }
    }

    /// Summarizes a database page. Returns `None` beyond the high water mark and for a `.snap` file.
    pub fn role(&self, number: u64) -> Option<PageRole<'_>> {
        match &self.0 {
            PieceSource::Snap(_) => None,
            PieceSource::Pages(pages) => pages.role(number),
        }
    }

    /// Parses the piece with this number.
    pub fn get(&self, number: u64) -> Option<Piece> {
        match &self.0 {
            PieceSource::Snap(file) => (number == 0).then(|| snap_piece(file)),
            PieceSource::Pages(pages) => pages.get(number),
        }
    }
}

fn piece_of(segment: &Segment, record: LogRecord) -> Piece {
    let LogRecord { offset, length, kind, .. } = record;
    let frame = frame_within(segment, offset, RecordLimit::RestOfFile).ok().flatten();
    let crc_ok = record.crc.map(|_| record.crc_ok);
    let fields = frame.filter(|frame| frame.length() == length);
    Piece {
        offset,
        length,
        kind: kind.to_owned(),
        summary: record.request.map_or_default(|request| request.text.into()),
        damage: record.damage.map(|damage| damage.reason.into()),
        fields: fields.map_or_default(|frame| record_fields(&frame, crc_ok)),
        ..Piece::default()
    }
}
