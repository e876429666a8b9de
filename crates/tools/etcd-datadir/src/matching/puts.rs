//! Finds the attempts that can have written a row, going by its key and value.

use std::collections::BTreeMap;

use super::attempts::{Log, Outcome};

/// A put in the database, of a key that the log has.
#[derive(Debug, Clone, Copy)]
pub(super) struct Record {
    pub(super) key: usize,
    pub(super) revision: i64,
    /// The digest of its value.
    pub(super) value: u128,
    /// Whether the put created the key.
    pub(super) is_first: bool,
}

/// What a row must look like to come from a put.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Pattern {
    key: usize,
    /// The digest of the value. `None` for a put with `ignore_value`.
    value: Option<u128>,
    /// The revision of the key's previous version, if the transaction compares it. 0 if the key must not exist.
    previous: Option<i64>,
}

/// The puts of a log, as ascending positions among its attempts.
pub(super) struct Puts {
    pub(super) by_key: Vec<Vec<usize>>,
    by_pattern: BTreeMap<Pattern, Vec<usize>>,
    /// For each key, the revisions at which a row or a comparison shows a version, in ascending order.
    versions: Vec<Vec<i64>>,
}

impl Puts {
    pub(super) fn of(log: &Log, records: &[Record]) -> Puts {
        let keys = log.key_count();
        let (by_key, versions) = (vec![Vec::new(); keys], vec![Vec::new(); keys]);
        let mut puts = Puts { by_key, by_pattern: BTreeMap::new(), versions };
        for (position, attempt) in log.attempts.iter().enumerate() {
            if let Some((key, revision)) = attempt.guard.filter(|(_, revision)| *revision > 0) {
                puts.versions[key].push(revision);
            }
            let is_open = attempt.outcome != Outcome::Rejected;
            for put in attempt.writes.iter().filter(|write| is_open && write.digest.is_some()) {
                let value = put.digest.filter(|_| !put.keeps_value);
                let guard = attempt.guard.filter(|(key, _)| *key == put.key);
                let pattern = Pattern { key: put.key, value, previous: guard.map(|guard| guard.1) };
                for list in [&mut puts.by_key[put.key], puts.by_pattern.entry(pattern).or_default()]
                {
                    list.extend((list.last() != Some(&position)).then_some(position));
                }
            }
        }
        for record in records {
            puts.versions[record.key].push(record.revision);
        }
        puts.versions.iter_mut().for_each(|versions| versions.sort_unstable());
        puts
    }

    /// The revision and position of each row that only one put can have written, if that put fits no other row.
    pub(super) fn unique(&self, records: &[Record]) -> Vec<(i64, usize)> {
        let mut rows: BTreeMap<Pattern, usize> = BTreeMap::new();
        for (pattern, _) in records.iter().flat_map(|record| self.fitting(record)) {
            *rows.entry(pattern).or_default() += 1;
        }
        let pair = |record: &Record| {
            let mut fitting = self.fitting(record);
            let (pattern, &[position]) = fitting.next()? else { return None };
            (fitting.next().is_none() && pattern.value.is_some() && rows[&pattern] == 1)
                .then_some((record.revision, position))
        };
        records.iter().filter_map(pair).collect()
    }

    /// The attempt from `start` to before `end` that can have written a row, if there is exactly one.
    pub(super) fn only_writer(&self, record: &Record, start: usize, end: usize) -> Option<usize> {
        let mut writers = self.fitting(record).flat_map(|(_, all)| between(all, start, end));
        writers.next().copied().filter(|_| writers.next().is_none())
    }

    /// The patterns that a row fits, each with its puts.
    fn fitting(&self, record: &Record) -> impl Iterator<Item = (Pattern, &[usize])> {
        let Record { key, revision, value, is_first } = *record;
        let versions = &self.versions[key];
        let earlier = versions[..versions.partition_point(|version| *version < revision)].last();
        let previous = if is_first { 0 } else { earlier.copied().unwrap_or(-1) };
        let patterns = [Some(value), None]
            .map(|value| [None, Some(previous)].map(|previous| Pattern { key, value, previous }));
        let puts = |pattern| Some((pattern, &self.by_pattern.get(&pattern)?[..]));
        patterns.into_iter().flatten().filter_map(puts)
    }
}

/// The sorted positions from `start` to before `end`.
pub(super) fn between(positions: &[usize], start: usize, end: usize) -> &[usize] {
    let place = |bound: usize| positions.partition_point(|position| *position < bound);
    positions.get(place(start)..place(end)).unwrap_or_default()
}
