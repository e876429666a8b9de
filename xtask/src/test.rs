//! `cargo xtask test [--long] [PART [WORD…]]`: runs a test tier, then prints each step's duration and
//! `N passed, N failed`.
//!
//! A tier has three parts: `native` (libtest and doc tests), `page` (end-to-end tests of the built site) and `wasm`
//! (determinism and storage in a web worker). A failed part does not stop the run. The long tier also checks rustdoc,
//! the instruction counts, the ways to `install` and the `library`. See docs/internals/testing.md.
//!
//! A tool that cannot be installed fails the run, after the parts that can do without it have run.

use std::process::{Command, ExitCode};

use crate::resume::Passed;
use crate::site::{self, Build};
use crate::tally::Tally;
use crate::times::Times;
use crate::tools::{self, Browser, Missing, Tool};
use crate::{Failure, bench, dist, download_size, instructions, playwright, process, proto};

/// Where the site under test is built. `dist/` belongs to the user.
pub(crate) const SITE_UNDER_TEST: &str = "target/page-under-test";

/// Ignored tests that belong to neither tier: they rewrite files of the repository.
const GENERATORS: [&str; 4] =
    ["--skip", "the_fixtures_of_the_page_are_written", "--skip", "the_samples_are_written"];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Part {
    Native,
    Page,
    Wasm,
    /// rustdoc and the instruction counts. They are too slow for the short tier.
    Checks,
    /// Installs the CLI as a user does. It is too slow for the short tier.
    Install,
    /// Uses `quorarium-core` as a user does. It is too slow for the short tier.
    Library,
}

impl Part {
    fn name(self) -> String {
        format!("{self:?}").to_lowercase()
    }
}

/// The tests that the command line selects.
#[derive(Debug, PartialEq, Eq)]
struct Plan {
    is_long: bool,
    /// Whether to skip the parts that have passed.
    resumes: bool,
    parts: Vec<Part>,
    /// Selects the browser tests: see [`playwright::selection`].
    words: Vec<String>,
}

/// The results so far.
#[derive(Default)]
struct Report {
    tally: Tally,
    times: Times,
}

/// Runs the tests that the arguments select.
pub(crate) fn run(arguments: &[String]) -> Result<ExitCode, Failure> {
    let plan = Plan::parse(arguments)?;
    let mut report = Report::default();
    let missing = report.times.step("tools", |_| tools::ensure(&plan.tools())).err();
    let (parts, blocked) = plan.split(missing.as_ref());
    if let Some(missing) = &missing {
        // The user can install them while the other parts run.
        println!("xtask: {missing}");
    }
    let earlier = run_parts(&plan, parts, &mut report)?;
    if let Some(missing) = &missing {
        report.fail_for(missing, &blocked);
    }
    let Report { tally, times } = report;
    println!("\n{times}\n{}{tally}", earlier.concat());
    Ok(if tally.failed == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// Returns a line for each part that has passed in an earlier run, and was skipped.
fn run_parts(
    plan: &Plan,
    mut parts: Vec<Part>,
    report: &mut Report,
) -> Result<Vec<String>, Failure> {
    let mut passed = Passed::read(format!("target/passed-{}.json", plan.tier()).into())?;
    let commit = process::output_of("git", &["describe", "--always", "--dirty"]);
    let commit = commit.as_deref().unwrap_or("an unknown commit");
    if !plan.resumes {
        plan.parts.iter().try_for_each(|part| passed.set(&part.name(), None))?;
    }
    let line = |name: String| {
        Some(format!(
            "The part `{name}` passed at {}, and did not run again.\n",
            passed.commit(&name)?
        ))
    };
    let earlier = parts.iter().filter_map(|part| line(part.name())).collect();
    parts.retain(|part| passed.commit(&part.name()).is_none());
    for part in parts {
        let failed_before = report.tally.failed;
        match part {
            Part::Native => native(plan, report)?,
            Part::Page => page(plan, report)?,
            Part::Wasm => wasm(plan, report)?,
            Part::Checks => checks(report)?,
            Part::Install => install(report)?,
            Part::Library => library(report)?,
        }
        if report.tally.failed == failed_before && plan.words.is_empty() {
            passed.set(&part.name(), Some(commit))?;
        }
    }
    Ok(earlier)
}

/// Returns every tool that the tests of a tier use.
pub(crate) fn tools_of_tier(is_long: bool) -> Vec<Tool> {
    Plan::whole(is_long).tools()
}

impl Plan {
    fn whole(is_long: bool) -> Plan {
        let parts = [Part::Native, Part::Page, Part::Wasm].into_iter();
        let parts = parts
            .chain([Part::Checks, Part::Install, Part::Library].into_iter().filter(|_| is_long))
            .collect();
        Plan { is_long, resumes: false, parts, words: Vec::new() }
    }

    fn parse(arguments: &[String]) -> Result<Plan, Failure> {
        let (long, rest): (Vec<&str>, Vec<&str>) =
            arguments.iter().map(String::as_str).partition(|argument| *argument == "--long");
        let parts =
            match rest[..] {
                [] => return Ok(Plan::whole(!long.is_empty())),
                ["--resume"] => return Ok(Plan { resumes: true, ..Plan::whole(!long.is_empty()) }),
                ["native"] => vec![Part::Native],
                ["wasm"] => vec![Part::Wasm],
                ["checks"] => vec![Part::Checks],
                ["library"] => vec![Part::Library],
                ["install"] => vec![Part::Install],
                ["page", ..] => vec![Part::Page],
                _ => return Err(
                    "usage: cargo xtask test [--long] [--resume|native|wasm|checks|install|library|page [WORD…] [OPTION…]]"
                        .into(),
                ),
            };
        let words = rest.iter().skip(1).map(|word| (*word).to_owned()).collect();
        Ok(Plan { is_long: !long.is_empty(), resumes: false, parts, words })
    }

    fn tier(&self) -> &'static str {
        if self.is_long { "long" } else { "short" }
    }

    /// Returns the Cargo profile of the native tests, and the CLI that it builds.
    fn native_build(&self) -> (&'static str, &'static str) {
        if self.is_long {
            ("--profile=long", "target/long/quorarium")
        } else {
            ("--profile=test", "target/debug/quorarium")
        }
    }

    fn build(&self) -> Build {
        if self.is_long { Build::Release } else { Build::Quick }
    }

    /// Returns the parts that can run, and those that cannot. A native test skips itself if its server is missing.
    fn split(&self, missing: Option<&Missing>) -> (Vec<Part>, Vec<Part>) {
        let missing = missing.map_or(&[][..], |missing| &missing.0);
        let lacks_tool = |part| missing.iter().any(|(tool, _)| self.tools_of(part).contains(tool));
        self.parts.iter().partition(|part| **part == Part::Native || !lacks_tool(**part))
    }

    fn tools(&self) -> Vec<Tool> {
        let mut tools: Vec<Tool> =
            self.parts.iter().flat_map(|part| self.tools_of(*part)).collect();
        // The test runner brings a wasm-bindgen for Trunk too.
        tools.sort_by_key(|tool| *tool != Tool::WasmBindgenCli);
        tools
    }

    fn tools_of(&self, part: Part) -> Vec<Tool> {
        match (part, self.is_long) {
            // The instruction check installs its own runner, and only if valgrind is available.
            (Part::Native, false) | (Part::Checks, _) => Vec::new(),
            (Part::Native, true) => {
                vec![
                    Tool::Etcd,
                    Tool::NewerEtcd,
                    Tool::ZooKeeper,
                    Tool::Kazoo,
                    Tool::Strace,
                    Tool::Kubernetes,
                    Tool::Patroni,
                    Tool::Pifpaf,
                ]
            }
            (Part::Install, _) => {
                let others = [Tool::Maturin, Tool::Node, Tool::NpmPackages, Tool::Chromium];
                [Build::Release.tools(), &others].concat()
            }
            (Part::Library, _) => {
                let others = [Tool::WasmBindgenCli, Tool::Node, Tool::NpmPackages, Tool::Chromium];
                [Build::Release.tools(), &others].concat()
            }
            (Part::Wasm, _) => vec![Tool::WasmTarget, Tool::WasmBindgenCli, Tool::Chromium],
            (Part::Page, is_long) => {
                let browsers: &[Tool] =
                    if is_long { &[Tool::Firefox, Tool::WebKit, Tool::ChineseFont] } else { &[] };
                let driver = [Tool::Node, Tool::NpmPackages, Tool::Chromium];
                [&driver[..], self.build().tools(), browsers].concat()
            }
        }
    }
}

fn native(plan: &Plan, report: &mut Report) -> Result<(), Failure> {
    let test = ["test", "--workspace", "--no-fail-fast", plan.native_build().0];
    let mut build = Command::new("cargo");
    build.args(test).args(["--tests", "--examples", "--no-run"]);
    if !report.step("build native tests", &mut build)? {
        return Ok(());
    }
    let mut cargo = Command::new("cargo");
    cargo.env("QUORARIUM_TIER", plan.tier());
    if plan.is_long {
        cargo.env("PATH", tools::path_for_tests()?);
        // Many long tests wait for a real server, and would leave a core idle.
        let threads = std::thread::available_parallelism()?.get() + 2;
        let threads = std::env::var("RUST_TEST_THREADS").unwrap_or(threads.to_string());
        cargo.env("RUST_TEST_THREADS", threads);
    }
    let mut options = GENERATORS.to_vec();
    options.extend(plan.is_long.then_some("--include-ignored"));
    report.step("native tests", cargo.args(test).args(["--tests", "--"]).args(options))?;
    // `--doc` ignores `doctest = false`, and would build the web app natively although it has no doc tests.
    let examples = [
        "--doc",
        "--exclude=browser-example",
        "--exclude=quorarium-*app",
        "--exclude=quorarium-web-*",
    ];
    report.step("documentation examples", Command::new("cargo").args(test).args(examples))?;
    Ok(())
}

fn page(plan: &Plan, report: &mut Report) -> Result<(), Failure> {
    // Some tests compare the web app with the CLI, which the native part has already built if it ran.
    let ((profile, built), given) = (plan.native_build(), std::env::var_os("QUORARIUM"));
    let mut cli = Command::new("cargo");
    cli.args(["build", "--package=quorarium", profile]);
    let has_cli = (plan.parts.contains(&Part::Native) && !plan.resumes) || given.is_some();
    if !has_cli && !report.step("build the CLI", &mut cli)? {
        return Ok(());
    }
    if !report.attempt("build the site", || plan.build().site(SITE_UNDER_TEST)) {
        return Ok(());
    }
    if plan.is_long && report.attempt("download limits", || download_size::check(SITE_UNDER_TEST)) {
        report.tally.step_passed();
    }
    let mut node = playwright::command("page", SITE_UNDER_TEST)?;
    node.args(playwright::selection(plan.is_long, &plan.words));
    node.env("QUORARIUM_TIER", plan.tier()).env("QUORARIUM", given.unwrap_or(built.into()));
    node.envs(tools::firefox().map(|firefox| ("FIREFOX", firefox)));
    node.envs(tools::webkit_driver().map(|driver| ("WEBKIT_DRIVER", driver)));
    report.step("browser tests", &mut node)?;
    Ok(())
}

fn wasm(plan: &Plan, report: &mut Report) -> Result<(), Failure> {
    let selection = ["--package", "quorarium-wasm-tests", "--profile", plan.build().profile()];
    report.step("wasm tests", in_browser()?.args(selection))?;
    if plan.is_long {
        report
            .step("wasm tests of the core", in_browser()?.args(["--package", "quorarium-core"]))?;
    }
    Ok(())
}

/// Returns a `cargo test` that runs wasm-bindgen-test in headless Chromium.
pub(crate) fn in_browser() -> Result<Command, Failure> {
    let browser = Browser::installed()?;
    let mut cargo = Command::new("cargo");
    cargo
        .args(["test", "--target", site::TARGET])
        .env("WASM_BINDGEN_TEST_WEBDRIVER_JSON", browser.write_capabilities()?)
        .env("CHROMEDRIVER", browser.driver);
    Ok(cargo)
}

fn library(report: &mut Report) -> Result<(), Failure> {
    if report.attempt("build the example page", download_size::check_example) {
        let mut node = playwright::command("library", download_size::EXAMPLE)?;
        report.step("library tests", &mut node)?;
    }
    Ok(())
}

fn install(report: &mut Report) -> Result<(), Failure> {
    if report.attempt("build the wheel", || dist::run(&[]).map(drop)) {
        report.step("install tests", &mut playwright::command("install", dist::FOLDER)?)?;
    }
    Ok(())
}

fn checks(report: &mut Report) -> Result<(), Failure> {
    let mut rustdoc = Command::new("cargo");
    rustdoc.args(["doc", "--workspace", "--no-deps"]).env("RUSTDOCFLAGS", "-D warnings");
    // `cargo xtask lint` leaves this benchmark out, because it needs dependencies of its own.
    let [raft_clippy, sim_clippy] = instructions::BUILDS.map(|features| {
        let mut clippy = Command::new("cargo");
        clippy.args(["clippy", "--no-deps", "--bench=instructions"]).args(bench::only(features));
        clippy.args(["--", "-Dwarnings"]);
        clippy
    });
    // No other step builds these programs with clippy.
    let [generator, compressor, bindgen] = [proto::GENERATOR, dist::COMPRESSOR, tools::BINDGEN]
        .map(|program| {
            let mut clippy = Command::new("cargo");
            clippy.arg("clippy").args(program).args(["--", "-Dwarnings"]);
            clippy
        });
    let mut instructions = Command::new("cargo");
    instructions.args(["xtask", "bench", "--check-instructions"]);
    for (name, mut command) in [
        ("rustdoc", rustdoc),
        ("clippy, Raft benchmark", raft_clippy),
        ("clippy, simulator benchmark", sim_clippy),
        ("clippy, generator", generator),
        ("clippy, compressor", compressor),
        ("clippy, wasm-bindgen", bindgen),
        ("instruction counts", instructions),
    ] {
        if report.step(name, &mut command)? {
            report.tally.step_passed();
        }
    }
    Ok(())
}

impl Report {
    /// Counts one failure for the missing tools, and one for each part that needs them.
    fn fail_for(&mut self, missing: &Missing, blocked: &[Part]) {
        println!("FAILED  {missing}");
        self.tally.step_died();
        for part in blocked {
            println!("FAILED  the part `{}` did not run", part.name());
            self.tally.step_died();
        }
    }

    /// Runs a step that has no tests to count, and returns whether it succeeded. An error counts as one failure.
    fn attempt(&mut self, name: &str, work: impl FnOnce() -> Result<(), Failure>) -> bool {
        let Err(failure) = self.times.step(name, |_| work()) else { return true };
        println!("FAILED  {failure}");
        self.tally.step_died();
        false
    }

    /// Runs one step, and returns whether it succeeded. A step that fails without reporting a failed test, such as a
    /// build error or a crash, counts as one failure.
    fn step(&mut self, name: &str, command: &mut Command) -> Result<bool, Failure> {
        let Report { tally, times } = self;
        let failed_before = tally.failed;
        let succeeded = times.step(name, |times| {
            process::watch(command, |line| {
                times.see(line);
                if tally.see(line) {
                    println!("{line}");
                }
            })
        })?;
        if !succeeded && tally.failed == failed_before {
            tally.step_died();
        }
        Ok(succeeded)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn plan(arguments: &[&str]) -> Result<Plan, Failure> {
        Plan::parse(&arguments.iter().map(|word| (*word).to_owned()).collect::<Vec<_>>())
    }

    #[test]
    fn the_tier_can_be_named_before_or_after_the_part() {
        let expected = Plan {
            is_long: true,
            resumes: false,
            parts: vec![Part::Page],
            words: vec!["link".into()],
        };
        assert_eq!(plan(&["--long", "page", "link"]).unwrap(), expected);
        assert_eq!(plan(&["page", "link", "--long"]).unwrap(), expected);
        assert!(plan(&["--lng"]).is_err() && plan(&["native", "word"]).is_err());
    }

    #[test]
    fn the_short_tier_installs_no_tool_of_the_long_tier() {
        use Tool::{ChineseFont, Etcd, Firefox, Kazoo, Kubernetes, NewerEtcd, WasmOpt, ZooKeeper};
        let [short, long] = [false, true].map(tools_of_tier);
        for tool in [
            Etcd,
            NewerEtcd,
            ZooKeeper,
            Kazoo,
            Tool::Strace,
            Kubernetes,
            Firefox,
            Tool::WebKit,
            ChineseFont,
            WasmOpt,
        ] {
            assert!(!short.contains(&tool) && long.contains(&tool), "{tool:?}");
        }
        assert_eq!(plan(&["native"]).unwrap().tools(), []);
    }

    #[test]
    fn missing_tools_fail_the_run_and_stop_only_the_parts_that_need_them() {
        use Part::{Install, Library, Page, Wasm};
        for (is_long, tool, expected) in [
            (false, Tool::Node, &[Page][..]),
            (false, Tool::Chromium, &[Page, Wasm]),
            (true, Tool::Trunk, &[Page, Install, Library]),
            (true, Tool::Etcd, &[]),
        ] {
            let missing = Missing(vec![(tool, "needs root".into())]);
            let (_, blocked) = Plan::whole(is_long).split(Some(&missing));
            assert_eq!(blocked, expected, "{tool:?}");
            let mut report = Report::default();
            report.fail_for(&missing, &blocked);
            assert!(report.tally.failed > 0, "{tool:?}");
        }
        assert_eq!(Plan::whole(true).split(None).1, []);
    }
}
