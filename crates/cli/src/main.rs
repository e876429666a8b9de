//! The `quorarium` CLI. Each command has its own module. Logic that the web app also needs belongs in the other crates.
//!
//! The exit code is 0 on success, and 1 if the command ran and found a problem. Invalid usage, unreadable input and
//! write errors exit with 2 and one line on standard error.

// These macros panic when their stream is closed, and do not escape data. Use `output`.
#![warn(clippy::print_stdout, clippy::print_stderr)]

mod bugs;
mod bump;
mod commands;
mod completions;
mod course;
mod crash_test;
mod diff;
mod do_command;
mod encryption;
mod export;
mod failure;
mod get;
mod hashkv;
mod help;
mod history;
mod host_file;
mod hunt;
mod inspect;
mod lab;
mod link;
mod log;
mod long_file;
mod man;
mod manifest;
mod node_disk;
mod number;
mod objects;
mod open;
mod output;
mod parallel;
#[cfg(test)]
mod reference_page;
mod repair;
mod report;
mod reports;
mod run;
mod scenario_file;
mod serve;
mod shell;
mod shrink;
mod source;
mod stand_in;
mod trace;
mod tree;
mod usage;
mod verify;
mod violation;
mod watches;
mod witnesses;
mod write_out;

use std::process::ExitCode;

use clap::Parser;
// Only selects the features of other dependencies.
use workspace_hack as _;

use crate::commands::{Command, Options};
use crate::failure::Failure;

/// A seed search makes about a million small allocations per second.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    sim_repair::install();
    if let Some(flags) = stand_in::flags_if_named_etcd() {
        return stand_in::run(&flags);
    }
    let result = match Options::try_parse() {
        Ok(options) => run(options.command),
        Err(error) => usage::report(&error, usage::named_command().as_deref()),
    };
    result.unwrap_or_else(|failure| {
        output::warn(failure);
        ExitCode::from(2)
    })
}

fn run(command: Command) -> Result<ExitCode, Failure> {
    match command {
        Command::Lab(arguments) => lab::run(&arguments),
        Command::Serve(arguments) => serve::run(&arguments),
        Command::Etcd(arguments) => Ok(stand_in::run(&arguments.flags)),
        Command::Do(arguments) => do_command::run(&arguments),
        Command::Reports(arguments) => reports::run(&arguments),
        Command::Inspect(arguments) => inspect::run(&arguments),
        Command::Get(arguments) => get::run(&arguments),
        Command::Objects(arguments) => objects::run(&arguments),
        Command::History(arguments) => history::run(&arguments),
        Command::Hashkv(arguments) => hashkv::run(&arguments),
        Command::Tree(arguments) => tree::run(&arguments),
        Command::Diff(arguments) => diff::run(&arguments),
        Command::Log(arguments) => log::run(&arguments),
        Command::Export(arguments) => export::run(&arguments),
        Command::Repair(arguments) => repair::run(&arguments),
        Command::Verify(arguments) => verify::run(&arguments),
        Command::Run(arguments) => run::run(&arguments),
        Command::Shell(arguments) => shell::run(&arguments),
        Command::Hunt(arguments) => hunt::run(&arguments),
        Command::CrashTest(arguments) => crash_test::run(&arguments),
        Command::Shrink(arguments) => shrink::run(&arguments),
        Command::Bugs(arguments) => bugs::run(&arguments),
        Command::Link(arguments) => link::run(&arguments),
        Command::Open(arguments) => open::run(&arguments),
        Command::Completions(arguments) => completions::run(&arguments),
        Command::Man => man::run(),
    }
}
