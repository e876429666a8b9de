//! Writes each language's site files: `words-TAG.txt` with the translations, and `TAG.html` with a translated title and
//! link preview.
//!
//! Link preview crawlers do not run scripts, so each language needs its own HTML file.

use std::fs;
use std::path::Path;

use super::english::{self, DOCUMENT, Message};
use super::{Language, languages};
use crate::names::hashed;
use crate::{Failure, tools};

/// The language list in the unprocessed index.html.
const LISTED: &str = r#"<meta name="languages" content="en=EN">"#;

/// Adds the languages to a site. index.html must otherwise be final.
pub(crate) fn add_languages(folder: &Path) -> Result<(), Failure> {
    let (messages, languages) = (english::messages()?, languages()?);
    let (mut listed, mut files) = (vec!["en=EN".to_owned()], Vec::new());
    for language in &languages {
        let (tag, words) = (&language.tag, words(language, &messages));
        let file = hashed(&format!("words-{tag}.txt"), words.as_bytes());
        fs::write(folder.join(&file), words)?;
        let name = language.translation(&english::own_name());
        listed.push(format!("{tag}={}", name.unwrap_or(tag)));
        files.push(format!(r#"<meta name="{tag}" content="{file}">"#));
    }
    let page = fs::read_to_string(folder.join("index.html"))?;
    let (before, after) = page.split_once(LISTED).ok_or("index.html lists no languages")?;
    let page = format!(
        r#"{before}<meta name="languages" content="{}">{}{after}"#,
        listed.join(","),
        files.concat()
    );
    for language in &languages {
        fs::write(
            folder.join(format!("{}.html", language.tag)),
            document(&page, language, folder)?,
        )?;
    }
    Ok(fs::write(folder.join("index.html"), page)?)
}

/// Returns the catalog in the format of `phrase::Catalog`. Untranslated messages fall back to English.
fn words(language: &Language, messages: &[Message]) -> String {
    let (rows, problems) = language.compiled(messages);
    if !problems.is_empty() {
        eprintln!(
            "{}: {} messages are not translated; see `cargo xtask words`",
            language.tag,
            problems.len()
        );
    }
    rows.iter().flat_map(|(pattern, translation)| [pattern, "\0", translation, "\0"]).collect()
}

fn document(page: &str, language: &Language, folder: &Path) -> Result<String, Failure> {
    let tag = &language.tag;
    let mut document = page.replacen(r#"<html lang="en""#, &format!(r#"<html lang="{tag}""#), 1);
    for text in english::in_document(&super::read("index.html")?) {
        let translation = language.translation(&Message::fixed("", DOCUMENT, text));
        document = document.replacen(text, translation.unwrap_or(text), 1);
    }
    // A language without its own preview image uses the English image.
    if let Ok(picture) = fs::read(tools::workspace_root().join(format!("www/card.{tag}.png"))) {
        const PICTURE: &str = r#"<meta property="og:image" content=""#;
        let file = hashed(&format!("card-{tag}.png"), &picture);
        fs::write(folder.join(&file), picture)?;
        let (before, after) = document.split_once(PICTURE).ok_or("index.html has no og:image")?;
        document = format!("{before}{PICTURE}{file}{}", &after[after.find('"').unwrap_or(0)..]);
    }
    Ok(document)
}
