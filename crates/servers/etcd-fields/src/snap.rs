//! Reads a `.snap` file, and splits it into fields.

use bytes::Bytes;
use etcd::proto::layout::{Messages, SNAP_FILE, wire_field};
use etcd::snap::{SnapError, decode};
use files::DataFile;
use files::checksum::crc32c;
use files::report::{Field, Piece};
use phrase::say;

use crate::fill_gaps;

/// Names the fields of a `.snap` file.
pub fn snap_piece(file: &DataFile) -> Piece {
    let bytes = file.range(0, file.len()).unwrap_or_default();
    let mut fields = Vec::new();
    Messages::new(&mut fields).message("", &SNAP_FILE, &bytes, 0);
    let data = bytes_of(&fields, "data", &bytes);
    if let Some(crc) = fields.iter_mut().find(|field| field.name == "crc") {
        crc.ok = Some(crc.value == Some(crc32c(&data).into()));
    }
    fill_gaps(&mut fields, 0, file.len());
    let index = fields.iter().find(|field| field.name == "data.metadata.index");
    let index = index.and_then(|field| field.value).unwrap_or(0);
    Piece {
        length: file.len(),
        kind: "snap".to_owned(),
        summary: say!("entries up to {index}"),
        damage: read_snap(file).err().map(|error| error.reason().into()),
        fields,
        ..Piece::default()
    }
}

/// The contents of a bytes field, without its tag and length.
fn bytes_of(fields: &[Field], name: &str, bytes: &Bytes) -> Bytes {
    let field = fields.iter().find(|field| field.name == name);
    let content = field.and_then(|field| {
        let start = usize::try_from(field.start).ok()?;
        wire_field(bytes, start).map(|field| bytes.slice(field.content))
    });
    content.unwrap_or_default()
}

/// The snapshot in a file.
pub fn read_snap(file: &DataFile) -> Result<raft::Snapshot, SnapError> {
    decode(&file.path, &with_tail(file))
}

/// Returns the bytes with the omitted trailing zeros restored, up to a limit. A file with more trailing zeros is
/// damaged anyway.
fn with_tail(file: &DataFile) -> Bytes {
    const TAIL_BYTES_MAX: u64 = 64 * 1024;
    let kept = file.kept().cloned().unwrap_or_default();
    let missing = file.len().saturating_sub(kept.len() as u64).min(TAIL_BYTES_MAX);
    if missing == 0 {
        return kept;
    }
    let mut bytes = kept.to_vec();
    bytes.resize(bytes.len() + usize::try_from(missing).expect("at most 64 KiB"), 0);
    bytes.into()
}
