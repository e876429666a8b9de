//! `quorarium completions SHELL`: generates a completion script from the command definitions.

use std::process::ExitCode;

use clap::CommandFactory as _;
use clap_complete::Shell;

use crate::commands::Options;
use crate::failure::Failure;
use crate::output::print_raw;

#[derive(Debug, clap::Args)]
pub(crate) struct Arguments {
    /// The shell to generate the script for.
    shell: Shell,
}

pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode, Failure> {
    // The generator panics on a write error, so let it write to memory.
    let mut script = Vec::new();
    clap_complete::generate(arguments.shell, &mut Options::command(), "quorarium", &mut script);
    print_raw(&script)?;
    Ok(ExitCode::SUCCESS)
}
