//! Checks that the modules of this crate import only from lower layers.

use std::fs;
use std::path::{Path, PathBuf};

/// The layers, highest first. The modules of one layer do not import each other.
const LAYERS: &[&[&str]] = &[
    &["cluster", "parsers"],
    &["control"],
    &["net"],
    &["etcd", "zookeeper"],
    &["client"],
    &["backlog", "options"],
    &["driver", "http", "tls"],
    &["advertised", "limit", "memory", "notice", "private_file", "signals", "time_of_day"],
    &["terminal"],
];

fn layer(module: &str) -> usize {
    let found = LAYERS.iter().position(|modules| modules.contains(&module));
    found.unwrap_or_else(|| panic!("`{module}` is in no layer"))
}

fn files_in(path: PathBuf) -> Vec<PathBuf> {
    match fs::read_dir(&path) {
        Ok(entries) => entries.flat_map(|entry| files_in(entry.unwrap().path())).collect(),
        Err(_) => vec![path],
    }
}

#[test]
fn modules_import_only_from_lower_layers() {
    let sources = Path::new(env!("CARGO_MANIFEST_DIR")).join("src");
    let mut imports = 0;
    for file in files_in(sources.clone()) {
        let path = file.strip_prefix(&sources).unwrap().with_extension("");
        let module = path.iter().next().unwrap().to_str().unwrap();
        if module == "lib" || path.ends_with("tests") {
            continue;
        }
        let text = fs::read_to_string(&file).unwrap();
        let code = text.split("#[cfg(test)]\nmod tests {").next().unwrap();
        let depth = path.iter().count() - usize::from(path.ends_with("mod"));
        assert!(
            !code.contains(&"super::".repeat(depth)),
            "{path:?}: start the path with `crate::`"
        );
        for rest in code.split("crate::").skip(1) {
            let imported =
                rest.split(|one: char| !one.is_alphanumeric() && one != '_').next().unwrap();
            assert!(
                imported == module || layer(imported) > layer(module),
                "{path:?} imports {imported}"
            );
            imports += 1;
        }
    }
    assert!(imports > 50, "only {imports} imports were found");
}
