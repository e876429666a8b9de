//! Scans the whole WAL for damage, whether or not a server would notice it. After damage, the scan resumes at the next
//! valid sequence of records.

mod label;

use bytes::Bytes;
use files::checksum::crc32c_append;
use files::report::{DamageAt, DamageKind, Follows};
use phrase::{Phrase, say, text};
use prost::Message as _;

use self::label::{RecordLabel, describe, head};
use super::bit::flipped_bit;
use super::grammar::Grammar;
use crate::read::kind::WAL_DIRECTORY;
use crate::read::resync::{Candidate, candidate, is_rest_zero, length_of, resync, resync_budget};
use crate::read::unloaded::entry_at;
use etcd::proto::{raftpb, strict, walpb};
use etcd::wal::{
    FRAME_HEADER_BYTES, Frame, Position, RECORD_BYTES_MAX, RecordKind, Segment, flipped_padding,
    frame_after, frames_but_for_a_bit,
};

/// An intact record.
#[derive(Debug, Clone)]
pub(crate) struct IntactRecord {
    /// Position of its segment in the list.
    pub(super) segment: usize,
    pub(super) offset: u64,
    /// The entry index. Other record types have none.
    pub(crate) index: Option<u64>,
}

impl IntactRecord {
    /// Reads its entry from the segments that were scanned.
    pub(crate) fn entry(&self, segments: &[Segment]) -> Option<raftpb::Entry> {
        self.index.and_then(|_| entry_at(segments, self.position()))
    }

    pub(crate) fn position(&self) -> Position {
        Position { segment: self.segment, offset: self.offset }
    }
}

/// What a scan found.
#[derive(Debug, Clone, Default)]
pub(crate) struct Scan {
    pub(crate) damage: Vec<DamageAt>,
    /// All intact records, in file order.
    pub(crate) records: Vec<IntactRecord>,
    /// The highest commit index of any hard state.
    pub(crate) commit: u64,
    /// Single bits that explain a wrong checksum.
    pub(crate) flips: Vec<Flip>,
    /// In file order.
    pub(crate) breaks: Vec<Break>,
}

/// Damage or a snapshot record. The uncommitted entries before it may have been replaced.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Break {
    /// The number of intact records before it.
    pub(crate) place: usize,
    /// The highest commit index before it.
    pub(crate) commit: u64,
    /// The index and term of a snapshot record.
    pub(crate) snapshot: Option<(u64, u64)>,
}

/// A flipped bit.
#[derive(Debug, Clone)]
pub(crate) struct Flip {
    /// Path in the directory.
    pub(crate) file: String,
    /// File offset of the byte.
    pub(crate) byte: u64,
    /// The bit number, where 0 is the lowest.
    pub(crate) bit: u8,
}

/// The offset of a record's first wrong byte, and the bit if only one bit is wrong.
type WrongByte = (u64, Option<u8>);

/// Reads all segments.
pub(crate) fn scan(segments: &[Segment]) -> Scan {
    let mut scanner = Scanner {
        is_crc_assumed: false,
        found: Scan::default(),
        crc: None,
        places: Vec::new(),
        grammar: Grammar::default(),
    };
    for (number, segment) in segments.iter().enumerate() {
        scanner.segment(number, segment, number + 1 == segments.len());
    }
    scanner.finish()
}

struct Scanner {
    found: Scan,
    /// The running checksum, if it is known.
    crc: Option<u32>,
    /// Whether `crc` is the checksum that a segment begins with, and no earlier segment confirms it.
    is_crc_assumed: bool,
    /// For each damage finding, the number of intact records before it.
    places: Vec<usize>,
    grammar: Grammar,
}

impl Scanner {
    fn segment(&mut self, number: usize, segment: &Segment, is_last: bool) {
        let (mut at, mut count) = (0, 0);
        self.grammar.begin();
        // Limits the bytes examined while searching for the next record.
        let mut budget = resync_budget(segment);
        while let Some(frame) = frame_after(segment, at, self.crc.unwrap_or(0)).transpose() {
            let (crc, damage) = (self.crc, self.found.damage.len());
            let next = match frame {
                Ok(frame) => self.frame(number, segment, &frame, count, is_last, &mut budget),
                Err(_) => self.no_frame(segment, at, count, &mut budget),
            };
            self.explain_by_length(segment, at, crc, damage);
            count += 1;
            let Some(next) = next else { return };
            assert!(next > at, "a scan goes forward");
            at = next;
        }
        let (crc, damage) = (self.crc, self.found.damage.len());
        self.rest(number, segment, at, count, &mut budget);
        self.explain_by_length(segment, at, crc, damage);
    }

    /// Checks whether a flipped bit in the length explains new, unexplained damage. It does if the corrected length
    /// gives a record with a valid checksum, or an empty record that the next record continues.
    fn explain_by_length(&mut self, segment: &Segment, at: u64, crc: Option<u32>, damage: usize) {
        let is_explained = |damage: &DamageAt| damage.byte.is_some() || damage.offset != at;
        if self.found.damage.get(damage).is_none_or(is_explained) {
            return;
        }
        let is_right = |frame: &Frame| {
            let Some(found) = Candidate::of(frame) else { return false };
            let has_data = found.record.data.as_ref().is_some_and(|data| !data.is_empty());
            match crc.map(|crc| found.is_after(crc)) {
                Some(true) if has_data => true,
                Some(false) => false,
                // A record without data has no checksum of its own.
                Some(true) | None => found.is_chained(candidate(segment, found.end).as_ref()),
            }
        };
        let found = frames_but_for_a_bit(segment, at).find(|(_, frame)| is_right(frame));
        if let Some((bit, _)) = found {
            self.flipped_in_header(damage, at, bit);
        }
    }

    /// Attributes damage to a flipped bit in a frame header.
    fn flipped_in_header(&mut self, damage: usize, header: u64, bit: u32) {
        let damage = &mut self.found.damage[damage];
        let (byte, bit) = (header + u64::from(bit / 8), (bit % 8) as u8);
        (damage.byte, damage.bit) = (Some(byte), Some(bit));
        damage.detail =
            say!("{}; bit {bit} of byte {byte} in the length field is flipped", damage.detail);
        self.found.flips.push(Flip { file: damage.file.clone(), byte, bit });
    }

    /// Returns the offset after an intact record. A flipped bit in the padding length makes a server skip to the wrong
    /// offset. If the server has written more records there, the scan follows them.
    fn behind_good(&mut self, segment: &Segment, frame: &Frame, count: u64) -> u64 {
        let end = frame.offset + frame.length();
        let Some((bit, right)) = flipped_padding(segment, frame) else { return end };
        let goes_on = |at| candidate(segment, at).is_some() || is_rest_zero(segment, at);
        if (right != end && candidate(segment, end).is_some()) || !goes_on(right) {
            return end;
        }
        let read = frame.body.len() - frame.record.len();
        let detail = say!("the header specifies {read} bytes of padding");
        let number = self.found.damage.len();
        let at = (frame.offset, FRAME_HEADER_BYTES);
        self.report(segment, at, count, (DamageKind::Length, detail), frame);
        self.flipped_in_header(number, frame.offset, bit);
        right
    }

    /// Checks a complete frame and returns the offset to continue at.
    fn frame(
        &mut self,
        number: usize,
        segment: &Segment,
        frame: &Frame,
        count: u64,
        is_last: bool,
        budget: &mut usize,
    ) -> Option<u64> {
        let end = frame.offset + frame.length();
        let record = strict::check(&strict::RECORD, &frame.record)
            .map_err(|refused| refused.message().to_string())
            .and_then(|()| walpb::Record::decode(frame.record.clone()).map_err(|e| e.to_string()));
        let record = match record {
            Ok(record) => record,
            Err(message) => {
                let (kind, detail) = if frame.body.iter().all(|byte| *byte == 0) {
                    (DamageKind::Torn, say!("the record has a length but contains only zeros"))
                } else {
                    (DamageKind::Record, say!("invalid walpb.Record: {message}"))
                };
                return self.damaged(segment, frame, count, (kind, detail), is_last, budget);
            }
        };
        let Some(kind) = RecordKind::from_number(record.r#type) else {
            let detail = format!("unexpected block type {}", record.r#type).into();
            self.report(
                segment,
                (frame.offset, frame.length()),
                count,
                (DamageKind::Type, detail),
                frame,
            );
            self.crc = Some(record.crc);
            return Some(end);
        };
        let data = record.data.clone().unwrap_or_default();
        let is_assumed = kind == RecordKind::Crc && self.crc.is_none() && record.crc != 0;
        let follows_assumed_crc = std::mem::replace(&mut self.is_crc_assumed, is_assumed);
        let computed = match (kind, self.crc) {
            (_, None) | (RecordKind::Crc, Some(0)) => record.crc,
            (RecordKind::Crc, Some(crc)) => crc,
            (_, Some(crc)) => crc32c_append(crc, &data),
        };
        if computed == record.crc {
            self.crc = Some(record.crc);
            if let Some(detail) = self.grammar.take(kind, &data) {
                let at = (frame.offset, frame.length());
                self.report(segment, at, count, (DamageKind::Order, detail), frame);
            } else {
                self.good(number, frame.offset, kind, &data);
                return Some(self.behind_good(segment, frame, count));
            }
            return Some(end);
        }
        if kind == RecordKind::Crc {
            let detail = say!(
                "the segment begins with checksum {:08x}, but the previous one ended with {computed:08x}",
                record.crc
            );
            self.report(
                segment,
                (frame.offset, frame.length()),
                count,
                (DamageKind::Chain, detail),
                frame,
            );
            self.crc = None;
            return Some(end);
        }
        // A flipped bit in the preceding checksum has the same effect as one in the first four bytes of the data.
        let is_in_start = |(byte, _): (u64, u8)| byte < 4;
        if follows_assumed_crc && flipped_bit(&data, computed ^ record.crc).is_some_and(is_in_start)
        {
            let detail = say!("a bit is flipped in this record or in the checksum before it");
            return self.damaged(segment, frame, count, (DamageKind::Crc, detail), is_last, budget);
        }
        let (what, wrong) = mismatch(segment, frame, &record, computed, is_last);
        let number = self.found.damage.len();
        let next = self.damaged(segment, frame, count, what, is_last, budget);
        let damage = &mut self.found.damage[number];
        damage.byte = wrong.map(|(byte, _)| byte);
        damage.bit = wrong.and_then(|(_, bit)| bit);
        damage.computed_checksum = Some(computed);
        if let Some((byte, Some(bit))) = wrong {
            self.found.flips.push(Flip { file: damage.file.clone(), byte, bit });
        }
        next
    }

    /// Reports a damaged frame and finds where the records resume.
    fn damaged(
        &mut self,
        segment: &Segment,
        frame: &Frame,
        count: u64,
        (kind, detail): (DamageKind, Phrase),
        is_last: bool,
        budget: &mut usize,
    ) -> Option<u64> {
        let end = frame.offset + frame.length();
        let next = candidate(segment, end);
        let goes_on = next.is_some_and(|next| {
            let after = candidate(segment, next.end);
            next.is_chained(after.as_ref()) || is_rest_zero(segment, next.end)
        });
        let resumes = if goes_on { Some(end) } else { resync(segment, frame.offset, budget) };
        let is_hole = kind == DamageKind::Torn && resumes.is_some();
        let kind = if is_hole { DamageKind::ZeroHole } else { kind };
        let length = resumes.map_or(frame.length(), |next| next - frame.offset);
        let length = if goes_on { frame.length() } else { length };
        self.report(segment, (frame.offset, length), count, (kind, detail), frame);
        self.crc = None;
        if resumes.is_none() && !is_last {
            return Some(segment.len.max(frame.offset + 8)).filter(|end| *end > frame.offset);
        }
        resumes.or(Some(segment.len)).filter(|next| *next > frame.offset)
    }

    /// Reports a frame that is too long or truncated.
    fn no_frame(
        &mut self,
        segment: &Segment,
        at: u64,
        count: u64,
        budget: &mut usize,
    ) -> Option<u64> {
        let header = segment.range(at, 8.min(usize::try_from(segment.len - at).unwrap_or(8)));
        let next = resync(segment, at, budget);
        let left = segment.len - at;
        let (kind, length, detail) = if left < FRAME_HEADER_BYTES {
            (DamageKind::Truncated, left, say!("the file ends {left} bytes into a header"))
        } else {
            let claimed = length_of(&header);
            match next {
                Some(next) if claimed + FRAME_HEADER_BYTES <= left => (
                    DamageKind::Length,
                    next - at,
                    say!(
                        "the header specifies {claimed} bytes, but the next record begins after {}",
                        next - at
                    ),
                ),
                Some(next) => (
                    DamageKind::Length,
                    next - at,
                    say!("the header specifies {claimed} bytes, but only {left} are left"),
                ),
                None if claimed < RECORD_BYTES_MAX => (
                    DamageKind::Truncated,
                    left,
                    say!("the file ends within a record of {claimed} bytes"),
                ),
                None => {
                    let used = segment.used();
                    (DamageKind::Garbage, used.max(at + 8) - at, say!("no record begins here"))
                }
            }
        };
        self.push(segment, (at, length), count, (kind, detail), head(segment, at));
        self.crc = None;
        next
    }

    /// Checks that the rest of a segment is all zeros.
    fn rest(&mut self, number: usize, segment: &Segment, at: u64, count: u64, budget: &mut usize) {
        if is_rest_zero(segment, at) {
            return;
        }
        if let Some(next) = resync(segment, at, budget) {
            let zeros = leading_zeros(segment, at);
            let what = if zeros <= FRAME_HEADER_BYTES {
                DamageKind::LengthZeroed
            } else {
                DamageKind::ZeroHole
            };
            let detail = say!(
                "{zeros} zero bytes instead of a record length: etcd stops reading here, but records follow"
            );
            self.push(segment, (at, next - at), count, (what, detail), head(segment, at));
            self.crc = None;
            self.behind(number, segment, next, count + 1, budget);
        } else {
            let from = (at + leading_zeros(segment, at)) / 8 * 8;
            let used = segment.used();
            let detail = text!("nonzero bytes after the end of the WAL; etcd overwrites them");
            let what = (DamageKind::Garbage, detail.into());
            self.push(segment, (from, used - from), count, what, None);
        }
    }

    /// Continues scanning after a false end of the segment.
    fn behind(
        &mut self,
        number: usize,
        segment: &Segment,
        from: u64,
        from_count: u64,
        budget: &mut usize,
    ) {
        let (mut at, mut count) = (from, from_count);
        while let Ok(Some(frame)) = frame_after(segment, at, self.crc.unwrap_or(0)) {
            let Some(next) = self.frame(number, segment, &frame, count, true, budget) else {
                return;
            };
            (at, count) = (next, count + 1);
        }
    }

    fn good(&mut self, segment: usize, offset: u64, kind: RecordKind, data: &Bytes) {
        let entry = match kind {
            RecordKind::Entry => raftpb::Entry::decode(data.clone()).ok(),
            RecordKind::Snapshot => {
                let mark = walpb::Snapshot::decode(data.clone()).unwrap_or_default();
                self.add_break(Some((mark.index, mark.term)));
                None
            }
            RecordKind::Metadata | RecordKind::State | RecordKind::Crc => None,
        };
        self.found.records.push(IntactRecord {
            segment,
            offset,
            index: entry.map(|entry| entry.index),
        });
    }

    fn add_break(&mut self, snapshot: Option<(u64, u64)>) {
        let (place, commit) = (self.found.records.len(), self.grammar.commit());
        self.found.breaks.push(Break { place, commit, snapshot });
    }

    fn report(
        &mut self,
        segment: &Segment,
        at: (u64, u64),
        count: u64,
        what: (DamageKind, Phrase),
        frame: &Frame,
    ) {
        self.push(segment, at, count, what, describe(&frame.record));
    }

    fn push(
        &mut self,
        segment: &Segment,
        (offset, length): (u64, u64),
        count: u64,
        (kind, detail): (DamageKind, Phrase),
        record: Option<RecordLabel>,
    ) {
        let index = record.as_ref().and_then(|record| record.index);
        let record = match record {
            Some(record) => say!("#{count} {}", record.text),
            None => format!("#{count}").into(),
        };
        let file = format!("{WAL_DIRECTORY}{}", segment.name);
        if kind != DamageKind::Order {
            self.grammar.skip();
        }
        self.places.push(self.found.records.len());
        self.add_break(None);
        let damage = DamageAt::new(&file, (offset, length), kind, record, detail);
        self.found.damage.push(DamageAt { index, ..damage });
    }

    /// Adds the intact records that follow each damage finding.
    fn finish(mut self) -> Scan {
        self.found.commit = self.grammar.commit();
        let Scan { damage, records, .. } = &mut self.found;
        for (damage, place) in damage.iter_mut().zip(&self.places) {
            let Some(first) = records.get(*place) else { continue };
            let beyond = &records[*place..];
            let mut indices = beyond.iter().filter_map(|good| good.index);
            let first_index = indices.next();
            damage.follows = Some(Follows {
                records: beyond.len() as u64,
                offset: first.offset,
                first_index,
                last_index: indices.next_back().or(first_index),
                first_zxid: None,
                last_zxid: None,
            });
        }
        self.found
    }
}

/// Describes a wrong checksum, with the first wrong byte where it can be identified.
fn mismatch(
    segment: &Segment,
    frame: &Frame,
    record: &walpb::Record,
    computed: u32,
    is_last: bool,
) -> ((DamageKind, Phrase), Option<WrongByte>) {
    let (stored, end) = (record.crc, frame.offset + frame.length());
    let zeros = zero_sectors(frame);
    if is_last && let Some((from, to)) = zeros {
        let detail = say!(
            "bytes {from} to {to} are zeros, so etcd treats the record as torn; checksum {stored:08x} stored, \
             {computed:08x} computed"
        );
        return ((DamageKind::Torn, detail), Some((from, None)));
    }
    let sums = say!("checksum {stored:08x} stored, {computed:08x} computed");
    let next = candidate(segment, end);
    let follows = |crc: u32| next.as_ref().is_some_and(|next| next.is_after(crc));
    let data_start = end
        - (frame.body.len() - frame.record.len()) as u64
        - record.data.as_ref().map_or(0, |data| data.len() as u64);
    let mut wrong = flipped_in_checksum(frame, end, stored ^ computed);
    let detail = if follows(computed) {
        say!(
            "{sums}; the next record confirms the computed checksum, so only the stored checksum is damaged"
        )
    } else if let Some((within, bit)) =
        record.data.as_ref().and_then(|data| flipped_bit(data, stored ^ computed))
    {
        let at = data_start + within;
        wrong = Some((at, Some(bit)));
        say!("{sums}; bit {bit} of byte {at} is flipped")
    } else if (stored ^ computed).is_power_of_two() {
        say!("{sums}: they differ in one bit, so the stored checksum may be damaged")
    } else if follows(stored) {
        say!("{sums}; the next record confirms the stored checksum, so the data is damaged")
    } else {
        sums
    };
    ((DamageKind::Crc, detail), wrong)
}

/// Locates a single flipped bit in a stored checksum. `apart` is the XOR of both checksums, and the frame ends at
/// `end`.
fn flipped_in_checksum(frame: &Frame, end: u64, apart: u32) -> Option<WrongByte> {
    // The checksum varint starts after two tags and the one-byte type. Each of its bytes holds seven bits.
    let is_usual = matches!(frame.record[..], [0x08, 0..0x80, 0x10, ..]);
    let first = apart.trailing_zeros();
    let at = end - frame.body.len() as u64 + 3 + u64::from(first / 7);
    (is_usual && apart.is_power_of_two()).then_some((at, Some((first % 7) as u8)))
}

fn leading_zeros(segment: &Segment, from: u64) -> u64 {
    const PIECE: usize = 4096;
    let (mut at, end) = (from, segment.used().max(from));
    while at < end {
        let len = usize::try_from(end - at).map_or(PIECE, |left| left.min(PIECE));
        let piece = segment.range(at, len);
        let zeros = piece.iter().take_while(|byte| **byte == 0).count();
        at += zeros as u64;
        if zeros < len {
            break;
        }
    }
    at - from
}

/// Finds the first run of sectors in which a record is all zeros.
fn zero_sectors(frame: &Frame) -> Option<(u64, u64)> {
    let start = frame.offset + FRAME_HEADER_BYTES;
    let (mut from, mut found) = (0, None);
    while from < frame.body.len() {
        let at = start + from as u64;
        let sector_bytes = usize::try_from(512 - at % 512).expect("at most 512");
        let to = from.saturating_add(sector_bytes).min(frame.body.len());
        if frame.body[from..to].iter().all(|byte| *byte == 0) {
            let first = found.map_or(at, |(first, _)| first);
            found = Some((first, start + to as u64));
        } else if found.is_some() {
            break;
        }
        from = to;
    }
    found
}
