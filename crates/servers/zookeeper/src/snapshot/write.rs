//! Writes a snapshot in chunks while transactions continue.

use std::ops::Bound;

use ordered::Map;
use simd_adler32::Adler32;

use super::{END, MAGIC, ZxidDigest};
use crate::Zxid;
use crate::jute::Writer;
use crate::tree::{Tree, split};
use crate::txn::DIGEST_VERSION;

/// Writes a snapshot. Call [`begin`](SnapshotWriter::begin), then [`nodes`](SnapshotWriter::nodes) until it returns
/// `None`, then [`finish`](SnapshotWriter::finish). Each call returns the next bytes of the file.
///
/// The tree may change between calls. If a parent was created after the writer passed its path, the parent and its
/// children are omitted; the log contains both.
#[derive(Debug, Clone)]
pub struct SnapshotWriter {
    /// The checksum of what was written.
    adler: u32,
    /// The last node visited.
    last: Option<String>,
    /// The last node that was written.
    written: String,
    /// The lengths of the prefixes of `written` (including itself) that are written nodes and may still have children
    /// to write.
    parents: Vec<usize>,
}

impl SnapshotWriter {
    /// Returns the header, the sessions and the current ACLs.
    pub fn begin(sessions: &Map<i64, i32>, tree: &Tree) -> (SnapshotWriter, Vec<u8>) {
        let mut writer = Writer::default();
        writer.int(MAGIC).int(2).long(-1);
        let sessions: Vec<(i64, i32)> = sessions.iter().map(|(id, ms)| (*id, *ms)).collect();
        writer.vector(Some(&sessions), |writer, (id, timeout_ms)| {
            writer.long(*id).int(*timeout_ms);
        });
        let acls: Vec<_> = tree.acls().collect();
        writer.vector(Some(&acls), |writer, (id, acl)| {
            writer.long(id.0).vector(Some(acl), |writer, acl| acl.write(writer));
        });
        let adler = Adler32::new().finish();
        let (written, parents) = (String::new(), Vec::new());
        let mut snapshot = SnapshotWriter { adler, last: None, written, parents };
        let bytes = snapshot.add(writer);
        (snapshot, bytes)
    }

    /// Returns at least `bytes_min` bytes of nodes, or all that remain. Returns `None` after the last node.
    pub fn nodes(&mut self, tree: &Tree, bytes_min: usize) -> Option<Vec<u8>> {
        // The last node goes beyond the minimum.
        let room = tree.approximate_bytes().min(bytes_min) * 2;
        let mut writer = Writer::with_capacity(room);
        let from = self.last.clone();
        let from = from.as_deref().map_or(Bound::Unbounded, Bound::Excluded);
        for (path, node) in tree.nodes_from(from) {
            path.clone_into(self.last.get_or_insert_default());
            if !self.follows_parent(path) {
                continue;
            }
            writer.string(path).buffer(node.data.as_deref()).long(node.acl.0);
            node.stat.write(&mut writer);
            if writer.as_bytes().len() >= bytes_min {
                break;
            }
        }
        (!writer.as_bytes().is_empty()).then(|| self.add(writer))
    }

    /// Whether the node's parent was written. If so, records the node as written. All descendants of a path sort
    /// between the path and the path plus `0`, because `0` follows `/`.
    fn follows_parent(&mut self, path: &str) -> bool {
        let may_contain = |parent: &usize| {
            let below = path.strip_prefix(&self.written[..*parent]);
            below.is_some_and(|below| below.as_bytes().first() < Some(&b'0'))
        };
        while self.parents.pop_if(|parent| !may_contain(parent)).is_some() {}
        let parent = split(path).map(|(parent, _)| parent.len());
        if parent.is_some_and(|parent| !self.parents.contains(&parent)) {
            return false;
        }
        path.clone_into(&mut self.written);
        self.parents.push(path.len());
        true
    }

    /// Returns the end marker and the seals, with the optional digest (since 3.6) and last zxid (since 3.9).
    pub fn finish(mut self, digest: Option<ZxidDigest>, last_processed: Option<Zxid>) -> Vec<u8> {
        let mut writer = Writer::default();
        writer.string(END);
        let mut bytes = self.add(writer);
        bytes.extend(self.seal());
        if let Some(ZxidDigest { zxid, digest }) = digest {
            let mut writer = Writer::default();
            writer.long(zxid.0).int(DIGEST_VERSION).long(digest);
            bytes.extend(self.add(writer));
            bytes.extend(self.seal());
        }
        if let Some(zxid) = last_processed {
            let mut writer = Writer::default();
            writer.long(zxid.0);
            bytes.extend(self.add(writer));
            bytes.extend(self.seal());
        }
        bytes
    }

    fn seal(&mut self) -> Vec<u8> {
        let mut writer = Writer::default();
        writer.long(self.adler.into()).string(END);
        self.add(writer)
    }

    fn add(&mut self, writer: Writer) -> Vec<u8> {
        let bytes = writer.into_bytes();
        let mut adler = Adler32::from_checksum(self.adler);
        adler.write(&bytes);
        self.adler = adler.finish();
        bytes
    }
}
