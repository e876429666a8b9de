//! Collects a file in memory and stores its runs of zeros as holes.
//!
//! Each chunk has its own allocation. A growing buffer would need up to three times its contents while it moves, which
//! defeats the memory limit. A failed allocation is an error, not an abort.

use files::{DataFile, PageSource, Paged};

/// Why a file does not fit in memory.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Full {
    /// The file exceeds the memory limit.
    Limit,
    /// An allocation failed below that limit.
    Memory,
}

/// The nonzero chunks of a file, by offset.
#[derive(Debug)]
pub(super) struct Sparse {
    /// In ascending order.
    chunks: Vec<Chunk>,
    len: u64,
    kept_bytes: usize,
    bytes_max: usize,
    /// Whether the file must become one buffer, in which only trailing zeros are a hole.
    in_one_piece: bool,
}

#[derive(Debug)]
struct Chunk {
    offset: u64,
    bytes: Vec<u8>,
}

impl Chunk {
    fn end(&self) -> u64 {
        self.offset + self.bytes.len() as u64
    }
}

impl Sparse {
    /// Starts a file that may take `bytes_max` of memory.
    pub(super) fn new(bytes_max: usize, in_one_piece: bool) -> Sparse {
        Sparse { chunks: Vec::new(), len: 0, kept_bytes: 0, bytes_max, in_one_piece }
    }

    /// Appends a chunk.
    pub(super) fn push(&mut self, chunk: &[u8]) -> Result<(), Full> {
        let offset = self.len;
        self.len += chunk.len() as u64;
        if is_hole(chunk) {
            return Ok(());
        }
        let from = if self.in_one_piece { self.data_end() } else { offset };
        let added = usize::try_from(self.len - from).map_err(|_| Full::Limit)?;
        if self.kept_bytes.saturating_add(added) > self.bytes_max {
            return Err(Full::Limit);
        }
        self.kept_bytes += added;
        let mut bytes = allocate(chunk.len())?;
        bytes.extend_from_slice(chunk);
        self.chunks.try_reserve(1).map_err(|_| Full::Memory)?;
        self.chunks.push(Chunk { offset, bytes });
        Ok(())
    }

    /// Bytes in memory.
    pub(super) fn kept_bytes(&self) -> usize {
        self.kept_bytes
    }

    /// The offset at which the trailing zeros start.
    fn data_end(&self) -> u64 {
        self.chunks.last().map_or(0, Chunk::end)
    }

    /// Builds the file. One buffer is faster to read, so the chunks are joined if the only hole is at the end and there
    /// is room for the copy.
    pub(super) fn into_file(self, path: &str) -> Result<DataFile, Full> {
        if self.in_one_piece {
            let buffer = allocate(self.kept_bytes)?;
            return Ok(self.join(path, buffer));
        }
        let is_joinable =
            self.kept_bytes as u64 == self.data_end() && self.kept_bytes <= self.bytes_max / 2;
        Ok(match is_joinable.then(|| allocate(self.kept_bytes)) {
            Some(Ok(buffer)) => self.join(path, buffer),
            Some(Err(_)) | None => DataFile::paged(path, Paged::new(self)),
        })
    }

    fn join(self, path: &str, mut buffer: Vec<u8>) -> DataFile {
        for Chunk { offset, bytes } in self.chunks {
            buffer.resize(usize::try_from(offset).expect("the buffer has room for it"), 0);
            buffer.extend_from_slice(&bytes);
        }
        DataFile::new(path, buffer, self.len)
    }
}

fn allocate(capacity: usize) -> Result<Vec<u8>, Full> {
    let mut bytes = Vec::new();
    bytes.try_reserve_exact(capacity).map_err(|_| Full::Memory)?;
    Ok(bytes)
}

/// Whether a chunk is all zeros. Comparing the chunk with itself, shifted by one byte, uses `memcmp`, which is fast in
/// debug builds too.
fn is_hole(chunk: &[u8]) -> bool {
    chunk.split_first().is_none_or(|(first, rest)| *first == 0 && *rest == chunk[..rest.len()])
}

impl PageSource for Sparse {
    fn len(&self) -> u64 {
        self.len
    }

    fn read_at(&mut self, offset: u64, into: &mut [u8]) -> Result<(), String> {
        into.fill(0);
        let end = offset + into.len() as u64;
        let first = self.chunks.partition_point(|chunk| chunk.end() <= offset);
        for chunk in self.chunks[first..].iter().take_while(|chunk| chunk.offset < end) {
            let (from, to) = (chunk.offset.max(offset), chunk.end().min(end));
            let within = |at: u64, start: u64| {
                usize::try_from(at - start).map_err(|error| error.to_string())
            };
            let bytes = &chunk.bytes[within(from, chunk.offset)?..within(to, chunk.offset)?];
            into[within(from, offset)?..within(to, offset)?].copy_from_slice(bytes);
        }
        Ok(())
    }
}
