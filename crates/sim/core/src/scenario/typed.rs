//! Lenient parsing for text that users save or paste.
//!
//! A file may be UTF-16, as saved by Windows, may start with a byte-order mark, and may use classic Mac line endings.
//! Text copied from a web page may contain no-break spaces and curly quotes. These are replaced by their ASCII
//! equivalents, but only in a line that does not parse otherwise; elsewhere they are assumed to be intended. Apostrophes
//! and curly quotes in quoted text stay. Links contain canonical text and need none of this.

use super::error::ParseError;
use super::verb::OF_SCENARIO;
use super::{Action, Context, Scenario, parse_command};

pub(super) const MARK: char = '\u{feff}';

/// Splits text into lines, with any kind of line ending.
pub fn lines(text: &str) -> impl Iterator<Item = &str> {
    let text = text.strip_prefix(MARK).unwrap_or(text);
    let end = if text.contains('\n') { '\n' } else { '\r' };
    let mut lines: Vec<&str> = text.split(end).map(|line| line.trim_end_matches('\r')).collect();
    if lines.last().is_some_and(|last| last.is_empty()) {
        lines.pop();
    }
    lines.into_iter()
}

/// Returns the ASCII forms of a line with typographic characters, the most likely first. The last form replaces every
/// curly quote, for a quotation that starts with a straight quote and ends with a curly quote.
pub(super) fn as_typed(line: &str) -> impl Iterator<Item = String> {
    let forms = [with_quoted_text_kept(line), line.chars().filter_map(key).collect()];
    forms.into_iter().filter(move |typed| typed != line)
}

/// Replaces typographic characters, except for curly quotes that are text: those between straight quotes, and
/// apostrophes, which would open or close a quotation in ASCII.
fn with_quoted_text_kept(line: &str) -> String {
    let (mut typed, mut letters) = (String::new(), line.chars().peekable());
    // The quote that opened the current quotation, as it was written.
    let (mut opener, mut is_escaped) = (None, false);
    while let Some(letter) = letters.next() {
        let Some(ascii) = key(letter) else { continue };
        let closer = opener.and_then(key);
        let is_apostrophe = ascii == '\''
            && closer != Some('"')
            && typed.ends_with(char::is_alphanumeric)
            && letters.peek().is_some_and(|next| next.is_alphanumeric());
        let is_quote = matches!(ascii, '\'' | '"');
        let is_in_straight = opener.is_some_and(|opener: char| opener.is_ascii());
        let is_text = is_quote && !letter.is_ascii() && (is_in_straight || is_apostrophe);
        typed.push(if is_text { letter } else { ascii });
        if is_quote && !is_text && !is_escaped {
            opener = if closer == Some(ascii) { None } else { opener.or(Some(letter)) };
        }
        is_escaped = !is_escaped && ascii == '\\' && closer != Some('\'');
    }
    typed
}

fn key(letter: char) -> Option<char> {
    Some(match letter {
        '\u{a0}' | '\u{2007}' | '\u{202f}' | '\u{3000}' => ' ',
        '\u{ff5c}' => '|',
        '\u{2018}' | '\u{2019}' => '\'',
        '\u{201c}' | '\u{201d}' | '\u{201e}' => '"',
        '\u{200b}' | MARK => return None,
        other => other,
    })
}

impl Scenario {
    /// Parses saved or pasted text. Gives the same result as [`Scenario::parse`] for any text that it accepts.
    pub fn read(text: &str) -> Result<Scenario, ParseError> {
        Scenario::parse_lines(text, lines(text), true)
    }
}

/// Parses one typed or pasted command, leniently.
pub fn read_command(text: &str, context: Context) -> Result<Action, ParseError> {
    parse_command(text, context).or_else(|mut error| {
        error.suggestions.retain(|word| !OF_SCENARIO.contains(&word.as_str()));
        as_typed(text).find_map(|typed| parse_command(&typed, context).ok()).ok_or(error)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    use files::decode_text;

    use crate::engine::ENGINES;

    const TEXT: &str = "# Title\ncluster etcd nodes=3 seed=1\n1s put a 'b c'\n";

    fn read(text: &str) -> Scenario {
        Scenario::read(text).unwrap_or_else(|error| panic!("{text:?}: {error}"))
    }

    #[test]
    fn a_scenario_reads_the_same_however_it_was_saved() {
        let expected = Scenario::parse(TEXT).unwrap();
        let utf16 = |unit: fn(u16) -> [u8; 2], mark: &str| -> Vec<u8> {
            format!("{mark}{TEXT}").encode_utf16().flat_map(unit).collect()
        };
        for bytes in [
            TEXT.as_bytes().to_vec(),
            format!("{MARK}{TEXT}").into_bytes(),
            TEXT.replace('\n', "\r\n").into_bytes(),
            TEXT.replace('\n', "\r").into_bytes(),
            utf16(u16::to_le_bytes, "\u{feff}"),
            utf16(u16::to_be_bytes, "\u{feff}"),
            utf16(u16::to_le_bytes, ""),
        ] {
            assert_eq!(read(&decode_text(&bytes).unwrap()), expected, "{bytes:?}");
        }
    }

    #[test]
    fn what_a_web_page_made_of_a_line_is_read_as_typed() {
        let pasted = TEXT.replace("put a 'b c'", "put\u{a0}a \u{2018}b c\u{2019}");
        assert_eq!(read(&pasted), Scenario::parse(TEXT).unwrap());
        let context = Context { engine: ENGINES[0], nodes: 3 };
        let typed = read_command("put\u{a0}a \u{201c}b c\u{201d}", context).unwrap();
        assert_eq!(typed.to_string(), "put a 'b c'");
    }

    #[test]
    fn pasted_lines_keep_the_apostrophes_and_curly_quotes_of_their_text() {
        let context = Context { engine: ENGINES[0], nodes: 3 };
        for (pasted, typed) in [
            ("put\u{a0} a 'n1’s timer'", "put a 'n1’s timer'"),
            ("put\u{a0} a 'the servers’ logs'", "put a 'the servers’ logs'"),
            ("put\u{a0} a 'a ‘quoted’ “word”'", "put a 'a ‘quoted’ “word”'"),
            (r#"put　a "a \" and a ” stay""#, r#"put a "a \" and a ” stay""#),
            ("put\u{a0}it’s n1’s", "put it’s n1’s"),
            ("put a ‘n1’s timer’", "put a 'n1’s timer'"),
            ("put\u{a0}'it’s' ‘b c’", "put it’s 'b c'"),
            // A word processor also curls the quotes inside a quotation.
            ("put a ‘{“b”: 1}’", r#"put a '{"b": 1}'"#),
            ("put a “it’s here”", r#"put a "it's here""#),
            ("put a 'b c’", "put a 'b c'"),
        ] {
            assert_eq!(read_command(pasted, context), parse_command(typed, context), "{pasted}");
            let file = |line| format!("cluster etcd\n1s {line}\n");
            assert_eq!(read(&file(pasted)), Scenario::parse(&file(typed)).unwrap(), "{pasted}");
        }
    }

    #[test]
    fn blanks_and_bars_of_a_chinese_keyboard_are_read_as_those_of_the_language() {
        let context = Context { engine: ENGINES[0], nodes: 3 };
        let read = |line| read_command(line, context).unwrap().to_string();
        assert_eq!(read("put\u{3000}名字\u{3000}张三"), read("put 名字 张三"));
        assert_eq!(read("partition n1 \u{ff5c} n2 n3"), "partition n1 | n2 n3");
    }

    #[test]
    fn letters_of_a_line_that_parses_stay_as_they_are() {
        let quoted = TEXT.replace("'b c'", "\u{201c}b\u{201d}");
        assert!(read(&quoted).to_string().contains("\u{201c}b\u{201d}"));
    }

    #[test]
    fn another_encoding_is_named_with_its_place() {
        let said = decode_text(b"put a \xe4").unwrap_err();
        assert!(said.starts_with("byte 6 is 0xe4") && said.contains("Windows-1252"), "{said}");
    }
}
