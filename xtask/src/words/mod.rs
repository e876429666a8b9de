//! `cargo xtask words [TAG]`: updates the translation files from the English messages, or adds a language.
//!
//! Each language is one gettext file in [`FOLDER`]. [`english`] collects the messages. A gallery story may keep its
//! translation in its own file instead ([`stories`]). [`site`] compiles both sources into the files that a browser
//! loads.

mod english;
mod pattern;
mod po;
pub(crate) mod site;
pub(crate) mod stories;
#[cfg(test)]
mod terms;

pub(crate) use english::files_in;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::process::ExitCode;

use polib::catalog::Catalog;
use polib::message::{Message as PoMessage, MessageFlags};
use polib::metadata::CatalogMetadata;
use polib::po_file;

use crate::{Failure, tools};
use english::Message;

const FOLDER: &str = "crates/web/page/src/words/languages";

/// Makes editors and `msgfmt --check` compare the placeholders, which have the syntax of Python's `str.format`.
const PLACEHOLDER_FLAG: &str = "python-brace-format";

/// The translations of one language.
struct Language {
    /// Language and region: `zh-CN`.
    tag: String,
    file: Catalog,
    /// The translations from the story files, keyed by English sentence.
    stories: BTreeMap<String, String>,
}

/// Rewrites every language's file, and reports missing or invalid translations.
pub(crate) fn run(arguments: &[String]) -> Result<ExitCode, Failure> {
    let mut languages = languages()?;
    match arguments {
        [] => {}
        [tag] if languages.iter().any(|language| language.tag == *tag) => {}
        [tag] if stories::is_tag(tag) => languages.push(Language::new(tag)?),
        _ => return Err("usage: cargo xtask words [TAG], with a TAG such as de-DE".into()),
    }
    let (messages, mut is_whole) = (english::messages()?, true);
    for language in languages {
        let path = path_of(&language.tag);
        po_file::write_to_file(&language.merged(&messages), &path)?;
        let problems = language.compiled(&messages).1;
        for problem in problems.iter().take(20) {
            println!("{problem}");
        }
        println!(
            "{}: {} messages, {} to translate or fix",
            path.display(),
            messages.len(),
            problems.len()
        );
        is_whole &= problems.is_empty();
    }
    Ok(if is_whole { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

fn path_of(tag: &str) -> PathBuf {
    tools::workspace_root().join(FOLDER).join(format!("{tag}.po"))
}

fn read(file: &str) -> Result<String, Failure> {
    let text = std::fs::read_to_string(tools::workspace_root().join(file));
    text.map_err(|error| format!("{file}: {error}").into())
}

/// Reads all languages but English, in the order of their tags.
fn languages() -> Result<Vec<Language>, Failure> {
    let mut languages = Vec::new();
    for path in english::files_in(&tools::workspace_root().join(FOLDER), "po")? {
        let tag = path.file_stem().unwrap_or_default().to_string_lossy().into_owned();
        if !stories::is_tag(&tag) {
            return Err(format!(
                "{}: invalid file name: expected language and region, such as de-DE.po",
                path.display()
            )
            .into());
        }
        let text = std::fs::read_to_string(&path).map_err(|error| error.to_string());
        let file = text.and_then(|text| po::parse(&text));
        let file = file.map_err(|error| format!("{}: {error}", path.display()))?;
        languages.push(Language { stories: stories::translations(&tag)?, tag, file });
    }
    Ok(languages)
}

impl Language {
    fn new(tag: &str) -> Result<Language, Failure> {
        let head = format!(
            "Project-Id-Version: Quorarium\nMIME-Version: 1.0\nContent-Type: text/plain; charset=UTF-8\n\
             Content-Transfer-Encoding: 8bit\nLanguage: {}\n",
            tag.replace('-', "_")
        );
        let file = Catalog::new(CatalogMetadata::parse(&head)?);
        Ok(Language { tag: tag.to_owned(), file, stories: stories::translations(tag)? })
    }

    fn in_story(&self, message: &Message) -> Option<&str> {
        self.stories
            .get(&message.text)
            .filter(|_| message.context == stories::CONTEXT)
            .map(String::as_str)
    }

    fn in_file(&self, message: &Message) -> Option<&dyn polib::message::MessageView> {
        let context = Some(message.context.as_str()).filter(|context| !context.is_empty());
        self.file.find_message(context, &message.text, None)
    }

    fn translation(&self, message: &Message) -> Option<&str> {
        let in_file = || self.in_file(message).filter(|one| !one.is_fuzzy())?.msgstr().ok();
        self.in_story(message).or_else(in_file).filter(|text| !text.is_empty())
    }

    /// Returns a catalog with exactly the current messages, keeping their translations, flags and comments.
    fn merged(&self, messages: &[Message]) -> Catalog {
        let mut merged = Catalog::new(self.file.metadata.clone());
        merged.preheader.clone_from(&self.file.preheader);
        for message in messages.iter().filter(|message| self.in_story(message).is_none()) {
            let mut row = PoMessage::build_singular();
            row.with_source(message.file.clone())
                .with_msgctxt(message.context.clone())
                .with_msgid(message.text.clone());
            let mut flags = MessageFlags::new();
            if let Some(old) = self.in_file(message) {
                flags.clone_from(old.flags());
                row.with_msgstr(old.msgstr().unwrap_or_default().to_owned());
                row.with_translator_comments(old.translator_comments().to_owned());
            }
            if pattern::has_placeholder(&message.text) {
                flags.add_flag(PLACEHOLDER_FLAG);
            }
            merged.append_or_update(row.with_flags(flags).done());
        }
        merged
    }

    /// Returns the valid translations in the web app's format, and an error for each remaining message.
    fn compiled(&self, messages: &[Message]) -> (BTreeMap<String, String>, Vec<String>) {
        let (mut rows, mut problems) = (BTreeMap::new(), Vec::new());
        for message in messages {
            let translation =
                self.translation(message).ok_or_else(|| "missing translation".to_owned());
            let problem = translation
                .and_then(|translation| pattern::compile(message, translation))
                .and_then(|(key, row)| {
                    let is_same = *rows.entry(key).or_insert_with(|| row.clone()) == row;
                    is_same.then_some(()).ok_or_else(|| {
                        "conflicts with another translation of this pattern; add a context"
                            .to_owned()
                    })
                });
            problems.extend(
                problem.err().map(|why| {
                    format!("{}: {}: {:?}: {why}", self.tag, message.file, message.text)
                }),
            );
        }
        (rows, problems)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_text_is_in_every_language_with_the_same_placeholders() {
        let (messages, languages) = (english::messages().unwrap(), languages().unwrap());
        assert!(messages.len() > 3000 && !languages.is_empty(), "{} texts", messages.len());
        for language in languages {
            let problems = language.compiled(&messages).1;
            assert!(problems.is_empty(), "see `cargo xtask words`:\n{}", problems.join("\n"));
            let wanted = language.merged(&messages).count();
            assert_eq!(
                language.file.count(),
                wanted,
                "run `cargo xtask words`: {} has unused messages",
                language.tag
            );
        }
    }

    #[test]
    fn only_texts_with_placeholders_get_the_flag_for_editors() {
        let message =
            |text: &str| Message { file: "a.rs".into(), context: String::new(), text: text.into() };
        let messages = ["{node} leads", "entry {0}", "a {{brace}}", "plain"].map(message);
        let file = Language::new("de-DE").unwrap().merged(&messages);
        let flagged: Vec<bool> =
            file.messages().map(|one| one.flags().contains(PLACEHOLDER_FLAG)).collect();
        assert_eq!(flagged, [true, true, false, false]);
    }

    #[test]
    #[ignore = "long tier: slow"]
    fn a_new_language_lacks_every_text_and_its_one_file_has_them_all() {
        let (messages, language) = (english::messages().unwrap(), Language::new("de-DE").unwrap());
        let (rows, problems) = language.compiled(&messages);
        assert!(rows.is_empty() && problems[0].ends_with("missing translation"), "{}", problems[0]);
        assert_eq!([problems.len(), language.merged(&messages).count()], [messages.len(); 2]);
    }
}
