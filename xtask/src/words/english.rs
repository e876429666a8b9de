//! Collects the English messages from the crates, index.html, the gallery and www/sources.txt.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use proc_macro2::{TokenStream, TokenTree};

use super::{pattern, read, stories};
use crate::{Failure, tools};

/// The gettext context of the messages in index.html.
pub(super) const DOCUMENT: &str = "document";
const MACROS: [&str; 4] = ["say", "say!", "said!", "text!"];

/// A text to translate.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Message {
    /// The first file that contains the message.
    pub(super) file: String,
    pub(super) context: String,
    /// The text, with placeholders such as `{node}` and `{0}`. Literal braces are doubled.
    pub(super) text: String,
}

impl Message {
    /// Creates a message without placeholders.
    pub(super) fn fixed(file: &str, context: &str, text: &str) -> Message {
        Message { file: file.to_owned(), context: context.to_owned(), text: pattern::doubled(text) }
    }
}

/// Returns the message that labels the language button.
pub(super) fn own_name() -> Message {
    Message::fixed("index.html", "the name of this language, in two or three letters", "EN")
}

/// Returns each message once, in the order of the files.
pub(super) fn messages() -> Result<Vec<Message>, Failure> {
    let page = read("index.html")?;
    let mut all = vec![own_name()];
    all.extend(in_document(&page).map(|text| Message::fixed("index.html", DOCUMENT, text)));
    let root = tools::workspace_root();
    for path in files_in(&root.join("crates"), "rs")? {
        let file = path.strip_prefix(&root)?.to_string_lossy().replace('\\', "/");
        if file.split('/').take(4).any(|name| name == "src") && !file.ends_with("tests.rs") {
            let code = read(&file)?;
            let code = code.split("#[cfg(test)]\nmod tests {").next().unwrap_or_default();
            // Splitting code into tokens takes most of the time of Trunk's hook.
            if MACROS.iter().any(|name| code.contains(&format!("{name}("))) {
                in_code(code.parse().map_err(|error| format!("{file}: {error}"))?, &file, &mut all);
            }
        }
    }
    let sources = read("www/sources.txt")?;
    let labels = sources
        .lines()
        .filter_map(|row| row.strip_prefix('@')?.split_once(" |")?.0.split_once(' '));
    all.extend(labels.map(|(_, label)| Message::fixed("www/sources.txt", "source", label)));
    all.extend(stories::messages()?);
    let mut seen = BTreeSet::new();
    all.retain(|message| seen.insert((message.context.clone(), message.text.clone())));
    Ok(all)
}

/// Returns the texts in index.html: the title, the link preview, and what is shown before the app starts.
pub(super) fn in_document(page: &str) -> impl Iterator<Item = &str> {
    const METAS: [&str; 4] = ["\"description\"", "og:title", "og:description", "og:image:alt"];
    page.lines().filter_map(|line| {
        if METAS.iter().any(|name| line.contains(name)) {
            return line.split_once("content=\"")?.1.split('"').next();
        }
        let (before, _) = ["</title>", "</h1>", "</p>", "</button>"]
            .iter()
            .find_map(|end| line.split_once(end))?;
        before.rsplit('>').next()
    })
}

/// Finds `say!`, `said!`, `text!` and `#[say]`, also within other macros.
fn in_code(code: TokenStream, file: &str, all: &mut Vec<Message>) {
    let mut name = String::new();
    for token in code {
        match token {
            TokenTree::Ident(ident) => name = ident.to_string(),
            TokenTree::Punct(sign) if sign.as_char() == '!' => name.push('!'),
            TokenTree::Punct(_) | TokenTree::Literal(_) => name.clear(),
            TokenTree::Group(group) => {
                if MACROS.contains(&name.as_str()) {
                    all.extend(message(group.stream(), file, name == "text!"));
                }
                in_code(group.stream(), file, all);
                name.clear();
            }
        }
    }
}

/// Parses `"context" => "format"` or `"format"`. Skips a format that has only placeholders and whitespace.
fn message(arguments: TokenStream, file: &str, is_fixed: bool) -> Option<Message> {
    let tokens: Vec<TokenTree> = arguments.into_iter().take(4).collect();
    let string = |at: usize| {
        syn::parse2::<syn::LitStr>(tokens.get(at)?.clone().into()).ok().map(|text| text.value())
    };
    let has_context = tokens.get(1).is_some_and(|sign| sign.to_string() == "=");
    let (context, format) =
        if has_context { (string(0)?, string(3)?) } else { (String::new(), string(0)?) };
    let text = if is_fixed { pattern::doubled(&format) } else { pattern::named(&format) };
    (has_context || pattern::has_text(&text)).then(|| Message {
        file: file.to_owned(),
        context,
        text,
    })
}

/// Recursively lists the files with an extension, sorted by path.
pub(crate) fn files_in(folder: &Path, extension: &str) -> Result<Vec<PathBuf>, Failure> {
    let mut files = Vec::new();
    for entry in std::fs::read_dir(folder)? {
        let path = entry?.path();
        if path.is_dir() {
            files.extend(files_in(&path, extension)?);
        } else if path.extension().is_some_and(|one| one == extension) {
            files.push(path);
        }
    }
    files.sort();
    Ok(files)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn patterns_are_found_wherever_code_has_them() {
        let code = r#"
            #[say("entry {0} of {}", 1)] struct Gap(u64);
            const KEYS: Text = text!("keyboard" => "{Keys}");
            fn f() { html! { <b>{ said!("{zxid:#x}: {}", say!("none")) }</b> }; say!("{a} {b}"); format!("not this"); }
        "#;
        let mut all = Vec::new();
        in_code(code.parse().unwrap(), "a.rs", &mut all);
        let found: Vec<String> =
            all.iter().map(|one| format!("{}|{}", one.context, one.text)).collect();
        assert_eq!(found, ["|entry {0} of {0}", "keyboard|{{Keys}}", "|{zxid}: {0}", "|none"]);
    }
}
