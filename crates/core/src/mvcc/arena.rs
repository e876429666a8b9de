//! Allocates memory for a batch's rows in chunks.
//!
//! In a server's backend, all rows of a batch are freed together when the batch is committed. Slicing them from one
//! chunk avoids an allocation per row. In-memory backends keep a chunk alive as long as any of its rows.

use bytes::{BufMut, Bytes, BytesMut};

const CHUNK_BYTES: usize = 16 << 10;

/// A row of at least this size gets a separate allocation, because it could leave much of a chunk unused.
const LARGE_BYTES: usize = CHUNK_BYTES / 4;

/// The unused part of the current chunk. A clone starts a separate chunk.
#[derive(Debug, Clone, Default)]
pub(crate) struct Arena(BytesMut);

impl Arena {
    /// Allocates `len` bytes, which `write` must fill.
    ///
    /// A chunk is freed when its last slice is dropped.
    pub(super) fn cut(&mut self, len: usize, write: impl FnOnce(&mut BytesMut)) -> Bytes {
        if len >= LARGE_BYTES {
            let mut own = BytesMut::with_capacity(len);
            write(&mut own);
            return own.freeze();
        }
        if self.0.capacity() < len {
            self.0.reserve(CHUNK_BYTES);
        }
        write(&mut self.0);
        debug_assert_eq!(self.0.len(), len, "as many bytes as were asked for");
        self.0.split().freeze()
    }

    pub(crate) fn copy(&mut self, bytes: &[u8]) -> Bytes {
        self.cut(bytes.len(), |arena| arena.put_slice(bytes))
    }
}
