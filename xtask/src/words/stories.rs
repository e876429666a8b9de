//! Extracts the gallery's texts and their inline translations.
//!
//! A `# zh-CN: …` comment translates the preceding text: a title and description, a sentence, or a question and its
//! answers. ` | ` separates the parts. These comments are stripped from the site's scenario file.

use std::collections::BTreeMap;

use super::english::Message;
use super::{pattern, read};
use crate::Failure;

/// The gettext context of story texts.
pub(super) const CONTEXT: &str = "story";
/// The ordered list of gallery scenarios.
const GALLERY: &str = "www/gallery.txt";

/// A group of texts and their translations. Each translation has a line number, a language tag and a text.
#[derive(Default)]
struct Passage {
    texts: Vec<String>,
    translations: Vec<(usize, String, String)>,
}

/// Returns whether a word is a language tag such as `zh-CN`. The rule must match `sim::scenario`.
pub(super) fn is_tag(word: &str) -> bool {
    matches!(word.as_bytes(), [b'a'..=b'z', b'a'..=b'z', b'-', b'A'..=b'Z', b'A'..=b'Z'])
}

fn translation(line: &str) -> Option<(&str, &str)> {
    line.strip_prefix("# ")?.split_once(": ").filter(|(tag, _)| is_tag(tag))
}

/// Returns the site's scenario file. `== ` precedes a heading of the gallery, and `=== ` the line of a scenario.
pub(crate) fn gallery() -> Result<String, Failure> {
    let mut all = String::new();
    for line in read(GALLERY)?.lines().filter(|line| !line.starts_with('#')) {
        if heading(line).is_some() {
            all.extend(["== ", line, "\n"]);
        } else {
            all.extend(["=== ", line, "\n"]);
            all.extend(
                read(&file_of(line))?
                    .split_inclusive('\n')
                    .filter(|line| translation(line).is_none()),
            );
        }
    }
    Ok(all)
}

/// Returns the name of the group, chapter or unlisted group that a line of the gallery starts.
fn heading(line: &str) -> Option<&str> {
    line.strip_prefix(['=', '+', '-'])?.strip_prefix(' ')
}

fn file_of(line: &str) -> String {
    format!("www/scenarios/{}.scn", line.split(' ').next().unwrap_or_default())
}

/// Returns the names of the groups and the passages of all scenarios, each with its file.
fn passages() -> Result<Vec<(String, Passage)>, Failure> {
    let mut all = Vec::new();
    for line in read(GALLERY)?.lines().filter(|line| !line.starts_with('#')) {
        if let Some(group) = heading(line) {
            all.push((
                GALLERY.to_owned(),
                Passage { texts: vec![group.to_owned()], ..Passage::default() },
            ));
        } else {
            let file = file_of(line);
            all.extend(
                passages_of(&read(&file)?).into_iter().map(|passage| (file.clone(), passage)),
            );
        }
    }
    Ok(all)
}

fn passages_of(scenario: &str) -> Vec<Passage> {
    let heading = scenario
        .lines()
        .filter(|line| translation(line).is_none())
        .map_while(|line| line.strip_prefix('#'));
    let mut heading = heading.map(str::trim);
    let texts =
        vec![heading.next().unwrap_or_default().to_owned(), heading.collect::<Vec<_>>().join(" ")];
    let mut passages = vec![Passage { texts, ..Passage::default() }];
    for (number, line) in (1..).zip(scenario.lines()) {
        match (translation(line), passages.last_mut()) {
            (Some((tag, text)), Some(last)) => {
                last.translations.push((number, tag.to_owned(), text.to_owned()));
            }
            _ => passages.extend(remark(line).map(|texts| Passage { texts, ..Passage::default() })),
        }
    }
    passages
}

/// Returns the sentence of a line, or its question and the answers.
fn remark(line: &str) -> Option<Vec<String>> {
    let mut words = shlex::split(line)?.into_iter();
    let verbs = [
        "note",
        "meanwhile",
        "ask",
        "reason",
        "try",
        "play",
        "goal",
        "dead-end",
        "hint",
        "debrief",
    ];
    let verb = words.find(|word| verbs.contains(&word.as_str()))?;
    let words: Vec<String> = words.filter(|word| !word.starts_with("answer=")).collect();
    Some(match verb.as_str() {
        "ask" | "try" => words,
        "goal" | "dead-end" => vec![words.first()?.clone()],
        "reason" | "play" => vec![words.get(1..)?.join(" ")],
        _ => vec![words.join(" ")],
    })
}

/// Returns every text of the gallery.
pub(super) fn messages() -> Result<Vec<Message>, Failure> {
    let of = |(file, passage): (String, Passage)| {
        passage.texts.into_iter().map(move |text| Message::fixed(&file, CONTEXT, &text))
    };
    Ok(passages()?.into_iter().flat_map(of).collect())
}

/// Returns a language's inline translations, keyed by English text.
pub(super) fn translations(tag: &str) -> Result<BTreeMap<String, String>, Failure> {
    let mut all = BTreeMap::new();
    for (file, Passage { texts, translations }) in passages()? {
        for (line, _, translation) in translations.iter().filter(|(_, one, _)| one == tag) {
            let parts: Vec<&str> = translation.splitn(texts.len(), " | ").collect();
            if parts.len() < texts.len() {
                return Err(format!(
                    "{file}:{line}: expected {} parts separated by ` | `",
                    texts.len()
                )
                .into());
            }
            for (text, part) in texts.iter().zip(parts) {
                let part = pattern::doubled(part);
                if all
                    .insert(pattern::doubled(text), part.clone())
                    .is_some_and(|other| other != part)
                {
                    return Err(format!(
                        "{file}:{line}: {text:?} has a different translation elsewhere"
                    )
                    .into());
                }
            }
        }
    }
    Ok(all)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_translation_belongs_to_what_stands_before_it() {
        let passages = passages_of(
            "# Title\n# Two\n# lines\n# zh-CN: 题 | 两行\ncluster etcd\n1s put a 1\n1s when down n1 ask 'Who?' n2 'no one' answer=n2\n# zh-CN: 谁？ | n2 | 无\n",
        );
        let [heading, question] = &passages[..] else { panic!("two") };
        assert_eq!(heading.texts, ["Title", "Two lines"]);
        assert_eq!(question.texts, ["Who?", "n2", "no one"]);
        assert_eq!([heading.translations[0].0, question.translations[0].0], [4, 8]);
    }

    #[test]
    fn the_gallery_is_downloaded_without_its_translations() {
        let gallery = gallery().unwrap();
        assert!(gallery.contains("=== figure-8") && !gallery.contains("zh-CN"));
    }
}
