//! Finds out why a server's sizes have fallen, and keeps a bounded list of such events.
//!
//! The values decide. A server's events only tell apart the causes that have the same effect.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::PERIOD_NS_MIN;
use crate::base::SECOND_NS;
use crate::engine::Reading;
use crate::view::{Cause, CauseKind, Metric, Sizes, StorageChange};

/// The most causes of one kind on all servers.
const CAUSES_MAX: usize = 384;
/// One server keeps at least this many of a kind, and at most 16 times as many.
const OWN_CAUSES_MIN: usize = 8;
/// The longest time between two files of one purge.
const PURGE_PAUSE_NS_MAX: u64 = SECOND_NS / 4;

/// One server's causes, by kind. A frequent kind does not displace a rare one.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Causes(Vec<OfKind>);

/// The first cause of each period.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct OfKind {
    period_ns: u64,
    list: Arc<Vec<Cause>>,
}

impl Causes {
    pub(super) fn all(&self) -> Vec<Cause> {
        let mut all: Vec<Cause> = self.0.iter().flat_map(|own| own.list.iter().copied()).collect();
        ordered::sort_by_key(&mut all, |cause| (cause.at_ns, cause.kind));
        all
    }

    pub(super) fn is_sound(&self) -> bool {
        self.0.iter().all(|own| own.period_ns > 0 && !own.list.is_empty())
    }

    fn of_kind(&mut self, kind: CauseKind) -> Option<&mut OfKind> {
        self.0.iter_mut().find(|own| own.list[0].kind == kind)
    }

    pub(super) fn push(&mut self, cause: &Cause, servers: usize) {
        let Some(OfKind { period_ns, list }) = self.of_kind(cause.kind) else {
            return self.0.push(OfKind { period_ns: PERIOD_NS_MIN, list: Arc::new(vec![*cause]) });
        };
        let newest = list.len() - 1;
        if continues_purge(&list[newest], cause) {
            let purge = &mut Arc::make_mut(list)[newest];
            *purge = Cause { before: purge.before, ..*cause };
            return;
        }
        if list[newest].at_ns / *period_ns == cause.at_ns / *period_ns {
            return;
        }
        let list = Arc::make_mut(list);
        list.push(*cause);
        while list.len() > (CAUSES_MAX / servers).clamp(OWN_CAUSES_MIN, 16 * OWN_CAUSES_MIN) {
            *period_ns *= 2;
            list.dedup_by_key(|cause| cause.at_ns / *period_ns);
        }
    }
}

/// A server removes files one by one, but that is one drop in a curve.
fn continues_purge(last: &Cause, next: &Cause) -> bool {
    let is_unchanged = |metric| last.after[metric] == next.before[metric];
    next.kind == CauseKind::Purge
        && next.at_ns - last.at_ns <= PURGE_PAUSE_NS_MAX
        && is_unchanged(Metric::WalFiles)
        && is_unchanged(Metric::SnapshotFiles)
}

/// What a server has reported since it was last measured, and what is still under way.
#[derive(Clone, Debug, Default)]
pub(super) struct Detective {
    reported: Vec<StorageChange>,
    /// The sizes before the compaction that is under way.
    before_compaction: Option<Sizes>,
    /// When the last compaction has finished, until the commit that frees its last pages.
    uncommitted_ns: Option<u64>,
    is_out_of_space: bool,
}

/// A server's sizes before and after an event.
pub(super) struct Change<'a> {
    pub(super) at_ns: u64,
    pub(super) before: Option<&'a Sizes>,
    pub(super) after: Option<&'a Reading>,
    pub(super) boots: u32,
    pub(super) servers: usize,
}

impl Detective {
    pub(super) fn hear(&mut self, change: StorageChange) {
        self.reported.push(change);
    }

    pub(super) fn explain(&mut self, change: &Change<'_>, causes: &mut Causes) {
        let Change { at_ns, boots, servers, .. } = *change;
        let mut add = |kind, before: &Sizes, after: &Sizes| {
            causes.push(&Cause { kind, at_ns, before: *before, after: *after }, servers);
        };
        let (before, reading) = match (change.before, change.after) {
            (Some(before), Some(reading)) => (before, reading),
            (before, after) => {
                if let Some(before) = before {
                    add(CauseKind::Crash, before, &Sizes::default());
                } else if let Some(reading) = after.filter(|_| boots > 1) {
                    add(CauseKind::Restart, &replayed(reading), &reading.sizes);
                }
                let is_out_of_space = after.is_some_and(|reading| reading.is_out_of_space);
                *self = Detective { is_out_of_space, ..Detective::default() };
                return;
            }
        };
        let after = &reading.sizes;
        let falls = |metric| after[metric] < before[metric];
        if self.reported.contains(&StorageChange::SnapshotInstalled) {
            add(CauseKind::Install, before, after);
            self.before_compaction = None;
            self.uncommitted_ns = None;
        } else {
            if self.reported.contains(&StorageChange::SnapshotSaved) {
                add(CauseKind::Snapshot, before, after);
            } else if falls(Metric::ReplayEntries) {
                add(CauseKind::Truncation, before, after);
            } else if falls(Metric::RaftLogEntries) {
                add(CauseKind::LogCompaction, before, after);
            }
            if falls(Metric::DbBytes) {
                add(CauseKind::Defragmentation, before, after);
            }
            if falls(Metric::Znodes) {
                add(CauseKind::Deletion, before, after);
            }
        }
        if falls(Metric::WalFiles) || falls(Metric::SnapshotFiles) {
            add(CauseKind::Purge, before, after);
        }
        if reading.is_out_of_space && !self.is_out_of_space {
            add(CauseKind::Quota, before, after);
        }
        self.is_out_of_space = reading.is_out_of_space;
        if self.reported.contains(&StorageChange::KeysCompacted) {
            add(CauseKind::Compaction, &self.before_compaction.take().unwrap_or(*before), after);
            self.uncommitted_ns = Some(at_ns);
        } else if reading.is_compacting {
            self.before_compaction.get_or_insert(*before);
        } else if after[Metric::DbInUseBytes] != before[Metric::DbInUseBytes] {
            self.await_last_commit(at_ns, after, causes);
        }
        self.reported.clear();
    }

    /// A compaction finishes in memory. Its last pages become free with the next commit, so its mark moves there.
    fn await_last_commit(&mut self, at_ns: u64, sizes: &Sizes, causes: &mut Causes) {
        let Some(finished_ns) = self.uncommitted_ns.take() else { return };
        let Some(OfKind { list, .. }) = causes.of_kind(CauseKind::Compaction) else { return };
        let last = Arc::make_mut(list).last_mut().filter(|cause| cause.at_ns == finished_ns);
        if let Some(cause) = last
            && sizes[Metric::DbInUseBytes] < cause.after[Metric::DbInUseBytes]
        {
            *cause = Cause { at_ns, after: *sizes, ..*cause };
        }
    }
}

/// Returns the sizes of what a server has replayed at its start.
fn replayed(reading: &Reading) -> Sizes {
    let again = (reading.sizes[Metric::ReplayEntries], reading.sizes[Metric::ReplayBytes]);
    let mut sizes = Sizes::default();
    (sizes[Metric::ReplayEntries], sizes[Metric::ReplayBytes]) = reading.replayed.unwrap_or(again);
    sizes
}
