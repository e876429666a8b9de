//! `quorarium run FILE.scn`: runs one scenario and checks its expectations and invariants, or judges a challenge.

mod challenge;
pub(crate) mod debrief;
mod incidents;
mod metrics_file;
mod sizes;
mod summary;

use std::path::PathBuf;
use std::process::ExitCode;

use sim::link::{Link, LinkError};
use sim::scenario::{Challenge, Scenario, Statement, parse_time};
use sim::{Action, World};
use sim_tools::challenge::Attempt;
use sim_tools::seed_search;
use sim_tools::transcript::Transcript;
use terminal::exercise;

pub(crate) use self::challenge::Verdict;
pub(crate) use self::incidents::Incident;
use self::incidents::Incidents;
use self::metrics_file::MetricsFile;
pub(crate) use self::sizes::FinalSizes;
pub(crate) use self::summary::Summary;
use crate::failure::Failure;
use crate::link::Consent;
use crate::long_file::LongFile;
use crate::output::Output;
use crate::report::Report;
use crate::scenario_file::{
    check_not_input, is_same_file, read_scenario_or_challenge, scenario_of_link,
};
use crate::trace::{Form, TraceFile};
use crate::{bugs, node_disk, violation};

/// With more actions of external clients, the text has a summary of their responses.
const LISTED_MAX: usize = 1_000;

#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    /// Scenario file, link, or the name of a challenge or exercise of the course, such as take-the-lead.
    #[arg(value_name = "FILE.scn")]
    file: PathBuf,
    /// For a challenge, judge the moves in this link instead of the file's solution.
    #[arg(long, value_name = "LINK")]
    attempt: Option<String>,
    /// Override the scenario's seed.
    #[arg(long, value_name = "N")]
    seed: Option<u64>,
    /// Inject a bug listed by `quorarium bugs` (repeatable).
    #[arg(long, value_name = "ID")]
    bug: Vec<String>,
    /// Stop at this virtual time, such as 10s.
    #[arg(long, value_name = "T")]
    until: Option<String>,
    /// Write every event to this file.
    #[arg(long, value_name = "OUT")]
    trace: Option<PathBuf>,
    /// Trace file format.
    #[arg(long, value_name = "FORM", value_enum, default_value_t, requires = "trace")]
    trace_form: Form,
    /// Write each server's sizes over time to this file.
    #[arg(long, value_name = "FILE.csv")]
    metrics: Option<PathBuf>,
    #[command(flatten)]
    node: node_disk::NodeDisk,
    /// List every response to an external client, even in a long recording.
    #[arg(long)]
    all: bool,
    #[command(flatten)]
    consent: Consent,
    /// Print JSON.
    #[arg(long)]
    json: bool,
}

pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode, Failure> {
    let linked = arguments.linked()?;
    let name = if linked.is_some() { "link".into() } else { arguments.file.display().to_string() };
    let built_in = linked.or_else(|| challenge::built_in(&arguments.file));
    let long = if built_in.is_some() { None } else { LongFile::open(&arguments.file)? };
    let known = built_in.or_else(|| Some(long.as_ref()?.outline.clone()));
    let mut scenario = known.map_or_else(|| read_scenario_or_challenge(&arguments.file), Ok)?;
    check_not_input(arguments.trace.as_deref(), &arguments.file)?;
    check_not_input(arguments.metrics.as_deref(), &arguments.file)?;
    let played = challenge::played(&scenario, arguments.attempt.as_deref())?;
    if let Some(seed) = arguments.seed {
        scenario.cluster.seed = seed;
    }
    scenario = seed_search::with_bugs(&scenario, &bugs::parse(&arguments.bug)?);
    let verdict = arguments.play(&mut scenario, played)?;
    let until_ns = arguments.until_ns(&scenario)?;
    let exported = arguments.node.exported(&scenario)?;
    let is_summarized =
        long.is_some() || !arguments.json && external_actions(&scenario) > LISTED_MAX;
    // Creating the trace file empties it, so every other check comes first.
    let metrics = arguments.metrics_file()?;
    let mut observer = Observer {
        transcript: Transcript::default(),
        summary: (is_summarized && !arguments.all).then(Summary::default),
        incidents: Incidents::new(&scenario, arguments.all),
        trace: arguments.trace_file(&scenario)?,
    };
    let world = simulate(&scenario, long.as_ref(), until_ns, &mut observer)?;
    let Observer { transcript, summary, incidents, trace } = observer;
    trace.map(TraceFile::finish).transpose().map_err(|error| arguments.trace_failure(error))?;
    if let Some(file) = metrics {
        file.write(&world.metrics().expect("`run` measures from the first event"))?;
    }
    if let Some(exported) = exported {
        arguments.node.write(&world, exported)?;
    }
    let (incidents, more_incidents) = incidents.finish(&world);
    let mut summary_lines = summary.as_ref().map_or_default(Summary::lines);
    summary_lines.extend(incidents::lines(&incidents, more_incidents));
    let mut report =
        Report::of(&world, &scenario, &transcript, summary, until_ns, arguments.consent);
    (report.challenge, report.incidents, report.more_incidents) =
        (verdict, incidents, more_incidents);
    // A run that was stopped early has not had the time for its notes.
    report.unreached = arguments.until.is_none().then(|| world.unreached_note()).flatten();
    let mut output = Output::new();
    if arguments.json {
        output.json(&report)?;
    } else {
        output.line(&name)?;
        let lines = match &report.challenge {
            // Breaking an invariant can be the goal of a challenge. Scripts read its verdict from the last line.
            Some(verdict) => verdict.lines(),
            None => {
                [transcript.lines(&scenario, &world, until_ns), summary_lines, details(&report)]
                    .concat()
            }
        };
        lines.iter().try_for_each(|line| output.line(line))?;
    }
    output.finish()?;
    Ok(if report.is_well() { ExitCode::SUCCESS } else { ExitCode::from(1) })
}

/// Returns the last lines of the text: what went wrong, and the sizes.
fn details(report: &Report) -> Vec<String> {
    let violations = report.violations().iter().flat_map(violation::Row::lines);
    let unreached =
        report.unreached.iter().map(|note| format!("  ✗ {}", note.say().into_english()));
    violations.chain(unreached).chain(report.sizes.lines()).collect()
}

impl Arguments {
    /// Returns the scenario of a link that is given in place of a file.
    fn linked(&self) -> Result<Option<Scenario>, Failure> {
        let text = self.file.to_str().filter(|text| Link::is_meant(text) && !self.file.exists());
        match text.map(Link::decode) {
            // It is the name of a missing file.
            None | Some(Err(LinkError::NotALink)) => Ok(None),
            Some(link) => Ok(Some(scenario_of_link(link?))),
        }
    }

    /// Replaces a challenge with the run of the moves that were played, and judges them.
    fn play(
        &self,
        scenario: &mut Scenario,
        played: Option<Challenge>,
    ) -> Result<Option<Verdict>, Failure> {
        let Some(played) = played else { return Ok(None) };
        if self.until.is_some() {
            return Err(Failure::Usage("--until: a challenge ends with its last move".into()));
        }
        if played.shell.is_some() {
            scenario.challenge = Some(Box::new(played));
            let mut attempt = exercise::Attempt::new(scenario)
                .map_err(|why| Failure::Usage(why.into_english()))?;
            attempt.check();
            *scenario = attempt.world().recorded();
            return Ok(Some(Verdict::of_exercise(&attempt.view())));
        }
        let attempt = Attempt::new(scenario, &played.moves, false);
        let attempt = attempt.map_err(|error| Failure::Usage(error.to_string()))?;
        let verdict = Verdict::of(&attempt);
        *scenario = attempt.run;
        Ok(Some(verdict))
    }

    fn until_ns(&self, scenario: &Scenario) -> Result<u64, Failure> {
        let Some(text) = &self.until else { return Ok(scenario.ends_ns()) };
        let usage =
            || Failure::Usage(format!("--until {text}: expected a time such as 10s, at most 720h"));
        parse_time(text).ok_or_else(usage)
    }

    fn metrics_file(&self) -> Result<Option<MetricsFile>, Failure> {
        let Some(path) = &self.metrics else { return Ok(None) };
        let file = MetricsFile::open(path)?;
        // Only a file that exists can be recognized under another name.
        if self.trace.as_ref().is_some_and(|trace| is_same_file(trace, path)) {
            let error = std::io::Error::other("--trace writes the same file; choose another file");
            return Err(Failure::Write { path: path.clone(), error });
        }
        Ok(Some(file))
    }

    fn trace_file(&self, scenario: &Scenario) -> Result<Option<TraceFile>, Failure> {
        let create = |path| TraceFile::create(path, self.trace_form, scenario.machines());
        self.trace.as_deref().map(create).transpose().map_err(|error| self.trace_failure(error))
    }

    fn trace_failure(&self, error: std::io::Error) -> Failure {
        Failure::Write { path: self.trace.clone().unwrap_or_default(), error }
    }
}

fn external_actions(scenario: &Scenario) -> usize {
    let lines = scenario.lines.iter();
    lines.filter(|line| matches!(line.statement, Statement::At(_, Action::External(_)))).count()
}

/// Collects the output, event by event.
struct Observer {
    transcript: Transcript,
    /// Takes the responses to external clients instead of the transcript.
    summary: Option<Summary>,
    incidents: Incidents,
    trace: Option<TraceFile>,
}

impl Observer {
    fn take(&mut self, world: &World) {
        match &mut self.summary {
            Some(summary) => {
                self.transcript.take_without_deliveries(world);
                world.deliveries().iter().for_each(|one| summary.count(one, world));
            }
            None => self.transcript.take(world),
        }
        self.incidents.take(world);
        if let Some(trace) = &mut self.trace {
            trace.write(world);
        }
    }
}

/// Runs a scenario. For a long file, `scenario` is its outline.
fn simulate(
    scenario: &Scenario,
    long: Option<&LongFile>,
    until_ns: u64,
    observer: &mut Observer,
) -> Result<World, Failure> {
    let mut world = World::of_scenario(scenario);
    world.keep_series();
    world.keep_last_event();
    let Some(long) = long else {
        world.run_scenario(scenario, until_ns, &mut |world| observer.take(world));
        return Ok(world);
    };
    let mut failure = None;
    let mut actions =
        long.actions()?.map_while(|line| line.map_err(|error| failure = Some(error)).ok());
    world.run_long(scenario, &mut actions, until_ns, &mut |world| observer.take(world));
    failure.map_or(Ok(world), Err)
}
