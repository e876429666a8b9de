//! Tests the structure of the simulator's crates: engine-specific code stays in the engine's modules, and imports run
//! one way. Cargo enforces the order of the crates themselves.
//!
//! Unit tests may import any module of their crate.

use std::path::{Path, PathBuf};

use sim::invariant::{INVARIANTS, Invariant};

/// Names of crates and modules that only one engine's modules may use, with that engine.
const OWN: &[(&str, &str)] =
    &[("etcd::", "etcd"), ("raft::", "etcd"), ("zookeeper::", "zookeeper")];

/// The tables of engines, which have a row for each.
const TABLES: &[(&str, &str)] = &[
    ("sim-core", "engine/mod.rs"),
    ("sim-check", "engines.rs"),
    ("sim-tools", "viewer/engine.rs"),
    ("sim-tools", "stages/narrator.rs"),
    ("sim-tools", "crash_test/differences.rs"),
    ("sim-tools", "crash_test/durability.rs"),
];

/// A crate's modules from the bottom up. A module may import only modules in its own layer or in an earlier layer.
type Layers = &'static [&'static [&'static str]];

const CORE: Layers = &[
    // From the crate `sim-view`.
    &["base", "invariant", "view"],
    &["event_key"],
    &["path"],
    &["rng"],
    &["rule"],
    // The only cycle. `Action` and `Server` are enums of the types that these modules define, and the modules parse
    // actions and observe servers.
    &["bugs", "engine", "fault", "machine", "scenario", "workload"],
    &["link"],
];

const WORLD: Layers = &[
    &["check"],
    &["host"],
    &["judge"],
    &["queue"],
    &["network"],
    &["client"],
    &["trace"],
    &["trails"],
    &["activity"],
    &["head"],
    &["world"],
    &["console"],
];

const TOOLS: Layers = &[
    &["viewer"],
    &["challenge"],
    &["transcript"],
    &["timeline"],
    &["tasks"],
    &["stages"],
    &["seed_search"],
    &["shrink"],
    &["crash_test"],
];

#[test]
fn engines_are_named_only_in_their_modules_and_tables() {
    for package in ["sim-core", "sim-check", "sim", "sim-tools"] {
        for (path, text) in sources(package) {
            let is_table = TABLES.iter().any(|table| *table == (package, path.to_str().unwrap()));
            for (name, engine) in OWN {
                let may = is_table || path.with_extension("").iter().any(|part| part == *engine);
                assert!(
                    may || !text.contains(name),
                    "{package}: {} names `{name}`",
                    path.display()
                );
            }
        }
    }
}

#[test]
fn imports_run_down_the_layers() {
    let layers = [CORE, WORLD, TOOLS].concat();
    let files = ["sim-core", "sim", "sim-tools"].into_iter().flat_map(sources);
    let upward = files.flat_map(|(path, text)| upward_imports(&layers, &path, &text));
    assert_eq!(upward.collect::<Vec<_>>(), [""; 0]);
}

#[test]
fn invariants_are_all_checked_by_an_engine() {
    let checked = sim::check::invariants_by_cluster_kind().concat();
    let missed: Vec<&Invariant> = INVARIANTS.iter().filter(|one| !checked.contains(one)).collect();
    assert_eq!(missed, [] as [&Invariant; 0]);
}

#[test]
fn an_upward_import_is_found_in_every_spelling() {
    for (path, text, upward) in [
        ("engine/row.rs", "use crate::world::World;", 1),
        ("engine/row.rs", "fn run(world: &crate::World) {}", 1),
        ("engine/row.rs", "use crate::{base::Node, world::World};", 1),
        ("engine/row.rs", "use super::super::world::World;", 1),
        ("engine/mod.rs", "use super::world::World;", 1),
        ("rng.rs", "use super::scenario::Action;", 1),
        ("event_key.rs", "use crate::machine::Machine;", 1),
        ("unlisted.rs", "", 1),
        ("engine/row.rs", "use crate::base::Node;\nuse crate::machine::Machine;", 0),
        ("engine/row.rs", "use super::Caches;\n/// See [`crate::World`].", 0),
        ("engine/row.rs", "#[cfg(test)]\nmod tests {\n    use crate::world::World;\n}", 0),
    ] {
        assert_eq!(
            upward_imports(&[CORE, WORLD].concat(), Path::new(path), text).len(),
            upward,
            "{path}: {text}"
        );
    }
}

/// Describes each import that is not of a module in the file's own layer or below.
fn upward_imports(layers: &[&[&str]], path: &Path, text: &str) -> Vec<String> {
    let layer = |name: &str| layers.iter().position(|layer| layer.contains(&name));
    let Some(own) = layer(module(path)) else {
        return vec![format!("{} is in no layer", path.display())];
    };
    let mut names = imports(path, text);
    names.retain(|name| layer(name).is_none_or(|layer| layer > own));
    names.iter().map(|name| format!("{} imports `crate::{name}`", path.display())).collect()
}

/// Returns the top-level module that a file belongs to.
fn module(path: &Path) -> &str {
    path.iter().next().unwrap().to_str().unwrap().trim_end_matches(".rs")
}

/// Returns the first name of each path from the crate's root, outside of comments and unit tests.
fn imports<'a>(path: &Path, text: &'a str) -> Vec<&'a str> {
    let depth = path.iter().count() - usize::from(path.ends_with("mod.rs"));
    let roots = ["crate::".to_owned(), "super::".repeat(depth)];
    let code = text.split("#[cfg(test)]\nmod tests {").next().unwrap();
    let mut names = Vec::new();
    for line in code.lines().filter(|line| !line.trim_start().starts_with("//")) {
        for rest in roots.iter().flat_map(|root| line.split(root).skip(1)) {
            names.extend(rest.split(|char: char| !char.is_alphanumeric() && char != '_').next());
        }
    }
    names
}

/// Returns the path below `src` and the text of every file of a crate except `lib.rs`.
fn sources(package: &str) -> Vec<(PathBuf, String)> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("..")
        .join(package.strip_prefix("sim-").unwrap_or("world"))
        .join("src");
    let (mut sources, mut folders) = (Vec::new(), vec![root.clone()]);
    while let Some(folder) = folders.pop() {
        for path in std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()) {
            if path.is_dir() {
                folders.push(path);
            } else if path.extension() == Some("rs".as_ref()) && !path.ends_with("lib.rs") {
                let text = std::fs::read_to_string(&path).unwrap();
                sources.push((path.strip_prefix(&root).unwrap().to_owned(), text));
            }
        }
    }
    assert!(sources.len() > 40, "the sources are there");
    sources
}
