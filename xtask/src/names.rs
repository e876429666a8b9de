//! Adds a content hash to each file name in the built site.
//!
//! Browsers cache files by name, so without a hash a new page could load an old worker. Trunk does not hash the names
//! of workers and copied files, and it hashes the page's code before wasm-bindgen and wasm-opt change it.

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
/// The files that Trunk does not hash. A file must precede its referrers, because renaming it changes their content.
const FILES: [File; 19] = [
    ("worker_bg.wasm", &["worker.js"]),
    ("worker.js", &["worker_loader.js"]),
    ("worker_loader.js", &[DOCUMENT]),
    ("directory_viewer_bg.wasm", &["directory_viewer.js"]),
    ("directory_viewer.js", &["directory_viewer_loader.js"]),
    ("directory_viewer_loader.js", &[DOCUMENT]),
    ("decoder_bg.wasm", &["decoder.js"]),
    ("decoder.js", &["decoder_loader.js"]),
    ("decoder_loader.js", &[DOCUMENT]),
    (RASTERIZER, &["picture.js", DOCUMENT]),
    ("picture.js", &[DOCUMENT]),
    (SCENARIOS, &[DOCUMENT]),
    ("inter.woff2", &[STYLES, DOCUMENT]),
    (STYLES, &[DOCUMENT]),
    ("sources.txt", &[DOCUMENT]),
    ("samples.tgz", &[DOCUMENT]),
    ("start.js", &[DOCUMENT]),
    ("theme.js", &[DOCUMENT]),
    ("card.png", &[DOCUMENT]),
];

/// A file's name, and the files that refer to it.
type File = (&'static str, &'static [&'static str]);

/// Returns the files of a build that Trunk does not hash.
pub(crate) fn files(is_built: impl Fn(&str) -> bool) -> Vec<File> {
    FILES.into_iter().filter(|(name, _)| is_built(name)).collect()
}

/// Strips indentation and comment lines from the scripts that have no integrity hash.
pub(crate) fn shorten_scripts(folder: &Path, files: &[File]) -> Result<(), Failure> {
    let scripts = files.iter().map(|(name, _)| folder.join(name));
    for script in scripts.filter(|file| file.extension().is_some_and(|kind| kind == "js")) {
        let text = fs::read_to_string(&script)?;
        let lines = text.split_inclusive('\n').map(str::trim_start);
        fs::write(&script, lines.filter(|line| !line.starts_with("//")).collect::<String>())?;
    }
    Ok(())
}

/// Renames the files, and updates the files that mention them.
pub(crate) fn name_by_content(folder: &Path, files: &[File]) -> Result<(), Failure> {
    rehash_page(folder)?;
    for &(name, mentioned_in) in files {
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

/// Replaces Trunk's hashes in `page-HASH.js` and `page-HASH_bg.wasm` with hashes of the final files. Only the document
/// needs the new names, because www/start.js passes the module's address to the script.
fn rehash_page(folder: &Path) -> Result<(), Failure> {
    let mut document = fs::read_to_string(folder.join(DOCUMENT))?;
    for ending in [".js", "_bg.wasm"] {
        let mut names =
            fs::read_dir(folder)?.filter_map(|entry| entry.ok()?.file_name().into_string().ok());
        let old = names.find(|name| name.starts_with("page-") && name.ends_with(ending));
        let old = old.ok_or("Trunk has built no page")?;
        let new = format!("page-{:016x}{ending}", hash(&fs::read(folder.join(&old))?));
        fs::rename(folder.join(&old), folder.join(&new))?;
        document = document.replace(&old, &new);
    }
    Ok(fs::write(folder.join(DOCUMENT), document)?)
}

/// Returns whether a name contains a hash. Trunk's hashes have up to 16 hex digits.
fn has_hash(name: &str) -> bool {
    let is_hash = |part: &str| part.len() > 11 && part.bytes().all(|byte| byte.is_ascii_hexdigit());
    name.split(['-', '_', '.']).any(is_hash)
}

/// Turns `worker.js` into `worker-0123456789abcdef.js`.
pub(crate) fn hashed(name: &str, content: &[u8]) -> String {
    let (stem, extension) = name.split_once('.').unwrap_or((name, ""));
    format!("{stem}-{:016x}.{extension}", hash(content))
}

fn hash(content: &[u8]) -> u64 {
    let mut hasher = DefaultHasher::new();
    content.hash(&mut hasher);
    hasher.finish()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The names that Trunk gives the page's files, whatever wasm-opt makes of them. Only 0.21 uses one hash for both.
    const PAGE: [&str; 2] = ["page-28c7d83ce1223cd1.js", "page-5b36e73684c078fa_bg.wasm"];

    /// Returns the names in the document of a site in which only one file has content.
    fn site(folder: &Path, file: &str, code: &str) -> Vec<String> {
        fs::create_dir_all(folder).unwrap();
        for name in FILES.map(|(name, _)| name).into_iter().chain(PAGE) {
            fs::write(folder.join(name), "").unwrap();
        }
        fs::write(folder.join(file), code).unwrap();
        fs::write(folder.join(DOCUMENT), PAGE.join(" ") + " ").unwrap();
        for (name, mentioned_in) in FILES {
            for file in mentioned_in {
                let text = fs::read_to_string(folder.join(file)).unwrap_or_default();
                fs::write(folder.join(file), format!("{text}'./{name}' ")).unwrap();
            }
        }
        name_by_content(folder, &FILES).unwrap();
        let page = fs::read_to_string(folder.join(DOCUMENT)).unwrap();
        let name = |word: &str| word.trim_matches(['\'', '.', '/']).to_owned();
        let names: Vec<String> = page.split_whitespace().map(name).collect();
        assert!(names.iter().all(|name| folder.join(name).exists()), "{names:?}");
        fs::remove_dir_all(folder).unwrap();
        names
    }

    #[test]
    fn only_names_with_a_hash_are_published() {
        assert!(has_hash("icon-28c7d83ce1223cd.svg") && has_hash("page-5b36e73684c078fa_bg.wasm"));
        assert!(!has_hash("snippet.js") && !has_hash("worker_loader.js"));
    }

    #[test]
    fn other_code_of_a_worker_changes_its_name_in_the_document_and_no_other() {
        let folder = std::env::temp_dir().join(format!("names-{}", std::process::id()));
        let [one, other] = ["one", "other"].map(|code| site(&folder, "worker_bg.wasm", code));
        let changed: Vec<&String> = one.iter().filter(|name| !other.contains(name)).collect();
        assert_eq!(one.len(), 15);
        assert!(matches!(changed[..], [name] if name.starts_with("worker_loader-")), "{changed:?}");
    }

    #[test]
    fn other_optimization_of_the_page_changes_its_names() {
        let folder = std::env::temp_dir().join(format!("page-names-{}", std::process::id()));
        for (at, file) in PAGE.into_iter().enumerate() {
            let [one, other] = ["one", "other"].map(|code| site(&folder, file, code));
            assert_ne!(one[at], other[at]);
        }
    }
}
