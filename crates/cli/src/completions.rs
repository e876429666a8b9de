//! `quorarium completions SHELL`: a completion script, generated from the commands' definitions.

use std::process::ExitCode;

use clap::CommandFactory as _;
use clap_complete::Shell;

use crate::commands::Options;
use crate::failure::Failure;
use crate::output::print_raw;

/// Arguments of `completions`.
#[derive(Debug, clap::Args)]
#[command(after_help = "Example, for ~/.bashrc: source <(quorarium completions bash)")]
pub(crate) struct Arguments {
    /// The shell that will load the script
    shell: Shell,
}

pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode, Failure> {
    // The generator panics at a write error, so it writes to memory.
    let mut script = Vec::new();
    clap_complete::generate(arguments.shell, &mut Options::command(), "quorarium", &mut script);
    print_raw(&script)?;
    Ok(ExitCode::SUCCESS)
}
