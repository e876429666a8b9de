//! Adds the documentation to the site: each page of `docs/` becomes `docs/PATH.html`, in the site's own style.
//!
//! A link to a file outside `docs/` becomes plain text, because the site does not have that file.

use std::fs;
use std::path::Path;

use pulldown_cmark::{Event, Options, Parser, Tag, TagEnd, html};

use crate::Failure;
use crate::names::{DOCUMENT, hashed};
use crate::words::files_in;

const FOLDER: &str = "docs";
/// A page has the lines of `index.html` that contain one of these.
const SHARED: [&str; 6] = [
    "charset",
    "\"viewport\"",
    "Content-Security-Policy",
    "src=\"./theme",
    "rel=\"icon\"",
    "rel=\"stylesheet\"",
];

/// Writes the pages into a site whose files have their final names.
pub(crate) fn add(site: &Path) -> Result<(), Failure> {
    let index = fs::read_to_string(site.join(DOCUMENT))?;
    let shared: String =
        index.lines().filter(|line| SHARED.iter().any(|part| line.contains(part))).collect();
    for source in files_in(Path::new(FOLDER), "md")? {
        let (from, to) = (
            source.parent().ok_or("a page has no folder")?,
            site.join(&source).with_extension("html"),
        );
        fs::create_dir_all(site.join(from))?;
        let depth = from.components().count();
        let mut events = events(&fs::read_to_string(&source)?, depth);
        for event in &mut events {
            let Event::Start(Tag::Image { dest_url, .. }) = event else { continue };
            let bytes = fs::read(from.join(&**dest_url))?;
            let name = hashed(dest_url.rsplit('/').next().unwrap_or_default(), &bytes);
            fs::write(site.join(from).join(&name), bytes)?;
            *dest_url = name.into();
        }
        fs::write(to, page(&shared, &"../".repeat(depth), events))?;
    }
    Ok(())
}

/// Parses a page that is `depth` folders below the site's root, and adjusts its links and headings.
fn events(markdown: &str, depth: usize) -> Vec<Event<'static>> {
    let mut events: Vec<Event<'static>> =
        Parser::new_ext(markdown, Options::ENABLE_TABLES).map(Event::into_static).collect();
    let mut is_outside = false;
    events.retain_mut(|event| {
        if let Event::Start(Tag::Link { dest_url, .. }) = event {
            is_outside = dest_url.matches("../").count() >= depth;
            if !dest_url.contains("://") {
                *dest_url = dest_url.replacen(".md", ".html", 1).into();
            }
        }
        !(is_outside && matches!(event, Event::Start(Tag::Link { .. }) | Event::End(TagEnd::Link)))
    });
    for at in 0..events.len() {
        if let [Event::Start(Tag::Heading { id, .. }), rest @ ..] = &mut events[at..] {
            let title = heading(rest).to_lowercase().replace(' ', "-");
            *id = Some(
                title.replace(|one: char| !one.is_alphanumeric() && !"-_".contains(one), "").into(),
            );
        }
    }
    events
}

/// Returns the text up to the end of the first heading.
fn heading(events: &[Event<'_>]) -> String {
    let inside = events.iter().take_while(|event| !matches!(event, Event::End(TagEnd::Heading(_))));
    inside
        .filter_map(|event| {
            if let Event::Text(text) | Event::Code(text) = event { Some(&**text) } else { None }
        })
        .collect()
}

fn page(shared: &str, root: &str, events: Vec<Event<'_>>) -> String {
    let (shared, mut title) = (
        shared
            .replace("=\"./", "=\"")
            .replace("src=\"", &format!("src=\"{root}"))
            .replace("href=\"", &format!("href=\"{root}")),
        String::new(),
    );
    html::push_html(&mut title, [Event::Text(heading(&events).into())].into_iter());
    let mut page = format!(
        "<!doctype html>\n<html lang=\"en\" class=\"manual\"><head>{shared}<title>{title} · Quorarium</title></head>\n\
         <body><header class=\"top\"><a class=\"brand\" href=\"{root}\">Quorarium</a>\
         <a href=\"{root}{FOLDER}/README.html\">Documentation</a></header>\n<main>"
    );
    html::push_html(&mut page, events.into_iter());
    page + "</main></body></html>\n"
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn manual_links_to_its_own_pages_and_headings_only() {
        let markdown = "# Use `a<b` now\n\n[In](../reference/cli.md#run), [out](../../CHANGELOG.md), [web](https://etcd.io/a.md).";
        let page = page(r#"<script src="./theme-1.js"></script>"#, "../../", events(markdown, 2));
        for part in [
            r#"<script src="../../theme-1.js">"#,
            "<title>Use a&lt;b now · Quorarium</title>",
            r#"<h1 id="use-ab-now">"#,
            r#"<a href="../reference/cli.html#run">In</a>, out, <a href="https://etcd.io/a.md">web</a>."#,
        ] {
            assert!(page.contains(part), "{part} is not in {page}");
        }
    }
}
