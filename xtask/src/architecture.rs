//! Tests that the graph in ARCHITECTURE.md is the dependency graph of the manifests.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use crate::{process, tools};

/// The crates that only test, measure or build, and the examples.
const OMITTED: [&str; 10] = [
    "bench",
    "browser-example",
    "raftexample",
    "conformance",
    "fuzz",
    "reference",
    "reference-macros",
    "wasm-tests",
    "workspace-hack",
    "xtask",
];

/// The dependencies of each crate, by its package name without the prefix.
type Graph = BTreeMap<String, BTreeSet<String>>;

fn of_manifests() -> Graph {
    let metadata = ["metadata", "--no-deps", "--format-version=1"];
    let metadata = process::output_of(env!("CARGO"), &metadata).unwrap();
    let metadata: Value = serde_json::from_str(&metadata).unwrap();
    let name = |package: &Value| {
        let name = package["name"].as_str()?;
        let name = if name == "quorarium" { "cli" } else { name.trim_start_matches("quorarium-") };
        (!OMITTED.contains(&name)).then(|| name.to_owned())
    };
    let row = |package: &Value| {
        let normal = package["dependencies"].as_array()?.iter().filter(|one| one["kind"].is_null());
        let own = normal.filter(|one| one["path"].is_string()).filter_map(name);
        Some((name(package)?, own.collect()))
    };
    metadata["packages"].as_array().unwrap().iter().filter_map(row).collect()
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

#[test]
fn architecture_shows_the_real_dependency_graph() {
    let page = std::fs::read_to_string(tools::workspace_root().join("ARCHITECTURE.md")).unwrap();
    let block = page.split("```").nth(1).unwrap();
    let rows = block.lines().filter_map(|line| line.trim().split_once(" → "));
    let shown = rows.map(|(name, to)| (name.into(), to.split(", ").map(String::from).collect()));
    assert_eq!(shown.collect::<Graph>(), reduced(&of_manifests()));
}
