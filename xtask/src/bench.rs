//! `cargo xtask bench AREA`: builds what measures and what it is compared with, and lets
//! `crates/bench` do the rest.
//!
//! `--check-instructions` instead holds the number of instructions of the main cases against the
//! committed ones ([`crate::instructions`]).
//!
//! `--wasm` adds our own cases in wasm under Node, built for speed as everything else that is
//! compared, `--wasm-page` the same built as what a visitor downloads: for size. `--json` prints
//! one document; `--filter WORD`, `--repetitions N` and `--budget-ms N` go on to the report as they
//! are.

use std::process::ExitCode;

use crate::site::Build;
use crate::test::SITE_UNDER_TEST;
use crate::tools::Tool;
use crate::{Failure, instructions, peers, process, tools};

/// What can be measured: features of the measuring crate.
const AREAS: &[&str] = &["raft", "etcd", "sim", "zookeeper"];

/// The program that measures.
pub(crate) const PROGRAM: &str = "target/release/quorarium-bench";

/// What builds this area of the measuring crate alone: what another area turns on would be measured
/// with it.
pub(crate) fn only(area: &str) -> [&str; 5] {
    ["--package", "quorarium-bench", "--no-default-features", "--features", area]
}

/// Builds [`PROGRAM`] for an area.
pub(crate) fn build(area: &str) -> Result<(), Failure> {
    process::run("cargo", &[&["build", "--quiet", "--release"], &only(area)[..]].concat())
}

/// Builds and measures.
pub(crate) fn run(arguments: &[String]) -> Result<ExitCode, Failure> {
    if arguments.first().is_some_and(|first| first.ends_with("-instructions")) {
        return instructions::run(arguments);
    }
    let Some((area, options)) = arguments.split_first() else {
        return Err("bench takes an area: raft, etcd, sim, zookeeper or page".into());
    };
    if area == "page" {
        return page(options);
    }
    if !AREAS.contains(&area.as_str()) {
        return Err(format!("`{area}` has no benches: there are {}, page", AREAS.join(", ")).into());
    }
    build(area)?;
    let mut words = vec!["report".to_owned(), area.clone()];
    words.extend(peers::build(area)?);
    for option in options {
        match option.as_str() {
            "--wasm" => words.extend(["--wasm".to_owned(), build_wasm(area, &FOR_SPEED)?]),
            "--wasm-page" => words.extend(["--wasm".to_owned(), build_wasm(area, &AS_THE_PAGE)?]),
            _ => words.push(option.clone()),
        }
    }
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    process::exit_code_of(PROGRAM, &words)
}

/// Measures the built site in a headless browser.
fn page(options: &[String]) -> Result<ExitCode, Failure> {
    let driver = [Tool::Node, Tool::NpmPackages, Tool::Chromium];
    tools::ensure(&[&driver[..], Build::Release.tools()].concat())?;
    Build::Release.site(SITE_UNDER_TEST)?;
    let words = ["tests/bench/page.mjs", SITE_UNDER_TEST].into_iter();
    let words: Vec<&str> = words.chain(options.iter().map(String::as_str)).collect();
    process::exit_code_of("node", &words)
}

/// A way of building our cases for Node.
pub(crate) struct WasmBuild {
    profile: &'static str,
    /// The level of `wasm-opt`.
    level: &'static str,
}

/// For comparisons.
pub(crate) const FOR_SPEED: WasmBuild = WasmBuild { profile: "release", level: "-O3" };

/// As `www/etcd-worker.html` has the worker built.
const AS_THE_PAGE: WasmBuild = WasmBuild { profile: "page", level: "-O1" };

/// Builds our cases for Node; gives the folder.
pub(crate) fn build_wasm(area: &str, build: &WasmBuild) -> Result<String, Failure> {
    let WasmBuild { profile, level } = build;
    tools::ensure(&[Tool::WasmTarget, Tool::WasmBindgen, Tool::WasmOpt, Tool::Node])?;
    let target = "wasm32-unknown-unknown";
    let build = ["build", "--quiet", "--profile", profile, "--lib", "--target", target];
    process::run("cargo", &[&build[..], &only(area)[..]].concat())?;
    let (module, folder) = (format!("target/{target}/{profile}/bench.wasm"), "target/bench-wasm");
    let node = ["--target", "experimental-nodejs-module", "--out-dir", folder];
    process::run("wasm-bindgen", &[&node[..], &[module.as_str()]].concat())?;
    let code = format!("{folder}/bench_bg.wasm");
    process::run("wasm-opt", &[level, &code, "-o", &code])?;
    Ok(folder.to_owned())
}
