//! Reads snapshots compressed with gzip or the snappy-java stream format.
//!
//! ```text
//! 0x82 "SNAPPY" 0x00, int 1, int 1      header
//! int length, a block of raw snappy     until the end
//! ```

use std::io::{self, BufReader, Read};

use files::DataFile;
use flate2::bufread::MultiGzDecoder;

/// How a snapshot is compressed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Compression {
    /// Uncompressed.
    None,
    /// The gzip format.
    Gzip,
    /// The snappy-java stream format.
    Snappy,
}

/// The first bytes of a gzip file.
const GZIP_MAGIC: [u8; 2] = [0x1f, 0x8b];
const GZIP_FLAGS_OFFSET: usize = 3;
const GZIP_RESERVED_FLAGS: u8 = 0xe0;
/// The first bytes of a snappy stream.
const SNAPPY_MAGIC: [u8; 8] = *b"\x82SNAPPY\0";
/// Magic and two versions.
const SNAPPY_HEADER_BYTES: usize = 16;
/// An upper bound on snappy's compression ratio.
const SNAPPY_RATIO_MAX: usize = 64;
/// The end of every uncompressed snapshot: the string "/".
const PLAIN_END: [u8; 5] = *b"\0\0\0\x01/";
/// ZooKeeper ignores snapshot files shorter than this.
const PLAIN_BYTES_MIN: u64 = 10;

impl Compression {
    /// Determines the compression from the file name.
    pub fn of(path: &str) -> Compression {
        match path.rsplit('.').next() {
            Some("gz") => Compression::Gzip,
            Some("snappy") => Compression::Snappy,
            _ => Compression::None,
        }
    }

    pub(super) fn is_plausible(self, file: &DataFile) -> bool {
        let begins =
            |magic: &[u8]| file.range(0, magic.len() as u64).is_ok_and(|bytes| *bytes == *magic);
        match self {
            Compression::Gzip => begins(&GZIP_MAGIC),
            Compression::Snappy => begins(&SNAPPY_MAGIC),
            Compression::None => {
                let end = PLAIN_END.len() as u64;
                file.len() >= PLAIN_BYTES_MIN
                    && file.range(file.len() - end, end).is_ok_and(|bytes| *bytes == PLAIN_END)
            }
        }
    }

    /// The decompressed bytes of a file.
    pub(super) fn reader(self, file: &DataFile) -> Box<dyn Read + '_> {
        match self {
            Compression::None => Box::new(file.reader()),
            Compression::Gzip => {
                let source =
                    WithoutReservedFlags { source: file.reader(), ahead: Some(GZIP_FLAGS_OFFSET) };
                Box::new(MultiGzDecoder::new(BufReader::new(source)))
            }
            Compression::Snappy => Box::new(SnappyReader::new(file.reader())),
        }
    }
}

/// Clears the reserved flags in the first header of a gzip file. Java ignores them, and flate2 rejects them.
struct WithoutReservedFlags<R> {
    source: R,
    /// The number of unread bytes before the flags. `None` after the flags.
    ahead: Option<usize>,
}

impl<R: Read> Read for WithoutReservedFlags<R> {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        let read = self.source.read(into)?;
        if let Some(flags) = self.ahead.and_then(|at| into[..read].get_mut(at)) {
            *flags &= !GZIP_RESERVED_FLAGS;
        }
        self.ahead = self.ahead.and_then(|ahead| ahead.checked_sub(read));
        Ok(read)
    }
}

/// Decompresses block by block.
struct SnappyReader<R> {
    source: R,
    has_begun: bool,
    block: io::Cursor<Vec<u8>>,
}

impl<R: Read> SnappyReader<R> {
    fn new(source: R) -> SnappyReader<R> {
        SnappyReader { source, has_begun: false, block: io::Cursor::default() }
    }

    /// Returns the next block, which is empty at the end of the stream.
    fn next(&mut self) -> io::Result<Vec<u8>> {
        let mut length = [0; 4];
        if self.source.read(&mut length[..1])? == 0 {
            return Ok(Vec::new());
        }
        self.source.read_exact(&mut length[1..])?;
        let length = u32::from_be_bytes(length);
        let mut packed = Vec::new();
        (&mut self.source).take(length.into()).read_to_end(&mut packed)?;
        if packed.len() as u64 != u64::from(length) {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        let invalid = |error| io::Error::new(io::ErrorKind::InvalidData, error);
        let len = snap::raw::decompress_len(&packed).map_err(|error| invalid(error.to_string()))?;
        if len > packed.len().saturating_mul(SNAPPY_RATIO_MAX) {
            return Err(invalid(format!("a snappy block of {length} bytes that claims {len}")));
        }
        let block = snap::raw::Decoder::new().decompress_vec(&packed);
        block.map_err(|error| invalid(error.to_string()))
    }
}

impl<R: Read> Read for SnappyReader<R> {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        if !self.has_begun {
            self.source.read_exact(&mut [0; SNAPPY_HEADER_BYTES])?;
            self.has_begun = true;
        }
        let read = self.block.read(into)?;
        if read > 0 || into.is_empty() {
            return Ok(read);
        }
        self.block = io::Cursor::new(self.next()?);
        self.block.read(into)
    }
}
