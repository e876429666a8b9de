//! Finds the bits that `flip` has changed, and that a disk still has.
//!
//! Much of a data directory has no checksum, so a parser cannot find them. A flip is gone once its bit is flipped back,
//! its page is written with other contents, or its file is deleted. It follows its file through a rename.

use disk::{Disk, FileId, PAGE_BYTES};
use sim::activity::Flipped;

/// Returns the offsets of a file's flipped bytes.
pub(crate) fn in_file(flips: &[&Flipped], disk: &Disk, file: FileId) -> Vec<u64> {
    let own: Vec<&Flipped> =
        flips.iter().copied().filter(|flip| flip.disk.open(&flip.path) == Ok(file)).collect();
    let remains = |flip: &&&Flipped| {
        // A log's page grows after the byte, so only the bytes up to it identify the page.
        let start = flip.offset - flip.offset % PAGE_BYTES as u64;
        let read = |disk: &Disk| disk.read_range(file, start..flip.offset + 1).unwrap_or_default();
        let then = read(&flip.disk);
        let now = read(disk);
        let is_flipped = |offset| own.iter().any(|other| other.offset == offset);
        now.len() == then.len()
            && now.last() == then.last()
            && now.last().is_some_and(|byte| *byte != flip.before)
            && (start..).zip(now.iter().zip(&then)).all(|(at, (a, b))| a == b || is_flipped(at))
    };
    own.iter().filter(remains).map(|flip| flip.offset).collect()
}
