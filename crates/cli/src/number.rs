//! Parses numeric arguments, which are decimal, or hexadecimal with a `0x` prefix.

use zookeeper::Zxid;

/// Parses an index, offset or zxid.
pub(crate) fn parse(text: &str) -> Result<u64, String> {
    let number = match text.strip_prefix("0x") {
        Some(hex) => u64::from_str_radix(hex, 16),
        None => text.parse(),
    };
    number.map_err(|_| "expected a number, such as 31 or 0x1f".to_string())
}

/// Parses a ZooKeeper transaction ID.
pub(crate) fn zxid(text: &str) -> Result<Zxid, String> {
    i64::try_from(parse(text)?).map(Zxid).map_err(|_| "too large for a zxid".to_owned())
}
