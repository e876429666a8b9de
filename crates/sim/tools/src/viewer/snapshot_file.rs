//! Opens a snapshot file to its parts, and one part to its fields and bytes, for both engines.

use disk::{Disk, FileId, Stamp};
use files::DataFile;
use files::report::Piece;
use phrase::Phrase;
use sim::view::{Mark, Opened, OpenedSnapshot, StorageView};

use super::readers::Subject;

/// The most bytes of a part that are shown.
const BYTES_MAX: u64 = 4_096;

/// A file's parts, without their bytes.
#[derive(Clone, Debug)]
pub(super) struct Split {
    pub(super) parts: Vec<Piece>,
    /// The position of the part that says the most.
    pub(super) main: usize,
    /// Why a server cannot read the file.
    pub(super) damage: Option<Phrase>,
}

/// The file that was split last, by its path and its contents.
#[derive(Clone, Debug, Default)]
pub(super) struct Cache(Option<((String, Stamp), Split)>);

impl Cache {
    /// Opens the file that the query selects, or else the one that a startup would load, or else the newest.
    pub(super) fn open(
        &mut self,
        subject: &Subject<'_>,
        view: &StorageView,
        (disk, data_dir): (&Disk, &str),
        split: fn(&DataFile) -> Split,
        mask: fn(&mut Piece, &[u8]),
    ) -> Option<Box<OpenedSnapshot>> {
        let Some(Opened::Snapshot(position, byte)) = subject.query.opened else { return None };
        let files =
            view.files.iter().filter(|it| it.mark != Mark::Removed && it.snapshot().is_some());
        let file = files.max_by_key(|file| {
            (file.snapshot() == position, file.snapshot() == view.wal.snapshot, file.snapshot())
        })?;
        let id = disk.open(&format!("{data_dir}/{}", file.path)).ok()?;
        let key = (file.path.clone(), disk.stamp(id));
        if self.0.as_ref().is_none_or(|(known, _)| *known != key) {
            let bytes = disk.read_range(id, 0..file.bytes).ok()?;
            self.0 = Some((key, split(&DataFile::new(file.name(), bytes, file.bytes))));
        }
        let (_, Split { parts, main, damage }) = self.0.as_ref()?;
        let byte = byte.filter(|_| file.snapshot() == position);
        let selected = byte.and_then(|at| parts.iter().rposition(|part| part.offset <= at));
        let selected = selected.unwrap_or(*main);
        let mut piece = with_bytes(parts.get(selected)?, disk, id)?;
        if subject.query.masks_secrets {
            // The text of the last field continues after the bytes that are shown.
            let searched = piece.offset..piece.offset + piece.length.min(2 * BYTES_MAX);
            mask(&mut piece, &disk.read_range(id, searched).ok()?);
        }
        let flipped = subject.flipped(disk, id, &piece);
        let mut parts: Vec<Piece> = parts.iter().map(without_fields).collect();
        parts[selected] = piece;
        let (path, damage) = (file.path.clone(), damage.clone());
        Some(Box::new(OpenedSnapshot { path, parts, selected, damage, flipped }))
    }
}

fn with_bytes(part: &Piece, disk: &Disk, id: FileId) -> Option<Piece> {
    let shown = part.offset..part.offset + part.length.min(BYTES_MAX);
    let fields = part.fields.iter().take_while(|field| field.start < shown.end).cloned().collect();
    Some(Piece { fields, bytes: disk.read_range(id, shown).ok()?, ..without_fields(part) })
}

fn without_fields(Piece { offset, length, kind, summary, damage, .. }: &Piece) -> Piece {
    let (kind, summary, damage) = (kind.clone(), summary.clone(), damage.clone());
    Piece { offset: *offset, length: *length, kind, summary, damage, ..Piece::default() }
}
