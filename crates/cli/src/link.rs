//! `quorarium link FILE.scn`: encodes a scenario as a link.

use std::path::PathBuf;
use std::process::ExitCode;

use sim::link::{ENCODED_BYTES_MAX, INFLATED_BYTES_MAX, Link, LinkError};

use crate::failure::Failure;
use crate::output::Output;
use crate::scenario_file::read_scenario_or_challenge;

#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    /// Scenario file.
    #[arg(value_name = "FILE.scn")]
    file: PathBuf,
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
