//! The file format of a saved session, which contains the same records as IndexedDB.
//!
//! ```text
//! quorarium session 2\n
//! deflate( postcard( [(key, record)] ) postcard( name ) )
//! ```
//!
//! Version 1 has no console lines, and releases up to 0.9 wrote no name.
//! Every record has a checksum, as in IndexedDB. Files are written and read one record
//! at a time, so writing has no limit. Files are untrusted, so reading has one.

use std::io::{self, Read, Write as _};

use flate2::Compression;
use flate2::read::DeflateDecoder;
use flate2::write::DeflateEncoder;
use phrase::Say;
use serde::Serialize;
use thiserror::Error;
pub use web_protocol::MAGIC;
use web_protocol::TooLarge;

use super::layout::{Key, RECORD_BYTES_MAX};
use super::record::seal;
use super::slice::{Slice, Write};
use super::stored::{Records, Stored, Writer};

const VERSION: &[u8] = b"2\n";
const VERSION_1: &[u8] = b"1\n";

/// The deflate level. A session is mostly zeros and repeated keys, so higher levels gain little.
const LEVEL: u32 = 3;

/// How much is decompressed at once. It exceeds any record with its key.
const CHUNK_BYTES: usize = 4 * RECORD_BYTES_MAX;

/// Why a file cannot be written or read.
#[derive(Debug, Clone, PartialEq, Eq, Error, Say)]
pub enum FileError {
    /// The header is missing.
    #[say("this file is not a saved cluster")]
    NotASession,
    /// A later release wrote the file, or the session.
    #[say("a newer version of Quorarium saved this cluster: reload the page to get that version")]
    Newer,
    /// The file is truncated or corrupt.
    #[say("the file is incomplete or damaged: copy it again")]
    Malformed,
    /// The session does not fit into memory.
    #[say("{0}")]
    TooLarge(TooLarge),
    /// The browser could not read or write the file.
    #[say("the browser cannot read or write the file: {0}")]
    Io(String),
}

impl From<io::Error> for FileError {
    fn from(error: io::Error) -> FileError {
        use io::ErrorKind::{InvalidInput, UnexpectedEof};
        if matches!(error.kind(), InvalidInput | UnexpectedEof) {
            FileError::Malformed
        } else {
            FileError::Io(error.to_string())
        }
    }
}

/// Writes a file, one record at a time. [`Packer::finish`] returns the first error.
pub struct Packer<W: io::Write> {
    encoder: io::Result<DeflateEncoder<W>>,
    /// The number of records that the file announces and does not have yet.
    missing: usize,
}

impl<W: io::Write> Packer<W> {
    /// Starts a file that will have `count` records.
    pub fn new(mut file: W, count: usize) -> Packer<W> {
        let header = file.write_all(&[MAGIC, VERSION].concat());
        let encoder = header.map(|()| DeflateEncoder::new(file, Compression::new(LEVEL)));
        let mut packer = Packer { encoder, missing: count };
        packer.write(&count, &[]);
        packer
    }

    /// Adds a record.
    pub fn add(&mut self, key: Key, record: &[u8]) {
        self.missing = self.missing.checked_sub(1).expect("the file has announced this record");
        // This is postcard's form of `(key, record)`. Serde would encode the record byte by byte.
        self.write(&(key, record.len()), record);
    }

    fn write(&mut self, prefix: &impl Serialize, bytes: &[u8]) {
        let Ok(encoder) = &mut self.encoder else { return };
        let bytes = [&postcard::to_vec(prefix).expect("plain data encodes"), bytes].concat();
        if let Err(error) = encoder.write_all(&bytes) {
            self.encoder = Err(error);
        }
    }

    /// Ends the file with the cluster's name. Records are missing if the session has keys that this release cannot read.
    pub fn finish(mut self, name: &str) -> Result<W, FileError> {
        if self.missing > 0 {
            return Err(FileError::Newer);
        }
        self.write(&name, &[]);
        Ok(self.encoder?.finish()?)
    }
}

/// Writes a session that consists of this single slice.
pub fn pack<W: io::Write>(slice: &Slice, name: &str, file: W) -> Result<W, FileError> {
    let mut packer = Packer::new(file, 1 + slice.put_count());
    packer.add(Key::Writer, &seal(&Writer { epoch: 0, slice: slice.number }.encode()));
    for write in slice.writes() {
        if let Write::Put(key, record) = write {
            packer.add(key, &record);
        }
    }
    packer.finish(name)
}

/// Reads the records and the name of a file, unless their session needs more than `bytes_max` in memory.
pub fn unpack(mut file: impl Read, bytes_max: u64) -> Result<(Records, String), FileError> {
    let mut header = Vec::new();
    file.by_ref().take((MAGIC.len() + VERSION.len()) as u64).read_to_end(&mut header)?;
    let version = header.strip_prefix(MAGIC).ok_or(FileError::NotASession)?;
    if version != VERSION && version != VERSION_1 {
        return Err(if version.len() < VERSION.len() {
            FileError::Malformed
        } else {
            FileError::Newer
        });
    }
    let mut plain = Plain { decoder: DeflateDecoder::new(file), chunk: Vec::new(), position: 0 };
    let count: u64 = plain.next()?;
    // A short record can be a page that ends in zeros, so each counts as a page at least.
    let mut bytes = count.saturating_mul(disk::PAGE_BYTES as u64);
    let mut records = Records::default();
    for _ in 0..count {
        let (key, record): (Key, &[u8]) = plain.next()?;
        bytes = bytes.saturating_add(record.len().saturating_sub(disk::PAGE_BYTES) as u64);
        if bytes > bytes_max {
            return Err(FileError::TooLarge(TooLarge { bytes_max }));
        }
        records.insert(key, record.to_vec());
    }
    plain.fill()?;
    let name = if plain.position < plain.chunk.len() { plain.next()? } else { String::new() };
    Ok((records, name))
}

/// Joins the records of a file into its session, if it has one. Which record is damaged does not matter to the user, who can only get
/// another copy.
pub fn stored(records: Records) -> Result<Option<Stored>, FileError> {
    Stored::from_records(records).map_err(|_| FileError::Malformed)
}

/// The decompressed content of a file.
struct Plain<R> {
    decoder: DeflateDecoder<R>,
    chunk: Vec<u8>,
    position: usize,
}

impl<R: Read> Plain<R> {
    fn fill(&mut self) -> Result<(), FileError> {
        if self.chunk.len() - self.position < CHUNK_BYTES / 2 {
            self.chunk.drain(..self.position);
            self.position = 0;
            self.decoder.by_ref().take(CHUNK_BYTES as u64).read_to_end(&mut self.chunk)?;
        }
        Ok(())
    }

    /// Decodes a value that is no longer than a record with its key.
    fn next<'a, T: serde::Deserialize<'a>>(&'a mut self) -> Result<T, FileError> {
        self.fill()?;
        let decoded = postcard::take_from_bytes(&self.chunk[self.position..]);
        let (value, rest) = decoded.map_err(|_| FileError::Malformed)?;
        self.position = self.chunk.len() - rest.len();
        Ok(value)
    }
}
