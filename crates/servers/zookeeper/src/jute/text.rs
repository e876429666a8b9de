//! Encodes and decodes strings as ZooKeeper's Java code does.
//!
//! The writer encodes each UTF-16 unit separately, so a character above U+FFFF becomes two three-byte surrogates. The
//! reader expects standard UTF-8 and replaces each surrogate with U+FFFD, so such text does not survive a restart.

use std::borrow::Cow;

/// What a server reads from the bytes of a string.
pub(super) fn decode(bytes: Vec<u8>) -> String {
    String::from_utf8(bytes).unwrap_or_else(|error| {
        let bytes = error.into_bytes();
        let mut text = String::with_capacity(bytes.len());
        let mut rest = bytes.as_slice();
        while let Some(at) = rest.windows(3).position(is_surrogate) {
            text.push_str(&String::from_utf8_lossy(&rest[..at]));
            text.push(char::REPLACEMENT_CHARACTER);
            rest = &rest[at + 3..];
        }
        text.push_str(&String::from_utf8_lossy(rest));
        text
    })
}

/// U+D800 to U+DFFF in three bytes.
fn is_surrogate(bytes: &[u8]) -> bool {
    matches!(bytes, [0xed, 0xa0..=0xbf, 0x80..=0xbf])
}

/// What a server writes for a string.
pub(super) fn encode(text: &str) -> Cow<'_, [u8]> {
    if text.chars().all(|char| char.len_utf8() < 4) {
        return Cow::Borrowed(text.as_bytes());
    }
    let mut bytes = Vec::with_capacity(text.len() + text.len() / 2);
    for char in text.chars() {
        if char.len_utf8() < 4 {
            bytes.extend_from_slice(char.encode_utf8(&mut [0; 4]).as_bytes());
        } else {
            char.encode_utf16(&mut [0; 2]).iter().for_each(|unit| surrogate(*unit, &mut bytes));
        }
    }
    Cow::Owned(bytes)
}

fn surrogate(unit: u16, into: &mut Vec<u8>) {
    let [high, low] = unit.to_be_bytes();
    into.extend([0xe0 | high >> 4, 0x80 | (high & 0xf) << 2 | low >> 6, 0x80 | low & 0x3f]);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_character_above_ffff_is_written_as_two_surrogates_and_read_as_two_replacements() {
        let written = encode("a😀é");
        assert_eq!(*written, [b'a', 0xed, 0xa0, 0xbd, 0xed, 0xb8, 0x80, 0xc3, 0xa9]);
        assert_eq!(decode(written.into_owned()), "a\u{fffd}\u{fffd}é");
    }

    #[test]
    fn other_text_survives() {
        for text in ["", "/app", "é\0€\u{ffff}"] {
            assert_eq!(decode(encode(text).into_owned()), text);
        }
    }
}
