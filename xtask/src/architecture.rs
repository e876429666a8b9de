//! Tests the dependency graph of the manifests: its direction, and its picture in ARCHITECTURE.md.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use serde_json::Value;

use crate::{process, tools};

/// The crates that only test, measure or build, and the examples.
const OMITTED: [&str; 11] = [
    "bench",
    "browser-example",
    "raftexample",
    "conformance",
    "fuzz",
    "gloo",
    "reference",
    "reference-macros",
    "wasm-tests",
    "workspace-hack",
    "xtask",
];

/// The dependencies of each crate, by its package name without the prefix.
type Graph = BTreeMap<String, BTreeSet<String>>;

fn packages() -> Vec<Value> {
    let metadata = ["metadata", "--no-deps", "--format-version=1"];
    let metadata = process::output_of(env!("CARGO"), &metadata).unwrap();
    serde_json::from_value(serde_json::from_str::<Value>(&metadata).unwrap()["packages"].take())
        .unwrap()
}

/// Returns what a package's own code depends on, apart from its tests and its build script.
fn normal(package: &Value) -> impl Iterator<Item = &Value> {
    package["dependencies"].as_array().unwrap().iter().filter(|one| one["kind"].is_null())
}

fn of_manifests() -> Graph {
    let name = |package: &Value| {
        let name = package["name"].as_str()?;
        let name = if name == "quorarium" { "cli" } else { name.trim_start_matches("quorarium-") };
        (!OMITTED.contains(&name)).then(|| name.to_owned())
    };
    let row = |package: &Value| {
        let own = normal(package).filter(|one| one["path"].is_string()).filter_map(name);
        Some((name(package)?, own.collect()))
    };
    packages().iter().filter_map(row).collect()
}

fn reaches(graph: &Graph, from: &str, to: &str) -> bool {
    graph[from].iter().any(|next| next == to || reaches(graph, next, to))
}

/// Removes each arrow that other arrows imply, and the crates that have none.
fn reduced(graph: &Graph) -> Graph {
    let direct = |all: &BTreeSet<String>| -> BTreeSet<String> {
        let is_implied = |to: &String| all.iter().any(|other| reaches(graph, other, to));
        all.iter().filter(|to| !is_implied(to)).cloned().collect()
    };
    let rows = graph.iter().filter(|(_, all)| !all.is_empty());
    rows.map(|(name, all)| (name.clone(), direct(all))).collect()
}

/// A change to `repair` or `serve` must not rebuild the simulator. The simulator's tests may use those tools.
#[test]
fn only_programs_and_the_directory_viewer_depend_on_the_tools() {
    let packages = packages();
    let is_in = |path: &Value, folders: &[&str]| {
        let crates = tools::workspace_root().join("crates");
        let path = path.as_str().map(Path::new);
        path.is_some_and(|path| folders.iter().any(|folder| path.starts_with(crates.join(folder))))
    };
    let above = [
        "tools",
        "cli",
        "dev",
        "web/app",
        "web/directory-app",
        "web/decoder",
        "web/directory-viewer",
    ];
    let (may, may_not): (Vec<&Value>, Vec<&Value>) =
        packages.iter().partition(|package| is_in(&package["manifest_path"], &above));
    let uses_tools = |package: &&Value| normal(package).any(|it| is_in(&it["path"], &["tools"]));
    let wrong: Vec<&Value> = may_not.into_iter().filter(uses_tools).map(|it| &it["name"]).collect();
    assert_eq!(wrong, [&Value::Null; 0]);
    assert!(may.iter().any(uses_tools), "the test recognizes a tool");
}

#[test]
fn architecture_shows_the_real_dependency_graph() {
    let page = std::fs::read_to_string(tools::workspace_root().join("ARCHITECTURE.md")).unwrap();
    let block = page.split("```").nth(1).unwrap();
    let rows = block.lines().filter_map(|line| line.trim().split_once(" → "));
    let shown = rows.map(|(name, to)| (name.into(), to.split(", ").map(String::from).collect()));
    assert_eq!(shown.collect::<Graph>(), reduced(&of_manifests()));
}
