//! Adds a content hash to each file name in the built site.
//!
//! Browsers cache files by name, so without a hash a new page could load an old worker. Trunk hashes most names, but
//! not the names of workers and copied files.

use std::fs;
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::path::Path;

use crate::Failure;

pub(crate) const DOCUMENT: &str = "index.html";
/// All gallery scenarios, concatenated.
pub(crate) const SCENARIOS: &str = "scenarios.txt";
/// All style sheets in www/css, concatenated.
pub(crate) const STYLES: &str = "styles.css";
/// The library that turns elements into a PNG.
pub(crate) const RASTERIZER: &str = "rasterizer.js";
/// The files that Trunk does not hash, each with the files that refer to it. A file must precede its referrers, because
/// renaming it changes their content.
const FILES: [(&str, &[&str]); 18] = [
    ("worker_bg.wasm", &["worker.js"]),
    ("worker.js", &["worker_loader.js"]),
    ("worker_loader.js", &[DOCUMENT]),
    ("reader_bg.wasm", &["reader.js"]),
    ("reader.js", &["reader_loader.js"]),
    ("reader_loader.js", &[DOCUMENT]),
    ("decoder_bg.wasm", &["decoder.js"]),
    ("decoder.js", &["decoder_loader.js"]),
    ("decoder_loader.js", &[DOCUMENT]),
    (RASTERIZER, &["picture.js", DOCUMENT]),
    ("picture.js", &[DOCUMENT]),
    (SCENARIOS, &[DOCUMENT]),
    (STYLES, &[DOCUMENT]),
    ("sources.txt", &[DOCUMENT]),
    ("samples.tgz", &[DOCUMENT]),
    ("start.js", &[DOCUMENT]),
    ("theme.js", &[DOCUMENT]),
    ("card.png", &[DOCUMENT]),
];

/// Strips indentation and comment lines from the scripts that have no integrity hash.
pub(crate) fn shorten_scripts(folder: &Path) -> Result<(), Failure> {
    let scripts = FILES.iter().map(|(name, _)| folder.join(name));
    for script in scripts.filter(|file| file.extension().is_some_and(|kind| kind == "js")) {
        let text = fs::read_to_string(&script)?;
        let lines = text.split_inclusive('\n').map(str::trim_start);
        fs::write(&script, lines.filter(|line| !line.starts_with("//")).collect::<String>())?;
    }
    Ok(())
}

/// Renames the files, and updates the files that mention them.
pub(crate) fn name_by_content(folder: &Path) -> Result<(), Failure> {
    for (name, mentioned_in) in FILES {
        let renamed = hashed(name, &fs::read(folder.join(name))?);
        fs::rename(folder.join(name), folder.join(&renamed))?;
        for file in mentioned_in {
            let text = fs::read_to_string(folder.join(file))?;
            if !text.contains(name) {
                return Err(format!("{file} does not mention {name}").into());
            }
            fs::write(folder.join(file), text.replace(name, &renamed))?;
        }
    }
    for entry in fs::read_dir(folder)? {
        let name = entry?.file_name().to_string_lossy().into_owned();
        if name != DOCUMENT && !has_hash(&name) {
            return Err(format!("{name} has no hash in its name: see xtask/src/names.rs").into());
        }
    }
    Ok(())
}

/// Returns whether a name contains a hash. Trunk's hashes have up to 16 hex digits.
fn has_hash(name: &str) -> bool {
    let is_hash = |part: &str| part.len() > 11 && part.bytes().all(|byte| byte.is_ascii_hexdigit());
    name.split(['-', '_', '.']).any(is_hash)
}

/// Turns `worker.js` into `worker-0123456789abcdef.js`.
pub(crate) fn hashed(name: &str, content: &[u8]) -> String {
    let mut hasher = DefaultHasher::new();
    content.hash(&mut hasher);
    let (stem, extension) = name.split_once('.').unwrap_or((name, ""));
    format!("{stem}-{:016x}.{extension}", hasher.finish())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn site(folder: &Path, code: &str) -> Vec<String> {
        fs::create_dir_all(folder).unwrap();
        for (name, _) in FILES {
            fs::write(folder.join(name), "").unwrap();
        }
        fs::write(folder.join("worker_bg.wasm"), code).unwrap();
        for (name, mentioned_in) in FILES {
            for file in mentioned_in {
                let text = fs::read_to_string(folder.join(file)).unwrap_or_default();
                fs::write(folder.join(file), format!("{text}'./{name}' ")).unwrap();
            }
        }
        name_by_content(folder).unwrap();
        let page = fs::read_to_string(folder.join(DOCUMENT)).unwrap();
        fs::remove_dir_all(folder).unwrap();
        page.split_whitespace().map(|name| name.trim_matches(['\'', '.', '/']).to_owned()).collect()
    }

    #[test]
    fn only_names_with_a_hash_are_published() {
        assert!(has_hash("icon-28c7d83ce1223cd.svg") && has_hash("page-5b36e73684c078fa_bg.wasm"));
        assert!(!has_hash("snippet.js") && !has_hash("worker_loader.js"));
    }

    #[test]
    fn other_code_of_a_worker_changes_its_name_in_the_document_and_no_other() {
        let folder = std::env::temp_dir().join(format!("names-{}", std::process::id()));
        let (one, other) = (site(&folder, "one"), site(&folder, "other"));
        let changed: Vec<&String> = one.iter().filter(|name| !other.contains(name)).collect();
        assert_eq!(one.len(), 12);
        assert!(matches!(changed[..], [name] if name.starts_with("worker_loader-")), "{changed:?}");
    }
}
