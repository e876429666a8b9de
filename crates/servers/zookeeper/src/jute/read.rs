//! Decodes Jute fields from a byte source.

use std::io::{ErrorKind as IoErrorKind, Read};

use bytes::Bytes;

use super::{Error, ErrorKind, text};

/// The maximum allocation made on the basis of a declared length alone.
const RESERVED_MAX: usize = 64 << 10;

/// Reads Jute fields in order.
#[derive(Debug)]
pub struct Reader<R> {
    source: R,
    offset: u64,
    length_max: i32,
}

impl<R: Read> Reader<R> {
    /// Creates a reader that rejects strings and buffers longer than `length_max` bytes.
    pub fn new(source: R, length_max: i32) -> Reader<R> {
        Reader { source, offset: 0, length_max }
    }

    /// Returns the number of bytes read so far.
    pub fn offset(&self) -> u64 {
        self.offset
    }

    /// Returns the underlying source.
    pub fn source(&self) -> &R {
        &self.source
    }

    /// Reads `N` raw bytes.
    pub fn array<const N: usize>(&mut self) -> Result<[u8; N], Error> {
        let mut bytes = [0; N];
        self.source.read_exact(&mut bytes).map_err(|error| self.error(source(&error)))?;
        self.offset += N as u64;
        Ok(bytes)
    }

    /// A byte.
    pub fn byte(&mut self) -> Result<u8, Error> {
        self.array().map(|[byte]| byte)
    }

    /// A boolean: anything but 0 is true.
    pub fn bool(&mut self) -> Result<bool, Error> {
        Ok(self.byte()? != 0)
    }

    /// An int.
    pub fn int(&mut self) -> Result<i32, Error> {
        self.array().map(i32::from_be_bytes)
    }

    /// A long.
    pub fn long(&mut self) -> Result<i64, Error> {
        self.array().map(i64::from_be_bytes)
    }

    /// A buffer, or null.
    pub fn buffer(&mut self) -> Result<Option<Bytes>, Error> {
        Ok(self.bytes()?.map(Bytes::from))
    }

    /// A string, or null.
    pub fn nullable_string(&mut self) -> Result<Option<String>, Error> {
        Ok(self.bytes()?.map(text::decode))
    }

    /// Reads a string and rejects null.
    pub fn string(&mut self) -> Result<String, Error> {
        let offset = self.offset;
        self.nullable_string()?.ok_or(Error { offset, kind: ErrorKind::Null })
    }

    /// A vector, or null.
    pub fn vector<T>(
        &mut self,
        mut element: impl FnMut(&mut Self) -> Result<T, Error>,
    ) -> Result<Option<Vec<T>>, Error> {
        let offset = self.offset;
        let count = match self.int()? {
            -1 => return Ok(None),
            count => usize::try_from(count)
                .map_err(|_| Error { offset, kind: ErrorKind::Length(count) })?,
        };
        let mut elements = Vec::with_capacity(count.min(RESERVED_MAX / size_of::<T>().max(1)));
        for _ in 0..count {
            elements.push(element(self)?);
        }
        Ok(Some(elements))
    }

    fn bytes(&mut self) -> Result<Option<Vec<u8>>, Error> {
        let offset = self.offset;
        let length = self.int()?;
        let len = match usize::try_from(length) {
            Ok(len) if length <= self.length_max => len,
            _ if length == -1 => return Ok(None),
            _ => return Err(Error { offset, kind: ErrorKind::Length(length) }),
        };
        let mut bytes = Vec::new();
        while bytes.len() < len {
            let there = bytes.len();
            bytes.resize(len.min(there * 2).max(len.min(RESERVED_MAX)), 0);
            let read = self.source.read_exact(&mut bytes[there..]);
            read.map_err(|error| self.error(source(&error)))?;
        }
        self.offset += len as u64;
        Ok(Some(bytes))
    }

    fn error(&self, kind: ErrorKind) -> Error {
        Error { offset: self.offset, kind }
    }
}

fn source(error: &std::io::Error) -> ErrorKind {
    let is_end = error.kind() == IoErrorKind::UnexpectedEof;
    if is_end { ErrorKind::End } else { ErrorKind::Source(error.to_string()) }
}

#[cfg(test)]
mod tests {
    use super::super::{LENGTH_MAX, Writer};
    use super::*;

    fn reader(bytes: &[u8]) -> Reader<&[u8]> {
        Reader::new(bytes, LENGTH_MAX)
    }

    #[test]
    fn every_primitive_comes_back() {
        let mut writer = Writer::default();
        writer.byte(7).bool(true).int(-2).long(i64::MIN);
        writer.string("/ä").buffer(Some(b"x")).buffer(None).buffer(Some(b""));
        let bytes = writer.into_bytes();
        let mut reader = reader(&bytes);
        assert_eq!(reader.byte(), Ok(7));
        assert_eq!(reader.bool(), Ok(true));
        assert_eq!(reader.int(), Ok(-2));
        assert_eq!(reader.long(), Ok(i64::MIN));
        assert_eq!(reader.string().as_deref(), Ok("/ä"));
        assert_eq!(reader.buffer(), Ok(Some(Bytes::from_static(b"x"))));
        assert_eq!(reader.buffer(), Ok(None));
        assert_eq!(reader.buffer(), Ok(Some(Bytes::new())));
        assert_eq!(reader.offset(), bytes.len() as u64);
    }

    #[test]
    fn a_length_is_checked_and_named() {
        let too_long = LENGTH_MAX + 1;
        for length in [-2, too_long] {
            let bytes = length.to_be_bytes();
            let error = Error { offset: 0, kind: ErrorKind::Length(length) };
            assert_eq!(reader(&bytes).buffer(), Err(error.clone()));
        }
        let bytes = LENGTH_MAX.to_be_bytes();
        assert_eq!(reader(&bytes).buffer(), Err(Error { offset: 4, kind: ErrorKind::End }));
    }

    #[test]
    fn a_count_that_is_only_claimed_reserves_nothing() {
        let bytes = i32::MAX.to_be_bytes();
        let vector = reader(&bytes).vector(Reader::long);
        assert_eq!(vector, Err(Error { offset: 4, kind: ErrorKind::End }));
    }
}
