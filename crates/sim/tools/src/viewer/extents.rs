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
fn fold(own: &mut Extents) {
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
pub(super) fn runs(count: usize, position: &dyn Fn(usize) -> u64) -> Vec<(u64, u64)> {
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_gap_ends_a_run() {
        let positions = [1, 2, 3, 7, 9, 10];
        assert_eq!(runs(positions.len(), &|at| positions[at]), [(1, 3), (7, 7), (9, 10)]);
        assert_eq!(runs(0, &|at| positions[at]), []);
    }

    #[test]
    fn folding_keeps_every_entry_and_the_start_of_a_conflict() {
        let log = (1..=20).map(|at| TermRun { first: at, last: at, terms: (at, at) }).collect();
        let mut own = Extents { log, ..Extents::default() };
        let mut conflicting = Extents { conflict: Some(5), ..own.clone() };
        fold(&mut own);
        fold(&mut conflicting);
        assert_eq!(
            (own.log.len(), own.log[0]),
            (8, TermRun { first: 1, last: 13, terms: (1, 13) })
        );
        assert_eq!((conflicting.log[0].last, conflicting.log[1].first), (4, 5));
    }
}
