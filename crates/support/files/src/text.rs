//! Decodes text files as editors save them.

use phrase::{Phrase, say};

/// Decodes a UTF-8 or UTF-16 file. The error suggests which encoding the file may have instead.
pub fn decode_text(bytes: &[u8]) -> Result<String, Phrase> {
    let is_wide = |high: usize, low: usize| {
        // A scenario starts with an ASCII character.
        bytes.len().is_multiple_of(2) && bytes.get(high) == Some(&0) && bytes.get(low) != Some(&0)
    };
    if bytes.starts_with(&[0xff, 0xfe]) || is_wide(1, 0) {
        return wide(bytes, String::from_utf16le);
    }
    if bytes.starts_with(&[0xfe, 0xff]) || is_wide(0, 1) {
        return wide(bytes, String::from_utf16be);
    }
    let error = match std::str::from_utf8(bytes) {
        Ok(text) => return Ok(text.to_owned()),
        Err(error) => error,
    };
    let place = error.valid_up_to();
    let line_start = bytes.iter().rposition(|byte| *byte == b'\n').map(|at| at + 1);
    // The recording of a killed process may end with a comment that is truncated mid-character.
    if error.error_len().is_none() && line_start.is_some_and(|at| bytes.get(at) == Some(&b'#')) {
        return decode_text(&bytes[..place]);
    }
    Err(say!(
        "byte {place} is {:#04x}, which is not valid UTF-8 (the file may be Windows-1252); save it as UTF-8",
        bytes[place]
    ))
}

fn wide(
    bytes: &[u8],
    decode: fn(&[u8]) -> Result<String, std::string::FromUtf16Error>,
) -> Result<String, Phrase> {
    if !bytes.len().is_multiple_of(2) {
        return Err(say!("the file is truncated UTF-16; save it as UTF-8"));
    }
    decode(bytes).map_err(|_| say!("the file is invalid UTF-16; save it as UTF-8"))
}
