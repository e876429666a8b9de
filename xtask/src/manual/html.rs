//! Adapts mdBook's output to the site: each page gets a link to the web app, and obeys the web app's
//! Content-Security-Policy, which forbids inline scripts, inline styles and other hosts.
//!
//! Editing the output spares us a copy of mdBook's template. An edit that no longer applies is an error, so a new
//! mdBook version cannot break the pages unnoticed.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use super::app;
use crate::Failure;
use crate::names::{DOCUMENT, hashed};
use crate::words::files_in;

/// Returns the template for the start of each page's head: the web app's policy, and its script that applies the theme.
pub(super) fn head(index: &str) -> Result<String, Failure> {
    let line = |part: &str| {
        let line = index.lines().find(|line| line.contains(part));
        line.ok_or_else(|| format!("{DOCUMENT} has no line with {part}"))
    };
    let theme = line("src=\"./theme")?.replace("\"./", "\"{{ path_to_root }}../");
    Ok(format!("{}\n{theme}\n", line("Content-Security-Policy")?))
}

/// Edits the files that mdBook wrote into `manual`.
pub(super) fn adapt(manual: &Path) -> Result<(), Failure> {
    // toc.html is the sidebar for browsers without JavaScript. The policy forbids its frame.
    for unused in ["toc.html", ".nojekyll"] {
        fs::remove_file(manual.join(unused))?;
    }
    let mut scripts = BTreeMap::new();
    for file in files_in(manual, "html")? {
        let path = file.strip_prefix(manual)?.to_string_lossy().replace('\\', "/");
        let page = edited(&fs::read_to_string(&file)?, &path)?;
        fs::write(&file, without_inline_scripts(&page, &path, &mut scripts))?;
    }
    for (name, script) in scripts {
        fs::write(manual.join(name), script)?;
    }
    edit_search_script(manual)
}

fn edited(page: &str, path: &str) -> Result<String, Failure> {
    const BUTTONS: &str = r#"<div class="right-buttons">"#;
    let (app, root) = (app::address_from(path), "../".repeat(path.matches('/').count()));
    let to_app = format!(r#"{BUTTONS}<a class="to-app" href="{app}">Web app</a>"#);
    let frame = format!(r#"<iframe class="sidebar-iframe-outer" src="{root}toc.html"></iframe>"#);
    let page = replaced(page, BUTTONS, &to_app)?;
    let page = replaced(&page, &frame, &format!(r#"<a href="{root}README.html">Contents</a>"#))?;
    let page = replaced(&page, r#"<div style="clear: both">"#, r#"<div class="clear">"#)?;
    // The reader keeps the page. Going back to it would cut the power of the cluster in the web app.
    let page =
        page.replace(&format!("<a href=\"{app}#"), &format!("<a target=\"_blank\" href=\"{app}#"));
    // Only some pages have a next page, or a table with aligned columns.
    let page = page.replace(r#"rel="next prefetch""#, r#"rel="next""#);
    Ok(page.replace(r#" style="text-align: "#, r#" class="align-"#))
}

/// Moves each inline script into `scripts`, under a name with its hash. Most scripts are equal on all pages.
fn without_inline_scripts(
    page: &str,
    path: &str,
    scripts: &mut BTreeMap<String, String>,
) -> String {
    let root = "../".repeat(path.matches('/').count());
    let mut pieces = page.split("<script>");
    let mut page = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        let (script, rest) = piece.split_at(piece.find("</script>").unwrap_or(piece.len()));
        let name = hashed("inline.js", script.as_bytes());
        page.extend(["<script src=\"", &root, &name, "\">", rest]);
        scripts.insert(name, script.to_owned());
    }
    page
}

/// The policy lets a script set an element's `style` property, but not its `style` attribute.
fn edit_search_script(manual: &Path) -> Result<(), Failure> {
    let is_search = |file: &&std::path::PathBuf| {
        file.file_name().is_some_and(|name| name.to_string_lossy().starts_with("searcher-"))
    };
    let scripts = files_in(manual, "js")?;
    let file = scripts.iter().find(is_search).ok_or("mdBook was built without search")?;
    let script = fs::read_to_string(file)?;
    Ok(fs::write(file, replaced(&script, ".setAttribute('style', ", ".style.cssText = (")?)?)
}

fn replaced(text: &str, old: &str, new: &str) -> Result<String, Failure> {
    if text.contains(old) {
        return Ok(text.replacen(old, new, 1));
    }
    Err(format!("mdBook's output has no {old}: update xtask/src/manual/html.rs").into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn manual_pages_share_one_file_for_equal_inline_scripts() {
        let (page, mut scripts) =
            ("a<script>go()</script>b<script src=\"c\"></script>", BTreeMap::new());
        without_inline_scripts(page, "a.md", &mut scripts);
        let page = without_inline_scripts(page, "guides/b.md", &mut scripts);
        let (name, script) = scripts.pop_first().unwrap();
        assert_eq!((script.as_str(), scripts.len()), ("go()", 0));
        assert_eq!(
            page,
            format!("a<script src=\"../{name}\"></script>b<script src=\"c\"></script>")
        );
    }
}
