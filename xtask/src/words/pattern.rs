//! Converts placeholders between Rust format strings, `.po` files and the web app's format (`phrase::form`).

use std::collections::BTreeSet;

use super::english::Message;
use super::stories;

const HOLE: char = '\u{1a}';
const CONTEXT_END: char = '\u{4}';
/// Some texts are inserted into HTML unescaped, so a translation may use these characters only if the English does.
const MARKUP: [char; 3] = ['<', '"', '&'];

enum Part<'a> {
    Text(&'a str),
    Placeholder(&'a str),
}

fn parts(mut rest: &str) -> Vec<Part<'_>> {
    let mut parts = Vec::new();
    while let Some(at) = rest.find(['{', '}']) {
        parts.push(Part::Text(&rest[..at]));
        rest = &rest[at..];
        let is_doubled = rest.starts_with("{{") || rest.starts_with("}}");
        let placeholder = rest.strip_prefix('{').and_then(|inside| inside.split_once('}'));
        if let Some((inside, after)) = placeholder.filter(|_| !is_doubled) {
            parts.push(Part::Placeholder(inside.split(':').next().unwrap_or_default()));
            rest = after;
        } else {
            parts.push(Part::Text(&rest[..1]));
            rest = &rest[1 + usize::from(is_doubled)..];
        }
    }
    parts.push(Part::Text(rest));
    parts
}

/// Escapes literal braces.
pub(super) fn doubled(text: &str) -> String {
    text.replace('{', "{{").replace('}', "}}")
}

/// Converts a format string for translators: every placeholder gets a name or number, and loses its format spec.
pub(super) fn named(format: &str) -> String {
    let mut numbers = 0..;
    let write = |part| match part {
        Part::Text(text) => doubled(text),
        Part::Placeholder("") => format!("{{{}}}", numbers.next().unwrap_or(0)),
        Part::Placeholder(name) => format!("{{{name}}}"),
    };
    parts(format).into_iter().map(write).collect()
}

/// Returns whether the text contains anything besides placeholders and whitespace.
pub(super) fn has_text(text: &str) -> bool {
    parts(text).iter().any(|part| matches!(part, Part::Text(text) if !text.trim().is_empty()))
}

/// Returns whether the text contains a placeholder. Doubled braces do not count.
pub(super) fn has_placeholder(text: &str) -> bool {
    parts(text).iter().any(|part| matches!(part, Part::Placeholder(_)))
}

/// Returns a message's lookup key and its compiled translation, in which a letter after each `HOLE` selects the
/// argument.
pub(super) fn compile(message: &Message, translation: &str) -> Result<(String, String), String> {
    let mut key = if message.context.is_empty() {
        String::new()
    } else {
        format!("{}{CONTEXT_END}", message.context)
    };
    let mut holes = Vec::new();
    for part in parts(&message.text) {
        match part {
            Part::Text(text) => key.push_str(text),
            Part::Placeholder(name) => {
                key.push(HOLE);
                holes.push(name);
            }
        }
    }
    let mut holes: Vec<(char, &str)> = ('a'..='z').zip(holes).collect();
    let mut lacking: BTreeSet<&str> = holes.iter().map(|(_, name)| *name).collect();
    let mut row = String::new();
    for part in parts(translation) {
        match part {
            Part::Text(text) => row.push_str(text),
            Part::Placeholder(name) => {
                let at = holes.iter().position(|(_, one)| *one == name);
                let at = at.ok_or_else(|| {
                    format!("the translation uses {{{name}}} more often than the English")
                })?;
                row.extend([HOLE, holes.remove(at).0]);
                lacking.remove(name);
            }
        }
    }
    if let Some(name) = lacking.first() {
        return Err(format!("the translation lacks {{{name}}}"));
    }
    same_apart_from_language(message, translation).map(|()| (key, row))
}

fn same_apart_from_language(message: &Message, translation: &str) -> Result<(), String> {
    let is_new = |sign: &char| {
        (MARKUP.contains(sign) || sign.is_control() && *sign != '\n')
            && !message.text.contains(*sign)
    };
    if let Some(sign) = translation.chars().find(is_new) {
        return Err(format!("the translation contains {sign:?}, but the English does not"));
    }
    if translation.matches('`').count() % 2 != message.text.matches('`').count() % 2 {
        return Err("the translation has an unmatched backtick".to_owned());
    }
    if message.context == stories::CONTEXT && numbers(&message.text) != numbers(translation) {
        return Err("the translation has different server names or numbers".to_owned());
    }
    Ok(())
}

/// Returns the words that contain a digit, such as `n2`, `9` and `0x1f`.
fn numbers(sentence: &str) -> BTreeSet<&str> {
    let words = sentence.split(|sign: char| !sign.is_ascii_alphanumeric());
    words.filter(|word| word.contains(|sign: char| sign.is_ascii_digit())).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn compiled(context: &str, text: &str, translation: &str) -> Result<String, String> {
        let message = Message { file: String::new(), context: context.into(), text: text.into() };
        let (key, row) = compile(&message, translation)?;
        Ok(format!("{key} = {row}").replace(HOLE, "%").replace(CONTEXT_END, "|"))
    }

    #[test]
    fn a_translation_orders_the_placeholders_as_it_needs_them() {
        assert_eq!(
            compiled("", "{n} at {0}, {n} {{}}", "{0} {n} {{}}").unwrap(),
            "% at %, % {} = %b %a {}"
        );
        assert_eq!(compiled("keyboard", "Keys", "快捷键").unwrap(), "keyboard|Keys = 快捷键");
    }

    #[test]
    fn a_translation_that_says_something_else_is_refused() {
        for (context, text, translation, why) in [
            ("", "{node} leads", "当选", "lacks {node}"),
            ("", "leads", "{node} 当选", "uses {node} more often"),
            ("", "{node} leads", "{node} {node}", "more often"),
            ("", "bold", "<b>", "'<'"),
            ("", "`ents`", "`ents", "backtick"),
            ("story", "n2 has entry 9.", "n3 有条目 9。", "different server names"),
        ] {
            let refusal = compiled(context, text, translation).unwrap_err();
            assert!(refusal.contains(why), "{refusal}");
        }
    }
}
