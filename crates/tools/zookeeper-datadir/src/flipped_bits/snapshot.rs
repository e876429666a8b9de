//! Finds a flipped bit in a snapshot.
//!
//! The final checksum covers everything before it. If it yields several candidate bits, the tree digest selects among
//! them. Two flipped bits can look like one, so a candidate must not contradict the digest either.

use files::DataFile;
use zookeeper::Zxid;
use zookeeper::database::Restored;
use zookeeper::snapshot::{Compression, Snapshot, SnapshotFile};

use super::super::DataDir;
use super::{Flip, candidates};

/// A checksum and the string "/".
const SEAL_BYTES: usize = 8 + 4 + 1;
/// Maximum number of bytes to read while trying candidate bits.
const TRIED_BYTES_MAX: usize = 64 << 20;

/// Returns the single bits that would each make a damaged snapshot intact.
pub(in super::super) fn find(directory: &DataDir, snapshot: &SnapshotFile) -> Vec<Flip> {
    let file = &snapshot.file;
    let is_long = file.len() > TRIED_BYTES_MAX as u64;
    let is_readable = snapshot.compression() == Compression::None && snapshot.is_candidate();
    if is_long || !is_readable || snapshot.read(i32::MAX).is_ok() {
        return Vec::new();
    }
    let Ok(bytes) = file.range(0, file.len()) else { return Vec::new() };
    let Some((body, seal)) = bytes.split_at_checked(bytes.len().saturating_sub(SEAL_BYTES)) else {
        return Vec::new();
    };
    let written = i64::from_be_bytes(*seal.first_chunk().expect("a candidate has a seal"));
    let Ok(written) = u32::try_from(written) else { return Vec::new() };
    let computed = simd_adler32::adler32(&body);
    let tried = candidates(body, written, computed).take(TRIED_BYTES_MAX / bytes.len());
    let mut found = Vec::new();
    for (at, bit) in tried {
        let mut restored = bytes.to_vec();
        restored[at] ^= 1 << bit;
        let restored = DataFile::new(&*file.path, restored, file.len());
        let flip = Flip { byte: at as u64, bit };
        match (SnapshotFile { file: restored, ..snapshot.clone() }).read(i32::MAX) {
            Ok(read) if has_its_digest(&read) => return vec![flip],
            Ok(read) => {
                found.extend(
                    (!contradicts_its_digest(directory, read, snapshot.zxid)).then_some(flip),
                );
            }
            Err(_) => {}
        }
    }
    found
}

/// Whether the snapshot's digest proves its tree wrong. A fuzzy snapshot has the digest of a later tree, which proves
/// nothing unless the log reaches that tree without a gap.
fn contradicts_its_digest(directory: &DataDir, snapshot: Snapshot, zxid: Zxid) -> bool {
    let Some(end) = snapshot.digest.map(|digest| digest.zxid) else { return false };
    let restored = directory.replay_over(Restored::from(zxid, snapshot), end);
    restored.is_ok_and(|restored| restored.gaps.is_empty() && restored.mismatches.contains(&end))
}

/// Whether the stored digest matches the snapshot's tree.
fn has_its_digest(snapshot: &Snapshot) -> bool {
    snapshot.digest.is_some_and(|digest| digest.digest == snapshot.tree.digest())
}
