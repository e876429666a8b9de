//! `quorarium shrink FILE.scn --seed N`: finds a smaller scenario that violates the same invariant.
//!
//! The scenario goes to standard output with its link in a final comment, so the output is a valid scenario. With
//! `--out`, the scenario goes to a file and only the link is printed.

use std::io::IsTerminal as _;
use std::io::Write as _;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::{Duration, Instant};

use serde::Serialize;
use sim::check::Invariant;
use sim::link::Link;
use sim::scenario::Scenario;
use sim_tools::seed_search;
use sim_tools::shrink::Shrink;

use crate::failure::Failure;
use crate::link::Consent;
use crate::output::{Output, progress, warn};
use crate::scenario_file::{check_not_input, read_scenario};
use crate::{bugs, link, violation};

#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    /// Scenario file.
    #[arg(value_name = "FILE.scn")]
    file: PathBuf,
    /// Override the scenario's seed.
    #[arg(long, value_name = "N")]
    seed: Option<u64>,
    /// Inject a bug listed by `quorarium bugs` (repeatable).
    #[arg(long, value_name = "ID")]
    bug: Vec<String>,
    /// Invariant that must stay violated, by ID or name [default: the first one violated].
    #[arg(long, value_name = "INVARIANT")]
    invariant: Option<String>,
    /// Stop after this many runs.
    #[arg(long, value_name = "N", default_value_t = 2_000)]
    runs: u32,
    /// Write the scenario to this file, and print only its link.
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
    #[command(flatten)]
    consent: Consent,
    /// Print JSON.
    #[arg(long)]
    json: bool,
}

/// What `--json` prints.
#[derive(Serialize)]
struct Report {
    scenario: String,
    /// Missing if the scenario is too long for a link, or if the link is withheld.
    #[serde(skip_serializing_if = "Option::is_none")]
    link: Option<String>,
    promise: &'static str,
    /// Total number of lines in the scenario text.
    lines: usize,
    servers: u32,
    seed: u64,
    runs: u32,
    /// Whether `--runs` ended the search.
    stopped_early: bool,
}

pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode, Failure> {
    let mut scenario = read_scenario(&arguments.file)?;
    check_not_input(arguments.out.as_deref(), &arguments.file)?;
    if let Some(seed) = arguments.seed {
        scenario.cluster.seed = seed;
    }
    let scenario = seed_search::with_bugs(&scenario, &bugs::parse(&arguments.bug)?);
    let parse = |word| violation::parse_invariant("--invariant", word);
    let promise = arguments.invariant.as_deref().map(parse).transpose()?;
    let mut shrink = Shrink::new(&scenario, promise).ok_or_else(|| {
        let what = promise.map_or("any invariant", Invariant::id);
        let (file, seed) = (arguments.file.display(), scenario.cluster.seed);
        let problem = format!("the run with seed {seed} does not violate {what}");
        Failure::Usage(format!("{file}: {problem}; find a failing seed with `hunt`"))
    })?;
    let stopped_early = search(&mut shrink, arguments.runs);
    let report = Report::of(&shrink, stopped_early, arguments.consent.allows(&scenario));
    if let Some(path) = &arguments.out {
        let failure = |error| Failure::Write { path: path.clone(), error };
        let mut file = ::serve::private_file::create(path).map_err(failure)?;
        file.write_all(shrink.scenario().to_string().as_bytes()).map_err(failure)?;
    } else if report.scenario != shrink.scenario().to_string() {
        warn("the scenario omits the messages of its calls; pass --out FILE to get one that runs");
    }
    report.write(arguments)?;
    Ok(ExitCode::SUCCESS)
}

/// Shrinks until no step is left or the run limit is reached. Returns whether the limit ended the search.
fn search(shrink: &mut Shrink, runs: u32) -> bool {
    let mut shown = std::io::stderr().is_terminal().then(Instant::now);
    let mut goes_on = true;
    while goes_on && shrink.runs() < runs {
        // Skip a candidate that panics. The next step continues after it.
        goes_on = catch_unwind(AssertUnwindSafe(|| shrink.step())).unwrap_or(true);
        if let Some(shown) =
            shown.as_mut().filter(|shown| shown.elapsed() > Duration::from_millis(200))
        {
            *shown = Instant::now();
            let lines = shrink.scenario().to_string().lines().count();
            progress(&format!("{} runs, {lines} lines ", shrink.runs()));
        }
    }
    if shown.is_some() {
        progress("");
    }
    goes_on
}

impl Report {
    fn of(shrink: &Shrink, stopped_early: bool, is_allowed: bool) -> Report {
        let scenario: &Scenario = shrink.scenario();
        let (text, link) = if is_allowed {
            let link = Link::new(scenario.clone(), 0, None, String::new()).encode();
            (scenario.to_string(), link.map_err(|error| link::why_none(&error)))
        } else {
            (format!("{scenario:#}"), Err(link::WITHHELD.to_owned()))
        };
        Report {
            link: link.inspect_err(|why| warn(why)).ok(),
            promise: shrink.invariant().id(),
            lines: text.lines().count(),
            servers: scenario.cluster.nodes,
            seed: scenario.cluster.seed,
            runs: shrink.runs(),
            stopped_early,
            scenario: text,
        }
    }

    fn write(&self, arguments: &Arguments) -> Result<(), Failure> {
        let mut output = Output::new();
        if arguments.json {
            output.json(self)?;
        } else if arguments.out.is_some() {
            self.link.iter().try_for_each(|link| output.line(link))?;
        } else {
            output.raw(self.scenario.as_bytes())?;
            self.link.iter().try_for_each(|link| output.line(&format!("# {link}")))?;
        }
        output.finish()?;
        if self.stopped_early && !arguments.json {
            warn(format_args!(
                "stopped after {} runs; a higher --runs may shrink it further",
                self.runs
            ));
        }
        Ok(())
    }
}
