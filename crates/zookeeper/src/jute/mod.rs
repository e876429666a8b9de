//! Jute, the encoding of everything that ZooKeeper writes.
//!
//! | type | bytes |
//! |---|---|
//! | byte, boolean | 1 |
//! | int, long | 4, 8; big-endian, two's complement |
//! | float, double | 4, 8; IEEE 754 |
//! | ustring | int length, then UTF-8; -1 is null |
//! | buffer | int length, then the bytes; -1 is null |
//! | vector | int count, then the elements; -1 is null |
//! | record | its fields in order, without tags or padding |
//!
//! Null and empty differ, and both occur. A server refuses strings and buffers above [`LENGTH_MAX`], a limit that
//! `jute.maxbuffer` sets, so a directory may have been written with another one: it is the reader's parameter.
//! Memory grows with the bytes that are there, never with a length that is only claimed.

use phrase::Say;

mod read;
mod text;
mod write;

pub use read::Reader;
pub use write::Writer;

/// The longest string or buffer that a server reads: `jute.maxbuffer` and `zookeeper.jute.maxbuffer.extrasize`, each
/// 0xfffff unless it is set.
pub const LENGTH_MAX: i32 = 2 * 0xf_ffff;

/// Why bytes cannot be decoded, and where.
#[derive(Debug, Clone, PartialEq, Eq, Say, thiserror::Error)]
#[say("error" => "{kind} at offset {offset}")]
pub struct Error {
    /// Offset of the field in what is read.
    pub offset: u64,
    /// What is wrong.
    pub kind: ErrorKind,
}

/// What is wrong with a field.
#[derive(Debug, Clone, PartialEq, Eq, Say, thiserror::Error)]
pub enum ErrorKind {
    /// It is not there completely.
    #[say("unexpected end")]
    End,
    /// A length that is negative or above the limit; the server has the same words.
    #[say("Unreasonable length = {0}")]
    Length(i32),
    /// Null, where a server would fail too.
    #[say("jute" => "null")]
    Null,
    /// The source cannot be read, or decompressed.
    #[say("{0}")]
    Source(String),
}
