//! `quorarium hunt FILE.scn --seeds A..B`: runs a scenario once per seed, on all cores, to find invariant violations
//! and unmet expectations.
//!
//! The output lists the failing seeds in order (every seed with `--every-seed`), then a summary. `--merge` combines the
//! JSON output of several shards. Progress goes to standard error if that is a terminal.
//!
//! A panic is reported for its seed, with the panic message, and the search continues. Runs share no state that a panic
//! could corrupt.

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

use sim::check::Invariant;
use sim::scenario::Scenario;
use sim_tools::seed_search;
use sim_tools::seed_search::{Fork, Run};

use self::line::Line;
use self::seeds::Seeds;
use self::summary::Summary;
use crate::failure::Failure;
use crate::link::Consent;
use crate::output::{self, Output};
use crate::scenario_file::read_scenario;
use crate::{bugs, violation};

#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    /// Scenario file.
    #[arg(value_name = "FILE.scn", required_unless_present = "merge")]
    file: Option<PathBuf>,
    /// Run the seeds from A up to, but not including, B.
    #[arg(long, value_name = "A..B", required_unless_present = "merge")]
    seeds: Option<Seeds>,
    /// Combine the --json output of several searches instead of running seeds.
    #[arg(long, value_name = "FILE", num_args = 1.., conflicts_with_all = ["file", "seeds", "from", "jobs", "bug", "check", "stop_at_first", "ranges", "every_seed"])]
    merge: Vec<PathBuf>,
    /// Use the scenario's own seed up to this event number, and each searched seed after it.
    #[arg(long, value_name = "EVENT")]
    from: Option<u64>,
    /// Number of parallel runs [default: one per core].
    #[arg(long, value_name = "N")]
    jobs: Option<NonZeroUsize>,
    /// Inject a bug listed by `quorarium bugs` (repeatable).
    #[arg(long, value_name = "ID")]
    bug: Vec<String>,
    /// Count only violations of this invariant, and end each run at the violation (repeatable). Panics are still
    /// reported.
    #[arg(long, value_name = "INVARIANT")]
    check: Vec<String>,
    /// Stop at the first failing seed.
    #[arg(long)]
    stop_at_first: bool,
    /// Split the seeds into N ranges, and report how many seeds it takes to find a failure (median and 95th
    /// percentile).
    #[arg(long, value_name = "N")]
    ranges: Option<NonZeroU32>,
    /// Also print passing seeds, for example to compare fingerprints between searches.
    #[arg(long)]
    every_seed: bool,
    #[command(flatten)]
    consent: Consent,
    /// Print JSON lines.
    #[arg(long)]
    json: bool,
}

/// The function that runs one seed.
type Runner = fn(&Scenario, u64, &[Invariant]) -> Run;

/// Returns the point at which the runs diverge, if `--from` is given.
fn fork(
    arguments: &Arguments,
    scenario: &Scenario,
    seeds: &Range<u64>,
) -> Result<Option<Fork>, Failure> {
    let Some(event) = arguments.from else { return Ok(None) };
    if seeds.start == 0 || seeds.end > 1 << 32 {
        let usage = "--seeds: with --from, the range must be within 1..4294967296";
        return Err(Failure::Usage(usage.to_owned()));
    }
    let ends = || Failure::Usage(format!("--from {event}: the run ends before this event"));
    Fork::new(scenario, event).map(Some).ok_or_else(ends)
}

/// The result of one seed.
struct Outcome {
    seed: u64,
    /// The run, or the panic message.
    run: Result<Run, String>,
}

/// State shared by the worker threads.
struct Shared {
    runner: Runner,
    scenario: Scenario,
    fork: Option<Fork>,
    checks: Vec<Invariant>,
    seeds: Range<u64>,
    next: AtomicU64,
    /// The first seed that no longer needs to run.
    end: AtomicU64,
    stop_at_first: bool,
    every_seed: bool,
    consent: Consent,
    busy_nanos: AtomicU64,
    is_over: AtomicBool,
}

pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode, Failure> {
    let (Some(file), Some(Seeds(seeds))) = (&arguments.file, arguments.seeds.clone()) else {
        return merge::run(&arguments.merge, arguments.json, arguments.consent).map(exit_code);
    };
    let scenario = read_scenario(file)?;
    let scenario = seed_search::with_bugs(&scenario, &bugs::parse(&arguments.bug)?);
    let is_clean = match arguments.ranges {
        None => hunt_in(arguments, &scenario, seeds)?.is_clean(),
        Some(ranges) => {
            let ranges = ranges::split(&seeds, ranges).ok_or_else(|| {
                Failure::Usage(format!(
                    "--ranges {ranges}: --seeds must have at least one seed per range"
                ))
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

/// Runs the seeds on the requested number of threads and prints the results.
fn hunt_in(
    arguments: &Arguments,
    scenario: &Scenario,
    seeds: Range<u64>,
) -> Result<Summary, Failure> {
    let shared = Shared {
        runner: seed_search::run,
        scenario: scenario.clone(),
        fork: fork(arguments, scenario, &seeds)?,
        checks: parse_checks(&arguments.check)?,
        next: AtomicU64::new(seeds.start),
        end: AtomicU64::new(seeds.end),
        seeds,
        stop_at_first: arguments.stop_at_first || arguments.ranges.is_some(),
        every_seed: arguments.every_seed,
        consent: arguments.consent,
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
    /// Whether a seed counts as failing. With `--check`, only violations of the selected invariants count.
    fn fails(&self, outcome: &Outcome) -> bool {
        match &outcome.run {
            Ok(run) => {
                let counts = |promise: &Invariant| match self.checks.as_slice() {
                    [] => !run.announced.contains(promise),
                    wanted => wanted.contains(promise),
                };
                run.violations.iter().any(|violation| counts(&violation.invariant))
                    || self.checks.is_empty() && !run.unmet.is_empty()
            }
            Err(_) => self.checks.is_empty(),
        }
    }

    /// Returns the output line for a seed, if it has one.
    fn line(&self, outcome: &Outcome, fails: bool) -> Option<Line> {
        match &outcome.run {
            Ok(run) => (self.every_seed || fails)
                .then(|| Line::of(run, &self.scenario_of(run.seed), self.consent)),
            Err(panic) => Some(Line::Panicked { seed: outcome.seed, panic: panic.clone() }),
        }
    }

    /// Returns the scenario that reproduces a seed's run.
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
            let texts = payload.downcast_ref::<String>().map(String::as_str);
            let texts = texts.or_else(|| payload.downcast_ref::<&str>().copied());
            texts.unwrap_or("panic without a message").to_owned()
        });
        Outcome { seed, run }
    }
}

fn of_fork(seed: u64) -> u32 {
    u32::try_from(seed).expect("it was checked before the hunt")
}

/// Runs seeds until none are left.
fn work(shared: &Shared, sender: &Sender<Outcome>) {
    loop {
        let end = shared.end.load(Ordering::Relaxed);
        let behind = |seed: u64| (seed < end).then(|| seed + 1);
        let taken = shared.next.try_update(Ordering::Relaxed, Ordering::Relaxed, behind);
        let Some(seed) = taken.ok().filter(|_| !shared.is_over.load(Ordering::Relaxed)) else {
            return;
        };
        let started = Instant::now();
        let outcome = shared.outcome(seed);
        let nanos = u64::try_from(started.elapsed().as_nanos()).unwrap_or(u64::MAX);
        shared.busy_nanos.fetch_add(nanos, Ordering::Relaxed);
        if shared.stop_at_first && shared.fails(&outcome) {
            // Lower seeds that are already running still finish, so the lowest failing seed is reported.
            shared.end.fetch_min(seed + 1, Ordering::Relaxed);
        }
        if sender.send(outcome).is_err() {
            return;
        }
    }
}

/// Prints the failing seeds in order, then the summary.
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

fn parse_checks(texts: &[String]) -> Result<Vec<Invariant>, Failure> {
    texts.iter().map(|word| violation::parse_invariant("--check", word)).collect()
}

/// The progress line, shown only if standard error is a terminal.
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
    fn runner(scenario: &Scenario, seed: u64, checks: &[Invariant]) -> Run {
        assert!(!seed.is_multiple_of(3), "seed {seed} is one of three");
        let scenario = Scenario { lines: Vec::new(), ..scenario.clone() };
        seed_search::run(&scenario, seed, checks)
    }

    fn hunted(checks: Vec<Invariant>) -> Summary {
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
            consent: Consent::default(),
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
        let summary = hunted(vec![Invariant::R1]);
        assert_eq!((summary.seeds, summary.panicked, summary.failing), (7, 2, 0), "3 and 6");
    }
}
