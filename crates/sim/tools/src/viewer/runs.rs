//! Finds and splits runs of entries by bisection, so that the time does not grow with the length of a log.

use sim::view::{Entries, EntryRun};

/// Splits ascending positions at their gaps. Returns the first and last of each run.
pub(super) fn runs(count: usize, position: &dyn Fn(usize) -> u64) -> Vec<(u64, u64)> {
    let mut runs = Vec::new();
    let mut start = 0;
    while start < count {
        let first = position(start);
        let follows = |step: u64| {
            let at = start + usize::try_from(step).expect("it is below the count");
            position(at).checked_sub(first) == Some(step)
        };
        let length = first_failing(1, (count - start - 1) as u64, &follows);
        runs.push((first, first + (length - 1)));
        start += usize::try_from(length).expect("it is at most the count");
    }
    runs
}

/// Returns the first number from `low` to `high` for which a condition fails, or else the one after `high`. The condition
/// must fail for all later numbers too.
pub(super) fn first_failing(mut low: u64, high: u64, holds: &dyn Fn(u64) -> bool) -> u64 {
    let mut end = high.saturating_add(1);
    while low < end {
        let middle = low.midpoint(end - 1);
        if holds(middle) {
            low = middle + 1;
        } else {
            end = middle;
        }
    }
    low
}

/// Marks the end of each run, from the first position and term for which a condition fails.
pub(super) fn mark_tails(
    entries: &mut Entries,
    holds: &dyn Fn(u64, u64) -> bool,
    mark: fn(&mut EntryRun),
) {
    for run in std::mem::take(&mut entries.runs) {
        if holds(run.last, run.term) {
            entries.runs.push(run);
            continue;
        }
        let first = first_failing(run.first, run.last, &|position| holds(position, run.term));
        if first > run.first {
            entries.runs.push(EntryRun { last: first - 1, ..run });
        }
        let mut tail = EntryRun { first, ..run };
        mark(&mut tail);
        entries.runs.push(tail);
    }
}
