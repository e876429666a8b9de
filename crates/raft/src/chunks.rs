//! A compact sequence of log entries that is cheap to clone.
//!
//! Only payloads are stored per entry. Indexes are derived from positions, and terms are run-length encoded. A clone
//! shares the full chunks and copies the last chunk.

use std::collections::VecDeque;
use std::mem::replace;
use std::ops::Range;
use std::sync::Arc;

use smallvec::SmallVec;

use crate::config::NO_LIMIT;
use crate::entries::Entries;
use crate::payloads::Payloads;
use crate::types::{Entry, EntryType, encoded_size};

/// Number of entries in a full chunk. A clone copies fewer entries than this.
const CHUNK: usize = 256;

/// Consecutive log entries, stored in chunks.
///
/// Invariants: every chunk in `full` is closed and holds [`CHUNK`] entries, and `last` holds fewer. The first `skipped`
/// entries of the first chunk have been dropped, and `skipped < CHUNK`.
#[derive(Clone, Debug, Default)]
pub(crate) struct Chunks {
    full: VecDeque<Arc<Chunk>>,
    /// Never shared, so appending needs no reference count check.
    last: Chunk,
    skipped: usize,
    /// The offset of the first entry. It is cached, because the simulator reads the log's size after most events.
    dropped_bytes: u64,
    len: usize,
}

/// Invariant: run start positions increase from zero and are less than the number of payloads.
#[derive(Clone, Debug, Default)]
struct Chunk {
    payloads: Payloads,
    runs: SmallVec<Run, 1>,
    /// The size of the payloads of all earlier chunks, also of dropped ones.
    bytes_before: u64,
}

/// Consecutive entries with the same term and type. A run extends from `start` to the start of the next run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Run {
    start: usize,
    term: u64,
    entry_type: EntryType,
}

impl Chunk {
    fn len(&self) -> usize {
        self.payloads.len()
    }

    /// Returns the size of all payloads before position `at`, including those of earlier chunks.
    fn offset(&self, at: usize) -> u64 {
        self.bytes_before + self.payloads.bytes_before(at)
    }

    fn push(&mut self, entry: Entry) {
        self.goes_on_with(entry.term, entry.entry_type);
        self.payloads.push(entry.data);
    }

    fn extend(&mut self, entries: &[Entry]) {
        let alike = |a: &Entry, b: &Entry| (a.term, a.entry_type) == (b.term, b.entry_type);
        for row in entries.chunk_by(alike) {
            self.goes_on_with(row[0].term, row[0].entry_type);
            self.payloads.extend(row.iter().map(|entry| &entry.data));
        }
    }

    /// Starts a new run unless the last run has this term and type.
    #[inline]
    fn goes_on_with(&mut self, term: u64, entry_type: EntryType) {
        let continues = |last: &Run| last.term == term && last.entry_type == entry_type;
        if !self.runs.last().is_some_and(continues) {
            self.runs.push(Run { start: self.payloads.len(), term, entry_type });
        }
    }

    fn truncate(&mut self, len: usize) {
        self.payloads.truncate(len);
        self.runs.retain(|run| run.start < len);
    }

    fn run(&self, at: usize) -> Run {
        match self.runs[..] {
            [only] => only,
            _ => self.runs[self.runs.partition_point(|run| run.start <= at) - 1],
        }
    }

    /// Returns the run that contains `at`, and the positions from `at` to the end of that run.
    fn row_from(&self, at: usize) -> (Run, Range<usize>) {
        let next = self.runs.partition_point(|run| run.start <= at);
        let end = self.runs.get(next).map_or(self.len(), |run| run.start);
        (self.runs[next - 1], at..end)
    }
}

impl Chunks {
    pub(crate) fn len(&self) -> usize {
        self.len
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.len == 0
    }

    /// Returns the size of the payloads from `position` on. The position must be at most the length.
    pub(crate) fn bytes_from(&self, position: usize) -> u64 {
        let at = self.skipped + position;
        let start = match position {
            0 => self.dropped_bytes,
            _ => self.chunk(at / CHUNK).offset(at % CHUNK),
        };
        self.last.offset(self.last.len()) - start
    }

    pub(crate) fn clear(&mut self) {
        *self = Self::default();
    }

    fn chunk(&self, number: usize) -> &Chunk {
        self.full.get(number).map_or(&self.last, AsRef::as_ref)
    }

    /// Returns the term of the entry at `position`, or `None` if the position is out of range.
    pub(crate) fn term(&self, position: usize) -> Option<u64> {
        if position >= self.len {
            return None;
        }
        let at = self.skipped + position;
        Some(self.chunk(at / CHUNK).run(at % CHUNK).term)
    }

    /// Returns the entries in `range`, limited to `max_size` encoded bytes but at least one entry. The whole range must
    /// exist. `index` is the log index of its first entry.
    pub(crate) fn fitting(&self, range: Range<usize>, index: u64, max_size: u64) -> Entries {
        assert!(range.end <= self.len, "entries are read where there are some");
        let count = self.count_fitting(range.clone(), index, max_size);
        let mut taken = Vec::with_capacity(count);
        for (run, payloads, places) in self.rows(range.start..range.start + count) {
            let Run { term, entry_type, .. } = run;
            payloads.for_each(places, |data| {
                let index = index + taken.len() as u64;
                taken.push(Entry { data, term, index, entry_type });
            });
        }
        Entries::from(taken)
    }

    fn count_fitting(&self, range: Range<usize>, index: u64, max_size: u64) -> usize {
        // The first entry is returned regardless of its size.
        if max_size == NO_LIMIT || range.len() <= 1 {
            return range.len();
        }
        let (mut size, mut count) = (0_u64, 0);
        for (run, payloads, places) in self.rows(range) {
            for at in places {
                let entry = encoded_size(run.term, index + count as u64, payloads.size(at));
                size = size.saturating_add(entry);
                if count > 0 && size > max_size {
                    return count;
                }
                count += 1;
            }
        }
        count
    }

    /// Splits `range` at run and chunk boundaries, and yields the payload positions of each part.
    fn rows(&self, range: Range<usize>) -> impl Iterator<Item = (Run, &Payloads, Range<usize>)> {
        let (mut at, end) = (self.skipped + range.start, self.skipped + range.end);
        std::iter::from_fn(move || {
            if at == end {
                return None;
            }
            let chunk = self.chunk(at / CHUNK);
            let (run, places) = chunk.row_from(at % CHUNK);
            let places = places.start..places.end.min(places.start + end - at);
            at += places.len();
            Some((run, &chunk.payloads, places))
        })
    }

    #[inline]
    pub(crate) fn push(&mut self, entry: Entry) {
        self.len += 1;
        self.last.push(entry);
        if self.last.len() == CHUNK {
            self.close_last();
        }
    }

    pub(crate) fn extend(&mut self, mut entries: &[Entry]) {
        self.len += entries.len();
        while self.last.len() + entries.len() >= CHUNK {
            let (now, later) = entries.split_at(CHUNK - self.last.len());
            self.last.extend(now);
            self.close_last();
            entries = later;
        }
        self.last.extend(entries);
    }

    #[cold]
    fn close_last(&mut self) {
        // Preallocate: a log that filled one chunk is likely to fill the next.
        let payloads = self.last.payloads.with_room_like(CHUNK);
        let bytes_before = self.last.offset(CHUNK);
        let next = Chunk { payloads, bytes_before, ..Chunk::default() };
        let mut full = replace(&mut self.last, next);
        full.payloads.close();
        self.full.push_back(Arc::new(full));
    }

    /// Drops all but the first `len` entries.
    #[inline]
    pub(crate) fn truncate(&mut self, len: usize) {
        if len >= self.len {
            return;
        }
        if len == 0 {
            return self.clear();
        }
        let end = self.skipped + len;
        if end / CHUNK < self.full.len() {
            self.full.truncate(end / CHUNK + 1);
            let cut = self.full.pop_back().expect("the end lies in it");
            self.last = Arc::unwrap_or_clone(cut);
        }
        self.last.truncate(end % CHUNK);
        self.len = len;
    }

    /// Drops the first `count` entries.
    pub(crate) fn drop_front(&mut self, count: usize) {
        if count >= self.len {
            return self.clear();
        }
        self.len -= count;
        self.skipped += count;
        while self.skipped >= CHUNK {
            self.full.pop_front();
            self.skipped -= CHUNK;
        }
        self.dropped_bytes = self.chunk(0).offset(self.skipped);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Builds one entry per number, with the number in its payload. Payload size, term and type vary as in a real log.
    fn entries(range: Range<u64>) -> Vec<Entry> {
        let entry = |number: u64| {
            let mut payload = number.to_be_bytes().to_vec();
            payload.resize(if (number / 1000).is_multiple_of(2) { 8 } else { 400 }, 0);
            let is_change = number.is_multiple_of(17);
            let entry_type = if is_change { EntryType::ConfChange } else { EntryType::Normal };
            Entry { term: number / 100, entry_type, ..Entry::normal(payload) }
        };
        range.map(entry).collect()
    }

    /// Returns the number in each payload, after checking that the rest of the entry matches that number.
    fn numbers(chunks: &Chunks) -> Vec<u64> {
        let read = |(position, found): (usize, Entry)| {
            let number = u64::from_be_bytes(found.data[..8].try_into().unwrap());
            let index = 1000 + position as u64;
            let expected = Entry { index, ..entries(number..number + 1).remove(0) };
            assert_eq!(found, expected, "at position {position}");
            assert_eq!(chunks.term(position), Some(found.term), "at position {position}");
            number
        };
        let all = chunks.fitting(0..chunks.len(), 1000, u64::MAX);
        let mut bytes: u64 = all.iter().map(|entry| entry.data.len() as u64).sum();
        for (position, entry) in all.iter().enumerate() {
            assert_eq!(chunks.bytes_from(position), bytes, "the size from position {position}");
            bytes -= entry.data.len() as u64;
        }
        assert_eq!(chunks.bytes_from(chunks.len()), 0, "the size behind the end");
        all.into_iter().enumerate().map(read).collect()
    }

    #[test]
    fn chunks_hold_what_a_plain_row_holds() {
        let mut chunks = Chunks::default();
        let mut row: VecDeque<u64> = VecDeque::new();
        let (mut next, mut packed) = (1, 0);
        for step in 0..200_u64 {
            let appended = step * 37 % 301;
            chunks.extend(&entries(next..next + appended));
            row.extend(next..next + appended);
            next += appended;
            let dropped = usize::try_from(step * 53 % 311).unwrap().min(row.len());
            chunks.drop_front(dropped);
            row.drain(..dropped);
            let kept = row.len() - row.len() / 5;
            chunks.truncate(kept);
            row.truncate(kept);
            assert!(numbers(&chunks).iter().eq(&row), "step {step}");
            assert_eq!(chunks.term(row.len()), None, "nothing behind the end");
            packed += chunks
                .full
                .iter()
                .filter(|chunk| matches!(chunk.payloads, Payloads::Packed { .. }))
                .count();
        }
        assert!(packed > 0, "some chunks were packed");
    }

    #[test]
    fn a_row_is_cut_wherever_in_its_chunks() {
        let mut chunks = Chunks::default();
        let len = 3 * CHUNK + 9;
        chunks.extend(&entries(0..len as u64));
        for kept in [1, CHUNK - 1, CHUNK, CHUNK + 1, 2 * CHUNK + 5, 3 * CHUNK, len - 1, len] {
            let mut cut = chunks.clone();
            cut.truncate(kept);
            assert!(numbers(&cut).into_iter().eq(0..kept as u64), "the first {kept}");
        }
    }

    #[test]
    fn as_many_entries_are_read_as_fit() {
        for size in [8, 400] {
            let mut chunks = Chunks::default();
            chunks.extend(&vec![Entry::normal(vec![7; size]); CHUNK + 9]);
            let limit = 10 * encoded_size(0, 1000, size);
            for (max_size, count) in [(0, 1), (limit - 1, 9), (limit, 10), (limit + 1, 10)] {
                let first = CHUNK - 5;
                let entries = chunks.fitting(first..CHUNK + 9, 1000, max_size);
                assert_eq!(entries.len(), count, "in {max_size} bytes, of {size} each");
            }
        }
    }

    #[test]
    fn a_clone_is_not_touched_by_its_original() {
        let mut chunks = Chunks::default();
        chunks.extend(&entries(1..1000));
        let clone = chunks.clone();
        assert!(Arc::ptr_eq(&chunks.full[0], &clone.full[0]), "full chunks are shared");
        chunks.truncate(600);
        chunks.extend(&entries(5000..5100));
        assert!(numbers(&clone).into_iter().eq(1..1000), "what it was");
        assert!(numbers(&chunks).into_iter().eq((1..601).chain(5000..5100)), "what it is");
    }
}
