//! Builds the comparison of all servers: what each has of the log, and how that differs from the leader's.

use sim::view::{Extents, FileRun, TermRun};
use sim::world::World;

use super::engine::{Caches, Views};

/// The most runs in a log, and in its files.
const RUNS_MAX: usize = 8;

pub(super) fn of_all(caches: &mut Caches, world: &World) -> Vec<Extents> {
    let views = Views::of(world.spec());
    let machines = world.machines().iter();
    let mut all: Vec<Extents> =
        machines.map(|machine| (views.extents)(caches, world.checks(), machine)).collect();
    let leading = world.leader().map(|leader| all[leader.index()].clone());
    for (own, machine) in all.iter_mut().zip(world.machines()) {
        if let Some(leading) = &leading
            && machine.has_log()
            && !world.is_outside(machine.node())
        {
            (views.compare)(own, leading);
        }
        fold(own);
    }
    all
}

/// Joins the oldest runs. A conflict's run stays apart, so that it is not drawn wider than it is.
pub fn fold(own: &mut Extents) {
    let agreed = own.log.partition_point(|run| own.conflict.is_none_or(|first| run.last < first));
    let last = own.log.len().saturating_sub(RUNS_MAX).min(agreed.saturating_sub(1));
    if last > 0 {
        let TermRun { first, terms: (term, _), .. } = own.log[0];
        own.log.drain(..last);
        own.log[0] = TermRun { first, terms: (term, own.log[0].terms.1), ..own.log[0] };
    }
    let last = own.files.len().saturating_sub(RUNS_MAX);
    if last > 0 {
        let files = own.files[..=last].chunk_by(|one, next| one.name == next.name).count() as u64;
        let first = own.files[0].first;
        own.files.drain(..last);
        own.files[0] = FileRun { first, files, ..own.files[0].clone() };
    }
}

/// Splits ascending positions at their gaps, without visiting them all. Returns the first and last of each run.
pub fn runs(count: usize, position: &dyn Fn(usize) -> u64) -> Vec<(u64, u64)> {
    let (mut runs, mut start) = (Vec::new(), 0);
    while start < count {
        let first = position(start);
        let (mut low, mut high) = (start, count - 1);
        while low < high {
            let middle = low.midpoint(high + 1);
            if position(middle).checked_sub(first) == Some((middle - start) as u64) {
                low = middle;
            } else {
                high = middle - 1;
            }
        }
        runs.push((first, position(low)));
        start = low + 1;
    }
    runs
}

/// Describes the entries of one file.
pub(super) fn in_file(name: &str, runs: Vec<(u64, u64)>) -> Vec<FileRun> {
    let run = |(first, last)| FileRun { first, last, name: name.to_owned(), files: 1 };
    runs.into_iter().map(run).collect()
}
