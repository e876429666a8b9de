//! Prints clap's output when parsing does not produce a command: help, the version or a usage error.

use std::process::ExitCode;

use clap::CommandFactory as _;
use clap::error::ErrorKind;

use crate::commands::Options;
use crate::failure::Failure;
use crate::help;
use crate::output::{log, print_raw};

/// Prints help or the version to standard output. A usage error becomes a one-line failure that suggests the closest
/// match and points to the help of `command`.
pub(crate) fn report(error: &clap::Error, command: Option<&str>) -> Result<ExitCode, Failure> {
    let words: Vec<String> =
        std::env::args_os().map(|word| word.to_string_lossy().into()).collect();
    if let [_, first, topic @ ..] = &words[..]
        && first == "help"
        && error.kind() == ErrorKind::InvalidSubcommand
        && let Some(text) = help::of_scenario(topic)
    {
        print_raw(text.as_bytes())?;
        return Ok(ExitCode::SUCCESS);
    }
    let message = error.to_string();
    if !error.use_stderr() {
        print_raw(message.as_bytes())?;
        return Ok(ExitCode::SUCCESS);
    }
    if error.kind() == ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand {
        message.lines().for_each(log);
        return Ok(ExitCode::from(2));
    }
    let lines = message.lines().take_while(|line| !line.is_empty());
    let line = lines.map(str::trim).collect::<Vec<_>>().join(" ");
    let mut tips = message.lines().filter_map(|line| line.trim_start().strip_prefix("tip: "));
    let nearest = tips.find(|tip| tip.contains("similar"));
    let nearest = nearest.map_or_default(|tip| format!("; {tip}"));
    let command = command.map_or_default(|name| format!("{name} "));
    let problem = line.trim_start_matches("error: ");
    Err(Failure::Usage(format!("{problem}{nearest}; see quorarium {command}--help")))
}

/// Returns the command that the first argument names, if there is such a command.
pub(crate) fn named_command() -> Option<String> {
    let first = std::env::args_os().nth(1)?;
    Options::command().find_subcommand(first).map(|command| command.get_name().to_owned())
}
