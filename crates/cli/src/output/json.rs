//! Writes JSON that is safe to show in a terminal. `serde_json` escapes only C0 control characters, so this module
//! escapes the rest.

use std::io::{self, Write};

use ::serve::terminal::is_control;
use serde::Serialize;
use serde_json::ser::{Formatter, Serializer};

/// Writes compact JSON.
pub(crate) fn write_json(writer: &mut impl Write, value: &impl Serialize) -> io::Result<()> {
    Ok(value.serialize(&mut Serializer::with_formatter(writer, Escaping))?)
}

struct Escaping;

impl Formatter for Escaping {
    fn write_string_fragment<W>(&mut self, writer: &mut W, fragment: &str) -> io::Result<()>
    where
        W: ?Sized + Write,
    {
        let mut start = 0;
        for (at, control) in fragment.char_indices().filter(|(_, one)| is_control(*one)) {
            // Every control is below U+10000, so none needs a surrogate pair.
            write!(writer, "{}\\u{:04x}", &fragment[start..at], u32::from(control))?;
            start = at + control.len_utf8();
        }
        writer.write_all(&fragment.as_bytes()[start..])
    }
}

#[cfg(test)]
mod tests {
    use super::write_json;

    #[test]
    fn controls_are_escaped_and_read_back_the_same() {
        let (text, mut json) = ("é\x1b\x7f\u{9b}a\u{202e}\n", Vec::new());
        write_json(&mut json, &text).unwrap();
        assert_eq!(str::from_utf8(&json).unwrap(), r#""é\u001b\u007f\u009ba\u202e\n""#);
        assert_eq!(serde_json::from_slice::<String>(&json).unwrap(), text);
    }
}
