//! Checks that the modules of this crate import only from their own layer and from lower layers.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

/// The layers, highest first.
const LAYERS: &[&[&str]] = &[
    &["repair", "export", "agreement", "to_disk", "rehearsal"],
    &["verdict"],
    &["choice", "objections"],
    &["proof"],
    &["verify", "inspect", "fields"],
    &["state"],
    &["matching"],
    &["read"],
];

fn layer(module: &str) -> Option<usize> {
    LAYERS.iter().position(|modules| modules.contains(&module))
}

fn files_in(path: PathBuf) -> Vec<PathBuf> {
    match fs::read_dir(&path) {
        Ok(entries) => entries.flat_map(|entry| files_in(entry.unwrap().path())).collect(),
        Err(_) => vec![path],
    }
}

fn names(text: &str) -> impl Iterator<Item = &str> {
    text.split(|one: char| !one.is_alphanumeric() && one != '_').filter(|name| !name.is_empty())
}

/// The layer of each type that `lib.rs` exports from a module.
fn exported(lib: &str) -> BTreeMap<&str, usize> {
    let mut layers = BTreeMap::new();
    for statement in lib.split("pub use ").skip(1).filter_map(|rest| rest.split(';').next()) {
        let Some(layer) = names(statement).next().and_then(layer) else { continue };
        let is_type = |name: &&str| name.starts_with(char::is_uppercase);
        layers.extend(names(statement).filter(is_type).map(|name| (name, layer)));
    }
    layers
}

/// The names that directly follow `crate::`, also in a group.
fn imports(code: &str) -> Vec<&str> {
    let mut found = Vec::new();
    for rest in code.split("crate::").skip(1) {
        match rest.strip_prefix('{') {
            Some(group) => found.extend(names(group.split('}').next().unwrap())),
            None => found.extend(names(rest).next()),
        }
    }
    found
}

#[test]
fn layers_import_only_downwards() {
    let sources = Path::new(env!("CARGO_MANIFEST_DIR")).join("src");
    let lib = fs::read_to_string(sources.join("lib.rs")).unwrap();
    let (exported, mut checked) = (exported(&lib), 0);
    for file in files_in(sources.clone()) {
        let path = file.strip_prefix(&sources).unwrap().with_extension("");
        let module = path.iter().next().unwrap().to_str().unwrap();
        if module == "lib" || path.ends_with("tests") {
            continue;
        }
        let own = layer(module).unwrap_or_else(|| panic!("`{module}` is in no layer"));
        let text = fs::read_to_string(&file).unwrap();
        let code = text.split("#[cfg(test)]\nmod tests {").next().unwrap();
        let depth = path.iter().count() - usize::from(path.ends_with("mod"));
        assert!(!code.contains(&"super::".repeat(depth)), "{path:?}: start with `crate::`");
        for name in imports(code) {
            let Some(imported) = layer(name).or(exported.get(name).copied()) else { continue };
            assert!(imported >= own, "{path:?} imports {name}");
            checked += 1;
        }
    }
    assert!(checked > 200, "only {checked} imports were found");
}

#[test]
fn layers_keep_the_checker_apart_from_every_inference() {
    let files = files_in(Path::new(env!("CARGO_MANIFEST_DIR")).join("src/proof"));
    assert!(files.len() > 1);
    for file in files {
        let text = fs::read_to_string(&file).unwrap();
        for name in imports(&text) {
            assert!(
                ["read", "verify", "DataDir", "Kind"].contains(&name),
                "{file:?} imports {name}"
            );
        }
        // It may use the scan of the checksum chain in `verify`.
        for line in text.lines().filter(|line| line.contains("crate::verify")) {
            assert!(line.contains("Scan") || line.contains("KNOWN_FLAWS"), "{file:?}: {line}");
        }
        assert!(
            ![".verify(", ".state(", ".stale(", ".chosen_history("]
                .iter()
                .any(|call| text.contains(call)),
            "{file:?}"
        );
    }
}
