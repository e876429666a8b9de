//! Describes the bytes of one part of a file: a log record, a database page or a snapshot.

use phrase::Phrase;
use serde::{Deserialize, Serialize};

use super::excerpt;

/// A self-contained part of a file.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Piece {
    /// File offset of the piece.
    pub offset: u64,
    /// Length in bytes.
    pub length: u64,
    /// The record or page type, or `damaged` if it has none.
    pub kind: String,
    /// The bucket that owns a page. It is empty for the root bucket. It is not serialized, because `summary` includes
    /// it.
    #[serde(skip)]
    pub bucket: Option<String>,
    /// Whether `fields` describe the contents of a database page. Any other page is masked whole.
    #[serde(skip)]
    pub is_parsed_page: bool,
    /// A one-line description of the contents.
    pub summary: Phrase,
    /// A description of the damage, if any.
    pub damage: Option<Phrase>,
    /// The first bytes, for display.
    pub bytes: Vec<u8>,
    /// The fields, outer fields first. Fields without a dot in their name cover the piece in sequence. A field such as
    /// `data.term` lies within `data`.
    pub fields: Vec<Field>,
}

/// A named byte range.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Field {
    /// A name such as `header`, `type`, `crc`, `data`, `data.term` or `padding`.
    pub name: String,
    /// File offset of the first byte.
    pub start: u64,
    /// File offset just past the last byte.
    pub end: u64,
    /// The value of a numeric field.
    pub value: Option<u64>,
    /// The field's text, or the name of its value.
    pub text: Option<String>,
    /// Whether a checksum matches the bytes that it covers.
    pub ok: Option<bool>,
}

impl Field {
    /// Creates a field with only a name and a byte range.
    pub fn new(name: impl Into<String>, bytes: std::ops::Range<u64>) -> Field {
        let (start, end) = (bytes.start, bytes.end);
        Field { name: name.into(), start, end, value: None, text: None, ok: None }
    }

    /// Sets the numeric value.
    #[must_use]
    pub fn number(self, value: Option<u64>) -> Field {
        Field { value, ..self }
    }

    /// Sets the text if `bytes` is printable UTF-8.
    #[must_use]
    pub fn text_of(self, bytes: &[u8]) -> Field {
        let is_readable = |one: char| !one.is_control() || matches!(one, '\n' | '\r' | '\t');
        let text = std::str::from_utf8(bytes).ok();
        let text = text.filter(|text| !text.is_empty() && text.chars().all(is_readable));
        Field { text: text.map(|text| excerpt(text.as_bytes())), ..self }
    }

    /// Formats the number, the text or both.
    pub fn content(&self) -> Option<String> {
        match (self.value, &self.text) {
            (Some(value), Some(name)) => Some(format!("{value} ({name})")),
            (Some(value), None) => Some(value.to_string()),
            (None, text) => text.clone(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bytes_are_text_if_people_can_read_them() {
        let content = |bytes: &[u8]| Field::new("value", 0..0).text_of(bytes).content();
        assert_eq!(content("grün\nrot".as_bytes()).as_deref(), Some("grün\\nrot"));
        for bytes in [&b""[..], b"\0\0\0\x05", b"\xff"] {
            assert_eq!(content(bytes), None, "{bytes:?}");
        }
    }
}
