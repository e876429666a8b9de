//! Finds the entry that wrote a store's last rows, without trusting the consistent index.
//!
//! Clients repeat their writes, so rows can fit several entries. A [`Position`] names a side of the index only if
//! every best fit is on that side.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use super::compaction::{has_superseded_rows, lacks_last_row, predates_compaction};
use super::last_rows::{Request, explained};
use super::tree::REVISIONS_COMPARED;
use crate::DataDir;
use crate::read::request::compacts_at;
use crate::read::unloaded::Unloaded;
use crate::read::wal::{unloaded_log, until};
use crate::read::writes::may_have_refused;
use etcd::mvcc::{FileBackend, Store};

/// Entries searched on each side of the index. etcd commits after at most 10,000 writes.
const ENTRIES_SEARCHED: usize = 40_000;
/// Requests compared before each entry that may have written the last row.
const REQUESTS_COMPARED: usize = 1024;
/// If more entries may have written the last row, the search gives up.
const WRITERS_MAX: usize = 256;
/// The revisions that must fit if each of them has several possible writers.
const SURE_IF_REPEATED: i64 = 16;
/// The revisions that must fit if one of them has only one possible writer.
pub(super) const SURE_IF_DISTINCT: i64 = 4;

/// Where the last row is, relative to the consistent index.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Position {
    /// A later entry wrote it. The store had one of these revisions at the index, unless rows are missing.
    Ahead(Vec<i64>),
    /// This applied entry wrote it.
    Applied(u64),
    /// The entry at the index cannot have left it, and several other entries fit. The first of them is applied.
    Repeated,
}

/// A WAL whose last applied entries do not explain a store's last rows.
pub(super) struct Misfit<'a> {
    pub(super) log: &'a [raft::Entry],
    pub(super) unloaded: &'a Unloaded,
    pub(super) index: u64,
    pub(super) may_refuse: bool,
    /// The revisions that the applied entries explain, or `None` if they contradict the rows.
    explained: Option<i64>,
}

impl<'a> Misfit<'a> {
    /// Returns `None` if the rows fit entry `index`, or the WAL lacks that entry.
    pub(super) fn of(
        directory: &'a DataDir,
        store: &Store<FileBackend>,
        index: u64,
    ) -> Option<Misfit<'a>> {
        let (log, unloaded) = unloaded_log(directory);
        let applied = until(log, index);
        applied.last().filter(|last| last.index == index)?;
        let may_refuse = may_have_refused(store.backend(), log);
        let misfit = Misfit { log, unloaded, index, may_refuse, explained: None };
        let last = store.revision();
        let count = REVISIONS_COMPARED.min(last - store.compact_revision().max(1));
        let lacks_a_write = || count == 0 && misfit.lacks_a_write(store);
        if lacks_last_row(store) || lacks_a_write() || predates_compaction(directory, store) {
            return Some(misfit);
        }
        let explained = explained(store, misfit.requests(applied).rev(), last, count);
        // Under authentication, missing last rows look like denied requests. Only an old leaf raises a doubt then.
        (explained != Some(count) || has_superseded_rows(store))
            .then_some(Misfit { explained, ..misfit })
    }

    fn requests(&self, entries: &[raft::Entry]) -> impl DoubleEndedIterator<Item = Request> {
        self.unloaded.load_each(entries).filter_map(|entry| Request::of(&entry, self.may_refuse))
    }

    /// Whether an applied entry must have written although the store is empty, or compacted at its last revision.
    fn lacks_a_write(&self, store: &Store<FileBackend>) -> bool {
        let (applied, last) = (until(self.log, self.index), store.revision());
        let compaction = applied.iter().rposition(|entry| compacts_at([entry], last));
        compaction
            .or((last <= 1).then_some(0))
            .is_some_and(|at| self.requests(&applied[at..]).any(|it| it.must_write(store, last)))
    }

    /// Places the last of some consecutive `revisions`.
    pub(super) fn position(
        &self,
        store: &Store<FileBackend>,
        revisions: RangeInclusive<i64>,
    ) -> Option<Position> {
        let at = until(self.log, self.index).len();
        let near = at.saturating_sub(ENTRIES_SEARCHED)..self.log.len().min(at + ENTRIES_SEARCHED);
        let requests: Vec<Request> = self.requests(&self.log[near]).collect();
        let applied = requests.partition_point(|request| request.index <= self.index);
        let writers = best_writers(store, &requests, &revisions)?;
        if writers[0] < applied {
            return match writers[..] {
                [writer] => Some(Position::Applied(requests[writer].index)),
                _ => self.explained.is_none().then_some(Position::Repeated),
            };
        }
        let mut cuts = BTreeSet::new();
        for (at, request) in requests.iter().enumerate().skip(applied).rev() {
            cuts = request.revisions_before(store, &cuts);
            cuts.extend(writers.contains(&at).then(|| revisions.end() - 1));
        }
        let cuts = self.best_cuts(store, &requests[..applied], &cuts);
        (self.explained.is_none() || !cuts.is_empty()).then_some(Position::Ahead(cuts))
    }

    /// Keeps the `cuts` from which the `applied` requests lead furthest back. A replay cannot rule out a cut that is too
    /// high, because a guarded write fails the second time.
    fn best_cuts(
        &self,
        store: &Store<FileBackend>,
        applied: &[Request],
        cuts: &BTreeSet<i64>,
    ) -> Vec<i64> {
        let floor = cuts.first().map_or(0, |first| first - 2 * REVISIONS_COMPARED);
        let floor = floor.max(store.compact_revision()).max(1);
        // Unapplied entries can repeat writes from before the WAL, so the applied entries must prefer the cut too.
        let needed = self.explained.map_or(0, |count| count + SURE_IF_DISTINCT);
        let reach = |cut: &i64| {
            let count = explained(store, last_of(applied), *cut, cut - floor)?;
            (count >= needed).then_some((cut - count, *cut))
        };
        let reaches: Vec<(i64, i64)> = cuts.iter().filter_map(reach).collect();
        let best = reaches.iter().map(|(first, _)| *first).min();
        reaches.into_iter().filter(|(first, _)| Some(*first) == best).map(|(_, cut)| cut).collect()
    }
}

fn last_of(requests: &[Request]) -> impl Iterator<Item = &Request> {
    requests.iter().rev().take(REQUESTS_COMPARED)
}

/// The positions of the requests that may have written the last of `revisions`. Returns `None` if there is no such
/// request, or if a coincidence can explain the fit.
fn best_writers(
    store: &Store<FileBackend>,
    requests: &[Request],
    revisions: &RangeInclusive<i64>,
) -> Option<Vec<usize>> {
    let writers_of = |revision| {
        (0..requests.len()).filter(move |at| requests[*at].may_have_written(store, revision))
    };
    let last = *revisions.end();
    let writers: Vec<usize> = writers_of(last).take(WRITERS_MAX + 1).collect();
    if revisions.is_empty() || writers.len() > WRITERS_MAX {
        return None;
    }
    let fit = |at: usize| {
        let before = explained(store, last_of(&requests[..at]), last - 1, last - revisions.start());
        Some((at, before? + 1))
    };
    let fits: Vec<(usize, i64)> = writers.into_iter().filter_map(fit).collect();
    let best = fits.iter().map(|(_, count)| *count).max()?.min(SURE_IF_REPEATED);
    let is_distinct = || (last - best + 1..=last).any(|at| writers_of(at).nth(1).is_none());
    let is_sure = best == SURE_IF_REPEATED || (best >= SURE_IF_DISTINCT && is_distinct());
    is_sure.then(|| fits.iter().filter(|(_, count)| *count >= best).map(|(at, _)| *at).collect())
}
