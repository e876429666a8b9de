//! `quorarium link FILE.scn`, which encodes a scenario as a link, and the links that other commands print.
//!
//! Their output often ends up in a CI log, and a link has every request. A run with real traffic therefore gets a link
//! only on request.

use std::path::PathBuf;
use std::process::ExitCode;

use sim::link::{ENCODED_BYTES_MAX, INFLATED_BYTES_MAX, Link, LinkError};
use sim::scenario::{Action, Line, Scenario, Statement};

use crate::failure::Failure;
use crate::output::Output;
use crate::scenario_file::read_scenario_or_challenge;

#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    /// Scenario file.
    #[arg(value_name = "FILE.scn")]
    file: PathBuf,
}

/// What a command says in place of a link that it withholds.
pub(crate) const WITHHELD: &str = "the link is not printed, because it would contain the requests of real clients; pass --link to print it";

/// The option `--link`.
#[derive(Debug, Clone, Copy, Default, clap::Args)]
pub(crate) struct Consent {
    /// Print links also for a run with the requests of real clients, which can contain passwords, tokens and Secrets.
    #[arg(long)]
    link: bool,
}

impl Consent {
    /// Whether output may have the links and scenarios that reproduce this run, or a run that is made from it.
    pub(crate) fn allows(self, scenario: &Scenario) -> bool {
        self.link || !scenario.has_real_traffic()
    }

    /// The same for the run that `serve` has just ended. A real program can also send requests to its control port.
    pub(crate) fn allows_served(self, scenario: &Scenario) -> bool {
        // Only the lines of the scenario file have a number.
        let is_entered = |line: &Line| {
            line.number == 0 && matches!(line.statement, Statement::At(_, Action::Client(_)))
        };
        self.allows(scenario) && (self.link || !scenario.lines.iter().any(is_entered))
    }
}

pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode, Failure> {
    let scenario = read_scenario_or_challenge(&arguments.file)?;
    let link = Link::new(scenario, 0, None, String::new()).encode();
    let link = link.map_err(|error| Failure::Usage(why_none(&error)))?;
    let mut output = Output::new();
    output.line(&link)?;
    output.finish()?;
    Ok(ExitCode::SUCCESS)
}

/// Explains why a link cannot be created. The error's own message is worded for opening a link.
pub(crate) fn why_none(error: &LinkError) -> String {
    if let LinkError::TooLong { bytes } = error {
        format!(
            "cannot create a link: it needs {bytes} characters, and the limit is {ENCODED_BYTES_MAX}"
        )
    } else if *error == LinkError::TooLarge {
        format!("cannot create a link: the scenario exceeds {INFLATED_BYTES_MAX} bytes")
    } else {
        format!("cannot create a link: {error}")
    }
}
