//! Escapes text for display in a terminal.
//!
//! Keys, values, names and paths are untrusted. A terminal would execute their control characters, a line break could
//! forge a line of output, and a bidirectional control would reorder the surrounding text.

use std::borrow::Cow;
use std::fmt::Display;
use std::io::{self, Write as _};
use std::sync::OnceLock;

type WarningLog = Box<dyn Fn(&str) + Send + Sync>;

static WARNING_LOG: OnceLock<WarningLog> = OnceLock::new();

/// Whether a character controls a terminal or the layout of a line. A tab is harmless.
pub fn is_control(character: char) -> bool {
    let is_bidi = matches!(
        character,
        '\u{61c}' | '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}'
    );
    let is_separator = matches!(character, '\u{2028}' | '\u{2029}');
    character != '\t' && (character.is_control() || is_bidi || is_separator)
}

/// Returns the text as one line, with control characters written as `\n` or `\u{1b}`.
pub fn escape(text: &str) -> Cow<'_, str> {
    if !text.contains(is_control) {
        return text.into();
    }
    let mut escaped = String::with_capacity(text.len());
    for character in text.chars() {
        if is_control(character) {
            escaped.extend(character.escape_default());
        } else {
            escaped.push(character);
        }
    }
    escaped.into()
}

/// Writes one escaped line to standard error. Unlike `eprintln!`, it does not panic if standard error is closed.
#[expect(clippy::print_stderr, reason = "only in tests")]
pub fn log(line: impl Display) {
    let line = format!("{}\n", escape(&line.to_string()));
    if cfg!(test) {
        // The test harness captures only this macro.
        return eprint!("{line}");
    }
    // There is no other place to report this error.
    let _ = io::stderr().write_all(line.as_bytes());
}

/// Like [`log`], with the program's name before the message.
pub fn warn(message: impl Display) {
    match WARNING_LOG.get() {
        Some(write) => write(&message.to_string()),
        None => log(format_args!("quorarium: {message}")),
    }
}

/// Passes all later warnings of this process to `write`, which must escape them. Only the first call has an effect.
pub fn redirect_warnings(write: impl Fn(&str) + Send + Sync + 'static) {
    let _ = WARNING_LOG.set(Box::new(write));
}

#[cfg(test)]
mod tests {
    use super::escape;

    #[test]
    fn controls_are_escaped_and_other_text_is_unchanged() {
        for (text, expected) in [
            ("a\x1b[31m\r\n\x07\x7f", r"a\u{1b}[31m\r\n\u{7}\u{7f}"),
            ("\u{9b}2J\u{85}", r"\u{9b}2J\u{85}"),
            ("\u{202e}cba\u{2066}\u{2028}", r"\u{202e}cba\u{2066}\u{2028}"),
            ("名字\té \\ '✓'", "名字\té \\ '✓'"),
        ] {
            assert_eq!(escape(text), expected);
        }
    }
}
