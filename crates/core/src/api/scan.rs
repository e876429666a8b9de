//! Finds where a segment's intact records end, and tells a torn call from damage.
//!
//! A call writes its records over zeros, and ends them with a hard state or a snapshot record. A power cut keeps any of
//! the call's sectors, and the next call starts only after an fsync. The bytes after the intact records can therefore be
//! an unfinished call only if both of these hold:
//!
//! - The first frame is well formed up to a sector of zeros or the end of the file, and does not end before that.
//! - Nothing follows a record that ends a call.
//!
//! etcd checks less: it takes any bad record for torn if its length, right or wrong, reaches some zeros.

use prost::Message as _;
use prost::encoding::decode_varint;
use raft::{EntryType, HardState};

use super::VALUE_BYTES_MAX;
use crate::Error;
use crate::proto::{raftpb, usual};
use crate::wal::{self, Decoder, FRAME_HEADER_BYTES, Record, RecordKind, Segment};

const SECTOR_BYTES: u64 = 512;
/// Holds a frame's header, and the type, checksum and data length of its record.
const FRAME_START_BYTES: usize = 24;
/// Holds the frame of a hard state or of a snapshot record without members.
const CALL_END_BYTES: u64 = 64;

/// The intact records at the start of a segment.
pub(super) struct Scan {
    /// The offset after them.
    pub(super) end: u64,
    pub(super) last: Option<Record>,
    pub(super) rest: Rest,
}

/// What follows the intact records.
pub(super) enum Rest {
    Zeros,
    /// What a power cut can leave of one call.
    Torn,
    Damaged(Error),
}

pub(super) fn scan(segment: &Segment) -> Scan {
    let mut decoder = Decoder::new(std::slice::from_ref(segment));
    let mut order = Order::at_start_of(segment);
    let mut last: Option<Record> = None;
    let mut end = 0;
    let damaged = |end: u64, detail: &str| {
        Rest::Damaged(Error::damaged(&segment.name.to_string(), format!("offset {end}: {detail}")))
    };
    let rest = loop {
        match decoder.next_record() {
            Ok(Some(record)) if order.accepts(&record) => {
                end += record.length;
                last = Some(record);
            }
            Ok(Some(_)) => break damaged(end, "the record has a wrong type or padding"),
            Err(error) if !error.is_torn() => break Rest::Damaged(error.into()),
            // A segment gets its name after its header is synced, so no crash tears that.
            _ if !order.has_header => break damaged(end, "the segment's header is incomplete"),
            _ if end >= segment.used() => break Rest::Zeros,
            _ if can_be_torn(segment, end) => break Rest::Torn,
            _ => break damaged(end, "the record is unreadable, and no power cut explains that"),
        }
    };
    Scan { end, last, rest }
}

/// No checksum covers a record's type or padding. One flipped bit turns an entry into a hard state or back, which only
/// the records before it show.
struct Order {
    has_header: bool,
    state: HardState,
    last_index: u64,
}

impl Order {
    fn at_start_of(segment: &Segment) -> Order {
        let last_index = segment.name.first_index.saturating_sub(1);
        Order { has_header: false, state: HardState::default(), last_index }
    }

    fn accepts(&mut self, record: &Record) -> bool {
        let data = record.data.clone().unwrap_or_default();
        let is_in_order = match record.kind {
            RecordKind::Entry => usual::entry(&data).is_none_or(|it| self.accepts_entry(&it)),
            RecordKind::State => self.accepts_state(&data),
            RecordKind::Metadata => !std::mem::replace(&mut self.has_header, true),
            RecordKind::Crc | RecordKind::Snapshot => true,
        };
        is_in_order && record.length.is_multiple_of(FRAME_HEADER_BYTES)
    }

    fn accepts_entry(&mut self, entry: &raft::Entry) -> bool {
        // A hard state of term 1 or 2 reads as an empty configuration change at its commit index.
        let is_empty_change = entry.entry_type != EntryType::Normal && entry.data.is_empty();
        let is_state = is_empty_change && self.state.term <= 2 && entry.index <= self.last_index;
        self.last_index = entry.index;
        entry.index > self.state.commit && !is_state
    }

    fn accepts_state(&mut self, data: &[u8]) -> bool {
        let Ok(decoded) = raftpb::HardState::decode(data) else { return false };
        // An entry's data would be a fourth field.
        let has_more_fields = data.len() > decoded.encoded_len();
        let before = std::mem::replace(&mut self.state, decoded.into());
        !has_more_fields && self.state.term >= before.term && self.state.commit >= before.commit
    }
}

/// Whether the bytes from `offset` on can be one call that lacks some sectors.
fn can_be_torn(segment: &Segment, offset: u64) -> bool {
    let call_end = call_end(segment, offset);
    if call_end.is_some_and(|end| end < segment.used()) {
        return false;
    }
    let kept = kept_bytes(segment, offset);
    if kept < FRAME_START_BYTES as u64 {
        return true;
    }
    let start = segment.range(offset, FRAME_START_BYTES);
    if let Some(record) = start.strip_prefix(&[0; 8]) {
        // A call with a large entry writes its entries first, and then their first header and the hard state.
        let is_entry = record.starts_with(&[0x08, RecordKind::Entry.number()]);
        return is_entry && call_end.is_none_or(|end| end - offset > VALUE_BYTES_MAX as u64);
    }
    frame_start(&start).is_some_and(|(_, length)| kept < length)
}

/// The distance from `offset` to the first sector that has only zeros after `offset`, or to the end of the file.
fn kept_bytes(segment: &Segment, offset: u64) -> u64 {
    let mut start = offset;
    while start < segment.len {
        let end = (start + 1).next_multiple_of(SECTOR_BYTES).min(segment.len);
        let len = usize::try_from(end - start).expect("at most a sector");
        if segment.range(start, len).iter().all(|byte| *byte == 0) {
            break;
        }
        start = end;
    }
    start - offset
}

/// Returns the offset after the first frame that ends a call. The checksum chain is broken, so frames are found by their
/// form.
fn call_end(segment: &Segment, mut offset: u64) -> Option<u64> {
    while offset < segment.used() {
        let Some((kind, length)) = frame_start(&segment.range(offset, FRAME_START_BYTES)) else {
            offset += FRAME_HEADER_BYTES;
            continue;
        };
        // This skips an entry's data, which may look like frames.
        offset += length;
        if kind != RecordKind::Entry && length <= CALL_END_BYTES {
            return Some(offset);
        }
    }
    None
}

/// Returns the type and length of a frame, if its header agrees with the data length in its record.
fn frame_start(bytes: &[u8]) -> Option<(RecordKind, u64)> {
    let (header, record) = bytes.split_first_chunk()?;
    let mut rest = record;
    let mut field = |tag: u8| {
        rest = rest.strip_prefix(&[tag])?;
        decode_varint(&mut rest).ok()
    };
    let kind = RecordKind::from_number(field(0x08)?.cast_signed())?;
    let _crc = field(0x10)?;
    let data_bytes = usize::try_from(field(0x1a)?).ok().filter(|it| *it < 1 << 30)?;
    let record_bytes = record.len() - rest.len() + data_bytes;
    let (expected, pad) = wal::encode_header(record_bytes);
    let length = FRAME_HEADER_BYTES + (record_bytes + pad) as u64;
    (u64::from_le_bytes(*header) == expected).then_some((kind, length))
}
