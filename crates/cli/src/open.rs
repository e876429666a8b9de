//! `quorarium open LINK`: a link becomes canonical scenario text.

use std::process::ExitCode;

use sim::link::Link;

use crate::failure::Failure;
use crate::output::print_raw;

/// Arguments of `open`.
#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    /// The link, with or without the address before its `#`.
    #[arg(value_name = "LINK")]
    link: String,
}

pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode, Failure> {
    let scenario = Link::decode(&arguments.link)?.scenario.to_string();
    print_raw(scenario.as_bytes())?;
    Ok(ExitCode::SUCCESS)
}
