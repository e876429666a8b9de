//! The workspace's commands, run as `cargo xtask COMMAND`.
//!
//! Each command first makes sure that the tools it needs are there ([`tools`]), then runs them.
//! Nothing here knows what the crates do: it only starts programs, passes their output on and
//! counts what they report.

mod bench;
mod compare;
mod dist;
#[cfg(test)]
mod features;
mod fmt;
mod install;
mod instructions;
mod kubernetes;
mod lint;
mod names;
mod peers;
mod process;
mod serve;
mod site;
mod tally;
mod test;
mod times;
mod tools;
mod weight;
mod words;

use std::process::ExitCode;

/// What went wrong, in a sentence for the person at the terminal.
type Failure = Box<dyn std::error::Error>;

const USAGE: &str = "\
usage: cargo xtask COMMAND

  serve [TRUNK ARGS]   serve the web app on http://127.0.0.1:8080; --release serves the optimised build
  test [--long] [PART] run the short tier of tests, or with --long every test. PART is native, wasm or
                       page; `page WORD…` runs the browser cases whose claim contains a WORD
  install [CARGO ARGS] install the CLI with the web app built in
  setup [--long]       install the tools that `serve` and that tier of tests use
  lint                 check the formatting, scripts and workflows, and run clippy
  fmt [--check]        format every Rust file, or say which are not
  dist [site]          build the static site into dist/ and as an archive, and the command with the
                       page in it
  words [TAG]          bring the files of the languages in step with the English texts, or begin one
  conformance DIR      run upstream's raft cases that DIR holds
  bench AREA           measure raft, etcd or sim beside its peers, or the page: [--json] [--wasm]
                       [--wasm-page] [--filter WORD] [--repetitions N]
  bench --check-instructions
                       hold the main cases' instructions against the committed numbers;
                       --record-instructions writes those anew
  compare A..B         run these seeds of chaos.scn twice natively and once in wasm: are they the same?
";

fn main() -> ExitCode {
    match run() {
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
        "lint" => lint::run(),
        "dist" => dist::run(&rest),
        "install" => install::run(&rest),
        "finish-site" => site::finish(),
        "words" => words::run(&rest),
        "kubernetes-schema" => kubernetes::run(&rest),
        "conformance" => conformance(&rest),
        "bench" => bench::run(&rest),
        "compare" => compare::run(&rest).map(|()| ExitCode::SUCCESS),
        "" | "help" | "-h" | "--help" => {
            print!("{USAGE}");
            Ok(ExitCode::SUCCESS)
        }
        unknown => Err(format!("there is no command `{unknown}`\n\n{USAGE}").into()),
    }
}

/// Installs the tools of a tier of tests, which include those of `serve`.
fn setup(arguments: &[String]) -> Result<ExitCode, Failure> {
    let is_long = match arguments {
        [] => false,
        [only] if only == "--long" => true,
        _ => return Err("usage: cargo xtask setup [--long]".into()),
    };
    tools::ensure(&test::tools_of_tier(is_long))?;
    Ok(ExitCode::SUCCESS)
}

/// Hands the folder to the runner of `crates/conformance`, whose verdict is its exit code.
fn conformance(arguments: &[String]) -> Result<ExitCode, Failure> {
    let [folder] = arguments else {
        return Err("conformance takes the folder that holds the cases".into());
    };
    let runner =
        ["run", "--quiet", "--release", "--package", "quorarium-conformance", "--", folder];
    process::exit_code_of("cargo", &runner)
}
