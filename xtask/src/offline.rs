//! Adds the service worker to a release build: www/service-worker.js, with the names of the site's files.
//!
//! Each document names the service worker in a `<meta>` element, from which www/start.js registers it. The name has a
//! hash of the whole build, so a browser installs each deployment.

use std::fs;
use std::path::Path;

use crate::Failure;
use crate::names::{self, DOCUMENT};

const SOURCE: &str = include_str!("../../www/service-worker.js");

/// Adds the service worker to a site that is otherwise final.
pub(crate) fn add(folder: &Path) -> Result<(), Failure> {
    let (documents, files) = cached_names(folder)?;
    // The service worker adds index.html itself, as the last file.
    let translations: Vec<_> = documents.iter().filter(|name| *name != DOCUMENT).collect();
    let script = SOURCE
        .replace("[/* files */]", &serde_json::to_string(&files)?)
        .replace("[/* documents */]", &serde_json::to_string(&translations)?);
    // A document has no hash in its name, so its content must change the service worker's name.
    let mut build = script.clone();
    for document in &documents {
        build += &fs::read_to_string(folder.join(document))?;
    }
    let name = names::hashed("service-worker.js", build.as_bytes());
    fs::write(folder.join(&name), script)?;
    for document in &documents {
        let page = fs::read_to_string(folder.join(document))?;
        let (head, rest) = page.split_once("</head>").ok_or(format!("{document} has no head"))?;
        let meta = format!(r#"<meta name="service-worker" content="{name}">"#);
        fs::write(folder.join(document), format!("{head}{meta}</head>{rest}"))?;
    }
    Ok(())
}

/// Returns the sorted names of the web app's documents and of its other files. Only link previews load the cards.
fn cached_names(folder: &Path) -> Result<(Vec<String>, Vec<String>), Failure> {
    let mut names = Vec::new();
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let name = entry.file_name().to_string_lossy().into_owned();
        if entry.file_type()?.is_file() && !name.starts_with("card") {
            names.push(name);
        }
    }
    names.sort();
    Ok(names.into_iter().partition(|name| Path::new(name).extension() == Some("html".as_ref())))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the name and the text of the service worker that a small site's Chinese document names.
    fn service_worker(title: &str, program: &str) -> (String, String) {
        let folder = std::env::temp_dir().join(format!("offline-{}", std::process::id()));
        fs::create_dir_all(folder.join("docs")).unwrap();
        for file in [DOCUMENT, "zh-CN.html", "card-1.png", program] {
            fs::write(folder.join(file), format!("<head>{title}</head>")).unwrap();
        }
        add(&folder).unwrap();
        let page = fs::read_to_string(folder.join("zh-CN.html")).unwrap();
        let name = page.split('"').nth(3).unwrap().to_owned();
        let script = fs::read_to_string(folder.join(&name)).unwrap();
        fs::remove_dir_all(folder).unwrap();
        (name, script)
    }

    #[test]
    fn the_service_worker_lists_the_web_app_and_gets_another_name_with_any_change() {
        let (name, script) = service_worker("a", "page-1.wasm");
        assert!(script.contains(r#"const FILES = ["page-1.wasm"];"#), "{script}");
        assert!(script.contains(r#"const DOCUMENTS = ["zh-CN.html"];"#), "{script}");
        assert_eq!(service_worker("a", "page-1.wasm").0, name);
        assert_ne!(service_worker("b", "page-1.wasm").0, name);
        assert_ne!(service_worker("a", "page-2.wasm").0, name);
    }
}
