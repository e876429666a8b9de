//! Streams a whole database, as etcd does to save a snapshot or send it to another member.
//!
//! Meta page 0 is the current meta page, and meta page 1 is a copy with the previous transaction ID. All pages from 2
//! to the high water mark follow unchanged. Source: bbolt `tx.go` (`WriteTo`).

use bytes::Bytes;

use super::{File, Meta};

/// The chunk size, which matches etcd's read size for snapshots.
const PIECE_BYTES: u64 = 32 << 10;

/// The chunks of a file, in order. Later commits do not affect the stream.
#[derive(Debug, Clone)]
pub struct Stream {
    file: File,
    at: u64,
}

impl Stream {
    pub(super) fn new(file: File) -> Stream {
        Stream { file, at: 0 }
    }

    /// The total size in bytes.
    pub fn size_bytes(&self) -> u64 {
        self.file.size_bytes()
    }

    /// The number of bytes not returned yet.
    pub fn remaining_bytes(&self) -> u64 {
        self.size_bytes().saturating_sub(self.at)
    }

    /// Returns all remaining bytes.
    pub fn bytes(self) -> Bytes {
        let len = usize::try_from(self.remaining_bytes()).unwrap_or_default();
        let mut bytes = Vec::with_capacity(len);
        self.for_each(|piece| bytes.extend_from_slice(&piece));
        bytes.into()
    }

    fn meta_page(&self, page: u64) -> Bytes {
        let own = *self.file.meta();
        let transaction = own.transaction.wrapping_sub(page);
        let mut bytes = Meta { transaction, ..own }.to_bytes(page).to_vec();
        bytes.resize(usize::try_from(own.page_bytes).expect("a page has at most 64 KiB"), 0);
        bytes.into()
    }
}

impl Iterator for Stream {
    type Item = Bytes;

    fn next(&mut self) -> Option<Bytes> {
        let left = self.remaining_bytes();
        if left == 0 {
            return None;
        }
        let page_bytes = self.file.page_bytes();
        let piece = if self.at < 2 * page_bytes {
            self.meta_page(self.at / page_bytes)
        } else {
            self.file.raw(self.at, left.min(PIECE_BYTES))
        };
        self.at += piece.len() as u64;
        Some(piece)
    }
}
