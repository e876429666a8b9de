//! Finds the next valid sequence of records after damage in a WAL segment.
//!
//! A record after damage is trusted if the next record's checksum continues from it. The chance of a false match is 1
//! in 2^32.

use files::checksum::crc32c_append;
use prost::Message as _;

use etcd::proto::{strict, walpb};
use etcd::wal::{Frame, RECORD_BYTES_MAX, RecordKind, RecordLimit, Segment, frame_within};

/// A decoded record whose checksum is not verified yet.
pub(crate) struct Candidate {
    pub(crate) end: u64,
    pub(crate) record: walpb::Record,
}

impl Candidate {
    pub(crate) fn of(frame: &Frame) -> Option<Candidate> {
        strict::check(&strict::RECORD, &frame.record).ok()?;
        let record = walpb::Record::decode(frame.record.clone()).ok()?;
        Some(Candidate { end: frame.offset + frame.length(), record })
    }

    pub(crate) fn is_after(&self, crc: u32) -> bool {
        let data = self.record.data.as_deref().unwrap_or_default();
        crc32c_append(crc, data) == self.record.crc
    }

    pub(crate) fn is_chained(&self, next: Option<&Candidate>) -> bool {
        next.is_some_and(|next| next.is_after(self.record.crc))
    }
}

/// Decodes a record at `at` if it has the exact layout that etcd writes.
pub(crate) fn candidate(segment: &Segment, at: u64) -> Option<Candidate> {
    let start = segment.range(at, 11.min(usize::try_from(segment.len.checked_sub(at)?).ok()?));
    let is_record = start.len() == 11
        && start[8] == 8
        && (1..=5).contains(&start[9])
        && start[10] == 0x10
        && length_of(&start) < RECORD_BYTES_MAX;
    if !is_record {
        return None;
    }
    Candidate::of(&frame_within(segment, at, LIMIT).ok()??)
}

/// The byte budget for [`resync`] in one segment. It is needed because arbitrary bytes can look like records.
pub(crate) fn resync_budget(segment: &Segment) -> usize {
    usize::try_from(segment.used()).unwrap_or(usize::MAX).saturating_mul(4).saturating_add(1 << 20)
}

/// The first offset after `from` at which a valid sequence of records starts.
pub(crate) fn resync(segment: &Segment, from: u64, budget: &mut usize) -> Option<u64> {
    let used = segment.used();
    let mut at = from.checked_add(8)? / 8 * 8;
    while at + 8 < used {
        if let Some(first) = candidate(segment, at) {
            let next = candidate(segment, first.end);
            let bytes = next.as_ref().and_then(|next| Some(next.record.data.as_ref()?.len()));
            *budget = budget.checked_sub(bytes.unwrap_or(0) + 16)?;
            let is_sound = first.is_chained(next.as_ref())
                || (next.is_none() && is_rest_zero(segment, first.end) && is_payload(&first));
            if is_sound {
                return Some(at);
            }
        }
        at += 8;
    }
    None
}

/// Whether the data of the last record is valid for its type.
fn is_payload(last: &Candidate) -> bool {
    let Some(data) = last.record.data.as_deref() else { return false };
    match RecordKind::from_number(last.record.r#type) {
        Some(RecordKind::Entry) => strict::check(&strict::ENTRY, data).is_ok(),
        Some(RecordKind::State) => strict::check(&strict::HARD_STATE, data).is_ok(),
        Some(RecordKind::Metadata | RecordKind::Crc | RecordKind::Snapshot) | None => false,
    }
}

const LIMIT: RecordLimit = RecordLimit::TenMebibytes;

pub(crate) fn is_rest_zero(segment: &Segment, from: u64) -> bool {
    from >= segment.used()
}

pub(crate) fn length_of(header: &[u8]) -> u64 {
    let mut bytes = [0; 8];
    let given = header.len().min(7);
    bytes[..given].copy_from_slice(&header[..given]);
    u64::from_le_bytes(bytes)
}
