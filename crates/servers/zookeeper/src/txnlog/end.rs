//! The reasons why reading a log file stops.

use std::fmt;

use files::ReadError;
use phrase::{Phrase, Say, say};

use super::MAGIC;
use crate::txn::{TxnError, TxnErrorKind};

/// Where and why ZooKeeper stops reading a log file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct End {
    /// Offset of the first unreadable or missing record.
    pub offset: u64,
    /// The reason.
    pub kind: EndKind,
}

/// Why reading a log file stops.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum EndKind {
    /// The end of the file.
    File,
    /// A record length of 0: either the preallocated space starts here, or a record was overwritten.
    Zeros,
    /// The file ends inside this record.
    Cut {
        /// Size of the whole record in bytes.
        length: Option<u64>,
    },
    /// The record's last byte is not 0x42.
    Partial {
        /// Size of the whole record in bytes.
        length: u64,
    },
    /// The checksum does not match.
    Checksum {
        /// Size of the whole record in bytes.
        length: u64,
        /// The stored checksum.
        written: i64,
        /// The checksum computed from the data.
        computed: u32,
    },
    /// The record length is negative or above the limit.
    Length(i32),
    /// The checksum matches, but the payload is not a valid transaction.
    Undecodable {
        /// Size of the whole record in bytes.
        length: u64,
        /// The reason.
        error: TxnError,
    },
    /// The file starts with this value instead of the magic number.
    Magic(i32),
    /// The file is shorter than its header.
    Header,
    /// The source cannot be read.
    Unreadable(ReadError),
}

impl EndKind {
    /// Whether ZooKeeper refuses to start, instead of silently continuing with the next file.
    pub fn is_fatal(&self) -> bool {
        match self {
            EndKind::File | EndKind::Zeros | EndKind::Cut { .. } | EndKind::Partial { .. } => false,
            // ZooKeeper treats a truncated transaction as the end of the file.
            EndKind::Undecodable { error, .. } => !error.is_end(),
            EndKind::Checksum { .. }
            | EndKind::Length(_)
            | EndKind::Magic(_)
            | EndKind::Header
            | EndKind::Unreadable(_) => true,
        }
    }

    /// Returns the size of the unreadable record, if known.
    pub fn length(&self) -> Option<u64> {
        match self {
            EndKind::Cut { length } => *length,
            EndKind::Partial { length }
            | EndKind::Checksum { length, .. }
            | EndKind::Undecodable { length, .. } => Some(*length),
            EndKind::File
            | EndKind::Zeros
            | EndKind::Length(_)
            | EndKind::Magic(_)
            | EndKind::Header
            | EndKind::Unreadable(_) => None,
        }
    }

    /// Returns ZooKeeper's message for the file at `path`, or `None` if it logs nothing.
    pub fn message(&self, path: &str) -> Option<String> {
        let message = match self {
            EndKind::File | EndKind::Zeros | EndKind::Cut { .. } => return None,
            EndKind::Partial { .. } => "Last transaction was partial.".into(),
            EndKind::Checksum { .. } => "java.io.IOException: CRC check failed".into(),
            EndKind::Length(-1) => {
                "java.lang.NullPointerException: Cannot read the array length because \"bytes\" is null"
                    .into()
            }
            EndKind::Length(length) => format!("java.io.IOException: Unreasonable length = {length}"),
            EndKind::Undecodable { error, .. } => return error.message(),
            EndKind::Magic(magic) => format!(
                "java.io.IOException: Transaction log: {path} has invalid magic number {magic} != {MAGIC}"
            ),
            EndKind::Header => "java.io.EOFException".into(),
            EndKind::Unreadable(error) => format!("java.io.IOException: {error}"),
        };
        Some(message)
    }
}

impl TxnError {
    /// Whether the transaction is shorter than its type requires.
    fn is_end(&self) -> bool {
        match &self.kind {
            TxnErrorKind::Field(kind) => *kind == crate::jute::ErrorKind::End,
            TxnErrorKind::Type(_) => false,
            TxnErrorKind::Operation(_, error) => error.is_end(),
        }
    }

    fn message(&self) -> Option<String> {
        let TxnErrorKind::Type(kind) = &self.kind else {
            return (!self.is_end()).then(|| format!("java.io.IOException: {self}"));
        };
        Some(format!("java.io.IOException: Unsupported Txn with type={kind}"))
    }
}

impl fmt::Display for EndKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.say().fmt(f)
    }
}

impl Say for EndKind {
    fn say(&self) -> Phrase {
        match self {
            EndKind::File => say!("end of file"),
            EndKind::Zeros => say!("record length is 0, which marks the end of the log"),
            EndKind::Cut { length: None } => say!("the file ends inside a record header"),
            EndKind::Cut { length: Some(length) } => {
                say!("the file ends inside a record of {length} bytes")
            }
            EndKind::Partial { .. } => {
                say!("incomplete record (no 0x42 end marker)")
            }
            EndKind::Checksum { written, computed, .. } => {
                say!("checksum mismatch (stored {written:#x}, computed {computed:#x})")
            }
            EndKind::Length(length) => say!("invalid record length {length}"),
            EndKind::Undecodable { error, .. } => {
                say!("valid checksum but invalid transaction: {error}")
            }
            EndKind::Magic(magic) => match packer(*magic) {
                Some(packer) => say!("the file is compressed with {packer}"),
                None => say!("bad magic number {magic:#010x}, expected {MAGIC:#010x} (\"ZKLG\")"),
            },
            EndKind::Header => say!("the file is shorter than its 16-byte header"),
            EndKind::Unreadable(error) => error.say(),
        }
    }
}

/// Returns the compression program whose files start with this magic number.
pub fn packer(magic: i32) -> Option<&'static str> {
    match magic.to_be_bytes() {
        [0x1f, 0x8b, ..] => Some("gzip"),
        [b'P', b'K', 3, 4] => Some("zip"),
        [0xfd, b'7', b'z', b'X'] => Some("xz"),
        [0x28, 0xb5, 0x2f, 0xfd] => Some("zstd"),
        [0x04, 0x22, 0x4d, 0x18] => Some("lz4"),
        [b'B', b'Z', b'h', b'1'..=b'9'] => Some("bzip2"),
        [b'7', b'z', 0xbc, 0xaf] => Some("7-Zip"),
        _ => None,
    }
}
