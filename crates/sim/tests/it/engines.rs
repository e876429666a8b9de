//! Tests that engine-specific code stays in the engine's folder.

use std::path::{Path, PathBuf};

/// Names of crates and modules that only one engine's folder may use, with that folder.
const OWN: &[(&str, &str)] =
    &[("etcd::", "engine/etcd"), ("raft::", "engine/etcd"), ("zookeeper::", "engine/zookeeper")];

/// The table of engines, which has a row for each.
const TABLE: &str = "engine/mod.rs";

#[test]
fn nothing_outside_of_an_engine_s_folder_names_what_is_its_own() {
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("src");
    let mut files = Vec::new();
    list(&source, &mut files);
    assert!(files.len() > 100, "the sources are there");
    for file in files {
        let place = file.strip_prefix(&source).unwrap();
        let text = std::fs::read_to_string(&file).unwrap();
        for (name, folder) in OWN {
            let is_named = text.lines().any(|line| line.contains(name));
            let may = place.starts_with(folder) || place == Path::new(TABLE);
            assert!(may || !is_named, "{} names `{name}`", place.display());
        }
    }
}

fn list(folder: &Path, files: &mut Vec<PathBuf>) {
    for entry in std::fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            list(&path, files);
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            files.push(path);
        }
    }
}
