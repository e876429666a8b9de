//! Prepares the Markdown that mdBook reads: the sidebar, and a copy of each page whose links work on the site.
//!
//! | In the repository | In the book |
//! |---|---|
//! | `docs/PATH.md` | `PATH.md` |
//! | Other Markdown, or a folder with a README | `repository/PATH.md` |
//! | Another text file | `files/PATH.md`, a page that shows the file |
//! | An image | `images/NAME-HASH.EXT`, because servers cache everything but HTML forever |
//!
//! The lists in `docs/README.md` are the sidebar. A page of `docs/` that they omit is an error, and so is a link to a
//! missing file. Files outside `docs/` are included if a page links to them.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::fs;
use std::path::{Path, PathBuf};

use super::markdown::{self, Part};
use super::{FOLDER, app};
use crate::Failure;
use crate::names::hashed;
use crate::words::files_in;

const CONTENTS: &str = "docs/README.md";
const IMAGES: [&str; 5] = ["gif", "jpg", "png", "svg", "webp"];

/// The content of mdBook's source folder.
#[derive(Debug)]
pub(super) struct Book {
    repository: PathBuf,
    /// The repository paths of the pages. Following links appends to it.
    sources: Vec<String>,
    summary: String,
    /// Pages and images, by their path in the book.
    files: BTreeMap<String, Vec<u8>>,
}

impl Book {
    /// Reads the listed pages, and every file that they link to.
    pub(super) fn read(repository: &Path) -> Result<Book, Failure> {
        let mut book = Book {
            repository: repository.to_owned(),
            sources: vec![CONTENTS.to_owned()],
            summary: "[Documentation](README.md)\n\n".to_owned(),
            files: BTreeMap::new(),
        };
        book.list_contents()?;
        book.check_every_page_is_listed()?;
        let (listed, mut next) = (book.sources.len(), 0);
        while let Some(source) = book.sources.get(next).cloned() {
            book.add_page(&source).map_err(|error| format!("{source}: {error}"))?;
            next += 1;
        }
        book.list_linked_files(listed)?;
        Ok(book)
    }

    /// Returns each file's path and content.
    pub(super) fn files(&self) -> impl Iterator<Item = (&str, &[u8])> {
        let files = self.files.iter().map(|(path, content)| (path.as_str(), content.as_slice()));
        files.chain([("SUMMARY.md", self.summary.as_bytes())])
    }

    /// Returns each page's path.
    pub(super) fn pages(&self) -> impl Iterator<Item = &str> {
        self.files.keys().map(String::as_str).filter(|path| extension(path) == "md")
    }

    /// Adds each list item that starts with a link to the sidebar, under the heading before it.
    fn list_contents(&mut self) -> Result<(), Failure> {
        let mut heading = None;
        for line in fs::read_to_string(self.repository.join(CONTENTS))?.lines() {
            heading = line.strip_prefix("## ").or(heading);
            let link = line.strip_prefix("- [").and_then(|item| item.split_once("]("));
            let Some((title, rest)) = link else { continue };
            if let Some(heading) = heading.take() {
                writeln!(self.summary, "\n# {heading}\n")?;
            }
            let source = self.resolve(CONTENTS, rest.split([')', '#']).next().unwrap_or_default());
            let source = source.map_err(|error| format!("{CONTENTS}: {error}"))?;
            writeln!(self.summary, "- [{title}]({})", page_of(&source))?;
            self.sources.push(source);
        }
        Ok(())
    }

    fn check_every_page_is_listed(&self) -> Result<(), Failure> {
        for page in files_in(&self.repository.join(FOLDER), "md")? {
            let page = page.strip_prefix(&self.repository)?;
            if !self.sources.iter().any(|source| Path::new(source) == page) {
                let remedy = format!("add a list item to {CONTENTS} that starts with a link to it");
                return Err(format!("{} is not in the sidebar: {remedy}", page.display()).into());
            }
        }
        Ok(())
    }

    /// Adds the pages after the first `listed` to the sidebar, because mdBook renders no others.
    fn list_linked_files(&mut self, listed: usize) -> Result<(), Failure> {
        self.summary.push_str("\n# Linked files\n\n");
        self.sources[listed..].sort();
        for source in &self.sources[listed..] {
            let title: Vec<&str> = source.split('/').collect();
            let title = title[title.len().saturating_sub(2)..].join("/");
            writeln!(self.summary, "- [{title}]({})", page_of(source))?;
        }
        Ok(())
    }

    fn add_page(&mut self, source: &str) -> Result<(), Failure> {
        let mut text = fs::read_to_string(self.repository.join(source))?.replace("\r\n", "\n");
        if extension(source) != "md" {
            text = format!("# {source}\n\n````{}\n{}\n````\n", extension(source), text.trim_end());
        }
        // Working backward keeps the earlier positions valid.
        for (range, part) in markdown::parts(&text)?.into_iter().rev() {
            let new = self.rewritten(source, part, &text[range.clone()])?;
            text.replace_range(range, &new);
        }
        self.files.insert(page_of(source), text.into());
        Ok(())
    }

    fn rewritten(&mut self, source: &str, part: Part, text: &str) -> Result<String, Failure> {
        let app = app::address_from(&page_of(source));
        Ok(match part {
            Part::Target => self.target(source, text)?,
            // Without a fragment, the text is about the development server's address.
            Part::Autolink if text[1..].starts_with(&format!("{}#", app::IN_MARKDOWN)) => {
                let url = text.trim_matches(['<', '>']);
                format!("[`{}`]({})", &url[app::IN_MARKDOWN.len()..], self.target(source, url)?)
            }
            Part::Code if app::is_address(&self.repository, text.trim_matches('`')) => {
                format!("[{text}]({app}{})", text.trim_matches('`'))
            }
            Part::Block { indentation, code } if app::is_scenario(&code) => {
                let link =
                    format!("<a href=\"{app}{}\">Open in the web app</a>", app::link(&code)?);
                format!("{text}\n\n{:indentation$}<p class=\"open-example\">{link}</p>\n", "")
            }
            Part::Autolink | Part::Code | Part::Block { .. } => text.to_owned(),
        })
    }

    /// Returns a link's destination on the site.
    fn target(&mut self, source: &str, target: &str) -> Result<String, Failure> {
        let (path, fragment) = target.split_at(target.find('#').unwrap_or(target.len()));
        let page = page_of(source);
        if let Some(rest) = target.strip_prefix(app::IN_MARKDOWN) {
            let is_checked = !fragment.is_empty() && !fragment.starts_with("#s1=");
            if is_checked && !app::is_address(&self.repository, fragment) {
                return Err(format!("broken link: the web app has no address {fragment}").into());
            }
            return Ok(app::address_from(&page) + rest);
        }
        if path.is_empty() || path.contains(':') {
            return Ok(target.to_owned());
        }
        let file = self.include(self.resolve(source, path)?)?;
        Ok(format!("{}{file}{fragment}", "../".repeat(page.matches('/').count())))
    }

    /// Adds a linked file to the book, and returns its path there.
    fn include(&mut self, source: String) -> Result<String, Failure> {
        if IMAGES.contains(&extension(&source)) {
            let bytes = fs::read(self.repository.join(&source))?;
            let name = hashed(source.rsplit('/').next().unwrap_or_default(), &bytes);
            self.files.insert(format!("images/{name}"), bytes);
            return Ok(format!("images/{name}"));
        }
        let page = page_of(&source);
        if !self.sources.contains(&source) {
            self.sources.push(source);
        }
        Ok(page)
    }

    /// Returns the repository path of the file that a relative link names.
    fn resolve(&self, source: &str, link: &str) -> Result<String, Failure> {
        let mut path: Vec<&str> = source.split('/').collect();
        path.pop();
        for name in link.split('/').filter(|name| !["", "."].contains(name)) {
            if name != ".." {
                path.push(name);
            } else if path.pop().is_none() {
                return Err(format!("broken link {link}: it leaves the repository").into());
            }
        }
        if self.repository.join(path.join("/")).is_dir() {
            path.push("README.md");
        }
        let path = path.join("/");
        if self.repository.join(&path).is_file() {
            return Ok(path);
        }
        Err(format!("broken link {link}: {path} does not exist").into())
    }
}

/// Returns the path in the book of the page for a repository file.
fn page_of(source: &str) -> String {
    match (extension(source), source.strip_prefix("docs/")) {
        ("md", Some(page)) => page.to_owned(),
        ("md", None) => format!("repository/{source}"),
        _ => format!("files/{source}.md"),
    }
}

fn extension(path: &str) -> &str {
    Path::new(path).extension().and_then(|extension| extension.to_str()).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Reads a repository whose list of contents has one page, with the given text.
    fn book(name: &str, page: &str, others: &[(&str, &str)]) -> Result<Book, String> {
        let root = std::env::temp_dir().join(format!("book-{name}-{}", std::process::id()));
        let contents = "## Guides\n\n- [A](guides/a.md): about a\n\n## Glossary\n";
        for (path, text) in [(CONTENTS, contents), ("docs/guides/a.md", page)].iter().chain(others)
        {
            super::super::write(&root.join(path), text).unwrap();
        }
        let book = Book::read(&root).map_err(|error| error.to_string());
        fs::remove_dir_all(root).unwrap();
        book
    }

    fn text(book: &Book, path: &str) -> String {
        String::from_utf8(book.files[path].clone()).unwrap()
    }

    #[test]
    fn manual_lists_every_page_and_has_no_link_to_a_missing_file() {
        Book::read(&crate::tools::workspace_root()).unwrap();
    }

    #[test]
    fn manual_includes_the_files_that_its_pages_link_to() {
        let others =
            [("NOTES.md", "[s](www/s.scn) [a](docs/guides/a.md)"), ("www/s.scn", "cluster etcd")];
        let book =
            book("files", "[n](../../NOTES.md#top) [w](https://etcd.io/a.md)", &others).unwrap();
        assert_eq!(
            text(&book, "guides/a.md"),
            "[n](../repository/NOTES.md#top) [w](https://etcd.io/a.md)"
        );
        assert_eq!(
            text(&book, "repository/NOTES.md"),
            "[s](../files/www/s.scn.md) [a](../guides/a.md)"
        );
        assert!(text(&book, "files/www/s.scn.md").contains("href=\"../../../#s1="));
        let sidebar: Vec<&str> = book.summary.lines().filter(|line| !line.is_empty()).collect();
        let linked = ["- [NOTES.md](repository/NOTES.md)", "- [www/s.scn](files/www/s.scn.md)"];
        assert_eq!(sidebar[1..4], ["# Guides", "- [A](guides/a.md)", "# Linked files"]);
        assert_eq!(sidebar[4..], linked);
    }

    #[test]
    fn manual_links_to_the_app_beside_it() {
        let page =
            "[a](http://127.0.0.1:8080/#course) <http://127.0.0.1:8080/#course> `#course` `#x`";
        assert_eq!(
            text(&book("app", page, &[]).unwrap(), "guides/a.md"),
            "[a](../../#course) [`#course`](../../#course) [`#course`](../../#course) `#x`"
        );
    }

    #[test]
    fn manual_rejects_an_unlisted_page_and_a_broken_link() {
        for (page, others, problem) in [
            ("", &[("docs/b.md", "")][..], "b.md is not in the sidebar"),
            ("[b](b.md)", &[], "docs/guides/a.md: broken link b.md"),
            ("[b](../../../b.md)", &[], "it leaves the repository"),
            ("[b](http://127.0.0.1:8080/#b)", &[], "the web app has no address #b"),
        ] {
            let error = book("broken", page, others).unwrap_err();
            assert!(error.contains(problem), "{error}");
        }
    }
}
