//! Jute, the encoding of ZooKeeper's files and messages.
//!
//! | type | bytes |
//! |---|---|
//! | byte, boolean | 1 |
//! | int, long | 4, 8; big-endian, two's complement |
//! | ustring | int length, then UTF-8; -1 is null |
//! | buffer | int length, then the bytes; -1 is null |
//! | vector | int count, then the elements; -1 is null |
//! | record | its fields in order, without tags or padding |
//!
//! Null and empty are distinct, and both occur. ZooKeeper rejects strings and buffers longer than [`LENGTH_MAX`]. A
//! directory may have been written with a different `jute.maxbuffer`, so the reader takes the limit as a parameter.
//! Memory use grows with the bytes actually read, never with a declared length.

use phrase::Say;

mod read;
mod text;
mod write;

pub use read::Reader;
pub use write::Writer;

/// The longest string or buffer that ZooKeeper reads by default: `jute.maxbuffer` plus
/// `zookeeper.jute.maxbuffer.extrasize`, each 0xfffff.
pub const LENGTH_MAX: i32 = 2 * 0xf_ffff;

/// Why bytes cannot be decoded, and where.
#[derive(Debug, Clone, PartialEq, Eq, Say, thiserror::Error)]
#[say("error" => "{kind} at offset {offset}")]
pub struct Error {
    /// Offset of the field in the input.
    pub offset: u64,
    /// What is wrong.
    pub kind: ErrorKind,
}

/// What is wrong with a field.
#[derive(Debug, Clone, PartialEq, Eq, Say, thiserror::Error)]
pub enum ErrorKind {
    /// The input ends inside the field.
    #[say("unexpected end")]
    End,
    /// The length is negative or above the limit. The message is ZooKeeper's.
    #[say("Unreasonable length = {0}")]
    Length(i32),
    /// The field is null where ZooKeeper requires a value.
    #[say("jute" => "null")]
    Null,
    /// The source cannot be read, or decompressed.
    #[say("{0}")]
    Source(String),
}
