//! Reads the records of one log file.

use bytes::Bytes;
use files::{DataFile, ReadError};

use super::{COMPLETE, End, EndKind, FRAME_BYTES, HEADER_BYTES, MAGIC};
use crate::jute;
use crate::txn::Logged;

/// An intact log record.
#[derive(Debug, Clone)]
pub struct Entry {
    /// Offset in the file.
    pub offset: u64,
    /// Size in bytes, including the checksum, length and end marker.
    pub length: u64,
    /// The transaction.
    pub logged: Logged,
}

/// Reads a log file as ZooKeeper does, stopping at the first incomplete or invalid record.
#[derive(Debug, Clone)]
pub struct Entries<'a> {
    file: &'a DataFile,
    offset: u64,
    length_max: i32,
}

impl<'a> Entries<'a> {
    /// Starts at the file header, with the default `jute.maxbuffer`.
    pub fn new(file: &'a DataFile) -> Entries<'a> {
        Entries { file, offset: 0, length_max: jute::LENGTH_MAX }
    }

    /// Starts at `offset`, which must be a record boundary.
    pub fn from(file: &'a DataFile, offset: u64) -> Entries<'a> {
        Entries { offset, ..Entries::new(file) }
    }

    /// Overrides the length limit, as `jute.maxbuffer` does.
    #[must_use]
    pub fn with_length_max(self, length_max: i32) -> Entries<'a> {
        Entries { length_max, ..self }
    }

    /// Returns the offset of the next record.
    pub fn offset(&self) -> u64 {
        self.offset
    }

    /// Reads the next record. On error, the offset does not advance.
    pub fn read(&mut self) -> Result<Entry, End> {
        if self.offset == 0 {
            self.header()?;
            self.offset = HEADER_BYTES;
        }
        let entry = self.entry().map_err(|kind| End { offset: self.offset, kind })?;
        self.offset += entry.length;
        Ok(entry)
    }

    fn header(&self) -> Result<(), End> {
        let end = |kind| End { offset: 0, kind };
        if self.file.len() < HEADER_BYTES {
            return Err(end(EndKind::Header));
        }
        let header = self.bytes(0, HEADER_BYTES).map_err(end)?;
        let magic = i32::from_be_bytes(*header.first_chunk().expect("16 bytes"));
        if magic == MAGIC { Ok(()) } else { Err(end(EndKind::Magic(magic))) }
    }

    fn entry(&self) -> Result<Entry, EndKind> {
        if self.offset == self.file.len() {
            return Err(EndKind::File);
        }
        let head = self.bytes(self.offset, FRAME_BYTES - 1)?;
        let written = i64::from_be_bytes(*head.first_chunk().expect("12 bytes"));
        let claimed = i32::from_be_bytes(*head.last_chunk().expect("12 bytes"));
        let len = match u64::try_from(claimed) {
            Ok(0) => return Err(EndKind::Zeros),
            Ok(len) if claimed <= self.length_max => len,
            _ => return Err(EndKind::Length(claimed)),
        };
        let length = len + FRAME_BYTES;
        if self.file.len() - self.offset < length {
            return Err(EndKind::Cut { length: Some(length) });
        }
        let rest = self.bytes(self.offset + FRAME_BYTES - 1, len + 1)?;
        let Some((&COMPLETE, payload)) = rest.split_last() else {
            return Err(EndKind::Partial { length });
        };
        let computed = simd_adler32::adler32(&payload);
        if written != i64::from(computed) {
            return Err(EndKind::Checksum { length, written, computed });
        }
        let logged = Logged::decode(payload);
        let logged = logged.map_err(|error| EndKind::Undecodable { length, error })?;
        Ok(Entry { offset: self.offset, length, logged })
    }

    fn bytes(&self, offset: u64, len: u64) -> Result<Bytes, EndKind> {
        self.file.range(offset, len).map_err(|error| match error {
            ReadError::PastEnd => EndKind::Cut { length: None },
            ReadError::Unreadable(_) => EndKind::Unreadable(error),
        })
    }
}
