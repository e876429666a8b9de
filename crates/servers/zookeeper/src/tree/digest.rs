//! The tree digest, which servers use to detect divergence.
//!
//! A node's digest is the CRC-32 of its path, data and stat. The tree digest is the sum of the node digests modulo
//! 2^64. Nodes below `/zookeeper/` are excluded, because each server changes them locally.

use super::{Node, ZOOKEEPER};

pub(super) fn of(path: &str, node: &Node) -> u32 {
    if path.strip_prefix(ZOOKEEPER).is_some_and(|rest| rest.starts_with('/')) {
        return 0;
    }
    let stat = &node.stat;
    let mut bytes = [0; 60];
    let longs = [stat.czxid.0, stat.mzxid.0, stat.pzxid.0, stat.ctime, stat.mtime];
    for (place, long) in bytes.as_chunks_mut().0.iter_mut().zip(longs) {
        *place = long.to_be_bytes();
    }
    for (place, int) in
        bytes[40..].as_chunks_mut().0.iter_mut().zip([stat.version, stat.cversion, stat.aversion])
    {
        *place = int.to_be_bytes();
    }
    bytes[52..].copy_from_slice(&stat.ephemeral_owner.to_be_bytes());
    files::checksum::crc32(&[path.as_bytes(), node.data.as_deref().unwrap_or_default(), &bytes])
}
