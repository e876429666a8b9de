//! Corrects flipped bits in the WAL. If a single bit explains a checksum mismatch, the checksum also identifies that
//! bit.

use phrase::{Phrase, say};

use crate::verify::{self, Flip, Scan};
use crate::{DataDir, DataFile};

/// Maximum number of rescans. In consecutive damaged records, some flipped bits are found only after earlier ones are
/// corrected.
const ROUNDS: usize = 8;

/// Corrects all identifiable bits. Returns the corrected directory, its WAL scan and a note for each bit.
pub(super) fn turned_back(directory: &DataDir) -> (DataDir, Scan, Vec<Phrase>) {
    let (mut corrected, mut done) = (directory.clone(), Vec::new());
    let mut scan = verify::scan(corrected.segments());
    for _ in 0..ROUNDS {
        if scan.flips.is_empty() {
            break;
        }
        let files = corrected.files().iter().map(|file| turned(file, &scan.flips));
        let Ok(next) = DataDir::from_files(files) else { break };
        done.extend(scan.flips.iter().map(message));
        scan = verify::scan(next.segments());
        corrected = next;
    }
    (corrected, scan, done)
}

fn message(flip: &Flip) -> Phrase {
    let Flip { file, byte, bit } = flip;
    say!("{file}: corrected flipped bit {bit} of byte {byte}, using the record's checksum")
}

fn turned(file: &DataFile, flips: &[Flip]) -> DataFile {
    let mut own = flips.iter().filter(|flip| flip.file == file.path).peekable();
    let Some(bytes) = file.kept().filter(|_| own.peek().is_some()) else { return file.clone() };
    let turn = |mut bytes: Vec<u8>, flip: &Flip| {
        let at = usize::try_from(flip.byte).expect("the scan read it");
        // Trailing zeros are not stored, and the flip may have turned this byte into one.
        bytes.resize(bytes.len().max(at + 1), 0);
        bytes[at] ^= 1 << flip.bit;
        bytes
    };
    DataFile::new(&*file.path, own.fold(bytes.to_vec(), turn), file.len())
}
