//! `quorarium open LINK`: decodes a link and prints its scenario in canonical form.

use std::process::ExitCode;

use sim::link::Link;

use crate::failure::Failure;
use crate::output::print_raw;
use crate::scenario_file::scenario_of_link;

#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    /// The link: a full URL, or only the part from `#` on. It may be wrapped, escaped or followed by punctuation.
    #[arg(value_name = "LINK")]
    link: String,
}

pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode, Failure> {
    let scenario = scenario_of_link(Link::decode(&arguments.link)?).to_string();
    print_raw(scenario.as_bytes())?;
    Ok(ExitCode::SUCCESS)
}
