//! `quorarium link FILE.scn`: a scenario becomes a link.

use std::path::PathBuf;
use std::process::ExitCode;

use sim::link::{ENCODED_BYTES_MAX, INFLATED_BYTES_MAX, Link, LinkError};

use crate::failure::Failure;
use crate::output::Output;
use crate::scenario_file::read_scenario;

/// Arguments of `link`.
#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    /// The scenario.
    #[arg(value_name = "FILE.scn")]
    file: PathBuf,
}

pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode, Failure> {
    let scenario = read_scenario(&arguments.file)?;
    let link = Link::new(scenario, 0, None, String::new()).encode();
    let link = link.map_err(|error| Failure::Usage(why_none(&error)))?;
    let mut output = Output::new();
    output.line(&link)?;
    output.finish()?;
    Ok(ExitCode::SUCCESS)
}

/// Explains why no link was made. The error's own text is about a link that is being opened.
pub(crate) fn why_none(error: &LinkError) -> String {
    if let LinkError::TooLong { bytes } = error {
        format!("no link: it would have {bytes} characters, and the limit is {ENCODED_BYTES_MAX}")
    } else if *error == LinkError::TooLarge {
        format!("no link: a link holds a scenario of at most {INFLATED_BYTES_MAX} bytes")
    } else {
        format!("no link: {error}")
    }
}
