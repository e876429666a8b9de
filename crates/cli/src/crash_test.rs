//! `quorarium crash-test FILE.scn`: cuts the power at every disk operation of one action, and prints the grid.
//!
//! Each run's scenario repeats the file, so the JSON is written run by run and never held in memory.

use std::io::IsTerminal as _;
use std::path::PathBuf;
use std::process::ExitCode;

use serde::Serialize;
use sim::Node;
use sim::link::Link;
use sim::view::{CrashCell, CrashGrid, CrashMode, CrashOptions, CrashRow, CrashVerdict};
use sim_tools::crash_test::{CrashTest, Run, Subject};

use crate::failure::Failure;
use crate::link::{Consent, WITHHELD};
use crate::output::{Output, progress, warn};
use crate::scenario_file::read_scenario;

#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    /// Scenario file.
    #[arg(value_name = "FILE.scn")]
    file: PathBuf,
    /// Test the action on this line [default: the last action].
    #[arg(long, value_name = "N")]
    line: Option<u32>,
    /// Cut the power of only this server, such as n2 [default: all servers].
    #[arg(long, value_name = "SERVER", value_parser = server)]
    only: Option<Node>,
    #[command(flatten)]
    consent: Consent,
    /// Print JSON, with the scenario of each run.
    #[arg(long)]
    json: bool,
}

/// An element of `runs` in the JSON.
#[derive(Serialize)]
struct RunReport<'a> {
    /// The row of the grid, from 1.
    step: usize,
    /// Null in the last row.
    server: Option<String>,
    operation: &'a str,
    is_upstream: bool,
    mode: &'static str,
    is_ok: bool,
    failure: Option<&'a str>,
    /// How the real server would start from the same files, if that differs.
    real_server: Option<&'static str>,
    scenario: Option<String>,
}

fn server(name: &str) -> Result<Node, &'static str> {
    let number = name.strip_prefix('n').and_then(|number| number.parse().ok());
    number.filter(|number| *number > 0).map(Node).ok_or("expected a server such as n1")
}

pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode, Failure> {
    let scenario = read_scenario(&arguments.file)?;
    let options = CrashOptions { only: arguments.only, skipped: None };
    let test = Subject::of_scenario(&scenario, arguments.line)
        .and_then(|subject| CrashTest::new(subject, &options));
    let mut test =
        test.map_err(|why| Failure::Usage(format!("{}: {why}", arguments.file.display())))?;
    let is_allowed = arguments.consent.allows(&scenario);
    let mut output = Output::new();
    if arguments.json {
        write_json(&mut test, is_allowed, &mut output)?;
    } else {
        while advance(&mut test).is_some() {}
        write_grid(test.grid(), &mut output)?;
        write_result(&test, is_allowed, &mut output)?;
    }
    output.finish()?;
    Ok(ExitCode::from(u8::from(test.grid().failed_runs > 0)))
}

/// Makes the next run, and shows the progress.
fn advance(test: &mut CrashTest) -> Option<Run> {
    let run = test.advance();
    if std::io::stderr().is_terminal() {
        let CrashGrid { rows, runs, failed_runs, .. } = test.grid();
        let line = |run: &Run| {
            format!(
                "crash point {} of {}, {runs} runs, {failed_runs} failing ",
                run.cell.0 + 1,
                rows.len()
            )
        };
        progress(&run.as_ref().map_or_default(line));
    }
    run
}

/// Each run has its scenario only if that `is_allowed`.
fn write_json(test: &mut CrashTest, is_allowed: bool, output: &mut Output) -> Result<(), Failure> {
    output.text("{\"action\":")?;
    output.part(&test.subject().line())?;
    output.text(",\"runs\":[")?;
    while let Some(run) = advance(test) {
        let (grid, (place, mode)) = (test.grid(), run.cell);
        let row = &grid.rows[place];
        output.text(if grid.runs > 1 { "," } else { "" })?;
        output.part(&RunReport {
            step: place + 1,
            server: row.node.map(|node| node.to_string()),
            operation: &row.operation,
            is_upstream: !row.is_extra,
            mode: mode.name().english(),
            is_ok: run.failure.is_none(),
            failure: run.failure.as_deref(),
            real_server: run.difference.map(phrase::Text::english),
            scenario: run.scenario().filter(|_| is_allowed).map(|scenario| scenario.to_string()),
        })?;
    }
    output.text("],\"notices\":")?;
    output.part(&test.grid().notices.iter().map(phrase::Phrase::english).collect::<Vec<_>>())?;
    output.line(&format!(",\"is_ok\":{}}}", test.grid().failed_runs == 0))
}

fn write_grid(grid: &CrashGrid, output: &mut Output) -> Result<(), Failure> {
    let victims = grid.only.map_or_else(|| "all servers".to_owned(), |node| node.to_string());
    output.line(&format!("Crash test of `{}`. The power fails on {victims}.", grid.action))?;
    output.line("")?;
    let single = grid.single_server();
    let mut lines: Vec<[String; 5]> =
        grid.rows.iter().enumerate().map(|(at, row)| line(grid, at, row)).collect();
    if let Some(at) = grid.rows_before_reply {
        lines.insert(at, ["", "-- the client gets OK --", "", "", ""].map(String::from));
    }
    let heading = single.map_or_else(
        || "The power fails before".to_owned(),
        |node| format!("The power fails before {node} can"),
    );
    let [lost, torn, kept] = CrashMode::ALL.map(|mode| format!("Unsynced data is {}", mode.name()));
    output.table(["Step", &heading, &lost, &torn, &kept], &lines)?;
    output.line("")?;
    if grid.rows.iter().any(|row| row.is_extra) {
        output.line("* The real server does not make this operation.")?;
    }
    grid.difference.iter().try_for_each(|difference| output.line(&format!("† {difference}")))?;
    grid.notices.iter().try_for_each(|notice| output.line(notice))
}

fn line(grid: &CrashGrid, at: usize, row: &CrashRow) -> [String; 5] {
    let mut operation = match (grid.single_server(), row.node) {
        (Some(_), _) => row.operation.to_string(),
        (None, Some(node)) => format!("{node} can {}", row.operation),
        (None, None) => format!("any server can {}", row.operation),
    };
    if grid.skips(row) {
        operation += " (skipped)";
    }
    if row.is_extra {
        operation += " *";
    }
    let [lost, torn, kept] = CrashMode::ALL.map(|mode| grid.cell((at, mode)).map_or_default(cell));
    [(at + 1).to_string(), operation, lost, torn, kept]
}

fn cell(cell: &CrashCell) -> String {
    let mark = if cell.verdict == CrashVerdict::Failed { "FAIL" } else { "ok" };
    format!("{mark} {} ({}){}", cell.read, cell.detail, if cell.differs { " †" } else { "" })
}

fn write_result(test: &CrashTest, is_allowed: bool, output: &mut Output) -> Result<(), Failure> {
    let grid = test.grid();
    grid.conclusion.iter().try_for_each(|conclusion| output.line(conclusion))?;
    let Some(run) = grid.first_failure().and_then(|cell| test.repeat(cell)) else {
        return output.line(&format!("All {} runs pass.", grid.runs));
    };
    let (row, mode) = run.cell;
    output.line(&format!(
        "Step {}, {}: {}",
        row + 1,
        mode.name(),
        run.failure.clone().unwrap_or_default()
    ))?;
    if !is_allowed {
        warn(WITHHELD);
        return Ok(());
    }
    let link = run
        .scenario()
        .and_then(|scenario| Link::new(scenario, 0, None, String::new()).encode().ok());
    link.iter().try_for_each(|link| output.line(link))
}
