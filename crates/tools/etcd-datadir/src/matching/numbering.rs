//! Assigns revisions to attempts. An *anchor* is an attempt whose revision is known from direct evidence.
//!
//! Each anchor fits the next one: the attempts between them can have created exactly the revisions between them. The
//! search starts at the end of the log, so that a put which was repeated is never taken for its repetition.

use std::cell::LazyCell;
use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use super::SURE;
use super::attempts::{Attempt, Log, Outcome};
use super::puts::{Puts, Record, between};

/// Each wrong anchor that fits needs another conflict right at the start of the log. Two in a row do occur. Dropping this
/// many costs the revisions of only the first few writes, among the thousands in a segment.
const DOUBTFUL_ANCHORS: usize = 8;

#[derive(Debug, Clone, Copy)]
pub(super) struct Anchor {
    /// Among the attempts.
    pub(super) position: usize,
    pub(super) evidence: Evidence,
    /// How many anchors lead up to it without a gap, itself included. An unconditional put counts as [`SURE`].
    pub(super) support: usize,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Evidence {
    /// One row and one attempt have this key and value.
    UniqueRow,
    /// The key and value repeat, but counting leaves one attempt for the row.
    RepeatedRow,
    Comparison,
    /// The revision after the database's last one, at the position after the last attempt.
    End,
}

#[derive(Debug)]
pub(super) struct Numbering {
    /// By revision.
    pub(super) anchors: BTreeMap<i64, Anchor>,
    /// Whether the attempts created no revision beyond the database's last one.
    pub(super) is_end_exact: bool,
    /// Whether the row of an anchor cannot come from a repetition of that write.
    pub(super) has_distinct_row: bool,
    /// Whether the only row of an unconditional put does not fit the anchors, and no gap between entries explains that.
    pub(super) has_misplaced_row: bool,
    /// For each position, the least and the most revisions that the earlier attempts created.
    least: Vec<i64>,
    most: Vec<i64>,
    /// The position and revision of each anchor.
    in_order: Vec<(usize, i64)>,
    /// The positions of the gaps.
    gaps: Vec<usize>,
}

impl Anchor {
    /// Whether a row of the database confirms it.
    pub(super) fn is_stored(self) -> bool {
        matches!(self.evidence, Evidence::UniqueRow | Evidence::RepeatedRow)
    }
}

impl Numbering {
    /// Sets the outcome of every attempt that the evidence decides. `end` is the database's last revision.
    pub(super) fn of(log: &mut Log, records: &[Record], end: i64, is_end_known: bool) -> Numbering {
        let mut numbering = Numbering::counted(log, end, is_end_known);
        let puts = Puts::of(log, records);
        let unique = puts.unique(records);
        numbering.is_end_exact &= !numbering.lacks_last_revisions(log, &unique);
        // The first pairs may be coincidences, which must not narrow the search for other rows.
        let may_fail = |(_, position): &&(i64, usize)| !log.attempts[*position].is_unconditional();
        let (first, later) =
            unique.split_at(unique.iter().take(SURE - 1).take_while(may_fail).count());
        numbering.anchor_unique_rows(log, later);
        numbering.anchor_repeated_rows(log, &puts, records);
        numbering.anchor_unique_rows(log, first);
        numbering.anchor_comparisons(log, &puts, records);
        numbering.count_support(log);
        numbering.has_distinct_row = numbering.has_distinct_row(log, records);
        numbering.has_misplaced_row = unique.iter().any(|(revision, position)| {
            let attempt = &log.attempts[*position];
            attempt.is_unconditional()
                && attempt.outcome != Outcome::Applied(*revision)
                && !numbering.has_gap(*position, log.attempts.len() - 1)
        });
        log.add_indirect_deletions();
        numbering.fill_between_anchors(log);
        numbering.in_order =
            numbering.anchors.iter().map(|(revision, one)| (one.position, *revision)).collect();
        numbering
    }

    fn counted(log: &Log, end: i64, is_end_exact: bool) -> Numbering {
        let sums = |count: fn(&Attempt) -> i64| {
            let add = |sum: &mut i64, attempt| {
                *sum = sum.saturating_add(count(attempt));
                Some(*sum)
            };
            [0].into_iter().chain(log.attempts.iter().scan(0, add)).collect()
        };
        let position = log.attempts.len();
        Numbering {
            anchors: [(end + 1, Anchor { position, evidence: Evidence::End, support: 0 })].into(),
            is_end_exact,
            has_distinct_row: false,
            has_misplaced_row: false,
            in_order: Vec::new(),
            least: sums(Attempt::least_revisions),
            most: sums(Attempt::most_revisions),
            gaps: (0..position).filter(|at| log.attempts[*at].is_gap()).collect(),
        }
    }

    /// Whether the last unique rows are followed by more puts than revisions, as when a database has lost its last page.
    fn lacks_last_revisions(&self, log: &Log, unique: &[(i64, usize)]) -> bool {
        let Some(last) = unique.last_chunk::<SURE>() else { return false };
        let (end, after) = (self.anchors.keys().next().copied().unwrap_or(0), log.attempts.len());
        let ((_, first), (revision, position)) = (last[0], last[SURE - 1]);
        last.windows(2).all(|pair| self.spans(pair[0].0, pair[0].1 + 1, pair[1].0, pair[1].1))
            && !self.has_gap(first, after)
            && log.attempts[first].term == log.attempts[after - 1].term
            && end - revision - 1 < self.least[after] - self.least[position + 1]
    }

    fn anchor_unique_rows(&mut self, log: &mut Log, pairs: &[(i64, usize)]) {
        for (revision, position) in pairs.iter().rev() {
            self.anchor(log, *position, *revision, Evidence::UniqueRow);
        }
    }

    /// Anchors each put that is the only one that can have written a row, from the newest row to the oldest.
    fn anchor_repeated_rows(&mut self, log: &mut Log, puts: &Puts, records: &[Record]) {
        for record in records.iter().rev() {
            let (start, end) = self.window(record.revision);
            // The row must not be from before the log, or from a gap before the put.
            let is_in_log = |only: &usize| start > 0 && !self.has_gap(start, *only);
            if let Some(only) = puts.only_writer(record, start, end).filter(is_in_log) {
                self.anchor(log, only, record.revision, Evidence::RepeatedRow);
            }
        }
    }

    /// Anchors each put that is the only one that can have created a revision which a later comparison names.
    fn anchor_comparisons(&mut self, log: &mut Log, puts: &Puts, records: &[Record]) {
        let is_trusted_from = self.anchors.keys().next().copied().unwrap_or(i64::MAX);
        for (revision, key, named_at) in named_revisions(log) {
            let stored = records[records.partition_point(|one| one.revision < revision)..].first();
            let is_update = stored
                .is_some_and(|one| (one.revision, one.key) == (revision, key) && !one.is_first);
            let can_create = |position: &&usize| {
                let guard = log.attempts[**position].guard;
                guard.is_none_or(|(_, compared)| compared < revision)
                    && !(is_update && guard == Some((key, 0)))
            };
            let (start, end) = self.window(revision);
            let end = end.min(named_at);
            let mut candidates = between(&puts.by_key[key], start, end).iter().filter(can_create);
            if let (Some(only), None) = (candidates.next().copied(), candidates.next())
                && !self.has_gap(start, end)
            {
                self.anchor(log, only, revision, Evidence::Comparison);
            }
        }
        self.drop_doubtful_start(log, is_trusted_from);
    }

    /// A comparison near the start of the log may name a revision from before the log, and a put that failed is then taken
    /// for its creator. Such anchors can only be the first ones, so anchors are dropped until [`DOUBTFUL_ANCHORS`] of them
    /// have fitted their successors exactly.
    fn drop_doubtful_start(&mut self, log: &mut Log, is_trusted_from: i64) {
        let mut fitted = 0;
        while let Some(first) = self.anchors.first_entry()
            && *first.key() < is_trusted_from
            && fitted < DOUBTFUL_ANCHORS
        {
            let (revision, Anchor { position, .. }) = first.remove_entry();
            log.attempts[position].outcome = Outcome::Undecided;
            let fits = |(later, next): (&i64, &Anchor)| {
                later - revision == self.most[next.position] - self.most[position]
            };
            fitted += usize::from(self.anchors.first_key_value().is_some_and(fits));
        }
    }

    /// A row is distinct if it creates its key, if its put names a revision, or if no other row has its value.
    fn has_distinct_row(&self, log: &Log, records: &[Record]) -> bool {
        let writer = |record: &Record| {
            let anchor = self.anchors.get(&record.revision)?;
            (anchor.evidence == Evidence::UniqueRow).then(|| &log.attempts[anchor.position])
        };
        let rows = LazyCell::new(|| {
            let mut rows: BTreeMap<u128, usize> = BTreeMap::new();
            for record in records {
                *rows.entry(record.value).or_default() += 1;
            }
            rows
        });
        records.iter().rev().any(|record| {
            writer(record).is_some_and(|attempt| {
                record.is_first
                    || attempt.guard.is_some_and(|(_, revision)| revision > 0)
                    || rows[&record.value] == 1
            })
        })
    }

    fn count_support(&mut self, log: &Log) {
        let (mut support, mut before) = (0, 0);
        for anchor in self.anchors.values_mut() {
            let Some(attempt) = log.attempts.get(anchor.position) else { continue };
            if !between(&self.gaps, before, anchor.position).is_empty() {
                support = 0;
            }
            support += if attempt.is_unconditional() { SURE } else { 1 };
            (anchor.support, before) = (support, anchor.position);
        }
    }

    /// Decides the attempts between two anchors if all of them took effect, or only those that cannot fail.
    fn fill_between_anchors(&self, log: &mut Log) {
        for ((first, from), (last, to)) in self.anchors.iter().zip(self.anchors.iter().skip(1)) {
            if self.has_gap(from.position, to.position) || !self.is_exact(to.position) {
                continue;
            }
            let between = &mut log.attempts[from.position + 1..to.position];
            let count = |revisions: fn(&Attempt) -> i64| between.iter().map(revisions).sum::<i64>();
            let are_all_applied = last - first - 1 == count(Attempt::most_revisions);
            if !are_all_applied && last - first - 1 != count(Attempt::least_revisions) {
                continue;
            }
            let mut revision = *first;
            for attempt in between.iter_mut().filter(|one| one.outcome == Outcome::Undecided) {
                attempt.outcome = if are_all_applied || attempt.cannot_fail {
                    revision += 1;
                    Outcome::Applied(revision)
                } else {
                    Outcome::Rejected
                };
            }
        }
    }

    /// The positions at which an attempt can have created a revision, going by the anchors around it and by counting
    /// back from the next anchor. It is empty if the revision has an anchor.
    fn window(&self, revision: i64) -> (usize, usize) {
        let Some((later, next)) = self.anchors.range(revision..).next() else { return (0, 0) };
        let before = self.anchors.range(..=revision).next_back();
        let (start, between) =
            (before.map_or(0, |(_, one)| one.position + 1), later - revision - 1);
        let counts = |sums: &[i64], is_before: &dyn Fn(i64) -> bool| {
            sums[1..=next.position].partition_point(|sum| is_before(sums[next.position] - sum))
        };
        let first = counts(&self.least, &|least| self.is_exact(next.position) && least > between);
        (start.max(first), counts(&self.most, &|most| most >= between))
    }

    /// Adds an anchor if it fits the next anchor, and if no gap before that anchor can have created the revision.
    ///
    /// The previous anchor is not counted from: it may be one that [`Numbering::drop_doubtful_start`] drops.
    fn anchor(&mut self, log: &mut Log, position: usize, revision: i64, evidence: Evidence) {
        let (start, end) = self.window(revision);
        let Some((later, next)) = self.anchors.range(revision..).next() else { return };
        let gap = between(&self.gaps, position, next.position).first();
        let is_before_gap =
            |gap: &usize| later - revision > self.most[next.position] - self.most[*gap];
        // The first revision is 2.
        let has_room = revision - self.least[position] >= 2;
        if (start..end).contains(&position) && gap.is_none_or(is_before_gap) && has_room {
            self.anchors.insert(revision, Anchor { position, evidence, support: 0 });
            log.attempts[position].outcome = Outcome::Applied(revision);
        }
    }

    /// The revisions that the attempt at `position` can have created, going by the anchors around it.
    pub(super) fn possible(&self, position: usize) -> Option<RangeInclusive<i64>> {
        let (before, after) =
            self.in_order.split_at(self.in_order.partition_point(|one| one.0 < position));
        let from_before = before.last().map(|&(at, revision)| {
            [&self.least, &self.most].map(|sums| revision + 1 + sums[position] - sums[at + 1])
        });
        let from_after = after.first().filter(|one| self.is_exact(one.0)).map(|&(at, revision)| {
            [&self.most, &self.least].map(|sums| revision - 1 - (sums[at] - sums[position + 1]))
        });
        let ([first, last], [start, end]) =
            (from_before.or(from_after)?, from_after.or(from_before)?);
        Some(first.max(start).max(2)..=last.min(end)).filter(|range| !range.is_empty())
    }

    /// Whether the store can be at `revision` before the attempt at `position`, going by the next anchor.
    pub(super) fn allows(&self, revision: i64, position: usize) -> bool {
        let next = self.anchors.iter().find(|(_, anchor)| anchor.position >= position);
        next.is_some_and(|(later, next)| {
            let is_beyond_end = !self.is_exact(next.position) && revision >= *later;
            is_beyond_end || self.spans(revision, position, *later, next.position)
        })
    }

    /// Whether the attempts from `start` to before `end` can have created exactly the revisions between two others.
    fn spans(&self, before: i64, start: usize, after: i64, end: usize) -> bool {
        let between = after - before - 1;
        start <= end
            && between <= self.most[end] - self.most[start]
            && (between >= self.least[end] - self.least[start] || !self.is_exact(end))
    }

    /// Whether the revision of the anchor at `position` is exact, and not only a lower bound.
    fn is_exact(&self, position: usize) -> bool {
        self.is_end_exact || position + 1 < self.least.len()
    }

    pub(super) fn has_gap(&self, start: usize, end: usize) -> bool {
        !between(&self.gaps, start, end).is_empty()
    }
}

/// Returns each revision that a comparison names, in ascending order, with its key. The third value is the position of the
/// first attempt that names this revision or a later one: the revision existed by then.
fn named_revisions(log: &Log) -> Vec<(i64, usize, usize)> {
    let guards = log.attempts.iter().enumerate().filter_map(|(position, attempt)| {
        attempt
            .guard
            .filter(|(_, revision)| *revision > 0)
            .map(|(key, revision)| (revision, key, position))
    });
    let mut named: Vec<(i64, usize, usize)> = guards.collect();
    named.sort_unstable();
    let mut earliest = usize::MAX;
    for (_, _, position) in named.iter_mut().rev() {
        earliest = earliest.min(*position);
        *position = earliest;
    }
    named.dedup_by_key(|(revision, key, _)| (*revision, *key));
    named
}
