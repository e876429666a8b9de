//! Formats bytes as printable text.

use std::fmt::Write as _;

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
