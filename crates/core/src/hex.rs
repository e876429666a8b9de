//! Hexadecimal bytes in messages, and hexadecimal numbers in file names.

use std::fmt::Write as _;

/// The maximum number of bytes to show. A corrupt length can make a key as long as its file.
const SHOWN: usize = 64;

/// Formats the leading bytes as hexadecimal, and appends `…` if there are more.
pub fn hex(bytes: &[u8]) -> String {
    let shown = &bytes[..bytes.len().min(SHOWN)];
    let mut text = String::with_capacity(2 * shown.len());
    for byte in shown {
        write!(text, "{byte:02x}").expect("a string takes all");
    }
    if shown.len() < bytes.len() {
        text.push('…');
    }
    text
}

/// Parses a number in a file name: exactly sixteen lowercase hex digits.
pub(crate) fn parse_u64(digits: &str) -> Option<u64> {
    let is_hex = |byte: u8| byte.is_ascii_digit() || (b'a'..=b'f').contains(&byte);
    let is_number = digits.len() == 16 && digits.bytes().all(is_hex);
    is_number.then(|| u64::from_str_radix(digits, 16).ok())?
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_long_is_cut() {
        assert_eq!(hex(&[0, 0xa5]), "00a5");
        assert_eq!(hex(&[1; SHOWN + 1]), format!("{}…", "01".repeat(SHOWN)));
    }
}
