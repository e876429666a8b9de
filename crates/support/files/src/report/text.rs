//! Formats bytes as printable text.

use std::fmt::Write as _;

use unicode_properties::{GeneralCategoryGroup, UnicodeGeneralCategory as _};

/// Maximum bytes shown of a name or value in a list.
const EXCERPT_BYTES: usize = 256;

/// Maximum bytes shown of a single value.
const WHOLE_BYTES: usize = 64 * 1024;

/// Formats bytes as one line. Unprintable bytes are escaped, and long input is truncated.
pub fn excerpt(bytes: &[u8]) -> String {
    text_of(bytes, EXCERPT_BYTES, char::is_control)
}

/// Like `excerpt`, but keeps newlines and tabs and has a much higher length limit.
pub fn whole(bytes: &[u8]) -> String {
    text_of(bytes, WHOLE_BYTES, |one| one.is_control() && !matches!(one, '\n' | '\t'))
}

/// Whether a character is a letter, mark, number, punctuation, symbol or the ASCII space, as in Go's `IsPrint`.
pub fn is_printable(character: char) -> bool {
    let group = character.general_category_group();
    character == ' '
        || !matches!(group, GeneralCategoryGroup::Separator | GeneralCategoryGroup::Other)
}

/// Like `str::escape_debug`, but keeps combining marks, which most words in Thai or Hindi have.
pub fn escaped(name: &str) -> String {
    let mut text = String::with_capacity(name.len());
    for character in name.chars() {
        if !character.is_ascii() && is_printable(character) {
            text.push(character);
        } else {
            text.extend(character.escape_debug());
        }
    }
    text
}

fn text_of(bytes: &[u8], bytes_max: usize, is_escaped: fn(char) -> bool) -> String {
    let shown = &bytes[..bytes.len().min(bytes_max)];
    let mut text = String::with_capacity(shown.len());
    for chunk in shown.utf8_chunks() {
        for character in chunk.valid().chars() {
            if is_escaped(character) {
                text.extend(character.escape_default());
            } else {
                text.push(character);
            }
        }
        for byte in chunk.invalid() {
            let _ = write!(text, "\\x{byte:02x}");
        }
    }
    if bytes.len() > shown.len() {
        let _ = write!(text, "… ({} bytes)", bytes.len());
    }
    text
}

#[cfg(test)]
mod tests {
    use super::escaped;

    #[test]
    fn a_name_keeps_its_combining_marks_and_has_nothing_invisible() {
        let name = "/cafe\u{301}/น้ำ/हिन्दी/1\u{20e3}/a b";
        assert_eq!(escaped(name), name);
        assert_eq!(escaped("\"\n\x1b\u{a0}\u{202e}"), r#"\"\n\u{1b}\u{a0}\u{202e}"#);
    }
}
