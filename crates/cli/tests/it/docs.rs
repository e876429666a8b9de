//! Checks the manual: every link leads somewhere, and every `console` block shows what its commands really print.
//!
//! In a `console` block, a line that starts with `$ ` is a command for `sh`, and the following lines are its output. A line
//! `...` stands for any number of lines, and `[..]` for any text within a line. The commands of a page share one new folder,
//! which has the repository's `www` and `examples`.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

use pulldown_cmark::{CodeBlockKind, Event, Options, Parser, Tag, TagEnd};

use crate::directories::scratch;

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").canonicalize().unwrap()
}

/// Returns the Markdown files in the repository's root, in `docs`, and the READMEs beside them.
fn pages() -> Vec<PathBuf> {
    let folders = [
        "",
        "crates",
        "crates/raft",
        "docs",
        "docs/guides",
        "docs/internals",
        "docs/reference",
        "examples",
        "tests",
    ];
    let files = folders.iter().flat_map(|folder| fs::read_dir(root().join(folder)).unwrap());
    files
        .map(|file| file.unwrap().path())
        .filter(|path| path.extension() == Some("md".as_ref()))
        .collect()
}

/// What the tests need from one page.
#[derive(Default)]
struct Page {
    links: Vec<String>,
    anchors: BTreeSet<String>,
    /// The text of all `console` blocks.
    console: String,
}

impl Page {
    fn read(path: &Path) -> Page {
        let (source, mut page) = (fs::read_to_string(path).unwrap(), Page::default());
        // The text of the current heading or code block.
        let (mut text, mut is_console) = (String::new(), false);
        for event in Parser::new_ext(&source, Options::ENABLE_TABLES) {
            if let Event::Start(Tag::Link { dest_url, .. } | Tag::Image { dest_url, .. }) = &event {
                page.links.push(dest_url.to_string());
            } else if let Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(language))) = &event {
                (text, is_console) = (String::new(), &**language == "console");
            } else if let Event::Start(Tag::Heading { .. }) = event {
                text.clear();
            } else if let Event::Text(part) | Event::Code(part) = &event {
                text.push_str(part);
            } else if let Event::End(TagEnd::Heading(_)) = event {
                page.anchors.insert(anchor(&text));
            } else if event == Event::End(TagEnd::CodeBlock) && is_console {
                page.console.push_str(&text);
            }
        }
        page
    }
}

/// Returns the anchor that GitHub gives a heading.
fn anchor(heading: &str) -> String {
    let kept = heading.chars().filter(|one| one.is_alphanumeric() || " -_".contains(*one));
    kept.collect::<String>().to_lowercase().replace(' ', "-")
}

#[test]
fn every_link_leads_to_a_file_or_heading_and_every_page_and_image_is_linked() {
    let (mut broken, mut linked) = (Vec::new(), BTreeSet::new());
    for path in pages() {
        for link in Page::read(&path).links.iter().filter(|link| !link.contains("://")) {
            let (file, heading) = link.split_once('#').unwrap_or((link, ""));
            let target = if file.is_empty() { path.clone() } else { path.with_file_name(file) };
            let has_heading = |target: &PathBuf| {
                heading.is_empty() || Page::read(target).anchors.contains(heading)
            };
            match target.canonicalize().ok().filter(has_heading) {
                Some(target) => _ = linked.insert(target),
                None => broken.push(format!("{}: {link}", path.display())),
            }
        }
    }
    assert_eq!(broken, Vec::<String>::new());
    let images =
        fs::read_dir(root().join("docs/images")).unwrap().map(|image| image.unwrap().path());
    let mut unlinked =
        pages().into_iter().chain(images).filter(|path| path.starts_with(root().join("docs")));
    assert_eq!(unlinked.find(|path| !linked.contains(path)), None);
}

#[test]
fn the_source_files_that_the_architecture_names_exist() {
    let source = ["ARCHITECTURE.md", "crates/README.md"]
        .map(|page| fs::read_to_string(root().join(page)).unwrap())
        .concat();
    let codes = Parser::new(&source)
        .filter_map(|event| if let Event::Code(code) = event { Some(code) } else { None });
    let mut paths: Vec<String> =
        codes.map(|code| code.to_string()).filter(|code| code.contains('/')).collect();
    assert!(paths.len() > 50, "{paths:?}");
    paths.retain(|path| !root().join(path).exists() && !root().join("crates").join(path).exists());
    assert_eq!(paths, Vec::<String>::new());
}

#[cfg(unix)]
#[test]
fn the_commands_in_the_guides_print_what_the_pages_show() {
    let (mut wrong, mut tested) = (Vec::new(), BTreeSet::new());
    for path in pages() {
        let name = path.file_name().unwrap().to_str().unwrap();
        let (console, folder) =
            (format!("\n{}", Page::read(&path).console), scratch(&format!("docs-{name}")));
        for shared in ["www", "examples"] {
            std::os::unix::fs::symlink(root().join(shared), folder.join(shared)).unwrap();
        }
        for block in console.split("\n$ ").skip(1) {
            let (command, expected) = block.split_once('\n').unwrap_or((block, ""));
            let printed = shell(command, &folder);
            if !lines_match(
                &expected.lines().collect::<Vec<_>>(),
                &printed.lines().collect::<Vec<_>>(),
            ) {
                wrong.push(format!(
                    "{name}: $ {command}\n--- the page shows\n{expected}\n--- it prints\n{printed}"
                ));
            }
            tested.insert(name.to_owned());
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    assert!(tested.contains("repair-etcd.md"), "{tested:?}");
}

/// Returns standard output and standard error together.
fn shell(command: &str, folder: &Path) -> String {
    let programs = Path::new(env!("CARGO_BIN_EXE_quorarium")).parent().unwrap();
    let path = format!("{}:{}", programs.display(), env::var("PATH").unwrap());
    let mut shell = Command::new("sh");
    shell.args(["-c", &format!("exec 2>&1; {command}")]).env("PATH", path).current_dir(folder);
    String::from_utf8(shell.output().unwrap().stdout).unwrap()
}

fn lines_match(expected: &[&str], printed: &[&str]) -> bool {
    match (expected, printed) {
        (["...", rest @ ..], _) => {
            (0..=printed.len()).any(|skipped| lines_match(rest, &printed[skipped..]))
        }
        ([pattern, rest @ ..], [line, later @ ..]) => {
            line_matches(pattern, line.trim_end()) && lines_match(rest, later)
        }
        _ => expected.is_empty() && printed.is_empty(),
    }
}

fn line_matches(pattern: &str, line: &str) -> bool {
    let Some((start, rest)) = pattern.split_once("[..]") else { return pattern == line };
    let Some(line) = line.strip_prefix(start) else { return false };
    (0..=line.len()).filter_map(|skipped| line.get(skipped..)).any(|end| line_matches(rest, end))
}

#[test]
fn only_the_marked_parts_of_the_output_may_differ() {
    assert!(lines_match(&["a [..] c", "...", "e"], &["a b c", "d", "d", "e"]));
    assert!(!lines_match(&["a [..] c", "..."], &["a b d"]));
    assert!(!lines_match(&["a"], &["a", "b"]) && !lines_match(&["...", "a"], &["a", "b"]));
}
