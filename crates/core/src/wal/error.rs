//! WAL errors. Each error has etcd's message and, where it applies, the file and offset.

use bytes::Bytes;
use disk::DiskError;
use phrase::{Phrase, say};
use prost::Message as _;

use crate::proto::metadata::Metadata;

/// Why a log cannot be read or written.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum WalError {
    /// The last record is torn. This is the only damage that `repair` can fix.
    #[error("{file}: offset {offset}: unexpected EOF (expected a whole record)")]
    UnexpectedEof {
        /// Segment.
        file: String,
        /// Where the torn frame begins.
        offset: u64,
    },
    /// A frame header has a length above the record size limit.
    #[error("{file}: offset {offset}: wal: max entry size limit exceeded ({length} bytes)")]
    RecordTooLarge {
        /// Segment.
        file: String,
        /// Where the frame begins.
        offset: u64,
        /// The length in the frame header.
        length: u64,
    },
    /// A message cannot be decoded.
    #[error("{file}: offset {offset}: {what}: {detail}")]
    Malformed {
        /// Segment.
        file: String,
        /// Where the frame begins.
        offset: u64,
        /// The protobuf message type.
        what: &'static str,
        /// The decoder's error message.
        detail: String,
    },
    /// A record's data does not match its checksum.
    #[error(
        "{file}: offset {offset}: walpb: crc mismatch ({stored:08x} stored, {computed:08x} computed)"
    )]
    RecordCrc {
        /// Segment.
        file: String,
        /// Where the frame begins.
        offset: u64,
        /// The checksum stored in the record.
        stored: u32,
        /// The checksum computed from the data.
        computed: u32,
    },
    /// A segment does not continue the one before it.
    #[error(
        "{file}: offset {offset}: wal: crc mismatch ({stored:08x} stored, {computed:08x} computed)"
    )]
    ChainCrc {
        /// Segment.
        file: String,
        /// Where the crc record begins.
        offset: u64,
        /// The checksum stored in the crc record.
        stored: u32,
        /// The running checksum at the end of the previous segment.
        computed: u32,
    },
    /// A record of a type that etcd does not know.
    #[error("{file}: offset {offset}: unexpected block type {kind}, none of 1 to 5")]
    UnexpectedBlockType {
        /// Segment.
        file: String,
        /// Where the frame begins.
        offset: u64,
        /// The record's type.
        kind: i64,
    },
    /// Two segments name different members or clusters.
    #[error("{file}: offset {offset}: wal: conflicting metadata found ({found}, before {before})")]
    ConflictingMetadata {
        /// Segment.
        file: String,
        /// Where the frame begins.
        offset: u64,
        /// The member and cluster that it names.
        found: String,
        /// The member and cluster in the earlier segments.
        before: String,
    },
    /// The snapshot to start from has another term in the log.
    #[error("{file}: offset {offset}: wal: snapshot mismatch (term {found}, expected {expected})")]
    SnapshotMismatch {
        /// Segment.
        file: String,
        /// Where the frame begins.
        offset: u64,
        /// The term that the log has.
        found: u64,
        /// The snapshot's term.
        expected: u64,
    },
    /// Entries are missing between the start, or the entry before, and this one.
    #[error("{file}: offset {offset}: wal: slice bounds out of range (entry {index} after {last})")]
    Hole {
        /// Segment.
        file: String,
        /// Where the frame begins.
        offset: u64,
        /// The entry found.
        index: u64,
        /// The last entry before it.
        last: u64,
    },
    /// The WAL has no record for the snapshot to start from.
    #[error("wal: snapshot not found (index {index})")]
    SnapshotNotFound {
        /// The snapshot's index.
        index: u64,
    },
    /// There are no segments, no segment starts early enough, or the sequence has a gap.
    #[error("{directory}: wal: file not found")]
    FileNotFound {
        /// The log's directory.
        directory: String,
    },
    /// The disk failed.
    #[error(transparent)]
    Disk(#[from] DiskError),
}

impl WalError {
    /// The error for a metadata record that differs from the earlier segments' metadata.
    pub fn conflicting((file, offset): (String, u64), found: &Bytes, before: &Bytes) -> WalError {
        let (found, before) = (ids(found).into_english(), ids(before).into_english());
        WalError::ConflictingMetadata { file, offset, found, before }
    }

    /// The message that real etcd logs, without the location and numbers.
    pub fn reason(&self) -> String {
        let message = match self {
            WalError::UnexpectedEof { .. } => "unexpected EOF",
            WalError::RecordTooLarge { .. } => "wal: max entry size limit exceeded",
            WalError::RecordCrc { .. } => "walpb: crc mismatch",
            WalError::ChainCrc { .. } => "wal: crc mismatch",
            WalError::ConflictingMetadata { .. } => "wal: conflicting metadata found",
            WalError::SnapshotMismatch { .. } => "wal: snapshot mismatch",
            WalError::Hole { .. } => "wal: slice bounds out of range",
            WalError::SnapshotNotFound { .. } => "wal: snapshot not found",
            WalError::FileNotFound { .. } => "wal: file not found",
            WalError::UnexpectedBlockType { kind, .. } => {
                return format!("unexpected block type {kind}");
            }
            WalError::Malformed { detail, .. } => return detail.clone(),
            WalError::Disk(error) => return error.to_string(),
        };
        message.into()
    }

    /// The segment and offset, if the error has a location.
    pub fn place(&self) -> Option<(&str, u64)> {
        match self {
            WalError::UnexpectedEof { file, offset }
            | WalError::RecordTooLarge { file, offset, .. }
            | WalError::Malformed { file, offset, .. }
            | WalError::RecordCrc { file, offset, .. }
            | WalError::ChainCrc { file, offset, .. }
            | WalError::UnexpectedBlockType { file, offset, .. }
            | WalError::ConflictingMetadata { file, offset, .. }
            | WalError::SnapshotMismatch { file, offset, .. }
            | WalError::Hole { file, offset, .. } => Some((file, *offset)),
            WalError::SnapshotNotFound { .. }
            | WalError::FileNotFound { .. }
            | WalError::Disk(_) => None,
        }
    }

    /// Whether [`super::repair`] may help.
    pub fn is_torn(&self) -> bool {
        matches!(self, WalError::UnexpectedEof { .. })
    }
}

/// Describes the member and cluster in a metadata record.
pub fn ids(metadata: &Bytes) -> Phrase {
    match Metadata::decode(metadata.clone()) {
        Ok(ids) => say!("member {:x} of cluster {:x}", ids.node_id, ids.cluster_id),
        Err(error) => say!("metadata that cannot be decoded ({error})"),
    }
}
