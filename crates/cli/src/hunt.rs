//! `quorarium hunt FILE.scn --seeds A..B`: one run a seed, on all cores, in search of a broken
//! promise or an expectation of the scenario that is not met.
//!
//! Standard output has a JSON line for each seed that failed (with `--every-seed` for each), by
//! seed, and a summary at the end; the outputs of shards can be put together. Progress goes to
//! standard error when that is a terminal.
//!
//! A run that panics is a failure of its own, with the words of the panic; the hunt goes on. Runs
//! share nothing that a panic could leave half done.
//!
//! `--merge FILES` adds such outputs up.

mod line;
mod merge;
mod ranges;
mod seeds;
mod summary;

use std::collections::BTreeMap;
use std::io::IsTerminal as _;
use std::num::{NonZeroU32, NonZeroUsize};
use std::ops::Range;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::thread;
use std::time::{Duration, Instant};

use sim::check::Promise;
use sim::hunt::{self, Fork, Run};
use sim::scenario::Scenario;

use self::line::Line;
use self::seeds::Seeds;
use self::summary::Summary;
use crate::bugs;
use crate::failure::Failure;
use crate::output::{self, Output};
use crate::scenario_file::read_scenario;

/// Arguments of `hunt`.
#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    /// The scenario
    #[arg(value_name = "FILE.scn", required_unless_present = "merge")]
    file: Option<PathBuf>,
    /// Seeds from A up to but not including B
    #[arg(long, value_name = "A..B", required_unless_present = "merge")]
    seeds: Option<Seeds>,
    /// Adds up what hunts of other seeds printed with --json, and runs nothing
    #[arg(long, value_name = "FILE", num_args = 1.., conflicts_with_all = ["file", "seeds", "from", "jobs", "bug", "check", "stop_at_first", "ranges", "every_seed"])]
    merge: Vec<PathBuf>,
    /// Plays the scenario with its own chance up to this event, and from there on with that of each seed
    #[arg(long, value_name = "EVENT")]
    from: Option<u64>,
    /// Runs at a time; as many as there are cores unless said
    #[arg(long, value_name = "N")]
    jobs: Option<NonZeroUsize>,
    /// Switches a known bug on; see `quorarium bugs`
    #[arg(long, value_name = "ID")]
    bug: Vec<String>,
    /// Counts only seeds that break this promise; runs end there. Panics are reported all the same
    #[arg(long, value_name = "CHECK")]
    check: Vec<String>,
    /// Stops when a seed has failed: no later seed is begun
    #[arg(long)]
    stop_at_first: bool,
    /// Splits the seeds into N ranges, stops in each at the first that fails, and tells how many
    /// seeds that took: the median and the 95th percentile
    #[arg(long, value_name = "N")]
    ranges: Option<NonZeroU32>,
    /// Also tells of seeds that did not fail: two runs of the same seeds must say the same
    #[arg(long)]
    every_seed: bool,
    /// JSON lines, also of the summary
    #[arg(long)]
    json: bool,
}

/// How one seed is run.
type Runner = fn(&Scenario, u64, &[Promise]) -> Run;

/// Where the runs of all seeds part, if that is not the beginning.
fn fork(
    arguments: &Arguments,
    scenario: &Scenario,
    seeds: &Range<u64>,
) -> Result<Option<Fork>, Failure> {
    let Some(event) = arguments.from else { return Ok(None) };
    if seeds.start == 0 || seeds.end > 1 << 32 {
        let usage = "--seeds: with --from there are the seeds 1..4294967296";
        return Err(Failure::Usage(usage.to_owned()));
    }
    let ends = || Failure::Usage(format!("--from {event}: the run ends before"));
    Fork::new(scenario, event).map(Some).ok_or_else(ends)
}

/// What came of one seed.
struct Outcome {
    seed: u64,
    /// The run, or the words of the panic that ended it.
    run: Result<Run, String>,
}

/// What all threads need.
struct Shared {
    runner: Runner,
    scenario: Scenario,
    fork: Option<Fork>,
    checks: Vec<Promise>,
    seeds: Range<u64>,
    next: AtomicU64,
    /// Seeds from here on need not be run.
    end: AtomicU64,
    stop_at_first: bool,
    every_seed: bool,
    busy_nanos: AtomicU64,
    is_over: AtomicBool,
}

pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode, Failure> {
    let (Some(file), Some(Seeds(seeds))) = (&arguments.file, arguments.seeds.clone()) else {
        return merge::run(&arguments.merge, arguments.json).map(exit_code);
    };
    let scenario = read_scenario(file)?;
    let scenario = hunt::with_bugs(&scenario, &bugs::parse(&arguments.bug)?);
    let is_clean = match arguments.ranges {
        None => hunt_in(arguments, &scenario, seeds)?.is_clean(),
        Some(ranges) => {
            let ranges = ranges::split(&seeds, ranges).ok_or_else(|| {
                Failure::Usage(format!("--ranges {ranges}: there are fewer seeds than that"))
            })?;
            let hunts = ranges.into_iter().map(|seeds| hunt_in(arguments, &scenario, seeds));
            let hunts: Vec<Summary> = hunts.collect::<Result<_, _>>()?;
            ranges::report(&hunts, arguments.json)?;
            hunts.iter().all(Summary::is_clean)
        }
    };
    Ok(exit_code(is_clean))
}

fn exit_code(is_clean: bool) -> ExitCode {
    if is_clean { ExitCode::SUCCESS } else { ExitCode::from(1) }
}

/// Runs these seeds on as many threads as are wanted, and tells of them.
fn hunt_in(
    arguments: &Arguments,
    scenario: &Scenario,
    seeds: Range<u64>,
) -> Result<Summary, Failure> {
    let shared = Shared {
        runner: hunt::run,
        scenario: scenario.clone(),
        fork: fork(arguments, scenario, &seeds)?,
        checks: parse_checks(&arguments.check)?,
        next: AtomicU64::new(seeds.start),
        end: AtomicU64::new(seeds.end),
        seeds,
        stop_at_first: arguments.stop_at_first || arguments.ranges.is_some(),
        every_seed: arguments.every_seed,
        busy_nanos: AtomicU64::new(0),
        is_over: AtomicBool::new(false),
    };
    let cores = thread::available_parallelism().map_or(1, NonZeroUsize::get);
    let jobs = arguments.jobs.map_or(cores, NonZeroUsize::get);
    let (sender, receiver) = channel();
    thread::scope(|scope| {
        for _ in 0..jobs {
            let (sender, shared) = (sender.clone(), &shared);
            scope.spawn(move || work(shared, &sender));
        }
        drop(sender);
        let summary = report(&shared, &receiver, arguments.json);
        shared.is_over.store(true, Ordering::Relaxed);
        summary
    })
}

impl Shared {
    /// Whether a seed counts: in search of certain promises nothing else does, nor a panic.
    fn fails(&self, outcome: &Outcome) -> bool {
        match &outcome.run {
            Ok(run) => {
                let counts = |promise: &Promise| match self.checks.as_slice() {
                    [] => !run.announced.contains(promise),
                    wanted => wanted.contains(promise),
                };
                run.violations.iter().any(|violation| counts(&violation.promise))
                    || self.checks.is_empty() && !run.unmet.is_empty()
            }
            Err(_) => self.checks.is_empty(),
        }
    }

    /// What is reported of a seed, if anything is.
    fn line(&self, outcome: &Outcome, fails: bool) -> Option<Line> {
        match &outcome.run {
            Ok(run) => {
                (self.every_seed || fails).then(|| Line::of(run, &self.scenario_of(run.seed)))
            }
            Err(panic) => Some(Line::Panicked { seed: outcome.seed, panic: panic.clone() }),
        }
    }

    /// The run of a seed as a scenario.
    fn scenario_of(&self, seed: u64) -> Scenario {
        if let Some(fork) = &self.fork {
            fork.scenario(of_fork(seed))
        } else {
            let mut scenario = self.scenario.clone();
            scenario.cluster.seed = seed;
            scenario
        }
    }

    fn outcome(&self, seed: u64) -> Outcome {
        let run = || match &self.fork {
            Some(fork) => fork.run(of_fork(seed), &self.checks),
            None => (self.runner)(&self.scenario, seed, &self.checks),
        };
        let run = catch_unwind(AssertUnwindSafe(run)).map_err(|payload| {
            let words = payload.downcast_ref::<String>().map(String::as_str);
            let words = words.or_else(|| payload.downcast_ref::<&str>().copied());
            words.unwrap_or("a panic without words").to_owned()
        });
        Outcome { seed, run }
    }
}

fn of_fork(seed: u64) -> u32 {
    u32::try_from(seed).expect("it was checked before the hunt")
}

/// Takes seeds until there are none.
fn work(shared: &Shared, sender: &Sender<Outcome>) {
    loop {
        let end = shared.end.load(Ordering::Relaxed);
        let behind = |seed: u64| (seed < end).then(|| seed + 1);
        let taken = shared.next.fetch_update(Ordering::Relaxed, Ordering::Relaxed, behind);
        let Some(seed) = taken.ok().filter(|_| !shared.is_over.load(Ordering::Relaxed)) else {
            return;
        };
        let started = Instant::now();
        let outcome = shared.outcome(seed);
        let nanos = u64::try_from(started.elapsed().as_nanos()).unwrap_or(u64::MAX);
        shared.busy_nanos.fetch_add(nanos, Ordering::Relaxed);
        if shared.stop_at_first && shared.fails(&outcome) {
            // Earlier seeds that others have begun are finished, so that the first is the first.
            shared.end.fetch_min(seed + 1, Ordering::Relaxed);
        }
        if sender.send(outcome).is_err() {
            return;
        }
    }
}

/// Writes what fails, seed by seed in their order, and the summary.
fn report(
    shared: &Shared,
    receiver: &Receiver<Outcome>,
    is_json: bool,
) -> Result<Summary, Failure> {
    let started = Instant::now();
    let mut output = Output::new();
    let mut summary = Summary::default();
    let mut waiting = BTreeMap::new();
    let mut next = shared.seeds.start;
    let mut progress = Progress::new(shared.seeds.end - shared.seeds.start);
    for outcome in receiver {
        waiting.insert(outcome.seed, outcome);
        while let Some(outcome) = waiting.remove(&next) {
            next += 1;
            if next <= shared.end.load(Ordering::Relaxed) {
                let fails = shared.fails(&outcome);
                summary.take(outcome.seed, fails, outcome.run.as_ref().ok());
                if let Some(line) = shared.line(&outcome, fails) {
                    line.write(is_json, &mut output)?;
                }
            }
            progress.show(&summary);
        }
        if output.is_closed() && !summary.is_clean() {
            break;
        }
    }
    let busy = Duration::from_nanos(shared.busy_nanos.load(Ordering::Relaxed));
    summary.seconds = started.elapsed().as_secs_f64();
    summary.set_busy_hours(busy.as_secs_f64() / 3600.0);
    summary.ran = vec![Seeds(shared.seeds.start..shared.seeds.start + summary.seeds)];
    progress.end();
    summary.write(is_json, &mut output)?;
    output.finish()?;
    Ok(summary)
}

fn parse_checks(words: &[String]) -> Result<Vec<Promise>, Failure> {
    let find = |word: &String| {
        let usage = || Failure::Usage(format!("--check {word}: there is no such check"));
        Promise::find(word).ok_or_else(usage)
    };
    words.iter().map(find).collect()
}

/// A line that is written over, when somebody sees it.
struct Progress {
    total: u64,
    shown: Option<Instant>,
}

impl Progress {
    fn new(total: u64) -> Progress {
        let shown = std::io::stderr().is_terminal().then(Instant::now);
        Progress { total, shown }
    }

    fn show(&mut self, summary: &Summary) {
        let Some(shown) = &mut self.shown else { return };
        if shown.elapsed() > Duration::from_millis(200) {
            *shown = Instant::now();
            let Summary { seeds, failing, .. } = summary;
            output::progress(&format!("{seeds} of {} seeds, {failing} failing ", self.total));
        }
    }

    fn end(&self) {
        if self.shown.is_some() {
            output::progress("");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Every third run panics.
    fn runner(scenario: &Scenario, seed: u64, checks: &[Promise]) -> Run {
        assert!(!seed.is_multiple_of(3), "seed {seed} is one of three");
        let scenario = Scenario { lines: Vec::new(), ..scenario.clone() };
        hunt::run(&scenario, seed, checks)
    }

    fn hunted(checks: Vec<Promise>) -> Summary {
        let scenario = Scenario::parse("cluster etcd nodes=3 seed=1\n").expect("a scenario");
        let seeds = 1..8;
        let shared = Shared {
            runner,
            scenario,
            fork: None,
            checks,
            next: AtomicU64::new(seeds.start),
            end: AtomicU64::new(seeds.end),
            seeds,
            stop_at_first: false,
            every_seed: false,
            busy_nanos: AtomicU64::new(0),
            is_over: AtomicBool::new(false),
        };
        let (sender, receiver) = channel();
        work(&shared, &sender);
        drop(sender);
        report(&shared, &receiver, true).expect("standard output is there")
    }

    #[test]
    fn a_run_that_panics_fails_and_the_hunt_goes_on() {
        let summary = hunted(Vec::new());
        assert_eq!((summary.seeds, summary.panicked, summary.failing), (7, 2, 2), "3 and 6");
        assert_eq!(summary.first, Some(3), "the first of them");
        assert_eq!(summary.looked.get("R1"), Some(&5), "in the runs that ended somebody led");
        assert_eq!(summary.looked.get("L1"), None, "there was no lease");
    }

    #[test]
    fn a_panic_is_no_find_of_a_promise_and_is_counted_all_the_same() {
        let summary = hunted(vec![Promise::R1]);
        assert_eq!((summary.seeds, summary.panicked, summary.failing), (7, 2, 0), "3 and 6");
    }
}
