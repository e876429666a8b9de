//! `cargo xtask bench AREA`: builds the benchmarks and their rivals, then runs `crates/dev/bench`.
//!
//! `--wasm` also runs our cases as WebAssembly under Node, optimized for speed. `--wasm-page` optimizes them for size,
//! like the web app. Other options, such as `--json`, `--filter WORD`, `--repetitions N` and `--budget-ms N`, are
//! passed on unchanged.
//!
//! `--check-instructions` compares instruction counts with the committed values instead ([`crate::instructions`]).

use std::process::ExitCode;

use crate::site::Build;
use crate::test::SITE_UNDER_TEST;
use crate::tools::Tool;
use crate::{Failure, instructions, process, rivals, tools};

/// The benchmark areas. Each is a Cargo feature of `crates/dev/bench`.
const AREAS: &[&str] = &["raft", "etcd", "sim", "zookeeper"];

/// The benchmark binary.
pub(crate) const PROGRAM: &str = "target/release/quorarium-bench";

/// Returns the Cargo arguments that build only this area. Features enabled by other areas would distort the results.
pub(crate) fn only(area: &str) -> [&str; 5] {
    ["--package", "quorarium-bench", "--no-default-features", "--features", area]
}

/// Builds [`PROGRAM`] for an area.
pub(crate) fn build(area: &str) -> Result<(), Failure> {
    process::run("cargo", &[&["build", "--quiet", "--release"], &only(area)[..]].concat())
}

/// Builds and runs the benchmarks that the arguments select.
pub(crate) fn run(arguments: &[String]) -> Result<ExitCode, Failure> {
    if arguments.first().is_some_and(|first| first.ends_with("-instructions")) {
        return instructions::run(arguments);
    }
    let Some((area, options)) = arguments.split_first() else {
        return Err(
            "missing benchmark area: expected raft, etcd, sim, zookeeper, core or page".into()
        );
    };
    if area == "core" {
        return core(options);
    }
    if area == "page" {
        return page(options);
    }
    if !AREAS.contains(&area.as_str()) {
        return Err(
            format!("unknown area `{area}`: expected {}, core or page", AREAS.join(", ")).into()
        );
    }
    build(area)?;
    let mut words = vec!["report".to_owned(), area.clone()];
    words.extend(rivals::build(area)?);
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

/// Measures `quorarium-core`: beside `redb` and `raft-rs`, its `growth` with ten times the work, and in a `browser`.
fn core(options: &[String]) -> Result<ExitCode, Failure> {
    match options.iter().map(String::as_str).collect::<Vec<_>>()[..] {
        [] => rivals::core(&[]).and_then(|()| core_in_browser()),
        [table @ ("redb" | "raft-rs" | "growth")] => {
            rivals::core(&[table]).map(|()| ExitCode::SUCCESS)
        }
        ["browser"] => core_in_browser(),
        _ => Err("usage: cargo xtask bench core [redb|raft-rs|growth|browser]".into()),
    }
}

/// Measures the example page, and a flush of its disk.
fn core_in_browser() -> Result<ExitCode, Failure> {
    tools::ensure(&[Build::Release.tools(), &[Tool::Chromium]].concat())?;
    crate::download_size::check_example()?;
    let mut cargo = crate::test::in_browser()?;
    cargo.args(["--package=quorarium-core", "--features=indexed-db", "--bench=flush"]);
    let status = cargo.args(["--profile=page", "--", "--nocapture"]).status()?;
    Ok(if status.success() { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Measures the built site in a headless browser.
fn page(options: &[String]) -> Result<ExitCode, Failure> {
    let driver = [Tool::Node, Tool::NpmPackages, Tool::Chromium];
    tools::ensure(&[&driver[..], Build::Release.tools()].concat())?;
    Build::Release.site(SITE_UNDER_TEST)?;
    let words = ["crates/dev/bench/browser/page.mjs", SITE_UNDER_TEST].into_iter();
    let words: Vec<&str> = words.chain(options.iter().map(String::as_str)).collect();
    process::exit_code_of("node", &words)
}

/// The settings for a WebAssembly build of the benchmarks.
pub(crate) struct WasmBuild {
    profile: &'static str,
    /// The optimization level for `wasm-opt`.
    level: &'static str,
}

/// Optimizes for speed, like the native builds.
pub(crate) const FOR_SPEED: WasmBuild = WasmBuild { profile: "release", level: "-O3" };

/// Optimizes for size, like the worker in `index.html`.
const AS_THE_PAGE: WasmBuild = WasmBuild { profile: "page", level: "-O1" };

/// Builds the benchmarks for Node, and returns the output folder.
pub(crate) fn build_wasm(area: &str, build: &WasmBuild) -> Result<String, Failure> {
    let WasmBuild { profile, level } = build;
    tools::ensure(&[Tool::WasmTarget, Tool::WasmBindgenCli, Tool::WasmOpt, Tool::Node])?;
    let target = "wasm32-unknown-unknown";
    let build = ["build", "--quiet", "--profile", profile, "--lib", "--target", target];
    process::run("cargo", &[&build[..], &only(area)[..]].concat())?;
    let (module, folder) = (format!("target/{target}/{profile}/bench.wasm"), "target/bench-wasm");
    let node = ["--target", "experimental-nodejs-module", "--out-dir", folder];
    process::run("wasm-bindgen", &[&node[..], &[module.as_str()]].concat())?;
    let code = format!("{folder}/bench_bg.wasm");
    let wasm_opt = tools::wasm_opt().ok_or("wasm-opt is not installed")?;
    process::run(&wasm_opt, &[level, &code, "-o", &code])?;
    Ok(folder.to_owned())
}
