//! Scans a log file for intact records after damage.

use files::DataFile;

use crate::txnlog::{COMPLETE, Entries, FRAME_BYTES, HEADER_BYTES};

/// Number of bytes scanned at a time.
const WINDOW_BYTES: u64 = 1 << 20;
/// Checksum and length.
const HEAD_BYTES: usize = 12;
/// The shortest transaction: a header without a record.
const TXN_BYTES_MIN: usize = 32;
/// Limits checksum work to this multiple of the file size. Only a crafted file reaches the limit.
const PASSES_MAX: u64 = 16;

/// Returns the offset of the first intact record at or after `from`. The 32-bit checksum tells records from other
/// bytes.
pub(super) fn next_entry(file: &DataFile, from: u64) -> Option<u64> {
    let mut budget = file.len().saturating_mul(PASSES_MAX);
    let mut at = from.max(HEADER_BYTES);
    while at + FRAME_BYTES + TXN_BYTES_MIN as u64 <= file.len() {
        let window = file.range(at, WINDOW_BYTES.min(file.len() - at)).ok()?;
        for (place, head) in window.windows(HEAD_BYTES).enumerate() {
            let length = i32::from_be_bytes(*head.last_chunk().expect("12 bytes"));
            let Ok(len) = usize::try_from(length) else { continue };
            let start = at + place as u64;
            let end = start + FRAME_BYTES + len as u64;
            if len < TXN_BYTES_MIN || end > file.len() || !is_complete(file, end) {
                continue;
            }
            budget = budget.checked_sub(len as u64)?;
            if Entries::from(file, start).read().is_ok() {
                return Some(start);
            }
        }
        at += (window.len() - HEAD_BYTES + 1) as u64;
    }
    None
}

/// Whether the byte before `end` is the record end marker.
fn is_complete(file: &DataFile, end: u64) -> bool {
    file.range(end - 1, 1).is_ok_and(|byte| *byte == *b"B")
}

/// Whether the file is all zeros from offset `from`.
pub fn is_unused(file: &DataFile, from: u64) -> bool {
    let (mut at, zeros) = (from, vec![0; 1 << 16]);
    if let Some(kept) = file.kept() {
        let written = kept.get(usize::try_from(from).unwrap_or(usize::MAX)..).unwrap_or_default();
        return written.iter().all(|byte| *byte == 0);
    }
    while at < file.len() {
        let len = (zeros.len() as u64).min(file.len() - at);
        match file.range(at, len) {
            Ok(piece) if *piece == zeros[..piece.len()] => at += len,
            _ => return false,
        }
    }
    true
}

/// Returns the file's length without its trailing zeros, or `None` if it cannot be read.
pub fn written_end(file: &DataFile) -> Option<u64> {
    end_of_last(file, |byte| byte != 0)
}

/// Returns the offset just past the last byte that could be a record's end marker, or 0.
pub fn last_marker(file: &DataFile) -> u64 {
    end_of_last(file, |byte| byte == COMPLETE).unwrap_or_default()
}

/// Searches backward for a nonzero byte.
fn end_of_last(file: &DataFile, is_it: fn(u8) -> bool) -> Option<u64> {
    const PIECE_BYTES: usize = 1 << 16;
    let zeros = vec![0; PIECE_BYTES];
    let mut end = file.kept().map_or(file.len(), |kept| kept.len() as u64);
    while end > 0 {
        let begin = end.saturating_sub(PIECE_BYTES as u64);
        let piece = file.range(begin, end - begin).ok()?;
        if *piece != zeros[..piece.len()]
            && let Some(last) = piece.iter().rposition(|byte| is_it(*byte))
        {
            return Some(begin + last as u64 + 1);
        }
        end = begin;
    }
    Some(0)
}

/// The unit in which disks lose or overwrite data.
const SECTOR_BYTES: u64 = 512;

/// Returns the offset and length of the first run of zeros in `from..to` that fills a sector. Examines at most
/// `WINDOW_BYTES`.
pub fn zeros(file: &DataFile, from: u64, to: u64) -> Option<(u64, u64)> {
    let bytes = file.range(from, WINDOW_BYTES.min(to.min(file.len()).checked_sub(from)?)).ok()?;
    let mut at = 0;
    for run in bytes.chunk_by(|a, b| (*a == 0) == (*b == 0)) {
        let (first, end) = (from + at, from + at + run.len() as u64);
        at += run.len() as u64;
        // The written data may have had zeros on either side of the lost sectors.
        let (begin, sectors) = (first.next_multiple_of(SECTOR_BYTES), end / SECTOR_BYTES);
        if run[0] == 0 && begin < sectors * SECTOR_BYTES {
            return Some((begin, end - begin));
        }
    }
    None
}
