//! Why a log cannot be read further.

use std::fmt;

use files::ReadError;
use phrase::{Phrase, Say, say};

use super::MAGIC;
use crate::txn::{TxnError, TxnErrorKind};

/// Where a file of the log ends for a server, and why.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct End {
    /// Where the entry begins that cannot be read, or would begin.
    pub offset: u64,
    /// Why.
    pub kind: EndKind,
}

/// Why a file of the log ends.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum EndKind {
    /// There is nothing more.
    File,
    /// A length of 0: the preallocated rest begins, or something has overwritten an entry.
    Zeros,
    /// The file is too short for the entry that begins here, which has this many bytes if its length is there.
    Cut {
        /// Bytes of the whole entry.
        length: Option<u64>,
    },
    /// The last byte of the entry is not 0x42.
    Partial {
        /// Bytes of the whole entry.
        length: u64,
    },
    /// The checksum does not match.
    Checksum {
        /// Bytes of the whole entry.
        length: u64,
        /// The checksum that was written.
        written: i64,
        /// That of the bytes.
        computed: u32,
    },
    /// The length cannot be.
    Length(i32),
    /// The checksum matches, but the bytes are no transaction.
    Undecodable {
        /// Bytes of the whole entry.
        length: u64,
        /// Why.
        error: TxnError,
    },
    /// The file does not begin with its magic number, but with this.
    Magic(i32),
    /// The file is shorter than its header.
    Header,
    /// The source cannot be read.
    Unreadable(ReadError),
}

impl EndKind {
    /// Whether a server refuses to start, rather than going on with the next file without a word.
    pub fn is_fatal(&self) -> bool {
        match self {
            EndKind::File | EndKind::Zeros | EndKind::Cut { .. } | EndKind::Partial { .. } => false,
            // The reader of transactions reports their end as that of the file.
            EndKind::Undecodable { error, .. } => !error.is_end(),
            EndKind::Checksum { .. }
            | EndKind::Length(_)
            | EndKind::Magic(_)
            | EndKind::Header
            | EndKind::Unreadable(_) => true,
        }
    }

    /// Bytes of the entry that cannot be read, as far as they are known.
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

    /// What the server prints, for a file at a path; nothing where it says nothing.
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
            EndKind::Magic(magic) => {
                say!("bad magic number {magic:#010x}, expected {MAGIC:#010x} (\"ZKLG\")")
            }
            EndKind::Header => say!("the file is shorter than its 16-byte header"),
            EndKind::Unreadable(error) => error.say(),
        }
    }
}
