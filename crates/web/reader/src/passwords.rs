//! Finds passwords, password hashes and tokens in a file, so that the diagrams of the Overview can mask them.
//!
//! Each is recognized by the bytes around it, even if one of those bytes is wrong, so damaged records need no parsing.

use std::ops::Range;

use files::DataFile;

use super::secrets::overlap;

/// More than the size of a request with a user name and a password.
const REACH_BYTES: u64 = 1024;
/// The protobuf tags of `authenticate`, `auth_user_add` and `auth_user_change_password` in a WAL entry.
const REQUEST_TAGS: [[u8; 2]; 3] = [[0xa2, 0x3f], [0xe2, 0x44], [0xfa, 0x44]];
/// The tags of the user name, and of the password or token after it.
const NAME_TAG: u8 = 0x0a;
const CREDENTIAL_TAGS: [u8; 2] = [0x12, 0x1a];
/// A bcrypt hash of any cost, with its tag and length in a row of `authUsers`.
const HASH_START: &[u8] = b"\x12\x3c$2a$";
const HASH_BYTES: usize = 62;
/// The scheme of a ZooKeeper ACL with its length, and the high bytes of the length of the ID.
const DIGEST_START: &[u8] = b"\0\0\0\x06digest\0\0\0";
/// A colon and a SHA-1 hash in base64.
const DIGEST_BYTES: usize = 29;

/// Returns the ranges of the credentials that overlap a range of a file.
pub(super) fn in_file(file: &DataFile, range: &Range<u64>) -> Vec<Range<u64>> {
    let (start, end) = (range.start.saturating_sub(REACH_BYTES), range.end + REACH_BYTES);
    let bytes = file.range(start, end.min(file.len()).saturating_sub(start)).unwrap_or_default();
    let mut found = Vec::new();
    for (at, rest) in (start..).zip((0..bytes.len()).map(|at| &bytes[at..])) {
        let length = request(rest).or_else(|| hash(rest)).or_else(|| digest(rest));
        found.extend(length.map(|length| at..at + length as u64).filter(|it| overlap(it, range)));
    }
    found
}

fn wrong_bytes(bytes: &[u8], start: &[u8]) -> Option<usize> {
    let pairs = bytes.get(..start.len())?.iter().zip(start);
    Some(pairs.filter(|(found, expected)| found != expected).count())
}

/// Returns the length of a request with a credential. The request's own length takes one or two bytes.
fn request(bytes: &[u8]) -> Option<usize> {
    let wrong_in_tag = REQUEST_TAGS.iter().filter_map(|tag| wrong_bytes(bytes, tag)).min()?;
    let byte = |at: usize| bytes.get(at).copied().map(usize::from);
    [3, 4].into_iter().find_map(|name| {
        let credential = name + 2 + byte(name + 1)?;
        let wrong = wrong_in_tag
            + usize::from(bytes[name] != NAME_TAG)
            + usize::from(!bytes.get(credential).is_some_and(|tag| CREDENTIAL_TAGS.contains(tag)));
        // The request and the credential each have a length, and one of the two may be damaged.
        let body = (byte(2)? & 0x7f) + if name == 4 { (byte(3)? & 0x03) << 7 } else { 0 };
        let end = credential + 2 + byte(credential + 1).unwrap_or(0);
        (wrong <= 1).then_some(end.max(name + body))
    })
}

fn hash(bytes: &[u8]) -> Option<usize> {
    (wrong_bytes(bytes, HASH_START)? <= 1).then_some(HASH_BYTES)
}

/// Returns the length of a digest ACL. The length of its ID may be damaged, so the hash also ends after the colon.
fn digest(bytes: &[u8]) -> Option<usize> {
    let rest =
        bytes.get(DIGEST_START.len()..).filter(|_| wrong_bytes(bytes, DIGEST_START) <= Some(1))?;
    let (length, id) = rest.split_first()?;
    let colon = id.iter().take(u8::MAX.into()).position(|byte| *byte == b':').unwrap_or(0);
    Some(DIGEST_START.len() + 1 + usize::from(*length).max(colon + DIGEST_BYTES))
}
