//! ZooKeeper's transaction ID.

use std::fmt;

use serde::{Serialize, Serializer};

/// Identifies a transaction. The upper 32 bits are the leader's epoch, and the lower 32 bits count within the epoch.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Zxid(pub i64);

impl Zxid {
    /// The zxid of a server without any data.
    pub const ZERO: Zxid = Zxid(0);

    /// The epoch of the leader that proposed the transaction.
    pub fn epoch(self) -> i64 {
        self.0 >> 32
    }

    /// The position of the transaction in its epoch, starting at 1.
    pub fn counter(self) -> i64 {
        self.0 & 0xffff_ffff
    }

    /// The transaction that the same leader proposes next.
    #[must_use]
    pub fn next(self) -> Zxid {
        Zxid(self.0.wrapping_add(1))
    }

    /// Whether `next` can directly follow this transaction. A new epoch may begin after any transaction and starts with
    /// counter 1.
    pub fn is_followed_by(self, next: Zxid) -> bool {
        next == self.next() || (next.epoch() > self.epoch() && next.counter() <= 1)
    }

    /// Parses hexadecimal digits, with or without `0x`.
    pub fn from_hex(text: &str) -> Option<Zxid> {
        let digits = text.strip_prefix("0x").unwrap_or(text);
        let is_hex = !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_hexdigit());
        if is_hex { i64::from_str_radix(digits, 16).ok().map(Zxid) } else { None }
    }
}

impl fmt::Display for Zxid {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:#x}", self.0)
    }
}

impl Serialize for Zxid {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        // A run's fingerprint has several zxids in each event, and `collect_str` would format each of them twice.
        let mut text = [b'0'; 18];
        let mut start = text.len();
        let mut rest = self.0.cast_unsigned();
        while rest > 0 || start == text.len() {
            start -= 1;
            text[start] = b"0123456789abcdef"[(rest & 15) as usize];
            rest >>= 4;
        }
        text[start - 1] = b'x';
        serializer.serialize_str(str::from_utf8(&text[start - 2..]).expect("hex digits are ASCII"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_zxid_is_serialized_as_it_is_printed() {
        for zxid in [0, 1, 0x10, 0x2_0000_0052, i64::MAX, -1].map(Zxid) {
            assert_eq!(serde_json::to_value(zxid).unwrap(), zxid.to_string());
        }
    }

    #[test]
    fn epoch_and_counter_are_the_halves() {
        let zxid = Zxid::from_hex("0x200000052").unwrap();
        assert_eq!((zxid.epoch(), zxid.counter()), (2, 0x52));
        assert_eq!(zxid.to_string(), "0x200000052");
    }

    #[test]
    fn only_hexadecimal_digits_are_a_number() {
        assert_eq!(Zxid::from_hex("00FF"), Some(Zxid(255)));
        for text in ["", "0x", "-1", "+1", "g", "8000000000000000"] {
            assert_eq!(Zxid::from_hex(text), None, "{text}");
        }
    }

    #[test]
    fn a_new_epoch_begins_anywhere_and_an_epoch_has_no_gap() {
        let last = Zxid(0x1_0000_0004);
        assert!(last.is_followed_by(Zxid(0x1_0000_0005)));
        assert!(last.is_followed_by(Zxid(0x2_0000_0001)));
        assert!(!last.is_followed_by(Zxid(0x1_0000_0006)));
        assert!(!last.is_followed_by(Zxid(0x2_0000_0002)));
        assert!(!last.is_followed_by(last));
    }
}
