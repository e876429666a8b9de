//! Assigns revisions to attempts. An *anchor* is an attempt whose revision is known from direct evidence.
//!
//! Anchors are always consistent: revisions rise with the position in the log, and by at most one per attempt.

use std::collections::BTreeMap;

use super::attempts::{Attempt, Log, Outcome};

/// Each wrong anchor that fits needs another conflict right at the start of the log. Two in a row do occur. Dropping this
/// many costs the revisions of only the first few writes, among the thousands in a segment.
const DOUBTFUL_ANCHORS: usize = 8;

/// A version in the database of a key that the log has.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Record {
    pub(crate) key: usize,
    pub(crate) revision: i64,
    /// The digest of its value. `None` for a tombstone.
    pub(crate) value: Option<u128>,
}

#[derive(Debug)]
pub(crate) struct Numbering {
    /// The position of each anchor among the attempts, by revision. The last one may be just past the end of the log.
    anchors: BTreeMap<i64, usize>,
    /// For each position, the number of earlier attempts that were not rejected.
    counts: Vec<i64>,
    /// For each key, the positions of its puts.
    puts: Vec<Vec<usize>>,
}

impl Numbering {
    /// `end` is the revision after the last attempt.
    pub(crate) fn new(log: &Log, end: Option<i64>) -> Numbering {
        let (mut counts, mut puts, mut count) = (vec![0], vec![Vec::new(); log.key_count()], 0);
        for (position, attempt) in log.attempts.iter().enumerate() {
            if attempt.outcome != Outcome::Rejected {
                count += 1;
                for put in attempt.writes.iter().filter(|write| write.digest.is_some()) {
                    puts[put.key].push(position);
                }
            }
            counts.push(count);
        }
        let anchors = end.map(|end| (end + 1, log.attempts.len())).into_iter().collect();
        Numbering { anchors, counts, puts }
    }

    /// Anchors each put that is the only one with the key and value of a record.
    ///
    /// It starts with the newest record. An older record with the same value then finds no put left.
    pub(crate) fn anchor_records(&mut self, log: &mut Log, records: &[Record]) {
        let mut by_value: BTreeMap<(usize, u128), Vec<usize>> = BTreeMap::new();
        for (position, attempt) in
            log.attempts.iter().enumerate().filter(|(_, one)| is_undecided(one))
        {
            for write in &attempt.writes {
                if let Some(value) = write.digest {
                    by_value.entry((write.key, value)).or_default().push(position);
                }
            }
        }
        for record in records.iter().rev() {
            let puts = record.value.and_then(|value| by_value.get(&(record.key, value)));
            if let Some([only]) =
                puts.map(|puts| self.between_anchors(puts, record.revision, usize::MAX))
            {
                self.anchor(log, *only, record.revision);
            }
        }
    }

    /// Anchors each put that is the only one that can have created a revision which a later comparison names.
    pub(crate) fn anchor_comparisons(&mut self, log: &mut Log) {
        let is_trusted_from = self.anchors.keys().next().copied().unwrap_or(i64::MAX);
        for (revision, key, named_at) in named_revisions(log) {
            let can_create = |position: &&usize| {
                log.attempts[**position].guard.is_none_or(|(_, compared)| compared < revision)
            };
            let candidates = self.between_anchors(&self.puts[key], revision, named_at);
            let mut candidates = candidates.iter().filter(can_create).copied();
            if let (Some(only), None) = (candidates.next(), candidates.next()) {
                self.anchor(log, only, revision);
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
            let (revision, position) = first.remove_entry();
            log.attempts[position].outcome = Outcome::Undecided;
            let fits = |(later, at): (&i64, &usize)| {
                later - revision == self.counts[*at] - self.counts[position]
            };
            fitted += usize::from(self.anchors.first_key_value().is_some_and(fits));
        }
    }

    /// Decides the attempts between two anchors if all of them, or none of them, must have taken effect.
    pub(crate) fn fill_gaps(&self, log: &mut Log) {
        for ((first, from), (last, to)) in self.anchors.iter().zip(self.anchors.iter().skip(1)) {
            let mut open: Vec<&mut Attempt> =
                log.attempts[from + 1..*to].iter_mut().filter(|one| is_undecided(one)).collect();
            let missing = usize::try_from(last - first - 1).unwrap_or(usize::MAX);
            let are_all_applied = missing == open.len();
            for (attempt, revision) in open.iter_mut().zip(first + 1..) {
                if are_all_applied {
                    attempt.outcome = Outcome::Applied(revision);
                } else if missing == 0 {
                    attempt.outcome = Outcome::Rejected;
                }
            }
        }
    }

    /// Returns the positions below `end` that lie between the anchors around a revision.
    fn between_anchors<'a>(
        &self,
        positions: &'a [usize],
        revision: i64,
        end: usize,
    ) -> &'a [usize] {
        let start = self.anchors.range(..=revision).next_back().map_or(0, |(_, at)| at + 1);
        let end = self.anchors.range(revision..).next().map_or(end, |(_, at)| end.min(*at));
        let place = |bound: usize| positions.partition_point(|position| *position < bound);
        positions.get(place(start)..place(end)).unwrap_or_default()
    }

    /// Adds an anchor, unless there are too few attempts between it and the next anchor.
    ///
    /// The previous anchor is not checked: it may be one that [`Numbering::drop_doubtful_start`] drops.
    fn anchor(&mut self, log: &mut Log, position: usize, revision: i64) {
        let next = self.anchors.range(revision..).next();
        if next
            .is_none_or(|(later, at)| later - revision <= self.counts[*at] - self.counts[position])
        {
            self.anchors.insert(revision, position);
            log.attempts[position].outcome = Outcome::Applied(revision);
        }
    }
}

fn is_undecided(attempt: &Attempt) -> bool {
    attempt.outcome == Outcome::Undecided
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
