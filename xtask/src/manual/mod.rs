//! Adds the manual to a built site: mdBook renders `docs/PATH.md` as `docs/PATH.html`.
//!
//! The pages are written for a repository browser, so [`book`] first prepares a copy of them for mdBook. [`html`] then
//! adapts mdBook's output to the site. mdBook's settings and our colors are in `www/manual`.
//!
//! Without mdBook, each page is a notice that says how to get the manual. Only `serve` and plain Trunk build such a
//! site: every other command installs mdBook first.

mod app;
mod book;
mod html;
mod markdown;

use std::fs::{self, File};
use std::hash::{DefaultHasher, Hash as _, Hasher as _};
use std::path::Path;
use std::process::{Command, ExitCode};
use std::time::SystemTime;

use crate::Failure;
use crate::names::DOCUMENT;
use crate::tools::{self, Tool};
use book::Book;

/// The manual's folder, in the repository and in the site.
const FOLDER: &str = "docs";
/// The files of mdBook's root folder, each with its source in the repository.
const SETTINGS: [(&str, &str); 9] = [
    ("book.toml", "www/manual/book.toml"),
    ("manual.css", "www/manual/manual.css"),
    ("manual.js", "www/manual/manual.js"),
    ("tokens.css", "www/css/tokens.css"),
    ("theme/favicon.svg", "www/icon.svg"),
    ("theme/fonts/fonts.css", "www/manual/fonts.css"),
    ("theme/highlight.css", "www/manual/highlight.css"),
    // mdBook switches to these if another book of the same origin has stored a dark theme.
    ("theme/ayu-highlight.css", "www/manual/highlight.css"),
    ("theme/tomorrow-night.css", "www/manual/highlight.css"),
];
/// The folder that mdBook writes to, in its root folder.
const OUTPUT: &str = "book";
const MISSING: &str = include_str!("../../../www/manual/missing.html");

/// Paths in mdBook's root folder, each with its content.
type Sources = Vec<(String, Vec<u8>)>;

/// `cargo xtask manual [SITE]`: replaces the manual of a built site.
pub(crate) fn run(arguments: &[String]) -> Result<ExitCode, Failure> {
    let site = match arguments {
        [] => "dist",
        [site] => site,
        _ => return Err("usage: cargo xtask manual [SITE]".into()),
    };
    if !Path::new(site).join(DOCUMENT).is_file() {
        return Err(format!("{site} has no {DOCUMENT}: run `cargo xtask serve` first").into());
    }
    tools::ensure(&[Tool::MdBook])?;
    add(Path::new(site))?;
    println!("{site}/{FOLDER}/: the manual");
    Ok(ExitCode::SUCCESS)
}

/// Writes the manual into a site whose files have their final names.
pub(crate) fn add(site: &Path) -> Result<(), Failure> {
    let Some(mdbook) = tools::mdbook() else {
        eprintln!("xtask: this build has no manual, because mdBook is not installed.");
        eprintln!("xtask: run `cargo xtask manual` to add it.");
        return write_notices(site, MISSING);
    };
    let (book, manual) = (Book::read(&tools::workspace_root())?, site.join(FOLDER));
    let cache = std::env::current_exe()?.with_file_name("manual");
    // `serve` and a test run can build at the same time.
    let lock = File::create(cache.with_extension("lock"))?;
    lock.lock()?;
    render_if_changed(&mdbook, &sources(&book, site)?, &cache)?;
    remove(&manual)?;
    copy(&cache.join(OUTPUT), &manual)
}

/// Returns the files of the folder that mdBook builds from.
fn sources(book: &Book, site: &Path) -> Result<Sources, Failure> {
    let mut sources: Sources =
        book.files().map(|(path, content)| (format!("src/{path}"), content.to_vec())).collect();
    for (path, source) in SETTINGS {
        sources.push((path.to_owned(), fs::read(source)?));
    }
    let head = html::head(&fs::read_to_string(site.join(DOCUMENT))?)?;
    sources.push(("theme/head.hbs".to_owned(), head.into()));
    Ok(sources)
}

/// Renders the manual in `cache`, unless the last run had the same input. Trunk calls this on every rebuild.
fn render_if_changed(mdbook: &Path, sources: &Sources, cache: &Path) -> Result<(), Failure> {
    let mut hasher = DefaultHasher::new();
    // Once another command has rebuilt xtask, this program has no file, and no cached manual is known to fit it.
    let built = std::env::current_exe()?.metadata().and_then(|file| file.modified());
    (sources, built.unwrap_or_else(|_| SystemTime::now())).hash(&mut hasher);
    let stamp = cache.join(format!("{:016x}", hasher.finish()));
    if stamp.exists() {
        return Ok(());
    }
    remove(cache)?;
    sources.iter().try_for_each(|(path, content)| write(&cache.join(path), content))?;
    render(mdbook, cache)?;
    html::adapt(&cache.join(OUTPUT))?;
    write(&stamp, "")
}

/// Runs mdBook. A warning is an error, because mdBook only warns when it drops text such as `<name>`.
fn render(mdbook: &Path, root: &Path) -> Result<(), Failure> {
    let output = Command::new(mdbook).arg("build").arg(root).env("MDBOOK_LOG", "warn").output()?;
    if output.status.success() && output.stderr.is_empty() {
        return Ok(());
    }
    Err(format!("mdBook: {}", String::from_utf8_lossy(&output.stderr).trim()).into())
}

/// Writes a notice at the address of each page. Its `{app}` becomes the address of the web app.
pub(crate) fn write_notices(site: &Path, notice: &str) -> Result<(), Failure> {
    for page in Book::read(&tools::workspace_root())?.pages().chain(["index.md"]) {
        let file = site.join(FOLDER).join(page).with_extension("html");
        write(&file, notice.replace("{app}", &app::address_from(page)))?;
    }
    Ok(())
}

fn write(file: &Path, content: impl AsRef<[u8]>) -> Result<(), Failure> {
    fs::create_dir_all(file.parent().ok_or("a file of the manual has no folder")?)?;
    fs::write(file, content).map_err(|error| format!("{}: {error}", file.display()).into())
}

fn copy(from: &Path, to: &Path) -> Result<(), Failure> {
    if !from.is_dir() {
        return write(to, fs::read(from)?);
    }
    for entry in fs::read_dir(from)? {
        let name = entry?.file_name();
        copy(&from.join(&name), &to.join(&name))?;
    }
    Ok(())
}

fn remove(folder: &Path) -> Result<(), Failure> {
    if folder.exists() {
        fs::remove_dir_all(folder)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn manual_without_mdbook_has_a_notice_at_each_address() {
        let site = std::env::temp_dir().join(format!("notices-{}", std::process::id()));
        write_notices(&site, MISSING).unwrap();
        for (page, app) in
            [("index.html", "../"), ("README.html", "../"), ("reference/cli.html", "../../")]
        {
            let notice = fs::read_to_string(site.join(FOLDER).join(page)).unwrap();
            assert!(notice.contains("cargo xtask manual"), "{notice}");
            assert!(notice.contains(&format!("href=\"{app}\"")), "{notice}");
        }
        fs::remove_dir_all(site).unwrap();
    }
}
