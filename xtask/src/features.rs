//! Tests what the builds compile. A build of one package must reuse the build of the workspace: see
//! `crates/dev/workspace-hack`.

use std::collections::BTreeSet;
use std::process::Command;

use crate::{site, tools};

/// Packages that need not reuse the workspace build. The raft crate is also tested without `bugs`, xtask is built
/// first, and the others have no tests.
const BUILT_APART: [&str; 7] = [
    "quorarium-raft",
    "xtask",
    "gloo",
    "quorarium-phrase-macros",
    "quorarium-reference",
    "quorarium-reference-macros",
    "quorarium-workspace-hack",
];

/// Returns each crate of a build with its features.
fn crates(selection: &[&str]) -> BTreeSet<String> {
    let mut cargo = Command::new(env!("CARGO"));
    cargo.current_dir(tools::workspace_root());
    cargo.args(["tree", "--locked", "--prefix", "none", "--format", "{p} [{f}]"]);
    let output = cargo.args(selection).output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    let lines = String::from_utf8(output.stdout).unwrap();
    let crates = lines.lines().filter(|line| !line.is_empty());
    crates.map(|line| line.trim_end_matches(" (*)").to_owned()).collect()
}

fn assert_reused(part: &[&str], whole: &BTreeSet<String>) {
    let part_crates = crates(part);
    let rebuilt: Vec<&String> = part_crates.difference(whole).collect();
    let name = |line: &str| line.split(' ').next().map(str::to_owned);
    let is_rebuilt = |line: &&String| rebuilt.iter().any(|other| name(other) == name(line));
    let wanted: Vec<&String> = whole.iter().filter(is_rebuilt).collect();
    assert!(rebuilt.is_empty(), "{part:?} builds {rebuilt:#?} in place of {wanted:#?}");
}

#[test]
#[ignore = "long tier: runs Cargo for every package"]
fn each_native_build_has_the_features_of_the_workspace() {
    let edges = "--edges=normal,build,dev";
    let workspace = crates(&["--workspace", edges]);
    let members = crates(&["--workspace", "--depth=0", "--edges=normal"]);
    let members = members.iter().filter_map(|line| line.split(' ').next());
    for package in members.filter(|name| !BUILT_APART.contains(name)) {
        assert_reused(&["--package", package, edges], &workspace);
    }
    assert_reused(&["--package", "quorarium", "--edges=normal,build"], &workspace);
}

#[test]
fn every_wasm_build_has_the_features_of_the_first() {
    let of = |package, edges| ["--target", site::TARGET, "--package", package, edges];
    let tests = crates(&of("quorarium-wasm-tests", "--edges=normal,build,dev"));
    let whole_site = crates(&of("quorarium-directory-app", "--edges=normal,build"));
    for later in [tests, whole_site] {
        assert_reused(&of("quorarium-app", "--edges=normal,build"), &later);
    }
}

#[test]
fn builds_omit_the_costly_crates_that_they_do_not_need() {
    let in_browser = |package| ["--target", site::TARGET, "--package", package, "--edges=normal"];
    for (selection, omitted) in [
        (&["--workspace"][..], &["yew", "web-sys", "js-sys", "walrus"][..]),
        (&in_browser("quorarium-web-page"), &["zip", "tar", "gloo-worker"]),
        (&in_browser("quorarium-app"), &["quorarium-kubernetes", "rand_chacha"]),
    ] {
        let built = crates(selection);
        let has = |name: &&str| built.iter().any(|line| line.starts_with(&format!("{name} ")));
        assert!(has(&"quorarium-phrase"), "{selection:?} builds {built:?}");
        assert_eq!(omitted.iter().copied().find(has), None, "{selection:?}");
    }
}

/// Returns the folder of each crate with a source file that contains `text`, and the crate's manifest.
fn crates_with(text: &str) -> Vec<(String, String)> {
    let root = tools::workspace_root();
    let mut git = Command::new("git");
    git.current_dir(&root).args(["grep", "-lF", text, "--", "crates/*/src/*.rs"]);
    let files = String::from_utf8(git.output().unwrap().stdout).unwrap();
    let folders: BTreeSet<&str> =
        files.lines().filter_map(|file| file.split("/src/").next()).collect();
    assert!(!folders.is_empty(), "no crate has {text}");
    let manifest =
        |folder: &str| std::fs::read_to_string(root.join(folder).join("Cargo.toml")).unwrap();
    folders.into_iter().map(|folder| (folder.to_owned(), manifest(folder))).collect()
}

#[test]
fn every_crate_with_unit_tests_runs_them() {
    for (folder, manifest) in crates_with("#[cfg(test)]") {
        let library = manifest.split("\n\n").find(|table| table.starts_with("[lib]"));
        assert!(!library.is_some_and(|table| table.contains("\ntest = false")), "{folder}");
    }
}

#[test]
fn every_crate_with_debug_assertions_runs_them() {
    let profiles = include_str!("../../Cargo.toml");
    for (folder, manifest) in crates_with("debug_assert") {
        let row = format!("{} = ", manifest.split('"').nth(1).unwrap());
        let is_on = |line: &str| line.starts_with(&row) && line.contains("debug-assertions = true");
        assert!(profiles.lines().any(is_on), "{folder}: see `[profile.dev]` in Cargo.toml");
    }
}
