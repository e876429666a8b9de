//! Finds and restores single flipped bits in log records and snapshots.
//!
//! Adler-32 consists of two sums modulo 65,521. A flipped bit changes the lower sum by the bit's weight, and the upper
//! sum by that weight times the byte's distance from the end. The bit's position can therefore be computed from the
//! checksum without a search. Data longer than 65,521 bytes may yield several candidates.

mod record;
mod snapshot;

use files::DataFile;
use phrase::{Phrase, Say, say};
use zookeeper::txnlog::{LogFile, Records};

pub(super) use self::record::Search;
pub(super) use self::snapshot::find as in_snapshot;
use super::DataDir;

/// The modulus of both sums.
const MODULUS: usize = 65_521;
/// The inverse of 2 for that modulus.
const HALF: usize = 32_761;
/// Maximum number of passes over the log. A damaged record may become visible only after the previous record is
/// restored.
const ROUNDS: usize = 8;

/// The position of a flipped bit in a file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Flip {
    /// Offset of its byte.
    pub(super) byte: u64,
    /// Bit index in the byte; 0 is the least significant bit.
    pub(super) bit: u32,
}

impl Say for Flip {
    fn say(&self) -> Phrase {
        say!("bit {} of byte {} is flipped; `repair` restores it", self.bit, self.byte)
    }
}

/// Returns every bit of `bytes` that, when flipped, turns the `computed` checksum into the `written` checksum.
fn candidates(
    bytes: &[u8],
    written: u32,
    computed: u32,
) -> impl Iterator<Item = (usize, u32)> + '_ {
    let difference = |shift: u32| {
        let sum = |checksum: u32| (checksum >> shift & 0xffff) as usize;
        (sum(written) + 2 * MODULUS - sum(computed)) % MODULUS
    };
    let (lower, upper) = (difference(0), difference(16));
    let found = (0..8).find_map(|bit| {
        let inverse = (0..bit).fold(1, |power, _| power * HALF % MODULUS);
        let distance = upper * inverse % MODULUS;
        // A cleared bit decreases the sums, and a set bit increases them.
        let (missing, added) = (lower == 1 << bit, lower == MODULUS - (1 << bit));
        let distance = if added { MODULUS - distance } else { distance };
        (missing || added).then_some((bit, added, distance))
    });
    found.into_iter().flat_map(move |(bit, is_set, distance)| {
        let first = if distance == 0 { MODULUS } else { distance };
        let places = (first..=bytes.len()).step_by(MODULUS).map(|distance| bytes.len() - distance);
        places.filter(move |at| (bytes[*at] >> bit & 1 == 1) == is_set).map(move |at| (at, bit))
    })
}

/// Returns a copy of the directory with single flipped bits restored, and a message for each bit.
pub(super) fn restored(directory: &DataDir) -> (DataDir, Vec<Phrase>) {
    let (mut restored, mut done) = (directory.clone(), Vec::new());
    for _ in 0..ROUNDS {
        let snapshots = restored.database.snapshots.iter().filter_map(|snapshot| {
            let [flip] = *in_snapshot(&restored, snapshot) else { return None };
            Some((snapshot.file.path.clone(), flip))
        });
        let logs = restored.database.logs.iter().flat_map(|log| in_log(&restored, log));
        let flips: Vec<(String, Flip)> = snapshots.chain(logs).collect();
        let files = restored.files.iter().map(|file| without(file, &flips));
        let next = DataDir::from_files(files).ok().filter(|_| !flips.is_empty());
        let Some(next) = next else { break };
        restored = next;
        done.extend(flips.iter().map(|(file, Flip { byte, bit })| {
            say!("restored flipped bit {bit} of byte {byte} in {file}")
        }));
    }
    (restored, done)
}

/// Returns the flipped bits in a log file that have exactly one candidate.
fn in_log(directory: &DataDir, log: &LogFile) -> Vec<(String, Flip)> {
    let mut search = Search::new(directory, log);
    let damaged = Records::new(log).filter(|record| record.offset > 0 && record.what.is_err());
    let certain = damaged.filter_map(|record| match *search.find(record.offset) {
        [flip] => Some((log.file.path.clone(), flip)),
        _ => None,
    });
    certain.collect()
}

fn without(file: &DataFile, flips: &[(String, Flip)]) -> DataFile {
    let mut own = flips.iter().filter(|(path, _)| *path == file.path).peekable();
    if own.peek().is_none() {
        return file.clone();
    }
    let bytes = file.kept().cloned().map_or_else(|| file.range(0, file.len()), Ok);
    let Ok(bytes) = bytes else { return file.clone() };
    let restore = |mut bytes: Vec<u8>, (_, flip): &(String, Flip)| {
        let at = usize::try_from(flip.byte).expect("it was read");
        // Trailing zeros may not be stored, and the bit may be among them.
        bytes.resize(bytes.len().max(at + 1), 0);
        bytes[at] ^= 1 << flip.bit;
        bytes
    };
    DataFile::new(&*file.path, own.fold(bytes.to_vec(), restore), file.len())
}
