//! Finds the names in a story's sentence that refer to something in the picture.
//!
//! A name is a server (`n2`), a numbered thing (`term 3`, `entry 9`), the client, a write (`color=red`) or a value that is
//! the name of a color. Everything else stays text. The picture marks its objects with the same [`Reference::id`].
//!
//! Names are found by their form, so translations need no markup.

use sim_view::{Color, Node};

/// What a name refers to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Reference<'a> {
    Server(Node),
    Client,
    Term(u64),
    Entry(u64),
    Write { key: &'a str, value: &'a str },
    Value(&'a str),
}

impl Reference<'_> {
    /// Returns the word that the object has in its `data-name` attribute.
    pub(crate) fn id(self) -> String {
        match self {
            Reference::Server(node) => node.to_string(),
            Reference::Client => "client".to_owned(),
            Reference::Term(term) => format!("term-{term}"),
            Reference::Entry(index) => format!("entry-{index}"),
            Reference::Write { value, .. } | Reference::Value(value) => {
                format!("value-{}", value.replace(char::is_whitespace, "_"))
            }
        }
    }
}

/// The nouns of the user's language, in lower case, and what the cluster has.
pub(crate) struct Vocabulary<'a> {
    /// `None` if no client has sent a request.
    pub(crate) client: Option<&'a str>,
    pub(crate) term: &'a str,
    pub(crate) entry: &'a str,
    pub(crate) servers: usize,
}

/// Splits a text into names and the text between them.
pub(crate) fn pieces<'a>(
    text: &'a str,
    words: &Vocabulary<'_>,
) -> Vec<(&'a str, Option<Reference<'a>>)> {
    let (mut pieces, mut plain, mut at) = (Vec::new(), 0, 0);
    while let Some(first) = text[at..].chars().next() {
        let rest = &text[at..];
        if let Some((length, reference)) = name(rest, words) {
            pieces.extend([(&text[plain..at], None), (&rest[..length], Some(reference))]);
            (at, plain) = (at + length, at + length);
        } else {
            at += word(rest).len().max(first.len_utf8());
        }
    }
    pieces.push((&text[plain..], None));
    pieces.retain(|(text, _)| !text.is_empty());
    pieces
}

/// Returns the key, value or English word at the start of a text.
fn word(text: &str) -> &str {
    let is_part = |sign: char| sign.is_ascii_alphanumeric() || matches!(sign, '/' | '_');
    &text[..text.find(|sign| !is_part(sign)).unwrap_or(text.len())]
}

/// Returns the name at the start of a text, with its length.
fn name<'a>(text: &'a str, words: &Vocabulary<'_>) -> Option<(usize, Reference<'a>)> {
    let first = word(text);
    let after = |noun: &str| {
        let rest = text.get(..noun.len()).filter(|start| start.eq_ignore_ascii_case(noun));
        rest.map(|_| &text[noun.len()..]).filter(|rest| word(rest).is_empty() || !noun.is_ascii())
    };
    let numbered = |noun: &str| {
        let digits = word(after(noun)?.strip_prefix(' ')?);
        Some((noun.len() + 1 + digits.len(), digits.parse::<u64>().ok()?))
    };
    let write = || {
        let value = word(text[first.len()..].strip_prefix('=')?);
        let is_write = !first.is_empty() && !value.is_empty();
        is_write.then(|| (first.len() + 1 + value.len(), Reference::Write { key: first, value }))
    };
    let server = || {
        let number = first.strip_prefix('n')?.parse().ok()?;
        let is_server = (1..=words.servers).contains(&(number as usize));
        is_server.then_some((first.len(), Reference::Server(Node(number))))
    };
    let client = || {
        let noun = words.client.filter(|noun| after(noun).is_some())?;
        Some((numbered(noun).map_or(noun.len(), |(length, _)| length), Reference::Client))
    };
    write()
        .or_else(server)
        .or_else(client)
        .or_else(|| numbered(words.term).map(|(length, term)| (length, Reference::Term(term))))
        .or_else(|| numbered(words.entry).map(|(length, at)| (length, Reference::Entry(at))))
        .or_else(|| Color::named(first).map(|_| (first.len(), Reference::Value(first))))
}

#[cfg(test)]
mod tests {
    use super::*;

    const ENGLISH: Vocabulary =
        Vocabulary { client: Some("client"), term: "term", entry: "entry", servers: 3 };

    fn names(text: &str, words: &Vocabulary<'_>) -> String {
        let pieces = pieces(text, words);
        assert_eq!(pieces.iter().map(|piece| piece.0).collect::<String>(), text);
        let ids: Vec<String> = pieces.iter().filter_map(|piece| Some(piece.1?.id())).collect();
        ids.join(" ")
    }

    #[test]
    fn sentence_names_servers_numbered_things_and_values() {
        let text = "Entry 9 of term 3 has color=red, and n1’s client 2 reads blue from /a=b.";
        assert_eq!(names(text, &ENGLISH), "entry-9 term-3 value-red n1 client value-blue value-b");
    }

    #[test]
    fn sentence_has_no_name_inside_a_word() {
        assert_eq!(
            names("n4, n0, an1, stored, clients, a term, midterm 3, entry x, a = b, =é", &ENGLISH),
            ""
        );
    }

    #[test]
    fn sentence_in_chinese_needs_no_spaces_around_a_name() {
        let words =
            Vocabulary { client: Some("客户端"), term: "任期", entry: "条目", servers: 3 };
        assert_eq!(
            names("于是客户端读到red，n3在任期 3提交条目 10。", &words),
            "client value-red n3 term-3 entry-10"
        );
    }
}
