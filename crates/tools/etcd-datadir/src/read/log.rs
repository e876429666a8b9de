//! Lists every WAL record, including damaged records.
//!
//! Unlike a server, this reader continues after damage. After a checksum mismatch, it continues with the stored
//! checksum. After zeros or an unreadable frame, it resumes at the next valid sequence of records.

use bytes::Bytes;
use files::checksum::crc32c_append;
use prost::Message;
use serde::Serialize;

use super::kind::WAL_DIRECTORY;
use super::request::{Request, RequestValue, request_of};
use super::resync;
use etcd::proto::raftpb::{self, EntryType};
use etcd::proto::walpb;
use etcd::wal::{Frame, FrameError, RecordKind, Segment, frame_after};
use etcd_fields::masking::{HIDDEN, has_secret};

/// One WAL record, or a damaged range.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct LogRecord {
    /// The segment's path in the directory.
    pub file: String,
    /// File offset of the frame.
    pub offset: u64,
    /// Length of the frame in bytes, including padding.
    pub length: u64,
    /// `metadata`, `entry`, `state`, `crc`, `snapshot` or `damaged`.
    pub kind: &'static str,
    /// Index of an entry or a snapshot.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub index: Option<u64>,
    /// Term of an entry, a hard state or a snapshot.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub term: Option<u64>,
    /// Vote of a hard state.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub vote: Option<u64>,
    /// Commit index of a hard state.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub commit: Option<u64>,
    /// The member ID in a metadata record.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub member_id: Option<u64>,
    /// The cluster ID in a metadata record.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cluster_id: Option<u64>,
    /// The stored checksum, or `None` if the record is unreadable.
    pub crc: Option<u32>,
    /// Whether the stored checksum matches the running checksum.
    pub crc_ok: bool,
    /// The request in an entry.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub request: Option<Request>,
    /// What is wrong with this record.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub damage: Option<Damage>,
}

/// What is wrong with a record.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Damage {
    /// The error message of real etcd.
    pub reason: String,
}

/// An iterator over the records of all segments.
pub(crate) struct Log<'a> {
    segments: &'a [Segment],
    segment: usize,
    offset: u64,
    crc: u32,
    /// Set after a gap. The next checksum cannot be verified, but the chain continues from it.
    is_behind_gap: bool,
    /// The remaining search budget for this segment, or `None` before the first search.
    budget: Option<usize>,
    is_masked: bool,
}

impl<'a> Log<'a> {
    pub(crate) fn new(segments: &'a [Segment]) -> Log<'a> {
        Log {
            segments,
            segment: 0,
            offset: 0,
            crc: 0,
            is_behind_gap: false,
            budget: None,
            is_masked: false,
        }
    }

    /// Masks the Secrets, passwords and tokens in the requests.
    pub(crate) fn masked(self) -> Log<'a> {
        Log { is_masked: true, ..self }
    }

    /// Reports a range without valid records. Returns `None` at the normal end of a segment.
    fn gap(&mut self, segment: &Segment, error: Option<FrameError>) -> Option<LogRecord> {
        let next = records_behind(segment, self.offset, &mut self.budget);
        if next.is_none() && error.is_none() {
            self.next_segment();
            return None;
        }
        let length = next.unwrap_or(segment.len) - self.offset;
        let reason = message(error);
        let mut record = blank(segment, self.offset, length);
        record.damage = Some(Damage { reason: reason.into() });
        match next {
            Some(next) => (self.offset, self.is_behind_gap) = (next, true),
            None => self.next_segment(),
        }
        Some(record)
    }

    fn next_segment(&mut self) {
        self.segment += 1;
        self.offset = 0;
        self.budget = None;
    }

    fn record(&mut self, segment: &Segment, frame: &Frame) -> LogRecord {
        let mut record = blank(segment, frame.offset, frame.length());
        match walpb::Record::decode(frame.record.clone()) {
            Ok(decoded) => self.fill(&mut record, frame, &decoded),
            Err(error) => {
                record.damage = Some(Damage { reason: format!("proto: {error}") });
                self.next_segment();
            }
        }
        record
    }

    fn fill(&mut self, record: &mut LogRecord, frame: &Frame, decoded: &walpb::Record) {
        let kind = RecordKind::from_number(decoded.r#type);
        let data = decoded.data.clone().unwrap_or_default();
        record.crc = Some(decoded.crc);
        let goes_on = match kind {
            Some(RecordKind::Crc) => self.crc == 0 || self.crc == decoded.crc,
            _ => crc32c_append(self.crc, &data) == decoded.crc,
        };
        record.crc_ok = std::mem::take(&mut self.is_behind_gap) || goes_on;
        self.crc = decoded.crc;
        self.offset += frame.length();
        if !record.crc_ok {
            let is_chain = kind == Some(RecordKind::Crc);
            let reason = if is_chain { "wal: crc mismatch" } else { "walpb: crc mismatch" };
            record.damage = Some(Damage { reason: reason.into() });
        }
        let filled = match kind {
            Some(kind) => fill_data(record, kind, &data, self.is_masked)
                .map_err(|error| format!("proto: {error}")),
            None => Err(format!("unexpected block type {}", decoded.r#type)),
        };
        if let Err(reason) = filled {
            record.damage.get_or_insert(Damage { reason });
        }
        if let Some(request) = &mut record.request
            && self.is_masked
            && !record.crc_ok
            && has_secret(frame)
        {
            request.text = HIDDEN.into();
            request.value = RequestValue::default();
        }
    }
}

impl Iterator for Log<'_> {
    type Item = LogRecord;

    fn next(&mut self) -> Option<LogRecord> {
        while let Some(segment) = self.segments.get(self.segment) {
            let gap = match frame_after(segment, self.offset, self.crc) {
                Ok(Some(frame)) => return Some(self.record(segment, &frame)),
                Ok(None) => self.gap(segment, None),
                Err(error) => self.gap(segment, Some(error)),
            };
            if gap.is_some() {
                return gap;
            }
        }
        None
    }
}

/// Finds the offset after `from` at which valid records resume. `budget` limits the search across calls for one segment
/// and must start as `None`.
pub fn records_behind(segment: &Segment, from: u64, budget: &mut Option<usize>) -> Option<u64> {
    let budget = budget.get_or_insert_with(|| resync::resync_budget(segment));
    resync::resync(segment, from, budget)
}

/// The message for an unreadable frame, or for zeros in place of a frame.
fn message(error: Option<FrameError>) -> &'static str {
    match error {
        Some(FrameError::UnexpectedEof) => "unexpected EOF",
        Some(FrameError::TooLarge { .. }) => "wal: max entry size limit exceeded",
        None => "zeros in place of a record: a server stops reading here",
    }
}

fn blank(segment: &Segment, offset: u64, length: u64) -> LogRecord {
    LogRecord {
        file: format!("{WAL_DIRECTORY}{}", segment.name),
        offset,
        length,
        kind: "damaged",
        index: None,
        term: None,
        vote: None,
        commit: None,
        member_id: None,
        cluster_id: None,
        crc: None,
        crc_ok: false,
        request: None,
        damage: None,
    }
}

fn fill_data(
    record: &mut LogRecord,
    kind: RecordKind,
    data: &Bytes,
    is_masked: bool,
) -> Result<(), prost::DecodeError> {
    record.kind = kind.as_str();
    match kind {
        RecordKind::Metadata => {
            let metadata = etcd::proto::etcdserverpb::Metadata::decode(data.clone())?;
            record.member_id = Some(metadata.node_id);
            record.cluster_id = Some(metadata.cluster_id);
        }
        RecordKind::Entry => fill_entry(record, raftpb::Entry::decode(data.clone())?, is_masked),
        RecordKind::State => {
            let state = raftpb::HardState::decode(data.clone())?;
            record.term = Some(state.term);
            record.vote = Some(state.vote);
            record.commit = Some(state.commit);
        }
        RecordKind::Snapshot => {
            let mark = walpb::Snapshot::decode(data.clone())?;
            record.index = Some(mark.index);
            record.term = Some(mark.term);
        }
        RecordKind::Crc => {}
    }
    Ok(())
}

fn fill_entry(record: &mut LogRecord, entry: raftpb::Entry, is_masked: bool) {
    record.term = Some(entry.term);
    record.index = Some(entry.index);
    let request = match EntryType::try_from(entry.r#type) {
        Ok(kind) => request_of(kind, &entry.data.unwrap_or_default(), is_masked),
        Err(_) => Err(format!("unknown entry type {}", entry.r#type)),
    };
    match request {
        Ok(request) => record.request = Some(request),
        Err(reason) => record.damage = Some(Damage { reason }),
    }
}
