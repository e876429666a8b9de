//! `cargo xtask lint`: checks the formatting, the scripts and workflows, and runs clippy. rustdoc is part of the long
//! tier of tests. `--no-clippy` is for `.ci/run`, which compiles everything with clippy.

use std::process::ExitCode;

use crate::times::Times;
use crate::tools::{self, Tool};
use crate::{Failure, fmt, process, site};

/// The web app is checked only as WebAssembly, and everything else only natively: no crate is linted twice.
const NATIVE: &[&str] = &["--workspace", "--exclude=quorarium-*app", "--exclude=quorarium-web-*"];
const WASM: &[&str] = &[
    "--package=quorarium-*app",
    "--package=browser-example",
    "--package=quorarium-core",
    "--package=quorarium-web-*",
    "--package=quorarium-wasm-tests",
    "--no-deps",
    "--target",
    site::TARGET,
];

/// Runs every check, and stops at the first that fails.
pub(crate) fn run(arguments: &[String]) -> Result<ExitCode, Failure> {
    let has_clippy = match arguments {
        [] => true,
        [option] if option == "--no-clippy" => false,
        _ => return Err("usage: cargo xtask lint [--no-clippy]".into()),
    };
    tools::ensure(&[Tool::WasmTarget, Tool::Node, Tool::NpmPackages])?;
    let mut times = Times::default();
    let is_formatted = times.step("format", |_| fmt::run(&["--check".to_owned()]))?;
    if is_formatted != ExitCode::SUCCESS {
        return Err("some files are not formatted: run `cargo xtask fmt`".into());
    }
    times.step("scripts and workflows", |_| {
        process::run(tools::NPM, &["run", "--silent", "--prefix=tests", "lint"])
    })?;
    if has_clippy {
        times.step("clippy", |_| clippy(NATIVE))?;
        times.step("clippy, wasm", |_| clippy(WASM))?;
    }
    println!("\n{times}");
    Ok(ExitCode::SUCCESS)
}

fn clippy(selection: &[&str]) -> Result<(), Failure> {
    process::run(
        "cargo",
        &[&["clippy"], selection, &["--all-targets", "--", "-Dwarnings"]].concat(),
    )
}
