//! Reads sparse files in PAX tar archives, as GNU tar writes them with `--sparse`.
//!
//! Such an entry stores only the data extents, usually under a placeholder name. Its `GNU.sparse.*` headers give the
//! real name, the real size and a map with the number of extents and the offset and length of each.
//!
//! | version | name   | size       | map                                                          |
//! |---------|--------|------------|--------------------------------------------------------------|
//! | 0.0     |        | `size`     | `numblocks`, and for each piece `offset` and `numbytes`      |
//! | 0.1     | `name` | `size`     | `numblocks`, and `map` with commas                           |
//! | 1.0     | `name` | `realsize` | in whole blocks before the data, a number a line             |
//!
//! Source: "Storing Sparse Files" in the GNU tar manual.

use std::io::{self, Read};
use std::iter::Peekable;
use std::ops::Range;
use std::vec::IntoIter;

use tar::Entry;

const BLOCK_BYTES: usize = 512;

/// The sparse headers of an entry.
#[derive(Debug, Default)]
pub(super) struct Holes {
    /// The real name, if the entry has a placeholder name.
    pub(super) name: Option<String>,
    version: (u64, u64),
    size: Option<u64>,
    map: Vec<u64>,
}

impl Holes {
    /// Reads the sparse headers. Returns `None` for a regular file.
    pub(super) fn of(entry: &mut Entry<'_, impl Read>) -> io::Result<Option<Holes>> {
        let mut holes = None;
        // Lines that cannot be parsed belong to binary attributes.
        for line in entry.pax_extensions()?.into_iter().flatten().flatten() {
            if let Some(key) = line.key_bytes().strip_prefix(b"GNU.sparse.") {
                holes.get_or_insert_with(Holes::default).take(key, line.value_bytes())?;
            }
        }
        Ok(holes)
    }

    fn take(&mut self, key: &[u8], value: &[u8]) -> io::Result<()> {
        match key {
            b"name" => self.name = Some(String::from_utf8_lossy(value).into_owned()),
            b"major" => self.version.0 = number(value)?,
            b"minor" => self.version.1 = number(value)?,
            b"size" | b"realsize" => self.size = Some(number(value)?),
            b"numblocks" | b"offset" | b"numbytes" => self.map.push(number(value)?),
            b"map" => {
                for value in value.split(|byte| *byte == b',') {
                    self.map.push(number(value)?);
                }
            }
            // Ignoring an unknown header could produce the wrong contents.
            _ => return refuse(format!("unknown header GNU.sparse.{}", key.escape_ascii())),
        }
        Ok(())
    }

    /// Returns a reader for the full file, given the entry's stored data.
    pub(super) fn fill<R: Read>(self, mut stored: R) -> io::Result<SparseReader<R>> {
        let map = match self.version {
            (0, 0 | 1) => self.map,
            (1, 0) => map_before_data(&mut stored)?,
            (major, minor) => {
                return refuse(format!(
                    "unsupported sparse format version {major}.{minor}; expected 0.0, 0.1 or 1.0"
                ));
            }
        };
        let Some(size) = self.size else {
            return refuse("sparse file without GNU.sparse.size or GNU.sparse.realsize".into());
        };
        Ok(SparseReader { stored, pieces: pieces(&map, size)?.into_iter().peekable(), at: 0, size })
    }
}

/// A file whose holes are read as zeros.
#[derive(Debug)]
pub(super) struct SparseReader<R> {
    /// The stored extents, concatenated.
    stored: R,
    /// The file ranges of the remaining extents, ascending.
    pieces: Peekable<IntoIter<Range<u64>>>,
    at: u64,
    size: u64,
}

impl<R: Read> Read for SparseReader<R> {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        while self.pieces.next_if(|piece| piece.end <= self.at).is_some() {}
        let (is_hole, end) = match self.pieces.peek() {
            Some(piece) if piece.start <= self.at => (false, piece.end),
            next => (true, next.map_or(self.size, |piece| piece.start)),
        };
        let left = usize::try_from(end - self.at).unwrap_or(usize::MAX);
        let len = left.min(into.len());
        let into = &mut into[..len];
        let read = if is_hole {
            into.fill(0);
            len
        } else {
            self.stored.read(into)?
        };
        if read == 0 && len > 0 {
            return refuse(format!("the archive ends; expected {left} bytes of data"));
        }
        if left == 0 && self.stored.read(&mut [0])? > 0 {
            return refuse("more data is stored than the sparse map lists".into());
        }
        self.at += read as u64;
        Ok(read)
    }
}

/// Reads the map of version 1.0. The rest of its last block is padding.
fn map_before_data(stored: &mut impl Read) -> io::Result<Vec<u64>> {
    let (mut map, mut line, mut block) = (Vec::new(), Vec::new(), [0; BLOCK_BYTES]);
    loop {
        stored.read_exact(&mut block).map_err(|error| {
            let message = format!("number {} of the sparse map: {error}", map.len());
            io::Error::new(error.kind(), message)
        })?;
        for byte in block {
            if byte != b'\n' {
                line.push(byte);
                continue;
            }
            map.push(number(&line)?);
            line.clear();
            if map.len() as u64 > map[0].saturating_mul(2) {
                return Ok(map);
            }
        }
    }
}

/// Converts a map to file ranges and validates them.
fn pieces(map: &[u64], size: u64) -> io::Result<Vec<Range<u64>>> {
    let (count, numbers) = map.split_first().unwrap_or((&0, &[]));
    if numbers.len() as u64 != count.saturating_mul(2) {
        let found = numbers.len();
        return refuse(format!(
            "the sparse map has {found} numbers; expected two for each of {count} extents"
        ));
    }
    let (mut pieces, mut end, mut stored) = (Vec::new(), 0, 0);
    for &[from, len] in numbers.as_chunks().0 {
        let to = from.checked_add(len).filter(|to| from >= end && *to <= size);
        let Some(to) = to else {
            return refuse(format!(
                "offset {from}: {len} bytes of data; expected from {end} to {size}"
            ));
        };
        // GNU tar starts each extent in a new block, but other writers do not. Reject maps where that would matter.
        if len > 0 && stored % BLOCK_BYTES as u64 != 0 {
            return refuse(format!("offset {from}: expected whole blocks of data before it"));
        }
        (end, stored) = (to, stored + len);
        pieces.push(from..to);
    }
    Ok(pieces)
}

fn number(text: &[u8]) -> io::Result<u64> {
    let number = std::str::from_utf8(text).ok().and_then(|text| text.parse().ok());
    let shown = text[..text.len().min(20)].escape_ascii();
    number.map_or_else(|| refuse(format!("\"{shown}\" in the sparse map; expected a number")), Ok)
}

fn refuse<T>(message: String) -> io::Result<T> {
    Err(io::Error::new(io::ErrorKind::InvalidData, message))
}
