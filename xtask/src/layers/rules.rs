//! Tests what the files of a layer may mention.

use super::source::{Source, sources};

/// Names of crates and modules that only one engine's modules may use, with that engine.
const OWN: &[(&str, &str)] =
    &[("etcd::", "etcd"), ("raft::", "etcd"), ("zookeeper::", "zookeeper")];

/// The tables of engines, which have a row for each.
const TABLES: &[(&str, &str)] = &[
    ("sim/core", "engine/mod.rs"),
    ("sim/check", "engines.rs"),
    ("sim/tools", "viewer/engine.rs"),
    ("sim/tools", "stages/narrator.rs"),
    ("sim/tools", "crash_test/differences.rs"),
    ("sim/tools", "crash_test/durability.rs"),
];

#[test]
fn engines_are_named_only_in_their_modules_and_tables() {
    for folder in ["sim/core", "sim/check", "sim/world", "sim/tools"] {
        for Source { path, text } in sources(folder) {
            let is_table = TABLES.contains(&(folder, &path));
            for (name, engine) in OWN {
                let may = is_table || path.split(['/', '.']).any(|part| part == *engine);
                assert!(may || !text.contains(name), "{folder}: {path} names `{name}`");
            }
        }
    }
}

#[test]
fn the_checker_imports_no_inference() {
    let mut files = sources("tools/etcd-datadir");
    files.retain(|file| file.module() == "proof");
    assert!(files.len() > 1);
    for file @ Source { path, text } in &files {
        for name in file.imports(true) {
            assert!(
                ["read", "verify", "DataDir", "Kind"].contains(&&*name),
                "{path} imports {name}"
            );
        }
        // It may use the scan of the checksum chain in `verify`.
        for line in text.lines().filter(|line| line.contains("crate::verify")) {
            assert!(line.contains("Scan") || line.contains("KNOWN_FLAWS"), "{path}: {line}");
        }
        for call in [".verify(", ".state(", ".stale(", ".chosen_history("] {
            assert!(!text.contains(call), "{path} calls {call}");
        }
    }
}

const UI: [&str; 4] = ["model", "words", "actions", "panels"];

/// Returns the web app's files in these modules.
fn page(modules: &[&str]) -> Vec<Source> {
    let mut files = sources("web/page");
    files.retain(|file| modules.contains(&file.module()));
    assert!(!files.is_empty(), "{modules:?} have no files");
    files
}

#[test]
fn every_component_follows_the_language() {
    for Source { path: file, text } in page(&UI) {
        for component in text.split("#[component]").skip(1) {
            let body = component.split("\n}\n").next().unwrap_or_default();
            let hooks = ["use_language()", "use_actions()", "use_engine()"];
            assert!(hooks.iter().any(|hook| body.contains(hook)), "{file}: {body}");
        }
    }
}

/// Upstream identifiers that panels may show untranslated.
const NAMES: [&str; 6] = ["key", "value", "create", "mod", "version", "crc "];

#[test]
fn no_panel_has_a_text_of_its_own() {
    for Source { path: file, text } in page(&["panels"]) {
        let code = text.split("#[cfg(test)]").next().unwrap_or_default();
        for attribute in ["label=\"", "title=\"", "placeholder=\""] {
            assert!(!code.contains(attribute), "{file}: {attribute}… belongs to `words`");
        }
        let children = code.split(">{ \"").skip(1).filter_map(|rest| rest.split('"').next());
        for child in children.filter(|child| child.contains(|sign: char| sign.is_alphabetic())) {
            assert!(NAMES.contains(&child), "{file}: {child:?} belongs to `words`");
        }
    }
}

/// Paths that may name an engine. The Directory layout is included because a directory belongs to one engine.
const OF_ENGINES: [&str; 8] = [
    "model/engine/",
    "words/engine.rs",
    "panels/server/mod.rs",
    "panels/server/zookeeper/",
    "model/directory.rs",
    "words/directory.rs",
    "panels/directory/",
    "actions/directory_viewer.rs",
];

#[test]
fn only_the_places_of_engines_name_one() {
    for Source { path: file, text } in page(&UI) {
        let code = text.split("#[cfg(test)]").next().unwrap_or_default().to_lowercase();
        let lines = code.lines().filter(|line| !line.trim_start().starts_with("//"));
        let mut named = lines.filter(|line| line.contains("etcd") || line.contains("zookeeper"));
        let may =
            file.ends_with("_tests.rs") || OF_ENGINES.iter().any(|path| file.starts_with(path));
        let named = named.next().filter(|_| !may);
        assert_eq!(named, None, "{file} names an engine");
    }
}
