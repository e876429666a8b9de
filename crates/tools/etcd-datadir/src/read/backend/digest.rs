//! Verifies the SHA-256 digest at the end of a snapshot file.

use sha2::{Digest as _, Sha256};

use super::{BackendError, DataFile};
use bolt::{PIECE_BYTES, ReadError};
use etcd::snap::DIGEST_BYTES;

/// Compares the digest with the bytes before it.
pub(super) fn check(file: &DataFile) -> Result<(), BackendError> {
    let offset = file.len() - DIGEST_BYTES as u64;
    let path = || file.path.clone();
    let unreadable = |error: ReadError| BackendError::Unreadable { path: path(), error };
    let mut hasher = Sha256::new();
    let mut at = 0;
    while at < offset {
        let piece = file.range(at, PIECE_BYTES.min(offset - at)).map_err(unreadable)?;
        hasher.update(&piece);
        at += piece.len() as u64;
    }
    let expected = file.range(offset, DIGEST_BYTES as u64).map_err(unreadable)?;
    let found = hasher.finalize();
    if found[..] == expected[..] {
        return Ok(());
    }
    let path = path();
    Err(BackendError::Digest { path, offset, expected: in_go(&expected), found: in_go(&found) })
}

/// Formats bytes as etcdctl prints them.
fn in_go(bytes: &[u8]) -> String {
    let numbers: Vec<String> = bytes.iter().map(u8::to_string).collect();
    format!("[{}]", numbers.join(" "))
}
