//! Masks the password hashes in digest ACLs. User names and node data are not masked.
//!
//! In bytes, an ACL is recognized by its scheme, even if one byte is wrong, so damaged files need no parsing.

use std::ops::Range;

use files::DataFile;
use files::report::{HIDDEN, Piece, overlap, wrong_bytes};

use crate::Acl;
use crate::txn::{Create, Txn};
use crate::txnlog::Record;

/// The scheme with its length, and the high bytes of the length of the ID.
const DIGEST_START: &[u8] = b"\0\0\0\x06digest\0\0";
/// A colon and a SHA-1 hash in base64.
const DIGEST_BYTES: usize = 29;
/// More than the size of an ACL with a usual user name.
const REACH_BYTES: u64 = 1024;

/// Replaces the hash in each digest ACL, whose ID is `USER:HASH`.
pub fn mask_acl(acl: &mut [Acl]) {
    for entry in acl.iter_mut().filter(|entry| entry.scheme == "digest") {
        let hash = entry.id.find(':').map_or(0, |colon| colon + 1);
        entry.id.replace_range(hash.., HIDDEN);
    }
}

/// Replaces the hashes in all ACLs of a transaction.
pub fn mask_txn(txn: &mut Txn) {
    if let Txn::Create(Create { acl: Some(acl), .. }) | Txn::SetAcl { acl: Some(acl), .. } = txn {
        mask_acl(acl);
    } else if let Txn::Multi(operations) = txn {
        operations.iter_mut().for_each(mask_txn);
    }
}

/// Masks the bytes, the fields and the summary of a log record.
pub fn mask_record(piece: &mut Piece, record: &Record<'_>) {
    let Ok(logged) = &record.what else { return piece.mask_unparsed(0) };
    match record.log.file.range(record.offset, record.length) {
        Ok(bytes) => mask_part(piece, &bytes),
        Err(_) => piece.mask_unparsed(0),
    }
    let mut txn = logged.txn.clone();
    mask_txn(&mut txn);
    if txn != logged.txn {
        piece.summary = txn.summary();
    }
}

/// Masks the bytes and the fields of a part of a file. `bytes` start at the piece's offset.
pub fn mask_part(piece: &mut Piece, bytes: &[u8]) {
    piece.mask(&hashes(bytes, piece.offset));
}

/// Returns the ranges of the password hashes that overlap a range of a file.
pub fn secrets_in_file(file: &DataFile, range: &Range<u64>) -> Vec<Range<u64>> {
    let start = range.start.saturating_sub(REACH_BYTES);
    let end = range.end.saturating_add(REACH_BYTES).min(file.len());
    let bytes = file.range(start, end.saturating_sub(start)).unwrap_or_default();
    let mut found = hashes(&bytes, start);
    found.retain(|hash| overlap(hash, range));
    found
}

/// Returns offsets in a file in which `bytes` starts at `offset`.
fn hashes(bytes: &[u8], offset: u64) -> Vec<Range<u64>> {
    let in_file = |at: usize| {
        let hash = hash(&bytes[at..])?;
        Some(offset + (at + hash.start) as u64..offset + (at + hash.end) as u64)
    };
    (0..bytes.len()).filter_map(in_file).collect()
}

/// Returns the range of the hash, if a digest ACL starts here. Either the length of its ID or the colon may be damaged.
fn hash(bytes: &[u8]) -> Option<Range<usize>> {
    if wrong_bytes(bytes, DIGEST_START)? > 1 {
        return None;
    }
    let (length, id) = bytes[DIGEST_START.len()..].split_first_chunk()?;
    let length = usize::from(u16::from_be_bytes(*length));
    let colon = id.iter().take(length.max(u8::MAX.into())).position(|byte| *byte == b':');
    let start = colon.filter(|colon| *colon < length).map_or(0, |colon| colon + 1);
    let end = length.max(colon.unwrap_or(0) + DIGEST_BYTES);
    let id_start = bytes.len() - id.len();
    Some(id_start + start..id_start + end)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_hashes_of_digest_acls_are_masked_in_a_multi() {
        let entry =
            |scheme: &str, id: &str| Acl { perms: Acl::READ, scheme: scheme.into(), id: id.into() };
        let acl = vec![entry("digest", "root:hash"), entry("digest", "hash"), entry("ip", "::1")];
        let mut txn =
            Txn::Multi(vec![Txn::SetAcl { path: "/a".into(), acl: Some(acl), version: 1 }]);
        mask_txn(&mut txn);
        let text = txn.to_string();
        assert!(text.contains("digest:root:(hidden):r,digest:(hidden):r,ip:::1:r"), "{text}");
    }
}
