//! An in-memory file for building a new database. It grows in chunks, up to a limit that its error message states.

use files::{PageSource, PageStore};
use phrase::{Phrase, say};

/// The chunk size.
const PIECE_BYTES: u64 = 1 << 20;

/// Maximum database size. The tab also needs memory for an index of all keys.
pub(super) const BYTES_MAX: u64 = 1 << 30;

/// A file in memory that grows without being copied.
pub(super) struct Scratch {
    pieces: Vec<Vec<u8>>,
    len: u64,
    bytes_max: u64,
}

impl Scratch {
    pub(super) fn new(bytes_max: u64) -> Scratch {
        Scratch { pieces: Vec::new(), len: 0, bytes_max }
    }
}

/// Splits a range into chunks, each with its number and the positions within it.
fn parts(offset: u64, bytes: usize) -> impl Iterator<Item = (usize, std::ops::Range<usize>)> {
    let number = |at: u64| usize::try_from(at).expect("less than the limit");
    let end = offset + bytes as u64;
    (offset / PIECE_BYTES..end.div_ceil(PIECE_BYTES)).map(move |piece| {
        let start = piece * PIECE_BYTES;
        let from = offset.saturating_sub(start);
        (number(piece), number(from)..number((end - start).min(PIECE_BYTES)))
    })
}

impl PageSource for Scratch {
    fn len(&self) -> u64 {
        self.len
    }

    fn read_at(&mut self, offset: u64, mut into: &mut [u8]) -> Result<(), String> {
        if offset + into.len() as u64 > self.len {
            return Err("beyond the end".to_owned());
        }
        for (piece, range) in parts(offset, into.len()) {
            let (part, rest) = into.split_at_mut(range.len());
            part.copy_from_slice(&self.pieces[piece][range]);
            into = rest;
        }
        Ok(())
    }
}

impl PageStore for Scratch {
    fn write_at(&mut self, offset: u64, mut bytes: &[u8]) -> Result<(), Phrase> {
        let end = offset + bytes.len() as u64;
        if end > self.bytes_max {
            return Err(say!(
                "the new database would have more than {} MB, the most that a browser tab makes: use the command \
                 `quorarium`, which writes to a disk",
                self.bytes_max >> 20
            ));
        }
        for (piece, range) in parts(offset, bytes.len()) {
            let (part, rest) = bytes.split_at(range.len());
            while self.pieces.len() <= piece {
                self.pieces.push(Vec::new());
            }
            let piece = &mut self.pieces[piece];
            if piece.len() < range.end {
                piece.resize(range.end, 0);
            }
            piece[range].copy_from_slice(part);
            bytes = rest;
        }
        self.len = self.len.max(end);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_was_written_is_read_wherever_the_pieces_end() {
        let mut scratch = Scratch::new(3 * PIECE_BYTES);
        let bytes: Vec<u8> = (0..=250).cycle().take(2_500_000).collect();
        scratch.write_at(0, &bytes[..100]).expect("within the limit");
        scratch.write_at(100, &bytes[100..]).expect("within the limit");
        scratch.write_at(PIECE_BYTES - 2, &[9; 4]).expect("over the end of a piece");
        let mut expected = bytes;
        expected[(1 << 20) - 2..(1 << 20) + 2].fill(9);
        let mut read = vec![0; 2_500_000];
        scratch.read_at(0, &mut read).expect("all of it");
        assert!(read == expected, "the same bytes");
        assert!(scratch.read_at(2_499_999, &mut [0; 2]).is_err(), "one too many");
    }

    #[test]
    fn a_database_above_the_limit_is_refused_with_the_way_out() {
        let mut scratch = Scratch::new(PIECE_BYTES);
        let refused = scratch.write_at(0, &vec![0; 2 << 20]).expect_err("too large");
        assert!(refused.contains("more than 1 MB") && refused.contains("`quorarium`"), "{refused}");
    }
}
