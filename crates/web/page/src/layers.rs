//! Tests the UI's layering: a file may use only its own layer and lower layers, and few files may name an engine.

use std::path::{Path, PathBuf};

/// The layers, lowest first.
const LAYERS: [&str; 4] = ["model", "words", "actions", "panels"];
/// Crates that need a browser, each with the lowest layer that may use it.
const BROWSER: [(&str, &str); 5] = [
    ("yew::", "actions"),
    ("web_sys::", "actions"),
    ("js_sys::", "actions"),
    ("gloo::", "actions"),
    ("wasm_bindgen", "actions"),
];

#[test]
fn no_file_uses_a_higher_layer() {
    for (layer, file, text) in sources() {
        for above in &LAYERS[height(&layer) + 1..] {
            let path = format!("crate::{above}");
            assert!(!text.contains(&path), "{file} uses {path}, which is a higher layer");
        }
        // Grouped imports and `super` paths would hide the layer from this test.
        assert!(!text.contains("crate::{"), "{file}: write one `use` for each layer");
        assert!(!text.contains("super::super::"), "{file}: begin the path with `crate`");
    }
}

#[test]
fn model_and_words_need_no_browser() {
    for (layer, file, text) in sources() {
        for (name, lowest) in BROWSER {
            let may = height(&layer) >= height(lowest);
            assert!(may || !text.contains(name), "{file} uses {name}");
        }
    }
}

#[test]
fn every_component_follows_the_language() {
    for (_, file, text) in sources() {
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
    for (_, file, text) in sources().into_iter().filter(|(layer, ..)| layer == "panels") {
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
    "actions/reader.rs",
];

#[test]
fn only_the_places_of_engines_name_one() {
    for (_, file, text) in sources() {
        let code = text.split("#[cfg(test)]").next().unwrap_or_default().to_lowercase();
        let lines = code.lines().filter(|line| !line.trim_start().starts_with("//"));
        let mut named = lines.filter(|line| line.contains("etcd") || line.contains("zookeeper"));
        let may =
            file.ends_with("_tests.rs") || OF_ENGINES.iter().any(|path| file.starts_with(path));
        let named = named.next().filter(|_| !may);
        assert_eq!(named, None, "{file} names an engine");
    }
}

fn height(layer: &str) -> usize {
    LAYERS.iter().position(|one| *one == layer).expect("a layer")
}

/// Returns every UI source file with its layer.
fn sources() -> Vec<(String, String, String)> {
    let page = Path::new(env!("CARGO_MANIFEST_DIR")).join("src");
    let source = |file: PathBuf| {
        let path = file.strip_prefix(&page).expect("it was found there").to_path_buf();
        let layer = path.iter().next().expect("a folder").to_string_lossy().into_owned();
        let text = std::fs::read_to_string(&file).expect("it is text");
        (layer, path.display().to_string(), text)
    };
    let files = LAYERS.iter().flat_map(|layer| files_in(&page.join(layer)));
    let files: Vec<_> =
        files.filter(|file| file.extension().is_some_and(|kind| kind == "rs")).collect();
    assert!(files.len() > 70, "the sources are there");
    files.into_iter().map(source).collect()
}

pub(super) fn files_in(folder: &Path) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(folder).expect("the folder is there");
    let paths = entries.map(|entry| entry.expect("it can be listed").path());
    paths.flat_map(|path| if path.is_dir() { files_in(&path) } else { vec![path] }).collect()
}
