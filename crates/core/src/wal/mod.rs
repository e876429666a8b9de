//! The write-ahead log (WAL), byte-compatible with etcd's. It writes only to the simulated [`disk::Disk`].
//!
//! A WAL is a directory of segments named `<sequence>-<first index>.wal`, where both numbers are sixteen hex digits. A
//! segment is a sequence of 8-byte-aligned frames, followed by zeros up to its preallocated length:
//!
//! ```text
//! off 0   i64 LE   bits 0..55   bytes of the record
//!                  bits 56..58  pad bytes, 1 to 7 (0 when there are none)
//!                  bit  63      set when there are pad bytes
//! off 8   record   walpb.Record: 08 type · 10 crc · 1a length data
//!         pad      zeros, so that record and pad are a multiple of 8
//! ```
//!
//! A length of zero ends the segment. The record types are metadata (1), entry (2), hard state (3), crc (4) and
//! snapshot (5). The code calls a snapshot record a *mark*. `crc` is the CRC-32C of the data of all records so far. It
//! does not cover the type, length or padding.
//!
//! A segment starts with a crc record that continues the previous segment's checksum, then the metadata and the hard
//! state. The first segment starts with crc 0, the metadata and a snapshot record at index 0.
//!
//! Reading has no side effects. [`Decoder`] turns [`Segment`]s into records, or returns a typed error with the file and
//! offset. `replay` builds a server's startup state from those records. [`Wal`] writes the log, as a state machine
//! driven by the disk's fsync tickets.

mod append;
mod decoder;
mod directory;
mod encoder;
mod error;
mod event;
mod frame;
mod name;
mod repair;
mod replay;
mod replayed_log;
mod segment;

pub use append::{SEGMENT_BYTES, SaveId, Wal, WalOptions};
pub use decoder::{Decoder, Position, Record, RecordKind};
pub use directory::valid_snapshots_on;
pub(crate) use directory::{ancestors, directory_names, read_segment};
pub use encoder::Encoder;
pub use error::WalError;
pub use error::ids;
pub use event::WalEvent;
pub(crate) use frame::encode_header;
pub use frame::{
    FRAME_HEADER_BYTES, Frame, FrameError, RECORD_BYTES_MAX, RecordLimit, flipped_padding,
    frame_after, frame_at, frame_within, frames_but_for_a_bit,
};
pub use name::SegmentName;
pub use repair::is_repairable;
pub use repair::{Repair, repair};
pub use replay::{
    ReadMode, RecordRead, Replay, SnapshotMark, replay, replay_as_released, select, valid_snapshots,
};
pub use replay::{replay_changed, replay_noting};
pub use replayed_log::ReplayedLog;
pub use segment::Segment;
