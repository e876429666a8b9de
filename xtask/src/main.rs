//! Development commands, run as `cargo xtask COMMAND`.
//!
//! Each command installs any missing tools ([`tools`]) and then runs them. This crate does not depend on the other
//! workspace crates.

#[cfg(test)]
mod architecture;
mod bench;
mod compare;
mod compiler;
mod dist;
mod download_size;
#[cfg(test)]
mod features;
mod first_build;
mod fmt;
mod install;
mod instructions;
mod kubernetes;
#[cfg(test)]
mod layers;
mod lint;
mod manual;
mod names;
mod offline;
mod playwright;
mod process;
mod progress;
mod proto;
mod resume;
mod rivals;
mod serve;
mod site;
mod tally;
mod test;
mod times;
mod tools;
mod words;

use std::process::ExitCode;

/// An error message for the terminal.
type Failure = Box<dyn std::error::Error>;

const USAGE: &str = "\
usage: cargo xtask COMMAND

  serve [TRUNK ARGS]    serve the web app on http://127.0.0.1:8080; --release serves the optimized build
  test [--long] [PART]  run the short test tier, or every test with --long. PART is native, wasm, page, checks,
                        install or library; `page WORD…` runs the browser tests whose name contains a WORD,
                        and passes any options after the words to Playwright Test
  test [--long] --resume
                        skip the parts of that tier that have passed
  install [CARGO ARGS]  install the CLI with the web app built in
  setup [--long]        install the tools for `serve` and for the short or long test tier
  lint [--no-clippy]    check formatting, scripts and workflows, and run clippy
  fmt [--check]         format every Rust file; --check only reports differences
  dist [site] [--url ADDRESS]
                        build the site into dist/, and its archive, the CLI and its wheel into target/dist/;
                        `site` skips the CLI, and --url enables link previews
  manual [SITE]         rebuild only the manual of a built site; the default SITE is dist
  words [TAG]           update the translation files; a new TAG such as de-DE adds a language
  proto                 generate the code for etcd's messages from crates/servers/etcd/proto
  conformance DIR       run upstream's data-driven raft cases from DIR
  bench AREA [--json] [--wasm] [--wasm-page] [--filter WORD] [--repetitions N]
                        run the benchmarks for raft, etcd, sim, zookeeper, core or page
  bench --check-instructions | --record-instructions
                        compare instruction counts with the committed values, or update those values
  compare A..B          check that seeds A to B-1 of chaos.scn give equal runs natively and in wasm
";

fn main() -> ExitCode {
    let arguments: Vec<_> = std::env::args_os().skip(1).collect();
    let result = if compiler::is_call(&arguments) { compiler::run(&arguments) } else { run() };
    match result {
        Ok(code) => code,
        Err(failure) => {
            eprintln!("xtask: {failure}");
            ExitCode::from(2)
        }
    }
}

fn run() -> Result<ExitCode, Failure> {
    let mut arguments = std::env::args().skip(1);
    let command = arguments.next().unwrap_or_default();
    let rest: Vec<String> = arguments.collect();
    std::env::set_current_dir(tools::workspace_root())?;
    match command.as_str() {
        "setup" => setup(&rest),
        "serve" => serve::run(&rest),
        "test" => test::run(&rest),
        "fmt" => fmt::run(&rest),
        "lint" => lint::run(&rest),
        "dist" => dist::run(&rest),
        "install" => install::run(&rest),
        "site-archive" => install::run_for_build_script(&rest),
        "finish-site" => site::finish(),
        "manual" => manual::run(&rest),
        "words" => words::run(&rest),
        "kubernetes-schema" => kubernetes::run(&rest),
        "proto" => proto::run(),
        "conformance" => conformance(&rest),
        "bench" => bench::run(&rest),
        "compare" => compare::run(&rest).map(|()| ExitCode::SUCCESS),
        "" | "help" | "-h" | "--help" => {
            print!("{USAGE}");
            Ok(ExitCode::SUCCESS)
        }
        unknown => Err(format!("unknown command `{unknown}`\n\n{USAGE}").into()),
    }
}

/// Installs the formatter and the tools for a test tier, which include the tools for `serve`.
fn setup(arguments: &[String]) -> Result<ExitCode, Failure> {
    let is_long = match arguments {
        [] => false,
        [only] if only == "--long" => true,
        _ => return Err("usage: cargo xtask setup [--long]".into()),
    };
    tools::ensure(&[test::tools_of_tier(is_long), vec![tools::Tool::YewFmt]].concat())?;
    Ok(ExitCode::SUCCESS)
}

/// Runs `crates/dev/conformance` on a folder of cases, and returns its exit code.
fn conformance(arguments: &[String]) -> Result<ExitCode, Failure> {
    let [folder] = arguments else {
        return Err("usage: cargo xtask conformance DIR".into());
    };
    let runner =
        ["run", "--quiet", "--release", "--package", "quorarium-conformance", "--", folder];
    process::exit_code_of("cargo", &runner)
}
