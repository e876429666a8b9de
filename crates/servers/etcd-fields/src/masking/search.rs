//! Finds Secrets, passwords, password hashes and tokens in bytes that are not parsed, and may be damaged.
//!
//! A Secret is recognized by the first bytes of its value, even if two of them are wrong, or else by the key before it.
//! A credential is recognized by the bytes around it, even if one of them is wrong.
//!
//! Each search returns offsets in a file in which `bytes` starts at `offset`. A range may end after `bytes`.

use std::ops::Range;

use files::DataFile;
use files::report::{overlap, wrong_bytes};
use prost::encoding::decode_varint;

use super::{KEY_TAG, may_be_secret};

/// The envelope of a Secret, up to the length of the object.
const PROTOBUF_START: &[u8] = b"k8s\0\n\x0c\n\x02v1\x12\x06Secret\x12";
const JSON_START: &str = r#"{"kind":"Secret","apiVersion":"v1","#;
const ENCRYPTED_START: &str = "k8s:enc:";
/// The protobuf tags of the numbers in a `KeyValue`.
const REVISION_TAGS: [u8; 3] = [0x10, 0x18, 0x20];
/// The protobuf tags of the key and the value in a `PutRequest`, a `KeyValue`, a `Compare` and a v2 request.
const PAIR_TAGS: [[u8; 2]; 4] = [[KEY_TAG, 0x12], [KEY_TAG, 0x2a], [0x1a, 0x3a], [0x1a, 0x22]];
const WRONG_BYTES_MAX: usize = 2;
/// etcd's default limit for a request.
const SECRET_BYTES_MAX: u64 = 3 << 19;
/// More than the size of a request with a user name and a password.
const CREDENTIAL_BYTES_MAX: u64 = 1024;
/// The protobuf tags of `authenticate`, `auth_user_add` and `auth_user_change_password` in a WAL entry.
const REQUEST_TAGS: [[u8; 2]; 3] = [[0xa2, 0x3f], [0xe2, 0x44], [0xfa, 0x44]];
/// The tags of the user name, and of the password, hash or token after it.
const NAME_TAG: u8 = 0x0a;
const CREDENTIAL_TAGS: [u8; 3] = [0x12, 0x1a, 0x22];
/// A bcrypt hash of any cost, with its tag and length in a row of `authUsers`.
const HASH_START: &[u8] = b"\x12\x3c$2a$";
const HASH_BYTES: usize = 62;

/// Returns the ranges of the secrets that overlap a range of any of etcd's files.
pub fn secrets_in_file(file: &DataFile, range: &Range<u64>) -> Vec<Range<u64>> {
    let start = range.start.saturating_sub(SECRET_BYTES_MAX);
    let end = range.end.saturating_add(CREDENTIAL_BYTES_MAX).min(file.len());
    let bytes = file.range(start, end.saturating_sub(start)).unwrap_or_default();
    let mut found = in_log(&bytes, start);
    found.retain(|secret| overlap(secret, range));
    found
}

/// Searches a part of the WAL.
pub(super) fn in_log(bytes: &[u8], offset: u64) -> Vec<Range<u64>> {
    let mut found = in_rows(bytes, offset);
    found.extend(matches(bytes, offset, request));
    found
}

/// Searches a part of a database. It has no requests, and ordinary values can look like a damaged one.
pub(super) fn in_rows(bytes: &[u8], offset: u64) -> Vec<Range<u64>> {
    let mut found = secrets(bytes, offset);
    found.extend(matches(bytes, offset, hash));
    found
}

/// Tries `length_of` at each position.
fn matches(
    bytes: &[u8],
    offset: u64,
    length_of: impl Fn(&[u8]) -> Option<usize>,
) -> impl Iterator<Item = Range<u64>> {
    (0..bytes.len()).filter_map(move |at| {
        let start = offset + at as u64;
        Some(start..start + length_of(&bytes[at..])? as u64)
    })
}

fn secrets(bytes: &[u8], offset: u64) -> Vec<Range<u64>> {
    let mut found = Vec::new();
    for at in 0..bytes.len() {
        let (before, rest) = bytes.split_at(at);
        let (start, end) = if let Some(object) = after(PROTOBUF_START, rest) {
            // The value and the object each have a length, and one of the two may be damaged.
            let digits = object.iter().take(3).take_while(|byte| **byte >= 0x80).count() + 1;
            let start = (PROTOBUF_START.len() + digits) as u64;
            (start, start + length(&object[..digits.min(object.len())]))
        } else if after(JSON_START.as_bytes(), rest).is_some() {
            (JSON_START.len() as u64, 0)
        } else {
            let value = value_of_pair(rest).unwrap_or_default();
            let at = offset + at as u64;
            found.extend((!value.is_empty()).then(|| at + value.start..at + value.end));
            continue;
        };
        let digits =
            before.iter().rev().skip(1).take(3).take_while(|byte| **byte >= 0x80).count() + 1;
        let end = end.max(length(&before[at.saturating_sub(digits)..]));
        let at = offset + at as u64;
        found.push(at + start..at + end.max(start));
    }
    found
}

/// Reads a key with its value. Returns the range of the value if it may be a Secret, unless its first bytes show that it
/// is one or that it is encrypted.
fn value_of_pair(bytes: &[u8]) -> Option<Range<u64>> {
    let (key_tag, mut rest) = bytes.split_first()?;
    PAIR_TAGS.iter().find(|tags| tags[0] == *key_tag)?;
    let key_bytes = usize::try_from(decode_varint(&mut rest).ok()?).ok()?;
    let key = rest.split_off(..key_bytes)?;
    let mut tag = *rest.split_off_first()?;
    let mut numbers = 0;
    while numbers < REVISION_TAGS.len() && REVISION_TAGS.contains(&tag) {
        decode_varint(&mut rest).ok()?;
        tag = *rest.split_off_first()?;
        numbers += 1;
    }
    // A nested message can have the same tags as a key and a value, but it is not text.
    let is_key = || numbers == REVISION_TAGS.len() || !key.iter().any(u8::is_ascii_control);
    if !PAIR_TAGS.contains(&[*key_tag, tag]) || key.is_empty() || !is_key() {
        return None;
    }
    let length = decode_varint(&mut rest).ok()?;
    let value = rest.get(..usize::try_from(length).ok()?).unwrap_or(rest);
    let is_known = rest.starts_with(ENCRYPTED_START.as_bytes())
        || [PROTOBUF_START, JSON_START.as_bytes()].iter().any(|start| after(start, rest).is_some());
    let start = (bytes.len() - rest.len()) as u64;
    (!is_known && may_be_secret(key, value))
        .then_some(start..start.saturating_add(length.min(u32::MAX.into())))
}

/// Returns the bytes after `start`, if they begin with it.
fn after<'a>(start: &[u8], bytes: &'a [u8]) -> Option<&'a [u8]> {
    let (head, rest) = bytes.split_at_checked(start.len())?;
    let mut wrong = head.iter().zip(start).filter(|(found, expected)| found != expected);
    wrong.nth(WRONG_BYTES_MAX).is_none().then_some(rest)
}

/// Decodes a protobuf varint.
fn length(digits: &[u8]) -> u64 {
    digits.iter().rev().fold(0, |length, digit| length << 7 | u64::from(digit & 0x7f))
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
